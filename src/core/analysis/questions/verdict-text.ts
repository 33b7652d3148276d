// Builds the verdicts of the compared metrics, with their explanations.

import { WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type { CountsByVersion, EvidenceStart, EvidenceStream, RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricVerdict } from '../../../base/model/metric.ts';
import { getRouteCount } from '../../../base/model/readings.ts';
import type { SymptomLevel } from '../../../base/model/recheck.ts';
import { formatCount, formatNumber, formatRate, formatRatio, formatVersionName } from '../../../base/util/format.ts';
import { getOtherVersion, type VersionRole } from '../../../base/util/units.ts';
import { hasOnlyMeanLatency } from '../counting/histograms.ts';
import { withLearnedDispersion } from '../service/dispersion-learning.ts';
import {
  computeEvidenceScore,
  computeFailureRatio,
  computeZeroFailureUpperBound,
  type EvidenceSettings,
  findRiskRatioUpperBound,
  findStepWithStrongestEvidence,
} from '../statistics/evidence.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { buildVerdict } from './answer.ts';
import { describePartOfStep, getShownStep, selectShownCounts } from './counted-requests.ts';
import { checkMinRequests } from './min-requests.ts';
import type { AnalysisContext, ScoredMetric, SymptomAssessment } from './scored-metric.ts';
import { ALL_ROUTES } from './speed/mean-latency.ts';
import { describeMeanLatency, describeSlowRoute, formatMeanLatencies } from './speed/mean-latency-text.ts';
import { getSlowedRoute } from './speed/slowdown.ts';

const CAPITALISED_VERSION_NAMES: Readonly<Record<VersionRole, string>> = { canary: 'The canary', stable: 'Stable' };

const joinSentences = (...sentences: readonly (string | null)[]): string =>
  sentences.filter((sentence) => sentence !== null).join('. ');

const formatReferenceName = ({ versionUnderTest }: AnalysisContext): string =>
  formatVersionName(getOtherVersion(versionUnderTest));

/** Formats an evidence score, such as `5.5`, `31`, `1,200` or `over a million`. */
export const formatEvidenceScore = (odds: number): string => {
  if (odds >= 1e6) return 'over a million';
  return odds >= 10 ? formatCount(odds) : String(Number(odds.toPrecision(2)));
};

export const formatScoreAndThreshold = (score: number, rollbackOdds: number): string =>
  `Evidence score ${formatEvidenceScore(score)}; rollback threshold ${rollbackOdds}`;

const getFailuresOrSlowRequestsLabel = ({ spec }: ScoredMetric): string =>
  spec.kind === 'latency' ? 'slow requests' : 'failures';

const formatFailureRate = ({ requests, failures }: RequestCounts): string =>
  requests === 0 ? 'without requests' : formatRate(failures, requests);

/** Formats both versions' failure rates, such as `canary 2.7% (4/150), stable 0% (0/3,238)`. */
export const formatFailureRates = ({ canary, stable }: CountsByVersion): string =>
  `canary ${formatFailureRate(canary)}, stable ${formatFailureRate(stable)}`;

export const OTHER_BUCKETS_NOTE = 'the new version has other histogram buckets, so its rate is a lower bound';

/** Returns a text such as `canary 2.4% (3/125), stable 0.08% (2/2,375) slower than 250 ms since step 1`. */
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
  // Counts without a period read as those of the step in the report's table, which ends when stable is updated.
  const readsAsTableStep = periodText === '' && context.versionUnderTest === 'canary';
  const period = readsAsTableStep ? describePartOfStep(counts, state.step, getShownStep(context)) : periodText;
  return `${formatFailureRates(counts)}${boundText}${period}${bucketsNote}`;
};

/** Returns the test of the step in which the strongest stream's regression began, or null before any request. */
const findRegressionStart = (metric: ScoredMetric, { stepCount }: AnalysisContext): EvidenceStart | null => {
  const comparedWith = isEvidenceMainlyFromCeiling(metric) ? 'ceiling' : 'reference';
  return findStepWithStrongestEvidence(metric.strongestStream.evidence, stepCount, comparedWith);
};

/**
 * Returns the figures of the strongest evidence: a signal's own text, the mean latencies, or both versions' rates. If
 * the regression began in a later step, the rates are counted from that step.
 */
const describeRegressionRates = (metric: ScoredMetric, context: AnalysisContext): string => {
  const { strongestStream, strongestSignal } = metric;
  if (strongestSignal !== null) return strongestSignal.explanation;
  if (metric.isMeanLatencyStrongest) return `mean latency${formatMeanLatencies(metric, context)}`;
  return formatRateComparison(metric, strongestStream, findRegressionStart(metric, context), context);
};

const describeVersionUnderTest = ({ versionUnderTest }: AnalysisContext): string =>
  versionUnderTest === 'canary' ? 'the new version' : 'the updated stable';

interface ShownScore {
  readonly score: number;
  /** True if other metrics have contributed to the score. */
  readonly isCombined: boolean;
}

/** A lower tolerance rounds to the default of 1.1, and is not mentioned. */
const MIN_SHOWN_TOLERANCE = 1.15;

/**
 * Returns `Evidence score 385; rollback threshold 30`, or with all notes `Evidence score 385 for more than 1.5x
 * stable's rate (all metrics combined); rollback threshold 30`. If the ceiling decided, it is named first.
 */
const describeEvidenceScore = (metric: ScoredMetric, shown: ShownScore, context: AnalysisContext): string => {
  const score = `Evidence score ${formatEvidenceScore(shown.score)}`;
  const combinedNote = shown.isCombined ? ' (all metrics combined)' : '';
  const threshold = `rollback threshold ${context.analysis.rollbackOdds}`;
  if (isEvidenceMainlyFromCeiling(metric))
    return `The rate exceeds the ceiling of ${formatCeiling(metric)}. ${score}${combinedNote}; ${threshold}`;
  const { tolerance } = metric.calibration;
  const toleratedRate = `${Number(tolerance.toPrecision(2))}x ${formatReferenceName(context)}'s rate`;
  const toleranceNote = tolerance < MIN_SHOWN_TOLERANCE ? '' : ` for more than ${toleratedRate}`;
  return `${score}${toleranceNote}${combinedNote}; ${threshold}`;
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

/** Returns the highest share of failures that the user accepts. Without a `ceiling`, that is all requests. */
const getCeiling = (spec: ScoredMetric['spec']): number => spec.ceiling ?? 1;

const exceedsCeiling = ({ failures, requests }: RequestCounts, { spec }: ScoredMetric): boolean =>
  failures > getCeiling(spec) * requests;

/** Formats the ceiling as `1%`, or as `1% (10x burn rate of the 99.9% SLO)` if it comes from an SLO. */
const formatCeiling = ({ spec }: ScoredMetric): string => {
  const ceiling = formatRatio(getCeiling(spec));
  if (spec.slo === null) return ceiling;
  const objective = `${Number((spec.slo.objective * 100).toPrecision(6))}%`;
  return `${ceiling} (${spec.slo.burnRate}x burn rate of the ${objective} SLO)`;
};

/** Returns a sentence if the rate that is shown from `start` on also exceeds the ceiling of the user's SLO, or null. */
const describeBrokenSlo = (metric: ScoredMetric, start: EvidenceStart | null, context: AnalysisContext) => {
  const { counts } = selectShownCounts(metric.strongestStream, start, context);
  if (metric.spec.slo === null || !exceedsCeiling(counts[context.versionUnderTest], metric)) return null;
  return `The rate also exceeds the ceiling of ${formatCeiling(metric)}`;
};

/** Returns a sentence that explains a low score beside a high error rate, or null if bursts are smaller than two. */
const describeFailureBursts = ({ spec, calibration, strongestStream }: ScoredMetric): string | null =>
  spec.kind === 'counted' && withLearnedDispersion(calibration, strongestStream).dispersion >= 2
    ? 'Failures can come in bursts, which count for less'
    : null;

const isDryRunMetric = ({ spec }: ScoredMetric, { analysis }: AnalysisContext): boolean =>
  spec.dryRun || analysis.mode === 'dry-run';

const describeWeightHold = (metric: ScoredMetric, context: AnalysisContext): string =>
  isDryRunMetric(metric, context) ? 'The weight would be held' : 'The weight is held';

/**
 * Builds the verdict of the metric that adds most to a score above the rollback threshold. The explanation gives the
 * figures, the score, and any details: `canary 12% (18/150), stable 1% (30/3,000) slower than 250 ms. Evidence score
 * 385; rollback threshold 30. Mean latency: canary 180 ms, stable 60 ms`. A signal's text gets no details.
 */
export const buildFailedVerdict = (
  metric: ScoredMetric,
  shown: ShownScore,
  context: AnalysisContext,
): MetricVerdict => {
  const { strongestSignal: signal } = metric;
  const failed = { kind: 'failed', evidenceScore: shown.score, ...pickDoubt((signal ?? metric).assessment) } as const;
  const finding = `${describeRegressionRates(metric, context)}. ${describeEvidenceScore(metric, shown, context)}`;
  if (signal !== null) return { ...failed, explanation: finding, cause: signal.signal };

  // The ceiling and a slow route are each named only once. `namesRoute` keeps the report from naming the route again.
  const doesScoreNameCeiling = isEvidenceMainlyFromCeiling(metric);
  const doMeansNameRoute = getSlowedRoute(metric.slowdown) !== null;
  const routeSentence = doMeansNameRoute ? null : describeSlowRoute(metric, context);
  const explanation = joinSentences(
    finding,
    doesScoreNameCeiling ? null : describeBrokenSlo(metric, findRegressionStart(metric, context), context),
    describeSinglePodFailures(metric, context),
    describeMeanLatency(metric, context),
    routeSentence,
  );
  const namesRoute = doMeansNameRoute || routeSentence !== null;
  return { ...failed, explanation, ...(namesRoute && { namesRoute }) };
};

/** Returns the field that makes a `failed` verdict wait for a recheck, if the finding may have another cause. */
const pickDoubt = (assessment: SymptomAssessment): Pick<MetricVerdict, 'recheckCause'> =>
  assessment.kind === 'doubtful' ? { recheckCause: assessment.doubt } : {};

/** Builds the verdict of an error rate that is so far above the reference's since `start` that it needs no score. */
export const buildObviousFailureVerdict = (
  metric: ScoredMetric,
  start: EvidenceStart,
  context: AnalysisContext,
): MetricVerdict => {
  const explanation = joinSentences(
    formatRateComparison(metric, metric.strongestStream, start, context),
    'A difference this large fails the analysis at any evidence score',
    describeBrokenSlo(metric, start, context),
    describeSinglePodFailures(metric, context),
  );
  return { kind: 'failed', evidenceScore: metric.evidenceScore, explanation, ...pickDoubt(metric.assessment) };
};

/** Builds the verdict of new pods that are not getting faster, or that are slow again after a control. */
export const buildSlowPodsVerdict = (metric: ScoredMetric, context: AnalysisContext): MetricVerdict => {
  const { evidenceScore, assessment } = metric;
  const { explanation, namesRoute } = explainSlowPods(metric, context);
  return { kind: 'failed', evidenceScore, explanation, ...(namesRoute && { namesRoute }), ...pickDoubt(assessment) };
};

/** Returns the figures of the slow pods, and whether they name a route, which the report then does not repeat. */
const explainSlowPods = (metric: ScoredMetric, context: AnalysisContext) => {
  const slowdownAfterControl = metric.newPods?.repeatedSlowdown;
  if (slowdownAfterControl === undefined) {
    const explanation = `mean latency${formatMeanLatencies(metric, context)}. The canary is not getting faster`;
    return { explanation, namesRoute: getSlowedRoute(metric.slowdown) !== null };
  }
  const routeSentence = describeSlowRoute(metric, context);
  const explanation = joinSentences(describeRepeatedSlowdown(slowdownAfterControl), routeSentence);
  return { explanation, namesRoute: routeSentence !== null };
};

const describeRepeatedSlowdown = ({ level, requests }: SymptomLevel): string =>
  `the canary is slow on new pods too, with ${level.toFixed(1)}x stable's latency in ${formatCount(requests)} requests`;

/** A pod name comes from an untrusted metric label, so it is only reported if it matches this pattern. */
export const POD_NAME_PATTERN = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

/** Returns a sentence if one of several canary pods had all failures, or null. It or its node may be the cause. */
const describeSinglePodFailures = (metric: ScoredMetric, { versionUnderTest, canaryPods }: AnalysisContext) => {
  if (versionUnderTest !== 'canary' || canaryPods <= 1) return null;
  const [pod, ...otherPods] = Object.keys(metric.state.failuresByPod);
  if (pod === undefined || otherPods.length > 0 || !POD_NAME_PATTERN.test(pod)) return null;
  return `All ${getFailuresOrSlowRequestsLabel(metric)} were on ${pod}, one of ${canaryPods} pods`;
};

/** Builds the verdict of a suspect metric that delays the next step. */
export const buildHeldVerdict = (metric: ScoredMetric, shown: ShownScore, context: AnalysisContext): MetricVerdict => ({
  kind: 'held',
  evidenceScore: shown.score,
  explanation:
    metric.slowdown?.kind === 'warming' ? explainWarmUpHold(metric, context) : explainScoreHold(metric, shown, context),
});

/** Returns the figures, followed by `The pods may still be warming up. The weight is held until that is clear`. */
const explainWarmUpHold = (metric: ScoredMetric, context: AnalysisContext): string =>
  joinSentences(
    describeRegressionRates(metric, context),
    describeMeanLatency(metric, context),
    'The pods may still be warming up',
    // The updated stable gets more traffic even if it stays slow.
    context.versionUnderTest === 'canary' ? `${describeWeightHold(metric, context)} until that is clear` : null,
  );

/**
 * Returns a text such as `canary 2% (3/150), stable 0.1% (3/3,000). Evidence score 12; rollback threshold 30. The
 * weight is held while the evidence is inconclusive`. Above that threshold, it says that failures are too few.
 */
const explainScoreHold = (metric: ScoredMetric, shown: ShownScore, context: AnalysisContext): string => {
  const { rollbackOdds, minFailures } = context.analysis;
  const { strongestSignal: signal } = metric;
  // An `unmeasured` symptom may yet prove to have another cause, so it is inconclusive at any score.
  const isInconclusive = shown.score < rollbackOdds || (signal ?? metric).assessment.kind === 'unmeasured';
  const hold = describeWeightHold(metric, context);
  const holdReason = isInconclusive
    ? `${hold} while the evidence is inconclusive`
    : `${hold}, because a rollback needs at least ${minFailures} ${getFailuresOrSlowRequestsLabel(metric)}`;
  const score = describeEvidenceScore(metric, shown, context);
  return joinSentences(describeRegressionRates(metric, context), score, describeFailureBursts(metric), holdReason);
};

/** Builds the verdict that holds the weight while both versions may be above the user's `ceiling`. */
export const buildBothUnhealthyVerdict = (
  metric: ScoredMetric,
  sharedStream: EvidenceStream,
  context: AnalysisContext,
): MetricVerdict => {
  const explanation = `${describeCeilingBreach(metric, sharedStream, context)}. ${describeWeightHold(metric, context)}`;
  return { kind: 'held', evidenceScore: metric.evidenceScore, explanation };
};

/** Returns both versions' rates since the ceiling was exceeded, and says why that is no reason for a rollback. */
const describeCeilingBreach = (metric: ScoredMetric, stream: EvidenceStream, context: AnalysisContext): string => {
  const start = findStepWithStrongestEvidence(stream.evidence, context.stepCount, 'ceiling');
  const other = getOtherVersion(context.versionUnderTest);
  const reference = selectShownCounts(stream, start, context).counts[other];
  const ceiling = formatCeiling(metric);
  const conclusion = exceedsCeiling(reference, metric)
    ? `Both exceed the ceiling of ${ceiling}, so ${describeVersionUnderTest(context)} is not the likely cause`
    : `The rate exceeds the ceiling of ${ceiling}, but is not significantly worse than ${formatVersionName(other)}`;
  return `${formatRateComparison(metric, stream, start, context)}. ${conclusion}`;
};

/** Passes a metric without a finding, unless it lacks data for `min-requests` or the last step's `require-evidence`. */
export const buildPassOrPendingVerdict = (
  metric: ScoredMetric,
  otherMetricCount: number,
  context: AnalysisContext,
): MetricVerdict => {
  const shortageVerdict = checkMinRequests({ ...metric, evidence: metric.mostInformativeStream.evidence }, context);
  if (shortageVerdict !== null) return shortageVerdict;
  const missingEvidence = context.isLastStep ? describeMissingRequiredEvidence(metric, context) : null;
  if (missingEvidence !== null)
    return buildVerdict('pending', joinSentences(describePassingRates(metric, context), missingEvidence));
  const explanation = explainPass(metric, otherMetricCount, context);
  return { kind: 'pass', evidenceScore: metric.evidenceScore, explanation };
};

const isSuspect = ({ evidenceScore }: ScoredMetric, { analysis }: AnalysisContext): boolean =>
  evidenceScore >= analysis.holdOdds;

/** Returns the rates of the most informative stream. A suspect or bucketless metric shows its strongest evidence. */
const describePassingRates = (metric: ScoredMetric, context: AnalysisContext): string =>
  isSuspect(metric, context) || hasOnlyMeanLatency(metric.spec, metric.state)
    ? describeRegressionRates(metric, context)
    : formatRateComparison(metric, metric.mostInformativeStream, null, context);

/**
 * Returns the figures and a conclusion, such as `canary 0% (0/300), stable 0.1% (6/5,700). The canary is below 1% (95%
 * confidence)`. A suspect score, or a ceiling that both versions may exceed, is explained instead.
 */
const explainPass = (metric: ScoredMetric, otherMetricCount: number, context: AnalysisContext): string => {
  const rates = describePassingRates(metric, context);
  if (isSuspect(metric, context)) {
    const score = describeEvidenceScore(metric, { score: metric.evidenceScore, isCombined: false }, context);
    return joinSentences(rates, score, explainWhyWeightIsNotHeld(otherMetricCount, context));
  }
  if (metric.sharedCeilingStream !== null) return describeCeilingBreach(metric, metric.sharedCeilingStream, context);
  return joinSentences(rates, describeExcuse(metric, context) ?? describeHealth(metric, context));
};

/** Explains why a suspect metric does not delay the next step. */
const explainWhyWeightIsNotHeld = (otherMetricCount: number, { hasReachedMaxHold }: AnalysisContext): string => {
  if (hasReachedMaxHold) return 'The maximum hold time has elapsed';
  return `Combined with the other ${otherMetricCount === 1 ? 'metric' : 'metrics'}, it does not hold the weight`;
};

/** Returns the 95% upper bound on the rate of a subject without failures: 1% after 300 requests, without bursts. */
const computeMaxRateWithoutFailures = ({ calibration, mostInformativeStream: stream }: ScoredMetric): number =>
  computeZeroFailureUpperBound(stream.evidence, withLearnedDispersion(calibration, stream).dispersion);

/** True if the subject's rate is shown to be at most `maxRatio` times the reference's, or at most the `floor`. */
const hasRequiredEvidence = (metric: ScoredMetric, maxRatio: number): boolean => {
  const { evidence } = metric.mostInformativeStream;
  const bound = findRiskRatioUpperBound(evidence);
  if (bound !== null && bound <= maxRatio) return true;
  // Without any failures, the ratio to stable's rate may have no bound, but the rate itself has one.
  const { floor } = metric.spec;
  return evidence.subject.failures === 0 && floor !== null && computeMaxRateWithoutFailures(metric) <= floor;
};

/**
 * Returns null if `require-evidence` is satisfied or does not apply. Otherwise returns a text such as "Less than 5x
 * stable's rate (95% confidence), but `require-evidence` needs less than 2x".
 */
const describeMissingRequiredEvidence = (metric: ScoredMetric, { analysis, versionUnderTest }: AnalysisContext) => {
  const { requireEvidence } = analysis;
  // `require-evidence` gates promotion. A dry-run metric has no say in that, and the updated stable is past it.
  if (requireEvidence === null || metric.spec.dryRun || versionUnderTest === 'stable') return null;
  // `require-evidence` limits a rate of slow requests, which a metric without buckets does not have.
  if (hasOnlyMeanLatency(metric.spec, metric.state)) return null;
  if (hasRequiredEvidence(metric, requireEvidence)) return null;
  const { evidence } = metric.mostInformativeStream;
  const bound = findRiskRatioUpperBound(evidence);
  const requirement = `but \`require-evidence\` needs less than ${requireEvidence}x`;
  if (bound !== null) return `${formatConfidenceBound(bound, versionUnderTest)}, ${requirement}`;
  const couldFloorHelp = evidence.subject.failures === 0 && metric.spec.floor === null;
  const hint = couldFloorHelp ? 'Set `floor` to the rate that you can ignore' : null;
  return joinSentences(`${describeTooFewFailures(metric)}, ${requirement}`, hint);
};

const describeTooFewFailures = (metric: ScoredMetric): string =>
  `Too few ${getFailuresOrSlowRequestsLabel(metric)} for a confidence bound`;

const formatConfidenceBound = (bound: number, subject: VersionRole): string =>
  `Less than ${bound}x ${formatVersionName(getOtherVersion(subject))}'s rate (95% confidence)`;

/** True if the strongest stream would hold the weight with these settings, before any excuse is applied. */
const wouldHoldWeight = (metric: ScoredMetric, settings: EvidenceSettings, { analysis }: AnalysisContext): boolean =>
  computeEvidenceScore(metric.strongestStream.evidence, settings) >= analysis.holdOdds;

/** Says why evidence against the subject does not count, or returns null if none was excused. */
const describeExcuse = (metric: ScoredMetric, context: AnalysisContext): string | null => {
  const { assessment, slowdown, evidenceSettings } = metric;
  if (assessment.kind === 'explained') return 'The service had as many without the canary';
  if (assessment.kind === 'ended') return "It has ended, like the short incidents in stable's history";
  if (!wouldHoldWeight(metric, evidenceSettings, context)) return null;
  if (slowdown?.kind === 'none') return describeAbsentSlowdown(metric);
  return assessment.kind === 'too-small' ? "The service's total has not risen enough to blame the new version" : null;
};

/** Says how good a subject is that passes without an excuse. */
const describeHealth = (metric: ScoredMetric, context: AnalysisContext): string => {
  const { spec, state, evidenceSettings } = metric;
  // A metric without buckets has no rate, so neither a floor nor an upper bound applies.
  if (hasOnlyMeanLatency(spec, state)) return describeAbsentSlowdown(metric);
  const { floor } = evidenceSettings;
  if (floor !== null && wouldHoldWeight(metric, { ...evidenceSettings, floor: null }, context))
    return `Worse than ${formatReferenceName(context)}, but not significantly above the floor of ${formatRatio(floor)}`;
  // With other buckets, some slow requests are not counted, so an upper bound would be wrong.
  return state.lacksLatencyBound ? 'No slowdown was found' : describeUpperBound(metric, context);
};

/** Returns a sentence such as `No lasting slowdown of at least 30% and 25 ms beyond the service's warm-up`. */
const describeAbsentSlowdown = ({ spec, state, repairedShares }: ScoredMetric): string => {
  // The user's `bound` has no such tolerances. Evidence without a slowdown then stems from earlier requests.
  if (spec.kind === 'latency' && spec.bound !== null) return 'Requests no longer exceed `bound` more often';
  const tolerances = `${formatRatio(RELEVANT_SLOWDOWN.factor - 1)} and ${RELEVANT_SLOWDOWN.ms} ms`;
  const hasWarmUp = getRouteCount(state.latencyProfiles?.allCounts ?? {}, WARM_UP_KEY, ALL_ROUTES) > 0;
  const warmUpNote = hasWarmUp ? " beyond the service's warm-up" : '';
  const repairNote = repairedShares?.size ? ', allowing for the requests that only stable fails' : '';
  return `No lasting slowdown of at least ${tolerances}${warmUpNote}${repairNote}`;
};

/** Says how bad the subject can be at most, at 95% confidence, or that it is clearly better than the reference. */
const describeUpperBound = (metric: ScoredMetric, context: AnalysisContext): string => {
  const { versionUnderTest: version } = context;
  const { counts } = selectShownCounts(metric.mostInformativeStream, null, context);
  const [subject, reference] = [counts[version], counts[getOtherVersion(version)]];
  if (subject.failures === 0) return describeRateBound(metric, version, reference);
  if (isClearlyBetter(subject, reference) && !doesStepContradictBetter(metric, version))
    return `${CAPITALISED_VERSION_NAMES[version]} does better than ${formatReferenceName(context)}`;
  return describeRatioBound(metric, version, reference);
};

const describeRateBound = (metric: ScoredMetric, subject: VersionRole, reference: RequestCounts): string => {
  const maxRate = computeMaxRateWithoutFailures(metric);
  if (!isInformativeUpperBound(maxRate, reference)) return NO_USEFUL_BOUND_TEXT;
  return `${CAPITALISED_VERSION_NAMES[subject]} is below ${formatRatio(maxRate)} (95% confidence)`;
};

const describeRatioBound = (metric: ScoredMetric, subject: VersionRole, reference: RequestCounts): string => {
  const maxRiskRatio = findRiskRatioUpperBound(metric.mostInformativeStream.evidence);
  if (maxRiskRatio === null || maxRiskRatio > MAX_REPORTED_RISK_RATIO) return describeTooFewFailures(metric);
  if (!isInformativeUpperBound(maxRiskRatio * computeFailureRatio(reference), reference)) return NO_USEFUL_BOUND_TEXT;
  return formatConfidenceBound(maxRiskRatio, subject);
};

/**
 * True if the reference has requests in the current step, and fails at most twice as often as the subject there. The
 * totals alone can mislead, because an incident at a low weight counts mostly against stable.
 */
const doesStepContradictBetter = ({ state: { step } }: ScoredMetric, subject: VersionRole): boolean => {
  const reference = step[getOtherVersion(subject)];
  return reference.requests > 0 && computeFailureRatio(reference) <= BETTER.factor * computeFailureRatio(step[subject]);
};

const NO_USEFUL_BOUND_TEXT = 'Too few requests to rule out a regression';
/** A higher bound, such as "less than 50x stable's rate", reads like a finding and rules out almost nothing. */
const MAX_REPORTED_RISK_RATIO = 10;

/** True if an upper bound on the failure rate is closer to the other version's rate than to a total failure. */
const isInformativeUpperBound = (maxRate: number, reference: RequestCounts): boolean =>
  maxRate < (computeFailureRatio(reference) + 1) / 2;

/** The reference needs `referenceFailures`, and at its rate the subject would have had `expectedFailures`. */
const BETTER = { factor: 2, referenceFailures: 20, expectedFailures: 10 } as const;

/** True if the reference fails at least twice as often, and not just by a few failures. Only wording depends on it. */
const isClearlyBetter = (subject: RequestCounts, reference: RequestCounts): boolean =>
  reference.failures >= BETTER.referenceFailures &&
  subject.requests > 0 &&
  (BETTER.factor * subject.failures) / subject.requests <= reference.failures / reference.requests &&
  (subject.requests * reference.failures) / reference.requests >= BETTER.expectedFailures;
