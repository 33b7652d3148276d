import { type ActionInputs, type ActionRun, formatLogTail, type RunningAction, startAction } from './action.ts';
import { type E2eCase, openCase } from './case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from './objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from './shop.ts';
import { type WeightWatch, watchWeights } from './weight-watch.ts';

export const NEW_VERSION = '2.0';
export const NEW_VERSION_IMAGE = buildImageRef('checkout', NEW_VERSION);
export const APP_OBJECT_NAMES = ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout'] as const;

/** The example app with a watch on its route's weights, and the inputs for a release. */
export interface PreparedRelease {
  readonly opened: E2eCase;
  readonly inputs: ActionInputs;
  readonly weights: WeightWatch;
}

export const prepareWatchedRelease = async (
  context: SuiteContext,
  namespace: string,
  rps = 100,
): Promise<PreparedRelease> => {
  const route = buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
    buildHttpService(namespace, 'checkout'),
    route,
  ];
  const opened = await openCase(context, { namespace, objects, rps });
  const weights = await watchWeights(context.kube, route, 'checkout-canary');
  return { opened, inputs: buildShortReleaseInputs(opened.shop, NEW_VERSION_IMAGE, 'checkout'), weights };
};

/** Resolves when `check` returns true, and rejects if the action exits first. */
export const waitWhileActionRuns = async (
  context: SuiteContext,
  action: RunningAction,
  description: string,
  check: () => Promise<boolean>,
): Promise<void> => {
  const rejectOnExit = action.done.then((run) =>
    Promise.reject(new Error(`the action exited while the test waited for ${description}: ${formatLogTail(run)}`)),
  );
  rejectOnExit.catch(() => {}); // Once the check has passed, the action is expected to exit.
  await Promise.race([rejectOnExit, context.kube.until(description, check)]);
};

export const getCurrentWeight = (weights: WeightWatch): number => weights.held().at(-1)?.weight ?? 0;

/**
 * Resolves in the middle of the first step, when the canary has served a request in the last second. It waits out the
 * trickle, whose requests are too rare to show when the traffic stops.
 */
export const waitForFirstStepTraffic = async (
  context: SuiteContext,
  action: RunningAction,
  { opened, weights }: PreparedRelease,
  stepWeight: number,
): Promise<void> =>
  waitWhileActionRuns(context, action, 'traffic in the first step', async () => {
    const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
    const lastCanaryRequestAt = opened.traffic.answers.findLast(({ version }) => version === NEW_VERSION)?.sentAt ?? 0;
    return weight >= stepWeight && Date.now() - from > 4000 && Date.now() - lastCanaryRequestAt < 1000;
  });

/** Runs the post step with the state that the main step saved, and asserts that there was such state. */
export const runPostStep = async (context: SuiteContext, inputs: ActionInputs, main: ActionRun): Promise<ActionRun> => {
  const run = await startAction(inputs, context.github.url, main.state).done;
  const hasSavedState = Object.keys(main.state).length > 0;
  context.claims.claim('the main step saved state for the post step', hasSavedState, Object.keys(main.state));
  return run;
};
