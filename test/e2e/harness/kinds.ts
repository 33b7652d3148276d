import type { Path } from './kube.ts';

/** Where a kind is served. */
export interface Served {
  readonly kind: string;
  readonly apiVersion: string;
  readonly plural: string;
  readonly namespaced: boolean;
}

const inNamespace = (kind: string, apiVersion: string, plural: string): Served => ({
  kind,
  apiVersion,
  plural,
  namespaced: true,
});
const inCluster = (kind: string, apiVersion: string, plural: string): Served => ({
  ...inNamespace(kind, apiVersion, plural),
  namespaced: false,
});

/** Kinds that have no Go code in the stack, and which a suite has to define before it uses them. */
export const CUSTOM_KINDS: readonly Served[] = [
  inNamespace('ServiceMonitor', 'monitoring.coreos.com/v1', 'servicemonitors'),
  inNamespace('PodMonitor', 'monitoring.coreos.com/v1', 'podmonitors'),
  inNamespace('ScaledObject', 'keda.sh/v1alpha1', 'scaledobjects'),
  inNamespace('VerticalPodAutoscaler', 'autoscaling.k8s.io/v1', 'verticalpodautoscalers'),
  inNamespace('DestinationRule', 'networking.istio.io/v1', 'destinationrules'),
  inNamespace('Sidecar', 'networking.istio.io/v1', 'sidecars'),
  inNamespace('EnvoyFilter', 'networking.istio.io/v1alpha3', 'envoyfilters'),
  inNamespace('AuthorizationPolicy', 'security.istio.io/v1', 'authorizationpolicies'),
  inNamespace('PeerAuthentication', 'security.istio.io/v1', 'peerauthentications'),
  inNamespace('RequestAuthentication', 'security.istio.io/v1', 'requestauthentications'),
  inNamespace('Server', 'policy.linkerd.io/v1beta3', 'servers'),
  inNamespace('CiliumNetworkPolicy', 'cilium.io/v2', 'ciliumnetworkpolicies'),
  inNamespace('BackendTrafficPolicy', 'gateway.envoyproxy.io/v1alpha1', 'backendtrafficpolicies'),
  inNamespace('SecurityPolicy', 'gateway.envoyproxy.io/v1alpha1', 'securitypolicies'),
  inNamespace('XBackendTrafficPolicy', 'gateway.networking.x-k8s.io/v1alpha1', 'xbackendtrafficpolicies'),
  inNamespace('BackendConfigPolicy', 'gateway.kgateway.dev/v1alpha1', 'backendconfigpolicies'),
  inNamespace('UpstreamSettingsPolicy', 'gateway.nginx.org/v1alpha1', 'upstreamsettingspolicies'),
  inNamespace('GCPBackendPolicy', 'networking.gke.io/v1', 'gcpbackendpolicies'),
  inNamespace('HealthCheckPolicy', 'networking.gke.io/v1', 'healthcheckpolicies'),
  inNamespace('TargetGroupPolicy', 'application-networking.k8s.aws/v1alpha1', 'targetgrouppolicies'),
  inNamespace('TargetGroupConfiguration', 'gateway.k8s.aws/v1beta1', 'targetgroupconfigurations'),
];

/** Kinds beside an application that every stack serves. */
export const NEIGHBOUR_KINDS: readonly Served[] = [
  inNamespace('Secret', 'v1', 'secrets'),
  inNamespace('ResourceQuota', 'v1', 'resourcequotas'),
  inNamespace('LimitRange', 'v1', 'limitranges'),
  inNamespace('PersistentVolumeClaim', 'v1', 'persistentvolumeclaims'),
  inNamespace('StatefulSet', 'apps/v1', 'statefulsets'),
  inNamespace('DaemonSet', 'apps/v1', 'daemonsets'),
  inNamespace('NetworkPolicy', 'networking.k8s.io/v1', 'networkpolicies'),
  inNamespace('Ingress', 'networking.k8s.io/v1', 'ingresses'),
  inNamespace('PodDisruptionBudget', 'policy/v1', 'poddisruptionbudgets'),
  inNamespace('HorizontalPodAutoscaler', 'autoscaling/v2', 'horizontalpodautoscalers'),
  inNamespace('BackendTLSPolicy', 'gateway.networking.k8s.io/v1', 'backendtlspolicies'),
];

/** What routes traffic, beside HTTPRoute and GRPCRoute: the suite `routers` defines what no data plane of the stack brings. */
export const ROUTE_KINDS: readonly Served[] = [
  inNamespace('TLSRoute', 'gateway.networking.k8s.io/v1', 'tlsroutes'),
  inNamespace('TCPRoute', 'gateway.networking.k8s.io/v1', 'tcproutes'),
  inNamespace('VirtualService', 'networking.istio.io/v1', 'virtualservices'),
  inNamespace('Gateway', 'networking.istio.io/v1', 'gateways'),
  inNamespace('Gateway', 'gateway.networking.k8s.io/v1', 'gateways'),
  inNamespace('TraefikService', 'traefik.io/v1alpha1', 'traefikservices'),
  inNamespace('IngressRoute', 'traefik.io/v1alpha1', 'ingressroutes'),
  inNamespace('IngressRouteTCP', 'traefik.io/v1alpha1', 'ingressroutetcps'),
  inNamespace('Route', 'route.openshift.io/v1', 'routes'),
  inNamespace('Service', 'serving.knative.dev/v1', 'services'),
  inNamespace('Revision', 'serving.knative.dev/v1', 'revisions'),
  inNamespace('VirtualServer', 'k8s.nginx.org/v1', 'virtualservers'),
  inNamespace('VirtualServerRoute', 'k8s.nginx.org/v1', 'virtualserverroutes'),
  inNamespace('HTTPProxy', 'projectcontour.io/v1', 'httpproxies'),
  inNamespace('RouteGroup', 'zalando.org/v1', 'routegroups'),
  inNamespace('MeshHTTPRoute', 'kuma.io/v1alpha1', 'meshhttproutes'),
  inNamespace('MeshTCPRoute', 'kuma.io/v1alpha1', 'meshtcproutes'),
  inNamespace('HTTPRoute', 'policy.linkerd.io/v1beta3', 'httproutes'),
  inNamespace('ApisixRoute', 'apisix.apache.org/v2', 'apisixroutes'),
  inNamespace('Mapping', 'getambassador.io/v3alpha1', 'mappings'),
  inNamespace('RouteTable', 'gateway.solo.io/v1', 'routetables'),
  inNamespace('VirtualService', 'gateway.solo.io/v1', 'virtualservices'),
  inNamespace('TrafficSplit', 'split.smi-spec.io/v1alpha4', 'trafficsplits'),
  inNamespace('VirtualRouter', 'appmesh.k8s.aws/v1beta2', 'virtualrouters'),
  inNamespace('VirtualNode', 'appmesh.k8s.aws/v1beta2', 'virtualnodes'),
  inNamespace('Upstream', 'gloo.solo.io/v1', 'upstreams'),
  inNamespace('ServiceSplitter', 'consul.hashicorp.com/v1alpha1', 'servicesplitters'),
];

const KINDS: readonly Served[] = [
  ...CUSTOM_KINDS,
  ...NEIGHBOUR_KINDS,
  inNamespace('Deployment', 'apps/v1', 'deployments'),
  inNamespace('Service', 'v1', 'services'),
  inNamespace('ConfigMap', 'v1', 'configmaps'),
  inNamespace('HTTPRoute', 'gateway.networking.k8s.io/v1', 'httproutes'),
  inNamespace('GRPCRoute', 'gateway.networking.k8s.io/v1', 'grpcroutes'),
  inNamespace('EndpointSlice', 'discovery.k8s.io/v1', 'endpointslices'),
  inNamespace('ServiceAccount', 'v1', 'serviceaccounts'),
  inNamespace('Role', 'rbac.authorization.k8s.io/v1', 'roles'),
  inNamespace('RoleBinding', 'rbac.authorization.k8s.io/v1', 'rolebindings'),
  inCluster('Node', 'v1', 'nodes'),
  inCluster('PersistentVolume', 'v1', 'persistentvolumes'),
  inCluster('PriorityClass', 'scheduling.k8s.io/v1', 'priorityclasses'),
  inCluster('MutatingWebhookConfiguration', 'admissionregistration.k8s.io/v1', 'mutatingwebhookconfigurations'),
  inCluster('ClusterRole', 'rbac.authorization.k8s.io/v1', 'clusterroles'),
  inCluster('ClusterRoleBinding', 'rbac.authorization.k8s.io/v1', 'clusterrolebindings'),
  inCluster('CustomResourceDefinition', 'apiextensions.k8s.io/v1', 'customresourcedefinitions'),
  ...ROUTE_KINDS,
];

const pathOf = ({ apiVersion, plural, namespaced }: Served, namespace: string): Path => {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  return namespaced ? `${root}/namespaces/${namespace}/${plural}` : `${root}/${plural}`;
};

const groupOf = (apiVersion: string): string => (apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '');

const servedBy = (name: string): Served | undefined =>
  KINDS.find(({ kind }) => kind === name) ??
  KINDS.find(({ kind, apiVersion }) => `${kind}.${groupOf(apiVersion)}` === name);

/** The name of a kind among all groups: `Service`, and `Service.serving.knative.dev` where the bare name is another's. */
export const kindName = ({ kind, apiVersion }: Pick<Served, 'kind' | 'apiVersion'>): string => {
  const bare = servedBy(kind);
  return bare === undefined || groupOf(bare.apiVersion) === groupOf(apiVersion)
    ? kind
    : `${kind}.${groupOf(apiVersion)}`;
};

/** Where the objects of a kind live, by the kind's name. */
export const collectionOf = (name: string, namespace: string): Path => {
  const served = servedBy(name);
  if (!served) throw new Error(`no path is known for the kind ${name}: add it to test/e2e/harness/kinds.ts`);
  return pathOf(served, namespace);
};
