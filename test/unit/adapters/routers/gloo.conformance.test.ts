import * as fc from 'fast-check';
import { glooRouter } from '../../../../src/adapters/routers/gloo/gloo.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { glooRouteTableCrd, glooVirtualServiceCrd } from '../../../e2e/schemas/gloo.ts';
import { createCrdValidator } from './controller-validation.ts';
import {
  buildGlooObject,
  buildGlooSnapshot,
  buildKubeDestination,
  buildMultiDestinationRoute,
  buildSingleDestinationRoute,
  buildUpstreamDestination,
  buildWeightedDestination,
  getGlooRoutes,
  getGlooServiceName,
  glooRouteTableRef,
  glooVirtualServiceRef,
  readGlooDestinations,
  withGlooRoutes,
  withGlooStatus,
} from './gloo-routes.ts';
import { buildRouterTarget } from './routes.ts';

const sumWeights = (entries: readonly { weight: number }[]): number =>
  entries.reduce((total, { weight }) => total + weight, 0);
const filterByService = (entries: ReturnType<typeof readGlooDestinations>, name: string) =>
  entries.filter(({ destination }) => getGlooServiceName(destination) === name);
const haveSamePort = (destination: UnknownRecord, other: UnknownRecord): boolean =>
  asRecord(destination['kube'])['port'] === asRecord(other['kube'])['port'];

/**
 * Returns the object with the canary's destinations merged into stable's, and each weight as a share of its route. A
 * single destination compares equal to a list of one.
 */
const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const routes = getGlooRoutes(object).map((route) => {
    const entries = readGlooDestinations(route);
    const { multi: _multi, single: _single, ...action } = asRecord(route['routeAction']);
    const parts = entries
      .filter(({ destination }) => getGlooServiceName(destination) !== 'checkout-canary')
      .map(({ destination, weight, more }) => {
        const copies = filterByService(entries, 'checkout-canary').filter((canaryEntry) =>
          haveSamePort(canaryEntry.destination, destination),
        );
        const combinedWeight = getGlooServiceName(destination) === 'checkout' ? weight + sumWeights(copies) : weight;
        return { destination, more, part: combinedWeight / (sumWeights(entries) || 1) };
      });
    return { ...route, routeAction: action, parts };
  });
  return { ...withGlooRoutes(object, routes), metadata, status: null };
};

const stableArbitrary = fc.constantFrom(
  buildKubeDestination('checkout'),
  buildKubeDestination('checkout', 8080),
  buildUpstreamDestination('checkout'),
);
const otherDestinationArbitrary = fc
  .tuple(
    fc.constantFrom(buildKubeDestination('search'), buildUpstreamDestination('legacy'), {
      consul: { serviceName: 'old' },
    }),
    fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined }),
  )
  .map(([destination, weight]) => buildWeightedDestination(destination, weight));
const routeArbitrary = fc.oneof(
  stableArbitrary.map((destination) => buildSingleDestinationRoute(destination)),
  fc
    .tuple(fc.array(otherDestinationArbitrary, { maxLength: 2 }), stableArbitrary, fc.integer({ min: 1, max: 1000 }))
    .map(([others, destination, weight]) =>
      buildMultiDestinationRoute([...others, buildWeightedDestination(destination, weight)], '/many'),
    ),
);
const redirect = { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example' } };

const buildRouteTableSnapshot = (routes: unknown, state: unknown = 'Accepted', reason?: string): ClusterSnapshot =>
  createClusterSnapshot([{ ref: glooRouteTableRef, object: withGlooStatus(buildGlooObject(routes), state, reason) }]);

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase(
    'a route that does not exist',
    createClusterSnapshot([]),
    'route-missing',
    /RouteTable shop\/checkout/,
  ),
  buildInvalidRouteCase(
    'a route that routes to another Service',
    buildRouteTableSnapshot([buildSingleDestinationRoute(buildKubeDestination('search'))]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'routes that are not a list',
    buildRouteTableSnapshot({}),
    'route-unreadable',
    /spec\.routes is/,
  ),
  buildInvalidRouteCase(
    'destinations that are not a list',
    buildRouteTableSnapshot([buildMultiDestinationRoute('x')]),
    'route-unreadable',
    /spec\.routes\[0\]\.routeAction\.multi\.destinations/,
  ),
  buildInvalidRouteCase(
    'a destination of the Service without a weight',
    buildRouteTableSnapshot([
      buildMultiDestinationRoute([
        buildWeightedDestination(buildKubeDestination('search'), 1),
        buildWeightedDestination(buildKubeDestination('checkout')),
      ]),
    ]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a route that Gloo rejects',
    buildRouteTableSnapshot([buildSingleDestinationRoute(buildKubeDestination('checkout'))], 'Rejected', 'bad matcher'),
    'route-not-accepted',
    /RouteTable shop\/checkout.*matcher/,
  ),
  buildInvalidRouteCase(
    'a route that Gloo rejects with a numeric state',
    buildRouteTableSnapshot([buildSingleDestinationRoute(buildKubeDestination('checkout'))], 2),
    'route-not-accepted',
    /rejected/,
  ),
  buildInvalidRouteCase(
    'a route with a Gloo warning',
    buildRouteTableSnapshot(
      [buildSingleDestinationRoute(buildKubeDestination('checkout'))],
      'Warning',
      'no virtual service',
    ),
    'route-not-accepted',
    /RouteTable shop\/checkout.*virtual/,
  ),
  buildInvalidRouteCase(
    'a route that delegates',
    buildRouteTableSnapshot([
      { matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'b', namespace: 'shop' } } },
    ]),
    'gloo-indirect-destination',
    /spec\.routes\[0\].*RouteTable/,
  ),
  buildInvalidRouteCase(
    'a route to an UpstreamGroup',
    buildRouteTableSnapshot([{ routeAction: { upstreamGroup: { name: 'g', namespace: 'gloo-system' } } }]),
    'gloo-indirect-destination',
    /UpstreamGroup/,
  ),
  buildInvalidRouteCase(
    'a route to a manually defined Upstream',
    buildRouteTableSnapshot([
      buildSingleDestinationRoute({ upstream: { name: 'my-upstream', namespace: 'gloo-system' } }),
    ]),
    'gloo-indirect-destination',
    /Upstream my-upstream/,
  ),
];

const GLOO_SOURCE = 'github.com/solo-io/gloo at 8d57572';
const routeLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${GLOO_SOURCE}, projects/gloo/pkg/translator/route_config.go (setAction): options of the route`,
};
/** Settings on the Upstream instead of the Service are covered by test/unit/preflight/rules/policies/gloo-upstreams.test.ts. */
const serviceAnnotationSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${GLOO_SOURCE}, projects/gloo/pkg/plugins/kubernetes/serviceconverter: annotations of the Service, which the canary's has too`,
};
const oneBackend: SecondBackendEffects = {
  authentication: routeLevelSetting,
  rewrites: routeLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${GLOO_SOURCE}, projects/gloo/pkg/translator/route_config.go (setWeightedClusters): a cluster is drawn for each request`,
    world: buildRouteTableSnapshot([
      {
        ...buildSingleDestinationRoute(buildKubeDestination('checkout')),
        options: { lbHash: { hashPolicies: [{ header: 'x-user' }] } },
      },
    ]),
    rule: 'route-pod-affinity',
    data: /options\.lbHash/,
  },
  'health checks': serviceAnnotationSetting,
  'TLS to the pods': serviceAnnotationSetting,
  'timeouts and buffers': routeLevelSetting,
  retries: routeLevelSetting,
  'rate limits': routeLevelSetting,
  'choice of a pod': serviceAnnotationSetting,
};

const listSchemaErrors = createCrdValidator(glooRouteTableCrd, glooVirtualServiceCrd);

/**
 * Gloo also rejects a route whose destinations all lack a weight: projects/gloo/pkg/translator/route_config.go
 * (setWeightedClusters).
 */
const listControllerErrors = (object: KubeObject): readonly string[] => [
  ...listSchemaErrors(object),
  ...getGlooRoutes(object)
    .map(readGlooDestinations)
    .filter((entries) => entries.length > 0 && sumWeights(entries) < 1)
    .map(() => 'the total weight is below 1'),
];

const buildFixture = (
  title: string,
  routes: readonly unknown[],
  ref: ObjectRef = glooRouteTableRef,
): RouterFixture => ({
  title: `gloo, ${title}`,
  router: glooRouter,
  target: buildRouterTarget([ref], { router: 'gloo' }),
  written: [ref],
  world: buildGlooSnapshot(routes, ref),
  worlds: fc
    .array(routeArbitrary, { minLength: 1, maxLength: 4 })
    .map((randomRoutes) =>
      buildGlooSnapshot([redirect, ...randomRoutes, buildSingleDestinationRoute(buildKubeDestination('search'))], ref),
    ),
  weights: [10, 50, 500, 1250, 5000, 9990, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => new Map([...snapshot].map(([key, object]) => [key, withGlooStatus(object, 'Rejected', 'no')])),
    code: 'route-not-accepted',
  },
  splits: (snapshot) =>
    [...snapshot.values()]
      .flatMap(getGlooRoutes)
      .map(readGlooDestinations)
      .filter((entries) => filterByService(entries, 'checkout').length > 0)
      .map((entries) => ({
        stable: sumWeights(filterByService(entries, 'checkout')),
        canary: sumWeights(filterByService(entries, 'checkout-canary')),
      })),
  foreign: readUnownedFields,
  inserts: [
    (object) =>
      withGlooRoutes(object, [buildSingleDestinationRoute(buildKubeDestination('search')), ...getGlooRoutes(object)]),
    (object) =>
      withGlooRoutes(
        object,
        getGlooRoutes(object).map((route) => {
          const destinations = asRecord(asRecord(route['routeAction'])['multi'])['destinations'];
          return destinations === undefined
            ? route
            : { ...route, ...buildActionWithIdleDestination(route, asArray(destinations)) };
        }),
      ),
  ],
  revert: (_route, start) => start,
  broken: ref === glooRouteTableRef ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});
const buildActionWithIdleDestination = (route: UnknownRecord, destinations: readonly unknown[]): UnknownRecord => ({
  routeAction: {
    ...asRecord(route['routeAction']),
    multi: { destinations: [buildWeightedDestination(buildKubeDestination('new'), 0), ...destinations] },
  },
});

const commonRoutes = [
  redirect,
  buildSingleDestinationRoute(buildKubeDestination('search'), '/search'),
  buildMultiDestinationRoute(
    [
      buildWeightedDestination(buildKubeDestination('legacy'), 20),
      buildWeightedDestination(buildKubeDestination('checkout'), 80),
    ],
    '/api',
  ),
  buildMultiDestinationRoute([buildWeightedDestination(buildKubeDestination('checkout', 8080), 100)], '/list'),
];
defineRouterConformanceTests({
  ...buildFixture('a RouteTable with single and weighted destinations', [
    ...commonRoutes,
    buildSingleDestinationRoute(buildKubeDestination('checkout')),
  ]),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture(
    'a VirtualService with discovered Upstreams',
    [...commonRoutes, buildSingleDestinationRoute(buildUpstreamDestination('checkout'))],
    glooVirtualServiceRef,
  ),
);
