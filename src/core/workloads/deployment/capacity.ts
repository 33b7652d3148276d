import type { PodSpec } from '../../../base/kube/built-in.ts';
import { type Deployment, resolveUpdateLimits } from '../../../base/kube/deployment.ts';
import type { ObjectCache } from '../../../base/kube/objects.ts';
import {
  addResourceAmounts,
  computePodResources,
  maxResourceAmounts,
  multiplyResourceAmounts,
  type PodResources,
  type ResourceAmounts,
} from '../../../base/kube/pod-resources.ts';
import { getPodSpec } from '../../../base/kube/pods.ts';
import type { PeakResources } from '../../../base/model/outcome.ts';
import { getNewVersionReplicas, type Plan } from '../../../base/model/plan.ts';
import { doesCanaryGetAllTraffic } from '../../../base/model/serving.ts';
import type { Target } from '../../../base/model/target.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { buildDryRunPod } from './canary/copy.ts';
import { findVersionDeployment, listVersionPods } from './canary/version-objects.ts';

/** The peak number of pods and resources that a rollout needs, including stable's. */
export interface PeakDemand {
  readonly podCount: number;
  readonly requests: ResourceAmounts;
  /** The part of the peak that comes on top of the pods that are already running. */
  readonly addedDemand: PodResources & { readonly podCount: number };
  /** The requests and limits of one pod of the new version. */
  readonly perPodResources: PodResources;
}

/**
 * Returns the pod spec of the new version. The result of the dry run is preferred, because it includes defaults and
 * injected containers.
 */
export const getCanaryPodSpec = (cache: ObjectCache, target: Target, stable: Deployment): Partial<PodSpec> => {
  const sample = buildDryRunPod(stable, target);
  return getPodSpec(cache.get(sample.ref) ?? sample.body);
};

/**
 * Returns the canary's largest replica count. This is at least stable's size if the canary takes all traffic before
 * stable is updated.
 */
export const computeMaxCanaryReplicas = (plan: Plan): number =>
  Math.max(
    doesCanaryGetAllTraffic(plan) ? getNewVersionReplicas(plan) : 0,
    ...plan.steps.map(({ canaryReplicas }) => canaryReplicas),
  );

/**
 * Computes the rollout's peak pod count and resource requests. Adds up stable at its largest size, the largest canary,
 * any preview pod and stable's `maxSurge`. Returns null if stable does not exist.
 */
export const computePeakDemand = (cache: ObjectCache, plan: Plan): PeakDemand | null => {
  const stable = findVersionDeployment(cache, plan.target, 'stable');
  if (stable === null) return null;
  const replicas = endsAtVerdict(plan) ? plan.stableReplicas : getNewVersionReplicas(plan);
  const surge = endsAtVerdict(plan) ? 0 : resolveUpdateLimits({ ...stable, replicas }).surge;
  const stablePod = computePodResources(
    getPodSpec({ spec: listVersionPods(cache, plan.target, 'stable')[0]?.['spec'] ?? stable.template['spec'] }),
  );
  const perPodResources = computePodResources(getCanaryPodSpec(cache, plan.target, stable));
  const addedCanaryPods = Math.max(0, computeMaxCanaryReplicas(plan) - (plan.target.existingCanary?.replicas ?? 0));
  const previewPods = plan.target.preview?.pod == null ? 0 : 1;
  // The Deployment controller scales the old ReplicaSet up before it starts the rolling update (kubernetes,
  // `syncDeployment` in pkg/controller/deployment), so the added pods may be of either version.
  const computeStablePeak = (part: keyof PodResources): ResourceAmounts =>
    multiplyResourceAmounts(maxResourceAmounts(stablePod[part], perPodResources[part]), replicas);
  const computeAddedResources = (part: keyof PodResources): ResourceAmounts =>
    addResourceAmounts(
      multiplyResourceAmounts(perPodResources[part], addedCanaryPods + previewPods + surge),
      addResourceAmounts(computeStablePeak(part), multiplyResourceAmounts(stablePod[part], -plan.stableReplicas)),
    );
  const otherPods = computeMaxCanaryReplicas(plan) + previewPods + surge;
  return {
    podCount: replicas + otherPods,
    requests: addResourceAmounts(
      multiplyResourceAmounts(perPodResources.requests, otherPods),
      computeStablePeak('requests'),
    ),
    addedDemand: {
      podCount: addedCanaryPods + previewPods + surge + replicas - plan.stableReplicas,
      requests: computeAddedResources('requests'),
      limits: computeAddedResources('limits'),
    },
    perPodResources,
  };
};

/** Reports the rollout's peak demand as a pod count, CPU cores and bytes of memory. */
export const summarizePeakDemand = (cache: ObjectCache, plan: Plan): PeakResources => {
  const demand = computePeakDemand(cache, plan);
  return {
    podCount: demand?.podCount ?? 0,
    cpu: demand?.requests.get('cpu') ?? null,
    memory: demand?.requests.get('memory') ?? null,
  };
};
