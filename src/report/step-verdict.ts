// Says in a few words why a step failed, or why it passed although a figure looks bad.

import { findQueryGate } from '../base/model/planned-metric.ts';
import type { Rollout, StepMetric, StepRecord } from '../base/model/rollout.ts';
import { isWorker } from '../base/model/worker.ts';
import { formatCount } from '../base/util/format.ts';
import { wereCallsCancelled } from './client-errors.ts';
import type { MetricColumn } from './comparison.ts';
import { type InlineText, inlineMessage, inlineText, joinInline } from './inline.ts';
import { findMetric, findStepMetric, formatMetricName } from './subject.ts';

/** Names a failure that the metric's column does not show. Returns null if the column's own figure failed. */
export const describeFailureCause = (rollout: Rollout): InlineText | null => {
  if (wereCallsCancelled(rollout)) return inlineText`failed on timeouts`;
  switch (rollout.reason?.cause) {
    case 'unanswered':
      return inlineText`failed on ${isWorker(rollout.plan) ? 'too few jobs' : 'requests without a response'}`;
    case 'client-errors':
      return inlineText`failed on 3xx or 4xx responses`;
    case 'per-route':
      return inlineText`failed on one route`;
    case 'overload':
      return inlineText`failed, as both versions were worse than before`;
    case 'no-users':
      return inlineText`failed, as the canary served no users`;
    case 'not-scraped':
      return inlineText`failed, as the canary was not scraped`;
    default:
      return null;
  }
};

/**
 * True if a failed metric's figures in a step do not show the failure, because the evidence is from other steps or
 * other counts. A query can break its threshold with stable's value.
 */
export const doFiguresHideFailure = (rollout: Rollout, column: MetricColumn, metric: StepMetric): boolean => {
  const { canary, stable } = column.formatStep(metric);
  return canary !== null && canary === stable && findQueryGate(findMetric(rollout, column.name).spec) === null;
};

export const describeFailedStep = (
  rollout: Rollout,
  record: StepRecord,
  columns: readonly MetricColumn[],
): InlineText => {
  const failed = record.metrics.filter(({ verdict }) => verdict === 'failed');
  if (failed.length === 0) return inlineText`failed`;
  const names = failed.map(({ name }) => formatMetricName(rollout.plan, name));
  const isHidden = failed.every((metric) =>
    columns.some((column) => column.name === metric.name && doFiguresHideFailure(rollout, column, metric)),
  );
  if (isHidden) return describeFailureCause(rollout) ?? inlineText`failed on the counts under "What failed"`;
  return describeFailureCause(rollout) ?? inlineText`failed on ${joinInline(names, ', ')}`;
};

/** An error rate alarms a reader if it is this many times stable's, and higher by this share of the requests. */
const ALARMING_EXCESS = { factor: 2, share: 0.02 } as const;
/** Below this many bad requests, their number is the plainest reason for a pass. */
const FEW_BAD_REQUESTS = 10;

const explainAlarmingFigure = (rollout: Rollout, metric: StepMetric): InlineText | null => {
  const { spec } = findMetric(rollout, metric.name);
  const { canary, stable, latency, failures, verdict, explanation } = metric;
  // A query's column has its thresholds in the header.
  if (spec?.judge !== 'comparison' || verdict === 'ignored' || canary === null || stable === null) return null;
  const isFarHigher = canary >= ALARMING_EXCESS.factor * stable && canary - stable >= ALARMING_EXCESS.share;
  if (latency?.statistic === 'p99' ? latency.outliers === undefined : !isFarHigher) return null;
  if (spec.dryRun || rollout.plan.analysis.mode === 'dry-run') return inlineText`dry run`;
  const count = latency === undefined ? failures?.canary : latency.outliers;
  if (count !== undefined && count < FEW_BAD_REQUESTS) {
    const noun = spec.kind === 'latency' ? 'very slow request' : 'failure';
    return inlineText`only ${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
  }
  // The explanation of a pass ends with its conclusion.
  return inlineMessage(lowerFirst(explanation.split('. ').at(-1) ?? ''));
};

const lowerFirst = (text: string): string => text.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase());

/** Returns a suffix for "passed" with a reason for each figure of the canary that is far worse than stable's. */
export const explainPassedStep = (
  rollout: Rollout,
  record: StepRecord,
  columns: readonly MetricColumn[],
): InlineText => {
  const reasons = columns
    .flatMap(({ name }) => findStepMetric(record, name) ?? [])
    .flatMap((metric) => explainAlarmingFigure(rollout, metric) ?? []);
  return reasons.length === 0 ? inlineText`` : inlineText`: ${joinInline(reasons, '; ')}`;
};
