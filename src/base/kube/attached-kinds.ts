/** Policy kinds that attach to a workload, either by selecting its pods or by naming its Service. */
export const ATTACHED_POLICY_KINDS = [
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
  // These two Azure kinds are prefixed because their real names collide with kinds in other API groups.
  'AzureHealthCheckPolicy',
  'AzureBackendTLSPolicy',
] as const;
