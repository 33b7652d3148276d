// Reports a Prometheus query that fails or returns nothing, and diagnoses the likely cause.

import type { Finding, FindingDetails, ReportFinding } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import { listExpressionSelectors, parsePromql } from '../../../base/promql/expression.ts';
import type { LabelMatcher } from '../../../base/promql/matcher.ts';
import { compileSelector, type LabelledSeries, type SelectorText } from '../../../base/promql/selectors.ts';
import { selectsOnlyErrors } from '../../../base/promql/statuses.ts';
import { findClosestName } from '../../../base/util/name-suggestions.ts';
import { formatLabelValues, formatSeriesLabels, MAX_EXAMPLE_SERIES } from '../rules/message-format.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from './response.ts';

/** The range over which pre-flight reads raw points. It is long enough for a few scrapes at the usual intervals. */
export const PREFLIGHT_QUERY_RANGE = '5m';

export interface QueryCheckResult {
  readonly planNotes?: readonly Finding[];
  /** Stable's raw series, from which the scrape interval is estimated. */
  readonly rawSeries: readonly LabelledSeries[];
}

const CREDENTIALS_ADVICE =
  "Set a valid token or tenant in `prometheus-headers` (`Authorization: Bearer …`, `X-Scope-OrgID: …`). For basic auth, as on Grafana Cloud, set `username: …` and `password: …` there. For a cloud's managed Prometheus, use `prometheus-login`.";
const MESH_POLICY_ADVICE =
  'If Prometheus is behind a Linkerd proxy, as in linkerd-viz, add an AuthorizationPolicy for this client (docs/guides/linkerd.md). Otherwise it needs credentials.';

export const reportQueryError = (query: BoundQuery, problem: QueryProblem, report: ReportFinding): void => {
  const { code, message, isUnauthorised, mayBeDeniedByMesh } = problem;
  if (code !== 'metrics-unreachable') {
    report('query-rejected', { where: formatMetricLocation(query.metric), message: `Invalid query: ${message}.` });
    return;
  }
  let advice = isUnauthorised ? CREDENTIALS_ADVICE : null;
  if (mayBeDeniedByMesh) advice = `${MESH_POLICY_ADVICE} ${CREDENTIALS_ADVICE}`;
  report('metrics-provider-unreachable', {
    where: 'prometheus',
    message: `Could not query Prometheus: ${message}.`,
    advice,
  });
};

export interface EmptySelectorExplanation {
  readonly text: string;
  readonly advice: string;
  /** True if the selector would stay empty even when new series appear, so that retrying cannot help. */
  readonly isPermanent?: boolean;
}

export const aboutMissingData = (
  query: BoundQuery,
  message: string,
  explanations: readonly EmptySelectorExplanation[],
): FindingDetails => ({
  where: formatMetricLocation(query.metric),
  message: [message, ...explanations.map(({ text }) => text)].join(' '),
  advice: [...new Set(explanations.map(({ advice }) => advice))].join(' ') || null,
  ...(explanations.some(({ isPermanent }) => isPermanent) ? {} : { expectedRecovery: 'perhaps' }),
});

/**
 * Explains why a selector matches no series (an unknown metric, label or value), and lists the series or values that do
 * exist.
 */
export const explainEmptySelector = async (
  runQuery: RunQuery,
  query: BoundQuery,
  { text, metric, labels }: SelectorText,
  signal: AbortSignal,
): Promise<EmptySelectorExplanation> => {
  const defaultAdvice = 'Check the metric name, and that the pods are scraped.';
  const genericExplanation = { text: `${text} matches no series.`, advice: defaultAdvice };
  if (metric === null) return genericExplanation;
  const name = JSON.stringify(metric);
  const response = await runQuery(`topk(${MAX_EXAMPLE_SERIES}, {__name__=${name}})`, null, signal);
  if (!response.ok) return genericExplanation;
  const examples = response.value.series.map((series) => series.labels);
  if (examples.length === 0) {
    const closest = await findSimilarMetricName(runQuery, metric, signal);
    const advice = closest === null ? defaultAdvice : `Did you mean ${JSON.stringify(closest)}?`;
    return { text: `The metric ${name} does not exist.`, advice };
  }
  if (selectsBothCanaryAndStablePods(text, query))
    return {
      text: `${text} matches no series, because only one version runs before and after the steps.`,
      advice: 'Query one version only. Use `max-increase`, or `requests` and `failures`, to compare the versions.',
    };
  const spellingExplanation = await explainBucketBoundSpelling(runQuery, text, signal);
  if (spellingExplanation !== null) return spellingExplanation;
  const unknownLabels = labels.filter((label) => examples.every((example) => !Object.hasOwn(example, label)));
  if (unknownLabels.length === 0) {
    const wrongMatcher = await findWrongLabelMatcher(runQuery, text, signal);
    if (wrongMatcher !== null) {
      const { correctedMatcher } = wrongMatcher;
      return {
        text: `${text} matches no series, but the metric exists. ${wrongMatcher.matcherText}`,
        advice: correctedMatcher === null ? buildLabelValueAdvice(query, text) : `Use ${correctedMatcher}.`,
        isPermanent: correctedMatcher !== null,
      };
    }
  }
  const exampleTexts = examples.map((example) =>
    formatSeriesLabels(Object.entries(example).filter(([label]) => label !== '__name__')),
  );
  const unknownLabelsText = unknownLabels.length === 0 ? '' : ` Unknown labels: ${unknownLabels.join(', ')}.`;
  return {
    text: `${text} matches no series, but the metric exists.${unknownLabelsText} Example series: ${exampleTexts.join('; ')}.`,
    advice: unknownLabels.length > 0 ? 'Use labels that exist on the metric.' : buildLabelValueAdvice(query, text),
    isPermanent: unknownLabels.length > 0,
  };
};

/** Detects a query that compares the versions itself, by using both `pod=~"{{pods}}"` and `pod!~"{{pods}}"`. */
const selectsBothCanaryAndStablePods = (selector: string, query: BoundQuery): boolean => {
  const [, pods] = /pod\w*\s*!~\s*("[^"]+")/.exec(selector) ?? [];
  return (
    query.kind === 'measured' && pods !== undefined && query.query.replaceAll(/=~\s+/g, '=~').includes(`=~${pods}`)
  );
};

const DIAGNOSIS_LIFETIME_MS = 10_000;

/**
 * Reuses the recent responses to the `topk` queries that explain an empty selector. Pre-flight tries dozens of presets
 * with the same metric names, and a search for similar names reads the store's whole index.
 */
export const withSharedDiagnoses = (runQuery: RunQuery): RunQuery => {
  const recent = new Map<string, { readonly response: Promise<PrometheusQueryResult>; readonly expiry: AbortSignal }>();
  return async (query, at, signal) => {
    if (at !== null || !query.startsWith('topk(')) return runQuery(query, at, signal);
    const known = recent.get(query);
    if (known !== undefined && !known.expiry.aborted) return known.response;
    // The presets are tried at the same time, so they must share a query that is still running.
    const response = runQuery(query, at, signal);
    recent.set(query, { response, expiry: AbortSignal.timeout(DIAGNOSIS_LIFETIME_MS) });
    if (!(await response).ok) recent.delete(query);
    return response;
  };
};

const MAX_SIMILAR_METRIC_NAMES = 100;

/** Finds the metric name that was probably intended. The candidates differ in one word, or add a prefix or suffix. */
const findSimilarMetricName = async (
  runQuery: RunQuery,
  metric: string,
  signal: AbortSignal,
): Promise<string | null> => {
  // Only names made of word characters are handled. Other characters are rare, and would need escaping in the regex.
  if (!/^\w{4,200}$/.test(metric)) return null;
  const words = metric.split('_');
  const patterns = [`${metric}_.+`, `.+_${metric}`];
  if (words.length > 1) patterns.push(...words.map((_, index) => words.with(index, '[^_]*').join('_')));
  const namePattern = JSON.stringify(patterns.join('|'));
  const response = await runQuery(
    `topk(${MAX_SIMILAR_METRIC_NAMES}, count by (__name__) ({__name__=~${namePattern}}))`,
    null,
    signal,
  );
  if (!response.ok) return null;
  return findClosestName(
    metric,
    response.value.series.flatMap(({ labels }) => labels['__name__'] ?? []),
  );
};

/**
 * Prometheus 3 stores `le="1.0"` where earlier versions store `le="1"`:
 * https://prometheus.io/docs/prometheus/latest/migration/#le-and-quantile-label-values
 */
const explainBucketBoundSpelling = async (
  runQuery: RunQuery,
  text: string,
  signal: AbortSignal,
): Promise<EmptySelectorExplanation | null> => {
  const [writtenMatcher = '', label = '', integerPart = '', decimalPart] =
    /\b(le|quantile)\s*=\s*"(\d+)(\.0)?"/.exec(text) ?? [];
  if (writtenMatcher === '') return null;
  const otherSpelling = `${label}="${integerPart}${decimalPart === undefined ? '.0' : ''}"`;
  const response = await runQuery(
    text.replace(writtenMatcher, () => otherSpelling),
    null,
    signal,
  );
  if (!response.ok || response.value.series.length === 0) return null;
  const portableMatcher = `${label}=~"${integerPart}|${integerPart}[.]0"`;
  return {
    text: `${text} matches no series. This Prometheus has ${otherSpelling}.`,
    advice: `Use ${portableMatcher}, which works in every Prometheus version.`,
    isPermanent: true,
  };
};

/**
 * Matches `="stable"` in a selector, which is what `="{{arm}}"` expands to. If that selector returns no series, `or
 * vector(0)` is not suggested. The selector may never match, and a constant 0 would let every canary pass.
 */
const STABLE_VALUE_MATCHER = /=~?\s*"stable"/;

const buildLabelValueAdvice = (query: BoundQuery, selector: string): string => {
  if (STABLE_VALUE_MATCHER.test(selector))
    return 'If no label distinguishes canary from stable, select each version\'s pods with `pod=~"{{pods}}"`.';
  const mayAwaitFirstError =
    /error|fail|exception|panic|timeout/i.test(selector) ||
    listExpressionSelectors(parsePromql(selector)).some(({ matchers }) => matchers.some(selectsOnlyErrors));
  return query.kind === 'measured' && mayAwaitFirstError
    ? 'Check the label values. If the series only appears after the first error, add `… or vector(0)`.'
    : 'Check the label values, and that stable gets traffic.';
};

/**
 * An empty selector with more label matchers than this is not diagnosed, because each matcher costs one Prometheus
 * query.
 */
const MAX_DIAGNOSED_MATCHERS = 8;
const MAX_LABEL_VALUES = 100;

interface WrongMatcher {
  readonly matcherText: string;
  /**
   * The corrected label matcher, if the mistake is obvious. Otherwise null, because the value in the user's matcher may
   * be right and just not have appeared yet.
   */
  readonly correctedMatcher: string | null;
}

/**
 * Finds the single label matcher whose removal makes the selector match, and lists that label's actual values. Returns
 * null if no single matcher is to blame.
 */
const findWrongLabelMatcher = async (
  runQuery: RunQuery,
  selector: string,
  signal: AbortSignal,
): Promise<WrongMatcher | null> => {
  const parsed = compileSelector(selector);
  if (!parsed.ok || parsed.value.metric === null || parsed.value.matchers.length > MAX_DIAGNOSED_MATCHERS) return null;
  const { metric, matchers } = parsed.value;
  const queryValuesWithoutMatcher = async (matcher: LabelMatcher): Promise<readonly string[]> => {
    if (!/^\w+$/.test(matcher.label)) return [];
    const otherMatchers = matchers.filter((candidate) => candidate !== matcher).map(({ text }) => text);
    const remainingMatchers = [`__name__=${JSON.stringify(metric)}`, ...otherMatchers].join(', ');
    const response = await runQuery(
      `topk(${MAX_LABEL_VALUES}, count by (${matcher.label}) ({${remainingMatchers}}))`,
      null,
      signal,
    );
    return response.ok ? response.value.series.flatMap(({ labels }) => labels[matcher.label] ?? []).sort() : [];
  };
  const attempts = await Promise.all(
    matchers.map(async (matcher) => ({ matcher, values: await queryValuesWithoutMatcher(matcher) })),
  );
  const [suspect, ...otherSuspects] = attempts.filter(({ values }) => values.length > 0);
  if (suspect === undefined || otherSuspects.length > 0) return null;
  const { matcher, values } = suspect;
  return {
    matcherText: `${matcher.text} excludes every series. Existing values of ${matcher.label}: ${formatLabelValues(moveClosestValueFirst(matcher, values))}.`,
    correctedMatcher:
      listMatcherCorrections(matcher, values).find((text) => matchesAnyLabelValue(text, values)) ?? null,
  };
};

const moveClosestValueFirst = ({ value }: LabelMatcher, values: readonly string[]): readonly string[] => {
  const closest = findClosestName(value, values);
  return closest === null ? values : [...new Set([closest, ...values])];
};

/**
 * Lists corrections for common matcher mistakes: a regex after `=`, a shell-style `*`, a comma-separated list, or the
 * wrong case.
 */
const listMatcherCorrections = (
  { label, operator, value }: LabelMatcher,
  values: readonly string[],
): readonly string[] => {
  if (operator.startsWith('!')) return [];
  const expressions = [value, value.replaceAll(/(?<!\.)\*/g, '.*'), value.replaceAll(/\s*[,|]\s*/g, '|')];
  const caseVariants = values.filter((labelValue) => labelValue.toLowerCase() === value.trim().toLowerCase());
  return [
    ...caseVariants.map((labelValue) => `${label}=${JSON.stringify(labelValue)}`),
    ...expressions.map((expression) => `${label}=~${JSON.stringify(expression)}`),
  ];
};

const matchesAnyLabelValue = (matcher: string, values: readonly string[]): boolean => {
  const parsed = compileSelector(`{${matcher}}`);
  return parsed.ok && parsed.value.matchers.some(({ matches }) => values.some(matches));
};
