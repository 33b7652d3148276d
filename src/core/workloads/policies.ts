// Says which policies and monitors cover the canary's pods, and which of them a rollout copies.
export {
  areSamePolicyExceptSelector,
  buildPeerPolicyRef,
  buildPolicyCopyRef,
  type CoverageTargets,
  findPolicyCoverage,
  getPolicySelectorLabels,
  listCanaryOnlyNetworkPolicies,
  listPoliciesMissingCanaryPeer,
  listPoliciesToCopy,
  listPolicyTargetServices,
} from './deployment/canary/copied-policies.ts';
export { toPreviewPodPolicyRef } from './deployment/canary/copies.ts';
export {
  type Coverage,
  findLabelCoverage,
  getPodLabelsByVersion,
} from './deployment/canary/coverage.ts';
export { canHostMatchService, listSubsetsLosingPods } from './deployment/canary/destination-rules.ts';
export { adaptCopiesToOtherCanaries } from './deployment/canary/group-copies.ts';
export {
  buildMetricsServiceCopyRef,
  findStableOnlyMetricsServices,
  isObjectNameTaken,
  listServiceMonitorsToCopy,
  type MetricsService,
  PROMETHEUS_SCRAPE_ANNOTATION,
} from './deployment/canary/metrics-services.ts';
export {
  getCiliumPolicyCoverage,
  getNetworkPolicyDirections,
  networkPolicySelectsPods,
} from './deployment/canary/network-policies.ts';
