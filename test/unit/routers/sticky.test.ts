import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import type { Target } from '../../../src/model/plan.ts';
import { buildStickyCookie } from '../../../src/model/sticky.ts';
import { type Traffic, toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { istioRouter } from '../../../src/routers/istio/istio.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { driverOf } from '../../conformance/router-fixture.ts';
import { COOKIE, pinned } from '../../conformance/router-sticky.ts';
import { objectAt, sendAll, type World, worldOf } from '../../conformance/world.ts';
import { HEADER, refOf } from './preview-opening.ts';
import { defaulted, grpcRoute, httpRoute, routeOf, targetOf } from './routes.ts';
import { serviceOf, to, virtualService } from './virtual-services.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const setCookie = (version: string): string => `${COOKIE.name}=${version}; Path=/; Max-Age=90000; HttpOnly`;
const pattern = (value: string): string => `^(.*; *)?${COOKIE.name}=${value}(;.*)?$`;
const PREVIEW = { cohort: HEADER, own: { deployment: 'preview-checkout', service: 'preview-checkout', relabel: {} } };

const rolloutOn = (router: TrafficRouter, ref: ObjectRef, object: KubeObject, changes: Partial<Target> = {}) => {
  const target = targetOf([ref], { router: router.name, sticky: COOKIE, ...changes });
  const driver = driverOf({ router, target, written: [ref] }, guard);
  const found = worldOf([{ ref, object }]);
  const { world, original } = driver.start(found);
  const set = (now: World, traffic: Traffic): World => {
    const planned = router.plan(driver.read(now), target, traffic, guard, original);
    if (!planned.ok) throw new Error(planned.problem);
    return sendAll(now, planned.value);
  };
  return {
    errors: () => router.check(driver.read(found), target).filter(({ rule }) => rule.startsWith('sticky-')),
    at: (...steps: readonly Traffic[]): World => steps.reduce(set, world),
    current: (now: World) => router.current(driver.read(now), target, original),
    back: (now: World): World => driver.back(now, original),
    restore: (now: World): World => driver.restore(now, original),
    spec: (now: World): UnknownRecord => asRecord(objectAt(now, ref)['spec']),
  };
};

test('each rollout and each Deployment has its own cookie, which outlives the rollout', () => {
  const cookies = [
    { rolloutId: 'a', deployment: 'checkout' },
    { rolloutId: 'b', deployment: 'checkout' },
    { rolloutId: 'a', deployment: 'cart' },
  ].map((target) => buildStickyCookie(target, 3_600_000));

  expect(new Set(cookies.map(({ name }) => name)).size).toBe(3);
  expect(cookies[0]?.maxAge).toBe(25 * 3_600);
});

describe('an HTTPRoute', () => {
  const stable = { name: 'checkout', port: 80 };
  const on = (
    rules: readonly UnknownRecord[],
    controller = 'istio.io',
    changes: Partial<Target> = {},
    ref = httpRoute(),
  ) => {
    const status = { parents: [{ controllerName: `${controller}/gateway-controller`, conditions: [] }] };
    return rolloutOn(gatewayApiRouter, ref, { ...defaulted(routeOf(ref, rules)), status }, changes);
  };
  const filter = (version: string, others: readonly UnknownRecord[] = []): UnknownRecord => ({
    type: 'ResponseHeaderModifier',
    responseHeaderModifier: { add: [...others, { name: 'Set-Cookie', value: setCookie(version) }] },
  });
  const copy = (value: string, name: string): UnknownRecord => ({
    matches: [{ headers: [{ type: 'RegularExpression', name: 'Cookie', value: pattern(value) }] }],
    backendRefs: [{ name, weight: 1 }],
  });

  test('sets a cookie on both backends, and follows it in copies that keep the filters and timeouts', () => {
    const kept = { filters: [{ type: 'ExtensionRef', extensionRef: { name: 'auth' } }], timeouts: { request: '5s' } };
    const { at, spec, back } = on([{ ...kept, backendRefs: [stable] }]);

    expect(spec(at(pinned(500)))['rules']).toMatchObject([
      { backendRefs: [{ filters: [filter('stable')] }, { filters: [filter('canary')] }] },
      { ...kept, ...copy('canary', 'checkout-canary') },
      { ...kept, ...copy('stable', 'checkout') },
    ]);
    expect(asArray(spec(back(at(pinned(500))))['rules'])[1]).toMatchObject(copy('canary-released', 'checkout-canary'));
  });

  test('sets no cookie before the first weight, which would keep everybody on stable', () => {
    const { at, spec } = on([{ backendRefs: [stable] }]);

    expect(JSON.stringify(spec(at(toWeightOnlyTraffic(0))))).not.toContain('Set-Cookie');
  });

  test('repeats the cookie in the copies only on Traefik', () => {
    const filtersOn = (controller: string): unknown => {
      const { at, spec } = on([{ backendRefs: [stable] }], controller);
      return asRecord(asArray(asRecord(asArray(spec(at(pinned(500)))['rules'])[1])['backendRefs'])[0])['filters'];
    };

    expect([filtersOn('traefik.io'), filtersOn('istio.io')]).toEqual([[filter('canary')], undefined]);
  });

  test("shares the backend's own ResponseHeaderModifier, which must not be repeated", () => {
    const header = { name: 'x-shop', value: '1' };
    const filters = [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { add: [header] } }];
    const { at, spec, restore } = on([{ backendRefs: [{ ...stable, filters }] }]);

    expect(asArray(spec(at(pinned(500)))['rules'])[0]).toMatchObject({
      backendRefs: [{ filters: [filter('stable', [header])] }, { filters: [filter('canary', [header])] }],
    });
    expect(spec(restore(at(pinned(500))))).toEqual(spec(at()));
  });

  test("reports it when stable's copy is removed, because all clients would drift to the canary", () => {
    const { at, spec, current } = on([{ backendRefs: [stable] }]);
    const now = at(pinned(500));
    const object = { ...objectAt(now, httpRoute()), spec: { rules: asArray(spec(now)['rules']).slice(0, 2) } };

    expect(current(worldOf([{ ref: httpRoute(), object: object as KubeObject }])).ok).toBe(false);
  });

  const plain = { backendRefs: [stable] };
  const REFUSED = 'sticky-route-unsupported';
  test.each([
    ['a second weighted backend', on([{ backendRefs: [stable, { name: 'legacy', port: 80 }] }]), REFUSED],
    ['a cookie match', on([{ ...plain, matches: [{ headers: [{ name: 'cookie', value: 'a=b' }] }] }]), REFUSED],
    ['its own Set-Cookie', on([{ ...plain, filters: [filter('other')] }]), REFUSED],
    ['sessionPersistence', on([{ ...plain, sessionPersistence: { type: 'Cookie' } }]), REFUSED],
    ['six rules for the Service', on(Array.from({ length: 6 }, () => plain)), REFUSED],
    [
      'a rule that a copy would outrank',
      on([plain, { matches: [{ queryParams: [{ name: 'v', value: '2' }] }], backendRefs: [{ name: 'other' }] }]),
      REFUSED,
    ],
    ['a preview', on([plain], 'istio.io', { preview: PREVIEW }), REFUSED],
    ['another kind', on([plain], 'istio.io', {}, grpcRoute()), REFUSED],
    ['a named rule', on([{ ...plain, name: 'pay' }]), 'sticky-named-rule'],
    ['an untested controller', on([plain], 'konghq.com'), 'sticky-untested-controller'],
  ])('is refused with %s', (_, { errors }, rule) => {
    expect(errors()).toMatchObject([{ rule, severity: 'error' }]);
  });

  test('is accepted with five rules for the Service', () => {
    expect(on(Array.from({ length: 5 }, () => plain)).errors()).toEqual([]);
  });
});

describe('a VirtualService', () => {
  const on = (spec: UnknownRecord, changes: Partial<Target> = {}) =>
    rolloutOn(istioRouter, virtualService(), serviceOf(virtualService(), spec), changes);
  const http = [
    { match: [{ uri: { prefix: '/search' } }], route: [to('search')] },
    { match: [{ uri: { prefix: '/pay' } }], timeout: '5s', route: [to('checkout')] },
    { route: [to('checkout')] },
  ];
  const hostsIn = (spec: UnknownRecord): readonly string[] =>
    asArray(spec['http']).map((rule) =>
      asArray(asRecord(rule)['route'])
        .map((entry) => asRecord(asRecord(entry)['destination'])['host'])
        .join('+'),
    );
  const SPLIT = ['checkout-canary', 'checkout', 'checkout+checkout-canary'];

  test('gets its copies directly before each rule, because the first match wins', () => {
    const { at, spec } = on({ http });
    const now = spec(at(pinned(500)));
    const headers = (version: string): UnknownRecord => ({
      headers: { response: { add: { 'set-cookie': setCookie(version) } } },
    });

    expect(hostsIn(now)).toEqual(['search', ...SPLIT, ...SPLIT]);
    expect(asArray(now['http']).slice(1, 4)).toMatchObject([
      { timeout: '5s', match: [{ uri: { prefix: '/pay' }, headers: { cookie: { regex: pattern('canary') } } }] },
      { timeout: '5s', match: [{ uri: { prefix: '/pay' }, headers: { cookie: { regex: pattern('stable') } } }] },
      { route: [headers('stable'), headers('canary')] },
    ]);
  });

  test('sends testers to the preview whatever cookie they have', () => {
    const { at, spec, restore, back } = on({ http }, { preview: PREVIEW });
    const now = at(
      toWeightOnlyTraffic(0),
      { ...toWeightOnlyTraffic(0), cohort: HEADER },
      { ...pinned(500), cohort: HEADER },
    );

    expect(hostsIn(spec(now))).toEqual(['search', 'preview-checkout', ...SPLIT, 'preview-checkout', ...SPLIT]);
    expect(spec(restore(back(now)))).toEqual(spec(at()));
  });

  test('is refused without an HTTP rule', () => {
    expect(on({ tcp: [{ route: [to('checkout')] }] }).errors()).toMatchObject([{ rule: 'sticky-route-unsupported' }]);
  });
});

describe('Traefik', () => {
  const services = [{ name: 'checkout', port: 80 }];
  const on = (kind: string, spec: UnknownRecord) => {
    const ref = refOf('traefik.io/v1alpha1', kind);
    return rolloutOn(traefikRouter, ref, { ...routeOf(ref, []), spec } as KubeObject);
  };

  test("renames the user's own cookie for the rollout, and restores it", () => {
    const weighted = { services, sticky: { cookie: { name: 'version', secure: true } } };
    const { at, spec, restore, back } = on('TraefikService', { weighted });

    expect(asRecord(spec(at(pinned(500)))['weighted'])['sticky']).toEqual({
      cookie: { name: `${COOKIE.name}-80`, secure: true, httpOnly: true, maxAge: COOKIE.maxAge },
    });
    expect(spec(restore(back(at(pinned(500)))))).toEqual({ weighted });
  });

  test('refuses an IngressRoute', () => {
    const { errors } = on('IngressRoute', { routes: [{ match: 'Host(`shop.example`)', services }] });

    expect(errors()).toMatchObject([{ rule: 'sticky-route-unsupported' }]);
  });
});
