import type { ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { objectAt, type World } from '../../conformance/world.ts';
import { httpRoute, routeOf, routesWorld } from './routes.ts';
import { entriesOf, rulesOf, to, virtualService, worldWith } from './virtual-services.ts';

// What routes of the Gateway API and of Istio say of a Service that is served alone, and where that goes beside the canary.

const entryIn = (entries: readonly unknown[], named: (entry: unknown) => unknown, service: string, field: string) =>
  asRecord(entries.find((entry) => named(entry) === service))[field] ?? null;

const untouched = (source: string): Fares => ({ how: 'not touched', source });

// --- Gateway API ------------------------------------------------------------------------

const HTTP_TYPES = 'sigs.k8s.io/gateway-api v1.5.1, apis/v1/httproute_types.go';
/** What hangs on a Service is no part of a route: `gatewayPoliciesCheck` refuses it where the canary's Service lacks it. */
const ON_THE_SERVICE = 'src/rules/policies/services.ts refuses policies that only the Service of stable has';

const httpRef: ObjectRef = httpRoute();
const httpWorld = (rule: object, entry: object = {}): World =>
  routesWorld({
    ref: httpRef,
    object: routeOf(httpRef, [{ backendRefs: [{ name: 'checkout', port: 80, ...entry }], ...rule }]),
  });
const backendsIn = (world: World): readonly unknown[] =>
  asArray(asRecord(asArray(asRecord(objectAt(world, httpRef)['spec'])['rules'])[0])['backendRefs']);

export const httpRouteSettings: OneBackend = {
  authentication: untouched(`${HTTP_TYPES}, HTTPRouteRule.Filters (ExternalAuth)`),
  rewrites: {
    how: 'with each backend',
    source: `${HTTP_TYPES}, HTTPBackendRef.Filters`,
    world: httpWorld({}, { filters: [{ type: 'URLRewrite', urlRewrite: { hostname: 'checkout.internal' } }] }),
    read: (world, service) => entryIn(backendsIn(world), (entry) => asRecord(entry)['name'], service, 'filters'),
  },
  stickiness: {
    how: 'warned of',
    source: `${HTTP_TYPES}, HTTPRouteRule.SessionPersistence; https://gateway-api.sigs.k8s.io/geps/gep-1619/`,
    world: httpWorld({ sessionPersistence: { type: 'Cookie' } }),
    rule: 'route-version-affinity',
    data: /sessionPersistence/,
  },
  'health checks': untouched(ON_THE_SERVICE),
  'TLS to the pods': untouched(`BackendTLSPolicy: ${ON_THE_SERVICE}`),
  'timeouts and buffers': untouched(`${HTTP_TYPES}, HTTPRouteRule.Timeouts`),
  retries: untouched(`${HTTP_TYPES}, HTTPRouteRule.Retry`),
  'rate limits': untouched(`${HTTP_TYPES} has none; ${ON_THE_SERVICE}`),
  'choice of a pod': untouched(`src/rules/policies/services.ts refuses Envoy Gateway's ConsistentHash`),
};

// --- Istio ------------------------------------------------------------------------------

const VIRTUAL_SERVICE = 'istio.io/api v1.31, networking/v1alpha3/virtual_service.proto';
/** A DestinationRule is for a host, and the canary has another one. */
const ON_THE_HOST = 'src/rules/policies refuses a DestinationRule that only the host of stable has';

export const virtualServiceSettings: OneBackend = {
  authentication: untouched('src/rules/policies/mesh.ts refuses policies that select the pods of stable only'),
  rewrites: {
    how: 'with each backend',
    source: `${VIRTUAL_SERVICE}, HTTPRouteDestination.headers`,
    world: worldWith({ http: [{ route: [{ ...to('checkout'), headers: { request: { set: { 'x-team': 'a' } } } }] }] }),
    read: (world, service) => {
      const [rule] = rulesOf(objectAt(world, virtualService()));
      const hostOf = (entry: unknown): unknown => asRecord(asRecord(entry)['destination'])['host'];
      return entryIn(entriesOf(rule), hostOf, service, 'headers');
    },
  },
  stickiness: untouched(`src/rules/policies/unapplied-routes.ts warns of consistentHash; ${ON_THE_HOST}`),
  'health checks': untouched(`outlierDetection: ${ON_THE_HOST}`),
  'TLS to the pods': untouched(ON_THE_HOST),
  'timeouts and buffers': untouched(`${VIRTUAL_SERVICE}, HTTPRoute.timeout`),
  retries: untouched(`${VIRTUAL_SERVICE}, HTTPRoute.retries`),
  'rate limits': untouched(`${VIRTUAL_SERVICE} has none; connectionPool: ${ON_THE_HOST}`),
  'choice of a pod': untouched(ON_THE_HOST),
};
