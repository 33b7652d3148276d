import { createFinding, type Finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import type { BoundQuery } from '../../model/sample.ts';
import type { ProviderCheckResult } from '../../ports/metrics-provider.ts';
import { findShortestRange } from '../../promql/ranges.ts';
import {
  buildRangeQuery,
  type CompiledSelector,
  compileSelector,
  type LabelledSeries,
  listQuerySelectors,
  listScalarArguments,
  type SelectorText,
} from '../../promql/selectors.ts';
import { selectsServerErrors } from '../../promql/statuses.ts';
import { toleratesEmptySelector, zeroFillErrorSeries } from '../../promql/zero-fill.ts';
import {
  checkEmptySelector,
  describeEmptyFailuresSelector,
  EMPTY_DIAGNOSIS,
  isErrorFinding,
  mergeDiagnoses,
  type SelectorDiagnosis,
  type SeriesIndex,
} from '../../rules/metrics/empty-selector.ts';
import { checkRecordedRatesUsedAsCounters } from '../../rules/metrics/gauges.ts';
import {
  checkMatcherExcludesFailures,
  checkMatcherExcludesSuccesses,
} from '../../rules/metrics/ineffective-matcher.ts';
import { checkThresholdAboveLastBucket } from '../../rules/metrics/last-bucket.ts';
import { formatMetricCodeSpan, formatQueryLocation } from '../../rules/metrics/message-format.ts';
import { suggestQueryAggregation } from '../../rules/metrics/several-series.ts';
import type { Ms } from '../../util/units.ts';
import {
  buildFailedQueryCheck,
  buildQueryErrorFinding,
  buildQueryNoDataFinding,
  type EmptySelectorExplanation,
  explainEmptySelector,
  PREFLIGHT_QUERY_RANGE,
  type QueryCheckResult,
} from './findings.ts';
import { type PrometheusQueryResult, RANGE_VECTOR_MESSAGE, type RunQuery } from './response.ts';
import {
  deduplicateReplicaSeries,
  fetchFirstNonEmptyResult,
  NO_BOUNDS_MESSAGE,
  parseBucketUpperBound,
  sampleZeroSuccessRatio,
  toHistogramBucketSeries,
} from './sample.ts';

// Runs the pre-flight checks of Prometheus queries against stable.

type MeasuredQuery = BoundQuery & { readonly kind: 'measured' };

/** Each Prometheus poll reads all raw points, so polling faster would add load but little information. */
const POLL_INTERVAL_MS = 5_000;

/** Runs every query once at the provider's current time. An unreachable provider is reported only once. */
export const checkPrometheusQueries = async (
  runQuery: RunQuery,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  const results = await Promise.all(queries.map((query) => checkPrometheusQuery(runQuery, query, signal)));
  const intervals = results.flatMap(({ raw }) => estimateScrapeInterval(raw) ?? []);
  const bucketFindings = queries.flatMap((query, index) =>
    checkThresholdAboveLastBucket(query, results[index]?.raw ?? [], queries.length === 1),
  );
  return {
    findings: deduplicateFindings([...results.flatMap(({ findings }) => findings), ...bucketFindings]),
    notices: results.flatMap(({ notices = [] }) => notices),
    // The slowest scrape interval counts, because every query's window must cover at least four scrapes.
    scrapeIntervalMs: intervals.length === 0 ? null : Math.max(...intervals),
    paceMs: POLL_INTERVAL_MS,
  };
};

const checkPrometheusQuery = async (
  runQuery: RunQuery,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<QueryCheckResult> => {
  const result = await checkQueryByKind(runQuery, query, signal);
  if (query.kind === 'measured') {
    const fallbackTargets = result.raw.length === 0 ? (query.targets ?? []) : [];
    const targetSeries = await fetchFirstNonEmptyResult(
      runQuery,
      fallbackTargets.map((selector) => buildRangeQuery(selector, PREFLIGHT_QUERY_RANGE)),
      null,
      signal,
    );
    return { ...result, raw: [...result.raw, ...(targetSeries ?? [])] };
  }
  return { ...result, findings: [...result.findings, ...checkRecordedRatesUsedAsCounters(query)] };
};

const checkQueryByKind = (runQuery: RunQuery, query: BoundQuery, signal: AbortSignal): Promise<QueryCheckResult> => {
  switch (query.kind) {
    case 'counted':
      return checkRequestsAndFailuresQuery(runQuery, query, signal);
    case 'latency':
      return checkLatencyQuery(runQuery, query, signal);
    case 'measured':
      return checkExpressionQuery(runQuery, query, signal);
  }
};

const deduplicateFindings = (findings: readonly Finding[]): readonly Finding[] => [
  ...new Map(findings.map((entry) => [JSON.stringify(entry), entry])).values(),
];

/** An empty `failures` result is not reported if the selector could match, because stable may not have failed yet. */
const checkRequestsAndFailuresQuery = async (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<QueryCheckResult> => {
  const [requests, failures] = await Promise.all([
    runQuery(buildRangeQuery(query.requests, PREFLIGHT_QUERY_RANGE), null, signal),
    runQuery(buildRangeQuery(query.failures, PREFLIGHT_QUERY_RANGE), null, signal),
  ]);
  const problems = [requests, failures].flatMap((response) =>
    response.ok ? [] : [buildQueryErrorFinding(query, response.problem)],
  );
  if (!requests.ok || problems.length > 0) return { findings: problems, raw: [] };
  const raw = requests.value.series;
  if (raw.length > 0)
    return {
      ...(isEmptyQueryResult(failures) ? await checkEmptyFailuresSelector(runQuery, query, signal) : EMPTY_DIAGNOSIS),
      raw,
    };
  const explanations = await Promise.all(
    listQuerySelectors(query.requests).map((selector) => explainEmptySelector(runQuery, query, selector, signal)),
  );
  return { findings: [buildQueryNoDataFinding(query, '`requests` has no data for stable.', explanations)], raw: [] };
};

const checkExpressionQuery = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  signal: AbortSignal,
): Promise<QueryCheckResult> => {
  const selectors = listQuerySelectors(query.query);
  const [response, ...raw] = await Promise.all([
    runQueryWithZeroFill(runQuery, query.query, signal),
    ...selectors.map((selector) => runQuery(buildRangeQuery(selector.text, PREFLIGHT_QUERY_RANGE), null, signal)),
  ]);
  if (!response.ok) return buildFailedQueryCheck(query, response.problem);
  const { type } = response.value;
  if (type === 'matrix')
    return buildFailedQueryCheck(query, { code: 'metric-invalid', message: RANGE_VECTOR_MESSAGE, retryAfterMs: null });
  const rawSeries = raw.flatMap((rawResult) => (rawResult.ok ? rawResult.value.series : []));
  const series = deduplicateReplicaSeries(response.value.series, query.replicaLabels);
  if (series.length > 1) return { findings: [buildSeveralSeriesFinding(query, series)], raw: rawSeries };
  const value = series[0]?.points[0]?.[1];
  const emptySelectors = selectors.filter((_, index) => isEmptyQueryResult(raw[index]));
  if (value !== undefined) {
    const hiddenDiagnosis =
      emptySelectors.length === 0
        ? EMPTY_DIAGNOSIS
        : await checkHiddenEmptySelectors(runQuery, query, emptySelectors, signal);
    const seriesBySelector = raw.map((rawResult) => (rawResult.ok ? rawResult.value.series : []));
    const failures = checkFailureOnlySelectors(
      query,
      selectors.map((selector, index) => ({ selector, found: seriesBySelector[index] ?? [] })),
    );
    const matcherChecks =
      value > (query.limits?.max ?? value)
        ? [checkMatcherExcludesFailures, checkMatcherExcludesSuccesses]
        : [checkMatcherExcludesFailures];
    const matcherFindings = selectors.flatMap(({ text }, index) =>
      matcherChecks.flatMap((checkMatchers) =>
        checkMatchers(formatQueryLocation(query), text, seriesBySelector[index] ?? []),
      ),
    );
    const valueFindings = Number.isFinite(value)
      ? [...checkStableWithinThreshold(query, value), ...checkMaxIncreaseHasBaseline(query, value)]
      : [(await findScalarWithSeveralSeries(runQuery, query, signal)) ?? buildQueryNanFinding(query, value)];
    return {
      ...hiddenDiagnosis,
      findings: [...valueFindings, ...hiddenDiagnosis.findings, ...failures, ...matcherFindings],
      raw: rawSeries,
    };
  }
  const explanations = await Promise.all(
    emptySelectors.map((selector) => explainEmptySelector(runQuery, query, selector, signal)),
  );
  const message = 'The query has no data for stable.';
  if (explanations.length > 0)
    return {
      findings: [
        await addNoSuccessesExplanation(runQuery, query, buildQueryNoDataFinding(query, message, explanations), signal),
      ],
      raw: rawSeries,
    };
  const hasTooFewSamples = rawSeries.length > 0 && rawSeries.every(({ points }) => points.length < 2);
  const rangeFinding = hasTooFewSamples ? null : findRangeTooShortForRate(query, rawSeries);
  return {
    findings: [
      hasTooFewSamples
        ? buildTooFewSamplesFinding(query, message)
        : (rangeFinding ?? buildEmptyResultFinding(query, message)),
    ],
    raw: rawSeries,
  };
};

/**
 * A stable with no successful requests looks the same as a mistyped status code. In either case no canary could pass,
 * so the finding mentions both.
 */
const addNoSuccessesExplanation = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  noDataFinding: Finding,
  signal: AbortSignal,
): Promise<Finding> => {
  if ((query.limits?.min ?? 0) <= 0) return noDataFinding;
  if ((await sampleZeroSuccessRatio(runQuery, { ...query, failsAtZero: true }, null, signal)) === null)
    return noDataFinding;
  return {
    ...noDataFinding,
    message: `${noDataFinding.message} Either stable fails every request, or the selector does not match its successful requests.`,
    advice: [noDataFinding.advice, 'A version with no successful requests is rolled back.'].filter(Boolean).join(' '),
    allow: METRIC_ALLOWANCES.failing,
  };
};

/**
 * An error ratio has no value while there are no failure series. The query is then retried with zero failures filled
 * in, as it is during the rollout.
 */
const runQueryWithZeroFill = async (
  runQuery: RunQuery,
  query: string,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const response = await runQuery(query, null, signal);
  const zeroFilled = isEmptyQueryResult(response) ? zeroFillErrorSeries(query) : null;
  if (zeroFilled === null) return response;
  const filledResponse = await runQuery(zeroFilled.query, null, signal);
  return filledResponse.ok ? filledResponse : response;
};

const isEmptyQueryResult = (response: PrometheusQueryResult | undefined): boolean =>
  response?.ok === true && response.value.series.length === 0;

const buildSeveralSeriesFinding = (query: MeasuredQuery, series: readonly LabelledSeries[]): Finding =>
  createFinding(
    'query-several-series',
    formatQueryLocation(query),
    `The query returns ${series.length} series for stable instead of one.`,
    `${suggestQueryAggregation(query.query)}. They differ in: ${listDifferingLabels(series).join(', ') || 'timestamps only'}.`,
  );

/** Lists at most ten label names, so that untrusted labels cannot flood a report. */
const listDifferingLabels = (series: readonly LabelledSeries[]): readonly string[] => {
  const names = [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))];
  return names.filter((name) => new Set(series.map(({ labels }) => labels[name])).size > 1).slice(0, 10);
};

/** Stable violating the threshold is not a reason to reject the release, because the new version may be the fix. */
const checkStableWithinThreshold = (query: MeasuredQuery, value: number): readonly Finding[] => {
  const { min = null, max = null } = query.limits ?? {};
  const maxViolation = max !== null && value > max ? `above \`max: ${max}\`` : null;
  const violation = min !== null && value < min ? `below \`min: ${min}\`` : maxViolation;
  if (violation === null) return [];
  return [
    createFinding(
      'query-stable-beyond-threshold',
      formatQueryLocation(query),
      `Stable already violates the threshold: ${Number(value.toPrecision(3))} is ${violation}. A canary that behaves the same will be rolled back.`,
      "Check the threshold, and that it uses the query's unit.",
    ),
  ];
};

/**
 * If stable's value is 0, `max-increase` has no baseline, and a failing canary would keep its traffic until
 * `no-data-timeout`.
 */
const checkMaxIncreaseHasBaseline = (query: MeasuredQuery, value: number): readonly Finding[] => {
  const { max = null, maxIncrease = null } = query.limits ?? {};
  if (value !== 0 || max !== null || maxIncrease === null) return [];
  return [
    createFinding(
      'query-stable-zero',
      formatQueryLocation(query),
      "Stable's value is 0, so `max-increase` has no baseline. A canary above 0 keeps its weight until `no-data-timeout`, however bad it is.",
      'Add `max`, which applies immediately. For failures, use `requests` and `failures`, which need no threshold.',
    ),
  ];
};

/**
 * `scalar()` of several series is NaN regardless of traffic:
 * https://prometheus.io/docs/prometheus/latest/querying/functions/#scalar
 */
const findScalarWithSeveralSeries = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const responses = await Promise.all(
    listScalarArguments(query.query).map((argument) => runQuery(argument, null, signal)),
  );
  const maxSeriesCount = Math.max(...responses.map((response) => (response.ok ? response.value.series.length : 0)));
  if (maxSeriesCount < 2) return null;
  return createFinding(
    'query-several-series',
    formatQueryLocation(query),
    `The query returns NaN for stable, because \`scalar\` gets ${maxSeriesCount} series and needs exactly one.`,
    'Aggregate them first: scalar(sum(…)).',
  );
};

const buildQueryNanFinding = (query: BoundQuery, value: number): Finding =>
  createFinding(
    'query-nan',
    formatQueryLocation(query),
    `The query currently returns ${value} for stable, which counts as no data.`,
    'A ratio or quantile has no value without traffic. Make sure that there is traffic during the rollout.',
  );

/** `rate` and similar functions return nothing for a series with only one sample. */
const buildTooFewSamplesFinding = (query: BoundQuery, message: string): Finding =>
  createFinding(
    'query-too-few-samples',
    formatQueryLocation(query),
    `${message} Prometheus has scraped each stable pod only once, and a rate needs two samples.`,
    'Retry after a few scrape intervals.',
    { passes: 'soon' },
  );

/** A rate needs two samples, so a range shorter than two scrape intervals cannot reliably return data. */
const findRangeTooShortForRate = (query: MeasuredQuery, raw: readonly LabelledSeries[]): Finding | null => {
  const interval = estimateScrapeInterval(raw);
  const range = findShortestRange(query.query);
  if (interval === null || range === null || range.ms >= 2 * interval) return null;
  return createFinding(
    'query-range-too-short',
    formatQueryLocation(query),
    `The query has no data for stable. Its range [${range.text}] is too short: the pods are scraped every ${interval / 1000}s, and a rate needs two samples.`,
    'Use [{{window}}], which covers at least four scrapes.',
  );
};

const buildEmptyResultFinding = (query: BoundQuery, message: string): Finding =>
  createFinding(
    'query-empty-result',
    formatQueryLocation(query),
    `${message} Its metrics have series, but the expression filters all of them out.`,
    'Check that both sides of each operator have the same labels. Comparison operators also drop series.',
  );

/** A series needs this many gaps between its points for their median to be reliable. */
const MIN_GAPS_FOR_MEDIAN = 3;

/**
 * Estimates the scrape interval as the median gap of the slowest series. Returns null if no series has two points. If
 * all series have few points, the shortest gap is used, because a missed scrape only ever makes a gap longer.
 */
const estimateScrapeInterval = (series: readonly LabelledSeries[]): Ms | null => {
  const gaps = series.map(({ points }) => computeSortedPointGaps(points));
  const medians = gaps
    .filter((seriesGaps) => seriesGaps.length >= MIN_GAPS_FOR_MEDIAN)
    .map((seriesGaps) => seriesGaps[Math.floor(seriesGaps.length / 2)] ?? 0);
  if (medians.length > 0) return medians.reduce((slowest, median) => Math.max(slowest, median));
  const shortestGaps = gaps.flatMap((seriesGaps) => seriesGaps[0] ?? []);
  return shortestGaps.length === 0 ? null : shortestGaps.reduce((shortestSoFar, gap) => Math.min(shortestSoFar, gap));
};

/** Returns the time between consecutive points, in ascending order. */
const computeSortedPointGaps = (points: LabelledSeries['points']): readonly Ms[] => {
  const gaps = points.slice(1).map(([at], index) => at - (points[index]?.[0] ?? at));
  return gaps.filter((gap) => gap > 0).sort((a, b) => a - b);
};

type LatencyQuery = BoundQuery & { readonly kind: 'latency' };

/** Checks that stable's classic histogram has data, has a `+Inf` bucket, and has the configured bucket boundary. */
const checkLatencyQuery = async (
  runQuery: RunQuery,
  query: LatencyQuery,
  signal: AbortSignal,
): Promise<QueryCheckResult> => {
  const response = await runQuery(buildRangeQuery(query.histogram, PREFLIGHT_QUERY_RANGE), null, signal);
  if (!response.ok) return buildFailedQueryCheck(query, response.problem);
  const { series } = response.value;
  if (series.length > 0) return { findings: checkHistogramBounds(query, series), raw: series };
  const explanations = await Promise.all(
    listQuerySelectors(query.histogram).map((selector) => explainEmptyHistogram(runQuery, query, selector, signal)),
  );
  return { findings: [buildQueryNoDataFinding(query, '`histogram` has no data for stable.', explanations)], raw: [] };
};

const checkHistogramBounds = (query: LatencyQuery, series: readonly LabelledSeries[]): readonly Finding[] => {
  if (series.some(({ labels }) => parseBucketUpperBound(labels) === null)) {
    return [
      createFinding(
        'histogram-missing-buckets',
        formatQueryLocation(query),
        `Invalid query: ${NO_BOUNDS_MESSAGE}.`,
        'Select `NAME_bucket` series only.',
      ),
    ];
  }
  const bounds = listBoundsPerHistogram(query, series);
  if (bounds.some((histogramBounds) => !histogramBounds.has(Number.POSITIVE_INFINITY))) {
    return [
      createFinding(
        'histogram-missing-buckets',
        formatQueryLocation(query),
        'The histogram has no le="+Inf" bucket, so the total request count is unknown.',
        'Check that the selector and relabelling do not drop it.',
      ),
    ];
  }
  const { bound = null } = query;
  if (bound === null || bounds.every((histogramBounds) => histogramBounds.has(bound))) return [];
  const message = `The histogram has no bucket boundary at ${bound}, so slower requests cannot be counted.`;
  return [
    createFinding(
      'histogram-unknown-bound',
      formatQueryLocation(query),
      message,
      suggestNearestBucketBounds(bound, bounds),
    ),
  ];
};

/**
 * Lists the bucket boundaries of each histogram that the selector matches. There is one histogram for each label set,
 * such as pod and code.
 */
const listBoundsPerHistogram = (
  query: LatencyQuery,
  series: readonly LabelledSeries[],
): readonly ReadonlySet<number>[] => {
  const boundsById = new Map<string, Set<number>>();
  for (const { id, bound } of toHistogramBucketSeries(series, query.replicaLabels)) {
    boundsById.set(id, (boundsById.get(id) ?? new Set<number>()).add(bound));
  }
  return [...boundsById.values()];
};

/** Suggests the nearest histogram bucket boundaries that all series share. */
const suggestNearestBucketBounds = (bound: number, bounds: readonly ReadonlySet<number>[]): string => {
  // The user may have given milliseconds instead of seconds, or the reverse.
  const convertedBound = [bound / 1000, bound * 1000].find((candidate) =>
    bounds.every((histogramBounds) => histogramBounds.has(candidate)),
  );
  if (convertedBound !== undefined)
    return `Its unit is ${convertedBound < bound ? 'seconds' : 'milliseconds'}. Use ${convertedBound}.`;
  const sharedBounds = [...(bounds[0] ?? [])].filter(
    (candidate) => bounds.every((histogramBounds) => histogramBounds.has(candidate)) && Number.isFinite(candidate),
  );
  const below = sharedBounds
    .filter((candidate) => candidate < bound)
    .reduce<number | null>((best, candidate) => Math.max(best ?? candidate, candidate), null);
  const above = sharedBounds
    .filter((candidate) => candidate > bound)
    .reduce<number | null>((best, candidate) => Math.min(best ?? candidate, candidate), null);
  const nearest = [below, above].filter((candidate) => candidate !== null);
  return nearest.length === 0
    ? 'Its series have no bucket boundary in common.'
    : `Use an existing boundary. Nearest: ${nearest.join(' and ')}.`;
};

const BUCKET_SUFFIX = '_bucket';

/**
 * Checks two histogram-specific causes of an empty selector before the general ones: a native histogram has no
 * `_bucket` series, and the `_bucket` suffix is easily forgotten.
 */
const explainEmptyHistogram = async (
  runQuery: RunQuery,
  query: LatencyQuery,
  selector: SelectorText,
  signal: AbortSignal,
): Promise<EmptySelectorExplanation> => {
  const { text, metric } = selector;
  const hasSeries = async (expression: string): Promise<boolean> => {
    const response = await runQuery(`count(${expression})`, null, signal);
    return response.ok && response.value.series.length > 0;
  };
  const toNameSelector = (name: string): string => `{__name__=${JSON.stringify(name)}}`;
  if (metric?.endsWith(BUCKET_SUFFIX) === true) {
    const base = metric.slice(0, -BUCKET_SUFFIX.length);
    // `histogram_count` returns nothing for float series, and fails on providers without native histograms.
    if (!(await hasSeries(toNameSelector(metric))) && (await hasSeries(`histogram_count(${toNameSelector(base)})`))) {
      return {
        text: `${text} matches no series. ${base} is a native histogram, which has no \`${BUCKET_SUFFIX}\` series.`,
        advice: 'Configure Prometheus to keep classic buckets too, or analyse a quantile with `query`.',
      };
    }
  } else if (metric !== null && (await hasSeries(toNameSelector(`${metric}${BUCKET_SUFFIX}`)))) {
    return { text: `${text} matches no series.`, advice: `Select the buckets: ${metric}${BUCKET_SUFFIX}.` };
  }
  return explainEmptySelector(runQuery, query, selector, signal);
};

const tryCompileSelector = (text: string): CompiledSelector | null => {
  const selector = compileSelector(text);
  return selector.ok ? selector.value : null;
};

/**
 * Diagnoses why stable has `requests` series but no `failures` series. Reports nothing if stable has simply not failed.
 */
const checkEmptyFailuresSelector = async (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<SelectorDiagnosis> => {
  const [requests, failures] = [tryCompileSelector(query.requests), tryCompileSelector(query.failures)];
  if (requests === null || failures === null) return EMPTY_DIAGNOSIS;
  return checkEmptySelector(
    createPrometheusSeriesIndex(runQuery, signal),
    describeEmptyFailuresSelector(query.metric, failures, requests),
  );
};

/**
 * These metrics have series only while an alert is active, with the labels of that alert's rule, so an empty selector
 * is normal:
 * https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/#inspecting-alerts-during-runtime
 */
const ALERT_METRIC_NAMES: readonly (string | null)[] = ['ALERTS', 'ALERTS_FOR_STATE'];

/**
 * Diagnoses empty selectors in an expression that still returns a value, because `or vector(0)` or a comparison hides
 * the missing series.
 */
const checkHiddenEmptySelectors = async (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'measured' },
  emptySelectors: readonly SelectorText[],
  signal: AbortSignal,
): Promise<SelectorDiagnosis> => {
  const texts = emptySelectors.map(({ text }) => text);
  const others = listQuerySelectors(query.query).flatMap(({ text }) =>
    texts.includes(text) ? [] : (tryCompileSelector(text) ?? []),
  );
  const seriesIndex = createPrometheusSeriesIndex(runQuery, signal);
  const diagnoses = texts.map(async (text) => {
    const selector = toleratesEmptySelector(query.query, text, () => false) ? null : tryCompileSelector(text);
    if (selector === null || ALERT_METRIC_NAMES.includes(selector.metric)) return EMPTY_DIAGNOSIS;
    const subject = `${formatMetricCodeSpan(`${selector.metric}{…}`)} in the query`;
    return checkEmptySelector(seriesIndex, {
      metric: query.metric,
      description: subject,
      effect: 'the query is evaluated without it',
      selector,
      others,
    });
  });
  const results = await Promise.all(diagnoses);
  const canMatch = ({ text }: SelectorText): boolean =>
    results[texts.indexOf(text)]?.findings.some(isErrorFinding) !== true;
  const isFallback = (part: string): boolean =>
    !MULTIPLIED_BY_ZERO.test(part) && listQuerySelectors(part).some(canMatch);
  return mergeDiagnoses(
    results.filter((_, index) => !toleratesEmptySelector(query.query, texts[index] ?? '', isFallback)),
  );
};

/** Matches a term such as `0 * sum(…)`, which only fills in zero for missing series, as `vector(0)` does. */
const MULTIPLIED_BY_ZERO = /^[(\s]*0\s*\*|\*\s*0[)\s]*$/;

/**
 * Reports failure selectors that have no default and cannot be zero-filled. Stable has such series only because it has
 * failed. A canary that never fails would return no value, and be rolled back for it. Series with the value 0 are
 * exempt, because the canary also exports them from the start.
 */
const checkFailureOnlySelectors = (
  query: BoundQuery & { readonly kind: 'measured' },
  series: readonly { readonly selector: SelectorText; readonly found: readonly LabelledSeries[] }[],
): readonly Finding[] => {
  const zeroFilledSelectors = zeroFillErrorSeries(query.query)?.selectors ?? [];
  const failureOnlySelectors = series.filter(
    ({ selector, found }) =>
      found.length > 0 &&
      !zeroFilledSelectors.includes(selector.text) &&
      found.every(({ points }) => (points.at(-1)?.[1] ?? 0) > 0) &&
      tryCompileSelector(selector.text)?.matchers.some(selectsServerErrors) === true &&
      !toleratesEmptySelector(query.query, selector.text, () => true),
  );
  return failureOnlySelectors.map(({ selector }) =>
    createFinding(
      'query-failures-only',
      formatQueryLocation(query),
      `${formatMetricCodeSpan(`${selector.metric}{…}`)} in the query selects only failures. A canary with no failures returns no data, which never counts as a pass.`,
      'Default it to zero: `(… or vector(0))`.',
    ),
  );
};

/** The total time allowed for all queries that diagnose a selector. */
const DIAGNOSIS_TIMEOUT_MS: Ms = 8_000;
/** How far back to search for series. A day is long enough for even a reliable service to have failed. */
const HISTORY_RANGE = '1d';
const MAX_LABEL_VALUES = 100;
const MAX_EXAMPLE_SERIES = 3;

/**
 * Looks up a metric's series, labels and values across all workloads. It queries only counts and a few examples, never
 * all series.
 */
const createPrometheusSeriesIndex = (runQuery: RunQuery, signal: AbortSignal): SeriesIndex => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(DIAGNOSIS_TIMEOUT_MS)]);
  const fetchSeries = async (query: string): Promise<readonly LabelledSeries[] | null> => {
    const response = await runQuery(query, null, deadline);
    // A rejected query may have matched too many series or reached too far back, so its result is unknown rather than
    // empty.
    return response.ok ? response.value.series : null;
  };
  return {
    has: async (metric, matchers) => {
      const selector = buildMetricSelector(metric, matchers);
      const currentSeries = await fetchSeries(`count(${selector})`);
      // If the query fails, the series are assumed to exist, so that the selector is not blamed.
      if (currentSeries === null || currentSeries.length > 0) return 'now';
      const pastSeries = await fetchSeries(`count(last_over_time(${selector}[${HISTORY_RANGE}]))`);
      if (pastSeries === null) return 'unknown';
      return pastSeries.length > 0 ? 'past' : 'never';
    },
    labels: async (metric, matchers) => {
      const series = (await fetchSeries(`topk(${MAX_EXAMPLE_SERIES}, ${buildMetricSelector(metric, matchers)})`)) ?? [];
      return new Map(series.flatMap(({ labels }) => Object.entries(labels)));
    },
    values: async (metric, label, matchers) => {
      const countQuery = `count by (${quoteLabelNameIfNeeded(label)}) (${buildMetricSelector(metric, matchers)})`;
      const series = await fetchSeries(`topk(${MAX_LABEL_VALUES}, ${countQuery})`);
      if (series === null || series.length >= MAX_LABEL_VALUES) return null;
      return series.flatMap(({ labels }) => (Object.hasOwn(labels, label) ? (labels[label] ?? []) : []));
    },
  };
};

const buildMetricSelector = (metric: string, matchers: readonly { readonly text: string }[]): string =>
  `{${[`__name__=${JSON.stringify(metric)}`, ...matchers.map(({ text }) => text)].join(', ')}}`;

/** A quoted label name may contain any character, on providers that support quoting. */
const quoteLabelNameIfNeeded = (label: string): string =>
  /^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label);
