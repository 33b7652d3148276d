import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { contourRouter } from '../../../src/routers/contour.ts';
import { asArray, asRecord, isRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { foreignBy, type Item, mapWorld, objectFor, type Reading, splitsBy, withSpec, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const REF: ObjectRef = {
  apiVersion: 'projectcontour.io/v1',
  kind: 'HTTPProxy',
  plural: 'httpproxies',
  namespace: 'shop',
  name: 'checkout',
};

const servicesOf = (place: unknown): readonly unknown[] => asArray(asRecord(place)['services']);
const isMirror = (entry: unknown): boolean => asRecord(entry)['mirror'] === true;
const specOf = (object: KubeObject) => asRecord(object['spec']);
const routesOf = (object: KubeObject) => asArray(specOf(object)['routes']);
const placesOf = (object: KubeObject): readonly unknown[] => {
  const { tcpproxy } = specOf(object);
  return [...routesOf(object), ...(tcpproxy === undefined ? [] : [tcpproxy])];
};

/** Where nobody has a weight, all get the same. */
const itemsOf = (services: readonly unknown[]): readonly Item[] => {
  const items = services
    .filter((entry) => !isMirror(entry))
    .map((entry): Item => {
      const { name, weight, ...rest } = asRecord(entry);
      return { name: String(name), weight: Number(weight ?? 0), rest, pair: String(rest['port']) };
    });
  return items.every(({ weight }) => weight === 0) ? items.map((item) => ({ ...item, weight: 1 })) : items;
};
const blankPlace = (place: unknown) => ({ ...asRecord(place), services: servicesOf(place).filter(isMirror) });
const reading: Reading = {
  kind: 'HTTPProxy',
  lists: (object) => placesOf(object).map((place) => itemsOf(servicesOf(place))),
  blank: (object) => {
    const { tcpproxy } = specOf(object);
    const tcp = tcpproxy === undefined ? {} : { tcpproxy: blankPlace(tcpproxy) };
    return withSpec(object, { routes: routesOf(object).map(blankPlace), ...tcp });
  },
};

const stated = (object: KubeObject, changes: object = {}): KubeObject => ({
  ...object,
  status: {
    currentStatus: 'valid',
    conditions: [
      { type: 'Valid', status: 'True', reason: 'Valid', observedGeneration: object.metadata.generation, ...changes },
    ],
  },
});
const proxy = (routes: unknown, changes: object = {}): KubeObject =>
  objectFor(REF, { virtualhost: { fqdn: 'shop.example' }, routes, ...changes });
const worldOfProxies = worldWith('httpproxies');
const valid = (routes: unknown, changes: object = {}): World => worldOfProxies(stated(proxy(routes, changes)));
const entry = (name: string, weight?: number, port = 80) => ({
  name,
  port,
  ...(weight === undefined ? {} : { weight }),
});
const mirror = { name: 'shadow', port: 80, mirror: true, weight: 20 };

const foreignArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy'), fc.constantFrom(80, 81), fc.integer({ min: 0, max: 1000 }))
  .map(([name, port, weight]) => entry(name, weight, port));
const headers = { requestHeadersPolicy: { set: [{ name: 'x-team', value: 'shop' }] } };
const weightedArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 8080]),
    fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 2, maxLength: 2 }),
    fc.array(foreignArbitrary, { maxLength: 3 }),
    fc.nat({ max: 3 }),
    fc.boolean(),
  )
  .map(([ports, sizes, foreign, at, mirrored]) => [
    ...foreign.slice(0, at),
    ...ports.map((port, index) => ({ ...entry('checkout', sizes[index], port), ...headers })),
    ...(mirrored ? [mirror] : []),
    ...foreign.slice(at),
  ]);
/** Without any weight above 0: all get the same. */
const evenArbitrary = fc
  .tuple(
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'old'), { maxLength: 3 }),
    fc.constantFrom(undefined, 0),
    fc.boolean(),
  )
  .map(([names, weight, mirrored]) => [
    ...names.map((name) => entry(name, weight)),
    ...(mirrored ? [mirror] : []),
    entry('checkout', weight),
  ]);
const redirect = { conditions: [{ prefix: '/old' }], requestRedirectPolicy: { hostname: 'new.example' } };
const routesArbitrary = fc
  .array(fc.oneof(weightedArbitrary, evenArbitrary), { minLength: 1, maxLength: 3 })
  .map((lists) => [redirect, ...lists.map((services, index) => ({ conditions: [{ prefix: `/${index}` }], services }))]);

const broken: RouterFixture['broken'] = [
  wrong('a proxy that does not exist', worldOf([]), 'route-missing'),
  wrong('a proxy that leads elsewhere', valid([{ services: [entry('search')] }]), 'route-no-stable-backend'),
  wrong(
    'a proxy that includes the one that leads there',
    valid([], { includes: [{ name: 'checkout-routes', namespace: 'shop' }] }),
    'route-delegates',
  ),
  wrong('a proxy whose routes are no list', valid('x'), 'route-unreadable', /spec\.routes is/),
  wrong(
    'a route whose services are no list',
    valid([{ services: {} }]),
    'route-unreadable',
    /spec\.routes\[0\]\.services/,
  ),
  wrong(
    'a weight that is no whole number',
    valid([{ services: [entry('checkout', 0.5)] }]),
    'route-unreadable',
    /integer/,
  ),
  wrong(
    'a proxy whose stable Service has no weight beside one that has',
    valid([{ services: [entry('checkout'), entry('b', 1)] }]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a proxy that names the canary already',
    valid([{ services: [entry('checkout', 90), entry('checkout-canary', 10)] }]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a proxy that Contour refuses',
    worldOfProxies(
      stated(proxy([{ services: [entry('checkout')] }]), {
        status: 'False',
        message: 'At least one error present',
        errors: [{ type: 'RouteError', reason: 'X', message: 'something is wrong' }],
      }),
    ),
    'route-not-accepted',
    /something/,
  ),
  wrong(
    'a proxy that Contour has not seen',
    worldOfProxies(proxy([{ services: [entry('checkout')] }])),
    'route-not-accepted',
    /Contour/,
  ),
];

const added = entry('new', 0);
const insertEntry = (object: KubeObject): KubeObject => {
  const { tcpproxy } = specOf(object);
  const withFirst = (place: unknown) => ({ ...asRecord(place), services: [added, ...servicesOf(place)] });
  return withSpec(object, {
    routes: routesOf(object).map((route) => (isRecord(route) && 'services' in route ? withFirst(route) : route)),
    ...(tcpproxy === undefined ? {} : { tcpproxy: withFirst(tcpproxy) }),
  });
};
const insertRoute = (object: KubeObject): KubeObject =>
  withSpec(object, {
    routes: [{ conditions: [{ prefix: '/new' }], services: [entry('search', 2)] }, ...routesOf(object)],
  });

const CONTOUR = 'github.com/projectcontour/contour at v1.33.8';
/** A field of the Service's own entry, with what Contour puts into it. */
const ownField = (field: string, entryFields: object): Fares => ({
  how: 'with each backend',
  source: `${CONTOUR}, internal/dag/httpproxy_processor.go (computeRoutes)`,
  world: valid([{ services: [{ ...entry('checkout'), ...entryFields }] }]),
  read: (world, service) => {
    const entries = [...world.values()].flatMap(routesOf).flatMap(servicesOf).map(asRecord);
    const own = entries.find(({ name }) => name === service)?.[field];
    return own && JSON.parse(JSON.stringify(own).replaceAll('%CONTOUR_SERVICE_NAME%', service));
  },
});
const ofRoute: Fares = {
  how: 'not touched',
  source: `${CONTOUR}, internal/envoy/v3/route.go (buildRoute, routeRoute): it is the route's`,
};
const ofClusters: Fares = {
  how: 'not touched',
  source: `${CONTOUR}, internal/dag/httpproxy_processor.go (computeRoutes): the route's, for each of its clusters`,
};
const oneBackend: OneBackend = {
  authentication: ofRoute,
  rewrites: ownField('requestHeadersPolicy', {
    requestHeadersPolicy: { set: [{ name: 'x-served-by', value: '%CONTOUR_SERVICE_NAME%' }] },
  }),
  stickiness: {
    how: 'warned of',
    source: `${CONTOUR}, internal/envoy/v3/route.go (weightedClusters): a cluster is drawn for each request`,
    world: valid([{ services: [entry('checkout')], loadBalancerPolicy: { strategy: 'Cookie' } }]),
    rule: 'route-pod-affinity',
    data: /loadBalancerPolicy/,
  },
  'health checks': ofClusters,
  'TLS to the pods': ownField('validation', { protocol: 'tls', validation: { caSecret: 'ca', subjectName: 'shop' } }),
  'timeouts and buffers': ofRoute,
  retries: ofRoute,
  'rate limits': ofRoute,
  'choice of a pod': ownField('slowStartPolicy', { slowStartPolicy: { window: '10s' } }),
};

const fixtureOf = (title: string, routes: readonly unknown[], changes: object = {}): RouterFixture => ({
  title: `contour, ${title}`,
  router: contourRouter,
  target: targetOf([REF], { router: 'contour' }),
  written: [REF],
  world: valid(routes, changes),
  worlds: routesArbitrary.map((random) => valid(random, changes)),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // github.com/projectcontour/contour 1.33.8, apis/projectcontour/v1/httpproxy.go (Service.Weight).
  faults: (object) =>
    placesOf(object).flatMap((place) => weightFaults(servicesOf(place), { most: Number.MAX_SAFE_INTEGER })),
  settle: (world) => mapWorld(world, (object) => stated(object)),
  refuse: {
    world: (world) => mapWorld(world, (object) => stated(object, { status: 'False', message: 'no' })),
    code: 'route-not-accepted',
  },
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [insertEntry, insertRoute],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...fixtureOf('one route', [{ services: [entry('checkout')] }]), oneBackend });
routerConformance(
  fixtureOf('others, mirrors and routes without a Service', [
    redirect,
    { conditions: [{ prefix: '/api' }], services: [mirror, entry('legacy', 20), entry('checkout', 80)] },
    { conditions: [{ prefix: '/' }], services: [{ ...entry('checkout', 0), ...headers }, mirror] },
  ]),
);
routerConformance(
  fixtureOf('no weights anywhere', [{ services: [entry('search'), entry('checkout'), entry('checkout', 0, 8080)] }]),
);
routerConformance(
  fixtureOf('a TCP proxy', [{ services: [entry('search')] }], {
    tcpproxy: { services: [entry('checkout', undefined, 443), entry('legacy', 0, 443)] },
  }),
);
