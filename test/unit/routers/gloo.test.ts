import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { glooRouter } from '../../../src/routers/gloo.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, seenOf, sendAll, type World, worldOf, write } from '../../conformance/world.ts';
import {
  kube,
  multi,
  routeTable as ref,
  routeOf,
  routesOf,
  single,
  upstream,
  virtualService,
  weighted,
  withRoutes,
  withStatus,
  worldWith,
} from './gloo-routes.ts';
import { targetOf } from './routes.ts';

const target = targetOf([ref], { router: 'gloo' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const withFencingTokens = (snapshot: World): World => {
  const object = objectAt(snapshot, ref);
  const annotations = { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' };
  return new Map(snapshot).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, annotations } });
};
const readCache = (snapshot: World) => seenOf(snapshot, glooRouter.reads(target));
const startRollout = (route: unknown) => {
  const snapshot = withFencingTokens(worldWith([route]));
  return { world: snapshot, original: glooRouter.original(readCache(snapshot), target) };
};
const setWeight = (
  snapshot: World,
  weight: number,
  original = glooRouter.original(readCache(snapshot), target),
): World => {
  const result = glooRouter.plan(readCache(snapshot), target, toWeightOnlyTraffic(weight), guard, original);
  if (!result.ok) throw new Error(result.problem);
  return sendAll(snapshot, result.value);
};
const getRouteAction = (snapshot: World) => asRecord(routesOf(objectAt(snapshot, ref))[0])['routeAction'];
const editDestinations = (snapshot: World, change: (destinations: unknown[]) => unknown): World => {
  const object: KubeObject = structuredClone(objectAt(snapshot, ref));
  const [route] = routesOf(object) as { routeAction: { multi: { destinations: unknown[] } } }[];
  change(route?.routeAction.multi.destinations ?? []);
  return write(snapshot, ref, withRoutes(object, [route]));
};
const runCheck = (object: KubeObject, rolloutTarget = target) =>
  glooRouter.check(
    seenOf(worldOf([{ ref: rolloutTarget.routes[0] ?? ref, object }]), glooRouter.reads(rolloutTarget)),
    rolloutTarget,
  );

describe('a Gloo route with a single destination', () => {
  test.each([
    ['a Service', kube('checkout'), kube('checkout-canary')],
    ['a discovered Upstream', upstream('checkout'), upstream('checkout-canary')],
    [
      'a subset',
      { ...kube('checkout'), subset: { values: { tier: 'a' } } },
      { ...kube('checkout-canary'), subset: { values: { tier: 'a' } } },
    ],
  ])('converts a single destination to a weighted list, and back at the end: %s', (_name, stable, canary) => {
    const { world, original } = startRollout(single(stable));

    const shifted = setWeight(world, 1000, original);
    const restored = sendAll(shifted, glooRouter.restore(readCache(shifted), target, original, guard));

    expect(getRouteAction(shifted)).toEqual({ multi: { destinations: [weighted(stable, 90), weighted(canary, 10)] } });
    expect(getRouteAction(restored)).toEqual({ single: stable });
  });

  test('replaces `single` with `multi` in one patch, so the route always has a destination', () => {
    const { world, original } = startRollout(single(kube('checkout')));

    const result = glooRouter.plan(readCache(world), target, toWeightOnlyTraffic(0), guard, original);

    expect(result.ok && result.value).toHaveLength(1);
    expect(getRouteAction(setWeight(world, 0, original))).toEqual({
      multi: { destinations: [weighted(kube('checkout'), 100), weighted(kube('checkout-canary'), 0)] },
    });
  });

  test("keeps the list at the end if a destination was added, and gives the canary's weight to stable", () => {
    const { world, original } = startRollout(single(kube('checkout')));
    const edited = editDestinations(setWeight(world, 1000, original), (list) =>
      list.push(weighted(kube('search'), 25)),
    );

    const restored = sendAll(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({
      multi: { destinations: [weighted(kube('checkout'), 100), weighted(kube('search'), 25)] },
    });
    expect(glooRouter.restore(readCache(restored), target, original, guard)).toEqual([]);
  });

  test("restores the single destination if the canary's destination was already removed", () => {
    const { world, original } = startRollout(single(kube('checkout')));
    const edited = editDestinations(setWeight(world, 1000, original), (list) => list.pop());

    const restored = sendAll(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({ single: kube('checkout') });
  });

  test("keeps the list at the end if stable's destination was given options", () => {
    const { world, original } = startRollout(single(kube('checkout')));
    const options = { headerManipulation: { requestHeadersToRemove: ['x'] } };
    const edited = editDestinations(setWeight(world, 1000, original), (list) =>
      Object.assign(list[0] as object, { options }),
    );

    const restored = sendAll(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({
      multi: { destinations: [{ ...weighted(kube('checkout'), 100), options }] },
    });
  });
});

describe('matching Gloo destinations to the stable Service', () => {
  test.each([
    ['a Service of another namespace', { kube: { ref: { name: 'checkout', namespace: 'edge' }, port: 80 } }],
    ['a Service without a namespace', { kube: { ref: { name: 'checkout' }, port: 80 } }],
    ['an Upstream of another Service', { upstream: { name: 'shop-checkout-v2-80', namespace: 'gloo-system' } }],
    ['an Upstream of another namespace', { upstream: { name: 'edge-checkout-80', namespace: 'gloo-system' } }],
    ['an Upstream without a port', { upstream: { name: 'shop-checkout', namespace: 'gloo-system' } }],
    ['a Consul service', { consul: { serviceName: 'checkout' } }],
  ])('does not mistake %s for stable', (_name, destination) => {
    const messages = runCheck(withStatus(routeOf([single(destination)]), 'Accepted')).map(lineOf);

    expect(messages.join('\n')).toMatch(/route-no-stable-backend .*Service checkout/);
  });

  test("rejects a discovered Upstream if the name of the canary's Upstream would be truncated", () => {
    const longName = 'c'.repeat(50);
    const rolloutTarget = targetOf([ref], { router: 'gloo', service: longName, canaryService: `${longName}-canary` });

    const findings = runCheck(routeOf([single(upstream(longName))]), rolloutTarget).filter(
      ({ severity }) => severity === 'error',
    );

    expect(findings.map(({ message, advice }) => `${message} ${advice}`)).toEqual([
      expect.stringMatching(/Service c+-canary .*truncated.*`kube: /),
    ]);
  });
});

test('warns about the end of life of open source Gloo in every release', () => {
  expect(runCheck(withStatus(routeOf([single(kube('checkout'))]), 'Accepted'))).toEqual([
    expect.objectContaining({
      severity: 'warning',
      rule: 'router-end-of-life',
      message: expect.stringContaining('2026-12-31'),
    }),
  ]);
});

test.each([
  [
    'sessions',
    { ...single(kube('checkout')), options: { lbHash: { hashPolicies: [] } } },
    /route-pod-affinity .*lbHash/,
  ],
  ['a subset', single({ ...kube('checkout'), subset: { values: { tier: 'a' } } }), /gloo-subset/],
])('warns before the rollout about a Gloo route with %s', (_name, route, message) => {
  const [, ...findings] = runCheck(withStatus(routeOf([route, single(kube('search'), '/search')]), 'Accepted'));

  expect(findings).toMatchObject([{ severity: 'warning' }]);
  expect(lineOf(findings[0])).toMatch(message);
});

test('suggests the RouteTable as the route if the VirtualService delegates to it', () => {
  const rolloutTarget = targetOf([virtualService], { router: 'gloo' });
  const route = { matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'checkout', namespace: 'shop' } } };

  const advice = runCheck(routeOf([route], virtualService), rolloutTarget).map((finding) => finding.advice);

  expect(advice.join('\n')).toMatch(/RouteTable.*Service checkout/);
});

describe("weight verification by Gloo's status", () => {
  const { world, original } = startRollout(single(kube('checkout')));
  const written = setWeight(world, 1000, original);
  const verify = (state: unknown, reason?: string) => {
    const object = withStatus(objectAt(written, ref), state, reason);
    return glooRouter.verify(
      readCache(new Map(written).set(toCacheKey(ref), object)),
      target,
      toWeightOnlyTraffic(1000),
      original,
    );
  };

  test("waits the settle time after Accepted, because Gloo's status has no generation", () => {
    expect(verify('Accepted')).toEqual({ kind: 'reached', rung: 'V0' });
    expect(verify(1)).toEqual({ kind: 'reached', rung: 'V0' });
    expect(glooRouter.abilities.settleMs).toBe(10_000);
  });

  test("keeps waiting on a Warning state, because the canary's Upstream may not be discovered yet", () => {
    expect(verify('Warning', 'upstream not found')).toEqual({
      kind: 'pending',
      waitingFor: 'Gloo to accept RouteTable shop/checkout (upstream not found)',
      taken: true,
    });
  });

  test('reports a Rejected state as a rejection, with a truncated reason', () => {
    const verdict = verify('Rejected', 'x'.repeat(5000));

    expect(verdict.kind === 'refused' && verdict.reason.length < 300).toBe(true);
  });
});

test.each([
  null,
  7,
  [null, 7, 'x'],
  [{ routeAction: 7 }],
  [{ routeAction: { single: { kube: 7, upstream: [] } } }],
  [{ routeAction: { multi: { destinations: [{ destination: 7, weight: 1 }, {}] } } }],
])('does not throw on malformed Gloo routes: %j', (routes) => {
  expect(() => runCheck(withStatus(routeOf(routes), { a: 1 }))).not.toThrow();
});

test('rejects rescaled weights whose sum is too large for Envoy', () => {
  const largeWeightRoute = multi([weighted(kube('checkout'), 3_000_001), weighted(kube('search'), 2_000_001)]);

  expect(
    runCheck(withStatus(routeOf([largeWeightRoute]), 'Accepted'))
      .map(lineOf)
      .join('\n'),
  ).toMatch(/error route-weights-inexact .*RouteTable shop\/checkout.*spec\.routes\[0\].*1000.*100000000/);
});
