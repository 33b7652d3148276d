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

const PROXY_REF: ObjectRef = {
  apiVersion: 'projectcontour.io/v1',
  kind: 'HTTPProxy',
  plural: 'httpproxies',
  namespace: 'shop',
  name: 'checkout',
};

const getServices = (route: unknown): readonly unknown[] => asArray(asRecord(route)['services']);
const isMirror = (entry: unknown): boolean => asRecord(entry)['mirror'] === true;
const getSpec = (object: KubeObject) => asRecord(object['spec']);
const getRoutes = (object: KubeObject) => asArray(getSpec(object)['routes']);
const listRoutesAndTcpProxy = (object: KubeObject): readonly unknown[] => {
  const { tcpproxy } = getSpec(object);
  return [...getRoutes(object), ...(tcpproxy === undefined ? [] : [tcpproxy])];
};

/** Reads the backends of a route, except mirrors. If none has a weight above 0, Contour splits traffic evenly. */
const readWeightedBackends = (services: readonly unknown[]): readonly Item[] => {
  const items = services
    .filter((entry) => !isMirror(entry))
    .map((entry): Item => {
      const { name, weight, ...rest } = asRecord(entry);
      return { name: String(name), weight: Number(weight ?? 0), rest, pair: String(rest['port']) };
    });
  return items.every(({ weight }) => weight === 0) ? items.map((item) => ({ ...item, weight: 1 })) : items;
};
const withOnlyMirrors = (route: unknown) => ({ ...asRecord(route), services: getServices(route).filter(isMirror) });
const backendReader: Reading = {
  kind: 'HTTPProxy',
  lists: (object) => listRoutesAndTcpProxy(object).map((route) => readWeightedBackends(getServices(route))),
  blank: (object) => {
    const { tcpproxy } = getSpec(object);
    const tcp = tcpproxy === undefined ? {} : { tcpproxy: withOnlyMirrors(tcpproxy) };
    return withSpec(object, { routes: getRoutes(object).map(withOnlyMirrors), ...tcp });
  },
};

const withValidStatus = (object: KubeObject, changes: object = {}): KubeObject => ({
  ...object,
  status: {
    currentStatus: 'valid',
    conditions: [
      { type: 'Valid', status: 'True', reason: 'Valid', observedGeneration: object.metadata.generation, ...changes },
    ],
  },
});
const buildHttpProxy = (routes: unknown, changes: object = {}): KubeObject =>
  objectFor(PROXY_REF, { virtualhost: { fqdn: 'shop.example' }, routes, ...changes });
const buildProxiesSnapshot = worldWith('httpproxies');
const buildAcceptedSnapshot = (routes: unknown, changes: object = {}): World =>
  buildProxiesSnapshot(withValidStatus(buildHttpProxy(routes, changes)));
const buildServiceEntry = (name: string, weight?: number, port = 80) => ({
  name,
  port,
  ...(weight === undefined ? {} : { weight }),
});
const mirror = { name: 'shadow', port: 80, mirror: true, weight: 20 };

const otherServiceArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy'), fc.constantFrom(80, 81), fc.integer({ min: 0, max: 1000 }))
  .map(([name, port, weight]) => buildServiceEntry(name, weight, port));
const headers = { requestHeadersPolicy: { set: [{ name: 'x-team', value: 'shop' }] } };
const weightedArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 8080]),
    fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 2, maxLength: 2 }),
    fc.array(otherServiceArbitrary, { maxLength: 3 }),
    fc.nat({ max: 3 }),
    fc.boolean(),
  )
  .map(([ports, weights, foreign, stableIndex, mirrored]) => [
    ...foreign.slice(0, stableIndex),
    ...ports.map((port, index) => ({ ...buildServiceEntry('checkout', weights[index], port), ...headers })),
    ...(mirrored ? [mirror] : []),
    ...foreign.slice(stableIndex),
  ]);
/** Generates services with no weight above 0, among which Contour splits traffic evenly. */
const unweightedArbitrary = fc
  .tuple(
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'old'), { maxLength: 3 }),
    fc.constantFrom(undefined, 0),
    fc.boolean(),
  )
  .map(([names, weight, mirrored]) => [
    ...names.map((name) => buildServiceEntry(name, weight)),
    ...(mirrored ? [mirror] : []),
    buildServiceEntry('checkout', weight),
  ]);
const redirect = { conditions: [{ prefix: '/old' }], requestRedirectPolicy: { hostname: 'new.example' } };
const routesArbitrary = fc
  .array(fc.oneof(weightedArbitrary, unweightedArbitrary), { minLength: 1, maxLength: 3 })
  .map((lists) => [redirect, ...lists.map((services, index) => ({ conditions: [{ prefix: `/${index}` }], services }))]);

const invalidRouteCases: RouterFixture['broken'] = [
  wrong('a proxy that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'a proxy that leads elsewhere',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('search')] }]),
    'route-no-stable-backend',
  ),
  wrong(
    'a proxy that includes the one that leads there',
    buildAcceptedSnapshot([], { includes: [{ name: 'checkout-routes', namespace: 'shop' }] }),
    'route-delegates',
  ),
  wrong('a proxy whose routes are no list', buildAcceptedSnapshot('x'), 'route-unreadable', /spec\.routes is/),
  wrong(
    'a route whose services are no list',
    buildAcceptedSnapshot([{ services: {} }]),
    'route-unreadable',
    /spec\.routes\[0\]\.services/,
  ),
  wrong(
    'a weight that is no whole number',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('checkout', 0.5)] }]),
    'route-unreadable',
    /integer/,
  ),
  wrong(
    'a proxy whose stable Service has no weight beside one that has',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('checkout'), buildServiceEntry('b', 1)] }]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a proxy that names the canary already',
    buildAcceptedSnapshot([
      { services: [buildServiceEntry('checkout', 90), buildServiceEntry('checkout-canary', 10)] },
    ]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'a proxy that Contour refuses',
    buildProxiesSnapshot(
      withValidStatus(buildHttpProxy([{ services: [buildServiceEntry('checkout')] }]), {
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
    buildProxiesSnapshot(buildHttpProxy([{ services: [buildServiceEntry('checkout')] }])),
    'route-not-accepted',
    /Contour/,
  ),
];

const addedService = buildServiceEntry('new', 0);
const prependService = (object: KubeObject): KubeObject => {
  const { tcpproxy } = getSpec(object);
  const withAddedService = (route: unknown) => ({
    ...asRecord(route),
    services: [addedService, ...getServices(route)],
  });
  return withSpec(object, {
    routes: getRoutes(object).map((route) =>
      isRecord(route) && 'services' in route ? withAddedService(route) : route,
    ),
    ...(tcpproxy === undefined ? {} : { tcpproxy: withAddedService(tcpproxy) }),
  });
};
const prependRoute = (object: KubeObject): KubeObject =>
  withSpec(object, {
    routes: [{ conditions: [{ prefix: '/new' }], services: [buildServiceEntry('search', 2)] }, ...getRoutes(object)],
  });

const CONTOUR_SOURCE = 'github.com/projectcontour/contour at v1.33.8';
/** Describes a setting in a Service's own entry. It is read with %CONTOUR_SERVICE_NAME% expanded, as Contour does. */
const buildPerServiceSetting = (field: string, entryFields: object): Fares => ({
  how: 'with each backend',
  source: `${CONTOUR_SOURCE}, internal/dag/httpproxy_processor.go (computeRoutes)`,
  world: buildAcceptedSnapshot([{ services: [{ ...buildServiceEntry('checkout'), ...entryFields }] }]),
  read: (snapshot, service) => {
    const entries = [...snapshot.values()].flatMap(getRoutes).flatMap(getServices).map(asRecord);
    const value = entries.find(({ name }) => name === service)?.[field];
    return value && JSON.parse(JSON.stringify(value).replaceAll('%CONTOUR_SERVICE_NAME%', service));
  },
});
const routeLevelSetting: Fares = {
  how: 'not touched',
  source: `${CONTOUR_SOURCE}, internal/envoy/v3/route.go (buildRoute, routeRoute): it is the route's`,
};
const clusterSetting: Fares = {
  how: 'not touched',
  source: `${CONTOUR_SOURCE}, internal/dag/httpproxy_processor.go (computeRoutes): the route's, for each of its clusters`,
};
const oneBackend: OneBackend = {
  authentication: routeLevelSetting,
  rewrites: buildPerServiceSetting('requestHeadersPolicy', {
    requestHeadersPolicy: { set: [{ name: 'x-served-by', value: '%CONTOUR_SERVICE_NAME%' }] },
  }),
  stickiness: {
    how: 'warned of',
    source: `${CONTOUR_SOURCE}, internal/envoy/v3/route.go (weightedClusters): a cluster is drawn for each request`,
    world: buildAcceptedSnapshot([
      { services: [buildServiceEntry('checkout')], loadBalancerPolicy: { strategy: 'Cookie' } },
    ]),
    rule: 'route-pod-affinity',
    data: /loadBalancerPolicy/,
  },
  'health checks': clusterSetting,
  'TLS to the pods': buildPerServiceSetting('validation', {
    protocol: 'tls',
    validation: { caSecret: 'ca', subjectName: 'shop' },
  }),
  'timeouts and buffers': routeLevelSetting,
  retries: routeLevelSetting,
  'rate limits': routeLevelSetting,
  'choice of a pod': buildPerServiceSetting('slowStartPolicy', { slowStartPolicy: { window: '10s' } }),
};

const buildFixture = (title: string, routes: readonly unknown[], changes: object = {}): RouterFixture => ({
  title: `contour, ${title}`,
  router: contourRouter,
  target: targetOf([PROXY_REF], { router: 'contour' }),
  written: [PROXY_REF],
  world: buildAcceptedSnapshot(routes, changes),
  worlds: routesArbitrary.map((random) => buildAcceptedSnapshot(random, changes)),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // The weight limits are from github.com/projectcontour/contour 1.33.8, apis/projectcontour/v1/httpproxy.go
  // (Service.Weight).
  faults: (object) =>
    listRoutesAndTcpProxy(object).flatMap((route) =>
      weightFaults(getServices(route), { most: Number.MAX_SAFE_INTEGER }),
    ),
  settle: (snapshot) => mapWorld(snapshot, (object) => withValidStatus(object)),
  refuse: {
    world: (snapshot) => mapWorld(snapshot, (object) => withValidStatus(object, { status: 'False', message: 'no' })),
    code: 'route-not-accepted',
  },
  splits: splitsBy([backendReader]),
  foreign: foreignBy([backendReader]),
  inserts: [prependService, prependRoute],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

routerConformance({ ...buildFixture('one route', [{ services: [buildServiceEntry('checkout')] }]), oneBackend });
routerConformance(
  buildFixture('others, mirrors and routes without a Service', [
    redirect,
    {
      conditions: [{ prefix: '/api' }],
      services: [mirror, buildServiceEntry('legacy', 20), buildServiceEntry('checkout', 80)],
    },
    { conditions: [{ prefix: '/' }], services: [{ ...buildServiceEntry('checkout', 0), ...headers }, mirror] },
  ]),
);
routerConformance(
  buildFixture('no weights anywhere', [
    { services: [buildServiceEntry('search'), buildServiceEntry('checkout'), buildServiceEntry('checkout', 0, 8080)] },
  ]),
);
routerConformance(
  buildFixture('a TCP proxy', [{ services: [buildServiceEntry('search')] }], {
    tcpproxy: { services: [buildServiceEntry('checkout', undefined, 443), buildServiceEntry('legacy', 0, 443)] },
  }),
);
