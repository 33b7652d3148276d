// What is known of each router before anything runs: the README's table is made from it too, so this file imports nothing.

export interface RouterRow {
  /** Of its case. */
  readonly name: string;
  readonly router: string;
  readonly kind: string;
  /** What tells it from another row of the same kind: `by subset`. */
  readonly by?: string;
  /** `official, GO MODULE VERSION`, `own schema` (from the documented fields), or `built in`. */
  readonly schema: string;
  /** Real, and counted from outside; null: none can run on the stack. */
  readonly plane: string | null;
  /** Without one: the real proxy behind it, which the suite `proxies` configures as the controller would. */
  readonly proxy?: string;
}

const OWN = 'own schema';
const BUILT_IN = 'built in';
const GATEWAY_API = 'official, sigs.k8s.io/gateway-api 1.5.1';
const ISTIO = 'official, istio.io/istio 1.31';
const TRAEFIK = 'official, github.com/traefik/traefik/v3 3.7.10';
const F5 = 'official of 2021, github.com/nginxinc/kubernetes-ingress 1.12.5';
const ARGO = 'official, as in github.com/argoproj/argo-rollouts 1.9.1';

const BY_TRAEFIK = 'Traefik 3.7.1';
const BY_ISTIO = 'istiod 1.31 + Envoy';

const NGINX = 'nginx 1.22, configured as its controller does';
const HAPROXY = 'HAProxy 2.6, configured as its controller does';

const row = (
  name: string,
  router: string,
  kind: string,
  schema: string,
  plane: string | null = null,
  by?: string,
): RouterRow => ({ name, router, kind, schema, plane, ...(by !== undefined && { by }) });

export const ROWS: readonly RouterRow[] = [
  row('httproute-traefik', 'gateway-api', 'HTTPRoute', GATEWAY_API, BY_TRAEFIK),
  row('httproute-istio', 'gateway-api', 'HTTPRoute', GATEWAY_API, BY_ISTIO),
  row('grpcroute', 'gateway-api', 'GRPCRoute', GATEWAY_API, BY_TRAEFIK),
  row('tlsroute', 'gateway-api', 'TLSRoute', GATEWAY_API, BY_TRAEFIK),
  row(
    'tcproute',
    'gateway-api',
    'TCPRoute',
    'official, sigs.k8s.io/gateway-api 1.6.1 (experimental channel)',
    BY_TRAEFIK,
  ),
  row('linkerd', 'gateway-api', 'HTTPRoute', OWN, null, 'of Linkerd'),
  row('virtualservice-host', 'istio', 'VirtualService', ISTIO, BY_ISTIO, 'by host'),
  row('virtualservice-subset', 'istio', 'VirtualService', ISTIO, BY_ISTIO, 'by subset'),
  row('virtualservice-shared', 'istio', 'VirtualService', ISTIO, BY_ISTIO, 'by subset, beside another Deployment'),
  row('replicas', 'replicas', 'Deployment', BUILT_IN, 'Deployments, behind Traefik 3.7.1'),
  row('alb', 'alb', 'Ingress', BUILT_IN, null, 'with action annotations'),
  row('nginx', 'nginx', 'Ingress', BUILT_IN, `${BY_TRAEFIK} (its nginx provider)`, 'with canary annotations'),
  row('ingressroute', 'traefik', 'IngressRoute', TRAEFIK, BY_TRAEFIK),
  row('traefikservice', 'traefik', 'TraefikService', TRAEFIK, BY_TRAEFIK),
  row('ingressroutetcp', 'traefik', 'IngressRouteTCP', TRAEFIK, BY_TRAEFIK),
  { ...row('openshift', 'openshift', 'Route', 'official, github.com/openshift/api 20260501'), proxy: HAPROXY },
  { ...row('virtualserver', 'f5', 'VirtualServer', F5), proxy: NGINX },
  { ...row('virtualserverroute', 'f5', 'VirtualServerRoute', F5), proxy: NGINX },
  row(
    'httpproxy',
    'contour',
    'HTTPProxy',
    'official, github.com/projectcontour/contour 1.33.8',
    'Contour 1.33.8 + Envoy',
  ),
  row('skipper', 'skipper', 'Ingress', BUILT_IN, null, 'with weight annotations'),
  row('routegroup', 'skipper', 'RouteGroup', 'official, github.com/zalando/skipper 0.16.0'),
  row('meshhttproute', 'kuma', 'MeshHTTPRoute', OWN),
  row('meshtcproute', 'kuma', 'MeshTCPRoute', OWN),
  row('apisixroute', 'apisix', 'ApisixRoute', ARGO),
  row('mapping', 'emissary', 'Mapping', 'official, github.com/emissary-ingress/emissary/v3 3.9.1'),
  row('routetable', 'gloo', 'RouteTable', OWN),
  row('gloo-virtualservice', 'gloo', 'VirtualService', OWN),
  row('ksvc', 'knative', 'Service', 'official, knative.dev/serving 0.51.0'),
  row('trafficsplit', 'smi', 'TrafficSplit', ARGO),
  row('appmesh', 'appmesh', 'VirtualRouter', OWN),
  row('servicesplitter', 'consul', 'ServiceSplitter', OWN),
];

/** With the routers whose cases are in test/e2e/real-node, because they need kube-proxy. */
export const ALL_ROWS: readonly RouterRow[] = [
  ...ROWS,
  row('selector', 'selector', 'Service', BUILT_IN, `kube-proxy 1.34 and ${BY_TRAEFIK}`),
];
