import type { SupportedRouteKind, TrafficRouter, UnsplittableKind } from '../../../base/ports/traffic-router.ts';
import { asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { problem } from '../../../base/util/units.ts';
import { withTrafficMirroring } from '../base/mirror/router.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import type { RouteAdapter, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, doesRouteSendTrafficToStable } from '../base/weighted/router.ts';
import { createListWriters } from '../base/weighted/write-backends.ts';
import { checkGatewayApiRoute } from './check.ts';
import { gatewayMirrorAdapter } from './mirror.ts';
import { outrankedRoutesCheck } from './outranked-routes.ts';
import { gatewayPreviewAdapter } from './preview.ts';
import { withBackendPriming } from './priming.ts';
import {
  computeGatewaySettleMs,
  computeGatewayWeightLimits,
  GATEWAY_API_LIMITS,
  GATEWAY_PROFILES,
  GENERIC_GATEWAY_PROFILE,
} from './profiles.ts';
import {
  getGatewayRouteSpec,
  type HttpBackendRef,
  isServiceBackendRef,
  listBackendRefs,
  listGatewayRouteRules,
} from './resources.ts';
import { verifyGatewayRouteStatus } from './status.ts';
import { createHttpRouteStickyAdapter } from './sticky.ts';

const createBackendRefParser =
  (routeNamespace: string, serviceNames: ServiceNames) =>
  (ref: HttpBackendRef): BackendDescription | null => {
    const { group, kind, namespace = routeNamespace, name, port = null } = ref;
    if (name === undefined) return null;
    const isService = isServiceBackendRef(ref);
    return {
      role: classifyBackend(isService ? { name, namespace } : null, serviceNames),
      name,
      service: isService ? { name, namespace, port } : null,
      pairKey: String(port),
      key: toCanonicalJson([isService ? 'Service' : [group, kind], namespace, name, port]),
      identityPointers: ['/name', '/port'],
    };
  };

const parseGatewayRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const list = getGatewayRouteSpec(object).rules ?? [];
  if (!Array.isArray(list)) return problem('spec.rules is not a list');
  const parseBackendRef = createBackendRefParser(object.metadata.namespace ?? serviceNames.namespace, serviceNames);
  return parseRouteRules(listGatewayRouteRules(object), ({ name, matches, backendRefs }, index) => {
    const fieldPath = `spec.rules[${index}]`;
    const refs = isRecord(list[index]) ? (backendRefs ?? []) : null;
    const backends = parseBackendList(refs, `/spec/rules/${index}/backendRefs`, parseBackendRef);
    if (backends === null) return `${fieldPath}.backendRefs is not a list of backends with integer weights`;
    return { index, fieldPath, matchKey: toCanonicalJson([name, matches]), backends, form: null };
  });
};

/**
 * Creates the adapter for one Gateway API route kind. All kinds have the same `backendRefs`, in which an omitted weight
 * is 1: https://gateway-api.sigs.k8s.io/reference/spec/#backendref
 */
const createBackendRefsAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  weightLimits: GATEWAY_API_LIMITS,
  detectLimits: computeGatewayWeightLimits,
  allowsZeroWeight: true,
  parseRules: parseGatewayRouteRules,
  ...createListWriters('name', ({ fieldPath }) => `${fieldPath}.backendRefs`),
  check: checkGatewayApiRoute,
  readStatus: verifyGatewayRouteStatus,
});

const GROUP = 'gateway.networking.k8s.io';

const createGatewayRouteKind = (kind: string, plural: string, versions: readonly string[]): SupportedRouteKind => ({
  apiVersion: `${GROUP}/${versions[0]}`,
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions,
});

/**
 * The supported route kinds, including older API versions with the same `rules[].backendRefs` and status fields.
 * Linkerd's own HTTPRoute predates its use of the Gateway API: https://linkerd.io/2/reference/httproute/
 */
const ROUTE_KINDS: readonly SupportedRouteKind[] = [
  createGatewayRouteKind('HTTPRoute', 'httproutes', ['v1']),
  createGatewayRouteKind('GRPCRoute', 'grpcroutes', ['v1']),
  createGatewayRouteKind('TLSRoute', 'tlsroutes', ['v1', 'v1alpha3', 'v1alpha2']),
  createGatewayRouteKind('TCPRoute', 'tcproutes', ['v1', 'v1alpha2']),
  {
    apiVersion: 'policy.linkerd.io/v1beta3',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    aliases: ['linkerdhttproute', 'linkerdhttproutes'],
    versions: ['v1beta3', 'v1beta2'],
  },
];

/** UDPRoutes are not split, because few implementations serve them and there has been no demand. */
const UDP_ROUTE: UnsplittableKind = {
  apiVersion: `${GROUP}/v1`,
  kind: 'UDPRoute',
  plural: 'udproutes',
  versions: ['v1', 'v1alpha2'],
};

/**
 * Describes a backendRef that is not a Service, although it may have the Service's name. Examples are an InferencePool,
 * a ServiceImport and Envoy Gateway's Backend (https://gateway.envoyproxy.io/docs/tasks/traffic/backend).
 */
const describeNonServiceBackend: NonNullable<TrafficRouter['explainUnusableRoute']> = (object) => {
  const nonServiceRef = listGatewayRouteRules(object)
    .flatMap(listBackendRefs)
    .find((ref) => !isServiceBackendRef(ref));
  if (nonServiceRef === undefined) return null;
  return {
    whose: `routes to ${asString(nonServiceRef.kind)} ${nonServiceRef.name}, which is not a Service`,
    wayOut: 'point its backendRefs at the Service',
  };
};

const gatewayWeightedRouter = createWeightedRouter({
  name: 'gateway-api',
  title: 'Kubernetes Gateway API: HTTPRoute, GRPCRoute, TLSRoute, TCPRoute',
  dataPlanes: GATEWAY_PROFILES.map(({ dataPlane }) => dataPlane),
  adapters: ROUTE_KINDS.map(createBackendRefsAdapter),
  unsplittableKinds: [
    {
      kind: UDP_ROUTE,
      routesToService: (object, service) =>
        doesRouteSendTrafficToStable({ parseRules: parseGatewayRouteRules }, object, service),
    },
  ],
  verificationLevel: 'V1',
  settleMs: GENERIC_GATEWAY_PROFILE.settleMs,
  getSettleMs: (routes) => computeGatewaySettleMs(routes.map(({ object }) => object)),
  writtenFields: ['`spec.rules[].backendRefs[].weight`', 'an entry of `spec.rules[].backendRefs` for the canary'],
});

/** The router for the Kubernetes Gateway API, which sets the weights of a route's `backendRefs`. */
export const gatewayApiRouter: TrafficRouter = withBackendPriming({
  ...withStickySessions(
    withPreviewRoutes(withTrafficMirroring(gatewayWeightedRouter, gatewayMirrorAdapter), [gatewayPreviewAdapter]),
    createHttpRouteStickyAdapter(parseGatewayRouteRules),
  ),
  neighbourCheck: outrankedRoutesCheck,
  explainUnusableRoute: describeNonServiceBackend,
});
