import { setTimeout as sleep } from 'node:timers/promises';
import { API_URL } from '../stack/settings.ts';
import { deleteCostlyObjects } from './abandon.ts';
import { type ActionInputs, type ActionRun, type RunningAction, startAction } from './action.ts';
import { type E2eCase, openCase } from './case.ts';
import { type CrashPoint, type CrashProxy, type ProcessFate, startCrashProxy } from './crash-proxy.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from './objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from './shop.ts';
import { type WeightWatch, watchWeights } from './weight-watch.ts';

export const APP_NAME = 'checkout';
export const OLD_VERSION_IMAGE = buildImageRef(APP_NAME, '1.0');

/** A release that the crash and cancellation suites interrupt at different points. */
export interface CrashScenario {
  readonly name: string;
  /** The new image's tag. Errors from a tag that contains `bad` do not count as requests that the rollout lost. */
  readonly version: string;
  readonly inputs: ActionInputs;
  /** A signal to send once the canary has had traffic for two seconds, or null for none. */
  readonly signal: NodeJS.Signals | null;
}

export const GOOD_RELEASE_SCENARIO: CrashScenario = { name: 'good', version: '2.0', inputs: {}, signal: null };

const buildAppObjects = (namespace: string) => {
  const route = buildAppHttpRoute(namespace, APP_NAME, [{ backendRefs: [{ name: APP_NAME, port: 80 }] }]);
  const objects = [
    buildAppDeployment({ namespace, name: APP_NAME, version: '1.0', replicas: 2 }),
    buildHttpService(namespace, APP_NAME),
    route,
  ];
  return { route, objects };
};

const ERROR_METRIC = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

/** Builds inputs with a single counter metric, so that each step needs as few requests and seconds as possible. */
export const buildQuickReleaseInputs = (
  testCase: E2eCase,
  scenario: Pick<CrashScenario, 'version' | 'inputs'>,
): ActionInputs => ({
  ...buildShortReleaseInputs(testCase.shop, buildImageRef(APP_NAME, scenario.version), APP_NAME),
  metrics: ERROR_METRIC,
  weights: '40, 70',
  interval: '2s',
  drain: '2s',
  ...scenario.inputs,
});

/** Sends the scenario's signal once the canary has had traffic for two seconds. */
const signalAfterCanaryTraffic = async (
  scenario: CrashScenario,
  action: RunningAction,
  weights: WeightWatch,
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
export interface WatchedCase {
  readonly opened: E2eCase;
  readonly weights: WeightWatch;
}

/** Interrupts the action's process at the crash point, and reports whether it is still alive. */
export type CrashAction = (action: RunningAction) => ProcessFate | Promise<ProcessFate>;

export const killActionProcess: CrashAction = (action) => {
  action.kill('SIGKILL');
  return 'dead';
};

export interface ProxiedRun {
  readonly run: ActionRun;
  readonly proxy: CrashProxy;
}

/** Runs a scenario through the crash proxy until the process exits, and applies `crashAction` at the crash point. */
export const runThroughCrashProxy = async (
  context: SuiteContext,
  { opened, weights }: WatchedCase,
  scenario: CrashScenario,
  point: CrashPoint | null,
  crashAction: CrashAction = killActionProcess,
): Promise<ProxiedRun> => {
  const strike = (): ProcessFate | Promise<ProcessFate> => crashAction(action);
  const proxy = await startCrashProxy({ certificate: context.stack.certificate, point, crash: strike });
  const inputs = buildQuickReleaseInputs(opened, scenario);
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

export const withWatchedCase = async <T>(
  context: SuiteContext,
  namespace: string,
  callback: (scene: WatchedCase) => Promise<T>,
): Promise<T> => {
  const { route, objects } = buildAppObjects(namespace);
  const opened = await openCase(context, { namespace, objects, rps: 20 });
  const weights = await watchWeights(context.kube, route, `${APP_NAME}-canary`);
  try {
    return await callback({ opened, weights });
  } finally {
    weights.stop();
    await opened.traffic.end();
    await deleteCostlyObjects(context, namespace);
  }
};

/** Runs a scenario without a crash, to record its writes and its outcome. */
export const runUndisturbedScenario = (
  context: SuiteContext,
  namespace: string,
  scenario: CrashScenario,
): Promise<ProxiedRun> =>
  withWatchedCase(context, namespace, (scene) => runThroughCrashProxy(context, scene, scenario, null));
