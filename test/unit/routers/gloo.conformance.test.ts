import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { glooRouter } from '../../../src/routers/gloo.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { glooRouteTable, glooVirtualService } from '../../e2e/schemas/gloo.ts';
import { schemaFaults } from './faults.ts';
import {
  entriesOf,
  kube,
  multi,
  nameOf,
  routeOf,
  routesOf,
  routeTable,
  single,
  upstream,
  virtualService,
  weighted,
  withRoutes,
  withStatus,
  worldWith,
} from './gloo-routes.ts';
import { targetOf } from './routes.ts';

const sumWeights = (entries: readonly { weight: number }[]): number =>
  entries.reduce((total, { weight }) => total + weight, 0);
const filterByService = (entries: ReturnType<typeof entriesOf>, name: string) =>
  entries.filter(({ destination }) => nameOf(destination) === name);
const haveSamePort = (destination: UnknownRecord, other: UnknownRecord): boolean =>
  asRecord(destination['kube'])['port'] === asRecord(other['kube'])['port'];

/**
 * Returns the object with the canary's destinations merged into stable's, and each weight as a share of its route. A
 * single destination compares equal to a list of one.
 */
const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const routes = routesOf(object).map((route) => {
    const entries = entriesOf(route);
    const { multi: _multi, single: _single, ...action } = asRecord(route['routeAction']);
    const parts = entries
      .filter(({ destination }) => nameOf(destination) !== 'checkout-canary')
      .map(({ destination, weight, more }) => {
        const copies = filterByService(entries, 'checkout-canary').filter((canaryEntry) =>
          haveSamePort(canaryEntry.destination, destination),
        );
        const combinedWeight = nameOf(destination) === 'checkout' ? weight + sumWeights(copies) : weight;
        return { destination, more, part: combinedWeight / (sumWeights(entries) || 1) };
      });
    return { ...route, routeAction: action, parts };
  });
  return { ...withRoutes(object, routes), metadata, status: null };
};

const stableArbitrary = fc.constantFrom(kube('checkout'), kube('checkout', 8080), upstream('checkout'));
const otherDestinationArbitrary = fc
  .tuple(
    fc.constantFrom(kube('search'), upstream('legacy'), { consul: { serviceName: 'old' } }),
    fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined }),
  )
  .map(([destination, weight]) => weighted(destination, weight));
const routeArbitrary = fc.oneof(
  stableArbitrary.map((destination) => single(destination)),
  fc
    .tuple(fc.array(otherDestinationArbitrary, { maxLength: 2 }), stableArbitrary, fc.integer({ min: 1, max: 1000 }))
    .map(([others, destination, weight]) => multi([...others, weighted(destination, weight)], '/many')),
);
const redirect = { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example' } };

const buildRouteTableSnapshot = (routes: unknown, state: unknown = 'Accepted', reason?: string): World =>
  worldOf([{ ref: routeTable, object: withStatus(routeOf(routes), state, reason) }]);

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing', /RouteTable shop\/checkout/),
  wrong(
    'a route that leads elsewhere',
    buildRouteTableSnapshot([single(kube('search'))]),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('routes that are no list', buildRouteTableSnapshot({}), 'route-unreadable', /spec\.routes is/),
  wrong(
    'destinations that are no list',
    buildRouteTableSnapshot([multi('x')]),
    'route-unreadable',
    /spec\.routes\[0\]\.routeAction\.multi\.destinations/,
  ),
  wrong(
    'a destination of the Service without a weight',
    buildRouteTableSnapshot([multi([weighted(kube('search'), 1), weighted(kube('checkout'))])]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a route that Gloo rejects',
    buildRouteTableSnapshot([single(kube('checkout'))], 'Rejected', 'bad matcher'),
    'route-not-accepted',
    /RouteTable shop\/checkout.*matcher/,
  ),
  wrong(
    'a route that Gloo rejects, in numbers',
    buildRouteTableSnapshot([single(kube('checkout'))], 2),
    'route-not-accepted',
    /rejected/,
  ),
  wrong(
    'a route that Gloo warns of',
    buildRouteTableSnapshot([single(kube('checkout'))], 'Warning', 'no virtual service'),
    'route-not-accepted',
    /RouteTable shop\/checkout.*virtual/,
  ),
  wrong(
    'a route that delegates',
    buildRouteTableSnapshot([
      { matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'b', namespace: 'shop' } } },
    ]),
    'gloo-indirect-destination',
    /spec\.routes\[0\].*RouteTable/,
  ),
  wrong(
    'a route to an UpstreamGroup',
    buildRouteTableSnapshot([{ routeAction: { upstreamGroup: { name: 'g', namespace: 'gloo-system' } } }]),
    'gloo-indirect-destination',
    /UpstreamGroup/,
  ),
  wrong(
    'a route to an Upstream that somebody wrote',
    buildRouteTableSnapshot([single({ upstream: { name: 'my-upstream', namespace: 'gloo-system' } })]),
    'gloo-indirect-destination',
    /Upstream my-upstream/,
  ),
];

const GLOO_SOURCE = 'github.com/solo-io/gloo at 8d57572';
const routeLevelSetting: Fares = {
  how: 'not touched',
  source: `${GLOO_SOURCE}, projects/gloo/pkg/translator/route_config.go (setAction): options of the route`,
};
/** Settings on the Upstream instead of the Service are covered by test/unit/rules/policies/gloo-upstreams.test.ts. */
const serviceAnnotationSetting: Fares = {
  how: 'not touched',
  source: `${GLOO_SOURCE}, projects/gloo/pkg/plugins/kubernetes/serviceconverter: annotations of the Service, which the canary's has too`,
};
const oneBackend: OneBackend = {
  authentication: routeLevelSetting,
  rewrites: routeLevelSetting,
  stickiness: {
    how: 'warned of',
    source: `${GLOO_SOURCE}, projects/gloo/pkg/translator/route_config.go (setWeightedClusters): a cluster is drawn for each request`,
    world: buildRouteTableSnapshot([
      { ...single(kube('checkout')), options: { lbHash: { hashPolicies: [{ header: 'x-user' }] } } },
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

const listSchemaErrors = schemaFaults(glooRouteTable, glooVirtualService);

/**
 * Gloo also rejects a route whose destinations all lack a weight: projects/gloo/pkg/translator/route_config.go
 * (setWeightedClusters).
 */
const listControllerErrors = (object: KubeObject): readonly string[] => [
  ...listSchemaErrors(object),
  ...routesOf(object)
    .map(entriesOf)
    .filter((entries) => entries.length > 0 && sumWeights(entries) < 1)
    .map(() => 'the total weight is below 1'),
];

const buildFixture = (title: string, routes: readonly unknown[], ref: ObjectRef = routeTable): RouterFixture => ({
  title: `gloo, ${title}`,
  router: glooRouter,
  target: targetOf([ref], { router: 'gloo' }),
  written: [ref],
  world: worldWith(routes, ref),
  worlds: fc
    .array(routeArbitrary, { minLength: 1, maxLength: 4 })
    .map((randomRoutes) => worldWith([redirect, ...randomRoutes, single(kube('search'))], ref)),
  weights: [10, 50, 500, 1250, 5000, 9990, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: {
    world: (snapshot) => new Map([...snapshot].map(([key, object]) => [key, withStatus(object, 'Rejected', 'no')])),
    code: 'route-not-accepted',
  },
  splits: (snapshot) =>
    [...snapshot.values()]
      .flatMap(routesOf)
      .map(entriesOf)
      .filter((entries) => filterByService(entries, 'checkout').length > 0)
      .map((entries) => ({
        stable: sumWeights(filterByService(entries, 'checkout')),
        canary: sumWeights(filterByService(entries, 'checkout-canary')),
      })),
  foreign: readUnownedFields,
  inserts: [
    (object) => withRoutes(object, [single(kube('search')), ...routesOf(object)]),
    (object) =>
      withRoutes(
        object,
        routesOf(object).map((route) => {
          const destinations = asRecord(asRecord(route['routeAction'])['multi'])['destinations'];
          return destinations === undefined
            ? route
            : { ...route, ...buildActionWithIdleDestination(route, asArray(destinations)) };
        }),
      ),
  ],
  revert: (_route, start) => start,
  broken: ref === routeTable ? invalidRouteCases : [],
  restores: true,
  testsGeneration: true,
});
const buildActionWithIdleDestination = (route: UnknownRecord, destinations: readonly unknown[]): UnknownRecord => ({
  routeAction: {
    ...asRecord(route['routeAction']),
    multi: { destinations: [weighted(kube('new'), 0), ...destinations] },
  },
});

const commonRoutes = [
  redirect,
  single(kube('search'), '/search'),
  multi([weighted(kube('legacy'), 20), weighted(kube('checkout'), 80)], '/api'),
  multi([weighted(kube('checkout', 8080), 100)], '/list'),
];
routerConformance({
  ...buildFixture('a RouteTable with single and weighted destinations', [...commonRoutes, single(kube('checkout'))]),
  oneBackend,
});
routerConformance(
  buildFixture(
    'a VirtualService with discovered Upstreams',
    [...commonRoutes, single(upstream('checkout'))],
    virtualService,
  ),
);
