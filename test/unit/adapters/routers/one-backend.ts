import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import { buildAcceptedRoutesSnapshot, buildGatewayRoute, buildHttpRouteRef } from './routes.ts';
import {
  buildIstioDestination,
  buildVirtualServiceRef,
  buildVirtualServiceSnapshot,
  getIstioDestinations,
  listIstioRules,
} from './virtual-services.ts';

// Describes how adding the canary as a second backend affects the settings of Gateway API and Istio routes.

const findBackendField = (
  entries: readonly unknown[],
  getServiceName: (entry: unknown) => unknown,
  service: string,
  field: string,
) => asRecord(entries.find((entry) => getServiceName(entry) === service))[field] ?? null;

const buildUnaffectedSetting = (source: string): SecondBackendEffect => ({ how: 'not touched', source });

// --- Gateway API ------------------------------------------------------------------------

const HTTP_ROUTE_SOURCE = 'sigs.k8s.io/gateway-api v1.5.1, apis/v1/httproute_types.go';
/**
 * A policy attached to a Service is not part of the route. `gatewayPoliciesCheck` rejects it if the canary's Service
 * lacks it.
 */
const SERVICE_POLICY_SOURCE =
  'src/preflight/rules/policies/services.ts refuses policies that only the Service of stable has';

const httpRef: ObjectRef = buildHttpRouteRef();
const buildHttpRouteSnapshot = (rule: object, entry: object = {}): ClusterSnapshot =>
  buildAcceptedRoutesSnapshot({
    ref: httpRef,
    object: buildGatewayRoute(httpRef, [{ backendRefs: [{ name: 'checkout', port: 80, ...entry }], ...rule }]),
  });
const getBackendRefs = (snapshot: ClusterSnapshot): readonly unknown[] =>
  asArray(asRecord(asArray(asRecord(getSnapshotObject(snapshot, httpRef)['spec'])['rules'])[0])['backendRefs']);

export const httpRouteSettings: SecondBackendEffects = {
  authentication: buildUnaffectedSetting(`${HTTP_ROUTE_SOURCE}, HTTPRouteRule.Filters (ExternalAuth)`),
  rewrites: {
    how: 'with each backend',
    source: `${HTTP_ROUTE_SOURCE}, HTTPBackendRef.Filters`,
    world: buildHttpRouteSnapshot(
      {},
      { filters: [{ type: 'URLRewrite', urlRewrite: { hostname: 'checkout.internal' } }] },
    ),
    read: (snapshot, service) =>
      findBackendField(getBackendRefs(snapshot), (entry) => asRecord(entry)['name'], service, 'filters'),
  },
  stickiness: {
    how: 'warned of',
    source: `${HTTP_ROUTE_SOURCE}, HTTPRouteRule.SessionPersistence; https://gateway-api.sigs.k8s.io/geps/gep-1619/`,
    world: buildHttpRouteSnapshot({ sessionPersistence: { type: 'Cookie' } }),
    rule: 'route-version-affinity',
    data: /sessionPersistence/,
  },
  'health checks': buildUnaffectedSetting(SERVICE_POLICY_SOURCE),
  'TLS to the pods': buildUnaffectedSetting(`BackendTLSPolicy: ${SERVICE_POLICY_SOURCE}`),
  'timeouts and buffers': buildUnaffectedSetting(`${HTTP_ROUTE_SOURCE}, HTTPRouteRule.Timeouts`),
  retries: buildUnaffectedSetting(`${HTTP_ROUTE_SOURCE}, HTTPRouteRule.Retry`),
  'rate limits': buildUnaffectedSetting(`${HTTP_ROUTE_SOURCE} has none; ${SERVICE_POLICY_SOURCE}`),
  'choice of a pod': buildUnaffectedSetting(
    `src/preflight/rules/policies/services.ts refuses Envoy Gateway's ConsistentHash`,
  ),
};

// --- Istio ------------------------------------------------------------------------------

const VIRTUAL_SERVICE_SOURCE = 'istio.io/api v1.31, networking/v1alpha3/virtual_service.proto';
/** A DestinationRule applies to one host, and the canary has a different host from stable. */
const DESTINATION_RULE_SOURCE =
  'src/preflight/rules/policies refuses a DestinationRule that only the host of stable has';

export const virtualServiceSettings: SecondBackendEffects = {
  authentication: buildUnaffectedSetting(
    'src/preflight/rules/policies/mesh.ts refuses policies that select the pods of stable only',
  ),
  rewrites: {
    how: 'with each backend',
    source: `${VIRTUAL_SERVICE_SOURCE}, HTTPRouteDestination.headers`,
    world: buildVirtualServiceSnapshot({
      http: [{ route: [{ ...buildIstioDestination('checkout'), headers: { request: { set: { 'x-team': 'a' } } } }] }],
    }),
    read: (snapshot, service) => {
      const [rule] = listIstioRules(getSnapshotObject(snapshot, buildVirtualServiceRef()));
      const getHost = (entry: unknown): unknown => asRecord(asRecord(entry)['destination'])['host'];
      return findBackendField(getIstioDestinations(rule), getHost, service, 'headers');
    },
  },
  stickiness: buildUnaffectedSetting(
    `src/preflight/rules/policies/unapplied-routes.ts warns of consistentHash; ${DESTINATION_RULE_SOURCE}`,
  ),
  'health checks': buildUnaffectedSetting(`outlierDetection: ${DESTINATION_RULE_SOURCE}`),
  'TLS to the pods': buildUnaffectedSetting(DESTINATION_RULE_SOURCE),
  'timeouts and buffers': buildUnaffectedSetting(`${VIRTUAL_SERVICE_SOURCE}, HTTPRoute.timeout`),
  retries: buildUnaffectedSetting(`${VIRTUAL_SERVICE_SOURCE}, HTTPRoute.retries`),
  'rate limits': buildUnaffectedSetting(
    `${VIRTUAL_SERVICE_SOURCE} has none; connectionPool: ${DESTINATION_RULE_SOURCE}`,
  ),
  'choice of a pod': buildUnaffectedSetting(DESTINATION_RULE_SOURCE),
};
