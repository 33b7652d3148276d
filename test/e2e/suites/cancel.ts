import { formatLogTail, type SignalDelays, startAction } from '../harness/action.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus, expectStablePromoted } from '../harness/case.ts';
import {
  APP_OBJECT_NAMES,
  getCurrentWeight,
  NEW_VERSION,
  NEW_VERSION_IMAGE,
  prepareWatchedRelease,
  runPostStep,
  waitForFirstStepTraffic,
  waitWhileActionRuns,
} from '../harness/interrupted.ts';
import { getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatSharePercent, isShareWithinTolerance, measureVersionShare } from '../harness/traffic.ts';

/** These grace periods are just long enough to return traffic to stable. The post step has to do the rest. */
const SHORT_GRACE_PERIODS: SignalDelays = [1000, 500];

/** Force-cancels a rollout, and returns the ms from the cancel to the last request that reached the canary. */
const runForceCancelCase = async (context: SuiteContext): Promise<number> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, 'force-cancelled');
  const { opened, weights } = release;
  const inputs = { ...release.inputs, interval: '60s' };
  const action = startAction(inputs, context.github.url);
  await waitForFirstStepTraffic(context, action, release);
  const cancelledAt = Date.now();
  const mainRun = await action.cancel(SHORT_GRACE_PERIODS);
  const seconds = ((mainRun.endedAt - cancelledAt) / 1000).toFixed(1);
  claims.note('time from the cancel to the end of the main step', `${seconds} s, exit ${mainRun.exitCode}`);
  const postRun = await runPostStep(context, inputs, mainRun);
  weights.stop();
  const report = await opened.traffic.end();
  const lastCanaryRequestAt =
    opened.traffic.answers.findLast(({ version }) => version === NEW_VERSION)?.sentAt ?? Number.NaN;

  const isKilled = mainRun.outputs['status'] === undefined;
  claims.claim(
    'the main step is killed before it sets a status',
    isKilled,
    isKilled ? 'no status' : mainRun.outputs['status'],
  );
  expectRunStatus(context, postRun, 'aborted', 'cancelled', 1);
  claims.claim(
    "the canary's weight is back at 0",
    getCurrentWeight(weights) === 0,
    formatSharePercent(getCurrentWeight(weights)),
  );
  expectNoLostRequests(context, report);
  await expectClusterRestored(context, opened, APP_OBJECT_NAMES);
  return Math.round(lastCanaryRequestAt - cancelledAt);
};

/** Simulates a lost runner: the action gets no signal that it can handle, and no post step runs. */
const runKilledRunnerCase = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, 'killed');
  const { opened, inputs, weights } = release;
  const killedAction = startAction({ ...inputs, interval: '60s' }, context.github.url);
  await waitForFirstStepTraffic(context, killedAction, release);
  killedAction.kill('SIGKILL');
  await killedAction.done;
  const killedAt = Date.now();
  const nextAction = startAction({ ...inputs, 'on-expired': 'rollback' }, context.github.url);
  const isTrafficOnStable = async (): Promise<boolean> => getCurrentWeight(weights) === 0;
  await waitWhileActionRuns(context, nextAction, 'the rollback to weight 0', isTrafficOnStable);
  const returnedAt = weights.held().at(-1)?.from ?? 0;
  const run = await nextAction.done;
  weights.stop();

  const share = measureVersionShare(opened.traffic.answers, NEW_VERSION, killedAt, returnedAt - 1000);
  claims.claim(
    'the canary keeps 10% of the traffic until the next run starts the rollback',
    isShareWithinTolerance(share, 0.1),
    `${formatSharePercent(share.share)} of ${share.requests}`,
  );
  const weightHistory = weights.held().map(({ weight }) => Number(weight.toFixed(2)));
  const firstWeights = weightHistory.slice(0, weightHistory.indexOf(0.1) + 3);
  claims.claim(
    'the orphaned rollout is rolled back before the next rollout starts',
    firstWeights.join() === '0,0.1,0,0.1',
    weightHistory,
  );
  claims.note('time from the kill to the rollback', `${((returnedAt - killedAt) / 1000).toFixed(1)} s`);
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, await opened.traffic.end());
  await expectStablePromoted(context, opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

/** Cancels the run while stable is being updated, when only the canary is known to be good. */
const runLateCancelCase = async (context: SuiteContext): Promise<void> => {
  const { claims, kube } = context;
  const { opened, inputs, weights } = await prepareWatchedRelease(context, 'late');
  const action = startAction({ ...inputs, weights: '50' }, context.github.url);
  const path = `${apiPaths.deployments('late')}/checkout`;
  const isUpdated = async (): Promise<boolean> =>
    getStringAtPath(await kube.get(path), 'spec', 'template', 'spec', 'containers', 0, 'image') === NEW_VERSION_IMAGE;
  await waitWhileActionRuns(context, action, "stable's update to the new image", isUpdated);
  const mainRun = await action.cancel();
  expectRunStatus(context, mainRun, 'halted', 'cancelled', 1);
  const postRun = await runPostStep(context, inputs, mainRun);
  const isPostStepNoop = postRun.exitCode === 0 && postRun.outputs['status'] === undefined;
  claims.claim(
    'the post step leaves the halted rollout unchanged',
    isPostStepNoop,
    isPostStepNoop ? 'exit 0' : formatLogTail(postRun),
  );

  const from = Date.now();
  await kube.until(
    '200 responses after the post step',
    async () => measureVersionShare(opened.traffic.answers, NEW_VERSION, from, from + 5000).requests > 200,
  );
  weights.stop();
  claims.claim(
    'the route sends all traffic to the canary',
    getCurrentWeight(weights) === 1,
    formatSharePercent(getCurrentWeight(weights)),
  );
  const { share, requests } = measureVersionShare(opened.traffic.answers, NEW_VERSION, from, from + 5000);
  claims.claim('the new version serves every request', share === 1, `${formatSharePercent(share)} of ${requests}`);
  const advice = /\*\*What to do\.\*\* (.*)/.exec(mainRun.summary)?.[1];
  claims.claim(
    'the report\'s "What to do" advice mentions the canary',
    advice?.includes('canary') ?? false,
    advice ?? mainRun.summary,
  );
  expectNoLostRequests(context, await opened.traffic.end());
};

export const cancelSuite: E2eSuite = {
  name: 'cancel',
  title: 'no request is lost when a run is cancelled, killed, or cancelled during the promotion',
  runsAlone: false,
  releases: 3,
  run: async (context) => {
    await Promise.all([
      runKilledRunnerCase(context),
      runLateCancelCase(context),
      runForceCancelCase(context).then((ms) =>
        context.claims.note('time from the cancel to the last canary request', `${ms} ms`),
      ),
    ]);
  },
};
