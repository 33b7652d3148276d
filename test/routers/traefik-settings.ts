import type { ObjectRef } from '../../src/kube/objects/objects.ts';
import { fieldsOf, listOf } from '../../src/util/shape.ts';
import type { Fares, OneBackend } from '../conformance/router-one-backend.ts';
import { objectAt, type World, worldOf } from '../conformance/world.ts';
import { objectFor } from './lists.ts';

// What Traefik's objects say of a Service that is served alone, and where that goes when the canary comes beside it.

const CRD = 'github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go';

interface Form {
  readonly ref: ObjectRef;
  readonly spec: (services: readonly unknown[]) => object;
  readonly services: (spec: unknown) => readonly unknown[];
}

const INGRESS_ROUTE: Omit<Form, 'ref'> = {
  spec: (services) => ({ routes: [{ kind: 'Rule', match: 'Host(`shop.example`)', services }] }),
  services: (spec) => listOf(fieldsOf(listOf(fieldsOf(spec)['routes'])[0])['services']),
};
const TRAEFIK_SERVICE: Omit<Form, 'ref'> = {
  spec: (services) => ({ weighted: { services } }),
  services: (spec) => listOf(fieldsOf(fieldsOf(spec)['weighted'])['services']),
};

const worldWith = ({ ref, spec }: Form, settings: object): World =>
  worldOf([{ ref, object: objectFor(ref, spec([{ name: 'checkout', port: 80, ...settings }])) }]);

/** Fields of a service's entry, which the canary's is a copy of (buildServersLB reads them of each). */
const withEach = (form: Form, settings: object): Fares => ({
  how: 'with each backend',
  source: `${CRD}, buildServersLB`,
  world: worldWith(form, settings),
  read: (world, service) => {
    const entries = form.services(objectAt(world, form.ref)['spec']).map(fieldsOf);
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
  message: /holds each user on one pod by sticky\.cookie, and nothing holds them on one version/,
};

export const ingressRouteSettings = (ref: ObjectRef): OneBackend => {
  const form = { ...INGRESS_ROUTE, ref };
  return settingsOf(form, { how: 'refused', ...STICKY, world: worldWith(form, { sticky: { cookie: {} } }) });
};

export const traefikServiceSettings = (ref: ObjectRef): OneBackend => {
  const form = { ...TRAEFIK_SERVICE, ref };
  return settingsOf(form, { how: 'warned of', ...STICKY, world: worldWith(form, { sticky: { cookie: {} } }) });
};
