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
const claimed = (world: World): World => {
  const object = objectAt(world, ref);
  const annotations = { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' };
  return new Map(world).set(toCacheKey(ref), { ...object, metadata: { ...object.metadata, annotations } });
};
const read = (world: World) => seenOf(world, glooRouter.reads(target));
const start = (route: unknown) => {
  const world = claimed(worldWith([route]));
  return { world, original: glooRouter.original(read(world), target) };
};
const set = (world: World, weight: number, original = glooRouter.original(read(world), target)): World => {
  const result = glooRouter.plan(read(world), target, toWeightOnlyTraffic(weight), guard, original);
  if (!result.ok) throw new Error(result.problem);
  return sendAll(world, result.value);
};
const action = (world: World) => asRecord(routesOf(objectAt(world, ref))[0])['routeAction'];
const edit = (world: World, change: (destinations: unknown[]) => unknown): World => {
  const object: KubeObject = structuredClone(objectAt(world, ref));
  const [route] = routesOf(object) as { routeAction: { multi: { destinations: unknown[] } } }[];
  change(route?.routeAction.multi.destinations ?? []);
  return write(world, ref, withRoutes(object, [route]));
};
const check = (object: KubeObject, to = target) =>
  glooRouter.check(seenOf(worldOf([{ ref: to.routes[0] ?? ref, object }]), glooRouter.reads(to)), to);

describe('a route with a single destination', () => {
  test.each([
    ['a Service', kube('checkout'), kube('checkout-canary')],
    ['a discovered Upstream', upstream('checkout'), upstream('checkout-canary')],
    [
      'a subset',
      { ...kube('checkout'), subset: { values: { tier: 'a' } } },
      { ...kube('checkout-canary'), subset: { values: { tier: 'a' } } },
    ],
  ])('becomes a list of two, and is single again at the end: %s', (_what, stable, canary) => {
    const { world, original } = start(single(stable));

    const at10 = set(world, 1000, original);
    const restored = sendAll(at10, glooRouter.restore(read(at10), target, original, guard));

    expect(action(at10)).toEqual({ multi: { destinations: [weighted(stable, 90), weighted(canary, 10)] } });
    expect(action(restored)).toEqual({ single: stable });
  });

  test('is never without a destination: one patch takes the one form and gives the other', () => {
    const { world, original } = start(single(kube('checkout')));

    const result = glooRouter.plan(read(world), target, toWeightOnlyTraffic(0), guard, original);

    expect(result.ok && result.value).toHaveLength(1);
    expect(action(set(world, 0, original))).toEqual({
      multi: { destinations: [weighted(kube('checkout'), 100), weighted(kube('checkout-canary'), 0)] },
    });
  });

  test('stays a list where somebody added a destination, with the weights of both at stable', () => {
    const { world, original } = start(single(kube('checkout')));
    const edited = edit(set(world, 1000, original), (list) => list.push(weighted(kube('search'), 25)));

    const restored = sendAll(edited, glooRouter.restore(read(edited), target, original, guard));

    expect(action(restored)).toEqual({
      multi: { destinations: [weighted(kube('checkout'), 100), weighted(kube('search'), 25)] },
    });
    expect(glooRouter.restore(read(restored), target, original, guard)).toEqual([]);
  });

  test('is single again where somebody took our destination out', () => {
    const { world, original } = start(single(kube('checkout')));
    const edited = edit(set(world, 1000, original), (list) => list.pop());

    const restored = sendAll(edited, glooRouter.restore(read(edited), target, original, guard));

    expect(action(restored)).toEqual({ single: kube('checkout') });
  });

  test('stays a list where somebody gave stable options', () => {
    const { world, original } = start(single(kube('checkout')));
    const options = { headerManipulation: { requestHeadersToRemove: ['x'] } };
    const edited = edit(set(world, 1000, original), (list) => Object.assign(list[0] as object, { options }));

    const restored = sendAll(edited, glooRouter.restore(read(edited), target, original, guard));

    expect(action(restored)).toEqual({
      multi: { destinations: [{ ...weighted(kube('checkout'), 100), options }] },
    });
  });
});

describe('which destinations lead to the Service', () => {
  test.each([
    ['a Service of another namespace', { kube: { ref: { name: 'checkout', namespace: 'edge' }, port: 80 } }],
    ['a Service without a namespace', { kube: { ref: { name: 'checkout' }, port: 80 } }],
    ['an Upstream of another Service', { upstream: { name: 'shop-checkout-v2-80', namespace: 'gloo-system' } }],
    ['an Upstream of another namespace', { upstream: { name: 'edge-checkout-80', namespace: 'gloo-system' } }],
    ['an Upstream without a port', { upstream: { name: 'shop-checkout', namespace: 'gloo-system' } }],
    ['a Consul service', { consul: { serviceName: 'checkout' } }],
  ])('not %s', (_what, destination) => {
    const messages = check(withStatus(routeOf([single(destination)]), 'Accepted')).map(lineOf);

    expect(messages.join('\n')).toMatch(/route-no-stable-backend .*Service checkout/);
  });

  test('not an Upstream whose name for the canary would be cut', () => {
    const long = 'c'.repeat(50);
    const to = targetOf([ref], { router: 'gloo', service: long, canaryService: `${long}-canary` });

    const findings = check(routeOf([single(upstream(long))]), to).filter(({ severity }) => severity === 'error');

    expect(findings.map(({ message, advice }) => `${message} ${advice}`)).toEqual([
      expect.stringMatching(/Service c+-canary .*truncated.*`kube: /),
    ]);
  });
});

test('each release says that the open source Gloo ends', () => {
  expect(check(withStatus(routeOf([single(kube('checkout'))]), 'Accepted'))).toEqual([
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
])('%s are told before', (_name, route, message) => {
  const [, ...findings] = check(withStatus(routeOf([route, single(kube('search'), '/search')]), 'Accepted'));

  expect(findings).toMatchObject([{ severity: 'warning' }]);
  expect(lineOf(findings[0])).toMatch(message);
});

test('a VirtualService that delegates is told to name the RouteTable', () => {
  const to = targetOf([virtualService], { router: 'gloo' });
  const route = { matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'checkout', namespace: 'shop' } } };

  const advice = check(routeOf([route], virtualService), to).map((finding) => finding.advice);

  expect(advice.join('\n')).toMatch(/RouteTable.*Service checkout/);
});

describe('what Gloo says', () => {
  const { world, original } = start(single(kube('checkout')));
  const written = set(world, 1000, original);
  const verify = (state: unknown, reason?: string) => {
    const object = withStatus(objectAt(written, ref), state, reason);
    return glooRouter.verify(
      read(new Map(written).set(toCacheKey(ref), object)),
      target,
      toWeightOnlyTraffic(1000),
      original,
    );
  };

  test('an acceptance names no generation, so the settle time is waited', () => {
    expect(verify('Accepted')).toEqual({ kind: 'reached', rung: 'V0' });
    expect(verify(1)).toEqual({ kind: 'reached', rung: 'V0' });
    expect(glooRouter.abilities.settleMs).toBe(10_000);
  });

  test('a warning is waited out: mostly discovery has not made the canary’s Upstream yet', () => {
    expect(verify('Warning', 'upstream not found')).toEqual({
      kind: 'pending',
      waitingFor: 'Gloo to accept RouteTable shop/checkout (upstream not found)',
      taken: true,
    });
  });

  test('a refusal is one, and a long reason is cut', () => {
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
])('routes of a strange shape are looked at without a fall: %j', (routes) => {
  expect(() => check(withStatus(routeOf(routes), { a: 1 }))).not.toThrow();
});

test('weights that are too large together for Envoy, once multiplied, are refused', () => {
  const large = multi([weighted(kube('checkout'), 3_000_001), weighted(kube('search'), 2_000_001)]);

  expect(
    check(withStatus(routeOf([large]), 'Accepted'))
      .map(lineOf)
      .join('\n'),
  ).toMatch(/error route-weights-inexact .*RouteTable shop\/checkout.*spec\.routes\[0\].*1000.*100000000/);
});
