import * as fc from 'fast-check';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, isRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  createSnapshotBuilder,
  createSplitReader,
  createUnownedFieldsReader,
  mapSnapshotObjects,
  type WeightedBackend,
  withSpecFields,
} from './weighted-backends.ts';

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
const readWeightedBackends = (services: readonly unknown[]): readonly WeightedBackend[] => {
  const items = services
    .filter((entry) => !isMirror(entry))
    .map((entry): WeightedBackend => {
      const { name, weight, ...rest } = asRecord(entry);
      return { name: String(name), weight: Number(weight ?? 0), rest, pair: String(rest['port']) };
    });
  return items.every(({ weight }) => weight === 0) ? items.map((item) => ({ ...item, weight: 1 })) : items;
};
const withOnlyMirrors = (route: unknown) => ({ ...asRecord(route), services: getServices(route).filter(isMirror) });
const backendReader: BackendListReader = {
  kind: 'HTTPProxy',
  lists: (object) => listRoutesAndTcpProxy(object).map((route) => readWeightedBackends(getServices(route))),
  blank: (object) => {
    const { tcpproxy } = getSpec(object);
    const tcp = tcpproxy === undefined ? {} : { tcpproxy: withOnlyMirrors(tcpproxy) };
    return withSpecFields(object, { routes: getRoutes(object).map(withOnlyMirrors), ...tcp });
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
  buildObjectForRef(PROXY_REF, { virtualhost: { fqdn: 'shop.example' }, routes, ...changes });
const buildProxiesSnapshot = createSnapshotBuilder('httpproxies');
const buildAcceptedSnapshot = (routes: unknown, changes: object = {}): ClusterSnapshot =>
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
  buildInvalidRouteCase('a proxy that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a proxy that routes to another Service',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('search')] }]),
    'route-no-stable-backend',
  ),
  buildInvalidRouteCase(
    'a proxy that only includes the proxy with the Service',
    buildAcceptedSnapshot([], { includes: [{ name: 'checkout-routes', namespace: 'shop' }] }),
    'route-delegates',
  ),
  buildInvalidRouteCase(
    'a proxy whose routes are not a list',
    buildAcceptedSnapshot('x'),
    'route-unreadable',
    /spec\.routes is/,
  ),
  buildInvalidRouteCase(
    'a route whose services are not a list',
    buildAcceptedSnapshot([{ services: {} }]),
    'route-unreadable',
    /spec\.routes\[0\]\.services/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('checkout', 0.5)] }]),
    'route-unreadable',
    /integer/,
  ),
  buildInvalidRouteCase(
    'a proxy whose stable Service has no weight, while another Service has one',
    buildAcceptedSnapshot([{ services: [buildServiceEntry('checkout'), buildServiceEntry('b', 1)] }]),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a proxy that already has the canary backend',
    buildAcceptedSnapshot([
      { services: [buildServiceEntry('checkout', 90), buildServiceEntry('checkout-canary', 10)] },
    ]),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a proxy that Contour rejects',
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
  buildInvalidRouteCase(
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
  return withSpecFields(object, {
    routes: getRoutes(object).map((route) =>
      isRecord(route) && 'services' in route ? withAddedService(route) : route,
    ),
    ...(tcpproxy === undefined ? {} : { tcpproxy: withAddedService(tcpproxy) }),
  });
};
const prependRoute = (object: KubeObject): KubeObject =>
  withSpecFields(object, {
    routes: [{ conditions: [{ prefix: '/new' }], services: [buildServiceEntry('search', 2)] }, ...getRoutes(object)],
  });

const CONTOUR_SOURCE = 'github.com/projectcontour/contour at v1.33.8';
/** Describes a setting in a Service's own entry. It is read with %CONTOUR_SERVICE_NAME% expanded, as Contour does. */
const buildPerServiceSetting = (field: string, entryFields: object): SecondBackendEffect => ({
  how: 'with each backend',
  source: `${CONTOUR_SOURCE}, internal/dag/httpproxy_processor.go (computeRoutes)`,
  world: buildAcceptedSnapshot([{ services: [{ ...buildServiceEntry('checkout'), ...entryFields }] }]),
  read: (snapshot, service) => {
    const entries = [...snapshot.values()].flatMap(getRoutes).flatMap(getServices).map(asRecord);
    const value = entries.find(({ name }) => name === service)?.[field];
    return value && JSON.parse(JSON.stringify(value).replaceAll('%CONTOUR_SERVICE_NAME%', service));
  },
});
const routeLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${CONTOUR_SOURCE}, internal/envoy/v3/route.go (buildRoute, routeRoute): it is the route's`,
};
const clusterSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${CONTOUR_SOURCE}, internal/dag/httpproxy_processor.go (computeRoutes): the route's, for each of its clusters`,
};
const oneBackend: SecondBackendEffects = {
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
  target: buildRouterTarget([PROXY_REF], { router: 'contour' }),
  written: [PROXY_REF],
  world: buildAcceptedSnapshot(routes, changes),
  worlds: routesArbitrary.map((random) => buildAcceptedSnapshot(random, changes)),
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // The weight limits are from github.com/projectcontour/contour 1.33.8, apis/projectcontour/v1/httpproxy.go
  // (Service.Weight).
  faults: (object) =>
    listRoutesAndTcpProxy(object).flatMap((route) =>
      listWeightViolations(getServices(route), { maxWeight: Number.MAX_SAFE_INTEGER }),
    ),
  settle: (snapshot) => mapSnapshotObjects(snapshot, (object) => withValidStatus(object)),
  refuse: {
    world: (snapshot) =>
      mapSnapshotObjects(snapshot, (object) => withValidStatus(object, { status: 'False', message: 'no' })),
    code: 'route-not-accepted',
  },
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [prependService, prependRoute],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
});

defineRouterConformanceTests({
  ...buildFixture('one route', [{ services: [buildServiceEntry('checkout')] }]),
  oneBackend,
});
defineRouterConformanceTests(
  buildFixture('other Services, mirrors and routes without a Service', [
    redirect,
    {
      conditions: [{ prefix: '/api' }],
      services: [mirror, buildServiceEntry('legacy', 20), buildServiceEntry('checkout', 80)],
    },
    { conditions: [{ prefix: '/' }], services: [{ ...buildServiceEntry('checkout', 0), ...headers }, mirror] },
  ]),
);
defineRouterConformanceTests(
  buildFixture('no weights anywhere', [
    { services: [buildServiceEntry('search'), buildServiceEntry('checkout'), buildServiceEntry('checkout', 0, 8080)] },
  ]),
);
defineRouterConformanceTests(
  buildFixture('a TCP proxy', [{ services: [buildServiceEntry('search')] }], {
    tcpproxy: { services: [buildServiceEntry('checkout', undefined, 443), buildServiceEntry('legacy', 0, 443)] },
  }),
);
