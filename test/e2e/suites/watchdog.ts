import { type ActionInputs, type ActionRun, type RunningAction, startAction } from '../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import { type E2eCase, expectNoLostRequests, expectRunStatus, openCase } from '../harness/case.ts';
import { isLeftOutOnOldest } from '../harness/features.ts';
import { getCurrentWeight, waitWhileActionRuns } from '../harness/interrupted.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatSharePercent, measureVersionShare } from '../harness/traffic.ts';
import {
  fetchWatchdogJob,
  findPodSecurityViolation,
  formatWatchdogPodStatus,
  getWatchdogUserName,
  grantWatchdogPermissions,
  startWatchdogPod,
  WATCHDOG_AFTER_SECONDS,
  type WatchdogPod,
  watchdogInputs,
} from '../harness/watchdog-pod.ts';
import { type WeightWatch, watchWeights } from '../harness/weight-watch.ts';

const APP = 'checkout';
const STABLE_VERSION = '1.0';
const CANARY_VERSION = '2.0';
const CANARY_IMAGE = buildImageRef(APP, CANARY_VERSION);
/**
 * The time allowed beyond the watchdog's timeout, for its poll interval, one Lease renewal, and slow processes on a
 * busy machine.
 */
const SLACK_MS = 25_000;
const WATCHDOG_AFTER_MS = WATCHDOG_AFTER_SECONDS * 1000;
/** This many stable responses in a row cannot be chance while the canary has half of the traffic. */
const MIN_CONSECUTIVE_STABLE_RESPONSES = 50;

interface WatchdogScene {
  readonly opened: E2eCase;
  readonly weights: WeightWatch;
  readonly action: RunningAction;
  readonly pod: WatchdogPod;
}

const buildCheckoutRoute = (namespace: string) =>
  buildAppHttpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);

/** Starts a release with a watchdog, and runs the watchdog's pod. */
const startReleaseWithWatchdog = async (
  context: SuiteContext,
  namespace: string,
  extraInputs: ActionInputs,
): Promise<WatchdogScene> => {
  // Stable has one more label than the Service selects by. With `route: replicas`, the canary's pods must differ in
  // some label.
  const labels = { app: APP, track: 'stable' };
  const app = buildAppDeployment({ namespace, name: APP, version: STABLE_VERSION, replicas: 2, labels });
  const objects = [app, buildHttpService(namespace, APP), buildCheckoutRoute(namespace)];
  const opened = await openCase(context, { namespace, objects, rps: 30 });
  const weights = await watchWeights(context.kube, buildCheckoutRoute(namespace), `${APP}-canary`);
  const inputs = { ...buildShortReleaseInputs(opened.shop, CANARY_IMAGE, APP), ...extraInputs };
  await grantWatchdogPermissions(context, opened.shop, inputs);
  const action = startAction({ ...inputs, ...watchdogInputs }, context.github.url);
  await waitWhileActionRuns(
    context,
    action,
    "the watchdog's Job",
    async () => (await fetchWatchdogJob(context, namespace, APP)) !== null,
  );
  return { opened, weights, action, pod: await startWatchdogPod(context, namespace, APP) };
};

const waitForCanaryWeight = (
  context: SuiteContext,
  { action, weights }: WatchdogScene,
  weight: number,
): Promise<void> =>
  waitWhileActionRuns(
    context,
    action,
    `the weight ${weight}`,
    async () => Math.abs(getCurrentWeight(weights) - weight) < 0.001,
  );

const killRunner = async ({ action }: WatchdogScene): Promise<number> => {
  action.kill('SIGKILL');
  await action.done;
  return Date.now();
};

const listWatchdogWrites = (context: SuiteContext, { opened }: WatchdogScene) =>
  selectWriteEvents(readAuditEvents(context.stack.auditLog, getWatchdogUserName(opened.shop)));

const waitUnderLoad = (context: SuiteContext, { opened }: WatchdogScene, ms: number): Promise<void> => {
  const from = Date.now();
  return context.kube.until(
    'the traffic period to end',
    async () => Date.now() - from > ms && (opened.traffic.answers.at(-1)?.sentAt ?? 0) > from + ms - 1000,
    ms + 30_000,
  );
};

const finishWatchdogCase = async (context: SuiteContext, { opened, weights, pod }: WatchdogScene): Promise<void> => {
  weights.stop();
  pod.kill();
  expectNoLostRequests(context, await opened.traffic.end(), `${opened.shop.namespace}: no request is lost`);
};

/** Waits for the data plane to apply the change, and asserts that stable answers every request from then on. */
const expectTrafficOnStable = async (
  context: SuiteContext,
  scene: WatchdogScene,
  returnedAt: number,
): Promise<void> => {
  const { answers } = scene.opened.traffic;
  const { namespace } = scene.opened.shop;
  // Responses arrive out of order, and the share below selects requests by the time at which they were sent.
  const listStableStreak = (): typeof answers => {
    const sorted = answers.toSorted((a, b) => a.sentAt - b.sentAt);
    return sorted.slice(sorted.findLastIndex(({ version }) => version !== STABLE_VERSION) + 1);
  };
  await context.kube.until(
    `traffic to return to stable in ${namespace}`,
    async () => listStableStreak().length >= MIN_CONSECUTIVE_STABLE_RESPONSES,
  );
  const from = listStableStreak()[0]?.sentAt ?? Number.NaN;
  context.claims.figure({
    kind: 'latency',
    description: 'watchdog write to traffic on stable',
    ms: Math.max(0, Math.round(from - returnedAt)),
  });
  await waitUnderLoad(context, scene, 3_000);
  const { share, requests } = measureVersionShare(answers, STABLE_VERSION, from, Date.now());
  context.claims.claim(
    `${namespace}: stable serves every request`,
    share === 1,
    `${formatSharePercent(share)} of ${requests}`,
  );
};

const expectWatchdogActedOnTime = (
  context: SuiteContext,
  label: string,
  killedAt: number,
  now: number,
  dueMs: number,
): void => {
  const elapsedMs = now - killedAt;
  if (dueMs === WATCHDOG_AFTER_MS)
    context.claims.figure({ kind: 'latency', description: 'kill to watchdog write', ms: elapsedMs });
  const text = `${(elapsedMs / 1000).toFixed(1)} s, expected after ${dueMs / 1000} s`;
  context.claims.claim(label, elapsedMs >= dueMs - 12_000 && elapsedMs <= dueMs + SLACK_MS, text);
};

/** Asserts that the watchdog's pod meets the `restricted` Pod Security level, and that no Service selects it. */
const expectWatchdogPodIsolated = async (context: SuiteContext, { opened, pod }: WatchdogScene): Promise<void> => {
  const problem = await findPodSecurityViolation(context, pod);
  context.claims.claim(
    "the `restricted` Pod Security level admits the watchdog's pod",
    problem === null,
    problem ?? 'admitted',
  );
  const slices = await context.kube.list(apiPaths.endpointSlices(opened.shop.namespace));
  const pods = slices
    .flatMap((slice) => getArrayAtPath(slice, 'endpoints'))
    .map((endpoint) => getStringAtPath(endpoint, 'targetRef', 'name'));
  const watchdogEndpoints = pods.filter((name) => name.includes('watchdog'));
  context.claims.claim(
    "no Service selects the watchdog's pod",
    watchdogEndpoints.length === 0 && pods.length > 0,
    `${pods.length} endpoints`,
  );
};

/** Asserts that the API server denied none of the watchdog's requests for lack of RBAC permissions. */
const expectWatchdogRoleSuffices = (context: SuiteContext, { opened }: WatchdogScene): void => {
  const events = readAuditEvents(context.stack.auditLog, getWatchdogUserName(opened.shop)).filter(
    ({ resource }) => resource !== '',
  );
  const verbs = [...new Set(events.map(({ verb, resource }) => `${verb} ${resource}`))];
  const forbiddenRequests = events.filter(({ status }) => status === 403).map(({ verb, uri }) => `${verb} ${uri}`);
  context.claims.claim(
    'with the Role that `plan` printed, no watchdog request is forbidden',
    forbiddenRequests.length === 0,
    forbiddenRequests.join() || verbs.join(),
  );
};

/** Waits longer than the watchdog waits for a dead runner, and asserts that it has written nothing. */
const expectNoWritesWhileRunnerLives = async (context: SuiteContext, scene: WatchdogScene): Promise<void> => {
  await waitUnderLoad(context, scene, WATCHDOG_AFTER_MS + 5_000);
  const earlyWrites = listWatchdogWrites(context, scene);
  const isHeld = getCurrentWeight(scene.weights) === 0.5;
  context.claims.claim(
    'the watchdog writes nothing while the runner is alive',
    earlyWrites.length === 0 && isHeld,
    earlyWrites,
  );
};

/** Kills the runner in the middle of a step, so that the watchdog alone must return traffic to stable. */
const runKilledInStepCase = async (context: SuiteContext): Promise<void> => {
  const scene = await startReleaseWithWatchdog(context, 'watchdog-killed', { weights: '50', interval: '5m' });
  const { weights, pod, opened } = scene;
  await waitForCanaryWeight(context, scene, 0.5);
  await expectWatchdogPodIsolated(context, scene);
  if (context.full) await expectNoWritesWhileRunnerLives(context, scene);
  const killedAt = await killRunner(scene);
  await context.kube.until(
    'the watchdog to set the weight to 0',
    async () => getCurrentWeight(weights) === 0,
    WATCHDOG_AFTER_MS + SLACK_MS + 30_000,
  );
  const returnedAt = weights.held().at(-1)?.from ?? 0;
  expectWatchdogActedOnTime(
    context,
    'the watchdog returns traffic to stable on time after the runner is killed',
    killedAt,
    returnedAt,
    WATCHDOG_AFTER_MS,
  );
  const { share } = measureVersionShare(opened.traffic.answers, CANARY_VERSION, killedAt, returnedAt);
  context.claims.claim(
    'the canary keeps 50% of the traffic until the watchdog acts',
    Math.abs(share - 0.5) < 0.06,
    formatSharePercent(share),
  );
  await expectTrafficOnStable(context, scene, returnedAt);
  expectWatchdogRoleSuffices(context, scene);
  const { namespace } = opened.shop;
  await context.kube.call('DELETE', `${apiPaths.configMaps(namespace)}/canary-rollout-${APP}`);
  await context.kube.until("the watchdog's pod to exit", async () => pod.ended() !== null);
  context.claims.claim(
    'the watchdog exits with 0 when the state ConfigMap is deleted',
    pod.ended() === 0,
    formatWatchdogPodStatus(pod),
  );
  const isGone = async (): Promise<boolean> => (await fetchWatchdogJob(context, namespace, APP)) === null;
  await context.kube.until("garbage collection of the watchdog's Job", isGone);
  await finishWatchdogCase(context, scene);
};

/** Once stable is being updated, only the canary is known to be good, so the watchdog must leave the traffic on it. */
const runKilledAfterCommitCase = async (context: SuiteContext): Promise<void> => {
  const scene = await startReleaseWithWatchdog(context, 'watchdog-late', { weights: '50', interval: '2s' });
  const { opened, weights, pod, action } = scene;
  const path = `${apiPaths.deployments(opened.shop.namespace)}/${APP}`;
  const isUpdated = async (): Promise<boolean> =>
    getStringAtPath(await context.kube.get(path), 'spec', 'template', 'spec', 'containers', 0, 'image') ===
    CANARY_IMAGE;
  await waitWhileActionRuns(context, action, "stable's update to the new image", isUpdated);
  await killRunner(scene);
  await context.kube.until(
    'the watchdog to log that rollback is no longer available',
    async () => pod.log().includes('rollback is no longer available'),
    WATCHDOG_AFTER_MS + SLACK_MS + 30_000,
  );
  const noticedAt = Date.now();
  await waitUnderLoad(context, scene, 10_000);
  const { share, requests } = measureVersionShare(opened.traffic.answers, CANARY_VERSION, noticedAt, Date.now());
  const attemptedWrites = listWatchdogWrites(context, scene).map(({ status }) => status);
  context.claims.claim(
    "after the point of no return, the watchdog's only patch is rejected with 422",
    attemptedWrites.join() === '422',
    attemptedWrites,
  );
  context.claims.claim(
    'after the point of no return, the canary keeps all traffic',
    share === 1 && getCurrentWeight(weights) === 1,
    `${formatSharePercent(share)} of ${requests}`,
  );
  await finishWatchdogCase(context, scene);
};

/** A paused rollout has no runner on purpose, so the watchdog must wait until `hold` expires. */
const runHoldExpiryCase = async (context: SuiteContext): Promise<void> => {
  const holdMs = 60_000;
  const namespace = 'watchdog-paused';
  const inputs = { weights: '50, 80', interval: '2s', until: '50', hold: `${holdMs / 1000}s` };
  const scene = await startReleaseWithWatchdog(context, namespace, inputs);
  const { weights, action } = scene;
  const lease = `${apiPaths.leases(namespace)}/canary-rollout-${APP}`;
  const isReleased = async (): Promise<boolean> =>
    getStringAtPath(await context.kube.get(lease), 'spec', 'holderIdentity') === '';
  await context.kube.until('the runner to release its Lease', isReleased, 180_000);
  const releasedAt = Date.now();
  const run: ActionRun = await action.done;
  expectRunStatus(context, run, 'paused', 'paused', 0);
  await waitUnderLoad(context, scene, releasedAt + WATCHDOG_AFTER_MS + 8_000 - Date.now());
  const held = getCurrentWeight(weights);
  context.claims.claim(
    'the watchdog leaves a paused rollout alone until `hold` expires',
    held === 0.5,
    formatSharePercent(held),
  );
  await context.kube.until(
    'the watchdog to set the weight to 0 after `hold` expires',
    async () => getCurrentWeight(weights) === 0,
    holdMs + SLACK_MS,
  );
  const returnedAt = weights.held().at(-1)?.from ?? 0;
  expectWatchdogActedOnTime(
    context,
    'the watchdog returns traffic to stable on time when `hold` expires',
    releasedAt,
    returnedAt,
    holdMs,
  );
  await expectTrafficOnStable(context, scene, returnedAt);
  await finishWatchdogCase(context, scene);
};

/** With `route: replicas`, the pod count is the weight, so the watchdog scales the canary to zero. */
const runReplicasRouterCase = async (context: SuiteContext): Promise<void> => {
  const scene = await startReleaseWithWatchdog(context, 'watchdog-pods', {
    route: 'replicas',
    weights: '50',
    interval: '5m',
  });
  const { opened, action } = scene;
  const path = `${apiPaths.deployments(opened.shop.namespace)}/${APP}-canary`;
  const hasCanaryPods = async (count: number): Promise<boolean> =>
    getNumberAtPath(await context.kube.get(path), 'spec', 'replicas') === count &&
    (getNumberAtPath(await context.kube.get(path), 'status', 'readyReplicas') || 0) === count;
  await waitWhileActionRuns(context, action, 'two ready canary pods', () => hasCanaryPods(2));
  const killedAt = await killRunner(scene);
  await context.kube.until(
    'the watchdog to scale the canary to 0',
    () => hasCanaryPods(0),
    WATCHDOG_AFTER_MS + SLACK_MS + 30_000,
  );
  expectWatchdogActedOnTime(
    context,
    'with `route: replicas`, the watchdog scales the canary to 0 on time',
    killedAt,
    Date.now(),
    WATCHDOG_AFTER_MS,
  );
  await expectTrafficOnStable(context, scene, Date.now());
  expectWatchdogRoleSuffices(context, scene);
  await finishWatchdogCase(context, scene);
};

/** Creates an admission policy that denies this user's updates of the route. */
const denyRouteUpdatesByUser = async ({ kube }: SuiteContext, namespace: string, user: string): Promise<void> => {
  const group = '/apis/admissionregistration.k8s.io/v1';
  const kind = { apiVersion: 'admissionregistration.k8s.io/v1' };
  const metadata = { name: namespace };
  const rule = {
    apiGroups: ['gateway.networking.k8s.io'],
    apiVersions: ['v1'],
    operations: ['UPDATE'],
    resources: ['httproutes'],
  };
  await kube.create(`${group}/validatingadmissionpolicies`, {
    ...kind,
    kind: 'ValidatingAdmissionPolicy',
    metadata,
    spec: {
      failurePolicy: 'Fail',
      matchConstraints: {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
        resourceRules: [rule],
      },
      validations: [{ expression: `request.userInfo.username != '${user}'`, message: 'routes are frozen' }],
    },
  });
  await kube.create(`${group}/validatingadmissionpolicybindings`, {
    ...kind,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata,
    spec: { policyName: namespace, validationActions: ['Deny'] },
  });
};

/** If the route rejects the watchdog's patches, the watchdog points the canary Service at stable's pods. */
const runRejectedRoutePatchCase = async (context: SuiteContext): Promise<void> => {
  if (isLeftOutOnOldest(context.claims, 'a route that rejects patches', 'ValidatingAdmissionPolicy')) return;
  const scene = await startReleaseWithWatchdog(context, 'watchdog-refused', { weights: '50', interval: '5m' });
  const { opened, weights } = scene;
  const { namespace } = opened.shop;
  await waitForCanaryWeight(context, scene, 0.5);
  await denyRouteUpdatesByUser(context, namespace, getWatchdogUserName(opened.shop));
  const killedAt = await killRunner(scene);
  const selectsStablePods = async (): Promise<boolean> =>
    getStringAtPath(
      await context.kube.get(`${apiPaths.services(namespace)}/${APP}-canary`),
      'spec',
      'selector',
      'app',
    ) === APP;
  await context.kube.until(
    "the canary Service to select stable's pods",
    selectsStablePods,
    WATCHDOG_AFTER_MS + SLACK_MS + 30_000,
  );
  expectWatchdogActedOnTime(
    context,
    "if the route rejects its patches, the watchdog points the canary Service at stable's pods on time",
    killedAt,
    Date.now(),
    WATCHDOG_AFTER_MS,
  );
  await expectTrafficOnStable(context, scene, Date.now());
  const attemptedWrites = listWatchdogWrites(context, scene).map(({ resource, status }) => `${resource} ${status}`);
  context.claims.claim(
    'the watchdog tries to patch the route three times',
    attemptedWrites.filter((write) => write === 'httproutes 422').length === 3,
    attemptedWrites,
  );
  context.claims.claim(
    'the route that rejects the patches keeps its 50% weight',
    getCurrentWeight(weights) === 0.5,
    formatSharePercent(getCurrentWeight(weights)),
  );
  await finishWatchdogCase(context, scene);
};

export const watchdogSuite: E2eSuite = {
  name: 'watchdog',
  title:
    'the watchdog Job returns traffic to stable when the runner dies, but not while it is alive or paused on purpose',
  runsAlone: false,
  run: async (context) => {
    const cases = context.full
      ? [
          runKilledInStepCase,
          runHoldExpiryCase,
          runRejectedRoutePatchCase,
          runKilledAfterCommitCase,
          runReplicasRouterCase,
        ]
      : [runKilledInStepCase];
    const results = await Promise.allSettled(cases.map((run) => run(context)));
    for (const result of results)
      if (result.status === 'rejected')
        context.claims.claim('every case finishes without an exception', false, String(result.reason));
  },
};
