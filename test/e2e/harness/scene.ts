import { setTimeout as sleep } from 'node:timers/promises';
import { API_URL } from '../stack/settings.ts';
import { abandon } from './abandon.ts';
import { type ActionRun, type Inputs, type RunningAction, startAction } from './action.ts';
import { type Case, openCase } from './case.ts';
import { type CrashPoint, type CrashProxy, type Fate, startCrashProxy } from './crash-proxy.ts';
import { type Watched, watchWeights } from './journal.ts';
import { deployment, httpRoute, imageOf, service } from './objects.ts';
import { type Context, releaseInputs } from './shop.ts';

export const APP = 'checkout';
export const OLD = imageOf(APP, '1.0');

/** A release that the crash and cancellation suites interrupt at different points. */
export interface Scenario {
  readonly name: string;
  /** The new image's tag. Errors from a tag that contains `bad` do not count as requests that the rollout lost. */
  readonly version: string;
  readonly inputs: Inputs;
  /** A signal to send once the canary has had traffic for two seconds, or null for none. */
  readonly signal: NodeJS.Signals | null;
}

export const GOOD: Scenario = { name: 'good', version: '2.0', inputs: {}, signal: null };

const buildAppObjects = (namespace: string) => {
  const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
  const objects = [deployment({ namespace, name: APP, version: '1.0', replicas: 2 }), service(namespace, APP), route];
  return { route, objects };
};

const ERROR_METRIC = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

/** Builds inputs with a single counter metric, so that each step needs as few requests and seconds as possible. */
export const quickInputs = (testCase: Case, scenario: Pick<Scenario, 'version' | 'inputs'>): Inputs => ({
  ...releaseInputs(testCase.shop, imageOf(APP, scenario.version), APP),
  metrics: ERROR_METRIC,
  weights: '40, 70',
  interval: '2s',
  drain: '2s',
  ...scenario.inputs,
});

/** Sends the scenario's signal once the canary has had traffic for two seconds. */
const signalAfterCanaryTraffic = async (
  scenario: Scenario,
  action: RunningAction,
  weights: Watched,
  isOver: () => boolean,
) => {
  const { signal } = scenario;
  if (signal === null) return;
  while (!isOver()) {
    const { weight, from } = weights.held().at(-1) ?? { weight: 0, from: 0 };
    if (weight > 0 && Date.now() - from > 2000) return action.kill(signal);
    await sleep(50);
  }
};

/** The example app under user traffic, with a watch on its route's weights. */
export interface Scene {
  readonly opened: Case;
  readonly weights: Watched;
}

/** Interrupts the action's process at the crash point, and reports whether it is still alive. */
export type Blow = (action: RunningAction) => Fate | Promise<Fate>;

export const kill: Blow = (action) => {
  action.kill('SIGKILL');
  return 'dead';
};

export interface Lived {
  readonly run: ActionRun;
  readonly proxy: CrashProxy;
}

/** Runs a scenario through the crash proxy until the process exits, and applies `crashAction` at the crash point. */
export const live = async (
  context: Context,
  { opened, weights }: Scene,
  scenario: Scenario,
  point: CrashPoint | null,
  crashAction: Blow = kill,
): Promise<Lived> => {
  const strike = (): Fate | Promise<Fate> => crashAction(action);
  const proxy = await startCrashProxy({ certificate: context.stack.certificate, point, strike });
  const inputs = quickInputs(opened, scenario);
  const kubeconfig = opened.shop.kubeconfig.replaceAll(API_URL, proxy.url);
  const action = startAction({ ...inputs, kubeconfig }, context.github.url);
  let isOver = false;
  const signalled = signalAfterCanaryTraffic(scenario, action, weights, () => isOver);
  const run = await action.done;
  isOver = true;
  await signalled;
  proxy.close();
  return { run, proxy };
};

export const inScene = async <T>(
  context: Context,
  namespace: string,
  callback: (scene: Scene) => Promise<T>,
): Promise<T> => {
  const { route, objects } = buildAppObjects(namespace);
  const opened = await openCase(context, { namespace, objects, rps: 20 });
  const weights = await watchWeights(context.kube, route, `${APP}-canary`);
  try {
    return await callback({ opened, weights });
  } finally {
    weights.stop();
    await opened.traffic.end();
    await abandon(context, namespace);
  }
};

/** Runs a scenario without a crash, to record its writes and its outcome. */
export const rehearse = (context: Context, namespace: string, scenario: Scenario): Promise<Lived> =>
  inScene(context, namespace, (scene) => live(context, scene, scenario, null));
