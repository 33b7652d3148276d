import { type Finding, finding } from '../../findings/finding.ts';
import { sentence } from '../../findings/sentence.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import { fittingWeights, tooCoarse } from '../../rollout/model/pod-share.ts';

const findings = ({ spec, plan }: Situation): readonly Finding[] => {
  const first = spec.steps[0];
  if (plan === null || plan.abilities.unit !== 'pods' || first === undefined) return [];
  const message = tooCoarse(first.weight, plan.stableReplicas);
  if (message === null) return [];
  const advice = `Set ${fittingWeights(plan.stableReplicas)}, run more stable pods, or use a route that splits requests.`;
  return [finding('replicas-rounding', 'weights', sentence(message), advice, { allow: 'rounding' })];
};

/** With `route: replicas` a share is a number of pods: few of them cannot express a small one. */
export const rounding: ClusterRule = {
  name: 'rounding',
  reads: () => [],
  permissions: [],
  find: findings,
};
