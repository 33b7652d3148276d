import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { apisixRouter } from '../../../../src/adapters/routers/apisix/apisix.ts';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef } from './weighted-backends.ts';

// Applies random external edits to a route's rules and backends during a rollout. Routes are read independently of the
// adapters.

interface Backend {
  readonly name: string;
  readonly port: number;
  readonly weight?: number | undefined;
}

interface RouteFormat {
  readonly router: TrafficRouter;
  readonly ref: ObjectRef;
  /** `rules` is the spec field that lists the rules, and `entries` is the field of a rule that lists its backends. */
  readonly rules: string;
  readonly entries: string;
  readonly match: (index: number) => UnknownRecord;
  readonly write: (entry: Backend) => UnknownRecord;
  readonly name: (entry: UnknownRecord) => unknown;
  /** Returns the effective weight of a backend without one, given the number of backends in its rule. */
  readonly absent: (backendCount: number) => number;
  /** True if a rule's only backend gets all traffic, regardless of its weight. */
  readonly isAllAlone?: boolean;
  /** True if traffic is split evenly when all weights are 0. */
  readonly isEven?: boolean;
}

const buildRouteRef = (apiVersion: string, kind: string, plural: string): ObjectRef =>
  createObjectRef({ apiVersion, kind, plural }, 'shop', 'checkout');
const buildWeightField = ({ weight }: Backend): UnknownRecord => (weight === undefined ? {} : { weight });
const namedBackendFormat = {
  write: (entry: Backend) => ({ name: entry.name, port: entry.port, ...buildWeightField(entry) }),
  name: (entry: UnknownRecord) => entry['name'],
};

const ROUTE_FORMATS: readonly RouteFormat[] = [
  {
    ...namedBackendFormat,
    router: gatewayApiRouter,
    ref: buildRouteRef('gateway.networking.k8s.io/v1', 'HTTPRoute', 'httproutes'),
    rules: 'rules',
    entries: 'backendRefs',
    match: (index) => ({ matches: [{ path: { value: `/${index}` } }] }),
    absent: () => 1,
  },
  {
    ...namedBackendFormat,
    router: traefikRouter,
    ref: buildRouteRef('traefik.io/v1alpha1', 'IngressRouteTCP', 'ingressroutetcps'),
    rules: 'routes',
    entries: 'services',
    match: (index) => ({ match: `HostSNI(\`${index}.example\`)` }),
    absent: () => 1,
    isAllAlone: true,
  },
  {
    ...namedBackendFormat,
    router: contourRouter,
    ref: buildRouteRef('projectcontour.io/v1', 'HTTPProxy', 'httpproxies'),
    rules: 'routes',
    entries: 'services',
    match: (index) => ({ conditions: [{ prefix: `/${index}` }] }),
    absent: () => 0,
    isEven: true,
  },
  {
    router: apisixRouter,
    ref: buildRouteRef('apisix.apache.org/v2', 'ApisixRoute', 'apisixroutes'),
    rules: 'http',
    entries: 'backends',
    match: (index) => ({ name: `rule-${index}` }),
    write: (entry) => ({ serviceName: entry.name, servicePort: entry.port, ...buildWeightField(entry) }),
    name: ({ serviceName }) => serviceName,
    absent: () => 100,
  },
  {
    router: istioRouter,
    ref: buildRouteRef('networking.istio.io/v1', 'VirtualService', 'virtualservices'),
    rules: 'http',
    entries: 'route',
    match: (index) => ({ match: [{ uri: { prefix: `/${index}` } }] }),
    write: (entry) => ({ destination: { host: entry.name, port: { number: entry.port } }, ...buildWeightField(entry) }),
    name: ({ destination }) => asRecord(destination)['host'],
    absent: (backendCount) => (backendCount === 1 ? 1 : 0),
    isAllAlone: true,
  },
];

const STABLE = 'checkout';
const CANARY = 'checkout-canary';
const backendArbitrary = fc.record({
  name: fc.constantFrom('search', 'pay', STABLE),
  port: fc.constantFrom(80, 81),
  weight: fc.constantFrom(undefined, 0, 1, 2, 3, 50, 100),
});
const rulesArbitrary = fc.array(fc.array(backendArbitrary, { minLength: 1, maxLength: 3 }), {
  minLength: 1,
  maxLength: 3,
});
const EDIT_KINDS = [
  'turn',
  'drop',
  'lose-canary',
  'lose-stable',
  'add',
  'weigh',
  'drop-rule',
  'add-rule',
  'copy-rule',
] as const;
const editsArbitrary = fc.array(
  fc.record({
    kind: fc.constantFrom(...EDIT_KINDS),
    rule: fc.nat(3),
    at: fc.nat(3),
    weight: fc.constantFrom(0, 1, 5, 100),
  }),
  { maxLength: 4 },
);
type Edit = typeof editsArbitrary extends fc.Arbitrary<(infer One)[]> ? One : never;

describe.each(ROUTE_FORMATS)('random external edits to a $ref.kind during the rollout', (format) => {
  const { router, ref, rules, entries, match, name, absent } = format;
  const target = buildRouterTarget([ref], { router: router.name });
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = createRouterDriver({ router, target, written: [ref] }, guard);
  const buildSpec = (lists: readonly (readonly UnknownRecord[])[]): UnknownRecord => ({
    [rules]: lists.map((list, index) => ({ ...match(index), [entries]: list })),
  });
  const readBackendLists = (snapshot: ClusterSnapshot): readonly (readonly UnknownRecord[])[] =>
    asArray(asRecord(getSnapshotObject(snapshot, ref)['spec'])[rules]).map((rule) =>
      asArray(asRecord(rule)[entries]).map(asRecord),
    );
  const sumEffectiveWeights = (list: readonly UnknownRecord[]): number => {
    const totalWeight = list.reduce(
      (sum, entry) =>
        sum + Number(list.length === 1 && format.isAllAlone === true ? 1 : (entry['weight'] ?? absent(list.length))),
      0,
    );
    return totalWeight === 0 && format.isEven === true ? 1 : totalWeight;
  };
  const listOtherBackends = (snapshot: ClusterSnapshot) =>
    readBackendLists(snapshot).map((list) =>
      list.map(name).filter((backendName) => backendName !== STABLE && backendName !== CANARY),
    );
  const hasCanary = (list: readonly UnknownRecord[]): boolean => list.some((entry) => name(entry) === CANARY);

  const applyEdit = (snapshot: ClusterSnapshot, { kind, rule, at: position, weight }: Edit): ClusterSnapshot => {
    const lists = readBackendLists(snapshot).map((list) => [...list]);
    const list = lists[rule % lists.length] ?? [];
    const removeBackend = (backendName: string | undefined): void => {
      const index =
        backendName === undefined ? position % list.length : list.findIndex((entry) => name(entry) === backendName);
      if (index >= 0 && list.length > 1) list.splice(index, 1);
    };
    const change: Readonly<Record<Edit['kind'], () => unknown>> = {
      turn: () => list.push(...list.splice(0, position % list.length)),
      drop: () => removeBackend(undefined),
      'lose-canary': () => removeBackend(CANARY),
      'lose-stable': () => removeBackend(STABLE),
      add: () => list.splice(position, 0, format.write({ name: `new-${position}`, port: 80, weight })),
      weigh: () => list.splice(position % list.length, 1, { ...list[position % list.length], weight }),
      'drop-rule': () => lists.length > 1 && lists.splice(rule % lists.length, 1),
      'add-rule': () => lists.splice(rule, 0, [format.write({ name: STABLE, port: 80, weight: 1 })]),
      'copy-rule': () => lists.splice(rule, 0, structuredClone(list)),
    };
    change[kind]();
    return withUpdatedObject(snapshot, ref, { ...getSnapshotObject(snapshot, ref), spec: buildSpec(lists) });
  };

  test('rollback and restore keep all other backends, and leave no rule with a total weight of 0', async () => {
    await fc.assert(
      fc.property(rulesArbitrary, fc.constantFrom(100, 5000, 10_000), editsArbitrary, (lists, weight, edits) => {
        const start = createClusterSnapshot([
          { ref, object: buildObjectForRef(ref, buildSpec(lists.map((list) => list.map(format.write)))) },
        ]);
        const errors = router.check(driver.read(start), target).filter(({ severity }) => severity === 'error');
        fc.pre(errors.every(({ code }) => code === 'route-not-accepted'));
        const { world, original } = driver.start(start);
        const shifted = driver.set(world, weight, original);
        const edited = edits.reduce(applyEdit, shifted);
        const wasEmpty = readBackendLists(edited).map((list) => sumEffectiveWeights(list) === 0);
        const [afterDeferredRollback] = router
          .planDeferredRollback(driver.read(shifted), target, guard)
          .map((request) => tryApplyRequest(edited, request));
        const rolledBack = driver.back(edited, original);
        const restored = driver.restore(rolledBack, original);

        for (const after of [rolledBack, restored, afterDeferredRollback ?? edited])
          expect(listOtherBackends(after)).toEqual(listOtherBackends(edited));
        for (const after of [rolledBack, restored])
          for (const [index, list] of readBackendLists(after).entries())
            expect(sumEffectiveWeights(list) > 0 || wasEmpty[index] === true).toBe(true);
        expect(readBackendLists(restored).some(hasCanary)).toBe(false);
        expect(readBackendLists(driver.restore(edited, original)).some(hasCanary)).toBe(false);
        expect(router.planRollback(driver.read(rolledBack), target, guard, original)).toEqual([]);
        expect(router.restore(driver.read(restored), target, original, guard)).toEqual([]);
      }),
      { seed: 20_261_122, numRuns: chooseCaseCount(50, 300) },
    );
  });
});
