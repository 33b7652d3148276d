import { WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type {
  CountsByVersion,
  Evidence,
  EvidenceStart,
  EvidenceStream,
  RequestCounts,
} from '../../../base/model/evidence.ts';
import type { MetricVerdict } from '../../../base/model/metric.ts';
import { getRouteCount } from '../../../base/model/readings.ts';
import { formatCount, formatNumber, formatRate, formatRatio, formatVersionName } from '../../../base/util/format.ts';
import { getOtherVersion, type VersionRole } from '../../../base/util/units.ts';
import { hasOnlyMeanLatency } from '../counting/histograms.ts';
import { withLearnedDispersion } from '../service/dispersion-learning.ts';
import {
  computeEvidenceScore,
  computeFailureRatio,
  computeZeroFailureUpperBound,
  findRiskRatioUpperBound,
  findStepWithStrongestEvidence,
} from '../statistics/evidence.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { describePartOfStep, selectShownCounts } from './counted-requests.ts';
import { checkMinRequests } from './min-requests.ts';
import type { AnalysisContext, ScoredMetric, SymptomAssessment } from './scored-metric.ts';
import {
  describeMeanLatency,
  describeSlowRoute,
  describeUnnamedSlowRoute,
  findMeanSlowdown,
  formatMeanLatencies,
} from './speed/mean-latency-text.ts';

const CAPITALISED_VERSION_NAMES: Readonly<Record<VersionRole, string>> = { canary: 'The canary', stable: 'Stable' };

/** Formats an evidence score, such as `5.5`, `31`, `1,200` or `over a million`. */
export const formatEvidenceScore = (odds: number): string => {
  if (odds >= 1e6) return 'over a million';
  return odds >= 10 ? formatCount(odds) : String(Number(odds.toPrecision(2)));
};

/** Returns the noun for the bad events that a metric counts, for use in messages. */
const getFailuresOrSlowRequestsLabel = ({ spec }: ScoredMetric): string =>
  spec.kind === 'latency' ? 'slow requests' : 'failures';

const formatFailureRate = ({ requests, failures }: RequestCounts): string =>
  requests === 0 ? 'without requests' : formatRate(failures, requests);

/** Formats both versions' failure rates, such as `canary 2.7% (4/150), stable 0% (0/3,238)`. */
export const formatFailureRates = ({ canary, stable }: CountsByVersion): string =>
  `canary ${formatFailureRate(canary)}, stable ${formatFailureRate(stable)}`;

export const OTHER_BUCKETS_NOTE = 'the new version has other histogram buckets, so its rate is a lower bound';

/**
 * Formats both versions' rates, such as `canary 2.4% (3/125), stable 0.08% (2/2,375) since step 1`. For a latency, the
 * bound is added, such as `slower than 250 ms`.
 */
const formatRateComparison = (
  { spec, state }: ScoredMetric,
  stream: EvidenceStream,
  start: EvidenceStart | null,
  context: AnalysisContext,
): string => {
  const { counts, periodText } = selectShownCounts(stream, start, context);
  const unit = spec.kind === 'latency' ? (spec.unit ?? '') : '';
  const boundText = stream.latencyBound === null ? '' : ` slower than ${formatNumber(stream.latencyBound, unit)}`;
  const bucketsNote = state.lacksLatencyBound ? ` (${OTHER_BUCKETS_NOTE})` : '';
  const stepPeriod =
    context.versionUnderTest === 'canary' ? describePartOfStep(counts, state.step, context.step ?? 0) : '';
  return `${formatFailureRates(counts)}${boundText}${periodText || stepPeriod}${bucketsNote}`;
};

/**
 * Describes the failure rates behind the evidence. If the regression began in a later step, they are counted from that
 * step.
 */
const describeRegressionRates = (metric: ScoredMetric, context: AnalysisContext): string => {
  const { strongestStream, strongestSignal } = metric;
  if (strongestSignal !== null) return strongestSignal.explanation;
  if (metric.isMeanLatencyStrongest) return `mean latency${formatMeanLatencies(metric, context)}`;
  const start = findStepWithStrongestEvidence(
    strongestStream.evidence,
    context.stepCount,
    isEvidenceMainlyFromCeiling(metric) ? 'ceiling' : 'reference',
  );
  return formatRateComparison(metric, strongestStream, start, context);
};

const describeVersionUnderTest = ({ versionUnderTest }: AnalysisContext): string =>
  versionUnderTest === 'canary' ? 'the new version' : 'the updated stable';

interface ShownScore {
  readonly score: number;
  /** True if other metrics have contributed to the score. */
  readonly isCombined: boolean;
}

/**
 * Returns a text such as `Evidence score 385; rollback threshold 30`. The score is a likelihood ratio, as
 * docs/concepts/canary-analysis.md explains.
 */
const describeEvidenceScore = (metric: ScoredMetric, shown: ShownScore, context: AnalysisContext): string => {
  const { tolerance } = metric.calibration;
  const toleranceNote =
    tolerance < 1.15
      ? ''
      : ` for more than ${Number(tolerance.toPrecision(2))}x ${formatVersionName(getOtherVersion(context.versionUnderTest))}'s rate`;
  const score = `Evidence score ${formatEvidenceScore(shown.score)}`;
  const threshold = `${shown.isCombined ? ' (all metrics combined)' : ''}; rollback threshold ${context.analysis.rollbackOdds}`;
  return isEvidenceMainlyFromCeiling(metric)
    ? `The rate exceeds the ceiling of ${formatCeiling(metric)}. ${score}${threshold}`
    : `${score}${toleranceNote}${threshold}`;
};

/**
 * Removes the sentences about the evidence score from an explanation, for the top of a report. It works on the text,
 * because a saved reason, wait or warning has nothing else.
 */
export const withoutEvidenceScore = (explanation: string): string =>
  explanation
    .split('. ')
    .filter((sentence, index) => index === 0 || !/evidence score/i.test(sentence))
    .join('. ');

/** True if the evidence score would be less than half as high without the ceiling test. */
const isEvidenceMainlyFromCeiling = ({ evidenceSettings, strongestStream }: ScoredMetric): boolean =>
  evidenceSettings.ceiling !== null &&
  computeEvidenceScore(strongestStream.evidence, { ...evidenceSettings, ceiling: null }) <
    computeEvidenceScore(strongestStream.evidence, evidenceSettings) / 2;

const formatCeiling = ({ spec }: ScoredMetric): string => {
  const ceiling = formatRatio(spec.ceiling ?? 1);
  if (spec.slo === null) return ceiling;
  const objective = `${Number((spec.slo.objective * 100).toPrecision(6))}%`;
  return `${ceiling} (${spec.slo.burnRate}x burn rate of the ${objective} SLO)`;
};

/** Returns a sentence to append if the shown rate breaks the SLO, although the comparison with stable decided. */
const describeBrokenSlo = (metric: ScoredMetric, start: EvidenceStart | null, context: AnalysisContext): string => {
  const { slo, ceiling } = metric.spec;
  const { failures, requests } = selectShownCounts(metric.strongestStream, start, context).counts[
    context.versionUnderTest
  ];
  if (slo === null || failures <= (ceiling ?? 1) * requests) return '';
  return `. The rate also exceeds the ceiling of ${formatCeiling(metric)}`;
};

/** Returns a sentence to append that explains a low score beside a high error rate. */
const describeFailureBursts = ({ spec, calibration, strongestStream }: ScoredMetric): string =>
  spec.kind === 'counted' && withLearnedDispersion(calibration, strongestStream).dispersion >= 2
    ? '. Failures can come in bursts, which count for less'
    : '';

const isDryRunMetric = ({ spec }: ScoredMetric, { analysis }: AnalysisContext): boolean =>
  spec.dryRun || analysis.mode === 'dry-run';

const describeWeightHold = (metric: ScoredMetric, context: AnalysisContext): string =>
  isDryRunMetric(metric, context) ? 'The weight would be held' : 'The weight is held';

// --- Verdicts ---------------------------------------------------------------------

export const buildFailedVerdict = (
  metric: ScoredMetric,
  shown: ShownScore,
  context: AnalysisContext,
): MetricVerdict => {
  const { strongestSignal: signal } = metric;
  const failed = { kind: 'failed', evidenceScore: shown.score, ...pickDoubt((signal ?? metric).assessment) } as const;
  const finding = `${describeRegressionRates(metric, context)}. ${describeEvidenceScore(metric, shown, context)}`;
  if (signal !== null) return { ...failed, explanation: finding, cause: signal.signal };
  const start = findStepWithStrongestEvidence(metric.strongestStream.evidence, context.stepCount, 'reference');
  const sloText = isEvidenceMainlyFromCeiling(metric) ? '' : describeBrokenSlo(metric, start, context);
  const explanation = `${finding}${sloText}${describeSinglePodFailures(metric, context)}${describeMeanLatency(metric, context)}${describeUnnamedSlowRoute(metric, context)}`;
  return { ...failed, explanation, ...pickNamedRoute(metric, context) };
};

const pickNamedRoute = (metric: ScoredMetric, context: AnalysisContext): Pick<MetricVerdict, 'namesRoute'> =>
  findMeanSlowdown(metric)?.route || describeSlowRoute(metric, context) ? { namesRoute: true } : {};

const pickDoubt = (assessment: SymptomAssessment): Pick<MetricVerdict, 'recheckCause'> =>
  assessment.kind === 'doubtful' ? { recheckCause: assessment.doubt } : {};

export const buildObviousFailureVerdict = (
  metric: ScoredMetric,
  start: EvidenceStart,
  context: AnalysisContext,
): MetricVerdict => ({
  kind: 'failed',
  evidenceScore: metric.evidenceScore,
  explanation: `${formatRateComparison(metric, metric.strongestStream, start, context)}. A difference this large fails the analysis at any evidence score${describeBrokenSlo(metric, start, context)}${describeSinglePodFailures(metric, context)}`,
  ...pickDoubt(metric.assessment),
});

export const buildSlowPodsVerdict = (metric: ScoredMetric, context: AnalysisContext): MetricVerdict => {
  const repeated = metric.newPods?.repeatedSlowdown;
  const explanation =
    repeated === undefined
      ? `mean latency${formatMeanLatencies(metric, context)}. The canary is not getting faster`
      : `the canary is slow on new pods too, with ${repeated.level.toFixed(1)}x stable's latency in ${formatCount(repeated.requests)} requests${describeSlowRoute(metric, context)}`;
  const { evidenceScore, assessment } = metric;
  return { kind: 'failed', evidenceScore, explanation, ...pickNamedRoute(metric, context), ...pickDoubt(assessment) };
};

/** A pod name comes from an untrusted metric label, so it is only reported if it matches this pattern. */
export const POD_NAME_PATTERN = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/**
 * Returns a sentence to append if all failures were on one of several canary pods. The cause may then be that pod or
 * its node, and not the new version.
 */
const describeSinglePodFailures = (metric: ScoredMetric, { versionUnderTest, canaryPods }: AnalysisContext): string => {
  if (versionUnderTest !== 'canary' || canaryPods <= 1) return '';
  const [pod, ...otherPods] = Object.keys(metric.state.failuresByPod);
  if (pod === undefined || otherPods.length > 0 || !POD_NAME_PATTERN.test(pod)) return '';
  return `. All ${getFailuresOrSlowRequestsLabel(metric)} were on ${pod}, one of ${canaryPods} pods`;
};

export const buildHeldVerdict = (metric: ScoredMetric, shown: ShownScore, context: AnalysisContext): MetricVerdict => {
  const evidenceScore = shown.score;
  if (metric.slowdown?.kind === 'warming') {
    // The updated stable gets more traffic even if it stays slow.
    const holdText =
      context.versionUnderTest === 'canary' ? `. ${describeWeightHold(metric, context)} until that is clear` : '';
    const explanation = `${describeRegressionRates(metric, context)}${describeMeanLatency(metric, context)}. The pods may still be warming up${holdText}`;
    return { kind: 'held', evidenceScore, explanation };
  }
  const { rollbackOdds, minFailures } = context.analysis;
  const holdReason =
    evidenceScore < rollbackOdds || (metric.strongestSignal ?? metric).assessment.kind === 'unmeasured'
      ? `${describeWeightHold(metric, context)} while the evidence is inconclusive`
      : `${describeWeightHold(metric, context)}, because a rollback needs at least ${minFailures} ${getFailuresOrSlowRequestsLabel(metric)}`;
  // Possible hangs hold the weight on their own evidence, while the combined score is still low.
  if (metric.strongestSignal !== null && evidenceScore < context.analysis.holdOdds)
    return { kind: 'held', evidenceScore, explanation: `${metric.strongestSignal.explanation}. ${holdReason}` };
  const explanation = `${describeRegressionRates(metric, context)}. ${describeEvidenceScore(metric, shown, context)}${describeFailureBursts(metric)}. ${holdReason}`;
  return { kind: 'held', evidenceScore, explanation };
};

export const buildBothUnhealthyVerdict = (
  metric: ScoredMetric,
  sharedStream: EvidenceStream,
  context: AnalysisContext,
): MetricVerdict => {
  const explanation = `${describeCeilingBreach(metric, sharedStream, context)}. ${describeWeightHold(metric, context)}`;
  return { kind: 'held', evidenceScore: metric.evidenceScore, explanation };
};

const describeCeilingBreach = (metric: ScoredMetric, stream: EvidenceStream, context: AnalysisContext): string => {
  const start = findStepWithStrongestEvidence(stream.evidence, context.stepCount, 'ceiling');
  const other = getOtherVersion(context.versionUnderTest);
  const { requests, failures } = selectShownCounts(stream, start, context).counts[other];
  const conclusion =
    failures > (metric.spec.ceiling ?? 1) * requests
      ? `Both exceed the ceiling of ${formatCeiling(metric)}, so ${describeVersionUnderTest(context)} is not the likely cause`
      : `The rate exceeds the ceiling of ${formatCeiling(metric)}, but is not significantly worse than ${formatVersionName(other)}`;
  return `${formatRateComparison(metric, stream, start, context)}. ${conclusion}`;
};

/**
 * Builds the verdict of a metric that neither fails nor delays the next step. The metric passes, or is pending for lack
 * of data.
 */
export const buildPassOrPendingVerdict = (
  metric: ScoredMetric,
  otherMetricCount: number,
  context: AnalysisContext,
): MetricVerdict => {
  const shortageVerdict = checkMinRequests({ ...metric, evidence: metric.mostInformativeStream.evidence }, context);
  if (shortageVerdict !== null) return shortageVerdict;
  const isSuspect = metric.evidenceScore >= context.analysis.holdOdds;
  const isMeanOnly = hasOnlyMeanLatency(metric.spec, metric.state);
  const ratesText =
    isSuspect || isMeanOnly
      ? describeRegressionRates(metric, context)
      : formatRateComparison(metric, metric.mostInformativeStream, null, context);
  const missingEvidence = context.isLastStep ? describeMissingRequiredEvidence(metric, context) : null;
  if (missingEvidence !== null)
    return { kind: 'pending', evidenceScore: null, explanation: `${ratesText}. ${missingEvidence}` };
  const { evidenceScore, sharedCeilingStream } = metric;
  if (sharedCeilingStream !== null && !isSuspect)
    return { kind: 'pass', evidenceScore, explanation: describeCeilingBreach(metric, sharedCeilingStream, context) };
  const conclusion = isSuspect
    ? `${describeEvidenceScore(metric, { score: evidenceScore, isCombined: false }, context)}. ${explainWhyWeightIsNotHeld(otherMetricCount, context)}`
    : describePassConfidence(metric, context);
  return { kind: 'pass', evidenceScore, explanation: `${ratesText}. ${conclusion}` };
};

/** Explains why a suspect metric does not delay the next step. */
const explainWhyWeightIsNotHeld = (otherMetricCount: number, { hasReachedMaxHold }: AnalysisContext): string => {
  if (hasReachedMaxHold) return 'The maximum hold time has elapsed';
  return `Combined with the other ${otherMetricCount === 1 ? 'metric' : 'metrics'}, it does not hold the weight`;
};

const computeMaxRateWithoutFailures = ({ calibration, mostInformativeStream: stream }: ScoredMetric): number =>
  computeZeroFailureUpperBound(stream.evidence, withLearnedDispersion(calibration, stream).dispersion);

/** Describes the evidence that `require-evidence` still needs, or returns null if it is satisfied. */
const describeMissingRequiredEvidence = (
  metric: ScoredMetric,
  { analysis, versionUnderTest }: AnalysisContext,
): string | null => {
  const { requireEvidence } = analysis;
  if (requireEvidence === null || metric.spec.dryRun || versionUnderTest === 'stable') return null;
  // `require-evidence` limits a rate of slow requests, which a metric without buckets does not have.
  if (hasOnlyMeanLatency(metric.spec, metric.state)) return null;
  const { evidence } = metric.mostInformativeStream;
  const { floor } = metric.spec;
  const bound = findRiskRatioUpperBound(evidence);
  if (bound !== null && bound <= requireEvidence) return null;
  const hasNoFailures = evidence.subject.failures === 0;
  // Without any failures, the ratio to stable's rate cannot be bounded, but the rate can be shown to be below the
  // `floor`.
  if (hasNoFailures && floor !== null && computeMaxRateWithoutFailures(metric) <= floor) return null;
  const boundText = bound === null ? describeTooFewFailures(metric) : formatConfidenceBound(bound, versionUnderTest);
  const hint = bound === null && hasNoFailures && floor === null ? '. Set `floor` to the rate that you can ignore' : '';
  return `${boundText}, but \`require-evidence\` needs less than ${requireEvidence}x${hint}`;
};

const describeTooFewFailures = (metric: ScoredMetric): string =>
  `Too few ${getFailuresOrSlowRequestsLabel(metric)} for a confidence bound`;

const formatConfidenceBound = (bound: number, subject: VersionRole): string =>
  `Less than ${bound}x ${formatVersionName(getOtherVersion(subject))}'s rate (95% confidence)`;

/** Describes how confident a passing verdict is, or that there was too little data for a confidence bound. */
const describePassConfidence = (metric: ScoredMetric, context: AnalysisContext): string => {
  const { mostInformativeStream, spec, evidenceSettings, strongestStream } = metric;
  const { versionUnderTest, analysis } = context;
  const { evidence } = mostInformativeStream;
  if (metric.assessment.kind === 'explained') return 'The service had as many without the canary';
  const hasEvidence = computeEvidenceScore(strongestStream.evidence, evidenceSettings) >= analysis.holdOdds;
  if (hasEvidence && metric.assessment.kind === 'too-small' && metric.slowdown?.kind !== 'none')
    return "The service's total has not risen enough to blame the new version";
  const repairNote = metric.repairedShares?.size ? ', allowing for the requests that only stable fails' : '';
  const hasWarmUp = getRouteCount(metric.state.latencyProfiles?.allCounts ?? {}, WARM_UP_KEY, '') > 0;
  const warmUpNote = hasWarmUp ? " beyond the service's warm-up" : '';
  if (hasOnlyMeanLatency(spec, metric.state) || (metric.slowdown?.kind === 'none' && hasEvidence))
    return spec.kind === 'latency' && spec.bound !== null
      ? 'Requests no longer exceed `bound` more often'
      : `No lasting slowdown of at least ${formatRatio(RELEVANT_SLOWDOWN.factor - 1)} and ${RELEVANT_SLOWDOWN.ms} ms${warmUpNote}${repairNote}`;
  const isBelowFloor =
    evidenceSettings.floor !== null &&
    computeEvidenceScore(strongestStream.evidence, { ...evidenceSettings, floor: null }) >= analysis.holdOdds;
  if (isBelowFloor)
    return `Worse than ${formatVersionName(getOtherVersion(versionUnderTest))}, but not significantly above the floor of ${formatRatio(spec.floor ?? 0)}`;
  if (metric.state.lacksLatencyBound) return 'No slowdown was found';
  const { counts } = selectShownCounts(mostInformativeStream, null, context);
  const shown = { subject: counts[versionUnderTest], reference: counts[getOtherVersion(versionUnderTest)] };
  if (shown.subject.failures === 0) {
    const maxRate = computeMaxRateWithoutFailures(metric);
    if (!isInformativeUpperBound(maxRate, shown.reference)) return NO_USEFUL_BOUND_TEXT;
    return `${CAPITALISED_VERSION_NAMES[versionUnderTest]} is below ${formatRatio(maxRate)} (95% confidence)`;
  }
  // The totals pool steps of different weights, so an incident at a low weight counts mostly against stable.
  const { step } = metric.state;
  const isBetterInStep =
    2 * computeFailureRatio(step[versionUnderTest]) < computeFailureRatio(step[getOtherVersion(versionUnderTest)]);
  const hasStepCounts = step[getOtherVersion(versionUnderTest)].requests > 0;
  if (isClearlyBetterThanOtherVersion(shown) && (isBetterInStep || !hasStepCounts))
    return `${CAPITALISED_VERSION_NAMES[versionUnderTest]} does better than ${formatVersionName(getOtherVersion(versionUnderTest))}`;
  const bound = findRiskRatioUpperBound(evidence) ?? Infinity;
  if (bound > MAX_REPORTED_RISK_RATIO) return describeTooFewFailures(metric);
  return isInformativeUpperBound(bound * computeFailureRatio(shown.reference), shown.reference)
    ? formatConfidenceBound(bound, versionUnderTest)
    : NO_USEFUL_BOUND_TEXT;
};

const NO_USEFUL_BOUND_TEXT = 'Too few requests to rule out a regression';
/** A higher bound, such as "less than 50x stable's rate", reads like a finding and rules out almost nothing. */
const MAX_REPORTED_RISK_RATIO = 10;

/** True if an upper bound on the failure rate is closer to the other version's rate than to a total failure. */
const isInformativeUpperBound = (maxRate: number, reference: RequestCounts): boolean =>
  maxRate < (computeFailureRatio(reference) + 1) / 2;

/**
 * True if the other version fails at least twice as often as the version under test, with enough failures to rule out
 * chance.
 */
const isClearlyBetterThanOtherVersion = ({ subject, reference }: Pick<Evidence, 'subject' | 'reference'>): boolean =>
  reference.failures >= 20 &&
  subject.requests > 0 &&
  (2 * subject.failures) / subject.requests <= reference.failures / reference.requests &&
  (subject.requests * reference.failures) / reference.requests >= 10;
