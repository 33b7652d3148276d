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

const sum = (entries: readonly { weight: number }[]): number => entries.reduce((all, { weight }) => all + weight, 0);
const ofName = (entries: ReturnType<typeof entriesOf>, name: string) =>
  entries.filter(({ destination }) => nameOf(destination) === name);
const isSame = (one: UnknownRecord, other: UnknownRecord): boolean =>
  asRecord(one['kube'])['port'] === asRecord(other['kube'])['port'];

/** Without our entries: each destination with its part of the route. One alone and a list of one mean the same. */
const foreign = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const routes = routesOf(object).map((route) => {
    const entries = entriesOf(route);
    const { multi: _multi, single: _single, ...action } = asRecord(route['routeAction']);
    const parts = entries
      .filter(({ destination }) => nameOf(destination) !== 'checkout-canary')
      .map(({ destination, weight, more }) => {
        const copies = ofName(entries, 'checkout-canary').filter((one) => isSame(one.destination, destination));
        const own = nameOf(destination) === 'checkout' ? weight + sum(copies) : weight;
        return { destination, more, part: own / (sum(entries) || 1) };
      });
    return { ...route, routeAction: action, parts };
  });
  return { ...withRoutes(object, routes), metadata, status: null };
};

const stableArbitrary = fc.constantFrom(kube('checkout'), kube('checkout', 8080), upstream('checkout'));
const foreignArbitrary = fc
  .tuple(
    fc.constantFrom(kube('search'), upstream('legacy'), { consul: { serviceName: 'old' } }),
    fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined }),
  )
  .map(([destination, weight]) => weighted(destination, weight));
const routeArbitrary = fc.oneof(
  stableArbitrary.map((destination) => single(destination)),
  fc
    .tuple(fc.array(foreignArbitrary, { maxLength: 2 }), stableArbitrary, fc.integer({ min: 1, max: 1000 }))
    .map(([others, destination, weight]) => multi([...others, weighted(destination, weight)], '/many')),
);
const redirect = { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example' } };

const one = (routes: unknown, state: unknown = 'Accepted', reason?: string): World =>
  worldOf([{ ref: routeTable, object: withStatus(routeOf(routes), state, reason) }]);

const broken: RouterFixture['broken'] = [
  wrong('a route that does not exist', worldOf([]), 'route-missing', /RouteTable shop\/checkout/),
  wrong('a route that leads elsewhere', one([single(kube('search'))]), 'route-no-stable-backend', /Service checkout/),
  wrong('routes that are no list', one({}), 'route-unreadable', /spec\.routes is/),
  wrong(
    'destinations that are no list',
    one([multi('x')]),
    'route-unreadable',
    /spec\.routes\[0\]\.routeAction\.multi\.destinations/,
  ),
  wrong(
    'a destination of the Service without a weight',
    one([multi([weighted(kube('search'), 1), weighted(kube('checkout'))])]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a route that Gloo rejects',
    one([single(kube('checkout'))], 'Rejected', 'bad matcher'),
    'route-not-accepted',
    /RouteTable shop\/checkout.*matcher/,
  ),
  wrong('a route that Gloo rejects, in numbers', one([single(kube('checkout'))], 2), 'route-not-accepted', /rejected/),
  wrong(
    'a route that Gloo warns of',
    one([single(kube('checkout'))], 'Warning', 'no virtual service'),
    'route-not-accepted',
    /RouteTable shop\/checkout.*virtual/,
  ),
  wrong(
    'a route that delegates',
    one([{ matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'b', namespace: 'shop' } } }]),
    'gloo-indirect-destination',
    /spec\.routes\[0\].*RouteTable/,
  ),
  wrong(
    'a route to an UpstreamGroup',
    one([{ routeAction: { upstreamGroup: { name: 'g', namespace: 'gloo-system' } } }]),
    'gloo-indirect-destination',
    /UpstreamGroup/,
  ),
  wrong(
    'a route to an Upstream that somebody wrote',
    one([single({ upstream: { name: 'my-upstream', namespace: 'gloo-system' } })]),
    'gloo-indirect-destination',
    /Upstream my-upstream/,
  ),
];

const GLOO = 'github.com/solo-io/gloo at 8d57572';
const ofRoute: Fares = {
  how: 'not touched',
  source: `${GLOO}, projects/gloo/pkg/translator/route_config.go (setAction): options of the route`,
};
/** Of what was written into the Upstream instead, test/unit/rules/policies/gloo-upstreams.test.ts tells. */
const ofService: Fares = {
  how: 'not touched',
  source: `${GLOO}, projects/gloo/pkg/plugins/kubernetes/serviceconverter: annotations of the Service, which the canary's has too`,
};
const oneBackend: OneBackend = {
  authentication: ofRoute,
  rewrites: ofRoute,
  stickiness: {
    how: 'warned of',
    source: `${GLOO}, projects/gloo/pkg/translator/route_config.go (setWeightedClusters): a cluster is drawn for each request`,
    world: one([{ ...single(kube('checkout')), options: { lbHash: { hashPolicies: [{ header: 'x-user' }] } } }]),
    rule: 'route-pod-affinity',
    data: /options\.lbHash/,
  },
  'health checks': ofService,
  'TLS to the pods': ofService,
  'timeouts and buffers': ofRoute,
  retries: ofRoute,
  'rate limits': ofRoute,
  'choice of a pod': ofService,
};

const bySchema = schemaFaults(glooRouteTable, glooVirtualService);

/** Destinations without any weight break the route: projects/gloo/pkg/translator/route_config.go (setWeightedClusters). */
const faultsIn = (object: KubeObject): readonly string[] => [
  ...bySchema(object),
  ...routesOf(object)
    .map(entriesOf)
    .filter((entries) => entries.length > 0 && sum(entries) < 1)
    .map(() => 'the total weight is below 1'),
];

const fixtureOf = (title: string, routes: readonly unknown[], ref: ObjectRef = routeTable): RouterFixture => ({
  title: `gloo, ${title}`,
  router: glooRouter,
  target: targetOf([ref], { router: 'gloo' }),
  written: [ref],
  world: worldWith(routes, ref),
  worlds: fc
    .array(routeArbitrary, { minLength: 1, maxLength: 4 })
    .map((all) => worldWith([redirect, ...all, single(kube('search'))], ref)),
  weights: [10, 50, 500, 1250, 5000, 9990, 10_000],
  faults: faultsIn,
  settle: (world) => world,
  refuse: {
    world: (world) => new Map([...world].map(([key, object]) => [key, withStatus(object, 'Rejected', 'no')])),
    code: 'route-not-accepted',
  },
  splits: (world) =>
    [...world.values()]
      .flatMap(routesOf)
      .map(entriesOf)
      .filter((entries) => ofName(entries, 'checkout').length > 0)
      .map((entries) => ({
        stable: sum(ofName(entries, 'checkout')),
        canary: sum(ofName(entries, 'checkout-canary')),
      })),
  foreign,
  inserts: [
    (object) => withRoutes(object, [single(kube('search')), ...routesOf(object)]),
    (object) =>
      withRoutes(
        object,
        routesOf(object).map((route) => {
          const many = asRecord(asRecord(route['routeAction'])['multi'])['destinations'];
          return many === undefined ? route : { ...route, ...inserted(route, asArray(many)) };
        }),
      ),
  ],
  revert: (_route, start) => start,
  broken: ref === routeTable ? broken : [],
  restores: true,
  testsGeneration: true,
});
const inserted = (route: UnknownRecord, many: readonly unknown[]): UnknownRecord => ({
  routeAction: {
    ...asRecord(route['routeAction']),
    multi: { destinations: [weighted(kube('new'), 0), ...many] },
  },
});

const routes = [
  redirect,
  single(kube('search'), '/search'),
  multi([weighted(kube('legacy'), 20), weighted(kube('checkout'), 80)], '/api'),
  multi([weighted(kube('checkout', 8080), 100)], '/list'),
];
routerConformance({
  ...fixtureOf('a RouteTable with single and weighted destinations', [...routes, single(kube('checkout'))]),
  oneBackend,
});
routerConformance(
  fixtureOf('a VirtualService with discovered Upstreams', [...routes, single(upstream('checkout'))], virtualService),
);
