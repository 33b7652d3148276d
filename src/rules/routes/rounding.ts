import { createFinding, type Finding } from '../../findings/finding.ts';
import { toSentence } from '../../findings/sentence.ts';
import { findCoarseFirstWeightProblem, suggestReplicaWeights } from '../../model/pod-share.ts';
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';

const checkFirstWeightFitsReplicas = ({ spec, plan }: RuleContext): readonly Finding[] => {
  const firstStep = spec.steps[0];
  if (plan === null || plan.abilities.unit !== 'pods' || firstStep === undefined) return [];
  const message = findCoarseFirstWeightProblem(firstStep.weight, plan.stableReplicas);
  if (message === null) return [];
  const advice = `Set ${suggestReplicaWeights(plan.stableReplicas)}, run more stable pods, or use a route that splits requests.`;
  return [createFinding('replicas-rounding', 'weights', toSentence(message), advice, { allow: 'rounding' })];
};

/** With `route: replicas`, a weight is a number of pods, so a small Deployment cannot express a small weight. */
export const roundingCheck: ClusterCheck = {
  name: 'rounding',
  reads: () => [],
  permissions: [],
  find: checkFirstWeightFitsReplicas,
};
