// Records both versions' responses by step, route and status, and computes the evidence for any subset of them.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState, StepResponses } from '../../../base/model/metric.ts';
import { addRouteCounts, type RouteCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import type { ReadingPair } from '../counting/alignment.ts';
import { computeEvidenceScore, type EvidenceSettings, NO_EVIDENCE, updateEvidence } from '../statistics/evidence.ts';

/** Only the latest steps are kept, because the state must fit into a ConfigMap however many steps the plan has. */
const MAX_STORED_STEPS = 10;

/** While the canary has all traffic, its responses are compared with all that stable gave earlier in the rollout. */
export const addStepResponses = (
  { plan, traffic }: Rollout,
  { responsesByStep = [], counts }: MetricState,
  pairs: readonly ReadingPair[],
): readonly StepResponses[] => {
  const hasAllTraffic = traffic.desired.canary === ALL_TRAFFIC;
  let steps = responsesByStep;
  for (const { stepIndex, subject, reference, totalReferenceRequests } of pairs) {
    const weight = (plan.steps[stepIndex]?.weight ?? 0) / ALL_TRAFFIC;
    if (!hasAllTraffic && (reference === null || weight === 1)) continue;
    const dueRequests = hasAllTraffic ? 0 : (totalReferenceRequests * weight) / (1 - weight);
    const existing = steps.find((entry) => entry.stepIndex === stepIndex);
    const updated = {
      stepIndex,
      canary: addRouteCounts([existing?.canary ?? {}, subject.counts]),
      stable: hasAllTraffic
        ? (counts?.stable ?? {})
        : addRouteCounts([existing?.stable ?? {}, reference?.counts ?? {}]),
      expectedRequests: (existing?.expectedRequests ?? 0) + dueRequests,
    };
    const otherSteps = steps.filter((entry) => entry !== existing);
    steps = [...otherSteps, updated].sort((a, b) => a.stepIndex - b.stepIndex).slice(-MAX_STORED_STEPS);
  }
  return steps;
};

export interface ResponseComparison {
  readonly evidenceScore: number;
  readonly canary: RequestCounts;
  readonly stable: RequestCounts;
}

/**
 * Runs the same sequential test as for the error rate (evidence.ts) on the counts that `selectCounts` picks for each
 * version.
 */
export const compareResponseCounts = (
  steps: readonly StepResponses[],
  selectCounts: (counts: RouteCounts) => RequestCounts,
  settings: EvidenceSettings,
): ResponseComparison => {
  let evidence = NO_EVIDENCE;
  for (const { canary, stable } of steps)
    evidence = updateEvidence(
      evidence,
      { step: 0, subject: selectCounts(canary), reference: selectCounts(stable) },
      settings,
    );
  const { subject: canary, reference: stable } = evidence;
  return { evidenceScore: computeEvidenceScore(evidence, settings), canary, stable };
};
