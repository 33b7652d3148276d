// Lists unsupported routers, and common values of the `route` input that do not name a route.
import type { UnsupportedRouter } from '../../base/ports/unsupported-router.ts';

/**
 * The unsupported routers, each with an alternative to suggest. Their `aliases` must not overlap with a supported
 * router's aliases, which a test enforces.
 */
export const UNSUPPORTED_ROUTERS: readonly UnsupportedRouter[] = [
  {
    name: 'Open Service Mesh',
    aliases: ['osm', 'openservicemesh'],
    kinds: [
      {
        apiVersion: 'config.openservicemesh.io/v1alpha2',
        kind: 'MeshConfig',
        plural: 'meshconfigs',
        isNamespaced: true,
      },
      { apiVersion: 'policy.openservicemesh.io/v1alpha1', kind: 'Egress', plural: 'egresses', isNamespaced: true },
    ],
    sharedRouteKinds: ['trafficsplits.split.smi-spec.io'],
    // The Open Service Mesh repository is archived: https://github.com/openservicemesh/osm
    reason: 'Open Service Mesh is archived, and its TrafficSplits are not supported',
    advice: 'migrate to a mesh that supports HTTPRoute (Istio, Linkerd), or use `route: replicas`',
  },
  {
    name: 'Kuma TrafficRoute',
    aliases: ['trafficroute', 'trafficroutes', 'trafficroute.kuma.io', 'trafficroutes.kuma.io'],
    kinds: [{ apiVersion: 'kuma.io/v1alpha1', kind: 'TrafficRoute', plural: 'trafficroutes', isNamespaced: false }],
    sharedRouteKinds: [],
    // A TrafficRoute has no effect on traffic that a MeshHTTPRoute routes, and Kuma 3 does not have the kind:
    // https://kuma.io/docs/latest/policies/traffic-route/
    reason: 'a MeshHTTPRoute overrides a TrafficRoute, and Kuma 3 removes the kind',
    advice: 'use a MeshHTTPRoute',
  },
  {
    name: "Traefik's legacy API group",
    aliases: [
      'ingressroute.traefik.containo.us',
      'ingressroutes.traefik.containo.us',
      'traefikservice.traefik.containo.us',
      'traefikservices.traefik.containo.us',
    ],
    kinds: [
      {
        apiVersion: 'traefik.containo.us/v1alpha1',
        kind: 'TraefikService',
        plural: 'traefikservices',
        isNamespaced: true,
      },
      { apiVersion: 'traefik.containo.us/v1alpha1', kind: 'IngressRoute', plural: 'ingressroutes', isNamespaced: true },
    ],
    sharedRouteKinds: [],
    // Traefik 2.10 and 2.11 install the CRDs of both `traefik.io` and the legacy `traefik.containo.us`. The legacy
    // group is therefore reported only if one of its objects references the Service.
    runsBesideRouters: true,
    // Traefik 3 does not read the `traefik.containo.us` group: https://doc.traefik.io/traefik/migrate/v2-to-v3-details/
    reason: 'Traefik 3 no longer supports the API group `traefik.containo.us`',
    advice: 'recreate the objects in the API group `traefik.io` (Traefik 2.10 or newer)',
  },
  {
    name: 'HAProxy annotations',
    aliases: ['haproxy', 'haproxy-ingress'],
    kinds: [],
    sharedRouteKinds: [],
    // HAProxy evaluates a `route-acl` condition before all other paths, by path prefix
    // (https://github.com/haproxytech/kubernetes-ingress, pkg/route/route.go). For `blue-green-balance`, see
    // https://haproxy-ingress.github.io/docs/configuration/keys/#blue-green
    reason:
      "`route-acl` captures requests for the host's other Services, and `blue-green-balance` needs the canary pods in the stable Service",
    advice: 'use an HTTPRoute served by an HAProxy controller, or `route: replicas`',
    docsAnchor: 'haproxy',
  },
];

/**
 * Kinds that users mistakenly put in the `route` input, each with advice on what to write instead. A supported router's
 * alias takes precedence over these.
 */
export const MISTAKEN_ROUTE_KINDS: readonly { readonly aliases: readonly string[]; readonly advice: string }[] = [
  {
    aliases: ['service', 'services', 'svc'],
    advice:
      'a Service cannot split traffic by weight. Use the route in front of it, `replicas`, or `selector` for blue-green',
  },
  {
    aliases: ['deployment', 'deployments', 'deploy', 'replicaset', 'pod', 'pods'],
    advice: 'use `replicas`, without a name, to split traffic by pod count',
  },
  {
    aliases: ['knative', 'route.serving.knative.dev', 'routes.serving.knative.dev'],
    // Knative overwrites outside changes to a Route (knative/serving, pkg/reconciler/service/service.go).
    advice: 'Knative generates Routes from its Services. Set `deployment: ksvc/NAME`',
  },
  {
    aliases: ['gateway', 'gateways', 'gw', 'gatewayclass'],
    advice: 'a Gateway has no weights. Use the HTTPRoute, GRPCRoute or VirtualService attached to it',
  },
  {
    aliases: ['destinationrule', 'destinationrules', 'dr'],
    advice: 'a DestinationRule only defines subsets. Use the VirtualService that has the weights',
  },
  {
    aliases: ['kongplugin', 'kongplugins', 'kongingress', 'kongupstreampolicy', 'kong'],
    advice: 'Kong splits traffic with an HTTPRoute. Use `httproute/NAME`',
  },
  {
    aliases: ['ciliumenvoyconfig', 'ciliumenvoyconfigs', 'ciliumclusterwideenvoyconfig', 'cec', 'cilium'],
    advice: 'Cilium generates the CiliumEnvoyConfig from an HTTPRoute. Use the HTTPRoute',
  },
  {
    aliases: ['consul', 'servicerouter', 'servicerouters', 'serviceresolver', 'serviceresolvers', 'servicedefaults'],
    advice: 'Consul splits traffic with a ServiceSplitter. Use `servicesplitter/NAME`',
  },
  {
    aliases: ['rollout', 'rollouts'],
    advice: "Argo Rollouts manages a Rollout's traffic itself. `route` takes the route of a Deployment",
  },
  {
    aliases: ['canary', 'canaries'],
    advice: "Flagger manages a Canary's traffic itself. Delete the Canary, and set `route` to the route",
  },
  {
    aliases: ['mesh', 'meshservice', 'serviceentry', 'serviceprofile', 'sidecar', 'middleware'],
    advice: 'it has no weights. Use the object that has the weighted backends',
  },
];
