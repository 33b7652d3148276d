import { setTimeout as sleep } from 'node:timers/promises';
import { getValueAtPath } from '../../harness/json.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { skipE2eAuditCheck } from '../../harness/suite-audit.ts';
import { formatAlignedTable } from '../../harness/table.ts';
import { startFlaggerAndArgoRollouts } from '../../stack/rivals.ts';
import {
  abortCase,
  approvalCase,
  badReleaseCase,
  type ControllerCase,
  controllerRestartCase,
  earlyPromotionCase,
  goodReleaseCase,
  imageRevertedCase,
  pauseAndResumeCase,
  supersededReleaseCase,
  sweepAfterPauseCase,
  worseThanStableCase,
} from './cases.ts';
import {
  ARGO_BLUE_GREEN_SETUP,
  ARGO_CANARY_SETUP,
  ARGO_WORKLOAD_REF_SETUP,
  type ControllerLane,
  type ControllerSetup,
  FLAGGER_SETUP,
  openControllerLane,
} from './lane.ts';

type LanePlans = readonly (readonly [namespace: string, shape: ControllerSetup, cases: readonly ControllerCase[]])[];

/** The lanes run concurrently. Within a lane, each release starts from the state that the previous one left. */
const MAIN_LANES: LanePlans = [
  [
    'follow-f1',
    FLAGGER_SETUP,
    [badReleaseCase, goodReleaseCase, imageRevertedCase, earlyPromotionCase, worseThanStableCase],
  ],
  ['follow-f2', FLAGGER_SETUP, [pauseAndResumeCase, abortCase, supersededReleaseCase, sweepAfterPauseCase]],
  [
    'follow-a1',
    ARGO_CANARY_SETUP,
    [
      badReleaseCase,
      goodReleaseCase,
      imageRevertedCase,
      pauseAndResumeCase,
      abortCase,
      supersededReleaseCase,
      earlyPromotionCase,
      worseThanStableCase,
      sweepAfterPauseCase,
    ],
  ],
  ['follow-a2', ARGO_WORKLOAD_REF_SETUP, [badReleaseCase, goodReleaseCase]],
  ['follow-a3', ARGO_BLUE_GREEN_SETUP, [approvalCase]],
];
/** These lanes run last, because they kill a controller that all lanes share. */
const CONTROLLER_RESTART_LANES: LanePlans = [
  ['follow-f3', FLAGGER_SETUP, [controllerRestartCase]],
  ['follow-a4', ARGO_CANARY_SETUP, [controllerRestartCase]],
];

const TABLE_HEADER = ['controller', 'case', 'job statuses', 'version served', 'requests', 'lost', 'comment heading'];
/** Traefik applies a route change within 2 s. */
const SETTLE_MS = 5_000;

const runControllerCase = async (lane: ControllerLane, controllerCase: ControllerCase): Promise<readonly string[]> => {
  const { claims, kube } = lane.context;
  const name = `${lane.shape.title}, ${controllerCase.description}`;
  const [from, previousVersion] = [lane.users.answers.length, lane.users.answers.at(-1)?.version];
  const runs = await controllerCase.play(lane);
  await sleep(SETTLE_MS);
  const ends = runs.map(({ outputs, exitCode }) => `${outputs['status']} ${outputs['reason-code']} ${exitCode}`);
  claims.claim(
    `${name}: each job has the expected status, reason code and exit code`,
    ends.join() === controllerCase.expectedOutcomes.join(),
    ends,
  );
  if (ends.join() !== controllerCase.expectedOutcomes.join())
    claims.print(runs.map(({ summary }) => summary).join('\n'));
  const answers = lane.users.answers.slice(from);
  const servedVersions = [...new Set(answers.slice(-100).map(({ version }) => version))].join();
  claims.claim(
    `${name}: users get the expected version afterwards`,
    servedVersions === (controllerCase.servedVersion ?? previousVersion),
    servedVersions,
  );
  const commentHeading = /^### (.*)/m.exec(lane.comment())?.[1] ?? '';
  claims.claim(
    `${name}: the pull request comment reports the outcome`,
    controllerCase.comment.test(lane.comment()),
    commentHeading,
  );
  const object = await kube.get(lane.object);
  const leftovers = [
    ...Object.keys(object.metadata.annotations ?? {}).filter(
      (key) => key.startsWith('canary-rollout') && !key.endsWith('/last-release'),
    ),
    ...['suspend', 'skipAnalysis', 'paused'].filter((field) => getValueAtPath(object, 'spec', field) === true),
  ];
  claims.claim(
    `${name}: no annotation or spec field from a command or the run remains`,
    leftovers.length === 0,
    leftovers,
  );
  // Lost requests are counted but not asserted, because Flagger or Argo Rollouts moves the traffic and the pods.
  const lost = answers.filter(({ version, code }) => version === 'none' || code === 0).length;
  claims.figure({ kind: 'requests', sent: answers.length, lost });
  const statuses = runs.map(({ outputs }) => outputs['status']).join(', ');
  return [
    lane.shape.title,
    controllerCase.description,
    statuses,
    servedVersions,
    `${answers.length}`,
    `${lost}`,
    commentHeading,
  ];
};

const runLanesConcurrently = async (
  context: SuiteContext,
  lanes: LanePlans,
): Promise<readonly (readonly string[])[]> => {
  const laneRows = lanes.map(async ([namespace, setup, laneCases]) => {
    const cases = laneCases.filter(({ key }) => context.only.length === 0 || context.only.includes(key));
    const rows: (readonly string[])[] = [];
    if (cases.length === 0) return rows;
    if (setup === ARGO_WORKLOAD_REF_SETUP)
      skipE2eAuditCheck(namespace, 'leftovers', 'an aborted Rollout leaves the new pod template in its Deployment');
    const lane = await openControllerLane(context, setup, namespace);
    try {
      for (const controllerCase of cases) rows.push(await runControllerCase(lane, controllerCase));
    } catch (error) {
      context.claims.claim(`${namespace} finishes without an exception`, false, `${error}\n${lane.comment()}`);
    }
    await lane.users.end();
    return rows;
  });
  return (await Promise.all(laneRows)).flat();
};

export const controllersSuite: E2eSuite = {
  name: 'controllers',
  title: 'the action starts, controls and follows releases that Flagger and Argo Rollouts run',
  runsAlone: true,
  components: ['rivals'],
  run: async (context) => {
    await startFlaggerAndArgoRollouts(context.stack);
    const rows = [
      ...(await runLanesConcurrently(context, MAIN_LANES)),
      ...(await runLanesConcurrently(context, CONTROLLER_RESTART_LANES)),
    ];
    context.claims.print(
      `\n${formatAlignedTable([TABLE_HEADER, ...rows.sort(([a = ''], [b = '']) => b.localeCompare(a))])}\n`,
    );
  },
};
