// Simulates Flagger, based on pkg/controller/scheduler.go, pkg/canary/status.go and spec.go of fluxcd/flagger 1.44.

import { controllerReference, timestamp } from '../cluster/context.ts';
import type { Cluster } from '../cluster/index.ts';
import { viewSpec, viewStatus } from '../cluster/objects.ts';
import { shopObjects } from '../shop.ts';
import {
  change,
  every,
  getter,
  hashOf,
  imageIn,
  isBad,
  merged,
  type Player,
  STEP_MS,
  templateIn,
  WEIGHTS,
} from './player.ts';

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
      interval: `${STEP_MS / 1000}s`,
      threshold: MAX_FAILED_CHECKS,
      stepWeights: WEIGHTS,
      metrics: [{ name: 'request-success-rate', thresholdRange: { min: 70 } }],
    },
  },
};

const getPrimaryDeployment = (cluster: Cluster) => getter(cluster, 'apps/v1', 'Deployment', 'checkout-primary')();

/** Sets the Canary's phase, together with the route's weights and the target's replicas for that phase. */
const enterFlaggerPhase = (
  cluster: Cluster,
  controller: Player,
  phase: string,
  weight: number,
  extraStatus: Partial<Status> = {},
): void => {
  const backendRefs = [
    { name: 'checkout-primary', port: 80, weight: 100 - weight },
    { name: 'checkout-canary', port: 80, weight },
  ];
  change(cluster, getter(cluster, 'gateway.networking.k8s.io/v1', 'HTTPRoute')(), {
    spec: { rules: [{ backendRefs }] },
  });
  change(cluster, controller.holder(), { spec: { replicas: phase.endsWith('ing') ? 2 : 0 } }, 'flagger');
  const isPhaseChange = viewStatus<Status>(controller.object()).phase !== phase;
  const conditionUpdate = isPhaseChange
    ? { conditions: [{ type: 'Promoted', reason: phase, lastUpdateTime: timestamp() }] }
    : {};
  change(cluster, controller.object(), {
    status: {
      phase,
      canaryWeight: weight,
      iterations: 0,
      lastTransitionTime: timestamp(),
      ...conditionUpdate,
      ...extraStatus,
    },
  });
};

const emitHaltEvent = (cluster: Cluster, controller: Player): void =>
  cluster.apply([
    {
      ...{ apiVersion: 'v1', kind: 'Event', metadata: { name: 'halt', namespace: 'shop' }, type: 'Warning' },
      involvedObject: { uid: controller.object().metadata.uid },
      message: 'Halt checkout.shop advancement success rate 50.00% < 70%',
      lastTimestamp: timestamp(),
    },
  ]);

/** The ConfigMap `checkout`, if it exists, represents all ConfigMaps that the pods mount. */
const findTrackedConfigMap = (cluster: Cluster) => cluster.get('v1', 'ConfigMap', 'shop', 'checkout');

/** Returns the status fields that Flagger's `SyncStatus` writes. */
const buildSyncedStatus = (cluster: Cluster, controller: Player): Partial<Status> => {
  const data = findTrackedConfigMap(cluster)?.['data'];
  const tracked = data === undefined ? {} : { trackedConfigs: { 'configmap/checkout': JSON.stringify(data) } };
  return { lastAppliedSpec: hashOf(controller.holder()), failedChecks: 0, ...tracked };
};

const copyTemplateToPrimary = (cluster: Cluster, controller: Player): void => {
  const { metadata, spec } = templateIn(controller.holder());
  const dropped = Object.keys(templateIn(getPrimaryDeployment(cluster)).metadata?.annotations ?? {}).map((key) => [
    key,
    null,
  ]);
  const annotations = { ...Object.fromEntries(dropped), ...metadata?.annotations, 'flagger-id': timestamp() };
  const labels = { ...metadata?.labels, app: 'checkout-primary' };
  change(cluster, getPrimaryDeployment(cluster), { spec: { template: { metadata: { labels, annotations }, spec } } });
};

const runFlaggerAnalysis = (cluster: Cluster, controller: Player, meshProvider: string): void => {
  const { provider = meshProvider, analysis } = viewSpec<Spec>(controller.object());
  const { canaryWeight: weight = 0, failedChecks = 0, iterations = 0 } = viewStatus<Status>(controller.object());
  const keepProgressing = (newWeight: number, extraStatus?: Partial<Status>): void =>
    enterFlaggerPhase(cluster, controller, 'Progressing', newWeight, extraStatus);
  const isRouterless = provider === 'kubernetes';
  const next = isRouterless ? undefined : analysis.stepWeights?.find((stepWeight) => stepWeight > weight);
  if (
    weight + iterations > 0 &&
    [controller.holder(), findTrackedConfigMap(cluster)].some((object) => object !== null && isBad(object))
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

const reconcileFlaggerCanary = (cluster: Cluster, controller: Player, meshProvider: string): void => {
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
export const playFlagger = (cluster: Cluster, meshProvider = 'istio'): Player => {
  const [target = {}, service = {}, route = {}] = shopObjects({ replicas: 0 });
  const [primary = {}, primaryService = {}] = shopObjects({ name: 'checkout-primary', replicas: 2 });
  cluster.apply([CANARY, target]);
  const controller: Player = {
    isDown: false,
    object: getter(cluster, CANARY.apiVersion, 'Canary'),
    holder: getter(cluster, 'apps/v1', 'Deployment'),
    stableImage: () => imageIn(getPrimaryDeployment(cluster)),
  };
  const generatedObjects = [
    merged(primary, { spec: { template: { spec: templateIn(controller.holder()).spec } } }),
    merged(service, { metadata: { name: 'checkout-canary' } }),
    primaryService,
    route,
  ];
  cluster.apply(
    generatedObjects.map((object) =>
      merged(object, { metadata: { ownerReferences: [controllerReference(controller.object())] } }),
    ),
  );
  const hash = hashOf(controller.holder());
  enterFlaggerPhase(cluster, controller, 'Initialized', 0, { lastAppliedSpec: hash, lastPromotedSpec: hash });
  return every(cluster, STEP_MS, controller, () => reconcileFlaggerCanary(cluster, controller, meshProvider));
};
