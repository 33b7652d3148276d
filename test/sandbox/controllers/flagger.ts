// Simulates Flagger, based on pkg/controller/scheduler.go, pkg/canary/status.go and spec.go of fluxcd/flagger 1.44.

import { buildControllerReference, formatCurrentTimestamp } from '../cluster/context.ts';
import type { SandboxCluster } from '../cluster/index.ts';
import { viewSpec, viewStatus } from '../cluster/objects.ts';
import { buildShopObjects } from '../shop.ts';
import {
  createObjectGetter,
  getTemplateImage,
  getWorkloadTemplate,
  hasBadMarker,
  hashWorkloadTemplate,
  MOCK_STEP_MS,
  MOCK_STEP_WEIGHTS,
  type MockRolloutController,
  patchClusterObject,
  reconcilePeriodically,
  withMergePatch,
} from './mock-controller.ts';

interface Status {
  readonly phase: string;
  readonly canaryWeight: number;
  readonly failedChecks: number;
  readonly lastAppliedSpec: string;
  readonly lastPromotedSpec: string;
  readonly iterations: number;
  readonly trackedConfigs: Readonly<Record<string, string>>;
}

interface Spec {
  readonly provider?: string;
  readonly suspend?: boolean;
  readonly skipAnalysis?: boolean;
  readonly analysis: { readonly stepWeights?: readonly number[] };
}

const MAX_FAILED_CHECKS = 2;

const CANARY = {
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: {
    provider: 'gatewayapi:v1',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    analysis: {
      interval: `${MOCK_STEP_MS / 1000}s`,
      threshold: MAX_FAILED_CHECKS,
      stepWeights: MOCK_STEP_WEIGHTS,
      metrics: [{ name: 'request-success-rate', thresholdRange: { min: 70 } }],
    },
  },
};

const getPrimaryDeployment = (cluster: SandboxCluster) =>
  createObjectGetter(cluster, 'apps/v1', 'Deployment', 'checkout-primary')();

/** Sets the Canary's phase, together with the route's weights and the target's replicas for that phase. */
const enterFlaggerPhase = (
  cluster: SandboxCluster,
  controller: MockRolloutController,
  phase: string,
  weight: number,
  extraStatus: Partial<Status> = {},
): void => {
  const backendRefs = [
    { name: 'checkout-primary', port: 80, weight: 100 - weight },
    { name: 'checkout-canary', port: 80, weight },
  ];
  patchClusterObject(cluster, createObjectGetter(cluster, 'gateway.networking.k8s.io/v1', 'HTTPRoute')(), {
    spec: { rules: [{ backendRefs }] },
  });
  patchClusterObject(cluster, controller.holder(), { spec: { replicas: phase.endsWith('ing') ? 2 : 0 } }, 'flagger');
  const isPhaseChange = viewStatus<Status>(controller.object()).phase !== phase;
  const conditionUpdate = isPhaseChange
    ? { conditions: [{ type: 'Promoted', reason: phase, lastUpdateTime: formatCurrentTimestamp() }] }
    : {};
  patchClusterObject(cluster, controller.object(), {
    status: {
      phase,
      canaryWeight: weight,
      iterations: 0,
      lastTransitionTime: formatCurrentTimestamp(),
      ...conditionUpdate,
      ...extraStatus,
    },
  });
};

const emitHaltEvent = (cluster: SandboxCluster, controller: MockRolloutController): void =>
  cluster.apply([
    {
      ...{ apiVersion: 'v1', kind: 'Event', metadata: { name: 'halt', namespace: 'shop' }, type: 'Warning' },
      involvedObject: { uid: controller.object().metadata.uid },
      message: 'Halt checkout.shop advancement success rate 50.00% < 70%',
      lastTimestamp: formatCurrentTimestamp(),
    },
  ]);

/** The ConfigMap `checkout`, if it exists, represents all ConfigMaps that the pods mount. */
const findTrackedConfigMap = (cluster: SandboxCluster) => cluster.get('v1', 'ConfigMap', 'shop', 'checkout');

/** Returns the status fields that Flagger's `SyncStatus` writes. */
const buildSyncedStatus = (cluster: SandboxCluster, controller: MockRolloutController): Partial<Status> => {
  const data = findTrackedConfigMap(cluster)?.['data'];
  const tracked = data === undefined ? {} : { trackedConfigs: { 'configmap/checkout': JSON.stringify(data) } };
  return { lastAppliedSpec: hashWorkloadTemplate(controller.holder()), failedChecks: 0, ...tracked };
};

const copyTemplateToPrimary = (cluster: SandboxCluster, controller: MockRolloutController): void => {
  const { metadata, spec } = getWorkloadTemplate(controller.holder());
  const dropped = Object.keys(getWorkloadTemplate(getPrimaryDeployment(cluster)).metadata?.annotations ?? {}).map(
    (key) => [key, null],
  );
  const annotations = {
    ...Object.fromEntries(dropped),
    ...metadata?.annotations,
    'flagger-id': formatCurrentTimestamp(),
  };
  const labels = { ...metadata?.labels, app: 'checkout-primary' };
  patchClusterObject(cluster, getPrimaryDeployment(cluster), {
    spec: { template: { metadata: { labels, annotations }, spec } },
  });
};

const runFlaggerAnalysis = (cluster: SandboxCluster, controller: MockRolloutController, meshProvider: string): void => {
  const { provider = meshProvider, analysis } = viewSpec<Spec>(controller.object());
  const { canaryWeight: weight = 0, failedChecks = 0, iterations = 0 } = viewStatus<Status>(controller.object());
  const keepProgressing = (newWeight: number, extraStatus?: Partial<Status>): void =>
    enterFlaggerPhase(cluster, controller, 'Progressing', newWeight, extraStatus);
  const isRouterless = provider === 'kubernetes';
  const next = isRouterless ? undefined : analysis.stepWeights?.find((stepWeight) => stepWeight > weight);
  if (
    weight + iterations > 0 &&
    [controller.holder(), findTrackedConfigMap(cluster)].some((object) => object !== null && hasBadMarker(object))
  ) {
    emitHaltEvent(cluster, controller);
    keepProgressing(weight, { failedChecks: failedChecks + 1, iterations });
  } else if (isRouterless && iterations <= 10) keepProgressing(0, { iterations: iterations + 1 });
  else if (next !== undefined) keepProgressing(next);
  else if (isRouterless || analysis.stepWeights !== undefined) {
    copyTemplateToPrimary(cluster, controller);
    enterFlaggerPhase(cluster, controller, 'Promoting', weight, { iterations });
  }
};

const reconcileFlaggerCanary = (
  cluster: SandboxCluster,
  controller: MockRolloutController,
  meshProvider: string,
): void => {
  const { suspend, skipAnalysis } = viewSpec<Spec>(controller.object());
  const { phase = '', failedChecks = 0, ...last } = viewStatus<Status>(controller.object());
  const syncedStatus = buildSyncedStatus(cluster, controller);
  const enterPhase = (next: string, extraStatus: Partial<Status>): void =>
    enterFlaggerPhase(cluster, controller, next, 0, extraStatus);
  const isNew =
    ![last.lastAppliedSpec, last.lastPromotedSpec].includes(syncedStatus.lastAppliedSpec) ||
    JSON.stringify(syncedStatus.trackedConfigs) !== JSON.stringify(last.trackedConfigs);
  const promoted = { lastPromotedSpec: last.lastAppliedSpec ?? '' };
  if (suspend) return;
  if (phase === 'Promoting') enterPhase('Succeeded', promoted);
  else if (isNew) enterPhase('Progressing', syncedStatus);
  else if (phase === 'Failed' || failedChecks >= MAX_FAILED_CHECKS) enterPhase('Failed', syncedStatus);
  else if (phase !== 'Progressing') return;
  else if (skipAnalysis) {
    copyTemplateToPrimary(cluster, controller);
    enterPhase('Succeeded', promoted);
  } else runFlaggerAnalysis(cluster, controller, meshProvider);
};

/**
 * Starts a mock Flagger. `meshProvider` is the controller's flag, which applies to a Canary without `spec.provider`.
 */
export const startMockFlagger = (cluster: SandboxCluster, meshProvider = 'istio'): MockRolloutController => {
  const [target = {}, service = {}, route = {}] = buildShopObjects({ replicas: 0 });
  const [primary = {}, primaryService = {}] = buildShopObjects({ name: 'checkout-primary', replicas: 2 });
  cluster.apply([CANARY, target]);
  const controller: MockRolloutController = {
    isDown: false,
    object: createObjectGetter(cluster, CANARY.apiVersion, 'Canary'),
    holder: createObjectGetter(cluster, 'apps/v1', 'Deployment'),
    stableImage: () => getTemplateImage(getPrimaryDeployment(cluster)),
  };
  const generatedObjects = [
    withMergePatch(primary, { spec: { template: { spec: getWorkloadTemplate(controller.holder()).spec } } }),
    withMergePatch(service, { metadata: { name: 'checkout-canary' } }),
    primaryService,
    route,
  ];
  cluster.apply(
    generatedObjects.map((object) =>
      withMergePatch(object, { metadata: { ownerReferences: [buildControllerReference(controller.object())] } }),
    ),
  );
  const hash = hashWorkloadTemplate(controller.holder());
  enterFlaggerPhase(cluster, controller, 'Initialized', 0, { lastAppliedSpec: hash, lastPromotedSpec: hash });
  return reconcilePeriodically(cluster, MOCK_STEP_MS, controller, () =>
    reconcileFlaggerCanary(cluster, controller, meshProvider),
  );
};
