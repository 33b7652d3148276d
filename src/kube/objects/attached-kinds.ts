/** Policies that name whom they are for: pods by their labels, or a Service. */
export const ATTACHED_KINDS = [
  'AuthorizationPolicy',
  'PeerAuthentication',
  'RequestAuthentication',
  'Sidecar',
  'EnvoyFilter',
  'CiliumNetworkPolicy',
  'BackendTLSPolicy',
  'HealthCheckPolicy',
  'GCPBackendPolicy',
  'TargetGroupPolicy',
  'TargetGroupConfiguration',
  'BackendConfigPolicy',
  'UpstreamSettingsPolicy',
  // Two of Azure have names of others.
  'AzureHealthCheckPolicy',
  'AzureBackendTLSPolicy',
] as const;
