import { type Patience, startAction, tailOf } from '../harness/action.ts';
import { claimNoneLost, claimPromoted, claimRestored, claimStatus } from '../harness/case.ts';
import { during, IMAGE, NEW, openRelease, post, UNTOUCHED, untilBaking, weightNow } from '../harness/interrupted.ts';
import { textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import type { Context } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { fits, percent, shareOf } from '../harness/traffic.ts';

/** These grace periods are just long enough to return traffic to stable. The post step has to do the rest. */
const SHORT_GRACE_PERIODS: Patience = [1000, 500];

/** Force-cancels a rollout, and returns the ms from the cancel to the last request that reached the canary. */
const runForceCancelCase = async (context: Context): Promise<number> => {
  const { claims } = context;
  const release = await openRelease(context, 'force-cancelled');
  const { opened, weights } = release;
  const inputs = { ...release.inputs, interval: '60s' };
  const action = startAction(inputs, context.github.url);
  await untilBaking(context, action, release);
  const cancelledAt = Date.now();
  const mainRun = await action.cancel(SHORT_GRACE_PERIODS);
  const seconds = ((mainRun.endedAt - cancelledAt) / 1000).toFixed(1);
  claims.note('main ended after the cancel', `${seconds} s, exit ${mainRun.exitCode}`);
  const postRun = await post(context, inputs, mainRun);
  weights.stop();
  const report = await opened.traffic.end();
  const lastCanaryRequestAt = opened.traffic.answers.findLast(({ version }) => version === NEW)?.sentAt ?? Number.NaN;

  const isKilled = mainRun.outputs['status'] === undefined;
  claims.claim('main is killed before it could finish', isKilled, isKilled ? 'no status' : mainRun.outputs['status']);
  claimStatus(context, postRun, 'aborted', 'cancelled', 1);
  claims.claim('users are back on stable', weightNow(weights) === 0, percent(weightNow(weights)));
  claimNoneLost(context, report);
  await claimRestored(context, opened, UNTOUCHED);
  return Math.round(lastCanaryRequestAt - cancelledAt);
};

/** Simulates a lost runner: the action gets no signal that it can handle, and no post step runs. */
const runKilledRunnerCase = async (context: Context): Promise<void> => {
  const { claims } = context;
  const release = await openRelease(context, 'killed');
  const { opened, inputs, weights } = release;
  const killedAction = startAction({ ...inputs, interval: '60s' }, context.github.url);
  await untilBaking(context, killedAction, release);
  killedAction.kill('SIGKILL');
  await killedAction.done;
  const killedAt = Date.now();
  const nextAction = startAction({ ...inputs, 'on-expired': 'rollback' }, context.github.url);
  const isTrafficOnStable = async (): Promise<boolean> => weightNow(weights) === 0;
  await during(context, nextAction, 'the way back', isTrafficOnStable);
  const returnedAt = weights.held().at(-1)?.from ?? 0;
  const run = await nextAction.done;
  weights.stop();

  const share = shareOf(opened.traffic.answers, NEW, killedAt, returnedAt - 1000);
  claims.claim('the canary keeps its 10 % meanwhile', fits(share, 0.1), `${percent(share.share)} of ${share.requests}`);
  const weightHistory = weights.held().map(({ weight }) => Number(weight.toFixed(2)));
  const firstWeights = weightHistory.slice(0, weightHistory.indexOf(0.1) + 3);
  claims.claim(
    'the dead rollout is rolled back before the next begins',
    firstWeights.join() === '0,0.1,0,0.1',
    weightHistory,
  );
  claims.note('from the kill to the way back', `${((returnedAt - killedAt) / 1000).toFixed(1)} s`);
  claimStatus(context, run, 'promoted', 'completed', 0);
  claimNoneLost(context, await opened.traffic.end());
  await claimPromoted(context, opened, 'checkout', IMAGE);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

/** Cancels the run while stable is being updated, when only the canary is known to be good. */
const runLateCancelCase = async (context: Context): Promise<void> => {
  const { claims, kube } = context;
  const { opened, inputs, weights } = await openRelease(context, 'late');
  const action = startAction({ ...inputs, weights: '50' }, context.github.url);
  const path = `${paths.deployments('late')}/checkout`;
  const isUpdated = async (): Promise<boolean> =>
    textAt(await kube.get(path), 'spec', 'template', 'spec', 'containers', 0, 'image') === IMAGE;
  await during(context, action, 'the update of stable', isUpdated);
  const mainRun = await action.cancel();
  claimStatus(context, mainRun, 'halted', 'cancelled', 1);
  const postRun = await post(context, inputs, mainRun);
  const isPostStepNoop = postRun.exitCode === 0 && postRun.outputs['status'] === undefined;
  claims.claim('its post step leaves it so', isPostStepNoop, isPostStepNoop ? 'exit 0' : tailOf(postRun));

  const from = Date.now();
  await kube.until(
    'two hundred answers',
    async () => shareOf(opened.traffic.answers, NEW, from, from + 5000).requests > 200,
  );
  weights.stop();
  claims.claim('the route sends everything to the canary', weightNow(weights) === 1, percent(weightNow(weights)));
  const { share, requests } = shareOf(opened.traffic.answers, NEW, from, from + 5000);
  claims.claim('the new version answers everything', share === 1, `${percent(share)} of ${requests}`);
  const advice = /\*\*What to do\.\*\* (.*)/.exec(mainRun.summary)?.[1];
  claims.claim('a person is told what to do', advice?.includes('canary') ?? false, advice ?? mainRun.summary);
  claimNoneLost(context, await opened.traffic.end());
};

export const cancel: Suite = {
  name: 'cancel',
  title: 'cancelled, killed, or cancelled too late: users lose nothing, and the next run cleans up',
  alone: false,
  releases: 3,
  run: async (context) => {
    await Promise.all([
      runKilledRunnerCase(context),
      runLateCancelCase(context),
      runForceCancelCase(context).then((ms) =>
        context.claims.note('from the cancel to the last canary request', `${ms} ms`),
      ),
    ]);
  },
};
