import { COPIED_KINDS, type CopiedKind } from '../../rollout/model/spec.ts';
import { groupOf, type Permission, type ResourceKind } from './objects.ts';

const type = (apiVersion: string, kind: string, plural: string): ResourceKind => ({ apiVersion, kind, plural });

/** Where the kinds live that `copy` takes. */
export const COPIED: Readonly<Record<CopiedKind, ResourceKind>> = {
  NetworkPolicy: { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
  PodDisruptionBudget: { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', plural: 'poddisruptionbudgets' },
  ServiceMonitor: { apiVersion: 'monitoring.coreos.com/v1', kind: 'ServiceMonitor', plural: 'servicemonitors' },
  DestinationRule: { apiVersion: 'networking.istio.io/v1', kind: 'DestinationRule', plural: 'destinationrules' },
  ApisixUpstream: { apiVersion: 'apisix.apache.org/v2', kind: 'ApisixUpstream', plural: 'apisixupstreams' },
  PodMonitor: { apiVersion: 'monitoring.coreos.com/v1', kind: 'PodMonitor', plural: 'podmonitors' },
  PodMonitoring: type('monitoring.googleapis.com/v1', 'PodMonitoring', 'podmonitorings'),
  // They select as ServiceMonitor and PodMonitor do: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1439
  VMServiceScrape: type('operator.victoriametrics.com/v1beta1', 'VMServiceScrape', 'vmservicescrapes'),
  VMPodScrape: type('operator.victoriametrics.com/v1beta1', 'VMPodScrape', 'vmpodscrapes'),
  AuthorizationPolicy: type('security.istio.io/v1', 'AuthorizationPolicy', 'authorizationpolicies'),
  PeerAuthentication: type('security.istio.io/v1', 'PeerAuthentication', 'peerauthentications'),
  RequestAuthentication: type('security.istio.io/v1', 'RequestAuthentication', 'requestauthentications'),
  Sidecar: type('networking.istio.io/v1', 'Sidecar', 'sidecars'),
  EnvoyFilter: type('networking.istio.io/v1alpha3', 'EnvoyFilter', 'envoyfilters'),
  CiliumNetworkPolicy: type('cilium.io/v2', 'CiliumNetworkPolicy', 'ciliumnetworkpolicies'),
  BackendTLSPolicy: type('gateway.networking.k8s.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
  HealthCheckPolicy: type('networking.gke.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'),
  GCPBackendPolicy: type('networking.gke.io/v1', 'GCPBackendPolicy', 'gcpbackendpolicies'),
  TargetGroupPolicy: type('application-networking.k8s.aws/v1alpha1', 'TargetGroupPolicy', 'targetgrouppolicies'),
  TargetGroupConfiguration: type('gateway.k8s.aws/v1beta1', 'TargetGroupConfiguration', 'targetgroupconfigurations'),
  BackendConfigPolicy: type('gateway.kgateway.dev/v1alpha1', 'BackendConfigPolicy', 'backendconfigpolicies'),
  UpstreamSettingsPolicy: type('gateway.nginx.org/v1alpha1', 'UpstreamSettingsPolicy', 'upstreamsettingspolicies'),
  AzureHealthCheckPolicy: type('alb.networking.azure.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'),
  AzureBackendTLSPolicy: type('alb.networking.azure.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
};

/** Those that have pods scraped. */
export const MONITOR_KINDS: readonly CopiedKind[] = [
  'ServiceMonitor',
  'PodMonitor',
  'PodMonitoring',
  'VMServiceScrape',
  'VMPodScrape',
];

/** Which of them a resource is; its version does not matter. null: none is copied. */
export const copiedKindOf = (of: Pick<ResourceKind, 'apiVersion' | 'kind'>): CopiedKind | null =>
  COPIED_KINDS.find((one) => COPIED[one].kind === of.kind && groupOf(COPIED[one]) === groupOf(of)) ?? null;

/** Needed when these kinds are asked for: their copies are made, marked and removed. */
export const copyPermissions = (kinds: readonly CopiedKind[]): readonly Permission[] =>
  kinds.map((kind) => ({
    group: groupOf(COPIED[kind]),
    resource: COPIED[kind].plural,
    verbs: ['get', 'list', 'create', 'patch', 'delete'],
    why: `\`copy: ${kind}\`: create, label and delete copies for the canary`,
  }));
