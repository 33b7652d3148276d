import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { type KubeObject, type ObjectRef, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { PRESET_NAMES } from '../../../src/providers/presets/index.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import {
  GATEWAY_PROFILES,
  type GatewayProfile,
  GENERIC_GATEWAY_PROFILE,
  getGatewayProfile,
} from '../../../src/routers/gateway-api/profiles.ts';
import { formatDuration } from '../../../src/util/format.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, type World } from '../../conformance/world.ts';
import { claimed, guard, read, set, simple } from './claimed-route.ts';
import { accepted, httpRoute, mapRoutes, routeOf, routesWorld, targetOf } from './routes.ts';

const ALL = [GENERIC_GATEWAY_PROFILE, ...GATEWAY_PROFILES];
const ref = httpRoute();
const target = targetOf([ref]);

const by =
  (controllerName: string, conditions: Readonly<Record<string, string>> = {}) =>
  (route: KubeObject) => {
    const done = accepted(route, conditions);
    const parents = asArray(asRecord(done['status'])['parents']).map((one) => ({ ...asRecord(one), controllerName }));
    return { ...done, status: { parents } };
  };
const nameOf = ({ controllers: [name = 'unheard.of'] }: GatewayProfile): string =>
  name.includes('/') ? name : `${name}/controller`;
const worldOf = (name: string, rules: readonly unknown[], to: ObjectRef = ref, spec: object = {}): World =>
  mapRoutes(routesWorld({ ref: to, object: routeOf(to, rules, { ...spec }) }), by(name));
const check = (world: World, routes: readonly ObjectRef[] = [ref]) =>
  gatewayApiRouter.check(read(world, targetOf(routes)), targetOf(routes));

describe('which implementation serves the route', () => {
  test.each([
    ['gateway.envoyproxy.io/gatewayclass-controller', 'envoy-gateway'],
    ['istio.io/gateway-controller', 'istio'],
    ['istio.io/mesh-controller', 'istio'],
    ['openshift.io/gateway-controller/v1', 'istio'],
    ['linkerd.io/policy-controller', 'linkerd'],
    ['io.cilium/gateway-controller', 'cilium'],
    ['networking.gke.io/gateway', 'gke'],
    ['gateway.k8s.aws/alb', 'aws'],
    ['application-networking.k8s.aws/gateway-api-controller', 'aws-vpc-lattice'],
    ['traefik.io/gateway-controller', 'traefik'],
    ['konghq.com/kic-gateway-controller', 'kong'],
    ['gateway.nginx.org/nginx-gateway-controller', 'nginx-gateway-fabric'],
    ['alb.networking.azure.io/alb-controller', 'azure'],
    ['gate.haproxy.org/hug', 'haproxy-unified-gateway'],
    ['projectcontour.io/gateway-controller', 'contour'],
    ['kgateway.dev/kgateway', 'kgateway'],
    ['kgateway.dev/agentgateway', 'agentgateway'],
    ['agentgateway.dev/agentgateway', 'agentgateway'],
    ['unheard.of/controller', 'generic'],
    ['constructor', 'generic'],
    [7, 'generic'],
  ])('%s is %s', (controllerName, name) => {
    expect(getGatewayProfile(controllerName).name).toBe(name);
  });

  test('no two share a name or a controller, and each preset exists', () => {
    const names = ALL.map(({ name }) => name);
    const controllers = ALL.flatMap((one) => one.controllers);

    expect(new Set(names).size).toBe(names.length);
    expect(new Set(controllers).size).toBe(controllers.length);
    expect(ALL.flatMap(({ preset }) => preset ?? []).filter((name) => !PRESET_NAMES.includes(name))).toEqual([]);
  });
});

describe.each(ALL)('with $name', (profile) => {
  const name = nameOf(profile);
  const start = claimed(worldOf(name, simple));
  const original = gatewayApiRouter.original(read(start), target);
  const written = set(start, 500, original);
  const verify = (edit: (route: KubeObject) => KubeObject) =>
    gatewayApiRouter.verify(read(mapRoutes(written, edit)), target, toWeightOnlyTraffic(500), original);
  const applied = Object.fromEntries(profile.applied.map((type) => [type, 'True']));

  test('an accepted generation proves what the table says', () => {
    expect(verify(by(name, applied))).toEqual({ kind: 'reached', rung: profile.accepted });
  });

  test('an older acceptance is waited out, and a refusal is one', () => {
    expect(verify((route) => route).kind).toBe('pending');
    expect(verify(by(name, { Accepted: 'False' }))).toMatchObject({ kind: 'refused', code: 'route-not-accepted' });
    expect(verify(by(name, { PartiallyInvalid: 'True' })).kind).toBe('pending');
  });

  test('what tells of the data plane is waited for, and is no reason to wait where it is not there', () => {
    for (const type of profile.applied) {
      expect(verify(by(name, { ...applied, [type]: 'False' }))).toMatchObject({
        kind: 'pending',
        waitingFor: expect.stringContaining('to apply HTTPRoute shop/checkout'),
      });
      expect(verify(by(name))).toEqual({ kind: 'reached', rung: 'V0' });
    }
  });

  test('waits its own settle time', () => {
    expect(gatewayApiRouter.settleMs?.(read(start), target)).toBe(profile.settleMs);
  });

  test('is listed on the page with its verification level and settle time', () => {
    const level = { V0: 'written', V1: 'accepted' }[profile.accepted];
    const page = readFileSync(new URL('../../../docs/routers/gateway-api.md', import.meta.url), 'utf8');

    expect(page).toContain(`| ${profile.title} | ${level}, ${formatDuration(profile.settleMs)} |`);
  });
});

describe('limits of one implementation', () => {
  const shared = (stable: number, other: number) => [
    {
      backendRefs: [
        { name: 'checkout', weight: stable },
        { name: 'b', weight: other },
      ],
    },
  ];
  const weights = (world: World) =>
    asArray(asRecord(asArray(asRecord(objectAt(world, ref)['spec'])['rules'])[0])['backendRefs']).map(
      (one) => asRecord(one)['weight'],
    );

  test('AWS takes weights up to 999: a shared rule is split by whole percents, which is said', () => {
    const world = claimed(worldOf('gateway.k8s.aws/alb', shared(1, 2)));
    const original = gatewayApiRouter.original(read(world), target);
    const plan = (weight: number) =>
      gatewayApiRouter.plan(read(world), target, toWeightOnlyTraffic(weight), guard, original);

    expect(weights(set(world, 500, original))).toEqual([95, 5, 200]);
    expect(plan(550)).toEqual({ ok: false, problem: expect.stringContaining('only whole percentages') });
    expect(check(worldOf('gateway.k8s.aws/alb', shared(1, 2))).map(lineOf)).toEqual([
      expect.stringMatching(/route-weights-scaled .* 100\b/),
      expect.stringMatching(/route-whole-percents .*999/),
    ]);
    expect(check(worldOf('traefik.io/x', shared(1, 2)))).toHaveLength(1);
  });

  test('AWS splits a rule of stable alone by tenths', () => {
    const world = claimed(worldOf('gateway.k8s.aws/alb', simple));

    expect(weights(set(world, 10, gatewayApiRouter.original(read(world), target)))).toEqual([999, 1]);
  });

  test('weights that even whole percents do not fit are refused, and the strictest implementation counts', () => {
    expect(check(worldOf('gateway.k8s.aws/alb', shared(11, 1)))).toEqual([
      expect.objectContaining({
        severity: 'error',
        rule: 'route-weights-inexact',
        message: expect.stringMatching(/999/),
      }),
    ]);
    expect(check(worldOf('networking.gke.io/gateway', shared(1, 1))).map(({ severity }) => severity)).toEqual([
      'warning',
    ]);
  });

  test('AWS has place for five backends in a rule', () => {
    const many = [
      { backendRefs: [{ name: 'checkout' }, ...['a', 'b', 'c', 'd'].map((name) => ({ name, weight: 0 }))] },
    ];

    expect(lineOf(check(worldOf('gateway.k8s.aws/alb', many))[0])).toMatch(/route-too-many-backends .*5/);
    expect(check(worldOf('traefik.io/x', many))).toEqual([]);
  });
});

test('HAProxy Unified Gateway holds a session on a pod, and on no version: both are told', () => {
  const rules = [{ ...simple[0], sessionPersistence: { type: 'Cookie' } }];

  expect(lineOf(check(worldOf('gate.haproxy.org/hug', rules))[0])).toMatch(/route-pod-affinity/);
  expect(lineOf(check(worldOf('traefik.io/x', rules))[0])).toMatch(/route-version-affinity .*0/);
});

describe('a route of a mesh', () => {
  const parentRefs = [{ group: 'core', kind: 'Service', name: 'checkout', port: 80 }];
  const mesh = (name: string, rules: readonly unknown[] = simple) => check(worldOf(name, rules, ref, { parentRefs }));

  test('warns that callers outside the mesh are not split', () => {
    expect(mesh('linkerd.io/policy-controller')).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-partial-split',
        message: expect.stringMatching(/Service shop\/checkout/),
        advice: null,
      }),
    ]);
  });

  test('Istio tells where no waypoint splits for callers in ambient mode', () => {
    const withWaypoint = (message: string) =>
      mapRoutes(worldOf('istio.io/gateway-controller', simple, ref, { parentRefs }), (route) => {
        const parents = asArray(asRecord(route['status'])['parents']).map(asRecord);
        const more = { type: 'ResolvedWaypoints', status: 'True', reason: 'ResolvedWaypoints', message };
        const conditions = parents.map((one) => ({ ...one, conditions: [...asArray(one['conditions']), more] }));
        return { ...route, status: { parents: conditions } };
      });

    expect(check(withWaypoint('All waypoints resolved'))).toHaveLength(1);
    expect(check(withWaypoint('istio.io/use-waypoint label missing from parent and parent namespace'))).toEqual([
      expect.anything(),
      expect.objectContaining({
        severity: 'warning',
        rule: 'istio-no-waypoint',
        message: expect.stringMatching(/Service shop\/checkout/),
      }),
    ]);
  });

  test('Linkerd writes the group of a Service in full where the route has it short', () => {
    const world = mapRoutes(
      worldOf('linkerd.io/policy-controller', simple, ref, { parentRefs: [{ ...parentRefs[0], group: '' }] }),
      (route) => ({
        ...route,
        status: {
          parents: [
            {
              parentRef: { ...parentRefs[0], namespace: 'shop' },
              controllerName: 'linkerd.io/policy-controller',
              conditions: [
                { type: 'Accepted', status: 'True' },
                { type: 'ResolvedRefs', status: 'True' },
              ],
            },
          ],
        },
      }),
    );

    expect(check(world).filter(({ severity }) => severity === 'error')).toEqual([]);
  });

  const LINKERD = 'linkerd.io/policy-controller';
  const errors = (rules: readonly unknown[]) => mesh(LINKERD, rules).filter(({ severity }) => severity === 'error');

  test.each(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth'])(
    'a rule with the filter %s is refused with Linkerd, may be allowed, and is nothing elsewhere',
    (type) => {
      const rules = [simple[0], { filters: [{ type }], backendRefs: [{ name: 'search' }] }];

      expect(errors(rules)).toEqual([
        expect.objectContaining({
          rule: 'linkerd-unsupported-filter',
          message: expect.stringMatching(`spec.rules\\[1\\].*${type}`),
          allow: 'HTTPRoute/checkout',
        }),
      ]);
      expect(check(worldOf('traefik.io/x', rules))).toEqual([]);
    },
  );

  test('what Linkerd passes over is not refused: the name of a rule, and a filter of one backend that it knows', () => {
    const filters = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['x-none'] } }];
    const backend = (type: string) => [{ backendRefs: [{ name: 'checkout', filters: [{ type }] }] }];

    expect(errors([{ ...simple[0], name: 'main', filters }])).toEqual([]);
    expect(errors(backend('RequestMirror'))).toEqual([]);
    expect(errors(backend('CORS'))).toHaveLength(1);
  });
});

describe('kinds', () => {
  const l4 = (kind: string, plural: string): ObjectRef => ({ ...ref, kind, plural });

  test.each([l4('TLSRoute', 'tlsroutes'), l4('TCPRoute', 'tcproutes')])(
    '$kind warns that open connections stay',
    (to) => {
      expect(check(worldOf('traefik.io/x', [{ backendRefs: [{ name: 'checkout', port: 443 }] }], to), [to])).toEqual([
        expect.objectContaining({ severity: 'warning', rule: 'route-splits-connections' }),
      ]);
    },
  );

  test('an HTTPRoute of Linkerd’s own group is another kind than that of the Gateway API', () => {
    const own = { ...ref, apiVersion: 'policy.linkerd.io/v1beta3' };
    const service = { namespace: 'shop', name: 'checkout' };
    const objects = [routeOf(ref, simple), routeOf(own, simple)];

    expect(gatewayApiRouter.candidates(objects, service).map(toCacheKey)).toEqual([toCacheKey(ref), toCacheKey(own)]);
    expect(gatewayApiRouter.kinds.find(({ aliases }) => aliases.includes('linkerdhttproute'))?.apiVersion).toBe(
      'policy.linkerd.io/v1beta3',
    );
  });
});
