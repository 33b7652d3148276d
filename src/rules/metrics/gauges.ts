import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import { selectorsIn } from '../../promql/selectors.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { whereOf } from './shown.ts';

/** As in `rate5m`, `sum_irate` and `ratio_rate1h`. */
const OPERATION = /(?:^|_)(?:i?rate|increase|i?delta|deriv|ratio|mean|avg)(?:(?:\d+[smhdwy])+)?(?:_|$)/;
const TIMED = /(?:^|_)(?:i?rate|increase|i?delta|deriv|mean|avg)(?:\d+[smhdwy])+(?:_|$)/;

/**
 * Whether a name is that of a recorded rate: `level:metric:operations`, the newest operation first; only the last part of
 * three says for certain what was done (https://prometheus.io/docs/practices/rules/). A recorded sum still counts.
 */
export const isRecordedRate = (name: string): boolean => {
  const parts = name.split(':');
  const last = parts.at(-1) ?? '';
  return parts.length > 2 ? OPERATION.test(last) : parts.length === 2 && TIMED.test(last);
};

type Counters = BoundQuery & { readonly kind: 'counted' | 'latency' };

/** `why`: what shows of a name that its series are no counters, in words; null: nothing does. */
export const gaugesIn = (query: Counters, why: (name: string) => string | null): readonly Finding[] => {
  const selectors =
    query.kind === 'latency'
      ? [['histogram', query.histogram] as const]
      : [['requests', query.requests] as const, ['failures', query.failures] as const];
  return selectors.flatMap(([key, text]) => {
    const name = selectorsIn(text)[0]?.metric ?? null;
    const reason = name === null ? null : why(name);
    return reason === null ? [] : [gauge(query, key, `${name} ${reason}`)];
  });
};

/** A name is only a convention. Preflight refuses the series if stable's history shows that they fall. */
export const recordedRatesIn = (query: Counters): readonly Finding[] =>
  gaugesIn(query, (name) => (isRecordedRate(name) ? 'is named like a recorded rate' : null)).map((one) => ({
    ...one,
    severity: 'warning',
  }));

const gauge = ({ metric }: Counters, key: string, what: string): Finding =>
  finding(
    'counter-is-gauge',
    whereOf({ metric }),
    `\`${key}\` must select counters, but ${what}.`,
    'Select the raw counters, or use `query` for this value.',
    { allow: METRIC_ALLOWANCES.gauge },
  );
