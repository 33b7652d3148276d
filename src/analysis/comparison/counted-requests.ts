// The requests that a verdict shows. They are plain counts of whole scrapes. The evidence has other figures, which are
// prorated to align the versions in time, and err on the side of the version under test.

import type { CountsByVersion } from '../../model/metric.ts';
import type { RouteCounts } from '../../model/readings.ts';
import type { EvidenceStream, MetricState, RequestCounts } from '../../model/rollout.ts';
import type { VersionRole } from '../../util/units.ts';

/** Records a test's totals before its first poll in a step. */
export const markStepStartInTotals = (stream: EvidenceStream, step: number): EvidenceStream => {
  const { totalsBeforeStep = [], total, evidence } = stream;
  if (totalsBeforeStep.some((entry) => entry.step === step)) return stream;
  // An earlier version of the action analysed this step, and did not record where it began.
  if (evidence.starts.some((start) => start.step === step)) return stream;
  return { ...stream, totalsBeforeStep: [...totalsBeforeStep, { step, total }] };
};

/** Returns the analysed requests from a step on, or null if it is not known where that step began. */
export const countRequestsSinceStep = (
  { total, totalsBeforeStep = [] }: EvidenceStream,
  step: number,
): CountsByVersion | null => {
  const before = totalsBeforeStep.find((entry) => entry.step === step)?.total;
  if (before === undefined) return null;
  const subtract = (version: VersionRole): RequestCounts => ({
    requests: total[version].requests - before[version].requests,
    failures: total[version].failures - before[version].failures,
  });
  return { canary: subtract('canary'), stable: subtract('stable') };
};

/** Picks one kind of response, such as a route's failures, from each version's counts for the whole rollout. */
export const selectCountedResponses = (
  counts: MetricState['counts'],
  select: (counts: RouteCounts) => RequestCounts,
): CountsByVersion => ({ canary: select(counts?.canary ?? {}), stable: select(counts?.stable ?? {}) });
