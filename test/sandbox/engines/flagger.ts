// Follows fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go and spec.go.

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

const THRESHOLD = 2;

const CANARY = {
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: {
    provider: 'gatewayapi:v1',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    analysis: {
      interval: `${STEP_MS / 1000}s`,
      threshold: THRESHOLD,
      stepWeights: WEIGHTS,
      metrics: [{ name: 'request-success-rate', thresholdRange: { min: 70 } }],
    },
  },
};

const primaryIn = (cluster: Cluster) => getter(cluster, 'apps/v1', 'Deployment', 'checkout-primary')();

/** With the route and the target's pods as the phase has them. */
const enter = (cluster: Cluster, player: Player, phase: string, weight: number, more: Partial<Status> = {}): void => {
  const backendRefs = [
    { name: 'checkout-primary', port: 80, weight: 100 - weight },
    { name: 'checkout-canary', port: 80, weight },
  ];
  change(cluster, getter(cluster, 'gateway.networking.k8s.io/v1', 'HTTPRoute')(), {
    spec: { rules: [{ backendRefs }] },
  });
  change(cluster, player.holder(), { spec: { replicas: phase.endsWith('ing') ? 2 : 0 } }, 'flagger');
  const isTurn = viewStatus<Status>(player.object()).phase !== phase;
  const turn = isTurn ? { conditions: [{ type: 'Promoted', reason: phase, lastUpdateTime: timestamp() }] } : {};
  change(cluster, player.object(), {
    status: { phase, canaryWeight: weight, iterations: 0, lastTransitionTime: timestamp(), ...turn, ...more },
  });
};

const complain = (cluster: Cluster, player: Player): void =>
  cluster.apply([
    {
      ...{ apiVersion: 'v1', kind: 'Event', metadata: { name: 'halt', namespace: 'shop' }, type: 'Warning' },
      involvedObject: { uid: player.object().metadata.uid },
      message: 'Halt checkout.shop advancement success rate 50.00% < 70%',
      lastTimestamp: timestamp(),
    },
  ]);

/** The ConfigMap `checkout`, if there is one, stands for those that the pods mount. */
const configIn = (cluster: Cluster) => cluster.get('v1', 'ConfigMap', 'shop', 'checkout');

/** What `SyncStatus` writes. */
const synced = (cluster: Cluster, player: Player): Partial<Status> => {
  const data = configIn(cluster)?.['data'];
  const tracked = data === undefined ? {} : { trackedConfigs: { 'configmap/checkout': JSON.stringify(data) } };
  return { lastAppliedSpec: hashOf(player.holder()), failedChecks: 0, ...tracked };
};

const promote = (cluster: Cluster, player: Player): void => {
  const { metadata, spec } = templateIn(player.holder());
  const dropped = Object.keys(templateIn(primaryIn(cluster)).metadata?.annotations ?? {}).map((key) => [key, null]);
  const annotations = { ...Object.fromEntries(dropped), ...metadata?.annotations, 'flagger-id': timestamp() };
  const labels = { ...metadata?.labels, app: 'checkout-primary' };
  change(cluster, primaryIn(cluster), { spec: { template: { metadata: { labels, annotations }, spec } } });
};

const analyse = (cluster: Cluster, player: Player, meshProvider: string): void => {
  const { provider = meshProvider, analysis } = viewSpec<Spec>(player.object());
  const { canaryWeight: weight = 0, failedChecks = 0, iterations = 0 } = viewStatus<Status>(player.object());
  const stay = (at: number, more?: Partial<Status>): void => enter(cluster, player, 'Progressing', at, more);
  const isRouterless = provider === 'kubernetes';
  const next = isRouterless ? undefined : analysis.stepWeights?.find((one) => one > weight);
  if (weight + iterations > 0 && [player.holder(), configIn(cluster)].some((one) => one !== null && isBad(one))) {
    complain(cluster, player);
    stay(weight, { failedChecks: failedChecks + 1, iterations });
  } else if (isRouterless && iterations <= 10) stay(0, { iterations: iterations + 1 });
  else if (next !== undefined) stay(next);
  else if (isRouterless || analysis.stepWeights !== undefined) {
    promote(cluster, player);
    enter(cluster, player, 'Promoting', weight, { iterations });
  }
};

const tick = (cluster: Cluster, player: Player, meshProvider: string): void => {
  const { suspend, skipAnalysis } = viewSpec<Spec>(player.object());
  const { phase = '', failedChecks = 0, ...last } = viewStatus<Status>(player.object());
  const now = synced(cluster, player);
  const to = (next: string, more: Partial<Status>): void => enter(cluster, player, next, 0, more);
  const isNew =
    ![last.lastAppliedSpec, last.lastPromotedSpec].includes(now.lastAppliedSpec) ||
    JSON.stringify(now.trackedConfigs) !== JSON.stringify(last.trackedConfigs);
  const promoted = { lastPromotedSpec: last.lastAppliedSpec ?? '' };
  if (suspend) return;
  if (phase === 'Promoting') to('Succeeded', promoted);
  else if (isNew) to('Progressing', now);
  else if (phase === 'Failed' || failedChecks >= THRESHOLD) to('Failed', now);
  else if (phase !== 'Progressing') return;
  else if (skipAnalysis) {
    promote(cluster, player);
    to('Succeeded', promoted);
  } else analyse(cluster, player, meshProvider);
};

/** `meshProvider`: the controller's flag, for a Canary without `spec.provider`. */
export const playFlagger = (cluster: Cluster, meshProvider = 'istio'): Player => {
  const [target = {}, service = {}, route = {}] = shopObjects({ replicas: 0 });
  const [primary = {}, primaryService = {}] = shopObjects({ name: 'checkout-primary', replicas: 2 });
  cluster.apply([CANARY, target]);
  const player: Player = {
    isDown: false,
    object: getter(cluster, CANARY.apiVersion, 'Canary'),
    holder: getter(cluster, 'apps/v1', 'Deployment'),
    stableImage: () => imageIn(primaryIn(cluster)),
  };
  const made = [
    merged(primary, { spec: { template: { spec: templateIn(player.holder()).spec } } }),
    merged(service, { metadata: { name: 'checkout-canary' } }),
    primaryService,
    route,
  ];
  cluster.apply(
    made.map((one) => merged(one, { metadata: { ownerReferences: [controllerReference(player.object())] } })),
  );
  const hash = hashOf(player.holder());
  enter(cluster, player, 'Initialized', 0, { lastAppliedSpec: hash, lastPromotedSpec: hash });
  return every(cluster, STEP_MS, player, () => tick(cluster, player, meshProvider));
};
