// A mistake that the expression proves is an error. A guess is a warning, and an error only once stable's data confirms it.

import type { RuleId } from '../../findings/catalog/index.ts';
import { constantOf, rounded } from '../../promql/arithmetic.ts';
import {
  type Expression,
  isCall,
  isOperator,
  parseQuery,
  partsOf,
  type Selector,
  selectorsOf,
} from '../../promql/expression.ts';
import type { Matcher } from '../../promql/matcher.ts';
import { patternInstead } from '../../promql/statuses.ts';
import { placeholdersIn } from '../../rollout/model/placeholders.ts';
import { type AskedMetric, isRelative, type MeasuredSpec, type StableCheck } from '../../rollout/model/spec.ts';
import { unitNamed } from '../hints/numbers.ts';
import type { Reports, Warn } from '../text/tree.ts';
import { quote } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';
import { scaleOf } from './query-scale.ts';
import { risesWith, type Share, shareOf, wholeOf } from './shares.ts';
import { metricNameOf, selectsByVersion } from './syntax.ts';

type Limited = Pick<
  MeasuredSpec,
  'query' | 'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'unit' | 'onNoData' | 'written'
>;

interface UnreachableThreshold {
  readonly key: 'min' | 'max';
  readonly message: string;
  /** The expression alone proves it. Otherwise it rests on names or status codes, and is only a warning. */
  readonly isSure: boolean;
  /** The values of stable that confirm it. */
  readonly confirmedBy?: StableCheck['when'];
}

/** Detects thresholds that no version could pass, or that none could fail. */
const unreachableThresholds = (metric: Limited): readonly UnreachableThreshold[] => {
  const whole = parseQuery(metric.query);
  if (whole === null) return [];
  const share = shareOf(whole);
  const found = (share && ofShare(metric, share)) ?? ofFilter(metric, valuesOf(whole)) ?? ofSeconds(metric, whole);
  return found === null ? [] : [found];
};

const ofShare = (metric: Limited, share: Share): UnreachableThreshold | null => {
  const whole = wholeOf(share);
  if (whole === null) return ofItself(metric, share) ?? ofEnds(metric, share);
  return (
    ofItself(metric, share) ??
    (whole === 1 ? inPercent(metric) : ofEnds(metric, share)) ??
    onWrongSide(metric, share, whole) ??
    (whole === 1 ? null : notInPercent(metric, share))
  );
};

const ofItself = ({ min }: Limited, { isConstant, keptLabel }: Share): UnreachableThreshold | null => {
  if (!isConstant && keptLabel === null) return null;
  const instead =
    keptLabel === null
      ? 'Filter only the numerator by status, such as `code!~"5.."`'
      : `Remove ${quote(keptLabel)} from both \`by (…)\` clauses${keptLabel === 'le' ? ", and divide by the histogram's `_count`" : ''}`;
  const message = `The query divides a value by itself, so its result is constant. ${instead}`;
  return { key: min === null ? 'max' : 'min', message, isSure: true };
};

const onWrongSide = ({ min, max }: Limited, share: Share, whole: number): UnreachableThreshold | null => {
  const of = risesWith(share);
  if (of === 'successes' && min === null && max !== null && max < whole) {
    const message = `The query appears to return a success rate, so a healthy version would fail \`max: ${max}\`. Use \`min: ${max}\``;
    return { key: 'max', message, isSure: false, confirmedBy: { above: Math.max(max, whole / 2), upTo: null } };
  }
  if (of !== 'failures' || max !== null || min === null || min <= 0 || min > whole) return null;
  const message = `The query appears to return an error rate, so a healthy version would fail \`min: ${min}\`. Use \`max: ${rounded(Math.min(min, whole - min))}\``;
  return { key: 'min', message, isSure: false, confirmedBy: { above: -1, upTo: Math.min(min, whole) / 2 } };
};

const notInPercent = ({ min, unit, written }: Limited, share: Share): UnreachableThreshold | null => {
  const isExplicit = written?.min !== undefined || unitNamed(unit)?.name === 'percent';
  if (risesWith(share) !== 'successes' || min === null || min <= 0 || min >= 1 || isExplicit) return null;
  const message = `The query returns a percentage, so \`min: ${min}\` would accept a 99% error rate. Use \`min: ${rounded(min * 100)}\`, or set \`unit: percent\` to keep the threshold`;
  return { key: 'min', message, isSure: false, confirmedBy: { above: min * 100, upTo: null } };
};

/** `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))` is never above 1; Flagger's own queries give percentages. */
const inPercent = (limits: Limited): UnreachableThreshold | null => {
  const { min, max } = limits;
  const isAlone = min === null && !isRelative(limits);
  const limit = min !== null && min > 1 ? min : isAlone && max !== null && max >= 1 ? max : null;
  if (limit === null) return null;
  const key = limit === min ? 'min' : 'max';
  const effect = key === 'min' ? 'no version can pass' : 'no version can fail';
  const intended = limit < 100 ? `use \`${key}: ${rounded(limit / 100)}\` or ` : '';
  const message = `The query returns a ratio from 0 to 1, so with \`${key}: ${limit}\` ${effect}. To fix it, ${intended}multiply the query by 100`;
  return { key, message, isSure: true };
};

/** `1 - successes / all * 100` is between -99 and 1. */
const ofEnds = (limits: Limited, share: Share): UnreachableThreshold | null => {
  const { min, max } = limits;
  const { ends } = share;
  if (!ends.every(Number.isFinite) || (min ?? max) === null) return null;
  const [least, most] = [Math.min(...ends), Math.max(...ends)];
  const [lower, upper] = [min ?? Number.NEGATIVE_INFINITY, max ?? Number.POSITIVE_INFINITY];
  const passesAlways = !isRelative(limits) && lower <= least && most <= upper;
  if (!passesAlways && most >= lower && least <= upper) return null;
  const key = max === null || most < lower ? 'min' : 'max';
  const message = `The query returns values from ${least} to ${most}, so with \`${key}: ${key === 'min' ? min : max}\` no version can ${passesAlways ? 'fail' : 'pass'}. Check the threshold and the parentheses. An error percentage is \`(1 - successes / all) * 100\``;
  // `max: 100` on a percentage is a way to report a value without gating on it.
  return { key, message, isSure: wholeOf(share) === null };
};

/** `A and B` has values of `A` alone. */
const valuesOf = (expression: Expression): Expression => {
  const [left] = expression.args;
  return left !== undefined && isOperator(expression, 'and', 'unless') ? valuesOf(left) : expression;
};

const MIRRORED: Readonly<Record<string, string>> = { '>': '<', '>=': '<=', '<': '>', '<=': '>=' };

/** The expression of an alert: a comparison lets only values through that are bad, and a good version has none. */
const ofFilter = ({ min, max, onNoData }: Limited, whole: Expression): UnreachableThreshold | null => {
  if (onNoData === 'ignore' || whole.kind !== 'binary' || whole.isBool) return null;
  const [before = null, after = null] = whole.args.map(constantOf);
  const [operator, than] = after === null ? [MIRRORED[whole.operator], before] : [whole.operator, after];
  if (than === null) return null;
  const isAbove = (operator === '>' || operator === '>=') && max !== null && than >= max;
  const isBelow = (operator === '<' || operator === '<=') && min !== null && than <= min;
  if (!isAbove && !isBelow) return null;
  const [key, limit] = isAbove ? (['max', max] as const) : (['min', min] as const);
  const letsLimitThrough = than === limit && operator?.endsWith('=') === true;
  // `errors >= 0` with `max: 0` lets the good value through.
  if (letsLimitThrough && than === 0) return null;
  const message = `The comparison with ${than} filters out healthy values, so a healthy version has no data. Remove it from the query and rely on \`${key}\``;
  return { key, message, isSure: !letsLimitThrough };
};

/** Request histograms rarely have a bucket of this many seconds, and Flagger's thresholds are in milliseconds. */
const FAR_TOO_SLOW = 100;

const ofSeconds = ({ query, min, max, unit, written }: Limited, whole: Expression): UnreachableThreshold | null => {
  const [key, limit] = max === null ? (['min', min] as const) : (['max', max] as const);
  if (limit === null || limit < 1 || scaleOf(query, 'time')?.factor !== 1) return null;
  const seconds = rounded(limit / 1000);
  if (unitNamed(unit)?.name === 'milliseconds' && (written?.[key] === undefined || unit === 'milliseconds')) {
    const message = `The query appears to return seconds, but \`unit\` is ${quote(unit ?? '')}. Use \`${key}: ${seconds}\` with \`unit: s\`, or multiply the query by 1000`;
    return { key, message, isSure: false, confirmedBy: { above: 0, upTo: seconds } };
  }
  const isBare = unit === null && written === undefined && key === 'max';
  if (!isBare || !isCall(whole, 'histogram_quantile') || limit < FAR_TOO_SLOW) return null;
  const message = `The query returns seconds. For ${limit} ms, use \`max: ${seconds}\`. Otherwise set \`unit: s\``;
  return { key, message, isSure: false };
};

export interface MeaningProblem {
  readonly rule: RuleId;
  readonly message: string;
  /** The expression alone proves it. Otherwise the query may be right as it is, and this is only a warning. */
  readonly isSure: boolean;
  /** A query that confirms it by returning nothing. */
  readonly probe?: string;
}

/** What a valid query does that is probably not intended: whatever a version does, it would look well, or have no data. */
const meaningProblems = (query: string): readonly MeaningProblem[] => {
  const expression = parseQuery(query);
  const parts = partsOf(expression);
  const each = (of: (matcher: Matcher, selector: Selector) => MeaningProblem | null): readonly MeaningProblem[] =>
    selectorsOf(expression).flatMap((selector) => selector.matchers.flatMap((one) => of(one, selector) ?? []));
  const found = [
    ...each(variableIn),
    ...each(patternAsText),
    ...(parts.some((part) => isOperator(part, 'unless')) ? [] : each(ofOneVersion).slice(0, 1)),
    ...parts.flatMap((part) => quantileWithoutBounds(part) ?? []),
  ];
  return [...new Map(found.map((problem) => [problem.message, problem])).values()];
};

const probeOf = ({ text, matches }: Matcher, { metric }: Selector): Pick<MeaningProblem, 'probe'> =>
  metric === null || matches('') ? {} : { probe: `count({__name__=${JSON.stringify(metric)}, ${text}})` };

/** `$namespace` of a dashboard or a shell. Later in a value, as in `/products/$id`, a `$` is an ordinary character. */
const VARIABLE = /^\$\{?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)\}/;
/** In a regular expression `$` is the end of the text, so no letter can follow it. */
const AFTER_THE_END = /^[\w.*+/-]*\$\{?([A-Za-z_]\w*)[^|]*$/;

const variableIn = (matcher: Matcher, selector: Selector): MeaningProblem | null => {
  const { operator, value } = matcher;
  const impossible = operator === '=~' ? AFTER_THE_END.exec(value)?.[1] : undefined;
  const name = impossible ?? VARIABLE.exec(value)?.slice(1).join('');
  if (name === undefined) return null;
  const instead = value.startsWith('/')
    ? 'To match a dollar sign in a regular expression, use `[$]`'
    : "Use `{{pods}}` for each version's pods, or `{{namespace}}`, `{{deployment}}` or `{{service}}`";
  const message = `The variable ${quote(`$${name}`)} is not expanded. ${instead}`;
  return {
    rule: 'query-unexpanded-variable',
    message,
    isSure: impossible !== undefined,
    ...probeOf(matcher, selector),
  };
};

/** As Flagger's queries name a version: https://github.com/fluxcd/flagger/issues/739. Among alternatives another may match. */
const ofOneVersion = (matcher: Matcher, selector: Selector): MeaningProblem | null => {
  const { operator, value } = matcher;
  const [name] = placeholdersIn(value).flatMap(({ name, from, to }) => {
    const suffix = ['deployment', 'service'].includes(name) ? /^-(?:primary|canary)\b/.exec(value.slice(to)) : null;
    return suffix === null ? [] : [value.slice(from, to) + suffix[0]];
  });
  if (name === undefined || operator.startsWith('!') || value.includes('|')) return null;
  const message = `${quote(name)} matches neither version. The query runs once per version, and the placeholder expands to the full name. Remove the suffix, and compare with stable using \`max-increase\`, or \`requests\` and \`failures\``;
  return { rule: 'query-version-suffix', message, isSure: false, ...probeOf(matcher, selector) };
};

/** Pre-flight makes this an error if stable's series show that the label holds status codes. */
const patternAsText = (matcher: Matcher): MeaningProblem | null => {
  const instead = patternInstead(matcher);
  if (instead === null) return null;
  return {
    rule: 'query-regex-as-literal',
    message: `${quote(matcher.text)} matches the literal string. For a regular expression, use ${quote(instead)}`,
    isSure: false,
  };
};

/** `vmrange` is what VictoriaMetrics has instead: https://github.com/VictoriaMetrics/metrics/issues/44 */
const BOUNDS = ['le', 'vmrange'];

/** Of native histograms a quantile needs no label; those have no `_bucket` series. */
const quantileWithoutBounds = (expression: Expression): MeaningProblem | null => {
  const sum = isCall(expression, 'histogram_quantile') ? expression.args[1] : undefined;
  if (sum?.kind !== 'call' || !isCall(sum, 'sum', 'avg', 'max', 'min')) return null;
  if (!selectorsOf(sum).some(({ metric }) => metric?.endsWith('_bucket'))) return null;
  const { grouping } = sum;
  if (grouping !== null && grouping.labels.some((label) => BOUNDS.includes(label)) !== grouping.isExcluding)
    return null;
  const message =
    'The aggregation drops the `le` label, so `histogram_quantile` returns no data. Use `sum by (le) (…)`';
  return { rule: 'quantile-without-le', message, isSure: true };
};

/** Labels that say whose series they are, by the name of the workload or its Service: the canary's are called otherwise. */
const WHOSE =
  /^(?:app|k8s_app|app_kubernetes_io_(?:name|instance)|deployment|k8s_deployment_name|kubernetes_name|workload|service|job|destination_(?:app|workload|service|service_name))$/;

/** The matcher that appears to select stable for both versions; null if there is none. */
const ofStableAlone = (query: string, deployment: string): string | null =>
  matchersFor(query, deployment).find(
    ({ label, value, matches }) =>
      WHOSE.test(label) &&
      !matches(`${deployment}-canary`) &&
      (matches(deployment) || (value.startsWith(`${deployment}.`) && value.includes('.svc'))),
  )?.text ?? null;

/**
 * The matcher by which a query appears to read both versions as one: OpenTelemetry's name of a service comes from the
 * environment, which the canary has too. The greatest or least of all pods would show a bad one. null: there is none.
 */
const ofBothAsOne = (query: string, deployment: string): string | null =>
  isCall(parseQuery(query) ?? undefined, 'max', 'min', 'topk', 'bottomk')
    ? null
    : (matchersFor(query, deployment).find(({ label, matches }) => label === 'service_name' && matches(deployment))
        ?.text ?? null);

const matchersFor = (query: string, deployment: string): readonly Matcher[] =>
  selectsByVersion(query)
    ? []
    : selectorsOf(parseQuery(query))
        .flatMap(({ matchers }) => matchers)
        .filter(
          ({ operator, value }) => !operator.startsWith('!') && value.includes(deployment) && !value.includes('|'),
        );

/** Shorter ones the canary's pods may live to see. */
const LONG_AGO_MS = 3_600_000;

/** The `offset` by which a query reads the pods of a version before they existed; null: there is none, or `or` fills it in. */
const beforeThePods = (query: string): string | null => {
  const parts = partsOf(parseQuery(query));
  if (parts.some((part) => isOperator(part, 'or', 'unless'))) return null;
  // The parser puts `offset` round a whole binary expression; it belongs to the last selector.
  const isOfPods = (part: Expression): boolean =>
    placeholdersIn(selectorsOf(part).at(-1)?.text ?? '').some(({ name }) => name === 'pods');
  const [found = null] = parts.flatMap((part) =>
    part.kind === 'shift' && (part.ms ?? 0) >= LONG_AGO_MS && isOfPods(part) ? [part.text] : [],
  );
  return found;
};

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

interface Problem extends Omit<UnreachableThreshold, 'key'> {
  readonly rule: RuleId;
  readonly key: string;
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
  const warn: Warn = (rule, message) => reports.warn(rule, `Metric ${quote(metric.name)}${message}`);
  const problems = problemsOf(metric);
  const isError = ({ isSure }: Problem): boolean => isSure && !metric.dryRun;
  for (const { rule, key, message } of problems.filter(isError)) reports.reportBlind(rule, placeOf(key), message);
  const guesses = new Map(problems.filter((one) => !isError(one)).map(({ rule, message }) => [message, rule]));
  for (const [message, rule] of guesses) warn(rule, `: ${message}`);
  // Direct scraping separates the versions anyway, and the metric is harmless next to others.
  if (!Object.values(queriesOf(metric)).every(selectsByVersion))
    warn(
      'query-same-for-both-versions',
      ' reads the same data for canary and stable. Select by `{{pods}}`, `{{deployment}}`, `{{service}}` or `{{arm}}`',
    );
  const series = metric.kind === 'latency' ? metricNameOf(metric.histogram) : null;
  if (series !== null && !series.endsWith('_bucket'))
    warn(
      'histogram-not-buckets',
      ` sets \`histogram\` to ${quote(series)}, but the series of a classic histogram end in \`_bucket\``,
    );
  const [counted] = metric.kind === 'counted' ? selectorsOf(parseQuery(metric.requests)) : [];
  if (counted?.metric?.endsWith('_bucket') === true && !counted.matchers.some(({ label }) => label === 'le'))
    warn(
      'requests-counts-buckets',
      ` sets \`requests\` to ${quote(counted.metric)}, which counts each request once per bucket. Use the histogram's \`_count\``,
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
      (alone && `probably never matches the canary, because ${quote(alone)} selects stable. Select by \`{{pods}}\``) ??
      (both &&
        `probably cannot distinguish canary from stable, because ${quote(both)} matches both. Select by \`{{pods}}\``);
    const late =
      offset &&
      `has no data until the canary pods are older than ${quote(offset)}. Compare with stable instead, using \`max-increase\`, or \`requests\` and \`failures\``;
    if (blind !== null) warn('query-selects-by-app-name', `Metric ${quote(metric.name)} ${blind}`);
    if (late !== null) warn('query-offset-before-pods', `Metric ${quote(metric.name)} ${late}`);
    if (blind === null || seesCanary) return metric;
    const message = `No metric selects by version, and this one ${blind}.`;
    const check: StableCheck = { when: HAS_VALUE, severity: 'error', message, advice: null };
    return { ...metric, stableChecks: [...(metric.stableChecks ?? []), check] };
  });
};
