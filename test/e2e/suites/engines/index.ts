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

type Lanes = readonly (readonly [namespace: string, shape: Shape, cases: readonly Case[]])[];

/** Side by side; within a lane each release meets what the one before has left. */
const FIRST: Lanes = [
  ['follow-f1', FLAGGER, [bad, good, setBack, hurried, judged]],
  ['follow-f2', FLAGGER, [paused, aborted, second, swept]],
  ['follow-a1', ARGO, [bad, good, setBack, paused, aborted, second, hurried, judged, swept]],
  ['follow-a2', BY_REFERENCE, [bad, good]],
  ['follow-a3', BLUE_GREEN, [approved]],
];
/** A controller is everybody's. */
const LAST: Lanes = [
  ['follow-f3', FLAGGER, [killed]],
  ['follow-a4', ARGO, [killed]],
];

const HEAD = ['engine', 'case', 'jobs end as', 'then serves', 'requests', 'lost', 'first line of the comment'];
/** Traefik takes a change up within 2 s. */
const SETTLE_MS = 5_000;

const play = async (lane: Lane, one: Case): Promise<readonly string[]> => {
  const { claims, kube } = lane.context;
  const name = `${lane.shape.title}, ${one.what}`;
  const [from, before] = [lane.users.answers.length, lane.users.answers.at(-1)?.version];
  const runs = await one.play(lane);
  await sleep(SETTLE_MS);
  const ends = runs.map(({ outputs, exitCode }) => `${outputs['status']} ${outputs['reason-code']} ${exitCode}`);
  claims.claim(`${name}: how its jobs end`, ends.join() === one.ends.join(), ends);
  if (ends.join() !== one.ends.join()) claims.print(runs.map(({ summary }) => summary).join('\n'));
  const answers = lane.users.answers.slice(from);
  const serves = [...new Set(answers.slice(-100).map(({ version }) => version))].join();
  claims.claim(`${name}: users have what the report says`, serves === (one.serves ?? before), serves);
  const line = /^### (.*)/m.exec(lane.comment())?.[1] ?? '';
  claims.claim(`${name}: the comment tells it`, one.comment.test(lane.comment()), line);
  const object = await kube.get(lane.object);
  const left = [
    ...Object.keys(object.metadata.annotations ?? {}).filter(
      (key) => key.startsWith('canary-rollout') && !key.endsWith('/last-release'),
    ),
    ...['suspend', 'skipAnalysis', 'paused'].filter((field) => at(object, 'spec', field) === true),
  ];
  claims.claim(`${name}: nothing of a command or the run stays`, left.length === 0, left);
  // Counted and not claimed: the engine moves traffic and pods.
  const lost = answers.filter(({ version, code }) => version === 'none' || code === 0).length;
  claims.figure({ kind: 'requests', sent: answers.length, lost });
  const statuses = runs.map(({ outputs }) => outputs['status']).join(', ');
  return [lane.shape.title, one.what, statuses, serves, `${answers.length}`, `${lost}`, line];
};

const sideBySide = async (context: Context, lanes: Lanes): Promise<readonly (readonly string[])[]> => {
  const played = lanes.map(async ([namespace, shape, all]) => {
    const cases = all.filter(({ key }) => context.only.length === 0 || context.only.includes(key));
    const rows: (readonly string[])[] = [];
    if (cases.length === 0) return rows;
    const lane = await openLane(context, shape, namespace);
    try {
      for (const one of cases) rows.push(await play(lane, one));
    } catch (error) {
      context.claims.claim(`${namespace} runs to its end`, false, `${error}\n${lane.comment()}`);
    }
    await lane.users.end();
    return rows;
  });
  return (await Promise.all(played)).flat();
};

export const engines: Suite = {
  name: 'engines',
  title: 'releases that Flagger and Argo Rollouts carry out are started, steered and followed to their end',
  alone: true,
  components: ['rivals'],
  run: async (context) => {
    await startRivals(context.stack);
    const rows = [...(await sideBySide(context, FIRST)), ...(await sideBySide(context, LAST))];
    context.claims.print(
      `\n${aligned([HEAD, ...rows.sort(([one = ''], [other = '']) => other.localeCompare(one))])}\n`,
    );
  },
};
