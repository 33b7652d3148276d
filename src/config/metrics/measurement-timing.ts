// Warns about `every` and `failure-limit` values that do not fit the length of the steps.

import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import type { Ms } from '../../base/util/units.ts';
import { formatDurationInput } from '../text/durations.ts';
import type { ConfigReporter, ReportWarning } from '../text/reporter.ts';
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
 * Warns if a metric's `failure-limit` cannot be exceeded, because even the longest step has time for too few
 * measurements. The count of failed measurements resets at each step.
 */
export const warnOfUnreachableFailureLimit = (
  metrics: readonly ConfiguredMetric[],
  longestStepMs: Ms,
  warn: ReportWarning,
): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.provider !== undefined || metric.dryRun) continue;
    const maxMeasurements = Math.floor(longestStepMs / metric.intervalMs) + 1;
    if (metric.failureLimit < maxMeasurements) continue;
    warn(
      'failure-limit-unreachable',
      `Metric ${quoteUserValue(metric.name)} may never fail. \`failure-limit: ${metric.failureLimit}\` resets at each step, and a \`${formatDurationInput(longestStepMs)}\` step only has time for ${maxMeasurements === 1 ? 'one measurement' : `${maxMeasurements} measurements`}. Use \`failed-checks: ${metric.failureLimit + 1}\` instead, which holds the step while a measurement fails`,
    );
  }
};
