import { COPIED_KINDS, type CopiedKind } from '../model/spec.ts';
import { getApiGroup, type Permission } from './objects.ts';
import type { ResourceKind } from './refs.ts';

const createResourceKind = (apiVersion: string, kind: string, plural: string): ResourceKind => ({
  apiVersion,
  kind,
  plural,
});

/** The API version and plural of each kind that the `copy` input accepts. */
export const COPIED_RESOURCE_KINDS: Readonly<Record<CopiedKind, ResourceKind>> = {
  NetworkPolicy: { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
  PodDisruptionBudget: { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', plural: 'poddisruptionbudgets' },
  ServiceMonitor: { apiVersion: 'monitoring.coreos.com/v1', kind: 'ServiceMonitor', plural: 'servicemonitors' },
  DestinationRule: { apiVersion: 'networking.istio.io/v1', kind: 'DestinationRule', plural: 'destinationrules' },
  ApisixUpstream: { apiVersion: 'apisix.apache.org/v2', kind: 'ApisixUpstream', plural: 'apisixupstreams' },
  PodMonitor: { apiVersion: 'monitoring.coreos.com/v1', kind: 'PodMonitor', plural: 'podmonitors' },
  PodMonitoring: createResourceKind('monitoring.googleapis.com/v1', 'PodMonitoring', 'podmonitorings'),
  // VMServiceScrape and VMPodScrape select their targets like ServiceMonitor and PodMonitor:
  // https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1439
  VMServiceScrape: createResourceKind('operator.victoriametrics.com/v1beta1', 'VMServiceScrape', 'vmservicescrapes'),
  VMPodScrape: createResourceKind('operator.victoriametrics.com/v1beta1', 'VMPodScrape', 'vmpodscrapes'),
  AuthorizationPolicy: createResourceKind('security.istio.io/v1', 'AuthorizationPolicy', 'authorizationpolicies'),
  PeerAuthentication: createResourceKind('security.istio.io/v1', 'PeerAuthentication', 'peerauthentications'),
  RequestAuthentication: createResourceKind('security.istio.io/v1', 'RequestAuthentication', 'requestauthentications'),
  Sidecar: createResourceKind('networking.istio.io/v1', 'Sidecar', 'sidecars'),
  EnvoyFilter: createResourceKind('networking.istio.io/v1alpha3', 'EnvoyFilter', 'envoyfilters'),
  CiliumNetworkPolicy: createResourceKind('cilium.io/v2', 'CiliumNetworkPolicy', 'ciliumnetworkpolicies'),
  BackendTLSPolicy: createResourceKind('gateway.networking.k8s.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
  HealthCheckPolicy: createResourceKind('networking.gke.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'),
  GCPBackendPolicy: createResourceKind('networking.gke.io/v1', 'GCPBackendPolicy', 'gcpbackendpolicies'),
  TargetGroupPolicy: createResourceKind(
    'application-networking.k8s.aws/v1alpha1',
    'TargetGroupPolicy',
    'targetgrouppolicies',
  ),
  TargetGroupConfiguration: createResourceKind(
    'gateway.k8s.aws/v1beta1',
    'TargetGroupConfiguration',
    'targetgroupconfigurations',
  ),
  BackendConfigPolicy: createResourceKind(
    'gateway.kgateway.dev/v1alpha1',
    'BackendConfigPolicy',
    'backendconfigpolicies',
  ),
  UpstreamSettingsPolicy: createResourceKind(
    'gateway.nginx.org/v1alpha1',
    'UpstreamSettingsPolicy',
    'upstreamsettingspolicies',
  ),
  AzureHealthCheckPolicy: createResourceKind('alb.networking.azure.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'),
  AzureBackendTLSPolicy: createResourceKind('alb.networking.azure.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
};

/** The kinds in the `copy` input that configure metrics scraping for pods. */
export const MONITOR_KINDS: readonly CopiedKind[] = [
  'ServiceMonitor',
  'PodMonitor',
  'PodMonitoring',
  'VMServiceScrape',
  'VMPodScrape',
];

/**
 * Finds the value of the `copy` input that matches this resource's kind and API group, ignoring the version. Returns
 * null if the resource cannot be copied.
 */
export const findCopyableKind = (resource: Pick<ResourceKind, 'apiVersion' | 'kind'>): CopiedKind | null =>
  COPIED_KINDS.find(
    (copiedKind) =>
      COPIED_RESOURCE_KINDS[copiedKind].kind === resource.kind &&
      getApiGroup(COPIED_RESOURCE_KINDS[copiedKind]) === getApiGroup(resource),
  ) ?? null;

/** Lists the RBAC permissions needed to create, label and delete the canary's copies of these kinds. */
export const listCopyPermissions = (kinds: readonly CopiedKind[]): readonly Permission[] =>
  kinds.map((kind) => ({
    group: getApiGroup(COPIED_RESOURCE_KINDS[kind]),
    resource: COPIED_RESOURCE_KINDS[kind].plural,
    verbs: ['get', 'list', 'create', 'patch', 'delete'],
    why: `\`copy: ${kind}\`: create, label and delete copies for the canary`,
  }));
