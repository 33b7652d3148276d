import * as fc from 'fast-check';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import { listWeightViolations } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  createSplitReader,
  createUnownedFieldsReader,
  mapSnapshotObjects,
  toSnapshotEntry,
  type WeightedBackend,
  withSpecFields,
} from './weighted-backends.ts';

// Describes how adding the canary as a second Service affects the settings in Traefik's objects.

const TRAEFIK_SOURCE = 'github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go';

interface RouteFormat {
  readonly ref: ObjectRef;
  readonly spec: (services: readonly unknown[]) => object;
  readonly services: (spec: unknown) => readonly unknown[];
}

const INGRESS_ROUTE_FORMAT: Omit<RouteFormat, 'ref'> = {
  spec: (services) => ({ routes: [{ kind: 'Rule', match: 'Host(`shop.example`)', services }] }),
  services: (spec) => asArray(asRecord(asArray(asRecord(spec)['routes'])[0])['services']),
};
const TRAEFIK_SERVICE_FORMAT: Omit<RouteFormat, 'ref'> = {
  spec: (services) => ({ weighted: { services } }),
  services: (spec) => asArray(asRecord(asRecord(spec)['weighted'])['services']),
};

const buildSnapshotWithSettings = ({ ref, spec }: RouteFormat, settings: object): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: buildObjectForRef(ref, spec([{ name: 'checkout', port: 80, ...settings }])) }]);

/**
 * Describes fields of stable's service entry, which is copied for the canary. Traefik's buildServersLB reads them from
 * each entry.
 */
const buildPerServiceSetting = (format: RouteFormat, settings: object): SecondBackendEffect => ({
  how: 'with each backend',
  source: `${TRAEFIK_SOURCE}, buildServersLB`,
  world: buildSnapshotWithSettings(format, settings),
  read: (snapshot, service) => {
    const entries = format.services(getSnapshotObject(snapshot, format.ref)['spec']).map(asRecord);
    const entry = entries.find(({ name }) => name === service);
    return entry === undefined ? null : Object.keys(settings).map((key) => entry[key]);
  },
});

/**
 * Middlewares are attached to Traefik's router, so they run before any load balancing (loadIngressRouteConfiguration).
 */
const ROUTE_LEVEL_SETTING: SecondBackendEffect = {
  how: 'not touched',
  source: `${TRAEFIK_SOURCE}, loadIngressRouteConfiguration`,
};

const buildSecondBackendEffects = (format: RouteFormat, stickiness: SecondBackendEffect): SecondBackendEffects => ({
  authentication: ROUTE_LEVEL_SETTING,
  rewrites: buildPerServiceSetting(format, { passHostHeader: false, middlewares: [{ name: 'strip' }] }),
  stickiness,
  'health checks': buildPerServiceSetting(format, { passiveHealthCheck: { maxFailedAttempts: 3 } }),
  'TLS to the pods': buildPerServiceSetting(format, { scheme: 'https', serversTransport: 'mutual' }),
  'timeouts and buffers': buildPerServiceSetting(format, {
    responseForwarding: { flushInterval: '1ms' },
    serversTransport: 'slow',
  }),
  retries: ROUTE_LEVEL_SETTING,
  'rate limits': ROUTE_LEVEL_SETTING,
  'choice of a pod': buildPerServiceSetting(format, { strategy: 'p2c', nativeLB: true }),
});

const STICKY_COOKIE_FINDING = {
  source:
    'github.com/traefik/traefik v3.7.10, pkg/server/cookie/cookie.go and pkg/server/service/loadbalancer/sticky.go',
  rule: 'traefik-pod-affinity' as const,
  data: /sticky\.cookie/,
};

const buildIngressRouteEffects = (ref: ObjectRef): SecondBackendEffects => {
  const format = { ...INGRESS_ROUTE_FORMAT, ref };
  return buildSecondBackendEffects(format, {
    how: 'refused',
    ...STICKY_COOKIE_FINDING,
    world: buildSnapshotWithSettings(format, { sticky: { cookie: {} } }),
  });
};

const buildTraefikServiceEffects = (ref: ObjectRef): SecondBackendEffects => {
  const format = { ...TRAEFIK_SERVICE_FORMAT, ref };
  return buildSecondBackendEffects(format, {
    how: 'refused',
    ...STICKY_COOKIE_FINDING,
    world: buildSnapshotWithSettings(format, { sticky: { cookie: {} } }),
  });
};

const buildTraefikRef = (kind: string, plural: string, name = 'checkout'): ObjectRef => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  namespace: 'shop',
  name,
});
const TRAEFIK_SERVICE_REF = buildTraefikRef('TraefikService', 'traefikservices');
const INGRESS_ROUTE_REF = buildTraefikRef('IngressRoute', 'ingressroutes');
const TCP_ROUTE_REF = buildTraefikRef('IngressRouteTCP', 'ingressroutetcps', 'database');
const REFS = [TRAEFIK_SERVICE_REF, INGRESS_ROUTE_REF, TCP_ROUTE_REF];

const readWeightedBackend = (entry: unknown): WeightedBackend => {
  const { name, weight, ...rest } = asRecord(entry);
  const prefix = rest['kind'] === 'TraefikService' ? 'TraefikService ' : '';
  return {
    name: `${prefix}${name}`,
    weight: typeof weight === 'number' ? weight : 1,
    rest,
    pair: String(rest['port']),
  };
};
const getWeightedSpec = (object: KubeObject) => asRecord(asRecord(object['spec'])['weighted']);
const getServices = (place: unknown): readonly unknown[] => asArray(asRecord(place)['services']);
const getRoutes = (object: KubeObject) => asArray(asRecord(object['spec'])['routes']);

const createRoutesReader = (kind: string): BackendListReader => ({
  kind,
  lists: (object) => getRoutes(object).map((route) => getServices(route).map(readWeightedBackend)),
  blank: (object) =>
    withSpecFields(object, { routes: getRoutes(object).map((route) => ({ ...asRecord(route), services: null })) }),
});

const backendReaders: readonly BackendListReader[] = [
  {
    kind: 'TraefikService',
    lists: (object) => [getServices(getWeightedSpec(object)).map(readWeightedBackend)],
    blank: (object) => withSpecFields(object, { weighted: { ...getWeightedSpec(object), services: null } }),
  },
  createRoutesReader('IngressRoute'),
  createRoutesReader('IngressRouteTCP'),
];

const buildTraefikService = (services: unknown, changes: object = {}): KubeObject =>
  buildObjectForRef(TRAEFIK_SERVICE_REF, { weighted: { services, ...changes } });
const buildIngressRouteTcp = (lists: readonly unknown[]): KubeObject =>
  buildObjectForRef(TCP_ROUTE_REF, {
    entryPoints: ['database'],
    routes: lists.map((services, index) => ({ match: `HostSNI(\`${index}\`)`, services })),
    tls: { passthrough: true },
  });
const buildIngressRoute = (lists: readonly unknown[]): KubeObject =>
  buildObjectForRef(INGRESS_ROUTE_REF, {
    entryPoints: ['websecure'],
    routes: lists.map((services, index) => ({
      kind: 'Rule',
      match: `PathPrefix(\`/${index}\`)`,
      middlewares: [{ name: 'login' }],
      services,
    })),
    tls: { secretName: 'shop' },
  });
const buildSnapshot = (...objects: readonly KubeObject[]): ClusterSnapshot =>
  createClusterSnapshot(
    objects.map((object) => toSnapshotEntry(object, REFS.find(({ kind }) => kind === object.kind)?.plural ?? '')),
  );
const buildServiceEntry = (name: string, weight?: number, port: number | string = 80) => ({
  name,
  port,
  ...(weight === undefined ? {} : { weight }),
});

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const otherServiceArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy', 'chained'), fc.constantFrom(80, 'http'), weightArbitrary)
  .map(([name, port, weight]) =>
    name === 'chained'
      ? { name, kind: 'TraefikService', ...(weight === undefined ? {} : { weight }) }
      : { ...buildServiceEntry(name, weight, port), passHostHeader: true },
  );
const servicesArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 'metrics']),
    fc.array(fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }), { minLength: 2, maxLength: 2 }),
    fc.array(otherServiceArbitrary, { maxLength: 3 }),
    fc.nat({ max: 3 }),
  )
  .map(([ports, weights, foreign, stableIndex]) => [
    ...foreign.slice(0, stableIndex),
    ...ports.map((port, index) => ({ ...buildServiceEntry('checkout', weights[index], port), scheme: 'http' })),
    ...foreign.slice(stableIndex),
  ]);

const withFlaggerOwner = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
  },
});
const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('a service that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'a service that routes to another Service',
    buildSnapshot(buildTraefikService([buildServiceEntry('search')])),
    'route-no-stable-backend',
  ),
  buildInvalidRouteCase(
    'a service that routes to a TraefikService of the same name',
    buildSnapshot(buildTraefikService([{ name: 'checkout', kind: 'TraefikService' }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a service that routes to a Service of the same name in another namespace',
    buildSnapshot(buildTraefikService([{ ...buildServiceEntry('checkout'), namespace: 'other' }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a service of another provider',
    buildSnapshot(buildTraefikService([{ ...buildServiceEntry('checkout@file') }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'services that are not a list',
    buildSnapshot(buildTraefikService({})),
    'route-unreadable',
    /spec\.weighted\.services/,
  ),
  buildInvalidRouteCase(
    'an entry without a name',
    buildSnapshot(buildTraefikService([{ port: 80 }])),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a weight that is not an integer',
    buildSnapshot(buildTraefikService([{ ...buildServiceEntry('checkout'), weight: 0.5 }])),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a mirroring service',
    buildSnapshot(buildObjectForRef(TRAEFIK_SERVICE_REF, { mirroring: { name: 'checkout', port: 80, mirrors: [] } })),
    'route-unreadable',
    /TraefikService shop\/checkout.*spec\.mirroring.*`name`.*TraefikService/,
  ),
  buildInvalidRouteCase(
    'a failover service',
    buildSnapshot(buildObjectForRef(TRAEFIK_SERVICE_REF, { failover: { service: {}, fallback: {} } })),
    'route-unreadable',
    /spec\.failover/,
  ),
  buildInvalidRouteCase(
    'no service at all',
    buildSnapshot(buildObjectForRef(TRAEFIK_SERVICE_REF, null)),
    'route-unreadable',
    /spec\.weighted is missing/,
  ),
  buildInvalidRouteCase(
    'a service whose stable Service has weight 0',
    buildSnapshot(buildTraefikService([buildServiceEntry('checkout', 0), buildServiceEntry('b', 1)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'a service that already has the canary backend',
    buildSnapshot(buildTraefikService([buildServiceEntry('checkout', 90), buildServiceEntry('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'a service that Flagger created',
    mapSnapshotObjects(buildSnapshot(buildTraefikService([buildServiceEntry('checkout')])), withFlaggerOwner),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
];
const buildInvalidIngressRouteCases = (
  routeRef: ObjectRef,
  buildRoute: (lists: readonly unknown[]) => KubeObject,
): RouterFixture['broken'] => [
  buildInvalidRouteCase(
    'routes that are not a list',
    buildSnapshot(buildObjectForRef(routeRef, { routes: 'x' })),
    'route-unreadable',
    /spec\.routes is/,
  ),
  buildInvalidRouteCase(
    'services that are not a list',
    buildSnapshot(buildRoute(['x'])),
    'route-unreadable',
    /spec\.routes\[0\]\.services/,
  ),
  buildInvalidRouteCase(
    'a route to a TraefikService, which holds the weights',
    buildSnapshot(buildRoute([[{ name: 'checkout', kind: 'TraefikService' }]])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
];

const addedService = buildServiceEntry('new', 0);
const prependService = (object: KubeObject): KubeObject =>
  object.kind === TRAEFIK_SERVICE_REF.kind
    ? withSpecFields(object, {
        weighted: { ...getWeightedSpec(object), services: [addedService, ...getServices(getWeightedSpec(object))] },
      })
    : withSpecFields(object, {
        routes: getRoutes(object).map((route) => ({
          ...asRecord(route),
          services: [addedService, ...getServices(route)],
        })),
      });
const prependRoute = (object: KubeObject): KubeObject =>
  withSpecFields(object, {
    routes: [{ match: 'HostSNI(`new`)', services: [buildServiceEntry('search', 2)] }, ...getRoutes(object)],
  });

const commonFixtureFields = {
  router: traefikRouter,
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // The weight limits are from github.com/traefik/traefik/v3 3.7.10, pkg/provider/kubernetes/crd/traefikio/v1alpha1
  // (ingressroute.go, ingressroutetcp.go).
  faults: (object: KubeObject) =>
    [getWeightedSpec(object), ...getRoutes(object)].flatMap((serviceList) =>
      listWeightViolations(getServices(serviceList), { maxWeight: Number.MAX_SAFE_INTEGER }),
    ),
  settle: (snapshot: ClusterSnapshot) => snapshot,
  refuse: null,
  splits: createSplitReader(backendReaders),
  foreign: createUnownedFieldsReader(backendReaders),
  revert: (_object: KubeObject, start: KubeObject) => start,
  restores: true,
  testsGeneration: true,
};

const buildTraefikServiceFixture = (title: string, services: readonly unknown[]): RouterFixture => ({
  ...commonFixtureFields,
  title: `traefik, ${title}`,
  target: buildRouterTarget([TRAEFIK_SERVICE_REF], { router: 'traefik' }),
  written: [TRAEFIK_SERVICE_REF],
  world: buildSnapshot(buildTraefikService(services, { sticky: { cookie: { name: 'shop' } } })),
  worlds: servicesArbitrary.map((random) => buildSnapshot(buildTraefikService(random))),
  inserts: [prependService],
  broken: invalidRouteCases,
});

const buildIngressRouteFixture = (
  title: string,
  routeRef: ObjectRef,
  buildRoute: (lists: readonly unknown[]) => KubeObject,
  lists: readonly (readonly unknown[])[],
): RouterFixture => ({
  ...commonFixtureFields,
  title: `traefik, ${title}`,
  target: buildRouterTarget([routeRef], { router: 'traefik' }),
  written: [routeRef],
  world: buildSnapshot(buildRoute(lists)),
  worlds: fc
    .array(servicesArbitrary, { minLength: 1, maxLength: 3 })
    .map((random) => buildSnapshot(buildRoute(random))),
  inserts: [prependService, prependRoute],
  broken: buildInvalidIngressRouteCases(routeRef, buildRoute),
});

defineRouterConformanceTests({
  ...buildTraefikServiceFixture('a TraefikService with one entry', [buildServiceEntry('checkout')]),
  oneBackend: buildTraefikServiceEffects(TRAEFIK_SERVICE_REF),
});
defineRouterConformanceTests(
  buildTraefikServiceFixture('a TraefikService with other Services', [
    { name: 'chained', kind: 'TraefikService', weight: 3 },
    { ...buildServiceEntry('checkout', 7), passHostHeader: false },
    buildServiceEntry('legacy', 0),
  ]),
);
defineRouterConformanceTests({
  ...buildIngressRouteFixture('an IngressRoute with one Service', INGRESS_ROUTE_REF, buildIngressRoute, [
    [buildServiceEntry('checkout')],
  ]),
  oneBackend: buildIngressRouteEffects(INGRESS_ROUTE_REF),
});
defineRouterConformanceTests(
  buildIngressRouteFixture('an IngressRoute with other Services', INGRESS_ROUTE_REF, buildIngressRoute, [
    [{ name: 'chained', kind: 'TraefikService' }],
    [
      buildServiceEntry('legacy', 20),
      buildServiceEntry('checkout', 80),
      { name: 'chained', kind: 'TraefikService', weight: 5 },
    ],
    [buildServiceEntry('checkout', undefined, 'http')],
  ]),
);
defineRouterConformanceTests(
  buildIngressRouteFixture('an IngressRouteTCP', TCP_ROUTE_REF, buildIngressRouteTcp, [
    [buildServiceEntry('search')],
    [buildServiceEntry('legacy', 20), buildServiceEntry('checkout', 80)],
    [buildServiceEntry('checkout', undefined, 'tls')],
  ]),
);
defineRouterConformanceTests({
  ...buildTraefikServiceFixture('both kinds', [buildServiceEntry('checkout')]),
  target: buildRouterTarget([TRAEFIK_SERVICE_REF, TCP_ROUTE_REF], { router: 'traefik' }),
  written: [TRAEFIK_SERVICE_REF, TCP_ROUTE_REF],
  world: buildSnapshot(
    buildTraefikService([buildServiceEntry('checkout')]),
    buildIngressRouteTcp([[buildServiceEntry('checkout')]]),
  ),
  worlds: fc
    .tuple(servicesArbitrary, servicesArbitrary)
    .map(([httpServices, tcpServices]) =>
      buildSnapshot(buildTraefikService(httpServices), buildIngressRouteTcp([tcpServices])),
    ),
  broken: [],
});
