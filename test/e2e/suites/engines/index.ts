import { setTimeout as sleep } from 'node:timers/promises';
import { at } from '../../harness/json.ts';
import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { aligned } from '../../harness/table.ts';
import { startRivals } from '../../stack/rivals.ts';
import {
  aborted,
  approved,
  bad,
  type Case,
  good,
  hurried,
  judged,
  killed,
  paused,
  second,
  setBack,
  swept,
} from './cases.ts';
import { ARGO, BLUE_GREEN, BY_REFERENCE, FLAGGER, type Lane, openLane, type Shape } from './lane.ts';

type LanePlans = readonly (readonly [namespace: string, shape: Shape, cases: readonly Case[]])[];

/** The lanes run concurrently. Within a lane, each release starts from the state that the previous one left. */
const MAIN_LANES: LanePlans = [
  ['follow-f1', FLAGGER, [bad, good, setBack, hurried, judged]],
  ['follow-f2', FLAGGER, [paused, aborted, second, swept]],
  ['follow-a1', ARGO, [bad, good, setBack, paused, aborted, second, hurried, judged, swept]],
  ['follow-a2', BY_REFERENCE, [bad, good]],
  ['follow-a3', BLUE_GREEN, [approved]],
];
/** These lanes run last, because they kill a controller that all lanes share. */
const CONTROLLER_RESTART_LANES: LanePlans = [
  ['follow-f3', FLAGGER, [killed]],
  ['follow-a4', ARGO, [killed]],
];

const TABLE_HEADER = ['engine', 'case', 'jobs end as', 'then serves', 'requests', 'lost', 'first line of the comment'];
/** Traefik applies a route change within 2 s. */
const SETTLE_MS = 5_000;

const runControllerCase = async (lane: Lane, controllerCase: Case): Promise<readonly string[]> => {
  const { claims, kube } = lane.context;
  const name = `${lane.shape.title}, ${controllerCase.what}`;
  const [from, previousVersion] = [lane.users.answers.length, lane.users.answers.at(-1)?.version];
  const runs = await controllerCase.play(lane);
  await sleep(SETTLE_MS);
  const ends = runs.map(({ outputs, exitCode }) => `${outputs['status']} ${outputs['reason-code']} ${exitCode}`);
  claims.claim(`${name}: how its jobs end`, ends.join() === controllerCase.ends.join(), ends);
  if (ends.join() !== controllerCase.ends.join()) claims.print(runs.map(({ summary }) => summary).join('\n'));
  const answers = lane.users.answers.slice(from);
  const servedVersions = [...new Set(answers.slice(-100).map(({ version }) => version))].join();
  claims.claim(
    `${name}: users have what the report says`,
    servedVersions === (controllerCase.serves ?? previousVersion),
    servedVersions,
  );
  const commentHeading = /^### (.*)/m.exec(lane.comment())?.[1] ?? '';
  claims.claim(`${name}: the comment tells it`, controllerCase.comment.test(lane.comment()), commentHeading);
  const object = await kube.get(lane.object);
  const leftovers = [
    ...Object.keys(object.metadata.annotations ?? {}).filter(
      (key) => key.startsWith('canary-rollout') && !key.endsWith('/last-release'),
    ),
    ...['suspend', 'skipAnalysis', 'paused'].filter((field) => at(object, 'spec', field) === true),
  ];
  claims.claim(`${name}: nothing of a command or the run stays`, leftovers.length === 0, leftovers);
  // Lost requests are counted but not asserted, because Flagger or Argo Rollouts moves the traffic and the pods.
  const lost = answers.filter(({ version, code }) => version === 'none' || code === 0).length;
  claims.figure({ kind: 'requests', sent: answers.length, lost });
  const statuses = runs.map(({ outputs }) => outputs['status']).join(', ');
  return [
    lane.shape.title,
    controllerCase.what,
    statuses,
    servedVersions,
    `${answers.length}`,
    `${lost}`,
    commentHeading,
  ];
};

const runLanesConcurrently = async (context: Context, lanes: LanePlans): Promise<readonly (readonly string[])[]> => {
  const laneRows = lanes.map(async ([namespace, setup, laneCases]) => {
    const cases = laneCases.filter(({ key }) => context.only.length === 0 || context.only.includes(key));
    const rows: (readonly string[])[] = [];
    if (cases.length === 0) return rows;
    const lane = await openLane(context, setup, namespace);
    try {
      for (const controllerCase of cases) rows.push(await runControllerCase(lane, controllerCase));
    } catch (error) {
      context.claims.claim(`${namespace} runs to its end`, false, `${error}\n${lane.comment()}`);
    }
    await lane.users.end();
    return rows;
  });
  return (await Promise.all(laneRows)).flat();
};

export const engines: Suite = {
  name: 'engines',
  title: 'releases that Flagger and Argo Rollouts carry out are started, steered and followed to their end',
  alone: true,
  components: ['rivals'],
  run: async (context) => {
    await startRivals(context.stack);
    const rows = [
      ...(await runLanesConcurrently(context, MAIN_LANES)),
      ...(await runLanesConcurrently(context, CONTROLLER_RESTART_LANES)),
    ];
    context.claims.print(`\n${aligned([TABLE_HEADER, ...rows.sort(([a = ''], [b = '']) => b.localeCompare(a))])}\n`);
  },
};
