import type { BoundQuery, BucketSeries, Sample, Series } from '../../model/sample.ts';
import {
  buildRangeQuery,
  compileSelector,
  type LabelledSeries,
  listQuerySelectors,
  type SelectorText,
  toHistogramSumSelector,
} from '../../promql/selectors.ts';
import { FIXED_VALUE_LABELS } from '../../promql/statuses.ts';
import { zeroFillErrorSeries } from '../../promql/zero-fill.ts';
import type { Ms } from '../../util/units.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import { type PrometheusQueryResult, parsePrometheusNumber, RANGE_VECTOR_MESSAGE, type RunQuery } from './response.ts';

/**
 * How far before `from` counters are read, so that each series has a previous point. It equals Prometheus's default
 * lookback delta.
 */
export const COUNTER_LOOKBACK_MS = 5 * 60_000;

/**
 * Histograms get a shorter lookback, because they have about a dozen series for each counter series. `from` is already
 * four scrapes in the past.
 */
const HISTOGRAM_LOOKBACK_MS = 60_000;

/** History is read in chunks, because hours of raw points exceed providers' response limits. */
const HISTORY_CHUNK_MS = 10 * 60_000;
/** The most history points that are read for one selector. Older chunks are skipped once the limit is reached. */
const MAX_HISTORY_POINTS = 500_000;

type CounterQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };
type MeasuredQuery = BoundQuery & { readonly kind: 'measured' };

/** Fetches the raw points of every series that a selector matches. */
type FetchRawPoints = (selector: string) => Promise<PrometheusQueryResult>;

/**
 * Takes one sample of a query: raw points since `from` for counters and histograms, or the value at `to` for an
 * expression.
 */
export const samplePrometheusQuery = (
  runQuery: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  if (query.kind === 'measured')
    return query.counters === true || query.points === true
      ? sampleExpressionCounters(runQuery, query, { from, to, signal })
      : sampleFullAndShortenedRange(runQuery, query, to, signal);
  const lookback = query.kind === 'latency' ? HISTOGRAM_LOOKBACK_MS : COUNTER_LOOKBACK_MS;
  const range = `${Math.max(0, Math.round(to - from)) + lookback}ms`;
  const fetchRaw: FetchRawPoints = (selector) => runQuery(buildRangeQuery(selector, range), to, signal);
  const sample = sampleCountersOrHistogram(query, fetchRaw, to - COUNTER_LOOKBACK_MS);
  return query.kind === 'latency' ? addHistogramSums(query, fetchRaw, sample) : sample;
};

/**
 * Adds the histogram's `_sum` series, whose mean latency shows how large a slowdown is. A histogram without `_sum` is
 * analysed by its buckets alone.
 */
const addHistogramSums = async (
  query: CounterQuery & { readonly kind: 'latency' },
  fetchRaw: FetchRawPoints,
  buckets: Promise<Sample>,
): Promise<Sample> => {
  const selector = toHistogramSumSelector(query.histogram);
  const [sample, sums] = await Promise.all([buckets, selector === null ? null : fetchRaw(selector)]);
  if (sample.kind !== 'buckets' || sums === null) return sample;
  if (!sums.ok) return createErrorSample(query, sums.problem);
  return sums.value.series.length === 0
    ? sample
    : { ...sample, sums: toCounterSeries(sums.value.series, query.replicaLabels) };
};

/**
 * Fetches raw points from `from` to `to`, limited by retention and `MAX_HISTORY_POINTS`. An expression query has no
 * history.
 */
export const fetchQueryHistory = async (
  runQuery: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<readonly Sample[]> =>
  query.kind === 'measured'
    ? []
    : [
        await sampleCountersOrHistogram(
          query,
          (selector) => fetchHistoryInChunks(runQuery, selector, from, to, signal),
          from,
        ),
      ];

/**
 * Reads history from the newest chunk to the oldest. If one chunk fails, the whole read fails, because the gap would
 * look like a period without traffic.
 */
const fetchHistoryInChunks = async (
  runQuery: RunQuery,
  selector: string,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const allSeries: LabelledSeries[] = [];
  let pointCount = 0;
  for (let end = Math.round(to); end > from && pointCount < MAX_HISTORY_POINTS; end -= HISTORY_CHUNK_MS) {
    const length = Math.min(HISTORY_CHUNK_MS, Math.round(end - from));
    const response = await runQuery(buildRangeQuery(selector, `${length}ms`), end, signal);
    if (!response.ok) return response;
    for (const series of response.value.series) {
      allSeries.push(series);
      pointCount += series.points.length;
    }
  }
  return { ok: true, value: { type: 'matrix', series: allSeries } };
};

const sampleCountersOrHistogram = (query: CounterQuery, fetchRaw: FetchRawPoints, oldest: Ms): Promise<Sample> =>
  query.kind === 'counted'
    ? sampleRequestsAndFailures(query, fetchRaw, oldest)
    : sampleLatencyHistogram(query, fetchRaw, oldest);

/** Fetches the raw points of `requests` and `failures`. If `failures` matches no series, there were no failures. */
const sampleRequestsAndFailures = async (
  query: CounterQuery & { readonly kind: 'counted' },
  fetchRaw: FetchRawPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, arm, replicaLabels } = query;
  const [requests, failures] = await Promise.all([fetchRaw(query.requests), fetchRaw(query.failures)]);
  if (!requests.ok) return createErrorSample(query, requests.problem);
  if (!failures.ok) return createErrorSample(query, failures.problem);
  const requestSeries = toCounterSeries(requests.value.series, replicaLabels, query.named);
  return (
    detectEmptyOrStaleSeries(query, requestSeries, oldest) ?? {
      metric,
      arm,
      kind: 'counters',
      requests: requestSeries,
      failures: toCounterSeries(failures.value.series, replicaLabels),
    }
  );
};

export const NO_BOUNDS_MESSAGE =
  'the series have no `le` label, so they are not the `_bucket` series of a classic histogram';

const sampleLatencyHistogram = async (
  query: CounterQuery & { readonly kind: 'latency' },
  fetchRaw: FetchRawPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, arm, histogram, replicaLabels } = query;
  const response = await fetchRaw(histogram);
  if (!response.ok) return createErrorSample(query, response.problem);
  const { series } = response.value;
  if (series.length > 0 && series.every(({ labels }) => parseBucketUpperBound(labels) === null)) {
    return createInvalidMetricSample(query, NO_BOUNDS_MESSAGE);
  }
  const buckets = toHistogramBucketSeries(series, replicaLabels);
  return detectEmptyOrStaleSeries(query, buckets, oldest) ?? { metric, arm, kind: 'buckets', buckets };
};

/** Returns a no-data sample if there are no series, or if none has a point since `oldest`. Otherwise returns null. */
const detectEmptyOrStaleSeries = (
  query: BoundQuery,
  series: readonly { readonly points: LabelledSeries['points'] }[],
  oldest: Ms,
): Sample | null => {
  if (series.length === 0) return createNoDataSample(query, 'empty');
  const isFresh = series.some(({ points }) => (points.at(-1)?.[0] ?? 0) >= oldest);
  return isFresh ? null : createNoDataSample(query, 'stale');
};

/**
 * The PromQL query is repeated with its ranges shortened only if there are earlier points to exclude, because a shorter
 * range also changes a rate.
 */
const sampleFullAndShortenedRange = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  const { cut } = query;
  if (query.needsTarget === true && (await areTargetsUnscraped(runQuery, query.targets ?? [], to, signal)))
    return createNoDataSample(query, 'empty');
  const sample = await sampleExpressionWithZeroFill(runQuery, query, to, signal);
  if (cut === undefined || sample.kind !== 'value') return sample;
  const counts = cut.earlier.map((range) => `count(count_over_time(${range}))`);
  const earlierPoints = await runQuery(counts.join(' or '), cut.at, signal);
  if (!earlierPoints.ok) return { ...sample, cut: createErrorSample(query, earlierPoints.problem) };
  if (earlierPoints.value.series.length === 0) return sample;
  return { ...sample, cut: await sampleExpressionWithZeroFill(runQuery, { ...query, query: cut.query }, to, signal) };
};

const sampleExpressionWithZeroFill = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  const sample = await evaluateExpressionOnce(runQuery, query, to, signal);
  if (sample.kind !== 'no-data' || sample.why !== 'empty') return sample;
  const zeroFilled = zeroFillErrorSeries(query.query);
  if (zeroFilled === null) return (await sampleZeroSuccessRatio(runQuery, query, to, signal)) ?? sample;
  const [filledSample, ...failures] = await Promise.all([
    evaluateExpressionOnce(runQuery, { ...query, query: zeroFilled.query }, to, signal),
    ...zeroFilled.selectors.map((selector) => runQuery(selector, to, signal)),
  ]);
  // A new failure series has no rate yet, but still means that requests failed. Zero is assumed only if no such series
  // exists.
  const hasNoFailureSeries = failures.every((response) => response.ok && response.value.series.length === 0);
  if (filledSample.kind === 'no-data' && filledSample.why === 'several') return filledSample;
  if (filledSample.kind !== 'value' || !hasNoFailureSeries) return sample;
  const assumed = `there are requests but no series for ${zeroFilled.displaySelectors.join(' and ')}, which counts as zero failures`;
  return { ...filledSample, assumed };
};

/**
 * Recognises a success ratio such as `r{code!~"5.."}` divided by `r`. Returns the numerator's selector, and a variant
 * that matches every code, `r{code!=""}`. Returns null if the query has another shape.
 */
const parseSuccessRatioQuery = (
  query: string,
): { readonly part: string; readonly all: string; readonly shown: string } | null => {
  const selectors = listQuerySelectors(query);
  const [part, total] = selectors.map(({ text }) => compileSelector(text));
  const text = selectors[0]?.text ?? '';
  if (selectors.length !== 2 || !part?.ok || !total?.ok || part.value.metric !== total.value.metric) return null;
  const successMatchers = part.value.matchers.filter(
    ({ label, operator, value }) =>
      !total.value.matchers.some(
        (matcher) => matcher.label === label && matcher.operator === operator && matcher.value === value,
      ),
  );
  if (successMatchers.length === 0 || successMatchers.some(({ label }) => FIXED_VALUE_LABELS.includes(label)))
    return null;
  return {
    part: text,
    all: successMatchers.reduce(
      (selectorText, { text, label }) => selectorText.replace(text, () => `${label}!=""`),
      text,
    ),
    shown: `${part.value.metric ?? ''}{${successMatchers.map(({ text }) => text).join(', ')}}`,
  };
};

/**
 * Returns 0 for a success ratio whose numerator has no series. A version that fails every request has no success
 * series, and would otherwise keep its traffic until `no-data-timeout`. The query counts as a ratio if matching every
 * status code gives 1 or 100. Returns null if this does not apply.
 */
export const sampleZeroSuccessRatio = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms | null,
  signal: AbortSignal,
): Promise<Sample | null> => {
  const ratio = query.failsAtZero === true ? parseSuccessRatioQuery(query.query) : null;
  if (ratio === null) return null;
  const [totalSample, successes] = await Promise.all([
    evaluateExpressionOnce(
      runQuery,
      { ...query, query: query.query.replaceAll(ratio.part, () => ratio.all) },
      to,
      signal,
    ),
    runQuery(ratio.part, to, signal),
  ]);
  const hasNoSuccessSeries = successes.ok && successes.value.series.length === 0;
  if (
    !hasNoSuccessSeries ||
    totalSample.kind !== 'value' ||
    ![1, 100].some((fullRatio) => Math.abs(totalSample.value - fullRatio) < 1e-6)
  )
    return null;
  const assumed = `there are requests but no series for ${ratio.shown}, which counts as zero successes`;
  return { ...totalSample, value: 0, assumed };
};

const evaluateExpressionOnce = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms | null,
  signal: AbortSignal,
): Promise<Sample> => {
  const { metric, arm } = query;
  const response = await runQuery(query.query, to, signal);
  if (!response.ok) return createErrorSample(query, response.problem);
  if (response.value.type === 'matrix') return createInvalidMetricSample(query, RANGE_VECTOR_MESSAGE);
  const [firstResult, ...others] = deduplicateReplicaSeries(response.value.series, query.replicaLabels);
  if (others.length > 0) return createNoDataSample(query, 'several');
  const point = firstResult?.points[0];
  if (point === undefined) return createNoDataSample(query, 'empty');
  const [at, value] = point;
  return Number.isFinite(value) ? { metric, arm, kind: 'value', value, at } : createNoDataSample(query, 'nan');
};

/**
 * Matches the names of metrics that count events: histogram and summary observations, and `_total` counters without a
 * unit such as seconds or bytes. See https://prometheus.io/docs/practices/naming/
 */
const EVENT_COUNTER_NAME =
  /_(?:bucket|count)$|(?<!_(?:seconds|bytes|joules|volts|amperes|meters|grams|celsius|ratio))_total$/;

/**
 * Fetches the raw points of the event counters that an expression reads, without evaluating it. With `points`, every
 * metric in the expression is fetched.
 */
export const sampleExpressionCounters = async (
  runQuery: RunQuery,
  { metric, arm, query, replicaLabels, points, targets = [] }: BoundQuery & { readonly kind: 'measured' },
  { from, to, signal }: { readonly from: Ms; readonly to: Ms; readonly signal: AbortSignal },
): Promise<Sample> => {
  const shouldRead = ({ metric }: SelectorText): boolean =>
    metric !== null && (points === true || EVENT_COUNTER_NAME.test(metric));
  const counters = listQuerySelectors(query).filter(shouldRead);
  const range = `${Math.max(1_000, Math.round(to - from))}ms`;
  const responses = await Promise.all(counters.map(({ text }) => runQuery(buildRangeQuery(text, range), to, signal)));
  // A failed query could hide requests, so the whole sample counts as no data.
  if (responses.length === 0 || responses.some((response) => !response.ok))
    return createNoDataSample({ metric, arm }, 'empty');
  const requests = responses.flatMap((response) =>
    response.ok ? toCounterSeries(response.value.series, replicaLabels) : [],
  );
  // A query for errors has no series for a version that never failed, so the version's other selectors are tried
  // instead.
  const fallbackTargets =
    requests.length > 0 ? [] : targets.filter((target) => listQuerySelectors(target).some(shouldRead));
  const fallbackSeries =
    (await fetchFirstNonEmptyResult(
      runQuery,
      fallbackTargets.map((selector) => buildRangeQuery(selector, range)),
      to,
      signal,
    )) ?? [];
  return {
    metric,
    arm,
    kind: 'counters',
    requests: [...requests, ...toCounterSeries(fallbackSeries, replicaLabels)],
    failures: [],
  };
};

/** Runs the queries in order, and returns the first non-empty result. Returns null if a query fails. */
export const fetchFirstNonEmptyResult = async (
  runQuery: RunQuery,
  queries: readonly string[],
  at: Ms | null,
  signal: AbortSignal,
): Promise<readonly LabelledSeries[] | null> => {
  for (const query of queries) {
    const response = await runQuery(query, at, signal);
    if (!response.ok) return null;
    if (response.value.series.length > 0) return response.value.series;
  }
  return [];
};

/** True if none of these selectors has the two samples that a rate needs. */
const areTargetsUnscraped = async (
  runQuery: RunQuery,
  targets: readonly string[],
  at: Ms,
  signal: AbortSignal,
): Promise<boolean> => {
  const queries = targets.map((selector) => `count(count_over_time(${selector}[5m]) > 1)`);
  return queries.length > 0 && (await fetchFirstNonEmptyResult(runQuery, queries, at, signal))?.length === 0;
};

type Labels = LabelledSeries['labels'];
type Points = LabelledSeries['points'];

/**
 * Parses a histogram bucket's `le` label, which is Infinity for the bucket of all requests. Returns null if the series
 * is not a classic histogram bucket.
 */
export const parseBucketUpperBound = (labels: Labels): number | null => {
  const bound = parsePrometheusNumber(labels['le'] ?? '');
  return Number.isNaN(bound) || bound === Number.NEGATIVE_INFINITY ? null : bound;
};

/** Merges series that differ only in `replicaLabels`, or that are chunks of the same series. */
const toCounterSeries = (
  rawSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
  isNamed = false,
): readonly Series[] => {
  const validSeries = dropInvalidCounterPoints(rawSeries);
  const getSeriesId = createSeriesIdFunction(validSeries, replicaLabels, isNamed);
  return groupSeriesByKey(validSeries, ({ labels }) => getSeriesId(labels)).map(([first, ...rest]) => ({
    id: getSeriesId(first.labels),
    pod: first.labels['pod'] ?? null,
    points: mergeReplicaPoints([first, ...rest]),
  }));
};

/** Merges the replicas and chunks of each histogram bucket. Series without a valid `le` label are dropped. */
export const toHistogramBucketSeries = (
  rawSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly BucketSeries[] => {
  const validSeries = dropInvalidCounterPoints(rawSeries);
  const getSeriesId = createSeriesIdFunction(validSeries, [...replicaLabels, 'le']);
  return groupSeriesByKey(validSeries, ({ labels }) =>
    JSON.stringify([getSeriesId(labels), String(parseBucketUpperBound(labels))]),
  ).flatMap(([first, ...rest]) => {
    const bound = parseBucketUpperBound(first.labels);
    const { labels } = first;
    return bound === null
      ? []
      : [{ id: getSeriesId(labels), pod: labels['pod'] ?? null, bound, points: mergeReplicaPoints([first, ...rest]) }];
  });
};

/**
 * Keeps one series from each set that differs only in `replicaLabels`, preferring the first replica that has a finite
 * value.
 */
export const deduplicateReplicaSeries = (
  allSeries: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly LabelledSeries[] => {
  const getSeriesId = createSeriesIdFunction(allSeries, replicaLabels);
  return groupSeriesByKey(allSeries, ({ labels }) => getSeriesId(labels)).map(
    ([first, ...rest]) => [first, ...rest].find(({ points }) => Number.isFinite(points[0]?.[1])) ?? first,
  );
};

const serializeLabels = (labels: Labels, omittedLabels: ReadonlySet<string>): string =>
  JSON.stringify(
    Object.entries(labels)
      .filter(([name]) => !omittedLabels.has(name))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );

/**
 * A series ID is built from its labels. The metric name is included only if `isNamed` is set, or if the selector
 * matches several metrics, whose series would otherwise collide.
 */
const createSeriesIdFunction = (
  allSeries: readonly LabelledSeries[],
  ignoredLabels: readonly string[],
  isNamed = false,
): ((labels: Labels) => string) => {
  const names = new Set(allSeries.map(({ labels }) => labels['__name__']));
  const omittedLabels = new Set(isNamed || names.size > 1 ? ignoredLabels : [...ignoredLabels, '__name__']);
  const idCache = new Map<Labels, string>();
  return (labels) => {
    const id = idCache.get(labels) ?? serializeLabels(labels, omittedLabels);
    idCache.set(labels, id);
    return id;
  };
};

type ReplicaGroup = readonly [LabelledSeries, ...LabelledSeries[]];

const NO_OMITTED_LABELS: ReadonlySet<string> = new Set();

/**
 * Series from different Prometheus replicas are sorted by their labels, so that the same replica comes first on every
 * poll.
 */
const groupSeriesByKey = (
  allSeries: readonly LabelledSeries[],
  getKey: (series: LabelledSeries) => string,
): readonly ReplicaGroup[] => {
  const groups = new Map<string, [LabelledSeries, ...LabelledSeries[]]>();
  for (const series of allSeries) {
    const key = getKey(series);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [series]);
    else group.push(series);
  }
  const compareStrings = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
  return [...groups]
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([, group]) =>
      group.sort((a, b) =>
        compareStrings(serializeLabels(a.labels, NO_OMITTED_LABELS), serializeLabels(b.labels, NO_OMITTED_LABELS)),
      ),
    );
};

/** Merges the points from all Prometheus replicas in time order. On equal timestamps, the first replica wins. */
const mergeReplicaPoints = ([first, ...rest]: ReplicaGroup): Points => {
  if (rest.length === 0) return first.points;
  const byTime = new Map<Ms, number>();
  for (const [at, value] of [first, ...rest].flatMap(({ points }) => points)) {
    if (!byTime.has(at)) byTime.set(at, value);
  }
  return [...byTime].sort(([a], [b]) => a - b);
};

/**
 * Drops points that are negative or not finite, since a counter cannot have such values. A series with no points left
 * is dropped too.
 */
const dropInvalidCounterPoints = (allSeries: readonly LabelledSeries[]): readonly LabelledSeries[] =>
  allSeries.flatMap(({ labels, points }) => {
    const counts = points.filter(([, value]) => Number.isFinite(value) && value >= 0);
    return counts.length === 0 ? [] : [{ labels, points: counts }];
  });
