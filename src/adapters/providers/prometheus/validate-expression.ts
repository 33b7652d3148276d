// Runs the pre-flight checks of a `query` metric, whose PromQL expression must return one value for stable.

import type { FindingDetails, ReportFinding } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import { formatQueryValue } from '../../../base/model/query-value.ts';
import { findShortestRange } from '../../../base/promql/ranges.ts';
import {
  buildRangeQuery,
  type CompiledSelector,
  compileSelector,
  type LabelledSeries,
  listQuerySelectors,
  listScalarArguments,
  type SelectorText,
} from '../../../base/promql/selectors.ts';
import { selectsServerErrors } from '../../../base/promql/statuses.ts';
import { toleratesEmptySelector, zeroFillErrorSeries } from '../../../base/promql/zero-fill.ts';
import {
  checkEmptySelector,
  EMPTY_DIAGNOSIS,
  isErrorFinding,
  mergeSelectorDiagnoses,
  type SelectorDiagnosis,
} from '../rules/empty-selector.ts';
import { checkMatcherExcludesFailures, checkMatcherExcludesSuccesses } from '../rules/ineffective-matcher.ts';
import { formatMetricCodeSpan } from '../rules/message-format.ts';
import { suggestQueryAggregation } from '../rules/several-series.ts';
import type { QueryCheckResult } from './findings.ts';
import { aboutMissingData, explainEmptySelector, PREFLIGHT_QUERY_RANGE, reportQueryError } from './findings.ts';
import { isEmptyQueryResult, type PrometheusQueryResult, RANGE_VECTOR_MESSAGE, type RunQuery } from './response.ts';
import { type MeasuredQuery, sampleZeroSuccessRatio } from './sample-expression.ts';
import { estimateScrapeInterval } from './scrape-interval.ts';
import { deduplicateReplicaSeries } from './series.ts';
import { createPrometheusSeriesIndex } from './series-index.ts';

export const checkExpressionQuery = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<QueryCheckResult> => {
  const selectors = listQuerySelectors(query.query);
  const [response, ...rawResults] = await Promise.all([
    runQueryWithZeroFill(runQuery, query.query, signal),
    ...selectors.map((selector) => runQuery(buildRangeQuery(selector.text, PREFLIGHT_QUERY_RANGE), null, signal)),
  ]);
  if (!response.ok) {
    reportQueryError(query, response.problem, report);
    return { rawSeries: [] };
  }
  const { type } = response.value;
  if (type === 'matrix') {
    reportQueryError(query, { code: 'metric-invalid', message: RANGE_VECTOR_MESSAGE, retryAfterMs: null }, report);
    return { rawSeries: [] };
  }
  const seriesBySelector = rawResults.map((rawResult) => (rawResult.ok ? rawResult.value.series : []));
  const rawSeries = seriesBySelector.flat();
  const series = deduplicateReplicaSeries(response.value.series, query.replicaLabels);
  if (series.length > 1) {
    reportSeveralSeries(query, series, report);
    return { rawSeries };
  }

  const value = series[0]?.points[0]?.[1];
  const emptySelectors = selectors.filter((_, index) => isEmptyQueryResult(rawResults[index]));
  if (value === undefined) {
    await explainMissingQueryValue(runQuery, query, emptySelectors, rawSeries, signal, report);
    return { rawSeries };
  }

  const hiddenDiagnosis =
    emptySelectors.length === 0
      ? EMPTY_DIAGNOSIS
      : await checkEmptySelectorsMaskedByQuery(runQuery, query, emptySelectors, signal);
  if (Number.isFinite(value)) {
    checkStableWithinThreshold(query, value, report);
    checkMaxIncreaseHasBaseline(query, value, report);
  } else {
    await explainNanValue(runQuery, query, value, signal, report);
  }
  const selectorResults = selectors.map((selector, index) => ({
    selector,
    matchedSeries: seriesBySelector[index] ?? [],
  }));
  for (const finding of hiddenDiagnosis.findings) report(finding.rule, finding);
  checkFailureOnlySelectors(query, selectorResults, report);

  const where = formatMetricLocation(query.metric);
  const isAboveMax = value > (query.thresholds?.max ?? value);
  for (const { selector, matchedSeries } of selectorResults) {
    checkMatcherExcludesFailures(where, selector.text, matchedSeries, report);
    if (isAboveMax) checkMatcherExcludesSuccesses(where, selector.text, matchedSeries, report);
  }
  return { planNotes: hiddenDiagnosis.planNotes, rawSeries };
};

/** Reports a PromQL expression that returns no value for stable, naming the most likely cause. */
const explainMissingQueryValue = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  emptySelectors: readonly SelectorText[],
  rawSeries: readonly LabelledSeries[],
  signal: AbortSignal,
  report: ReportFinding,
): Promise<void> => {
  const message = 'The query has no data for stable.';
  if (emptySelectors.length > 0) {
    const explanations = await Promise.all(
      emptySelectors.map((selector) => explainEmptySelector(runQuery, query, selector, signal)),
    );
    const details = aboutMissingData(query, message, explanations);
    report('query-no-data', await explainMissingSuccessSeries(runQuery, query, details, signal));
    return;
  }
  const where = formatMetricLocation(query.metric);
  const interval = estimateScrapeInterval(rawSeries);
  const range = findShortestRange(query.query);
  if (rawSeries.length > 0 && rawSeries.every(({ points }) => points.length < 2)) {
    // `rate` and similar functions return nothing for a series with only one sample.
    report('query-too-few-samples', {
      where,
      message: `${message} Prometheus has scraped each stable pod only once, and a rate needs two samples.`,
      advice: 'Retry after a few scrape intervals.',
      expectedRecovery: 'soon',
    });
  } else if (interval !== null && range !== null && range.ms < 2 * interval) {
    // A rate needs two samples, so a range shorter than two scrape intervals cannot reliably return data.
    report('query-range-too-short', {
      where,
      message: `${message} Its range [${range.text}] is too short: the pods are scraped every ${interval / 1000}s, and a rate needs two samples.`,
      advice: 'Use [{{window}}], which covers at least four scrapes.',
    });
  } else {
    report('query-empty-result', {
      where,
      message: `${message} Its metrics have series, but the expression filters all of them out.`,
      advice: 'Check that both sides of each operator have the same labels. Comparison operators also drop series.',
    });
  }
};

/**
 * Extends the no-data finding for a success ratio that has no success series. Either stable fails every request, or the
 * selector has a wrong status code. The data looks the same in both cases, so the message names both.
 */
const explainMissingSuccessSeries = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  details: FindingDetails,
  signal: AbortSignal,
): Promise<FindingDetails> => {
  if ((query.thresholds?.min ?? 0) <= 0) return details;
  if ((await sampleZeroSuccessRatio(runQuery, { ...query, hasPositiveMin: true }, null, signal)) === null)
    return details;
  return {
    ...details,
    message: `${details.message} Either stable fails every request, or the selector does not match its successful requests.`,
    advice: [details.advice, 'A version with no successful requests is rolled back.'].filter(Boolean).join(' '),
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

const reportSeveralSeries = (query: MeasuredQuery, series: readonly LabelledSeries[], report: ReportFinding): void =>
  report('query-several-series', {
    where: formatMetricLocation(query.metric),
    message: `The query returns ${series.length} series for stable instead of one.`,
    advice: `${suggestQueryAggregation(query.query)}. They differ in: ${listDifferingLabels(series).join(', ') || 'timestamps only'}.`,
  });

/** Lists at most ten label names, so that untrusted labels cannot flood a report. */
const listDifferingLabels = (series: readonly LabelledSeries[]): readonly string[] => {
  const names = [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))];
  return names.filter((name) => new Set(series.map(({ labels }) => labels[name])).size > 1).slice(0, 10);
};

/**
 * Reports that stable already violates a query's threshold. This does not reject the release, because the new version
 * may be the fix.
 */
const checkStableWithinThreshold = (query: MeasuredQuery, value: number, report: ReportFinding): void => {
  const { min = null, max = null } = query.thresholds ?? {};
  const format = (number: number): string => formatQueryValue({ unit: null, ...query.thresholds }, number);
  const maxViolation = max !== null && value > max ? `above ${format(max)}` : null;
  const violation = min !== null && value < min ? `below ${format(min)}` : maxViolation;
  if (violation === null) return;
  report('query-stable-beyond-threshold', {
    where: formatMetricLocation(query.metric),
    message: `Stable already violates the threshold of ${formatMetricLocation(query.metric)}: ${format(value)} is ${violation}. A canary that behaves the same will be rolled back.`,
    advice: "Check the threshold, and that it uses the query's unit.",
  });
};

/**
 * Reports a `max-increase` without `max` if stable's value is 0. A relative increase over 0 cannot be computed, so a
 * failing canary would keep its traffic until `no-data-timeout`.
 */
const checkMaxIncreaseHasBaseline = (query: MeasuredQuery, value: number, report: ReportFinding): void => {
  const { max = null, maxIncrease = null } = query.thresholds ?? {};
  if (value !== 0 || max !== null || maxIncrease === null) return;
  report('query-stable-zero', {
    where: formatMetricLocation(query.metric),
    message:
      "Stable's value is 0, so `max-increase` has no baseline. A canary above 0 keeps its weight until `no-data-timeout`, however bad it is.",
    advice:
      'Add `max`, which applies immediately. For failures, use `requests` and `failures`, which need no threshold.',
  });
};

/**
 * Reports a value that is not finite. A `scalar()` call whose argument returns several series is NaN regardless of
 * traffic: https://prometheus.io/docs/prometheus/latest/querying/functions/#scalar
 */
const explainNanValue = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  value: number,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<void> => {
  const responses = await Promise.all(
    listScalarArguments(query.query).map((argument) => runQuery(argument, null, signal)),
  );
  const maxSeriesCount = Math.max(...responses.map((response) => (response.ok ? response.value.series.length : 0)));
  if (maxSeriesCount < 2) {
    report('query-nan', {
      where: formatMetricLocation(query.metric),
      message: `The query currently returns ${value} for stable, which counts as no data.`,
      advice: 'A ratio or quantile has no value without traffic. Make sure that there is traffic during the rollout.',
    });
    return;
  }
  report('query-several-series', {
    where: formatMetricLocation(query.metric),
    message: `The query returns NaN for stable, because \`scalar\` gets ${maxSeriesCount} series and needs exactly one.`,
    advice: 'Aggregate them first: scalar(sum(…)).',
  });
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
const checkEmptySelectorsMaskedByQuery = async (
  runQuery: RunQuery,
  query: MeasuredQuery,
  emptySelectors: readonly SelectorText[],
  signal: AbortSignal,
): Promise<SelectorDiagnosis> => {
  const texts = emptySelectors.map(({ text }) => text);
  const otherSelectors = listQuerySelectors(query.query)
    .filter(({ text }) => !texts.includes(text))
    .map(({ text }) => tryCompileSelector(text))
    .filter((selector) => selector !== null);
  const seriesIndex = createPrometheusSeriesIndex(runQuery, signal);
  const diagnoses = texts.map(async (text) => {
    const selector = toleratesEmptySelector(query.query, text, () => false) ? null : tryCompileSelector(text);
    if (selector === null || ALERT_METRIC_NAMES.includes(selector.metric)) return EMPTY_DIAGNOSIS;
    const subject = `${formatMetricCodeSpan(`${selector.metric}{…}`)} in the query`;
    return checkEmptySelector(seriesIndex, {
      metric: query.metric,
      selectorName: subject,
      consequence: 'the query is evaluated without it',
      selector,
      otherSelectors,
    });
  });
  const results = await Promise.all(diagnoses);
  const canMatch = ({ text }: SelectorText): boolean =>
    results[texts.indexOf(text)]?.findings.some(isErrorFinding) !== true;
  const isFallback = (part: string): boolean =>
    !MULTIPLIED_BY_ZERO.test(part) && listQuerySelectors(part).some(canMatch);
  return mergeSelectorDiagnoses(
    results.filter((_, index) => !toleratesEmptySelector(query.query, texts[index] ?? '', isFallback)),
  );
};

/** Matches a term such as `0 * sum(…)`, which only fills in zero for missing series, as `vector(0)` does. */
const MULTIPLIED_BY_ZERO = /^[(\s]*0\s*\*|\*\s*0[)\s]*$/;

/**
 * Reports a query that returns a value only after a request has failed. Its selector for failures has no fallback such
 * as `or vector(0)`, and none can be added automatically. A canary that never fails would return no value, and be
 * rolled back for missing data.
 *
 * A selector is exempt if stable has a series with the value 0, because the canary then also exports it from the start.
 */
const checkFailureOnlySelectors = (
  query: MeasuredQuery,
  series: readonly { readonly selector: SelectorText; readonly matchedSeries: readonly LabelledSeries[] }[],
  report: ReportFinding,
): void => {
  const zeroFilledSelectors = zeroFillErrorSeries(query.query)?.selectors ?? [];
  const failureOnlySelectors = series.filter(
    ({ selector, matchedSeries }) =>
      matchedSeries.length > 0 &&
      !zeroFilledSelectors.includes(selector.text) &&
      matchedSeries.every(({ points }) => (points.at(-1)?.[1] ?? 0) > 0) &&
      tryCompileSelector(selector.text)?.matchers.some(selectsServerErrors) === true &&
      !toleratesEmptySelector(query.query, selector.text, () => true),
  );
  for (const { selector } of failureOnlySelectors)
    report('query-failures-only', {
      where: formatMetricLocation(query.metric),
      message: `${formatMetricCodeSpan(`${selector.metric}{…}`)} in the query selects only failures. A canary with no failures returns no data, which never counts as a pass.`,
      advice: 'Default it to zero: `(… or vector(0))`.',
    });
};

export const tryCompileSelector = (text: string): CompiledSelector | null => {
  const selector = compileSelector(text);
  return selector.ok ? selector.value : null;
};
