import type { ApiPath } from './kube.ts';

/** A kind, with the API version and resource name under which it is served. */
export interface KindDescriptor {
  readonly kind: string;
  readonly apiVersion: string;
  readonly plural: string;
  readonly namespaced: boolean;
}

const defineNamespacedKind = (kind: string, apiVersion: string, plural: string): KindDescriptor => ({
  kind,
  apiVersion,
  plural,
  namespaced: true,
});
const defineClusterScopedKind = (kind: string, apiVersion: string, plural: string): KindDescriptor => ({
  ...defineNamespacedKind(kind, apiVersion, plural),
  namespaced: false,
});

/** Kinds that the stack does not serve. A suite must install their CRDs before it uses them. */
export const CUSTOM_KINDS: readonly KindDescriptor[] = [
  defineNamespacedKind('ServiceMonitor', 'monitoring.coreos.com/v1', 'servicemonitors'),
  defineNamespacedKind('PodMonitor', 'monitoring.coreos.com/v1', 'podmonitors'),
  defineNamespacedKind('ScaledObject', 'keda.sh/v1alpha1', 'scaledobjects'),
  defineNamespacedKind('VerticalPodAutoscaler', 'autoscaling.k8s.io/v1', 'verticalpodautoscalers'),
  defineNamespacedKind('SecurityGroupPolicy', 'vpcresources.k8s.aws/v1beta1', 'securitygrouppolicies'),
  defineNamespacedKind('DestinationRule', 'networking.istio.io/v1', 'destinationrules'),
  defineNamespacedKind('Sidecar', 'networking.istio.io/v1', 'sidecars'),
  defineNamespacedKind('EnvoyFilter', 'networking.istio.io/v1alpha3', 'envoyfilters'),
  defineNamespacedKind('AuthorizationPolicy', 'security.istio.io/v1', 'authorizationpolicies'),
  defineNamespacedKind('PeerAuthentication', 'security.istio.io/v1', 'peerauthentications'),
  defineNamespacedKind('RequestAuthentication', 'security.istio.io/v1', 'requestauthentications'),
  defineNamespacedKind('Server', 'policy.linkerd.io/v1beta3', 'servers'),
  defineNamespacedKind('CiliumNetworkPolicy', 'cilium.io/v2', 'ciliumnetworkpolicies'),
  defineNamespacedKind('BackendTrafficPolicy', 'gateway.envoyproxy.io/v1alpha1', 'backendtrafficpolicies'),
  defineNamespacedKind('SecurityPolicy', 'gateway.envoyproxy.io/v1alpha1', 'securitypolicies'),
  defineNamespacedKind('XBackendTrafficPolicy', 'gateway.networking.x-k8s.io/v1alpha1', 'xbackendtrafficpolicies'),
  defineNamespacedKind('BackendConfigPolicy', 'gateway.kgateway.dev/v1alpha1', 'backendconfigpolicies'),
  defineNamespacedKind('UpstreamSettingsPolicy', 'gateway.nginx.org/v1alpha1', 'upstreamsettingspolicies'),
  defineNamespacedKind('GCPBackendPolicy', 'networking.gke.io/v1', 'gcpbackendpolicies'),
  defineNamespacedKind('HealthCheckPolicy', 'networking.gke.io/v1', 'healthcheckpolicies'),
  defineNamespacedKind('TargetGroupPolicy', 'application-networking.k8s.aws/v1alpha1', 'targetgrouppolicies'),
  defineNamespacedKind('TargetGroupConfiguration', 'gateway.k8s.aws/v1beta1', 'targetgroupconfigurations'),
];

/** Kinds that commonly accompany an application, and that every stack serves. */
export const NEIGHBOUR_KINDS: readonly KindDescriptor[] = [
  defineNamespacedKind('Secret', 'v1', 'secrets'),
  defineNamespacedKind('ResourceQuota', 'v1', 'resourcequotas'),
  defineNamespacedKind('LimitRange', 'v1', 'limitranges'),
  defineNamespacedKind('PersistentVolumeClaim', 'v1', 'persistentvolumeclaims'),
  defineNamespacedKind('StatefulSet', 'apps/v1', 'statefulsets'),
  defineNamespacedKind('DaemonSet', 'apps/v1', 'daemonsets'),
  defineNamespacedKind('NetworkPolicy', 'networking.k8s.io/v1', 'networkpolicies'),
  defineNamespacedKind('Ingress', 'networking.k8s.io/v1', 'ingresses'),
  defineNamespacedKind('PodDisruptionBudget', 'policy/v1', 'poddisruptionbudgets'),
  defineNamespacedKind('HorizontalPodAutoscaler', 'autoscaling/v2', 'horizontalpodautoscalers'),
  defineNamespacedKind('BackendTLSPolicy', 'gateway.networking.k8s.io/v1', 'backendtlspolicies'),
];

/**
 * Routing kinds other than HTTPRoute and GRPCRoute. The `routers` suite installs the CRDs that no data plane of the
 * stack provides.
 */
export const ROUTE_KINDS: readonly KindDescriptor[] = [
  defineNamespacedKind('TLSRoute', 'gateway.networking.k8s.io/v1', 'tlsroutes'),
  defineNamespacedKind('TCPRoute', 'gateway.networking.k8s.io/v1', 'tcproutes'),
  defineNamespacedKind('VirtualService', 'networking.istio.io/v1', 'virtualservices'),
  defineNamespacedKind('Gateway', 'networking.istio.io/v1', 'gateways'),
  defineNamespacedKind('Gateway', 'gateway.networking.k8s.io/v1', 'gateways'),
  defineNamespacedKind('TraefikService', 'traefik.io/v1alpha1', 'traefikservices'),
  defineNamespacedKind('IngressRoute', 'traefik.io/v1alpha1', 'ingressroutes'),
  defineNamespacedKind('IngressRouteTCP', 'traefik.io/v1alpha1', 'ingressroutetcps'),
  defineNamespacedKind('Route', 'route.openshift.io/v1', 'routes'),
  defineNamespacedKind('Service', 'serving.knative.dev/v1', 'services'),
  defineNamespacedKind('Revision', 'serving.knative.dev/v1', 'revisions'),
  defineNamespacedKind('VirtualServer', 'k8s.nginx.org/v1', 'virtualservers'),
  defineNamespacedKind('VirtualServerRoute', 'k8s.nginx.org/v1', 'virtualserverroutes'),
  defineNamespacedKind('HTTPProxy', 'projectcontour.io/v1', 'httpproxies'),
  defineNamespacedKind('RouteGroup', 'zalando.org/v1', 'routegroups'),
  defineNamespacedKind('MeshHTTPRoute', 'kuma.io/v1alpha1', 'meshhttproutes'),
  defineNamespacedKind('MeshTCPRoute', 'kuma.io/v1alpha1', 'meshtcproutes'),
  defineNamespacedKind('HTTPRoute', 'policy.linkerd.io/v1beta3', 'httproutes'),
  defineNamespacedKind('ApisixRoute', 'apisix.apache.org/v2', 'apisixroutes'),
  defineNamespacedKind('Mapping', 'getambassador.io/v3alpha1', 'mappings'),
  defineNamespacedKind('RouteTable', 'gateway.solo.io/v1', 'routetables'),
  defineNamespacedKind('VirtualService', 'gateway.solo.io/v1', 'virtualservices'),
  defineNamespacedKind('TrafficSplit', 'split.smi-spec.io/v1alpha4', 'trafficsplits'),
  defineNamespacedKind('VirtualRouter', 'appmesh.k8s.aws/v1beta2', 'virtualrouters'),
  defineNamespacedKind('VirtualNode', 'appmesh.k8s.aws/v1beta2', 'virtualnodes'),
  defineNamespacedKind('Upstream', 'gloo.solo.io/v1', 'upstreams'),
  defineNamespacedKind('ServiceSplitter', 'consul.hashicorp.com/v1alpha1', 'servicesplitters'),
];

const KINDS: readonly KindDescriptor[] = [
  ...CUSTOM_KINDS,
  ...NEIGHBOUR_KINDS,
  defineNamespacedKind('Deployment', 'apps/v1', 'deployments'),
  defineNamespacedKind('Service', 'v1', 'services'),
  defineNamespacedKind('ConfigMap', 'v1', 'configmaps'),
  defineNamespacedKind('HTTPRoute', 'gateway.networking.k8s.io/v1', 'httproutes'),
  defineNamespacedKind('GRPCRoute', 'gateway.networking.k8s.io/v1', 'grpcroutes'),
  defineNamespacedKind('EndpointSlice', 'discovery.k8s.io/v1', 'endpointslices'),
  defineNamespacedKind('ServiceAccount', 'v1', 'serviceaccounts'),
  defineNamespacedKind('Role', 'rbac.authorization.k8s.io/v1', 'roles'),
  defineNamespacedKind('RoleBinding', 'rbac.authorization.k8s.io/v1', 'rolebindings'),
  defineClusterScopedKind('Node', 'v1', 'nodes'),
  defineClusterScopedKind('PersistentVolume', 'v1', 'persistentvolumes'),
  defineClusterScopedKind('PriorityClass', 'scheduling.k8s.io/v1', 'priorityclasses'),
  defineClusterScopedKind(
    'MutatingWebhookConfiguration',
    'admissionregistration.k8s.io/v1',
    'mutatingwebhookconfigurations',
  ),
  defineClusterScopedKind('ClusterRole', 'rbac.authorization.k8s.io/v1', 'clusterroles'),
  defineClusterScopedKind('ClusterRoleBinding', 'rbac.authorization.k8s.io/v1', 'clusterrolebindings'),
  defineClusterScopedKind('CustomResourceDefinition', 'apiextensions.k8s.io/v1', 'customresourcedefinitions'),
  ...ROUTE_KINDS,
];

const buildCollectionPath = ({ apiVersion, plural, namespaced }: KindDescriptor, namespace: string): ApiPath => {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  return namespaced ? `${root}/namespaces/${namespace}/${plural}` : `${root}/${plural}`;
};

const getApiGroup = (apiVersion: string): string => (apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '');

const findKindByName = (name: string): KindDescriptor | undefined =>
  KINDS.find(({ kind }) => kind === name) ??
  KINDS.find(({ kind, apiVersion }) => `${kind}.${getApiGroup(apiVersion)}` === name);

/**
 * Returns an unambiguous name for a kind: `Service`, or `Service.serving.knative.dev` if another API group has the bare
 * name.
 */
export const getQualifiedKindName = ({ kind, apiVersion }: Pick<KindDescriptor, 'kind' | 'apiVersion'>): string => {
  const defaultKind = findKindByName(kind);
  return defaultKind === undefined || getApiGroup(defaultKind.apiVersion) === getApiGroup(apiVersion)
    ? kind
    : `${kind}.${getApiGroup(apiVersion)}`;
};

/** Returns the API path of a kind's collection, given the kind's name. */
export const getCollectionPath = (name: string, namespace: string): ApiPath => {
  const descriptor = findKindByName(name);
  if (!descriptor) throw new Error(`no path is known for the kind ${name}: add it to test/e2e/harness/kinds.ts`);
  return buildCollectionPath(descriptor, namespace);
};
