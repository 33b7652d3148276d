import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import type { Target } from '../../../src/model/plan.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { type Placed, type World, worldOf } from '../../conformance/world.ts';

// Builders and readers of Gateway API routes for tests. They are independent of the adapter under test.

export const GROUP = 'gateway.networking.k8s.io';
export const httpRoute = (name = 'checkout'): ObjectRef => ({
  apiVersion: `${GROUP}/v1`,
  kind: 'HTTPRoute',
  plural: 'httproutes',
  namespace: 'shop',
  name,
});
export const grpcRoute = (name = 'checkout'): ObjectRef => ({
  ...httpRoute(name),
  kind: 'GRPCRoute',
  plural: 'grpcroutes',
});

export const targetOf = (routes: readonly ObjectRef[], changes: Partial<Target> = {}): Target =>
  ({
    rolloutId: 'r-1',
    namespace: 'shop',
    deployment: 'checkout',
    canaryDeployment: 'checkout-canary',
    service: 'checkout',
    canaryService: 'checkout-canary',
    router: 'gateway-api',
    routes,
    relabel: {},
    images: [],
    template: null,
    companions: [],
    autoscaler: null,
    pair: null,
    annotations: {},
    ...changes,
  }) as Target;

export const routeOf = (ref: ObjectRef, rules: readonly unknown[], changes: UnknownRecord = {}): KubeObject => ({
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
export const defaulted = (route: KubeObject): KubeObject => {
  const spec = asRecord(route['spec']);
  return {
    ...route,
    spec: {
      ...spec,
      parentRefs: asArray(spec['parentRefs']).map((parent) => ({ group: GROUP, kind: 'Gateway', ...asRecord(parent) })),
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
export const accepted = (route: KubeObject, conditions: Readonly<Record<string, string>> = {}): KubeObject => ({
  ...route,
  status: {
    parents: asArray(asRecord(route['spec'])['parentRefs']).map((parent) => ({
      parentRef: { group: GROUP, kind: 'Gateway', ...asRecord(parent) },
      controllerName: 'traefik.io/gateway-controller',
      conditions: Object.entries({ Accepted: 'True', ResolvedRefs: 'True', ...conditions }).map(([type, status]) =>
        buildCondition(type, status, route.metadata.generation ?? 0),
      ),
    })),
  },
});

export const isRoute = ({ apiVersion }: KubeObject): boolean =>
  [GROUP, 'policy.linkerd.io'].includes(apiVersion.split('/')[0] ?? '');

export const mapRoutes = (snapshot: World, change: (route: KubeObject) => KubeObject): World =>
  new Map([...snapshot].map(([key, object]) => [key, isRoute(object) ? change(object) : object]));

export const routesWorld = (...placed: readonly Placed[]): World =>
  worldOf(placed.map(({ ref, object }) => ({ ref, object: accepted(object) })));

const getBackendName = (entry: unknown): unknown => asRecord(entry)['name'];
const isStableBackend = (entry: unknown): boolean =>
  getBackendName(entry) === 'checkout' && (asRecord(entry)['kind'] ?? 'Service') === 'Service';
const isCanaryBackend = (entry: unknown): boolean => getBackendName(entry) === 'checkout-canary';
export const weightOf = (entry: unknown): number => {
  const weight = asRecord(entry)['weight'];
  return typeof weight === 'number' ? weight : 1;
};
const sumWeights = (entries: readonly unknown[]): number =>
  entries.reduce<number>((total, entry) => total + weightOf(entry), 0);

export const rulesOf = (route: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(route['spec'])['rules']).map(asRecord);
export const backendsOf = (rule: UnknownRecord | undefined): readonly unknown[] => asArray(rule?.['backendRefs']);

/** Returns stable's and the canary's weight for each rule that routes to stable. */
export const splitsOf = (snapshot: World) =>
  [...snapshot.values()]
    .filter(isRoute)
    .flatMap(rulesOf)
    .map(backendsOf)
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
export const foreignOf = (route: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = route.metadata;
  const spec = asRecord(route['spec']);
  return {
    ...route,
    metadata,
    status: null,
    spec: {
      ...spec,
      rules: rulesOf(route).map((rule) => {
        const entries = backendsOf(rule);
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
            const combinedWeight = weightOf(entry) + (isStableBackend(entry) ? sumWeights(canaryBackends) : 0);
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
