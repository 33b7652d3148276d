// Warns about queries whose timing does not fit the steps or the canary's age.

import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import {
  type Expression,
  isBinaryOperation,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
} from '../../base/promql/expression.ts';
import type { Ms } from '../../base/util/units.ts';
import { formatDurationInput } from '../text/durations.ts';
import type { ConfigReporter } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';

/**
 * Warns if a metric's `every` is longer than a step's interval, because that step could then pass without a
 * measurement.
 */
export const warnOfInfrequentMeasurements = (
  metrics: readonly ConfiguredMetric[],
  intervalMs: Ms,
  warn: ConfigReporter['warn'],
): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.provider !== undefined || metric.intervalMs <= intervalMs) continue;
    const [every, interval] = [formatDurationInput(metric.intervalMs), formatDurationInput(intervalMs)];
    warn(
      'metric-interval-too-long',
      `Metric ${quoteUserValue(metric.name)} is measured every \`${every}\`, but a step lasts only \`${interval}\``,
    );
  }
};

/**
 * The shortest PromQL `offset` that triggers a warning about reading data from before the canary pods existed. The pods
 * may run long enough to have data for a shorter offset.
 */
const MIN_LONG_OFFSET_MS = 3_600_000;

/**
 * Finds an `offset` that makes a query read a version's pods at a time before they existed. Returns null if there is
 * none, or if the query uses `or` or `unless`, which may supply a fallback.
 */
const findOffsetOlderThanPods = (query: string): string | null => {
  const parts = listSubexpressions(parsePromql(query));
  if (parts.some((part) => isBinaryOperation(part, 'or', 'unless'))) return null;
  // The PromQL parser attaches `offset` to a whole binary expression, although it applies only to the last selector.
  const selectsByPods = (part: Expression): boolean =>
    findPlaceholders(listExpressionSelectors(part).at(-1)?.text ?? '').some(({ name }) => name === 'pods');
  for (const part of parts)
    if (part.kind === 'shift' && (part.ms ?? 0) >= MIN_LONG_OFFSET_MS && selectsByPods(part)) return part.text;
  return null;
};

export const warnOfOffsetsOlderThanPods = (
  metrics: readonly ConfiguredMetric[],
  warn: ConfigReporter['warn'],
): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.dryRun || metric.provider !== undefined) continue;
    const offset = metric.onNoData === 'ignore' ? null : findOffsetOlderThanPods(metric.query);
    if (offset === null) continue;
    warn(
      'query-offset-before-pods',
      `Metric ${quoteUserValue(metric.name)} has no data until the canary pods are older than ${quoteUserValue(offset)}. Compare with stable instead, using \`max-increase\`, or \`requests\` and \`failures\``,
    );
  }
};
