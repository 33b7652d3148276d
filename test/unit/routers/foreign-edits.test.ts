import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { createObjectRef, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { apisixRouter } from '../../../src/routers/apisix.ts';
import { contourRouter } from '../../../src/routers/contour.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { istioRouter } from '../../../src/routers/istio/istio.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { driverOf } from '../../conformance/router-fixture.ts';
import { objectAt, send, type World, worldOf, write } from '../../conformance/world.ts';
import { cases } from '../../many.ts';
import { objectFor } from './lists.ts';
import { targetOf } from './routes.ts';

// What anybody may do to rules and entries while a rollout has its own among them, told without the help of the adapters.

interface Entry {
  readonly name: string;
  readonly port: number;
  readonly weight?: number | undefined;
}

interface Form {
  readonly router: TrafficRouter;
  readonly ref: ObjectRef;
  /** The list of rules, and in each that of entries. */
  readonly rules: string;
  readonly entries: string;
  readonly match: (index: number) => UnknownRecord;
  readonly write: (entry: Entry) => UnknownRecord;
  readonly name: (entry: UnknownRecord) => unknown;
  /** What an entry without a weight counts, of how many; all 0 may be even. */
  readonly absent: (of: number) => number;
  /** An entry without others gets everything, whatever its weight is. */
  readonly isAllAlone?: boolean;
  readonly isEven?: boolean;
}

const at = (apiVersion: string, kind: string, plural: string): ObjectRef =>
  createObjectRef({ apiVersion, kind, plural }, 'shop', 'checkout');
const weighed = ({ weight }: Entry): UnknownRecord => (weight === undefined ? {} : { weight });
const plain = {
  write: (entry: Entry) => ({ name: entry.name, port: entry.port, ...weighed(entry) }),
  name: (entry: UnknownRecord) => entry['name'],
};

const FORMS: readonly Form[] = [
  {
    ...plain,
    router: gatewayApiRouter,
    ref: at('gateway.networking.k8s.io/v1', 'HTTPRoute', 'httproutes'),
    rules: 'rules',
    entries: 'backendRefs',
    match: (index) => ({ matches: [{ path: { value: `/${index}` } }] }),
    absent: () => 1,
  },
  {
    ...plain,
    router: traefikRouter,
    ref: at('traefik.io/v1alpha1', 'IngressRouteTCP', 'ingressroutetcps'),
    rules: 'routes',
    entries: 'services',
    match: (index) => ({ match: `HostSNI(\`${index}.example\`)` }),
    absent: () => 1,
    isAllAlone: true,
  },
  {
    ...plain,
    router: contourRouter,
    ref: at('projectcontour.io/v1', 'HTTPProxy', 'httpproxies'),
    rules: 'routes',
    entries: 'services',
    match: (index) => ({ conditions: [{ prefix: `/${index}` }] }),
    absent: () => 0,
    isEven: true,
  },
  {
    router: apisixRouter,
    ref: at('apisix.apache.org/v2', 'ApisixRoute', 'apisixroutes'),
    rules: 'http',
    entries: 'backends',
    match: (index) => ({ name: `rule-${index}` }),
    write: (entry) => ({ serviceName: entry.name, servicePort: entry.port, ...weighed(entry) }),
    name: ({ serviceName }) => serviceName,
    absent: () => 100,
  },
  {
    router: istioRouter,
    ref: at('networking.istio.io/v1', 'VirtualService', 'virtualservices'),
    rules: 'http',
    entries: 'route',
    match: (index) => ({ match: [{ uri: { prefix: `/${index}` } }] }),
    write: (entry) => ({ destination: { host: entry.name, port: { number: entry.port } }, ...weighed(entry) }),
    name: ({ destination }) => asRecord(destination)['host'],
    absent: (of) => (of === 1 ? 1 : 0),
    isAllAlone: true,
  },
];

const STABLE = 'checkout';
const CANARY = 'checkout-canary';
const entryArbitrary = fc.record({
  name: fc.constantFrom('search', 'pay', STABLE),
  port: fc.constantFrom(80, 81),
  weight: fc.constantFrom(undefined, 0, 1, 2, 3, 50, 100),
});
const rulesArbitrary = fc.array(fc.array(entryArbitrary, { minLength: 1, maxLength: 3 }), {
  minLength: 1,
  maxLength: 3,
});
const KINDS = [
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
  fc.record({ kind: fc.constantFrom(...KINDS), rule: fc.nat(3), at: fc.nat(3), weight: fc.constantFrom(0, 1, 5, 100) }),
  { maxLength: 4 },
);
type Edit = typeof editsArbitrary extends fc.Arbitrary<(infer One)[]> ? One : never;

describe.each(FORMS)('whatever somebody does to a $ref.kind during the rollout', (form) => {
  const { router, ref, rules, entries, match, name, absent } = form;
  const target = targetOf([ref], { router: router.name });
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = driverOf({ router, target, written: [ref] }, guard);
  const specFor = (lists: readonly (readonly UnknownRecord[])[]): UnknownRecord => ({
    [rules]: lists.map((list, index) => ({ ...match(index), [entries]: list })),
  });
  const listsIn = (world: World): readonly (readonly UnknownRecord[])[] =>
    asArray(asRecord(objectAt(world, ref)['spec'])[rules]).map((rule) =>
      asArray(asRecord(rule)[entries]).map(asRecord),
    );
  const total = (list: readonly UnknownRecord[]): number => {
    const all = list.reduce(
      (sum, entry) =>
        sum + Number(list.length === 1 && form.isAllAlone === true ? 1 : (entry['weight'] ?? absent(list.length))),
      0,
    );
    return all === 0 && form.isEven === true ? 1 : all;
  };
  const others = (world: World) =>
    listsIn(world).map((list) => list.map(name).filter((one) => one !== STABLE && one !== CANARY));
  const hasCanary = (list: readonly UnknownRecord[]): boolean => list.some((entry) => name(entry) === CANARY);

  const edited = (world: World, { kind, rule, at: place, weight }: Edit): World => {
    const lists = listsIn(world).map((list) => [...list]);
    const list = lists[rule % lists.length] ?? [];
    const lose = (wanted: string | undefined): void => {
      const index = wanted === undefined ? place % list.length : list.findIndex((entry) => name(entry) === wanted);
      if (index >= 0 && list.length > 1) list.splice(index, 1);
    };
    const change: Readonly<Record<Edit['kind'], () => unknown>> = {
      turn: () => list.push(...list.splice(0, place % list.length)),
      drop: () => lose(undefined),
      'lose-canary': () => lose(CANARY),
      'lose-stable': () => lose(STABLE),
      add: () => list.splice(place, 0, form.write({ name: `new-${place}`, port: 80, weight })),
      weigh: () => list.splice(place % list.length, 1, { ...list[place % list.length], weight }),
      'drop-rule': () => lists.length > 1 && lists.splice(rule % lists.length, 1),
      'add-rule': () => lists.splice(rule, 0, [form.write({ name: STABLE, port: 80, weight: 1 })]),
      'copy-rule': () => lists.splice(rule, 0, structuredClone(list)),
    };
    change[kind]();
    return write(world, ref, { ...objectAt(world, ref), spec: specFor(lists) });
  };

  test('going back and restoring touch nothing of others, and leave no rule without weight', () => {
    fc.assert(
      fc.property(rulesArbitrary, fc.constantFrom(100, 5000, 10_000), editsArbitrary, (lists, weight, edits) => {
        const start = worldOf([{ ref, object: objectFor(ref, specFor(lists.map((list) => list.map(form.write)))) }]);
        const errors = router.check(driver.read(start), target).filter(({ severity }) => severity === 'error');
        fc.pre(errors.every(({ code }) => code === 'route-not-accepted'));
        const { world, original } = driver.start(start);
        const shifted = driver.set(world, weight, original);
        const now = edits.reduce(edited, shifted);
        const wasEmpty = listsIn(now).map((list) => total(list) === 0);
        const [later] = router
          .planDeferredRollback(driver.read(shifted), target, guard)
          .map((request) => send(now, request));
        const home = driver.back(now, original);
        const end = driver.restore(home, original);

        for (const after of [home, end, later ?? now]) expect(others(after)).toEqual(others(now));
        for (const after of [home, end])
          for (const [index, list] of listsIn(after).entries())
            expect(total(list) > 0 || wasEmpty[index] === true).toBe(true);
        expect(listsIn(end).some(hasCanary)).toBe(false);
        expect(listsIn(driver.restore(now, original)).some(hasCanary)).toBe(false);
        expect(router.planRollback(driver.read(home), target, guard, original)).toEqual([]);
        expect(router.restore(driver.read(end), target, original, guard)).toEqual([]);
      }),
      { seed: 20_261_122, numRuns: cases(50, 300) },
    );
  });
});
