import type { ReportFinding } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import { listQuerySelectors } from '../../../base/promql/selectors.ts';

/** Matches a rate-like operation in a recording rule's name, such as `rate5m`, `sum_irate` or `ratio_rate1h`. */
const RATE_OPERATION = /(?:^|_)(?:i?rate|increase|i?delta|deriv|ratio|mean|avg)(?:(?:\d+[smhdwy])+)?(?:_|$)/;
const RATE_OPERATION_WITH_WINDOW = /(?:^|_)(?:i?rate|increase|i?delta|deriv|mean|avg)(?:\d+[smhdwy])+(?:_|$)/;

/**
 * True if a metric's name looks like a rate from a recording rule, which is named `level:metric:operations`
 * (https://prometheus.io/docs/practices/rules/). A name with only two parts also needs a time window, as in `rate5m`. A
 * recorded sum does not count, because it is still a counter.
 */
export const isRecordedRate = (name: string): boolean => {
  const parts = name.split(':');
  const lastPart = parts.at(-1) ?? '';
  return parts.length > 2
    ? RATE_OPERATION.test(lastPart)
    : parts.length === 2 && RATE_OPERATION_WITH_WINDOW.test(lastPart);
};

type CounterQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/**
 * Reports selectors that must select counters but do not. `explainGauge` returns the reason why a metric is not a
 * counter, or null.
 */
export const checkGaugesUsedAsCounters = (
  query: CounterQuery,
  explainGauge: (name: string) => string | null,
  report: ReportFinding,
): void => {
  const selectors =
    query.kind === 'latency'
      ? [['histogram', query.histogram] as const]
      : [['requests', query.requests] as const, ['failures', query.failures] as const];
  for (const [key, text] of selectors) {
    const name = listQuerySelectors(text)[0]?.metric ?? null;
    const reason = name === null ? null : explainGauge(name);
    if (reason === null) continue;
    report('counter-is-gauge', {
      where: formatMetricLocation(query.metric),
      message: `\`${key}\` must select counters, but ${name} ${reason}.`,
      advice: 'Select the raw counters, or use `query` for this value.',
      allow: METRIC_ALLOWANCES.gauge,
    });
  }
};

/**
 * Warns if a selector that must select counters is named like a recorded rate. This is not an error, because the naming
 * is only a convention. A separate pre-flight check rejects the series if stable's history shows that they decrease.
 */
export const checkRecordedRatesUsedAsCounters = (query: CounterQuery, report: ReportFinding): void =>
  checkGaugesUsedAsCounters(
    query,
    (name) => (isRecordedRate(name) ? 'is named like a recorded rate' : null),
    (rule, details) => report(rule, { ...details, severity: 'warning' }),
  );
