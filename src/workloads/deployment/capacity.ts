import type { PodSpec } from '../../kube/objects/built-in.ts';
import { type ObjectCache, objectIn } from '../../kube/objects/objects.ts';
import { podSpecOf } from '../../kube/objects/pods.ts';
import type { Peak } from '../../rollout/model/outcome.ts';
import type { Plan, Target } from '../../rollout/model/plan.ts';
import { deploymentIn, podsIn } from './canary/arms.ts';
import { createSamplePod } from './canary/copy.ts';
import { type Amounts, largerOf, type PodResources, podResources, sumOf, times } from './read/pod-resources.ts';
import { type Deployment, fenceposts } from './read/shape.ts';

/** The peak number of pods and resources that a rollout needs, including stable's. */
export interface Demand {
  readonly pods: number;
  readonly requests: Amounts;
  /** The part of the peak that comes on top of the pods that are already running. */
  readonly added: PodResources & { readonly pods: number };
  /** The requests and limits of one pod of the new version. */
  readonly pod: PodResources;
}

/**
 * Returns the pod spec of the new version. The result of the dry run is preferred, because it includes defaults and
 * injected containers.
 */
export const newPodSpec = (cache: ObjectCache, target: Target, stable: Deployment): Partial<PodSpec> => {
  const sample = createSamplePod(stable, target);
  return podSpecOf(objectIn(cache, sample.ref) ?? sample.body);
};

/**
 * Returns the canary's largest replica count. This is at least stable's size if the canary takes all traffic before
 * stable is updated.
 */
export const largestCanary = ({ abilities, promoteAt, stableReplicas, steps }: Plan): number =>
  Math.max(
    abilities.allTraffic && promoteAt === 'all-traffic' ? stableReplicas : 0,
    ...steps.map(({ canaryReplicas }) => canaryReplicas),
  );

const clampAmountsToZero = (amounts: Amounts): Amounts =>
  new Map([...amounts].map(([name, amount]) => [name, Math.max(0, amount)]));

/**
 * Adds up stable at its initial size, the largest canary, any preview pod and stable's `maxSurge`. Returns null if
 * stable does not exist.
 */
export const demandOf = (cache: ObjectCache, plan: Plan): Demand | null => {
  const stable = deploymentIn(cache, plan.target, 'stable');
  if (stable === null) return null;
  const { surge } = fenceposts({ ...stable, replicas: plan.stableReplicas });
  const stablePod = podResources(
    podSpecOf({ spec: podsIn(cache, plan.target, 'stable')[0]?.['spec'] ?? stable.template['spec'] }),
  );
  const pod = podResources(newPodSpec(cache, plan.target, stable));
  const addedCanaryPods = Math.max(0, largestCanary(plan) - (plan.target.pair?.replicas ?? 0));
  const previewPods = plan.target.preview?.own == null ? 0 : 1;
  const addedPods = addedCanaryPods + previewPods + surge;
  const computeAddedResources = (part: keyof PodResources): Amounts => {
    const growth = clampAmountsToZero(sumOf(pod[part], times(stablePod[part], -1)));
    return sumOf(times(pod[part], addedPods), times(growth, plan.stableReplicas));
  };
  return {
    pods: plan.stableReplicas + largestCanary(plan) + previewPods + surge,
    requests: sumOf(
      times(pod.requests, largestCanary(plan) + previewPods + surge),
      times(largerOf(stablePod.requests, pod.requests), plan.stableReplicas),
    ),
    added: { pods: addedPods, requests: computeAddedResources('requests'), limits: computeAddedResources('limits') },
    pod,
  };
};

/** Reports the rollout's peak demand as a pod count, CPU cores and bytes of memory. */
export const peakOf = (cache: ObjectCache, plan: Plan): Peak => {
  const demand = demandOf(cache, plan);
  return {
    pods: demand?.pods ?? 0,
    cpu: demand?.requests.get('cpu') ?? null,
    memory: demand?.requests.get('memory') ?? null,
  };
};
