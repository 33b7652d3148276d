import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot, type SnapshotEntry } from '../../../conformance/world.ts';

// Builders and readers of Gateway API routes for tests. They are independent of the adapter under test.

export const GATEWAY_GROUP = 'gateway.networking.k8s.io';
export const buildHttpRouteRef = (name = 'checkout'): ObjectRef => ({
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: 'HTTPRoute',
  plural: 'httproutes',
  namespace: 'shop',
  name,
});
export const buildGrpcRouteRef = (name = 'checkout'): ObjectRef => ({
  ...buildHttpRouteRef(name),
  kind: 'GRPCRoute',
  plural: 'grpcroutes',
});

export const buildRouterTarget = (routes: readonly ObjectRef[], changes: Partial<Target> = {}): Target =>
  ({
    rolloutId: 'r-1',
    namespace: 'shop',
    deployment: 'checkout',
    canaryDeployment: 'checkout-canary',
    service: 'checkout',
    canaryService: 'checkout-canary',
    router: 'gateway-api',
    routes,
    labelOverrides: {},
    images: [],
    template: null,
    copiedResources: [],
    autoscaler: null,
    existingCanary: null,
    annotations: {},
    ...changes,
  }) as Target;

export const buildGatewayRoute = (
  ref: ObjectRef,
  rules: readonly unknown[],
  changes: UnknownRecord = {},
): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    uid: `uid-${ref.kind}-${ref.name}`,
    generation: 3,
    resourceVersion: '10',
  },
  spec: { parentRefs: [{ name: 'gateway', namespace: 'infra' }], rules, ...changes },
});

/** Fills in the CRD's defaults, as the API server does on every write. */
export const withGatewayRouteDefaults = (route: KubeObject): KubeObject => {
  const spec = asRecord(route['spec']);
  return {
    ...route,
    spec: {
      ...spec,
      parentRefs: asArray(spec['parentRefs']).map((parent) => ({
        group: GATEWAY_GROUP,
        kind: 'Gateway',
        ...asRecord(parent),
      })),
      rules: asArray(spec['rules']).map((rule) => ({
        ...(route.kind === 'HTTPRoute' ? { matches: [{ path: { type: 'PathPrefix', value: '/' } }] } : {}),
        ...asRecord(rule),
        backendRefs: asArray(asRecord(rule)['backendRefs']).map((entry) => ({
          group: '',
          kind: 'Service',
          weight: 1,
          ...asRecord(entry),
        })),
      })),
    },
  };
};

const buildCondition = (type: string, status: string, observedGeneration: number, reason = type) => ({
  type,
  status,
  reason,
  message: `${type} is ${status}`,
  observedGeneration,
});

/**
 * Adds a status in which every parent has accepted the route's current generation. `conditions` overrides single
 * conditions.
 */
export const withAcceptedParents = (
  route: KubeObject,
  conditions: Readonly<Record<string, string>> = {},
): KubeObject => ({
  ...route,
  status: {
    parents: asArray(asRecord(route['spec'])['parentRefs']).map((parent) => ({
      parentRef: { group: GATEWAY_GROUP, kind: 'Gateway', ...asRecord(parent) },
      controllerName: 'traefik.io/gateway-controller',
      conditions: Object.entries({ Accepted: 'True', ResolvedRefs: 'True', ...conditions }).map(([type, status]) =>
        buildCondition(type, status, route.metadata.generation ?? 0),
      ),
    })),
  },
});

export const isGatewayOrLinkerdRoute = ({ apiVersion }: KubeObject): boolean =>
  [GATEWAY_GROUP, 'policy.linkerd.io'].includes(apiVersion.split('/')[0] ?? '');

export const mapGatewayRoutes = (
  snapshot: ClusterSnapshot,
  change: (route: KubeObject) => KubeObject,
): ClusterSnapshot =>
  new Map([...snapshot].map(([key, object]) => [key, isGatewayOrLinkerdRoute(object) ? change(object) : object]));

export const buildAcceptedRoutesSnapshot = (...placed: readonly SnapshotEntry[]): ClusterSnapshot =>
  createClusterSnapshot(placed.map(({ ref, object }) => ({ ref, object: withAcceptedParents(object) })));

const getBackendName = (entry: unknown): unknown => asRecord(entry)['name'];
const isStableBackend = (entry: unknown): boolean =>
  getBackendName(entry) === 'checkout' && (asRecord(entry)['kind'] ?? 'Service') === 'Service';
const isCanaryBackend = (entry: unknown): boolean => getBackendName(entry) === 'checkout-canary';
export const getBackendRefWeight = (entry: unknown): number => {
  const weight = asRecord(entry)['weight'];
  return typeof weight === 'number' ? weight : 1;
};
const sumWeights = (entries: readonly unknown[]): number =>
  entries.reduce<number>((total, entry) => total + getBackendRefWeight(entry), 0);

export const getGatewayRouteRules = (route: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(route['spec'])['rules']).map(asRecord);
export const getRuleBackendRefs = (rule: UnknownRecord | undefined): readonly unknown[] =>
  asArray(rule?.['backendRefs']);

/** Returns stable's and the canary's weight for each rule that routes to stable. */
export const readGatewaySplits = (snapshot: ClusterSnapshot) =>
  [...snapshot.values()]
    .filter(isGatewayOrLinkerdRoute)
    .flatMap(getGatewayRouteRules)
    .map(getRuleBackendRefs)
    .filter((entries) => entries.some(isStableBackend))
    .map((entries) => ({
      stable: sumWeights(entries.filter(isStableBackend)),
      canary: sumWeights(entries.filter(isCanaryBackend)),
    }));

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? a : greatestCommonDivisor(b, a % b));
const formatReducedFraction = (part: number, whole: number): string => {
  const common = greatestCommonDivisor(part, whole) || 1;
  return `${part / common}/${whole / common}`;
};

/**
 * Returns the parts of a route that the router must not change. Canary backends are merged into stable's, and weights
 * become fractions, because the router may rescale weights but must keep the other backends' shares.
 */
export const readUnownedGatewayFields = (route: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = route.metadata;
  const spec = asRecord(route['spec']);
  return {
    ...route,
    metadata,
    status: null,
    spec: {
      ...spec,
      rules: getGatewayRouteRules(route).map((rule) => {
        const entries = getRuleBackendRefs(rule);
        if (!entries.some(isStableBackend)) return rule;
        const userBackends = entries.filter((entry) => !isCanaryBackend(entry));
        const stableBackends = userBackends.filter(isStableBackend);
        return {
          ...rule,
          backendRefs: userBackends.map((entry) => {
            // A stable backend and its canary copy together must have the share that the stable backend had alone.
            const canaryBackends = entries.filter(
              (other) => isCanaryBackend(other) && asRecord(other)['port'] === asRecord(entry)['port'],
            );
            const combinedWeight =
              getBackendRefWeight(entry) + (isStableBackend(entry) ? sumWeights(canaryBackends) : 0);
            return {
              ...asRecord(entry),
              weight: formatReducedFraction(combinedWeight, sumWeights(entries)),
              of: stableBackends.length,
            };
          }),
        };
      }),
    },
  };
};
