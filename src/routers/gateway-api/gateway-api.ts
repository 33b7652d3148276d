import type { RouteKind, TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { withMirror } from '../base/mirror/router.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { leadsBy, weightedRouter } from '../base/weighted/router.ts';
import { backendRefs, isService, rules } from './backend-refs.ts';
import { mirrorRules } from './mirror.ts';
import { previewRoute } from './preview.ts';
import { GENERIC, settleOf } from './profiles.ts';

const GROUP = 'gateway.networking.k8s.io';

const kindOf = (kind: string, plural: string, versions: readonly string[]): RouteKind => ({
  apiVersion: `${GROUP}/${versions[0]}`,
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions,
});

/**
 * Older versions where `rules[].backendRefs` and the status have the same fields. Linkerd's own HTTPRoute is the kind of the
 * same name before its clusters had the Gateway API: https://linkerd.io/2/reference/httproute/
 */
const KINDS: readonly RouteKind[] = [
  kindOf('HTTPRoute', 'httproutes', ['v1']),
  kindOf('GRPCRoute', 'grpcroutes', ['v1']),
  kindOf('TLSRoute', 'tlsroutes', ['v1', 'v1alpha3', 'v1alpha2']),
  kindOf('TCPRoute', 'tcproutes', ['v1', 'v1alpha2']),
  {
    apiVersion: 'policy.linkerd.io/v1beta3',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    aliases: ['linkerdhttproute', 'linkerdhttproutes'],
    versions: ['v1beta3', 'v1beta2'],
  },
];

/** Few implementations serve it, and nobody has asked for its weights. */
const UDP_ROUTE: UnsplitKind = {
  apiVersion: `${GROUP}/v1`,
  kind: 'UDPRoute',
  plural: 'udproutes',
  versions: ['v1', 'v1alpha2'],
};

/**
 * Implementations have backends of their own kinds, which may be called as the Service is: Envoy Gateway's Backend
 * (https://gateway.envoyproxy.io/docs/tasks/traffic/backend), an InferencePool, a ServiceImport.
 */
const others: NonNullable<TrafficRouter['others']> = (object) => {
  const refs = listOf(fieldsOf(object['spec'])['rules']).flatMap((rule) => listOf(fieldsOf(rule)['backendRefs']));
  const other = refs.map(fieldsOf).find((ref) => !isService(ref));
  return other === undefined
    ? null
    : {
        whose: `leads to ${textOf(other['kind'])} ${textOf(other['name'])}, which is no Service`,
        wayOut: 'let its backendRefs name the Service',
      };
};

const router = weightedRouter({
  name: 'gateway-api',
  title: 'Kubernetes Gateway API: HTTPRoute, GRPCRoute, TLSRoute, TCPRoute',
  dialects: KINDS.map(backendRefs),
  unsplit: [{ kind: UDP_ROUTE, leads: (object, service) => leadsBy({ rules }, object, service) }],
  rung: 'V1',
  settleMs: GENERIC.settleMs,
  settleOf: (routes) => settleOf(routes.map(({ object }) => object)),
  writes: ['`spec.rules[].backendRefs[].weight`', 'an entry of `spec.rules[].backendRefs` for the canary'],
});

/** Kubernetes Gateway API: the weights of `backendRefs` in its routes. */
export const gatewayApi: TrafficRouter = { ...withPreview(withMirror(router, mirrorRules), [previewRoute]), others };
