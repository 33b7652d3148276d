import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import { quantileFactor } from '../../promql/arithmetic.ts';
import type { LabelledSeries } from '../../promql/selectors.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { whereOf } from './shown.ts';

/**
 * A quantile that lies in the bucket `+Inf` is given as the bound before it, however slow the requests were:
 * https://prometheus.io/docs/prometheus/latest/querying/functions/#histogram_quantile
 */
export const beyondLastBucket = (
  query: BoundQuery,
  raw: readonly LabelledSeries[],
  isAlone: boolean,
): readonly Finding[] => {
  if (query.kind !== 'measured') return [];
  const [max, factor] = [query.limits?.max ?? null, quantileFactor(query.query)];
  const last = raw
    .map(({ labels }) => Number(labels['le']))
    .filter(Number.isFinite)
    .reduce((most, bound) => Math.max(most, bound), 0);
  if (max === null || factor === null || last === 0 || max < last * factor) return [];
  const most = Number((last * factor).toPrecision(6));
  return [
    finding(
      'histogram-max-unreachable',
      whereOf(query),
      `\`max: ${max}\` of ${whereOf(query)} can never be exceeded. The highest bucket of stable's histogram is ${most}, so no quantile can be higher.`,
      `Check that the threshold uses the query's unit and is below ${most}, or add buckets to the histogram.`,
      {
        // If other metrics can fail the canary, this must not reject a working workflow.
        severity: isAlone ? 'error' : 'warning',
        // The new version may bring them.
        allow: METRIC_ALLOWANCES.unseen,
      },
    ),
  ];
};
