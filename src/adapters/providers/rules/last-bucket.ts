import type { ReportFinding } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import { findQuantileScaleFactor } from '../../../base/promql/arithmetic.ts';
import type { LabelledSeries } from '../../../base/promql/selectors.ts';

/**
 * Reports a `max` that a quantile can never exceed. For a quantile in the `+Inf` bucket, Prometheus returns the highest
 * finite bound, however slow the requests were:
 * https://prometheus.io/docs/prometheus/latest/querying/functions/#histogram_quantile
 */
export const checkThresholdAboveLastBucket = (
  query: BoundQuery,
  bucketSeries: readonly LabelledSeries[],
  isOnlyMetric: boolean,
  report: ReportFinding,
): void => {
  if (query.kind !== 'measured') return;
  const [max, factor] = [query.thresholds?.max ?? null, findQuantileScaleFactor(query.query)];
  const highestBound = bucketSeries
    .map(({ labels }) => Number(labels['le']))
    .filter(Number.isFinite)
    .reduce((highest, bound) => Math.max(highest, bound), 0);
  if (max === null || factor === null || highestBound === 0 || max < highestBound * factor) return;
  const maxQuantile = Number((highestBound * factor).toPrecision(6));
  report('histogram-max-unreachable', {
    where: formatMetricLocation(query.metric),
    message: `\`max: ${max}\` of ${formatMetricLocation(query.metric)} can never be exceeded. The highest bucket of stable's histogram is ${maxQuantile}, so no quantile can be higher.`,
    advice: `Check that the threshold uses the query's unit and is below ${maxQuantile}, or add buckets to the histogram.`,
    // An unreachable `max` is only a warning if other metrics can still fail the canary, so that a working workflow
    // is not rejected.
    severity: isOnlyMetric ? 'error' : 'warning',
    // Users can override this error with `allow`, because the new version may add higher histogram buckets.
    allow: METRIC_ALLOWANCES.unseen,
  });
};
