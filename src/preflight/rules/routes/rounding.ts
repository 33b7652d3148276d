import { toSentence } from '../../../base/findings/sentence.ts';
import { explainTooFewPodsForFirstWeight, suggestReplicaWeights } from '../../../base/model/pod-share.ts';
import { defineRule } from '../define-rule.ts';

/** With `route: replicas`, a weight is a number of pods, so a small Deployment cannot express a small weight. */
export const roundingCheck = defineRule({
  name: 'rounding',
  check: ({ spec, plan }, report) => {
    const firstStep = spec.steps[0];
    if (plan === null || plan.capabilities.splitUnit !== 'pods' || firstStep === undefined) return;
    const message = explainTooFewPodsForFirstWeight(firstStep.weight, plan.stableReplicas);
    if (message === null) return;
    const advice = `Set ${suggestReplicaWeights(plan.stableReplicas)}, run more stable pods, or use a route that splits requests.`;
    report('replicas-rounding', { where: 'weights', message: toSentence(message), advice, allow: 'rounding' });
  },
});
