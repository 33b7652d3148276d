import { type Finding, finding } from '../../findings/finding.ts';
import { sentence } from '../../findings/sentence.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import { fittingWeights, tooCoarse } from '../../rollout/model/pod-share.ts';

const checkFirstWeightFitsReplicas = ({ spec, plan }: Situation): readonly Finding[] => {
  const firstStep = spec.steps[0];
  if (plan === null || plan.abilities.unit !== 'pods' || firstStep === undefined) return [];
  const message = tooCoarse(firstStep.weight, plan.stableReplicas);
  if (message === null) return [];
  const advice = `Set ${fittingWeights(plan.stableReplicas)}, run more stable pods, or use a route that splits requests.`;
  return [finding('replicas-rounding', 'weights', sentence(message), advice, { allow: 'rounding' })];
};

/** With `route: replicas`, a weight is a number of pods, so a small Deployment cannot express a small weight. */
export const rounding: ClusterRule = {
  name: 'rounding',
  reads: () => [],
  permissions: [],
  find: checkFirstWeightFitsReplicas,
};
