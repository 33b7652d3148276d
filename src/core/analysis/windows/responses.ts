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

/** Adds a pair of scrapes to a step in which both versions had traffic. Without stable's scrape, it is left out. */
const addSplitPair = (step: StepResponses, pair: ReadingPair, weight: number): StepResponses | null => {
  if (pair.reference === null || weight === 1) return null;
  return {
    stepIndex: step.stepIndex,
    canary: addRouteCounts([step.canary, pair.subject.counts]),
    stable: addRouteCounts([step.stable, pair.reference.counts]),
    expectedRequests: step.expectedRequests + (pair.totalReferenceRequests * weight) / (1 - weight),
  };
};

/** Adds a scrape of the canary at full load. Stable has no traffic then, so all its earlier responses stand in. */
const addFullLoadPair = (step: StepResponses, pair: ReadingPair, allOfStable: RouteCounts): StepResponses => ({
  ...step,
  canary: addRouteCounts([step.canary, pair.subject.counts]),
  stable: allOfStable,
});

/** Returns the metric's responses by step, with each pair added to the step in which the canary was scraped. */
export const addStepResponses = (
  { plan, traffic }: Rollout,
  { responsesByStep = [], counts }: MetricState,
  pairs: readonly ReadingPair[],
): readonly StepResponses[] => {
  let steps = responsesByStep;
  for (const pair of pairs) {
    const { stepIndex } = pair;
    const weight = (plan.steps[stepIndex]?.weight ?? 0) / ALL_TRAFFIC;
    // A scrape of the last step may still be waiting for stable's when full load begins.
    const isOfSplitStep = weight > 0 && weight < 1;
    const existing = steps.find((entry) => entry.stepIndex === stepIndex);
    const step = existing ?? { stepIndex, canary: {}, stable: {}, expectedRequests: 0 };
    const updated =
      traffic.desired.canary === ALL_TRAFFIC && !isOfSplitStep
        ? addFullLoadPair(step, pair, counts?.stable ?? {})
        : addSplitPair(step, pair, weight);
    if (updated === null) continue;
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
