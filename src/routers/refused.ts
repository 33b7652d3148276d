// Routers that are not supported, and words for `route` that name none.
import type { RefusedRoute } from '../ports/refused-route.ts';

/** Refused with the way out. A word of a router must not be one of these: a test holds it. */
export const REFUSED_ROUTES: readonly RefusedRoute[] = [
  {
    name: 'Open Service Mesh',
    words: ['osm', 'openservicemesh'],
    kinds: [
      {
        apiVersion: 'config.openservicemesh.io/v1alpha2',
        kind: 'MeshConfig',
        plural: 'meshconfigs',
        isNamespaced: true,
      },
      { apiVersion: 'policy.openservicemesh.io/v1alpha1', kind: 'Egress', plural: 'egresses', isNamespaced: true },
    ],
    takes: ['trafficsplits.split.smi-spec.io'],
    // https://github.com/openservicemesh/osm: archived.
    why: 'Open Service Mesh is archived, and its TrafficSplits are not worked with',
    wayOut: 'move to a mesh that splits by HTTPRoute (Istio, Linkerd) and name that, or use `route: replicas`',
  },
  {
    name: 'TrafficRoute of Kuma',
    words: ['trafficroute', 'trafficroutes', 'trafficroute.kuma.io', 'trafficroutes.kuma.io'],
    kinds: [{ apiVersion: 'kuma.io/v1alpha1', kind: 'TrafficRoute', plural: 'trafficroutes', isNamespaced: false }],
    takes: [],
    // https://kuma.io/docs/latest/policies/traffic-route/: without effect on what a MeshHTTPRoute routes; Kuma 3 has no such kind.
    why: 'a TrafficRoute has no effect beside a MeshHTTPRoute, and Kuma 3 removes it',
    wayOut: 'write a MeshHTTPRoute and name that',
  },
  {
    name: 'the old group of Traefik',
    words: [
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
    takes: [],
    // Traefik 2.10 and 2.11 come with the definitions of both groups.
    isUsual: true,
    // https://doc.traefik.io/traefik/migrate/v2-to-v3-details/: the group is no longer read.
    why: 'Traefik 3 does not read the group `traefik.containo.us` any more',
    wayOut: 'write the same objects in the group `traefik.io`, which Traefik reads from 2.10 on, and name those',
  },
  {
    name: 'the annotations of HAProxy',
    words: ['haproxy', 'haproxy-ingress'],
    kinds: [],
    takes: [],
    // https://github.com/haproxytech/kubernetes-ingress (pkg/route/route.go: a condition of its own is asked before all paths,
    // by the beginning of the path) and https://haproxy-ingress.github.io/docs/configuration/keys/#blue-green.
    why: "`route-acl` takes requests from other Services of the host, and `blue-green-balance` needs the canary's pods in stable's Service",
    wayOut: 'name an HTTPRoute that an HAProxy controller serves, or use `route: replicas`',
    page: 'haproxy',
  },
];

/** Words that users write for a route, and that are none: what to write instead. A router's own word counts before these. */
export const WORDS_INSTEAD: readonly { readonly words: readonly string[]; readonly advice: string }[] = [
  {
    words: ['service', 'services', 'svc'],
    advice: 'a Service splits nothing by weight: name the route that leads to it, or write `replicas`',
  },
  {
    words: ['deployment', 'deployments', 'deploy', 'replicaset', 'pod', 'pods'],
    advice: '`replicas`, without a name, splits by the number of pods of the two Deployments',
  },
  {
    words: ['knative', 'route.serving.knative.dev', 'routes.serving.knative.dev'],
    // What somebody else writes into a Route is overwritten (knative/serving, pkg/reconciler/service/service.go).
    advice: 'Knative makes its Routes from its Services: release the Service, by `deployment: ksvc/NAME`',
  },
  {
    words: ['gateway', 'gateways', 'gw', 'gatewayclass'],
    advice: 'a Gateway only listens: name the HTTPRoute or GRPCRoute, or the VirtualService, that is attached to it',
  },
  {
    words: ['destinationrule', 'destinationrules', 'dr'],
    advice: 'a DestinationRule only defines subsets: name the VirtualService that has the weights',
  },
  {
    words: ['kongplugin', 'kongplugins', 'kongingress', 'kongupstreampolicy', 'kong'],
    advice: 'Kong splits by the weights of an HTTPRoute: name that (`httproute/NAME`)',
  },
  {
    words: ['ciliumenvoyconfig', 'ciliumenvoyconfigs', 'ciliumclusterwideenvoyconfig', 'cec', 'cilium'],
    advice: 'Cilium splits by the weights of an HTTPRoute, and makes the CiliumEnvoyConfig from it: name the HTTPRoute',
  },
  {
    words: ['consul', 'servicerouter', 'servicerouters', 'serviceresolver', 'serviceresolvers', 'servicedefaults'],
    advice: 'Consul splits by the weights of a ServiceSplitter: name that (`servicesplitter/NAME`)',
  },
  {
    words: ['rollout', 'rollouts'],
    advice:
      "Argo Rollouts shifts the traffic of a Rollout itself: this action releases a Deployment, by that one's route",
  },
  {
    words: ['canary', 'canaries'],
    advice: 'Flagger shifts the traffic of a Canary itself: remove that, and name the route',
  },
  {
    words: ['mesh', 'meshservice', 'serviceentry', 'serviceprofile', 'sidecar', 'middleware'],
    advice: 'it has no weights: name the object whose entries have them',
  },
];
