import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { PRESET_NAMES } from '../../../../src/adapters/providers/presets/index.ts';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import {
  GATEWAY_PROFILES,
  type GatewayProfile,
  GENERIC_GATEWAY_PROFILE,
  getGatewayProfile,
} from '../../../../src/adapters/routers/gateway-api/profiles.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatDuration } from '../../../../src/base/util/format.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import {
  gatewayGuard,
  readGatewayCache,
  SINGLE_BACKEND_RULES,
  setGatewayWeight,
  withRouteFencingTokens,
} from './claimed-route.ts';
import {
  buildAcceptedRoutesSnapshot,
  buildGatewayRoute,
  buildHttpRouteRef,
  buildRouterTarget,
  mapGatewayRoutes,
  withAcceptedParents,
} from './routes.ts';

const ALL_PROFILES = [GENERIC_GATEWAY_PROFILE, ...GATEWAY_PROFILES];
const ref = buildHttpRouteRef();
const target = buildRouterTarget([ref]);

const acceptByController =
  (controllerName: string, conditions: Readonly<Record<string, string>> = {}) =>
  (route: KubeObject) => {
    const acceptedRoute = withAcceptedParents(route, conditions);
    const parents = asArray(asRecord(acceptedRoute['status'])['parents']).map((parent) => ({
      ...asRecord(parent),
      controllerName,
    }));
    return { ...acceptedRoute, status: { parents } };
  };
const getControllerName = ({ controllerNames: [name = 'unheard.of'] }: GatewayProfile): string =>
  name.includes('/') ? name : `${name}/controller`;
const buildSnapshot = (
  name: string,
  rules: readonly unknown[],
  routeRef: ObjectRef = ref,
  spec: object = {},
): ClusterSnapshot =>
  mapGatewayRoutes(
    buildAcceptedRoutesSnapshot({ ref: routeRef, object: buildGatewayRoute(routeRef, rules, { ...spec }) }),
    acceptByController(name),
  );
const runCheck = (snapshot: ClusterSnapshot, routes: readonly ObjectRef[] = [ref]) =>
  gatewayApiRouter.check(readGatewayCache(snapshot, buildRouterTarget(routes)), buildRouterTarget(routes));

describe('Gateway API implementation profiles', () => {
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
  ])('maps the controllerName %s to the profile %s', (controllerName, name) => {
    expect(getGatewayProfile(controllerName).name).toBe(name);
  });

  test('gateway profiles have unique names and controllers, and refer only to existing presets', () => {
    const names = ALL_PROFILES.map(({ name }) => name);
    const controllers = ALL_PROFILES.flatMap((profile) => profile.controllerNames);

    expect(new Set(names).size).toBe(names.length);
    expect(new Set(controllers).size).toBe(controllers.length);
    expect(
      ALL_PROFILES.flatMap(({ dataPlane: { presetName } }) => presetName ?? []).filter(
        (name) => !PRESET_NAMES.includes(name),
      ),
    ).toEqual([]);
  });
});

describe.each(ALL_PROFILES)('the gateway profile $name', (profile) => {
  const name = getControllerName(profile);
  const start = withRouteFencingTokens(buildSnapshot(name, SINGLE_BACKEND_RULES));
  const original = gatewayApiRouter.recordOriginal(readGatewayCache(start), target);
  const written = setGatewayWeight(start, 500, original);
  const verify = (edit: (route: KubeObject) => KubeObject) =>
    gatewayApiRouter.verify(readGatewayCache(mapGatewayRoutes(written, edit)), target, toTrafficSplit(500), original);
  const applied = Object.fromEntries(profile.appliedConditions.map((type) => [type, 'True']));

  test("an accepted generation reaches the verification level of the gateway's profile", () => {
    expect(verify(acceptByController(name, applied))).toEqual({ kind: 'reached', level: profile.acceptedVerification });
  });

  test('waits on a stale or partial acceptance, and reports Accepted=False as a rejection', () => {
    expect(verify((route) => route).kind).toBe('pending');
    expect(verify(acceptByController(name, { Accepted: 'False' }))).toMatchObject({
      kind: 'refused',
      code: 'route-not-accepted',
    });
    expect(verify(acceptByController(name, { PartiallyInvalid: 'True' })).kind).toBe('pending');
  });

  test('waits while a data plane condition is False, and falls back to V0 if it is absent', () => {
    for (const type of profile.appliedConditions) {
      expect(verify(acceptByController(name, { ...applied, [type]: 'False' }))).toMatchObject({
        kind: 'pending',
        waitingFor: expect.stringContaining('to apply HTTPRoute shop/checkout'),
      });
      expect(verify(acceptByController(name))).toEqual({ kind: 'reached', level: 'V0' });
    }
  });

  test("uses the settle time of the gateway's profile", () => {
    expect(gatewayApiRouter.settleMs?.(readGatewayCache(start), target)).toBe(profile.settleMs);
  });

  test('the Gateway API page lists the profile with its verification level and settle time', () => {
    const level = { V0: 'written', V1: 'accepted' }[profile.acceptedVerification];
    const page = readFileSync(new URL('../../../../docs/routers/gateway-api.md', import.meta.url), 'utf8');

    expect(page).toContain(`| ${profile.title} | ${level}, ${formatDuration(profile.settleMs)} |`);
  });
});

describe('limits of individual Gateway API implementations', () => {
  const buildSharedRule = (stable: number, other: number) => [
    {
      backendRefs: [
        { name: 'checkout', weight: stable },
        { name: 'b', weight: other },
      ],
    },
  ];
  const readWeights = (snapshot: ClusterSnapshot) =>
    asArray(asRecord(asArray(asRecord(getSnapshotObject(snapshot, ref)['spec'])['rules'])[0])['backendRefs']).map(
      (backend) => asRecord(backend)['weight'],
    );

  test('splits a shared rule in whole percentages on AWS, whose maximum weight is 999, and warns', () => {
    const snapshot = withRouteFencingTokens(buildSnapshot('gateway.k8s.aws/alb', buildSharedRule(1, 2)));
    const original = gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), target);
    const plan = (weight: number) =>
      gatewayApiRouter.planTraffic(readGatewayCache(snapshot), target, toTrafficSplit(weight), gatewayGuard, original);

    expect(readWeights(setGatewayWeight(snapshot, 500, original))).toEqual([95, 5, 200]);
    expect(plan(550)).toEqual({ ok: false, problem: expect.stringContaining('only whole percentages') });
    expect(runCheck(buildSnapshot('gateway.k8s.aws/alb', buildSharedRule(1, 2))).map(formatRouteFindingLine)).toEqual([
      expect.stringMatching(/route-weights-scaled .* 100\b/),
      expect.stringMatching(/route-whole-percents .*999/),
    ]);
    expect(runCheck(buildSnapshot('traefik.io/x', buildSharedRule(1, 2)))).toHaveLength(1);
  });

  test('splits a stable-only rule in tenths of a percent on AWS', () => {
    const snapshot = withRouteFencingTokens(buildSnapshot('gateway.k8s.aws/alb', SINGLE_BACKEND_RULES));

    expect(
      readWeights(setGatewayWeight(snapshot, 10, gatewayApiRouter.recordOriginal(readGatewayCache(snapshot), target))),
    ).toEqual([999, 1]);
  });

  test('rejects weights that exceed the AWS limit even in whole percentages', () => {
    expect(runCheck(buildSnapshot('gateway.k8s.aws/alb', buildSharedRule(11, 1)))).toEqual([
      expect.objectContaining({
        severity: 'error',
        rule: 'route-weights-inexact',
        message: expect.stringMatching(/999/),
      }),
    ]);
    expect(
      runCheck(buildSnapshot('networking.gke.io/gateway', buildSharedRule(1, 1))).map(({ severity }) => severity),
    ).toEqual(['note']);
  });

  test('rejects a rule that already has five backends on AWS, but not on Traefik', () => {
    const fiveBackendRules = [
      { backendRefs: [{ name: 'checkout' }, ...['a', 'b', 'c', 'd'].map((name) => ({ name, weight: 0 }))] },
    ];

    expect(formatRouteFindingLine(runCheck(buildSnapshot('gateway.k8s.aws/alb', fiveBackendRules))[0])).toMatch(
      /route-too-many-backends .*5/,
    );
    expect(runCheck(buildSnapshot('traefik.io/x', fiveBackendRules))).toEqual([]);
  });
});

test('reports sessionPersistence as pod affinity on HAProxy, and as version affinity on Traefik', () => {
  const rules = [{ ...SINGLE_BACKEND_RULES[0], sessionPersistence: { type: 'Cookie' } }];

  expect(formatRouteFindingLine(runCheck(buildSnapshot('gate.haproxy.org/hug', rules))[0])).toMatch(
    /route-pod-affinity/,
  );
  expect(formatRouteFindingLine(runCheck(buildSnapshot('traefik.io/x', rules))[0])).toMatch(
    /route-version-affinity .*0/,
  );
});

test('reports sessionPersistence on Envoy Gateway as version affinity, unless a backend has a filter', () => {
  const checkBackend = (fields: object) => {
    const rules = [{ backendRefs: [{ name: 'checkout', port: 80, ...fields }], sessionPersistence: {} }];
    return runCheck(buildSnapshot('gateway.envoyproxy.io/x', rules));
  };

  expect(checkBackend({})).toMatchObject([{ rule: 'route-version-affinity', routeAffinity: 'until-weight-0' }]);
  expect(checkBackend({ filters: [{ type: 'RequestHeaderModifier' }] })).toMatchObject([
    { rule: 'route-pod-affinity' },
  ]);
});

describe('a mesh route whose parent is a Service', () => {
  const parentRefs = [{ group: 'core', kind: 'Service', name: 'checkout', port: 80 }];
  const checkMeshRoute = (name: string, rules: readonly unknown[] = SINGLE_BACKEND_RULES) =>
    runCheck(buildSnapshot(name, rules, ref, { parentRefs }));

  test('warns that callers outside the mesh are not split', () => {
    expect(checkMeshRoute('linkerd.io/policy-controller')).toEqual([
      expect.objectContaining({
        severity: 'warning',
        rule: 'route-partial-split',
        message: expect.stringMatching(/Service shop\/checkout/),
        advice: null,
      }),
    ]);
  });

  test('warns if Istio reports no waypoint to split traffic from ambient-mode callers', () => {
    const withWaypoint = (message: string) =>
      mapGatewayRoutes(
        buildSnapshot('istio.io/gateway-controller', SINGLE_BACKEND_RULES, ref, { parentRefs }),
        (route) => {
          const parents = asArray(asRecord(route['status'])['parents']).map(asRecord);
          const waypointCondition = { type: 'ResolvedWaypoints', status: 'True', reason: 'ResolvedWaypoints', message };
          const conditions = parents.map((parent) => ({
            ...parent,
            conditions: [...asArray(parent['conditions']), waypointCondition],
          }));
          return { ...route, status: { parents: conditions } };
        },
      );

    expect(runCheck(withWaypoint('All waypoints resolved'))).toHaveLength(1);
    expect(runCheck(withWaypoint('istio.io/use-waypoint label missing from parent and parent namespace'))).toEqual([
      expect.anything(),
      expect.objectContaining({
        severity: 'warning',
        rule: 'istio-no-waypoint',
        message: expect.stringMatching(/Service shop\/checkout/),
      }),
    ]);
  });

  test("matches Linkerd's status parent with the group `core` to a parentRef with an empty group", () => {
    const snapshot = mapGatewayRoutes(
      buildSnapshot('linkerd.io/policy-controller', SINGLE_BACKEND_RULES, ref, {
        parentRefs: [{ ...parentRefs[0], group: '' }],
      }),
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

    expect(runCheck(snapshot).filter(({ severity }) => severity === 'error')).toEqual([]);
  });

  const LINKERD = 'linkerd.io/policy-controller';
  const listLinkerdErrors = (rules: readonly unknown[]) =>
    checkMeshRoute(LINKERD, rules).filter(({ severity }) => severity === 'error');

  test.each(['RequestMirror', 'URLRewrite', 'ExtensionRef', 'CORS', 'ExternalAuth'])(
    'rejects a rule with the filter %s only on Linkerd, and offers `allow`',
    (type) => {
      const rules = [SINGLE_BACKEND_RULES[0], { filters: [{ type }], backendRefs: [{ name: 'search' }] }];

      expect(listLinkerdErrors(rules)).toEqual([
        expect.objectContaining({
          rule: 'linkerd-unsupported-filter',
          message: expect.stringMatching(`spec.rules\\[1\\].*${type}`),
          allow: 'HTTPRoute/checkout',
        }),
      ]);
      expect(runCheck(buildSnapshot('traefik.io/x', rules))).toEqual([]);
    },
  );

  test("on Linkerd, accepts a rule name and a backend's RequestMirror filter, but not its CORS filter", () => {
    const filters = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['x-none'] } }];
    const backend = (type: string) => [{ backendRefs: [{ name: 'checkout', filters: [{ type }] }] }];

    expect(listLinkerdErrors([{ ...SINGLE_BACKEND_RULES[0], name: 'main', filters }])).toEqual([]);
    expect(listLinkerdErrors(backend('RequestMirror'))).toEqual([]);
    expect(listLinkerdErrors(backend('CORS'))).toHaveLength(1);
  });
});

describe('Gateway API route kinds', () => {
  const buildL4RouteRef = (kind: string, plural: string): ObjectRef => ({ ...ref, kind, plural });

  test.each([buildL4RouteRef('TLSRoute', 'tlsroutes'), buildL4RouteRef('TCPRoute', 'tcproutes')])(
    'warns that open connections of a $kind stay on their current version',
    (routeRef) => {
      expect(
        runCheck(buildSnapshot('traefik.io/x', [{ backendRefs: [{ name: 'checkout', port: 443 }] }], routeRef), [
          routeRef,
        ]),
      ).toEqual([expect.objectContaining({ severity: 'warning', rule: 'route-splits-connections' })]);
    },
  );

  test("treats Linkerd's HTTPRoute and the Gateway API's HTTPRoute as different kinds", () => {
    const linkerdRef = { ...ref, apiVersion: 'policy.linkerd.io/v1beta3' };
    const service = { namespace: 'shop', name: 'checkout' };
    const objects = [buildGatewayRoute(ref, SINGLE_BACKEND_RULES), buildGatewayRoute(linkerdRef, SINGLE_BACKEND_RULES)];

    expect(gatewayApiRouter.selectRoutes(objects, service).map(toCacheKey)).toEqual([
      toCacheKey(ref),
      toCacheKey(linkerdRef),
    ]);
    expect(gatewayApiRouter.kinds.find(({ aliases }) => aliases.includes('linkerdhttproute'))?.apiVersion).toBe(
      'policy.linkerd.io/v1beta3',
    );
  });
});
