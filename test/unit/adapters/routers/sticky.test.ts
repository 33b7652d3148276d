import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { buildStickyCookie } from '../../../../src/base/model/sticky.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { type Traffic, toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import { buildStickyTraffic, TEST_STICKY_COOKIE } from '../../../conformance/router-sticky.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
} from '../../../conformance/world.ts';
import { buildCheckoutRef, HEADER_ROUTING } from './preview-helpers.ts';
import {
  buildGatewayRoute,
  buildGrpcRouteRef,
  buildHttpRouteRef,
  buildRouterTarget,
  withGatewayRouteDefaults,
} from './routes.ts';
import { buildIstioDestination, buildIstioVirtualService, buildVirtualServiceRef } from './virtual-services.ts';

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const buildSetCookieValue = (version: string): string =>
  `${TEST_STICKY_COOKIE.name}=${version}; Path=/; Max-Age=90000; HttpOnly`;
const buildCookiePattern = (value: string): string => `^(.*; *)?${TEST_STICKY_COOKIE.name}=${value}(;.*)?$`;
const PREVIEW = {
  headerRouting: HEADER_ROUTING,
  pod: { deployment: 'preview-checkout', service: 'preview-checkout', labelOverrides: {} },
};

const startStickyRollout = (
  router: TrafficRouter,
  ref: ObjectRef,
  object: KubeObject,
  changes: Partial<Target> = {},
) => {
  const target = buildRouterTarget([ref], { router: router.name, sticky: TEST_STICKY_COOKIE, ...changes });
  const driver = createRouterDriver({ router, target, written: [ref] }, guard);
  const initial = createClusterSnapshot([{ ref, object }]);
  const { world, original } = driver.start(initial);
  const set = (snapshot: ClusterSnapshot, traffic: Traffic): ClusterSnapshot => {
    const planned = router.planTraffic(driver.read(snapshot), target, traffic, guard, original);
    if (!planned.ok) throw new Error(planned.problem);
    return applyRequestsOrThrow(snapshot, planned.value);
  };
  return {
    errors: () => router.check(driver.read(initial), target).filter(({ rule }) => rule.startsWith('sticky-')),
    at: (...steps: readonly Traffic[]): ClusterSnapshot => steps.reduce(set, world),
    current: (snapshot: ClusterSnapshot) => router.readTraffic(driver.read(snapshot), target, original),
    back: (snapshot: ClusterSnapshot): ClusterSnapshot => driver.back(snapshot, original),
    restore: (snapshot: ClusterSnapshot): ClusterSnapshot => driver.restore(snapshot, original),
    spec: (snapshot: ClusterSnapshot): UnknownRecord => asRecord(getSnapshotObject(snapshot, ref)['spec']),
  };
};

test('gives each rollout and Deployment its own sticky cookie, which outlives the rollout', () => {
  const cookies = [
    { rolloutId: 'a', deployment: 'checkout' },
    { rolloutId: 'b', deployment: 'checkout' },
    { rolloutId: 'a', deployment: 'cart' },
  ].map((target) => buildStickyCookie(target, 3_600_000));

  expect(new Set(cookies.map(({ name }) => name)).size).toBe(3);
  expect(cookies[0]?.maxAge).toBe(25 * 3_600);
});

describe('sticky sessions on an HTTPRoute', () => {
  const stable = { name: 'checkout', port: 80 };
  const startOnHttpRoute = (
    rules: readonly UnknownRecord[],
    controller = 'istio.io',
    changes: Partial<Target> = {},
    ref = buildHttpRouteRef(),
  ) => {
    const status = { parents: [{ controllerName: `${controller}/gateway-controller`, conditions: [] }] };
    return startStickyRollout(
      gatewayApiRouter,
      ref,
      { ...withGatewayRouteDefaults(buildGatewayRoute(ref, rules)), status },
      changes,
    );
  };
  const buildSetCookieFilter = (version: string, others: readonly UnknownRecord[] = []): UnknownRecord => ({
    type: 'ResponseHeaderModifier',
    responseHeaderModifier: { add: [...others, { name: 'Set-Cookie', value: buildSetCookieValue(version) }] },
  });
  const buildCookieRule = (value: string, name: string): UnknownRecord => ({
    matches: [{ headers: [{ type: 'RegularExpression', name: 'Cookie', value: buildCookiePattern(value) }] }],
    backendRefs: [{ name, weight: 1 }],
  });

  test('sets a cookie on both backends, and routes by it in rules that keep the filters and timeouts', () => {
    const kept = { filters: [{ type: 'ExtensionRef', extensionRef: { name: 'auth' } }], timeouts: { request: '5s' } };
    const { at, spec, back } = startOnHttpRoute([{ ...kept, backendRefs: [stable] }]);

    expect(spec(at(buildStickyTraffic(500)))['rules']).toMatchObject([
      { backendRefs: [{ filters: [buildSetCookieFilter('stable')] }, { filters: [buildSetCookieFilter('canary')] }] },
      { ...kept, ...buildCookieRule('canary', 'checkout-canary') },
      { ...kept, ...buildCookieRule('stable', 'checkout') },
    ]);
    expect(asArray(spec(back(at(buildStickyTraffic(500))))['rules'])[1]).toMatchObject(
      buildCookieRule('canary-released', 'checkout-canary'),
    );
  });

  test("replaces only stable's cookie in a new round, and can still read, roll back and restore the route", () => {
    const { at, spec, current, back, restore } = startOnHttpRoute([{ backendRefs: [stable] }]);
    const snapshot = at(buildStickyTraffic(500), { ...buildStickyTraffic(2_000), cookieGeneration: 1 });

    expect(spec(snapshot)['rules']).toMatchObject([
      {
        backendRefs: [{ filters: [buildSetCookieFilter('stable-r1')] }, { filters: [buildSetCookieFilter('canary')] }],
      },
      buildCookieRule('canary', 'checkout-canary'),
      buildCookieRule('stable-r1', 'checkout'),
    ]);
    expect(current(snapshot)).toMatchObject({ value: { canary: 2_000, sticky: true } });
    expect(current(back(snapshot))).toMatchObject({ value: { canary: 0 } });
    expect(spec(restore(snapshot))).toEqual(spec(at()));
  });

  test('sets no sticky cookie at weight 0, which would keep all users on stable', () => {
    const { at, spec } = startOnHttpRoute([{ backendRefs: [stable] }]);

    expect(JSON.stringify(spec(at(toTrafficSplit(0))))).not.toContain('Set-Cookie');
  });

  test('sets the cookie again in the cookie-matching rules only on Traefik', () => {
    const getCookieRuleFilters = (controller: string): unknown => {
      const { at, spec } = startOnHttpRoute([{ backendRefs: [stable] }], controller);
      return asRecord(asArray(asRecord(asArray(spec(at(buildStickyTraffic(500)))['rules'])[1])['backendRefs'])[0])[
        'filters'
      ];
    };

    expect([getCookieRuleFilters('traefik.io'), getCookieRuleFilters('istio.io')]).toEqual([
      [buildSetCookieFilter('canary')],
      undefined,
    ]);
  });

  test("adds the cookie to a backend's existing ResponseHeaderModifier, which cannot be repeated", () => {
    const header = { name: 'x-shop', value: '1' };
    const filters = [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { add: [header] } }];
    const { at, spec, restore } = startOnHttpRoute([{ backendRefs: [{ ...stable, filters }] }]);

    expect(asArray(spec(at(buildStickyTraffic(500)))['rules'])[0]).toMatchObject({
      backendRefs: [
        { filters: [buildSetCookieFilter('stable', [header])] },
        { filters: [buildSetCookieFilter('canary', [header])] },
      ],
    });
    expect(spec(restore(at(buildStickyTraffic(500))))).toEqual(spec(at()));
  });

  test("reports the removal of stable's cookie rule, because all clients would drift to the canary", () => {
    const { at, spec, current } = startOnHttpRoute([{ backendRefs: [stable] }]);
    const snapshot = at(buildStickyTraffic(500));
    const object = {
      ...getSnapshotObject(snapshot, buildHttpRouteRef()),
      spec: { rules: asArray(spec(snapshot)['rules']).slice(0, 2) },
    };

    expect(current(createClusterSnapshot([{ ref: buildHttpRouteRef(), object: object as KubeObject }])).ok).toBe(false);
  });

  const stableRule = { backendRefs: [stable] };
  const UNSUPPORTED_RULE_ID = 'sticky-route-unsupported';
  test.each([
    [
      'a second weighted backend',
      startOnHttpRoute([{ backendRefs: [stable, { name: 'legacy', port: 80 }] }]),
      UNSUPPORTED_RULE_ID,
    ],
    [
      'a cookie match',
      startOnHttpRoute([{ ...stableRule, matches: [{ headers: [{ name: 'cookie', value: 'a=b' }] }] }]),
      UNSUPPORTED_RULE_ID,
    ],
    [
      'its own Set-Cookie',
      startOnHttpRoute([{ ...stableRule, filters: [buildSetCookieFilter('other')] }]),
      UNSUPPORTED_RULE_ID,
    ],
    [
      'sessionPersistence',
      startOnHttpRoute([{ ...stableRule, sessionPersistence: { type: 'Cookie' } }]),
      UNSUPPORTED_RULE_ID,
    ],
    ['six rules for the Service', startOnHttpRoute(Array.from({ length: 6 }, () => stableRule)), UNSUPPORTED_RULE_ID],
    [
      'a rule that a copy would outrank',
      startOnHttpRoute([
        stableRule,
        { matches: [{ queryParams: [{ name: 'v', value: '2' }] }], backendRefs: [{ name: 'other' }] },
      ]),
      UNSUPPORTED_RULE_ID,
    ],
    ['a preview', startOnHttpRoute([stableRule], 'istio.io', { preview: PREVIEW }), UNSUPPORTED_RULE_ID],
    ['another kind', startOnHttpRoute([stableRule], 'istio.io', {}, buildGrpcRouteRef()), UNSUPPORTED_RULE_ID],
    ['a named rule', startOnHttpRoute([{ ...stableRule, name: 'pay' }]), 'sticky-named-rule'],
    ['an untested controller', startOnHttpRoute([stableRule], 'konghq.com'), 'sticky-untested-controller'],
  ])('rejects `sticky` on an HTTPRoute with %s', (_, { errors }, rule) => {
    expect(errors()).toMatchObject([{ rule, severity: 'error' }]);
  });

  test('accepts `sticky` on an HTTPRoute with five rules for the Service', () => {
    expect(startOnHttpRoute(Array.from({ length: 5 }, () => stableRule)).errors()).toEqual([]);
  });
});

describe('sticky sessions on a VirtualService', () => {
  const startOnVirtualService = (spec: UnknownRecord, changes: Partial<Target> = {}) =>
    startStickyRollout(
      istioRouter,
      buildVirtualServiceRef(),
      buildIstioVirtualService(buildVirtualServiceRef(), spec),
      changes,
    );
  const http = [
    { match: [{ uri: { prefix: '/search' } }], route: [buildIstioDestination('search')] },
    { match: [{ uri: { prefix: '/pay' } }], timeout: '5s', route: [buildIstioDestination('checkout')] },
    { route: [buildIstioDestination('checkout')] },
  ];
  const listRuleHosts = (spec: UnknownRecord): readonly string[] =>
    asArray(spec['http']).map((rule) =>
      asArray(asRecord(rule)['route'])
        .map((entry) => asRecord(asRecord(entry)['destination'])['host'])
        .join('+'),
    );
  const STICKY_RULE_HOSTS = ['checkout-canary', 'checkout', 'checkout+checkout-canary'];

  test('inserts the cookie rules directly before each split rule, because the first match wins', () => {
    const { at, spec } = startOnVirtualService({ http });
    const stickySpec = spec(at(buildStickyTraffic(500)));
    const headers = (version: string): UnknownRecord => ({
      headers: { response: { add: { 'set-cookie': buildSetCookieValue(version) } } },
    });

    expect(listRuleHosts(stickySpec)).toEqual(['search', ...STICKY_RULE_HOSTS, ...STICKY_RULE_HOSTS]);
    expect(asArray(stickySpec['http']).slice(1, 4)).toMatchObject([
      {
        timeout: '5s',
        match: [{ uri: { prefix: '/pay' }, headers: { cookie: { regex: buildCookiePattern('canary') } } }],
      },
      {
        timeout: '5s',
        match: [{ uri: { prefix: '/pay' }, headers: { cookie: { regex: buildCookiePattern('stable') } } }],
      },
      { route: [headers('stable'), headers('canary')] },
    ]);
  });

  test('puts the preview rule before the cookie rules, so that testers always reach the preview', () => {
    const { at, spec, restore, back } = startOnVirtualService({ http }, { preview: PREVIEW });
    const snapshot = at(
      toTrafficSplit(0),
      { ...toTrafficSplit(0), headerRouting: HEADER_ROUTING },
      { ...buildStickyTraffic(500), headerRouting: HEADER_ROUTING },
    );

    expect(listRuleHosts(spec(snapshot))).toEqual([
      'search',
      'preview-checkout',
      ...STICKY_RULE_HOSTS,
      'preview-checkout',
      ...STICKY_RULE_HOSTS,
    ]);
    expect(spec(restore(back(snapshot)))).toEqual(spec(at()));
  });

  test('rejects `sticky` on a VirtualService without an HTTP rule', () => {
    expect(startOnVirtualService({ tcp: [{ route: [buildIstioDestination('checkout')] }] }).errors()).toMatchObject([
      { rule: 'sticky-route-unsupported' },
    ]);
  });
});

describe('sticky sessions on Traefik', () => {
  const services = [{ name: 'checkout', port: 80 }];
  const startOnTraefik = (kind: string, spec: UnknownRecord) => {
    const ref = buildCheckoutRef('traefik.io/v1alpha1', kind);
    return startStickyRollout(traefikRouter, ref, { ...buildGatewayRoute(ref, []), spec } as KubeObject);
  };

  test("renames a TraefikService's existing sticky cookie for the rollout, and restores it", () => {
    const weighted = { services, sticky: { cookie: { name: 'version', secure: true } } };
    const { at, spec, restore, back } = startOnTraefik('TraefikService', { weighted });

    expect(asRecord(spec(at(buildStickyTraffic(500)))['weighted'])['sticky']).toEqual({
      cookie: {
        name: `${TEST_STICKY_COOKIE.name}-80`,
        secure: true,
        httpOnly: true,
        maxAge: TEST_STICKY_COOKIE.maxAge,
      },
    });
    expect(spec(restore(back(at(buildStickyTraffic(500)))))).toEqual({ weighted });
  });

  test('rejects `sticky` on an IngressRoute', () => {
    const { errors } = startOnTraefik('IngressRoute', { routes: [{ match: 'Host(`shop.example`)', services }] });

    expect(errors()).toMatchObject([{ rule: 'sticky-route-unsupported' }]);
  });
});

test('warns that Envoy Gateway replaces its clusters for `sticky`', () => {
  const ref = buildHttpRouteRef();
  const route = buildGatewayRoute(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const status = { parents: [{ controllerName: 'gateway.envoyproxy.io/gatewayclass-controller' }] };

  expect(startStickyRollout(gatewayApiRouter, ref, { ...route, status }).errors()).toMatchObject([
    { rule: 'sticky-replaces-clusters', severity: 'warning' },
  ]);
});
