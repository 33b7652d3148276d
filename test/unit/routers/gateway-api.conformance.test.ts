import fc from 'fast-check';
import { describe } from 'vitest';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import { mirrorConformance } from '../../conformance/router-mirror.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { httpRouteSettings } from './one-backend.ts';
import {
  accepted,
  backendsOf,
  defaulted,
  foreignOf,
  grpcRoute,
  httpRoute,
  mapRoutes,
  routeOf,
  routesWorld,
  rulesOf,
  splitsOf,
  targetOf,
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
  routeOf(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
const buildSingleRouteSnapshot = (object: KubeObject): World => routesWorld({ ref: httpRoute(), object });

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing', /HTTPRoute shop\/checkout/),
  wrong(
    'a route that leads elsewhere',
    buildSingleRouteSnapshot(routeOf(httpRoute(), [{ backendRefs: [{ name: 'search', port: 80 }] }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a route whose rules are no list',
    buildSingleRouteSnapshot(routeOf(httpRoute(), [], { rules: 'x' })),
    'route-unreadable',
    /spec\.rules is/,
  ),
  wrong(
    'a rule whose backends are no list',
    buildSingleRouteSnapshot(routeOf(httpRoute(), [{ backendRefs: {} }])),
    'route-unreadable',
    /spec\.rules\[0\]\.backendRefs/,
  ),
  wrong(
    'a weight that is no whole number',
    buildSingleRouteSnapshot(routeOf(httpRoute(), [{ backendRefs: [{ name: 'checkout', weight: 1.5 }] }])),
    'route-unreadable',
    /weights/,
  ),
  wrong(
    'a route whose stable Service has weight 0',
    buildSingleRouteSnapshot(
      routeOf(httpRoute(), [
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
  wrong(
    'a route that names the canary already',
    buildSingleRouteSnapshot(
      routeOf(httpRoute(), [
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
  wrong(
    'a rule without a place for one more backend',
    buildSingleRouteSnapshot(
      routeOf(httpRoute(), [
        { backendRefs: [{ name: 'checkout' }, ...Array.from({ length: 15 }, (_, i) => ({ name: `b${i}` }))] },
      ]),
    ),
    'route-too-many-backends',
    /16/,
  ),
  wrong(
    'a rule whose weights would exceed the limit',
    buildSingleRouteSnapshot(
      routeOf(httpRoute(), [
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
  wrong(
    'a route that no gateway accepts',
    worldOf([{ ref: httpRoute(), object: accepted(buildStableOnlyRoute(httpRoute()), { Accepted: 'False' }) }]),
    'route-not-accepted',
    /Gateway infra\/gateway.*HTTPRoute shop\/checkout.*Accepted/,
  ),
  wrong(
    'a route with a backend that is missing',
    worldOf([{ ref: httpRoute(), object: accepted(buildStableOnlyRoute(httpRoute()), { ResolvedRefs: 'False' }) }]),
    'route-not-accepted',
    /backends/,
  ),
  wrong(
    'a route without a status',
    worldOf([{ ref: httpRoute(), object: buildStableOnlyRoute(httpRoute()) }]),
    'route-not-accepted',
    /not reported a status for HTTPRoute shop\/checkout/,
  ),
  wrong(
    'a route without parents',
    buildSingleRouteSnapshot(routeOf(httpRoute(), [{ backendRefs: [{ name: 'checkout' }] }], { parentRefs: [] })),
    'route-not-accepted',
    /parentRefs/,
  ),
  wrong(
    'a route that Argo Rollouts writes',
    mapRoutes(buildSingleRouteSnapshot(buildStableOnlyRoute(httpRoute())), (route) => ({
      ...route,
      metadata: { ...route.metadata, annotations: { 'argo-rollouts.argoproj.io/managed-by-rollouts': 'x' } },
    })),
    'route-owned-by-controller',
    /Argo Rollouts/,
  ),
  wrong(
    'a route that Flagger made',
    mapRoutes(buildSingleRouteSnapshot(buildStableOnlyRoute(httpRoute())), (route) => ({
      ...route,
      metadata: {
        ...route.metadata,
        ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
      },
    })),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
  wrong(
    'a shared rule on a route that another rollout writes',
    mapRoutes(
      buildSingleRouteSnapshot(routeOf(httpRoute(), [{ backendRefs: [{ name: 'checkout' }, { name: 'search' }] }])),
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
    rulesOf(route).map((rule) =>
      rule['backendRefs'] === undefined
        ? rule
        : { ...rule, backendRefs: [{ name: 'new', port: 80, weight: 0 }, ...backendsOf(rule)] },
    ),
  );

const commonFixtureFields = {
  router: gatewayApiRouter,
  weights,
  // The limits are from sigs.k8s.io/gateway-api 1.5.1, apis/v1/shared_types.go (BackendRef.Weight) and
  // httproute_types.go (backendRefs).
  faults: (route: KubeObject) =>
    rulesOf(route).flatMap((rule) => weightFaults(backendsOf(rule), { most: 1_000_000, entries: 16 })),
  settle: (snapshot: World) => mapRoutes(snapshot, (route) => accepted(route)),
  refuse: {
    world: (snapshot: World) => mapRoutes(snapshot, (route) => accepted(route, { Accepted: 'False' })),
    code: 'route-not-accepted' as const,
  },
  splits: splitsOf,
  foreign: foreignOf,
  inserts: [
    prependBackends,
    (route: KubeObject) => withRules(route, [ruleToOtherService, ...rulesOf(route)]),
    (route: KubeObject) =>
      withRules(prependBackends(route), [ruleToStable, ruleToOtherService, ...rulesOf(prependBackends(route))]),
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
    const object = routeOf(ref, rules);
    return { ref, object: defaults ? defaulted(object) : object };
  };
  const refs = objects.map(({ ref }) => ref);
  return {
    ...commonFixtureFields,
    title: `gateway-api, ${title}${defaults ? ', with the defaults of the CRD' : ''}`,
    target: targetOf(refs),
    written: refs,
    world: routesWorld(...objects.map(({ ref, rules }) => buildPlacedRoute(ref, rules))),
    worlds: fc
      .tuple(...refs.map(() => rulesArbitrary))
      .map((ruleLists) => routesWorld(...refs.map((ref, index) => buildPlacedRoute(ref, ruleLists[index] ?? [])))),
    ...(defaults ? { onWrite: defaulted } : {}),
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
  routerConformance({
    ...buildFixture(
      'one HTTPRoute with one backend',
      [{ ref: httpRoute(), rules: [{ backendRefs: [{ name: 'checkout', port: 80 }] }] }],
      hasCrdDefaults,
    ),
    oneBackend: httpRouteSettings,
  });
  routerConformance(
    buildFixture(
      'one HTTPRoute with foreign backends, ports and filters',
      [{ ref: httpRoute(), rules: sharedRules }],
      hasCrdDefaults,
    ),
  );
}
routerConformance({
  ...buildFixture(
    'an HTTPRoute and a GRPCRoute',
    [
      { ref: httpRoute(), rules: sharedRules },
      {
        ref: grpcRoute('checkout-grpc'),
        rules: [
          { matches: [{ method: { service: 'shop.Checkout' } }], backendRefs: [{ name: 'checkout', port: 9000 }] },
        ],
      },
    ],
    true,
  ),
});
routerConformance({
  ...buildFixture(
    'a TLSRoute with a foreign backend',
    [
      {
        ref: { ...httpRoute(), kind: 'TLSRoute', plural: 'tlsroutes' },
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
routerConformance({
  ...buildFixture(
    'a TCPRoute of an older version',
    [
      {
        ref: {
          ...httpRoute(),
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
routerConformance({
  ...buildFixture(
    'an HTTPRoute of the group of Linkerd',
    [{ ref: { ...httpRoute(), apiVersion: 'policy.linkerd.io/v1beta3' }, rules: sharedRules }],
    false,
  ),
  broken: [],
});

const traefikFixture = buildFixture('an HTTPRoute', [{ ref: httpRoute(), rules: sharedRules }], true);
const istioSnapshotJson = JSON.stringify([...traefikFixture.world]).replaceAll('traefik.io/', 'istio.io/');
describe('traffic mirroring on an HTTPRoute served by Istio', () =>
  mirrorConformance({ ...traefikFixture, world: new Map(JSON.parse(istioSnapshotJson)) }));
