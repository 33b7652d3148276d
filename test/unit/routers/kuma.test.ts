import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { kumaRouter } from '../../../src/routers/kuma.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, seenOf, sendAll, type World, worldOf } from '../../conformance/world.ts';
import {
  allRules,
  byLabels,
  byName,
  byTag,
  meshRoute,
  refsOf,
  routeOf,
  ruleOf,
  toOf,
  worldWith,
} from './kuma-routes.ts';
import { targetOf } from './routes.ts';

const ref = meshRoute();
const target = targetOf([ref], { router: 'kuma' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const claimed = (world: World): World => {
  const object = objectAt(world, ref);
  const annotations = { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' };
  return new Map(world).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, annotations } });
};
const read = (world: World) => seenOf(world, kumaRouter.reads(target));
const set = (world: World, weight: number): World => {
  const result = kumaRouter.plan(
    read(world),
    target,
    toWeightOnlyTraffic(weight),
    guard,
    kumaRouter.original(read(world), target),
  );
  if (!result.ok) throw new Error(result.problem);
  return sendAll(world, result.value);
};
const refsAfter = (entry: unknown): readonly unknown[] =>
  allRules(objectAt(set(claimed(worldWith([toOf([ruleOf([entry])])])), 1000), ref)).flatMap(refsOf);
const check = (object: KubeObject) => kumaRouter.check(read(worldOf([{ ref, object }])), target).map(lineOf);
const plain = [toOf([ruleOf([byName('checkout')])])];

describe('an entry for the canary', () => {
  test.each([
    ['name', byName('checkout', { namespace: 'shop' }), byName('checkout-canary', { namespace: 'shop' })],
    ['tag', byTag('checkout'), byTag('checkout-canary')],
    ['labels', byLabels('checkout'), byLabels('checkout-canary')],
  ])('copies that of stable, and names its Service in the same way: by %s', (_way, stable, canary) => {
    expect(refsAfter(stable)).toEqual([
      { ...stable, weight: 90 },
      { ...canary, weight: 10 },
    ]);
  });

  test.each([
    ['another namespace', byName('checkout', { namespace: 'edge' })],
    ['another namespace in the tag', { kind: 'MeshService', name: 'checkout_edge_svc_80' }],
    ['labels without a namespace', { kind: 'MeshService', labels: { 'kuma.io/display-name': 'checkout' } }],
    ['something that is no Service of this zone', { kind: 'MeshMultiZoneService', name: 'checkout' }],
    ['a Service outside the mesh', { kind: 'MeshExternalService', name: 'checkout' }],
  ])('is not made beside %s', (_what, entry) => {
    const [first] = check(routeOf([toOf([ruleOf([entry])], 'search')]));

    expect(first).toMatch(/route-no-stable-backend .*Service checkout/);
  });
});

describe('whom the policy is for', () => {
  test('one that is for some proxies leaves the others with stable, which is said', () => {
    const object = routeOf(plain);

    expect(check(object)).toEqual([]);
    expect(check({ ...object, spec: { targetRef: { kind: 'Dataplane', labels: { app: 'web' } }, to: plain } })).toEqual(
      [expect.stringMatching(/warning route-partial-split .*MeshHTTPRoute shop\/checkout.*\(spec\.targetRef\)/)],
    );
  });

  test('one of a consumer is for callers of its namespace, which is said', () => {
    expect(check(routeOf(plain, ref, { labels: { 'kuma.io/policy-role': 'consumer' } }))).toEqual([
      expect.stringMatching(/warning route-partial-split .*MeshHTTPRoute shop\/checkout.*consumer policy/),
    ]);
  });

  test('one that the zone wrote is worked with', () => {
    expect(check(routeOf(plain, ref, { labels: { 'kuma.io/origin': 'zone' } }))).toEqual([]);
  });
});

describe('rules without backends', () => {
  const empty = { matches: [{ path: { type: 'Exact', value: '/x' } }], default: {} };

  test('are refused with what to write', () => {
    const world = worldOf([{ ref, object: routeOf([toOf([ruleOf([byName('checkout')]), empty])]) }]);

    expect(kumaRouter.check(read(world), target).map(({ advice }) => advice)).toEqual([
      'Add `backendRefs: [{ kind: MeshService, name: checkout, namespace: shop, port: PORT }]`.',
    ]);
  });

  test('are fine for another destination, and where they redirect', () => {
    const redirect = { ...empty, default: { filters: [{ type: 'RequestRedirect', requestRedirect: {} }] } };

    expect(check(routeOf([toOf([empty], 'search'), toOf([ruleOf([byName('checkout')]), redirect])]))).toEqual([]);
  });
});

test('TCP connections that are open stay, which is said', () => {
  const tcp = meshRoute('MeshTCPRoute', 'meshtcproutes');
  const to = targetOf([tcp], { router: 'kuma' });
  const world = worldWith([toOf([{ default: { backendRefs: [byName('checkout')] } }])], tcp);

  expect(kumaRouter.check(seenOf(world, kumaRouter.reads(to)), to).map(lineOf)).toEqual([
    expect.stringMatching(/route-splits-connections .*MeshTCPRoute shop\/checkout/),
  ]);
});

test('nothing tells that the proxies have a weight, so the settle time is waited', () => {
  const written = set(claimed(worldWith(plain)), 1000);

  expect(kumaRouter.verify(read(written), target, toWeightOnlyTraffic(1000))).toEqual({ kind: 'reached', rung: 'V0' });
  expect(kumaRouter.abilities).toMatchObject({ rung: 'V0', settleMs: 15_000 });
});

test.each([
  null,
  7,
  [null],
  [{ rules: [null, 7] }],
  [{ targetRef: 7, rules: [{ default: { backendRefs: [{ kind: 'MeshService', labels: 7 }, {}] } }] }],
])('a destination of a strange shape is looked at without a fall: %j', (to) => {
  expect(() => check(routeOf(to))).not.toThrow();
});

test('weights that are too large together for Envoy, once multiplied, are refused', () => {
  const large = [byName('checkout', { weight: 3_000_001 }), byName('search', { weight: 2_000_001 })];

  expect(check(routeOf([toOf([ruleOf(large)])])).join('\n')).toMatch(
    /error route-weights-inexact .*MeshHTTPRoute shop\/checkout.*spec\.to\[0\]\.rules\[0\].*1000.*100000000/,
  );
});
