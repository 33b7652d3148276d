// A mistake that the expression proves is an error. A guess is a warning, and an error only once stable's data confirms it.
import type { RuleId } from '../../findings/catalog/index.ts';
import { parseQuery, selectorsOf } from '../../promql/expression.ts';
import type { AskedMetric, StableCheck } from '../../rollout/model/spec.ts';
import type { Reports, Warn } from '../text/tree.ts';
import { quote } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';
import { beforeThePods, meaningProblems, ofBothAsOne, ofStableAlone } from './query-mistakes.ts';
import { metricNameOf, selectsByVersion } from './syntax.ts';
import { unreachableThresholds } from './unreachable-threshold.ts';

/** By their keys. */
const queriesOf = (metric: AskedMetric): Readonly<Record<string, string>> => {
  switch (metric.kind) {
    case 'counted':
      return { requests: metric.requests, failures: metric.failures };
    case 'latency':
      return { histogram: metric.histogram };
    case 'measured':
      return { query: metric.query };
    case 'preset':
      return {};
  }
};

interface Problem {
  readonly rule: RuleId;
  readonly key: string;
  readonly message: string;
  readonly isSure: boolean;
  readonly confirmedBy?: StableCheck['when'];
}

const problemsOf = (metric: AskedMetric): readonly Problem[] => [
  ...Object.entries(queriesOf(metric)).flatMap(([key, query]) =>
    meaningProblems(query).map(({ probe, ...problem }) => ({
      ...problem,
      key,
      ...(probe !== undefined && { confirmedBy: { isEmpty: probe } }),
    })),
  ),
  ...(metric.kind === 'measured' ? unreachableThresholds(metric) : []).map(
    (problem): Problem => ({ ...problem, rule: 'threshold-unreachable' }),
  ),
];

/** Reports valid PromQL that could not detect a bad version, and returns the metric with what preflight has to check. */
export const withQueryChecks = (metric: AskedMetric, { placeOf }: MetricFields, reports: Reports): AskedMetric => {
  const warn: Warn = (rule, message) => reports.warn(rule, `metric ${quote(metric.name)}${message}`);
  const problems = problemsOf(metric);
  const isError = ({ isSure }: Problem): boolean => isSure && !metric.dryRun;
  for (const { rule, key, message } of problems.filter(isError)) reports.reportBlind(rule, placeOf(key), message);
  const guesses = new Map(problems.filter((one) => !isError(one)).map(({ rule, message }) => [message, rule]));
  for (const [message, rule] of guesses) warn(rule, `: ${message}`);
  // Pods that are read themselves are told apart anyway, and beside other metrics it does no harm.
  if (!Object.values(queriesOf(metric)).every(selectsByVersion))
    warn(
      'query-same-for-both-versions',
      ' reads the same for canary and stable: select by `{{pods}}`, `{{deployment}}`, `{{service}}` or `{{arm}}`',
    );
  const series = metric.kind === 'latency' ? metricNameOf(metric.histogram) : null;
  if (series !== null && !series.endsWith('_bucket'))
    warn(
      'histogram-not-buckets',
      `: \`histogram\` reads ${quote(series)}, which does not end in \`_bucket\` as the series of a classic histogram do`,
    );
  const [counted] = metric.kind === 'counted' ? selectorsOf(parseQuery(metric.requests)) : [];
  if (counted?.metric?.endsWith('_bucket') === true && !counted.matchers.some(({ label }) => label === 'le'))
    warn(
      'requests-counts-buckets',
      `: \`requests\` reads ${quote(counted.metric)}, which counts a request once in each bucket. Use the histogram's \`_count\``,
    );
  const checks = problems.flatMap(({ message, isSure, confirmedBy: when }): readonly StableCheck[] =>
    isSure || when === undefined ? [] : [{ when, severity: 'error', message: sentence(message), advice: null }],
  );
  return metric.kind === 'measured' && checks.length > 0
    ? { ...metric, stableChecks: [...(metric.stableChecks ?? []), ...checks] }
    : metric;
};

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

/** Any value shows that the selector matches stable's series. */
const HAS_VALUE: StableCheck['when'] = { above: -Number.MAX_VALUE, upTo: null };

/**
 * A query for the errors of `app="web"` finds none on a canary, whose pods have another value there. Beside a metric that sees
 * the canary, it is a valid gate on the whole service.
 */
export const withNameChecks = (
  metrics: readonly AskedMetric[],
  deployment: string | null,
  warn: Reports['warn'],
): readonly AskedMetric[] => {
  const seesCanary = metrics.some((one) => !one.dryRun && Object.values(queriesOf(one)).every(selectsByVersion));
  return metrics.map((metric) => {
    if (deployment === null || metric.kind !== 'measured' || metric.dryRun || metric.store !== undefined) return metric;
    const [alone, both] = [ofStableAlone(metric.query, deployment), ofBothAsOne(metric.query, deployment)];
    const offset = metric.onNoData === 'ignore' ? null : beforeThePods(metric.query);
    const blind =
      (alone && `probably would never see the canary: ${quote(alone)} names stable; select by \`{{pods}}\``) ??
      (both && `probably cannot tell the versions apart: ${quote(both)} names both; select by \`{{pods}}\``);
    const late =
      offset &&
      `has no data until the canary's pods are older than ${quote(offset)}; compare with stable instead, by \`max-increase\`, or by \`requests\` and \`failures\``;
    if (blind !== null) warn('query-selects-by-app-name', `metric ${quote(metric.name)} ${blind}`);
    if (late !== null) warn('query-offset-before-pods', `metric ${quote(metric.name)} ${late}`);
    if (blind === null || seesCanary) return metric;
    const message = `No metric selects by version, and this one ${blind}.`;
    const check: StableCheck = { when: HAS_VALUE, severity: 'error', message, advice: null };
    return { ...metric, stableChecks: [...(metric.stableChecks ?? []), check] };
  });
};
