import fc from 'fast-check';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { objectAt, type World, worldOf } from '../../conformance/world.ts';
import { weightFaults } from './faults.ts';
import { foreignBy, type Item, mapWorld, objectFor, place, type Reading, splitsBy, withSpec } from './lists.ts';
import { targetOf } from './routes.ts';

// What Traefik's objects say of a Service that is served alone, and where that goes when the canary comes beside it.

const CRD = 'github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go';

interface Form {
  readonly ref: ObjectRef;
  readonly spec: (services: readonly unknown[]) => object;
  readonly services: (spec: unknown) => readonly unknown[];
}

const INGRESS_ROUTE: Omit<Form, 'ref'> = {
  spec: (services) => ({ routes: [{ kind: 'Rule', match: 'Host(`shop.example`)', services }] }),
  services: (spec) => asArray(asRecord(asArray(asRecord(spec)['routes'])[0])['services']),
};
const TRAEFIK_SERVICE: Omit<Form, 'ref'> = {
  spec: (services) => ({ weighted: { services } }),
  services: (spec) => asArray(asRecord(asRecord(spec)['weighted'])['services']),
};

const worldWith = ({ ref, spec }: Form, settings: object): World =>
  worldOf([{ ref, object: objectFor(ref, spec([{ name: 'checkout', port: 80, ...settings }])) }]);

/** Fields of a service's entry, which the canary's is a copy of (buildServersLB reads them of each). */
const withEach = (form: Form, settings: object): Fares => ({
  how: 'with each backend',
  source: `${CRD}, buildServersLB`,
  world: worldWith(form, settings),
  read: (world, service) => {
    const entries = form.services(objectAt(world, form.ref)['spec']).map(asRecord);
    const entry = entries.find(({ name }) => name === service);
    return entry === undefined ? null : Object.keys(settings).map((key) => entry[key]);
  },
});

/** Middlewares stand on the router, before whatever balances (loadIngressRouteConfiguration). */
const OF_THE_ROUTE: Fares = { how: 'not touched', source: `${CRD}, loadIngressRouteConfiguration` };

const settingsOf = (form: Form, stickiness: Fares): OneBackend => ({
  authentication: OF_THE_ROUTE,
  rewrites: withEach(form, { passHostHeader: false, middlewares: [{ name: 'strip' }] }),
  stickiness,
  'health checks': withEach(form, { passiveHealthCheck: { maxFailedAttempts: 3 } }),
  'TLS to the pods': withEach(form, { scheme: 'https', serversTransport: 'mutual' }),
  'timeouts and buffers': withEach(form, { responseForwarding: { flushInterval: '1ms' }, serversTransport: 'slow' }),
  retries: OF_THE_ROUTE,
  'rate limits': OF_THE_ROUTE,
  'choice of a pod': withEach(form, { strategy: 'p2c', nativeLB: true }),
});

const STICKY = {
  source:
    'github.com/traefik/traefik v3.7.10, pkg/server/cookie/cookie.go and pkg/server/service/loadbalancer/sticky.go',
  rule: 'traefik-pod-affinity' as const,
  data: /sticky\.cookie/,
};

const ingressRouteSettings = (ref: ObjectRef): OneBackend => {
  const form = { ...INGRESS_ROUTE, ref };
  return settingsOf(form, { how: 'refused', ...STICKY, world: worldWith(form, { sticky: { cookie: {} } }) });
};

const traefikServiceSettings = (ref: ObjectRef): OneBackend => {
  const form = { ...TRAEFIK_SERVICE, ref };
  return settingsOf(form, { how: 'warned of', ...STICKY, world: worldWith(form, { sticky: { cookie: {} } }) });
};

const ref = (kind: string, plural: string, name = 'checkout'): ObjectRef => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  namespace: 'shop',
  name,
});
const HTTP = ref('TraefikService', 'traefikservices');
const ROUTE = ref('IngressRoute', 'ingressroutes');
const TCP = ref('IngressRouteTCP', 'ingressroutetcps', 'database');
const REFS = [HTTP, ROUTE, TCP];

const itemOf = (entry: unknown): Item => {
  const { name, weight, ...rest } = asRecord(entry);
  const prefix = rest['kind'] === 'TraefikService' ? 'TraefikService ' : '';
  return {
    name: `${prefix}${name}`,
    weight: typeof weight === 'number' ? weight : 1,
    rest,
    pair: String(rest['port']),
  };
};
const weightedOf = (object: KubeObject) => asRecord(asRecord(object['spec'])['weighted']);
const servicesOf = (place: unknown): readonly unknown[] => asArray(asRecord(place)['services']);
const routesOf = (object: KubeObject) => asArray(asRecord(object['spec'])['routes']);

const readingOfRoutes = (kind: string): Reading => ({
  kind,
  lists: (object) => routesOf(object).map((route) => servicesOf(route).map(itemOf)),
  blank: (object) =>
    withSpec(object, { routes: routesOf(object).map((route) => ({ ...asRecord(route), services: null })) }),
});

const readings: readonly Reading[] = [
  {
    kind: 'TraefikService',
    lists: (object) => [servicesOf(weightedOf(object)).map(itemOf)],
    blank: (object) => withSpec(object, { weighted: { ...weightedOf(object), services: null } }),
  },
  readingOfRoutes('IngressRoute'),
  readingOfRoutes('IngressRouteTCP'),
];

const weighted = (services: unknown, changes: object = {}): KubeObject =>
  objectFor(HTTP, { weighted: { services, ...changes } });
const tcp = (lists: readonly unknown[]): KubeObject =>
  objectFor(TCP, {
    entryPoints: ['database'],
    routes: lists.map((services, index) => ({ match: `HostSNI(\`${index}\`)`, services })),
    tls: { passthrough: true },
  });
const ingress = (lists: readonly unknown[]): KubeObject =>
  objectFor(ROUTE, {
    entryPoints: ['websecure'],
    routes: lists.map((services, index) => ({
      kind: 'Rule',
      match: `PathPrefix(\`/${index}\`)`,
      middlewares: [{ name: 'login' }],
      services,
    })),
    tls: { secretName: 'shop' },
  });
const worldFor = (...objects: readonly KubeObject[]): World =>
  worldOf(objects.map((object) => place(object, REFS.find(({ kind }) => kind === object.kind)?.plural ?? '')));
const entry = (name: string, weight?: number, port: number | string = 80) => ({
  name,
  port,
  ...(weight === undefined ? {} : { weight }),
});

const weightArbitrary = fc.option(fc.integer({ min: 0, max: 1000 }), { nil: undefined });
const foreignArbitrary = fc
  .tuple(fc.constantFrom('search', 'legacy', 'chained'), fc.constantFrom(80, 'http'), weightArbitrary)
  .map(([name, port, weight]) =>
    name === 'chained'
      ? { name, kind: 'TraefikService', ...(weight === undefined ? {} : { weight }) }
      : { ...entry(name, weight, port), passHostHeader: true },
  );
const servicesArbitrary = fc
  .tuple(
    fc.constantFrom([80], [80, 'metrics']),
    fc.array(fc.option(fc.integer({ min: 1, max: 1000 }), { nil: undefined }), { minLength: 2, maxLength: 2 }),
    fc.array(foreignArbitrary, { maxLength: 3 }),
    fc.nat({ max: 3 }),
  )
  .map(([ports, sizes, foreign, at]) => [
    ...foreign.slice(0, at),
    ...ports.map((port, index) => ({ ...entry('checkout', sizes[index], port), scheme: 'http' })),
    ...foreign.slice(at),
  ]);

const owned = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    ownerReferences: [{ apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u' }],
  },
});
const broken: RouterFixture['broken'] = [
  wrong('a service that does not exist', worldOf([]), 'route-missing'),
  wrong('a service that leads elsewhere', worldFor(weighted([entry('search')])), 'route-no-stable-backend'),
  wrong(
    'one that leads to a TraefikService of the same name',
    worldFor(weighted([{ name: 'checkout', kind: 'TraefikService' }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'one that leads to a Service of the same name elsewhere',
    worldFor(weighted([{ ...entry('checkout'), namespace: 'other' }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a service of another provider',
    worldFor(weighted([{ ...entry('checkout@file') }])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong('services that are no list', worldFor(weighted({})), 'route-unreadable', /spec\.weighted\.services/),
  wrong('an entry without a name', worldFor(weighted([{ port: 80 }])), 'route-unreadable', /weights/),
  wrong(
    'a weight that is no whole number',
    worldFor(weighted([{ ...entry('checkout'), weight: 0.5 }])),
    'route-unreadable',
    /weights/,
  ),
  wrong(
    'a mirroring service',
    worldFor(objectFor(HTTP, { mirroring: { name: 'checkout', port: 80, mirrors: [] } })),
    'route-unreadable',
    /TraefikService shop\/checkout.*spec\.mirroring.*`name`.*TraefikService/,
  ),
  wrong(
    'a failover service',
    worldFor(objectFor(HTTP, { failover: { service: {}, fallback: {} } })),
    'route-unreadable',
    /spec\.failover/,
  ),
  wrong('no service at all', worldFor(objectFor(HTTP, null)), 'route-unreadable', /spec\.weighted is missing/),
  wrong(
    'a service whose stable Service has weight 0',
    worldFor(weighted([entry('checkout', 0), entry('b', 1)])),
    'route-already-split',
    /Service checkout.*0/,
  ),
  wrong(
    'a service that names the canary already',
    worldFor(weighted([entry('checkout', 90), entry('checkout-canary', 10)])),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'one that Flagger made',
    mapWorld(worldFor(weighted([entry('checkout')])), owned),
    'route-owned-by-controller',
    /Canary checkout/,
  ),
];
const brokenRoutes = (of: ObjectRef, write: (lists: readonly unknown[]) => KubeObject): RouterFixture['broken'] => [
  wrong('routes that are no list', worldFor(objectFor(of, { routes: 'x' })), 'route-unreadable', /spec\.routes is/),
  wrong('services that are no list', worldFor(write(['x'])), 'route-unreadable', /spec\.routes\[0\]\.services/),
  wrong(
    'one that leads to a TraefikService, which has the weights',
    worldFor(write([[{ name: 'checkout', kind: 'TraefikService' }]])),
    'route-no-stable-backend',
    /Service checkout/,
  ),
];

const first = entry('new', 0);
const insertEntry = (object: KubeObject): KubeObject =>
  object.kind === HTTP.kind
    ? withSpec(object, { weighted: { ...weightedOf(object), services: [first, ...servicesOf(weightedOf(object))] } })
    : withSpec(object, {
        routes: routesOf(object).map((route) => ({ ...asRecord(route), services: [first, ...servicesOf(route)] })),
      });
const insertRoute = (object: KubeObject): KubeObject =>
  withSpec(object, { routes: [{ match: 'HostSNI(`new`)', services: [entry('search', 2)] }, ...routesOf(object)] });

const common = {
  router: traefikRouter,
  weights: [10, 50, 100, 500, 1250, 2000, 5000, 8000, 9990, 10_000],
  // github.com/traefik/traefik/v3 3.7.10, pkg/provider/kubernetes/crd/traefikio/v1alpha1 (ingressroute.go, ingressroutetcp.go).
  faults: (object: KubeObject) =>
    [weightedOf(object), ...routesOf(object)].flatMap((one) =>
      weightFaults(servicesOf(one), { most: Number.MAX_SAFE_INTEGER }),
    ),
  settle: (world: World) => world,
  refuse: null,
  splits: splitsBy(readings),
  foreign: foreignBy(readings),
  revert: (_object: KubeObject, start: KubeObject) => start,
  restores: true,
  testsGeneration: true,
};

const httpFixture = (title: string, services: readonly unknown[]): RouterFixture => ({
  ...common,
  title: `traefik, ${title}`,
  target: targetOf([HTTP], { router: 'traefik' }),
  written: [HTTP],
  world: worldFor(weighted(services, { sticky: { cookie: { name: 'shop' } } })),
  worlds: servicesArbitrary.map((random) => worldFor(weighted(random))),
  inserts: [insertEntry],
  broken,
});

const routesFixture = (
  title: string,
  of: ObjectRef,
  write: (lists: readonly unknown[]) => KubeObject,
  lists: readonly (readonly unknown[])[],
): RouterFixture => ({
  ...common,
  title: `traefik, ${title}`,
  target: targetOf([of], { router: 'traefik' }),
  written: [of],
  world: worldFor(write(lists)),
  worlds: fc.array(servicesArbitrary, { minLength: 1, maxLength: 3 }).map((random) => worldFor(write(random))),
  inserts: [insertEntry, insertRoute],
  broken: brokenRoutes(of, write),
});

routerConformance({
  ...httpFixture('a TraefikService with one entry', [entry('checkout')]),
  oneBackend: traefikServiceSettings(HTTP),
});
routerConformance(
  httpFixture('a TraefikService with others', [
    { name: 'chained', kind: 'TraefikService', weight: 3 },
    { ...entry('checkout', 7), passHostHeader: false },
    entry('legacy', 0),
  ]),
);
routerConformance({
  ...routesFixture('an IngressRoute with one Service', ROUTE, ingress, [[entry('checkout')]]),
  oneBackend: ingressRouteSettings(ROUTE),
});
routerConformance(
  routesFixture('an IngressRoute with others', ROUTE, ingress, [
    [{ name: 'chained', kind: 'TraefikService' }],
    [entry('legacy', 20), entry('checkout', 80), { name: 'chained', kind: 'TraefikService', weight: 5 }],
    [entry('checkout', undefined, 'http')],
  ]),
);
routerConformance(
  routesFixture('an IngressRouteTCP', TCP, tcp, [
    [entry('search')],
    [entry('legacy', 20), entry('checkout', 80)],
    [entry('checkout', undefined, 'tls')],
  ]),
);
routerConformance({
  ...httpFixture('both kinds', [entry('checkout')]),
  target: targetOf([HTTP, TCP], { router: 'traefik' }),
  written: [HTTP, TCP],
  world: worldFor(weighted([entry('checkout')]), tcp([[entry('checkout')]])),
  worlds: fc.tuple(servicesArbitrary, servicesArbitrary).map(([one, other]) => worldFor(weighted(one), tcp([other]))),
  broken: [],
});
