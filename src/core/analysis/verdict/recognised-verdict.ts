// Makes the verdict on a recognised query. Its thresholds decide, but say nothing about requests without a response.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { MIN_REQUESTS_FOR_QUERY, type RecognisedGate } from '../../../base/model/query-gate.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { formatCount, formatVersionName } from '../../../base/util/format.ts';
import { getRequestMinimum, isLowTrafficStep } from '../counting/low-traffic.ts';
import { buildVerdict, pickWorseVerdict } from '../questions/answer.ts';
import { analyseMetrics } from '../questions/compare-rates.ts';
import type { AnalysisContext } from '../questions/scored-metric.ts';
import { checkThresholds, formatFailedMeasurements, hasNonZeroWeight } from '../thresholds/threshold.ts';
import { buildMetricInput } from './metric-input.ts';

/** Returns `pending` while the step lacks requests. With little traffic, only the last step waits, for all steps'. */
const checkEnoughRequests = (rollout: Rollout, metric: MetricState, isLastStep: boolean): MetricVerdict | null => {
  const { versionUnderTest: subject, step, streams } = metric;
  const waitFor = (needed: number, count: number, period: string): MetricVerdict | null => {
    const state = `${formatVersionName(subject)} had ${formatCount(count)} of the ${needed} user requests`;
    return count < needed ? buildVerdict('pending', `${state} that ${period} needs`) : null;
  };
  if (!isLowTrafficStep(rollout, metric))
    return waitFor(getRequestMinimum(rollout.plan, metric.name).minRequests, step[subject].requests, 'this step');
  // Every stream counts the same requests, and a metric without a stream has counted none.
  return isLastStep ? waitFor(MIN_REQUESTS_FOR_QUERY, streams[0]?.total[subject].requests ?? 0, 'a release') : null;
};

/** Returns `pending` until the query has a value. With little traffic, a step without any request is `ignored`. */
const checkHasValue = (rollout: Rollout, metric: MetricState): MetricVerdict | null => {
  const { versionUnderTest: subject, step, lastValues } = metric;
  if (lastValues[subject] !== null) return null;
  const name = formatVersionName(subject);
  // Requests without a value mean that the new version lacks a series that the query needs.
  const isValueDue = step[subject].requests > 0 || !isLowTrafficStep(rollout, metric);
  if (isValueDue) return buildVerdict('pending', `no value for ${name} yet`);
  return buildVerdict('ignored', `${name} had no user request in this step`);
};

/** Returns the verdict of the query's thresholds. Each measurement has already recorded its `breach` of them. */
const checkGate = (rollout: Rollout, gate: RecognisedGate, metric: MetricState, isLastStep: boolean): MetricVerdict => {
  const breach = metric.queryWindow?.breach;
  if (breach !== undefined) return buildVerdict(breach.isFinal ? 'failed' : 'held', breach.why);
  const shortage = checkEnoughRequests(rollout, metric, isLastStep) ?? checkHasValue(rollout, metric);
  if (shortage !== null) return shortage;
  const { canary, stable } = metric.lastValues;
  const needsStable = metric.versionUnderTest === 'canary' && hasNonZeroWeight(rollout, 'stable');
  // A threshold that is relative to stable is `unknown` without a usable value of stable.
  if (needsStable && canary !== null && checkThresholds(gate, canary, stable).kind === 'unknown')
    return buildVerdict('pending', 'stable has no value to compare with');
  return buildVerdict('pass', `within its thresholds${formatFailedMeasurements(gate, metric)}`);
};

/** Returns the verdict of a query's thresholds. With `judge: 'both'`, the comparison with stable can make it worse. */
export const analyseRecognisedQuery = (
  rollout: Rollout,
  spec: PlannedCounter,
  gate: RecognisedGate,
  metric: MetricState,
  context: AnalysisContext,
): MetricVerdict => {
  const verdict = checkGate(rollout, gate, metric, context.isLastStep);
  if (verdict.kind === 'failed' || spec.judge === 'thresholds') return verdict;
  const [comparison] = analyseMetrics([buildMetricInput(rollout, spec, metric)], context);
  // The comparison must not need more requests than the query that it stands in for.
  if (comparison === undefined || comparison.kind === 'pending' || comparison.kind === 'ignored') return verdict;
  // The thresholds ignore a step without requests, but the comparison also has those of earlier steps.
  return verdict.kind === 'ignored' ? comparison : pickWorseVerdict(comparison, verdict);
};
