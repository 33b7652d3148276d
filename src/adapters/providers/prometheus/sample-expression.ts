// Samples a `query` metric: the value of its PromQL expression, or the counters that the expression reads.

import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { LabelledSeries, SelectorText } from '../../../base/promql/selectors.ts';
import { buildRangeQuery, compileSelector, listQuerySelectors } from '../../../base/promql/selectors.ts';
import { FIXED_VALUE_LABELS } from '../../../base/promql/statuses.ts';
import { zeroFillErrorSeries } from '../../../base/promql/zero-fill.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import { RANGE_VECTOR_MESSAGE, type RunQuery } from './response.ts';
import { deduplicateReplicaSeries, toCounterSeries } from './series.ts';

export type MeasuredQuery = BoundQuery & { readonly kind: 'measured' };

/**
 * Runs a PromQL query as written, and if needed again with shorter ranges that exclude data from before the analysed
 * period. The second query runs only if such earlier data exists, because shortening a range also changes the rate that
 * Prometheus computes.
 */
export const sampleFullAndShortenedRange = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  const { shortenedQuery } = query;
  if (
    query.needsScrapedTarget === true &&
    (await areTargetsUnscraped(runQuery, query.scrapeTimeSelectors ?? [], to, signal))
  )
    return createNoDataSample(query, 'empty');
  const sample = await sampleExpressionWithZeroFill(runQuery, query, to, signal);
  if (shortenedQuery === undefined || sample.kind !== 'value') return sample;
  const counts = shortenedQuery.cutOffSelectors.map((range) => `count(count_over_time(${range}))`);
  const earlierPoints = await runQuery(counts.join(' or '), shortenedQuery.periodStart, signal);
  if (!earlierPoints.ok) return { ...sample, shortenedRangeSample: createErrorSample(query, earlierPoints.problem) };
  if (earlierPoints.value.series.length === 0) return sample;
  return {
    ...sample,
    shortenedRangeSample: await sampleExpressionWithZeroFill(
      runQuery,
      { ...query, query: shortenedQuery.query },
      to,
      signal,
    ),
  };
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
  // Zero failures are assumed only if no failure series exists at all. A series with a single sample has no rate yet,
  // but still means that requests failed.
  const hasNoFailureSeries = failures.every((response) => response.ok && response.value.series.length === 0);
  if (filledSample.kind === 'no-data' && filledSample.why === 'several') return filledSample;
  if (filledSample.kind !== 'value' || !hasNoFailureSeries) return sample;
  const assumption = `there are requests but no series for ${zeroFilled.displaySelectors.join(' and ')}, which counts as zero failures`;
  return { ...filledSample, assumption };
};

/**
 * Recognises a success ratio such as `r{code!~"5.."}` divided by `r`. Returns the numerator's selector, and a variant
 * that matches every code, `r{code!=""}`. Returns null if the query has another shape.
 */
const parseSuccessRatioQuery = (
  query: string,
): { readonly successSelector: string; readonly allCodesSelector: string; readonly displaySelector: string } | null => {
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
  let allCodesSelector = text;
  for (const matcher of successMatchers)
    allCodesSelector = allCodesSelector.replace(matcher.text, () => `${matcher.label}!=""`);
  return {
    successSelector: text,
    allCodesSelector,
    displaySelector: `${part.value.metric ?? ''}{${successMatchers.map(({ text }) => text).join(', ')}}`,
  };
};

/**
 * Returns a sample of 0 for a success-ratio query whose numerator has no series, and null for any other query. A canary
 * that fails every request has no success series, and would otherwise keep its traffic until `no-data-timeout`.
 *
 * To confirm that the query is a ratio, it is run with a numerator that matches every status code. The result must be 1
 * or 100.
 */
export const sampleZeroSuccessRatio = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms | null,
  signal: AbortSignal,
): Promise<Sample | null> => {
  const ratio = query.hasPositiveMin === true ? parseSuccessRatioQuery(query.query) : null;
  if (ratio === null) return null;
  const [totalSample, successes] = await Promise.all([
    evaluateExpressionOnce(
      runQuery,
      { ...query, query: query.query.replaceAll(ratio.successSelector, () => ratio.allCodesSelector) },
      to,
      signal,
    ),
    runQuery(ratio.successSelector, to, signal),
  ]);
  const hasNoSuccessSeries = successes.ok && successes.value.series.length === 0;
  if (
    !hasNoSuccessSeries ||
    totalSample.kind !== 'value' ||
    ![1, 100].some((fullRatio) => Math.abs(totalSample.value - fullRatio) < 1e-6)
  )
    return null;
  const assumption = `there are requests but no series for ${ratio.displaySelector}, which counts as zero successes`;
  return { ...totalSample, value: 0, assumption };
};

const evaluateExpressionOnce = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  to: Ms | null,
  signal: AbortSignal,
): Promise<Sample> => {
  const { metric, version } = query;
  const response = await runQuery(query.query, to, signal);
  if (!response.ok) return createErrorSample(query, response.problem);
  if (response.value.type === 'matrix') return createInvalidMetricSample(query, RANGE_VECTOR_MESSAGE);
  const [firstResult, ...others] = deduplicateReplicaSeries(response.value.series, query.replicaLabels);
  if (others.length > 0) return createNoDataSample(query, 'several');
  const point = firstResult?.points[0];
  if (point === undefined) return createNoDataSample(query, 'empty');
  const [at, value] = point;
  return Number.isFinite(value) ? { metric, version, kind: 'value', value, at } : createNoDataSample(query, 'nan');
};

/**
 * Matches the names of metrics that count events: histogram and summary observations, and `_total` counters without a
 * unit such as seconds or bytes. See https://prometheus.io/docs/practices/naming/
 */
const EVENT_COUNTER_NAME =
  /_(?:bucket|count)$|(?<!_(?:seconds|bytes|joules|volts|amperes|meters|grams|celsius|ratio))_total$/;

/**
 * Fetches the raw points of the event counters that a PromQL expression reads, without evaluating the expression. If
 * the query's `readsScrapeTimes` flag is set, every metric in the expression is fetched, not only the counters.
 */
export const sampleExpressionCounters = async (
  runQuery: RunQuery,
  {
    metric,
    version,
    query,
    replicaLabels,
    readsScrapeTimes,
    scrapeTimeSelectors = [],
  }: BoundQuery & { readonly kind: 'measured' },
  { from, to, signal }: { readonly from: Ms; readonly to: Ms; readonly signal: AbortSignal },
): Promise<Sample> => {
  const shouldRead = ({ metric }: SelectorText): boolean =>
    metric !== null && (readsScrapeTimes === true || EVENT_COUNTER_NAME.test(metric));
  const counters = listQuerySelectors(query).filter(shouldRead);
  const range = `${Math.max(1_000, Math.round(to - from))}ms`;
  const responses = await Promise.all(counters.map(({ text }) => runQuery(buildRangeQuery(text, range), to, signal)));
  // If any Prometheus query fails, the whole sample counts as no data, because the remaining counters could understate
  // the requests.
  if (responses.length === 0 || !responses.every((response) => response.ok))
    return createNoDataSample({ metric, version }, 'empty');
  const requests = responses.flatMap(({ value }) => toCounterSeries(value.series, replicaLabels));
  // A query that selects only errors has no series for pods that never failed. Broader selectors for the same pods
  // (`scrapeTimeSelectors`) are then tried instead.
  const fallbackTargets =
    requests.length > 0 ? [] : scrapeTimeSelectors.filter((target) => listQuerySelectors(target).some(shouldRead));
  const fallbackSeries =
    (await fetchFirstNonEmptyResult(
      runQuery,
      fallbackTargets.map((selector) => buildRangeQuery(selector, range)),
      to,
      signal,
    )) ?? [];
  return {
    metric,
    version,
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

/**
 * True if Prometheus has fewer than two samples from the last 5 minutes for every one of these selectors. A rate needs
 * two.
 */
const areTargetsUnscraped = async (
  runQuery: RunQuery,
  targets: readonly string[],
  at: Ms,
  signal: AbortSignal,
): Promise<boolean> => {
  const queries = targets.map((selector) => `count(count_over_time(${selector}[5m]) > 1)`);
  return queries.length > 0 && (await fetchFirstNonEmptyResult(runQuery, queries, at, signal))?.length === 0;
};
