// Gives each metric its verdict, from its answers to the three questions.

import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter, PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { formatCount } from '../../../base/util/format.ts';
import { isBaselineStep } from '../counting/baseline.ts';
import { countObservedCanaryPods } from '../counting/counting.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { buildVerdict, pickWorseVerdict, pickWorstAnswer } from '../questions/answer.ts';
import { analyseMetrics } from '../questions/compare-rates.ts';
import type { AnalysisContext } from '../questions/scored-metric.ts';
import { analyseMatchStep } from '../questions/success/match-step.ts';
import { countAnalysedSteps, getEvidenceStepIndex } from '../windows/comparing.ts';
import { type Check, hasReachedMaxHold } from './check.ts';
import { hasFailingReference } from './failing-reference.ts';
import { buildMetricInput } from './metric-input.ts';
import { judgeSharedCounters } from './other-sources.ts';
import { analyseRecognisedQuery } from './recognised-verdict.ts';
import { askShare } from './share.ts';
import { askSpeed } from './speed.ts';
import { askSuccess, withWorstRoute } from './success.ts';
import { checkTrickleIsAnswered, isAwaitingFirstWeight } from './trickle.ts';
import { askWholeService } from './whole-service.ts';

/**
 * Returns the worst of a metric's answers. `comparison` is the answer of the sequential test on all sources together,
 * or of a recognised query's thresholds.
 */
const computeVerdict = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  comparison: MetricVerdict,
): MetricVerdict => {
  // The updated stable runs the version that has passed every check.
  if (metric.versionUnderTest === 'stable') return comparison;

  const ask = (question: Check): MetricVerdict | null => question(rollout, spec, metric);
  const finding = pickWorstAnswer(ask(askSuccess), ask(askShare), ask(askSpeed), ask(askWholeService));
  const verdict = pickWorseVerdict(withWorstRoute(rollout, spec, metric, comparison), finding);

  // A trickle can only show that the canary is broken or silent.
  const isTooEarly = verdict.kind !== 'ignored' && isAwaitingFirstWeight(rollout, spec, metric);
  const waiting = buildVerdict('pending', 'waiting for a scrape at the first weight');
  return pickWorseVerdict(isTooEarly ? waiting : verdict, ask(checkTrickleIsAnswered));
};

/** Every success in shared counters did happen, so they can still show that the canary is silent. */
const judgeUnusableMetric = (rollout: Rollout, metric: MetricState): MetricVerdict => {
  const spec = findSpec(rollout, metric);
  const verdict = judgeSharedCounters(rollout, metric);
  if (spec === undefined || spec.kind === 'measured') return verdict;
  const silence = pickWorstAnswer(checkTrickleIsAnswered(rollout, spec, metric), askShare(rollout, spec, metric));
  return pickWorseVerdict(verdict, silence);
};

const findSpec = ({ plan }: Rollout, metric: MetricState): PlannedMetric | undefined =>
  plan.metrics.find(({ name }) => name === metric.name);

/**
 * Returns a metric's spec if its counts can be analysed now. After stable's update, a metric has the canary's counts
 * until its next poll. A `measured` query has no counts, and got its verdict with its measurement.
 */
const findAnalysableSpec = (rollout: Rollout, metric: MetricState): PlannedCounter | undefined => {
  const spec = findSpec(rollout, metric);
  const isCurrent = metric.versionUnderTest === getVersionUnderTest(rollout) && isMetricInUse(rollout, metric.name);
  return spec?.kind !== 'measured' && isCurrent ? spec : undefined;
};

const buildAnalysisContext = (rollout: Rollout): AnalysisContext => {
  const { plan, step, analysis, observation } = rollout;
  const versionUnderTest = getVersionUnderTest(rollout);
  const podsInMetrics = Math.max(1, ...analysis.metrics.map(countObservedCanaryPods));
  return {
    analysis: plan.analysis,
    versionUnderTest,
    stepCount: countAnalysedSteps(rollout, versionUnderTest),
    step: getEvidenceStepIndex(rollout, versionUnderTest),
    hasReachedMaxHold: hasReachedMaxHold(rollout),
    // Full load counts as one more step after the last.
    fullLoadStep: plan.steps.length,
    isLastStep: step === plan.steps.length - 1,
    // A pod counts once it is both ready and in the metrics. Before the pods have been read, one is assumed.
    canaryPods: Math.min(observation?.canary?.ready ?? 1, podsInMetrics),
  };
};

/** Runs the sequential test on the metrics that it alone judges, except those with a failing reference. */
const compareWithStable = (rollout: Rollout, context: AnalysisContext) => {
  const inputs = rollout.analysis.metrics.flatMap((metric) => {
    const spec = findAnalysableSpec(rollout, metric);
    const isCompared = spec?.judge === 'comparison' && !hasFailingReference(rollout, spec, metric);
    return isCompared ? [buildMetricInput(rollout, spec, metric)] : [];
  });
  return new Map(analyseMetrics(inputs, context).map((verdict, index) => [inputs[index]?.spec, verdict]));
};

/**
 * Recomputes the verdicts of all metrics, because new data for one of them changes their combined evidence. In a
 * recheck the canary has no traffic, so they stand. A `match` step and a baseline step have verdicts of their own.
 */
export const withMetricVerdicts = (rollout: Rollout): readonly MetricState[] => {
  const { metrics } = rollout.analysis;
  if (hasStageFlag(rollout.stage, 'isRecheck')) return metrics;
  if (isCountingMatchStep(rollout)) return metrics.map((metric) => analyseMatchStep(findSpec(rollout, metric), metric));
  if (isBaselineStep(rollout)) return metrics.map(withBaselineVerdict);

  const context = buildAnalysisContext(rollout);
  const comparisonsBySpec = compareWithStable(rollout, context);
  return metrics.map((metric) => {
    const hasSharedCounters = !isMetricInUse(rollout, metric.name);
    if (hasSharedCounters) return { ...metric, verdict: judgeUnusableMetric(rollout, metric) };
    const spec = findAnalysableSpec(rollout, metric);
    if (spec === undefined) return metric;
    const comparison =
      spec.judge === 'comparison'
        ? comparisonsBySpec.get(spec)
        : analyseRecognisedQuery(rollout, spec, spec.gate, metric, context);
    // Only a metric with a failing reference is missing from `comparisonsBySpec`.
    if (comparison === undefined)
      return { ...metric, verdict: buildVerdict('ignored', 'not compared, because stable fails too many requests') };
    return { ...metric, verdict: computeVerdict(rollout, spec, metric, comparison) };
  });
};

/** Marks a metric as not analysed before the selector switch, because the canary has no users yet. */
const withBaselineVerdict = (metric: MetricState): MetricState => {
  const { requests = 0 } = metric.streams[0]?.total.stable ?? {};
  const explanation = `no users on the canary yet. Stable's baseline has ${formatCount(requests)} requests`;
  return metric.streams.length === 0 ? metric : { ...metric, verdict: buildVerdict('ignored', explanation) };
};
