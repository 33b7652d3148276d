import { type ActionRun, startAction } from '../harness/action.ts';
import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  runActionOnStack,
} from '../harness/case.ts';
import {
  APP_OBJECT_NAMES,
  getCurrentWeight,
  NEW_VERSION_IMAGE,
  type PreparedRelease,
  prepareWatchedRelease,
  waitForFirstStepTraffic,
  waitWhileActionRuns,
} from '../harness/interrupted.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatSharePercent } from '../harness/traffic.ts';

/** Kills the action while it holds the first weight. */
const killDuringFirstStep = async (context: SuiteContext, release: PreparedRelease): Promise<void> => {
  const action = startAction({ ...release.inputs, interval: '60s' }, context.github.url);
  await waitForFirstStepTraffic(context, action, release);
  action.kill('SIGKILL');
  await action.done;
};

/** Kills the action while stable is being updated. */
const killDuringStableUpdate = async (context: SuiteContext, { inputs, opened }: PreparedRelease): Promise<void> => {
  const action = startAction({ ...inputs, weights: '50' }, context.github.url);
  const path = `${apiPaths.deployments(opened.shop.namespace)}/checkout`;
  const isUpdated = async (): Promise<boolean> =>
    getStringAtPath(await context.kube.get(path), 'spec', 'template', 'spec', 'containers', 0, 'image') ===
    NEW_VERSION_IMAGE;
  await waitWhileActionRuns(context, action, "stable's update to the new image", isUpdated);
  action.kill('SIGKILL');
  await action.done;
};

const findSweepEntry = (runs: readonly ActionRun[], namespace: string): unknown =>
  runs
    .flatMap((run) => getArrayAtPath(run.result, 'rollouts'))
    .find((entry) => getStringAtPath(entry, 'namespace') === namespace);

const expectSweptPhase = (
  context: SuiteContext,
  runs: readonly ActionRun[],
  namespace: string,
  phase: string,
): void => {
  const entry = findSweepEntry(runs, namespace);
  context.claims.claim(
    `${namespace} is reported as ${phase}`,
    getStringAtPath(entry, 'phase') === phase,
    entry ?? runs.map(({ log }) => log.slice(-400)),
  );
};

const SWEPT_NAMESPACES = ['swept-step', 'swept-late', 'swept-kept', 'swept-over'] as const;

const runSweepSuite = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const [killedInStep, killedLate, stillHeld, holdExpired] = await Promise.all(
    SWEPT_NAMESPACES.map((name) => prepareWatchedRelease(context, name)),
  );
  if (!killedInStep || !killedLate || !stillHeld || !holdExpired) throw new Error('expected four test namespaces');
  const firstRuns = await Promise.all([
    runActionOnStack(context, { ...stillHeld.inputs, until: '10' }),
    runActionOnStack(context, { ...holdExpired.inputs, until: '10', hold: '1s' }),
    killDuringFirstStep(context, killedInStep),
    killDuringStableUpdate(context, killedLate),
  ]);
  for (const pausedRun of firstRuns.slice(0, 2))
    if (pausedRun) expectRunStatus(context, pausedRun, 'paused', 'paused', 0);

  const { prometheus = '' } = killedInStep.inputs;
  const startedAt = Date.now();
  // The short form sweeps one namespace at a time, because other suites are running and have killed runs of their own.
  const runs = await Promise.all(
    (context.full ? ['*'] : SWEPT_NAMESPACES).map((namespace) =>
      runActionOnStack(context, { command: 'sweep', namespace, kubeconfig: context.stack.kubeconfig, prometheus }),
    ),
  );
  // Rollouts that other suites left halted rightly make a sweep of all namespaces fail.
  if (!context.full) for (const sweepRun of runs) expectRunStatus(context, sweepRun, 'accepted', 'swept', 0);
  const statuses = runs.map(({ outputs }) => outputs['status']);
  claims.claim(
    'each sweep ends as accepted',
    statuses.every((status) => status === 'accepted'),
    statuses,
  );
  claims.note('time to sweep four namespaces', `${((Date.now() - startedAt) / 1000).toFixed(1)} s`);
  for (const { weights } of [killedInStep, killedLate, stillHeld, holdExpired]) weights.stop();
  const rolledBackAt = killedInStep.weights.held().find(({ from }) => from > startedAt)?.from ?? Number.NaN;
  claims.note(
    'time from the start of the sweep to the rollback of the orphaned rollout',
    `${((rolledBackAt - startedAt) / 1000).toFixed(1)} s`,
  );

  expectSweptPhase(context, runs, 'swept-step', 'rolled-back');
  expectSweptPhase(context, runs, 'swept-late', 'promoted');
  expectSweptPhase(context, runs, 'swept-kept', 'paused');
  expectSweptPhase(context, runs, 'swept-over', 'rolled-back');
  const heldWeight = getCurrentWeight(stillHeld.weights);
  claims.claim(
    'the paused rollout whose `hold` has not expired keeps its weight',
    Math.abs(heldWeight - 0.1) < 0.0005,
    formatSharePercent(heldWeight),
  );
  const expiryNote = getValueAtPath(findSweepEntry(runs, 'swept-over'), 'note');
  claims.claim(
    "the sweep's note explains that the other paused rollout was not resumed in time",
    String(expiryNote).includes('not resumed within'),
    expiryNote,
  );
  for (const release of [killedInStep, holdExpired]) {
    expectNoLostRequests(context, await release.opened.traffic.end());
    await expectClusterRestored(context, release.opened, APP_OBJECT_NAMES);
  }
  expectNoLostRequests(context, await killedLate.opened.traffic.end());
  await expectStablePromoted(context, killedLate.opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, killedLate.opened, ['HTTPRoute/checkout', 'Service/checkout']);
  expectNoLostRequests(context, await stillHeld.opened.traffic.end());
};

export const sweepSuite: E2eSuite = {
  name: 'sweep',
  title: 'a sweep recovers orphaned rollouts, and leaves a paused rollout alone until its `hold` expires',
  runsAlone: 'full',
  releases: 4,
  run: runSweepSuite,
};
