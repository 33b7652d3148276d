// The requests that a verdict shows. They are plain counts of whole scrapes. The evidence has other figures, which are
// prorated to align the versions in time, and err on the side of the version under test.

import type { CountsByVersion, EvidenceStart, EvidenceStream, RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { RouteCounts } from '../../../base/model/readings.ts';
import { toReportedCounts, toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import { formatDuration, formatVersionName } from '../../../base/util/format.ts';
import { getOtherVersion, type VersionRole } from '../../../base/util/units.ts';
import { subtractUserCounts } from '../counting/user-counts.ts';
import type { AnalysisContext } from './scored-metric.ts';

/** Returns the analysed requests from a step on, or null if it is not known where that step began. */
export const countRequestsSinceStep = (
  { total, totalsBeforeStep }: EvidenceStream,
  step: number,
): CountsByVersion | null => {
  const before = totalsBeforeStep.find((entry) => entry.step === step)?.total;
  if (before === undefined) return null;
  const subtract = (version: VersionRole): RequestCounts =>
    toReportedCounts(subtractUserCounts(total[version], before[version]));
  return { canary: subtract('canary'), stable: subtract('stable') };
};

/** Picks one kind of response, such as a route's failures, from each version's counts for the whole rollout. */
export const selectCountedResponses = (
  counts: MetricState['counts'],
  select: (counts: RouteCounts) => RequestCounts,
): CountsByVersion => ({ canary: select(counts?.canary ?? {}), stable: select(counts?.stable ?? {}) });

/**
 * Returns ` since step 2` or ` since the canary took all traffic` for counts that begin at the index `sinceStep`. The
 * phrase is empty if the counts omit nothing, and cover either just the current step or the updated stable.
 */
const describePeriod = (sinceStep: number, firstStep: number, context: AnalysisContext): string => {
  const { versionUnderTest, step = 0, fullLoadStep } = context;
  const omitsEarlierSteps = sinceStep > firstStep;
  if (omitsEarlierSteps && (versionUnderTest === 'stable' || sinceStep === fullLoadStep))
    return ` since ${formatVersionName(versionUnderTest)} took all traffic`;
  if (versionUnderTest === 'stable') return '';
  return omitsEarlierSteps || sinceStep !== step ? ` since step ${sinceStep + 1}` : '';
};

/**
 * Returns a stream's counts from the step at which the test `start` began, or from its first step if `start` is null.
 * `periodText` follows the rates, as in ` since step 3 without each pod's first 30s (stable measured earlier)`.
 */
export const selectShownCounts = (
  stream: EvidenceStream,
  start: EvidenceStart | null,
  context: AnalysisContext,
): { readonly counts: CountsByVersion; readonly periodText: string } => {
  const { versionUnderTest, step = 0, analysis } = context;
  const warmUpNote =
    analysis.ignoreFirstMs > 0 ? ` without each pod's first ${formatDuration(analysis.ignoreFirstMs)}` : '';
  const [firstStart] = stream.evidence.starts;
  // The totals can begin in an earlier step than the first test. That test then shows all of them.
  const firstStep = Math.min(firstStart?.startStep ?? step, stream.totalsBeforeStep[0]?.step ?? step);
  const sinceStep = start === null || start === firstStart ? firstStep : start.startStep;
  const counts = countRequestsSinceStep(stream, sinceStep);
  const total = toReportedCountsByVersion(stream.total);
  if (counts === null) return { counts: total, periodText: `${step > 0 ? ' over all steps' : ''}${warmUpNote}` };

  const periodText = `${describePeriod(sinceStep, firstStep, context)}${warmUpNote}`;
  const other = getOtherVersion(versionUnderTest);
  if (sinceStep === firstStep || counts[other].requests > 0) return { counts, periodText };
  // The other version had no traffic in that period, so its counts from all steps are shown.
  const allSteps = countRequestsSinceStep(stream, firstStep) ?? total;
  return { counts: { ...counts, [other]: allSteps[other] }, periodText: `${periodText} (${other} measured earlier)` };
};

/**
 * Returns a phrase for a verdict that shows more or fewer requests than the report's table has for the step, as after a
 * recheck or a late scrape. It is empty if they agree. At a weight of 100%, the table has no count for stable.
 */
export const describePartOfStep = (shown: CountsByVersion, stepCounts: MetricState['step'], step: number): string => {
  const inStep = toReportedCountsByVersion(stepCounts);
  const countSurplus = (version: VersionRole): number => Math.round(shown[version].requests - inStep[version].requests);
  const surplus = countSurplus('canary') || (inStep.stable.requests > 0 ? countSurplus('stable') : 0);
  if (surplus === 0) return '';
  return surplus > 0 ? ` since step ${step + 1} began` : ' in the analysed part of the step';
};
