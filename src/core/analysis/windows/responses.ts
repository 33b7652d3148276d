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

/**
 * Adds a pair of scrapes to a step in which the canary had `share` of the traffic. Returns null if there is nothing to
 * compare with: without stable's scrape, or if stable had no share. At a share of 0.2, 80 requests of stable add 20
 * expected requests of the canary.
 */
const addSplitPair = (step: StepResponses, pair: ReadingPair, share: number): StepResponses | null => {
  if (pair.reference === null || share === 1) return null;
  return {
    stepIndex: step.stepIndex,
    canary: addRouteCounts([step.canary, pair.subject.counts]),
    stable: addRouteCounts([step.stable, pair.reference.counts]),
    expectedRequests: step.expectedRequests + (pair.totalReferenceRequests * share) / (1 - share),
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
    // The full load after the last step is not in the plan, and so gets the share 0.
    const share = (plan.steps[stepIndex]?.weight ?? 0) / ALL_TRAFFIC;
    // A scrape of the last step may still be waiting for stable's when full load begins.
    const isOfSplitStep = share > 0 && share < 1;
    const isOfFullLoad = traffic.desired.canary === ALL_TRAFFIC && !isOfSplitStep;
    const existing = steps.find((entry) => entry.stepIndex === stepIndex);
    const step = existing ?? { stepIndex, canary: {}, stable: {}, expectedRequests: 0 };
    const updated = isOfFullLoad ? addFullLoadPair(step, pair, counts?.stable ?? {}) : addSplitPair(step, pair, share);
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
 * version. Each step is its own observation, because its traffic share differs. All of them have the index 0, so they
 * form one test, and no further test starts at a later step.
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
