// Turns the evidence scores of the compared metrics into their verdicts.

import type { MetricVerdict } from '../../../base/model/metric.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { buildVerdict } from './answer.ts';
import { canFailRollout, isExcused, scoreMetric } from './metric-score.ts';
import type { AnalysisContext, MetricInput, ScoredMetric } from './scored-metric.ts';
import {
  buildBothUnhealthyVerdict,
  buildFailedVerdict,
  buildHeldVerdict,
  buildObviousFailureVerdict,
  buildPassOrPendingVerdict,
  buildSlowPodsVerdict,
} from './verdict-text.ts';

/** The canary needs at least this many failed requests before it can be rolled back. */
export const MIN_FAILURES_FOR_ROLLBACK = 3;

/**
 * For each value of the `odds` input, the evidence scores at which the canary is rolled back and at which the next step
 * is delayed. docs/concepts/canary-analysis.md says what that proves about false positives, and what is only measured.
 */
export const ODDS_THRESHOLDS = {
  strict: { rollbackOdds: 100, holdOdds: 10 },
  balanced: { rollbackOdds: 30, holdOdds: 5 },
  fast: { rollbackOdds: 20, holdOdds: 5 },
} as const;

/**
 * Returns the verdict of each metric that uses the sequential test, in input order. The evidence scores of all metrics
 * except dry-run ones are combined by a weighted mean. That mean is itself a valid evidence score
 * (https://arxiv.org/abs/1912.06116). A `failed` or `held` verdict goes to the metric that contributes the most.
 */
export const analyseMetrics = (inputs: readonly MetricInput[], context: AnalysisContext): readonly MetricVerdict[] => {
  const scoredMetrics = inputs.map((input) => scoreMetric(input, context));
  const decidingMetrics = scoredMetrics.filter(({ spec }) => !spec.dryRun);
  return scoredMetrics.map((metric) => judgeMetric(metric, metric.spec.dryRun ? [metric] : decidingMetrics, context));
};

/** A metric and those whose scores are combined with its own. Only one gets the verdict of the combined score. */
type Group = readonly ScoredMetric[];

/** Returns a metric's verdict by the first rule that applies: failures, then holds, then a pass. */
const judgeMetric = (metric: ScoredMetric, group: Group, context: AnalysisContext): MetricVerdict => {
  const lacksUsableBucket = metric.streams.length === 0 && metric.spec.kind === 'latency';
  if (lacksUsableBucket) return buildVerdict('ignored', NO_USABLE_BUCKET_TEXT);
  const rollback = combineScores(group, 'rollbackScore');
  const isGroupFailing = rollback.score >= context.analysis.rollbackOdds;
  if (isGroupFailing && metric === rollback.strongest) return buildFailedVerdict(metric, rollback, context);
  if (metric.obviousFailureStart) return buildObviousFailureVerdict(metric, metric.obviousFailureStart, context);
  // A failing group has its reason in the strongest metric, so the others report neither slow pods nor a suspect score.
  const finding = isGroupFailing ? holdForSharedCeiling(metric, context) : findWeakerFinding(metric, group, context);
  const otherMetricCount = group.length - 1;
  return finding ?? buildPassOrPendingVerdict(metric, otherMetricCount, context);
};

/** In a group that is below the rollback threshold, fails a metric for slow pods, holds it, or returns null. */
const findWeakerFinding = (metric: ScoredMetric, group: Group, context: AnalysisContext): MetricVerdict | null => {
  if (haveNewPodsStayedSlow(metric)) return buildSlowPodsVerdict(metric, context);
  return holdForSharedCeiling(metric, context) ?? holdIfSuspect(metric, group, context);
};

const holdForSharedCeiling = (metric: ScoredMetric, context: AnalysisContext): MetricVerdict | null => {
  if (context.hasReachedMaxHold || !metric.sharedCeilingStream) return null;
  return buildBothUnhealthyVerdict(metric, metric.sharedCeilingStream, context);
};

/** Holds one metric of a group: the strongest if the combined score is suspect, or else the first undecided one. */
const holdIfSuspect = (metric: ScoredMetric, group: Group, context: AnalysisContext): MetricVerdict | null => {
  if (context.hasReachedMaxHold) return null;
  const { holdOdds } = context.analysis;
  const combined = combineScores(group, 'evidenceScore');
  const suspect = combined.score >= holdOdds ? combined.strongest : group.find((each) => isUndecided(each, holdOdds));
  return metric === suspect ? buildHeldVerdict(metric, combined, context) : null;
};

/** The weights of a group add up to at most 1, so a weighted sum is a mean. A dry-run metric is alone in its group. */
const getWeightInGroup = ({ spec, calibration }: ScoredMetric): number =>
  spec.dryRun ? 1 : calibration.evidenceWeight;

/** Returns the weighted mean of one of the metrics' scores, and the metric that contributes the most to it. */
const combineScores = (group: Group, scoreName: 'rollbackScore' | 'evidenceScore') => {
  const getContribution = (metric: ScoredMetric): number => getWeightInGroup(metric) * metric[scoreName];
  const [strongest] = group.toSorted((a, b) => getContribution(b) - getContribution(a));
  return { score: sumBy(group, getContribution), strongest, isCombined: group.length > 1 };
};

/** True if a metric needs more time at this weight, although the combined score is too low to hold it. */
const isUndecided = (metric: ScoredMetric, holdOdds: number): boolean => {
  const { unadjustedScore, newPods, slowdown, assessment } = metric;
  const isSuspectWithoutBurstAllowance = getWeightInGroup(metric) * unadjustedScore >= holdOdds;
  const mayBeWarmingUp = newPods?.areSlow === true && slowdown?.kind === 'warming' && !isExcused(assessment);
  return isSuspectWithoutBurstAllowance || mayBeWarmingUp;
};

/** True if new pods fail the canary at any score: they are not getting faster, or are slow again after a control. */
const haveNewPodsStayedSlow = ({ newPods, slowdown, assessment }: ScoredMetric): boolean =>
  canFailRollout(assessment) &&
  (newPods?.repeatedSlowdown !== undefined || (newPods?.areSlow === true && slowdown?.kind === 'lasting'));

const NO_USABLE_BUCKET_TEXT =
  "not analysed, because no histogram bucket separates fast from slow requests in stable's history. Set `bound`";
