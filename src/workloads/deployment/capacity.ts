import type { PodSpec } from '../../kube/objects/built-in.ts';
import { type ObjectCache, objectIn } from '../../kube/objects/objects.ts';
import { podSpecOf } from '../../kube/objects/pods.ts';
import type { Peak } from '../../rollout/model/outcome.ts';
import type { Plan, Target } from '../../rollout/model/plan.ts';
import { deploymentIn, podsIn } from './canary/arms.ts';
import { createSamplePod } from './canary/copy.ts';
import { type Amounts, largerOf, type PodResources, podResources, sumOf, times } from './read/pod-resources.ts';
import { type Deployment, fenceposts } from './read/shape.ts';

/** The most that a rollout runs at a time, counted with stable. */
export interface Demand {
  readonly pods: number;
  readonly requests: Amounts;
  /** Of that, what stable does not run now. */
  readonly added: PodResources & { readonly pods: number };
  /** One pod of the new version. */
  readonly pod: PodResources;
}

/** The new version's pod, as the API server admitted it where that is known: defaults and injected containers count. */
export const newPodSpec = (cache: ObjectCache, target: Target, stable: Deployment): Partial<PodSpec> => {
  const sample = createSamplePod(stable, target);
  return podSpecOf(objectIn(cache, sample.ref) ?? sample.body);
};

/** The largest canary: enough for all traffic where it takes all before stable is updated. */
export const largestCanary = ({ abilities, promoteAt, stableReplicas, steps }: Plan): number =>
  Math.max(
    abilities.allTraffic && promoteAt === 'all-traffic' ? stableReplicas : 0,
    ...steps.map(({ canaryReplicas }) => canaryReplicas),
  );

const positive = (amounts: Amounts): Amounts =>
  new Map([...amounts].map(([name, amount]) => [name, Math.max(0, amount)]));

/** Stable as at the start, the largest canary beside it, and what a rolling update of stable adds; null without stable. */
export const demandOf = (cache: ObjectCache, plan: Plan): Demand | null => {
  const stable = deploymentIn(cache, plan.target, 'stable');
  if (stable === null) return null;
  const { surge } = fenceposts({ ...stable, replicas: plan.stableReplicas });
  const before = podResources(
    podSpecOf({ spec: podsIn(cache, plan.target, 'stable')[0]?.['spec'] ?? stable.template['spec'] }),
  );
  const pod = podResources(newPodSpec(cache, plan.target, stable));
  const canary = Math.max(0, largestCanary(plan) - (plan.target.pair?.replicas ?? 0));
  const preview = plan.target.preview?.own == null ? 0 : 1;
  const extra = canary + preview + surge;
  const added = (part: keyof PodResources): Amounts => {
    const growth = positive(sumOf(pod[part], times(before[part], -1)));
    return sumOf(times(pod[part], extra), times(growth, plan.stableReplicas));
  };
  return {
    pods: plan.stableReplicas + largestCanary(plan) + preview + surge,
    requests: sumOf(
      times(pod.requests, largestCanary(plan) + preview + surge),
      times(largerOf(before.requests, pod.requests), plan.stableReplicas),
    ),
    added: { pods: extra, requests: added('requests'), limits: added('limits') },
    pod,
  };
};

/** As people ask for it: pods, cores and bytes. */
export const peakOf = (cache: ObjectCache, plan: Plan): Peak => {
  const demand = demandOf(cache, plan);
  return {
    pods: demand?.pods ?? 0,
    cpu: demand?.requests.get('cpu') ?? null,
    memory: demand?.requests.get('memory') ?? null,
  };
};
