import * as fc from 'fast-check';
import { describe } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import { defineRouterMirrorTests } from '../../../conformance/router-mirror.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { httpRouteSettings } from './one-backend.ts';
import {
  buildAcceptedRoutesSnapshot,
  buildGatewayRoute,
  buildGrpcRouteRef,
  buildHttpRouteRef,
  buildRouterTarget,
  getGatewayRouteRules,
  getRuleBackendRefs,
  mapGatewayRoutes,
  readGatewaySplits,
  readUnownedGatewayFields,
  withAcceptedParents,
  withGatewayRouteDefaults,
} from './routes.ts';

const weights = [10, 50, 100, 500, 1250, 2000, 3330, 5000, 8000, 9990, 10_000];
const buildPathMatch = (value: string) => ({ matches: [{ path: { type: 'PathPrefix', value } }] });
const headerFilter = {
  type: 'RequestHeaderModifier',
  requestHeaderModifier: { set: [{ name: 'x-arm', value: 'stable' }] },
};

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const buildBackendRef = (name: string, port: number, weight: number | undefined, hasFilter: boolean) => ({
  name,
  port,
  ...(weight === undefined ? {} : { weight }),
  ...(hasFilter ? { filters: [headerFilter] } : {}),
});
const otherBackendArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy', 'checkout-v2'), fc.constantFrom(80, 81), weightArbitrary, fc.boolean())
  .map(([name, port, weight, hasFilter]) => buildBackendRef(name, port, weight, hasFilter));
// Stable's backends get different ports, as in real routes. Two entries with the same port would be one backend listed
// twice.
const stableArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 8080]),
    fc.array(fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }), { minLength: 2, maxLength: 2 }),
    fc.boolean(),
  )
  .map(([ports, stableWeights, hasFilter]) =>
    ports.map((port, index) => buildBackendRef('checkout', port, stableWeights[index], hasFilter)),
  );
const ruleArbitrary = fc
  .tuple(
    stableArbitrary,
    fc.array(otherBackendArbitrary, { maxLength: 3 }),
    fc.nat({ max: 3 }),
    fc.constantFrom('/', '/a', '/b', null),
  )
  .map(([stable, foreign, stableIndex, prefix]) => ({
    ...(prefix === null ? {} : buildPathMatch(prefix)),
    timeouts: { request: '10s' },
    backendRefs: [...foreign.slice(0, stableIndex), ...stable, ...foreign.slice(stableIndex)],
  }));
const redirect = {
  ...buildPathMatch('/old'),
  filters: [{ type: 'RequestRedirect', requestRedirect: { hostname: 'new.example' } }],
};
const rulesArbitrary = fc
  .tuple(
    fc.array(ruleArbitrary, { minLength: 1, maxLength: 4 }),
    fc.array(
      fc.constantFrom(redirect, { ...buildPathMatch('/x'), backendRefs: [buildBackendRef('search', 80, 7, false)] }),
      {
        maxLength: 2,
      },
    ),
    fc.boolean(),
  )
  .map(([stableRules, otherRules, areOthersFirst]) =>
    areOthersFirst ? [...otherRules, ...stableRules] : [...stableRules, ...otherRules],
  );

const buildStableOnlyRoute = (ref: ObjectRef): KubeObject =>
  buildGatewayRoute(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
const buildSingleRouteSnapshot = (object: KubeObject): ClusterSnapshot =>
  buildAcceptedRoutesSnapshot({ ref: buildHttpRouteRef(), object });

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'a route that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /HTTPRoute shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route that routes to another Service',
    buildSingleRouteSnapshot(buildGatewayRoute(buildHttpRouteRef(), [{ backendRefs: [{ name: 'search', port: 80 }] }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a route whose rules are not a list',
    buildSingleRouteSnapshot(buildGatewayRoute(buildHttpRouteRef(), [], { rules: 'x' })),
    'route-unreadable',
    /spec\.rules is/,
  ),
  buildInvalidRouteCase(
    'a rule whose backends are not a list',
    buildSingleRouteSnapshot(buildGatewayRoute(buildHttpRouteRef(), [{ backendRefs: {} }])),
    'route-unreadable',
    /spec\.rules\[0\]\.backendRefs/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [{ backendRefs: [{ name: 'checkout', weight: 1.5 }] }]),
    ),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a route whose stable Service has weight 0',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [
        {
          backendRefs: [
            { name: 'checkout', weight: 0 },
            { name: 'b', weight: 1 },
          ],
        },
      ]),
    ),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a route that already has the canary backend',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [
        {
          backendRefs: [
            { name: 'checkout', weight: 90 },
            { name: 'checkout-canary', weight: 10 },
          ],
        },
      ]),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a rule with no room for another backend',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [
        { backendRefs: [{ name: 'checkout' }, ...Array.from({ length: 15 }, (_, i) => ({ name: `b${i}` }))] },
      ]),
    ),
    'route-too-many-backends',
    /16/,
  ),
  buildInvalidRouteCase(
    'a rule whose weights would exceed the limit',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [
        {
          backendRefs: [
            { name: 'checkout', weight: 1001 },
            { name: 'b', weight: 1 },
          ],
        },
      ]),
    ),
    'route-weights-inexact',
    /1000.*1000000/,
  ),
  buildInvalidRouteCase(
    'a route that no gateway accepts',
    createClusterSnapshot([
      {
        ref: buildHttpRouteRef(),
        object: withAcceptedParents(buildStableOnlyRoute(buildHttpRouteRef()), { Accepted: 'False' }),
      },
    ]),
    'route-not-accepted',
    /Gateway infra\/gateway.*HTTPRoute shop\/checkout.*Accepted/,
  ),
  buildInvalidRouteCase(
    'a route with a backend that is missing',
    createClusterSnapshot([
      {
        ref: buildHttpRouteRef(),
        object: withAcceptedParents(buildStableOnlyRoute(buildHttpRouteRef()), { ResolvedRefs: 'False' }),
      },
    ]),
    'route-not-accepted',
    /backends/,
  ),
  buildInvalidRouteCase(
    'a route without a status',
    createClusterSnapshot([{ ref: buildHttpRouteRef(), object: buildStableOnlyRoute(buildHttpRouteRef()) }]),
    'route-not-accepted',
    /not reported a status for HTTPRoute shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route without parents',
    buildSingleRouteSnapshot(
      buildGatewayRoute(buildHttpRouteRef(), [{ backendRefs: [{ name: 'checkout' }] }], { parentRefs: [] }),
    ),
    'route-not-accepted',
    /parentRefs/,
  ),
  buildInvalidRouteCase(
    'a route that Argo Rollouts writes',
    mapGatewayRoutes(buildSingleRouteSnapshot(buildStableOnlyRoute(buildHttpRouteRef())), (route) => ({
      ...route,
      metadata: { ...route.metadata, annotations: { 'argo-rollouts.argoproj.io/managed-by-rollouts': 'x' } },
    })),
    'route-owned-by-controller',
    /Argo Rollouts/,
  ),
  buildInvalidRouteCase(
    'a route that Flagger created',
    mapGatewayRoutes(buildSingleRouteSnapshot(buildStableOnlyRoute(buildHttpRouteRef())), (route) => ({
      ...route,
      metadata: {
        ...route.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    })),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
  buildInvalidRouteCase(
    'a shared rule on a route that another rollout writes',
    mapGatewayRoutes(
      buildSingleRouteSnapshot(
        buildGatewayRoute(buildHttpRouteRef(), [{ backendRefs: [{ name: 'checkout' }, { name: 'search' }] }]),
      ),
      (route) => ({
        ...route,
        metadata: { ...route.metadata, annotations: { 'canary-rollout.github.io/holder-0000000000': 't' } },
      }),
    ),
    'route-used-by-other-rollout',
  ),
];

const withRules = (route: KubeObject, rules: readonly unknown[]): KubeObject => ({
  ...route,
  spec: { ...asRecord(route['spec']), rules },
});
const ruleToOtherService = { ...buildPathMatch('/new'), backendRefs: [{ name: 'search', port: 80, weight: 2 }] };
const ruleToStable = { ...buildPathMatch('/new-too'), backendRefs: [{ name: 'checkout', port: 80, weight: 2 }] };
const prependBackends = (route: KubeObject): KubeObject =>
  withRules(
    route,
    getGatewayRouteRules(route).map((rule) =>
      rule['backendRefs'] === undefined
        ? rule
        : { ...rule, backendRefs: [{ name: 'new', port: 80, weight: 0 }, ...getRuleBackendRefs(rule)] },
    ),
  );

const commonFixtureFields = {
  router: gatewayApiRouter,
  weights,
  // The limits are from sigs.k8s.io/gateway-api 1.5.1, apis/v1/shared_types.go (BackendRef.Weight) and
  // httproute_types.go (backendRefs).
  faults: (route: KubeObject) =>
    getGatewayRouteRules(route).flatMap((rule) =>
      listWeightViolations(getRuleBackendRefs(rule), { maxWeight: 1_000_000, entries: 16 }),
    ),
  settle: (snapshot: ClusterSnapshot) => mapGatewayRoutes(snapshot, (route) => withAcceptedParents(route)),
  refuse: {
    world: (snapshot: ClusterSnapshot) =>
      mapGatewayRoutes(snapshot, (route) => withAcceptedParents(route, { Accepted: 'False' })),
    code: 'route-not-accepted' as const,
  },
  splits: readGatewaySplits,
  foreign: readUnownedGatewayFields,
  inserts: [
    prependBackends,
    (route: KubeObject) => withRules(route, [ruleToOtherService, ...getGatewayRouteRules(route)]),
    (route: KubeObject) =>
      withRules(prependBackends(route), [
        ruleToStable,
        ruleToOtherService,
        ...getGatewayRouteRules(prependBackends(route)),
      ]),
  ],
  revert: (_route: KubeObject, start: KubeObject): KubeObject => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
};

const buildFixture = (
  title: string,
  objects: readonly { ref: ObjectRef; rules: readonly unknown[] }[],
  defaults: boolean,
): RouterFixture => {
  const buildPlacedRoute = (ref: ObjectRef, rules: readonly unknown[]) => {
    const object = buildGatewayRoute(ref, rules);
    return { ref, object: defaults ? withGatewayRouteDefaults(object) : object };
  };
  const refs = objects.map(({ ref }) => ref);
  return {
    ...commonFixtureFields,
    title: `gateway-api, ${title}${defaults ? ', with the defaults of the CRD' : ''}`,
    target: buildRouterTarget(refs),
    written: refs,
    world: buildAcceptedRoutesSnapshot(...objects.map(({ ref, rules }) => buildPlacedRoute(ref, rules))),
    worlds: fc
      .tuple(...refs.map(() => rulesArbitrary))
      .map((ruleLists) =>
        buildAcceptedRoutesSnapshot(...refs.map((ref, index) => buildPlacedRoute(ref, ruleLists[index] ?? []))),
      ),
    ...(defaults ? { onWrite: withGatewayRouteDefaults } : {}),
  };
};

const sharedRules = [
  {
    ...buildPathMatch('/'),
    name: 'main',
    backendRefs: [
      { name: 'search', port: 80, weight: 3 },
      { name: 'checkout', port: 80, weight: 7, filters: [headerFilter] },
    ],
  },
  redirect,
  {
    ...buildPathMatch('/admin'),
    backendRefs: [
      { name: 'checkout', port: 80 },
      { name: 'checkout', port: 8080 },
    ],
  },
  {
    ...buildPathMatch('/uneven'),
    backendRefs: [
      { name: 'checkout', port: 80, weight: 2 },
      { name: 'checkout', port: 8080, weight: 5 },
    ],
  },
];

for (const hasCrdDefaults of [false, true]) {
  defineRouterConformanceTests({
    ...buildFixture(
      'one HTTPRoute with one backend',
      [{ ref: buildHttpRouteRef(), rules: [{ backendRefs: [{ name: 'checkout', port: 80 }] }] }],
      hasCrdDefaults,
    ),
    oneBackend: httpRouteSettings,
  });
  defineRouterConformanceTests(
    buildFixture(
      'one HTTPRoute with other backends, ports and filters',
      [{ ref: buildHttpRouteRef(), rules: sharedRules }],
      hasCrdDefaults,
    ),
  );
}
defineRouterConformanceTests({
  ...buildFixture(
    'an HTTPRoute and a GRPCRoute',
    [
      { ref: buildHttpRouteRef(), rules: sharedRules },
      {
        ref: buildGrpcRouteRef('checkout-grpc'),
        rules: [
          { matches: [{ method: { service: 'shop.Checkout' } }], backendRefs: [{ name: 'checkout', port: 9000 }] },
        ],
      },
    ],
    true,
  ),
});
defineRouterConformanceTests({
  ...buildFixture(
    'a TLSRoute with another backend',
    [
      {
        ref: { ...buildHttpRouteRef(), kind: 'TLSRoute', plural: 'tlsroutes' },
        rules: [
          {
            backendRefs: [
              { name: 'search', port: 443, weight: 1 },
              { name: 'checkout', port: 443 },
            ],
          },
        ],
      },
    ],
    true,
  ),
  broken: [],
});
defineRouterConformanceTests({
  ...buildFixture(
    'a TCPRoute of an older version',
    [
      {
        ref: {
          ...buildHttpRouteRef(),
          apiVersion: 'gateway.networking.k8s.io/v1alpha2',
          kind: 'TCPRoute',
          plural: 'tcproutes',
        },
        rules: [{ backendRefs: [{ name: 'checkout', port: 5432 }] }],
      },
    ],
    false,
  ),
  broken: [],
});
defineRouterConformanceTests({
  ...buildFixture(
    "an HTTPRoute in Linkerd's API group",
    [{ ref: { ...buildHttpRouteRef(), apiVersion: 'policy.linkerd.io/v1beta3' }, rules: sharedRules }],
    false,
  ),
  broken: [],
});

const traefikFixture = buildFixture('an HTTPRoute', [{ ref: buildHttpRouteRef(), rules: sharedRules }], true);
const istioSnapshotJson = JSON.stringify([...traefikFixture.world]).replaceAll('traefik.io/', 'istio.io/');
describe('traffic mirroring on an HTTPRoute served by Istio', () =>
  defineRouterMirrorTests({ ...traefikFixture, world: new Map(JSON.parse(istioSnapshotJson)) }));
