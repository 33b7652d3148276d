// Finds the objects and pods of both versions, and predicts what the canary's pods will be and need.
export { buildCanaryPodLabels, buildDryRunPod } from './deployment/canary/copy.ts';
export {
  findCurrentReplicaSet,
  findVersionDeployment,
  getDeploymentRef,
  getServiceRef,
  listVersionPods,
  listVersionReplicaSets,
} from './deployment/canary/version-objects.ts';
export { computePeakDemand, getCanaryPodSpec, type PeakDemand } from './deployment/capacity.ts';
export { buildRegexFromPodNames } from './deployment/pods.ts';
export { asPreviewTarget } from './deployment/preview/pod.ts';
