// Turns the evidence scores of the compared metrics into their verdicts.

import type { MetricVerdict } from '../../../base/model/metric.ts';
import { sumBy } from '../../../base/util/sums.ts';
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

/**
 * Returns a metric's verdict by the first rule that applies: failures, then holds, then a pass. `group` holds the
 * metrics whose scores are combined, including this one. Only one of them gets the verdict of their combined score.
 */
const judgeMetric = (metric: ScoredMetric, group: readonly ScoredMetric[], context: AnalysisContext): MetricVerdict => {
  const lacksUsableBucket = metric.streams.length === 0 && metric.spec.kind === 'latency';
  if (lacksUsableBucket) return NOT_ANALYSED_VERDICT;
  const { rollbackOdds, holdOdds } = context.analysis;
  const rollback = combineScores(group, 'rollbackScore');
  const hold = combineScores(group, 'evidenceScore');
  const isGroupFailing = rollback.score >= rollbackOdds;
  // The weight is held for the combined score, or else for the first metric that needs more time.
  const suspect = hold.score >= holdOdds ? hold.strongest : group.find((each) => isUndecided(each, holdOdds));

  // A failing group has its reason in the strongest metric, so the others report neither slow pods nor a suspect score.
  if (isGroupFailing && metric === rollback.strongest) return buildFailedVerdict(metric, rollback, context);
  if (metric.obviousFailureStart) return buildObviousFailureVerdict(metric, metric.obviousFailureStart, context);
  if (!isGroupFailing && haveNewPodsStayedSlow(metric)) return buildSlowPodsVerdict(metric, context);
  if (!context.hasReachedMaxHold) {
    if (metric.sharedCeilingStream) return buildBothUnhealthyVerdict(metric, metric.sharedCeilingStream, context);
    if (!isGroupFailing && metric === suspect) return buildHeldVerdict(metric, hold, context);
  }
  const otherMetricCount = group.length - 1;
  return buildPassOrPendingVerdict(metric, otherMetricCount, context);
};

/** The weights of a group add up to at most 1, so a weighted sum is a mean. A dry-run metric is alone in its group. */
const getWeightInGroup = ({ spec, calibration }: ScoredMetric): number =>
  spec.dryRun ? 1 : calibration.evidenceWeight;

/** Returns the weighted mean of one of the metrics' scores, and the metric that contributes the most to it. */
const combineScores = (group: readonly ScoredMetric[], scoreName: 'rollbackScore' | 'evidenceScore') => {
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

const NOT_ANALYSED_VERDICT: MetricVerdict = {
  kind: 'ignored',
  evidenceScore: null,
  explanation:
    "not analysed, because no histogram bucket separates fast from slow requests in stable's history. Set `bound`",
};
