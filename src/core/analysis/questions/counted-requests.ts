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

/** Returns the index of the current step. A forecast or a backtest has none, and is worded like the first step. */
export const getShownStep = ({ step }: AnalysisContext): number => step ?? 0;

/**
 * Returns the index of the step in which a stream's totals or its tests began. A test waits for requests of both
 * versions, so the totals can begin earlier. If either has not begun, the current step stands in for it.
 */
const findFirstCountedStep = ({ evidence, totalsBeforeStep }: EvidenceStream, currentStep: number): number =>
  Math.min(evidence.starts[0]?.startStep ?? currentStep, totalsBeforeStep[0]?.step ?? currentStep);

/**
 * Returns ` since step 2` or ` since the canary took all traffic` for counts that begin at the index `sinceStep`. The
 * phrase is empty if the counts omit nothing, and cover either just the current step or the updated stable.
 */
const describePeriod = (sinceStep: number, firstStep: number, context: AnalysisContext): string => {
  const { versionUnderTest, fullLoadStep } = context;
  const omitsEarlierSteps = sinceStep > firstStep;
  const sinceAllTraffic = ` since ${formatVersionName(versionUnderTest)} took all traffic`;
  // The updated stable has no numbered steps. It is tested beside the canary, and then with all traffic.
  if (versionUnderTest === 'stable') return omitsEarlierSteps ? sinceAllTraffic : '';
  if (omitsEarlierSteps && sinceStep === fullLoadStep) return sinceAllTraffic;
  const isOnlyCountedStep = !omitsEarlierSteps && sinceStep === getShownStep(context);
  return isOnlyCountedStep ? '' : ` since step ${sinceStep + 1}`;
};

const describeIgnoredTime = ({ analysis: { ignoreFirstMs } }: AnalysisContext): string =>
  ignoreFirstMs > 0 ? ` without each pod's first ${formatDuration(ignoreFirstMs)}` : '';

interface ShownCounts {
  readonly counts: CountsByVersion;
  /** Follows the rates. The longest is ` since step 3 without each pod's first 30s (stable measured earlier)`. */
  readonly periodText: string;
}

/** Stands in for the counts since a step if the totals at its start were not recorded. */
const showWholeTotals = ({ total }: EvidenceStream, context: AnalysisContext): ShownCounts => ({
  counts: toReportedCountsByVersion(total),
  periodText: `${getShownStep(context) > 0 ? ' over all steps' : ''}${describeIgnoredTime(context)}`,
});

/** If the reference had no traffic in the shown steps, as at a weight of 100%, shows its counts from `allSteps`. */
const fillIdleReference = (shown: ShownCounts, allSteps: CountsByVersion, reference: VersionRole): ShownCounts => {
  if (shown.counts[reference].requests > 0) return shown;
  const counts = { ...shown.counts, [reference]: allSteps[reference] };
  return { counts, periodText: `${shown.periodText} (${reference} measured earlier)` };
};

/** Returns the counts from the step of the test `start` on. With the first test or null, they cover all steps. */
export const selectShownCounts = (
  stream: EvidenceStream,
  start: EvidenceStart | null,
  context: AnalysisContext,
): ShownCounts => {
  const firstStep = findFirstCountedStep(stream, getShownStep(context));
  const coversAllSteps = start === null || start === stream.evidence.starts[0];
  const sinceStep = coversAllSteps ? firstStep : start.startStep;
  const counts = countRequestsSinceStep(stream, sinceStep);
  if (counts === null) return showWholeTotals(stream, context);
  const periodText = `${describePeriod(sinceStep, firstStep, context)}${describeIgnoredTime(context)}`;
  if (sinceStep === firstStep) return { counts, periodText };
  const allSteps = countRequestsSinceStep(stream, firstStep) ?? toReportedCountsByVersion(stream.total);
  return fillIdleReference({ counts, periodText }, allSteps, getOtherVersion(context.versionUnderTest));
};

/**
 * Returns a phrase for a verdict that shows more or fewer requests than the report's table has for the step, as after a
 * recheck or a late scrape. It is empty if they agree in whole requests. The canary's counts are compared first.
 */
export const describePartOfStep = (shown: CountsByVersion, stepCounts: MetricState['step'], step: number): string => {
  const inTable = toReportedCountsByVersion(stepCounts);
  const countSurplus = (version: VersionRole) => Math.round(shown[version].requests - inTable[version].requests);
  // At a weight of 100%, the table has no count for stable that could contradict the verdict.
  const stableSurplus = inTable.stable.requests > 0 ? countSurplus('stable') : 0;
  const surplus = [countSurplus('canary'), stableSurplus].find((count) => count !== 0);
  if (surplus === undefined) return '';
  return surplus > 0 ? ` since step ${step + 1} began` : ' in the analysed part of the step';
};
