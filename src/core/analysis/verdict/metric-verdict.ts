// Gives each metric its verdict. `computeVerdict` is the list of all rules that can hold or fail a canary.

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
import { buildVerdict, pickWorseVerdict } from '../questions/answer.ts';
import { analyseMetrics } from '../questions/compare-rates.ts';
import { analyseMatchStep } from '../questions/success/match-step.ts';
import { countAnalysedSteps, getEvidenceStepIndex } from '../windows/comparing.ts';
import {
  checkCanaryIsBusy,
  checkCountRisesWithWeight,
  checkMissingResponses,
  checkShareOfJobs,
  mustCanaryWork,
} from './canary-work.ts';
import type { Check } from './check.ts';
import { hasReachedMaxHold } from './check.ts';
import { hasFailingReference } from './failing-reference.ts';
import { checkResponsesAtFullLoad } from './full-load-responses.ts';
import { checkAgainstHistory } from './history-test.ts';
import { buildMetricInput } from './metric-input.ts';
import { judgeSharedCounters } from './other-sources.ts';
import { analyseRecognisedQuery, checkClientAborts } from './recognised-verdict.ts';
import { askSpeed } from './speed.ts';
import { checkCanaryHasSuccesses, withWorstRoute } from './successes.ts';
import { checkTrickleIsAnswered, isAwaitingFirstWeight } from './trickle.ts';
import { checkUncountedErrors } from './uncounted-errors.ts';
import { askWholeService } from './whole-service.ts';

/**
 * Returns the worst of all findings about one metric. `comparison` is the result of the sequential test, or of a
 * recognised query's thresholds. test/bench/releases.md names the benchmark row that needs each rule.
 */
const computeVerdict = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  comparison: MetricVerdict,
): MetricVerdict => {
  // The updated stable runs the version that has passed every check.
  if (metric.versionUnderTest === 'stable') return comparison;

  let verdict = withWorstRoute(rollout, spec, metric, comparison);
  const apply = (check: Check): void => {
    if (verdict.kind !== 'failed') verdict = pickWorseVerdict(verdict, check(rollout, spec, metric));
  };

  // The canary fails requests in a way that the comparison cannot prove, or does not count.
  apply(checkAgainstHistory);
  apply(checkUncountedErrors);
  apply(checkClientAborts);

  // The canary does not do its share of the work, and so has no failures.
  if (mustCanaryWork(rollout, spec, metric)) {
    apply(checkMissingResponses);
    apply(checkCanaryIsBusy);
    apply(checkShareOfJobs);
    apply(checkCountRisesWithWeight);
    apply(checkResponsesAtFullLoad);
  }

  // The canary looks no worse than what it is compared with, and is bad all the same.
  apply(askSpeed);
  apply(askWholeService);
  apply(checkCanaryHasSuccesses);

  // A trickle can only show that the canary is broken or silent.
  if (verdict.kind !== 'ignored' && isAwaitingFirstWeight(rollout, spec, metric))
    verdict = buildVerdict('pending', 'waiting for a scrape at the first weight');
  apply(checkTrickleIsAnswered);
  return verdict;
};

/** Every success in shared counters did happen, so a long silence still shows that the trickle is not answered. */
const judgeUnusableMetric = (rollout: Rollout, spec: PlannedMetric | undefined, metric: MetricState): MetricVerdict => {
  const silence = spec === undefined || spec.kind === 'measured' ? null : checkTrickleIsAnswered(rollout, spec, metric);
  return pickWorseVerdict(judgeSharedCounters(rollout, metric), silence);
};

/** Recomputes the verdicts of all metrics, because new data for one of them changes their combined evidence. */
export const withMetricVerdicts = (rollout: Rollout): readonly MetricState[] => {
  const { plan, step } = rollout;
  const { metrics } = rollout.analysis;
  const findSpec = (metric: MetricState) => plan.metrics.find(({ name }) => name === metric.name);
  if (hasStageFlag(rollout.stage, 'isRecheck')) return metrics;
  if (isCountingMatchStep(rollout)) return metrics.map((metric) => analyseMatchStep(findSpec(metric), metric));
  if (isBaselineStep(rollout)) return metrics.map(withBaselineVerdict);

  const versionUnderTest = getVersionUnderTest(rollout);
  const context = {
    analysis: plan.analysis,
    versionUnderTest,
    stepCount: countAnalysedSteps(rollout, versionUnderTest),
    step: getEvidenceStepIndex(rollout, versionUnderTest),
    hasReachedMaxHold: hasReachedMaxHold(rollout),
    fullLoadStep: plan.steps.length,
    isLastStep: step === plan.steps.length - 1,
    canaryPods: Math.min(rollout.observation?.canary?.ready ?? 1, Math.max(1, ...metrics.map(countObservedCanaryPods))),
  };
  // A query that the metrics provider evaluates got its verdict with its measurement.
  const getCountedSpec = (metric: MetricState): PlannedCounter | undefined => {
    const spec = findSpec(metric);
    const isCurrent = metric.versionUnderTest === versionUnderTest && isMetricInUse(rollout, metric.name);
    return spec?.kind !== 'measured' && isCurrent ? spec : undefined;
  };
  const inputs = metrics.flatMap((metric) => {
    const spec = getCountedSpec(metric);
    const isCompared = spec?.judge === 'comparison' && !hasFailingReference(rollout, spec, metric);
    return isCompared ? [buildMetricInput(rollout, spec, metric)] : [];
  });
  const comparisons = new Map(analyseMetrics(inputs, context).map((verdict, index) => [inputs[index]?.spec, verdict]));
  return metrics.map((metric) => {
    if (!isMetricInUse(rollout, metric.name))
      return { ...metric, verdict: judgeUnusableMetric(rollout, findSpec(metric), metric) };
    const spec = getCountedSpec(metric);
    if (spec !== undefined && hasFailingReference(rollout, spec, metric))
      return { ...metric, verdict: buildVerdict('ignored', 'not compared, because stable fails too many requests') };
    const comparison =
      spec !== undefined && spec.judge !== 'comparison'
        ? analyseRecognisedQuery(rollout, spec, spec.gate, metric, context)
        : comparisons.get(spec);
    return spec && comparison ? { ...metric, verdict: computeVerdict(rollout, spec, metric, comparison) } : metric;
  });
};

/** Marks a metric as not analysed before the selector switch, because the canary has no users yet. */
export const withBaselineVerdict = (metric: MetricState): MetricState => {
  const { requests = 0 } = metric.streams[0]?.total.stable ?? {};
  const explanation = `no users on the canary yet. Stable's baseline has ${formatCount(requests)} requests`;
  return metric.streams.length === 0 ? metric : { ...metric, verdict: buildVerdict('ignored', explanation) };
};
