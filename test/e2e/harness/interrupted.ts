import { type ActionRun, type Inputs, type RunningAction, startAction, tailOf } from './action.ts';
import { type Case, openCase } from './case.ts';
import { type Watched, watchWeights } from './journal.ts';
import { deployment, httpRoute, imageOf, service } from './objects.ts';
import { type Context, releaseInputs } from './shop.ts';

export const NEW = '2.0';
export const IMAGE = imageOf('checkout', NEW);
export const UNTOUCHED = ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout'] as const;

/** The example app with a watch on its route's weights, and the inputs for a release. */
export interface Opened {
  readonly opened: Case;
  readonly inputs: Inputs;
  readonly weights: Watched;
}

export const openRelease = async (context: Context, namespace: string, rps = 100): Promise<Opened> => {
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  const opened = await openCase(context, { namespace, objects, rps });
  const weights = await watchWeights(context.kube, route, 'checkout-canary');
  return { opened, inputs: releaseInputs(opened.shop, IMAGE, 'checkout'), weights };
};

/** Resolves when `check` returns true, and rejects if the action exits first. */
export const during = async (
  context: Context,
  action: RunningAction,
  description: string,
  check: () => Promise<boolean>,
): Promise<void> => {
  const rejectOnExit = action.done.then((run) =>
    Promise.reject(new Error(`it ended before ${description}: ${tailOf(run)}`)),
  );
  rejectOnExit.catch(() => {}); // Once the check has passed, the action is expected to exit.
  await Promise.race([rejectOnExit, context.kube.until(description, check)]);
};

export const weightNow = (weights: Watched): number => weights.held().at(-1)?.weight ?? 0;

/** Resolves in the middle of the first step, when the canary has served a request in the last second. */
export const untilBaking = async (
  context: Context,
  action: RunningAction,
  { opened, weights }: Opened,
): Promise<void> =>
  during(context, action, 'the first step', async () => {
    const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
    const lastCanaryRequestAt = opened.traffic.answers.findLast(({ version }) => version === NEW)?.sentAt ?? 0;
    return weight > 0 && Date.now() - from > 4000 && Date.now() - lastCanaryRequestAt < 1000;
  });

/** Runs the post step with the state that the main step saved, and asserts that there was such state. */
export const post = async (context: Context, inputs: Inputs, main: ActionRun): Promise<ActionRun> => {
  const run = await startAction(inputs, context.github.url, main.state).done;
  const hasSavedState = Object.keys(main.state).length > 0;
  context.claims.claim('main left its post step what it needs', hasSavedState, Object.keys(main.state));
  return run;
};
