import { collectFindings, type Finding, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import { buildRangeQuery, listQuerySelectors } from '../../../base/promql/selectors.ts';
import {
  checkEmptySelector,
  EMPTY_DIAGNOSIS,
  type SelectorDiagnosis,
  toEmptyFailuresSelector,
} from '../rules/empty-selector.ts';
import { checkRecordedRatesUsedAsCounters } from '../rules/gauges.ts';
import { checkThresholdAboveLastBucket } from '../rules/last-bucket.ts';
import { fetchRepresentativeSeries } from './aggregation/size.ts';
import { getCountedSource, listCounterSources } from './counter-source.ts';
import {
  aboutMissingData,
  explainEmptySelector,
  PREFLIGHT_QUERY_RANGE,
  type QueryCheckResult,
  reportQueryError,
} from './findings.ts';
import { isEmptyQueryResult, type RunQuery } from './response.ts';
import { fetchFirstNonEmptyResult } from './sample-expression.ts';
import { estimateScrapeInterval } from './scrape-interval.ts';
import { createPrometheusSeriesIndex } from './series-index.ts';
import { checkExpressionQuery, tryCompileSelector } from './validate-expression.ts';
import { checkLatencyQuery } from './validate-histogram.ts';

// Runs the pre-flight checks of Prometheus queries against stable.

/**
 * The time between Prometheus polls. Each poll reads all raw points in its time range, so polling faster would add
 * load but little information.
 */
const POLL_INTERVAL_MS = 5_000;

/** Runs every query once at the provider's current time. An unreachable provider is reported only once. */
export const checkPrometheusQueries = async (
  selectRunner: (query: BoundQuery) => RunQuery,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  const results = await Promise.all(queries.map((query) => checkPrometheusQuery(selectRunner(query), query, signal)));
  const intervals = results.flatMap(({ rawSeries }) => estimateScrapeInterval(rawSeries) ?? []);
  const bucketFindings = queries.flatMap((query, index) =>
    collectFindings((report) =>
      checkThresholdAboveLastBucket(query, results[index]?.rawSeries ?? [], queries.length === 1, report),
    ),
  );
  return {
    findings: deduplicateFindings([...results.flatMap(({ findings }) => findings), ...bucketFindings]),
    planNotes: results.flatMap(({ planNotes = [] }) => planNotes),
    // If the queries have different scrape intervals, the longest is reported, because every query's window must cover
    // at least four scrapes.
    scrapeIntervalMs: intervals.length === 0 ? null : Math.max(...intervals),
    minPollIntervalMs: POLL_INTERVAL_MS,
  };
};

const checkPrometheusQuery = async (
  runQuery: RunQuery,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<QueryCheckResult & { readonly findings: readonly Finding[] }> => {
  // Queries are checked concurrently, so each has its own list to keep the findings in order.
  const findings: Finding[] = [];
  const result = await checkQueryByKind(runQuery, query, signal, reportTo(findings));
  if (query.kind === 'measured') {
    const fallbackTargets = result.rawSeries.length === 0 ? (query.scrapeTimeSelectors ?? []) : [];
    const targetSeries = await fetchFirstNonEmptyResult(
      runQuery,
      fallbackTargets.map((selector) => buildRangeQuery(selector, PREFLIGHT_QUERY_RANGE)),
      null,
      signal,
    );
    return { ...result, findings, rawSeries: [...result.rawSeries, ...(targetSeries ?? [])] };
  }
  checkRecordedRatesUsedAsCounters(query, reportTo(findings));
  return { ...result, findings };
};

const checkQueryByKind = (
  runQuery: RunQuery,
  query: BoundQuery,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<QueryCheckResult> => {
  switch (query.kind) {
    case 'counted':
      return checkRequestsAndFailuresQuery(runQuery, query, signal, report);
    case 'latency':
      return checkLatencyQuery(runQuery, query, signal, report);
    case 'measured':
      return checkExpressionQuery(runQuery, query, signal, report);
  }
};

const deduplicateFindings = (findings: readonly Finding[]): readonly Finding[] => [
  ...new Map(findings.map((entry) => [JSON.stringify(entry), entry])).values(),
];

/**
 * Runs the pre-flight checks of a metric's `requests` and `failures` selectors. An empty `failures` result is not
 * reported if the selector could match, because stable may not have failed yet.
 */
const checkRequestsAndFailuresQuery = async (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
  report: ReportFinding,
): Promise<QueryCheckResult> => {
  const fetchSeries = (role: 'requests' | 'failures') =>
    fetchRepresentativeSeries(runQuery, query, getCountedSource(query, role), null, signal);
  // `auto` tries dozens of presets without series, whose failures are among their requests and so have none either.
  const pendingFailures = listCounterSources(query, false).length > 1 ? fetchSeries('failures') : null;
  const requests = await fetchSeries('requests');
  const failures = await (pendingFailures ??
    (requests.ok && !isEmptyQueryResult(requests) ? fetchSeries('failures') : requests));
  if (!requests.ok || !failures.ok) {
    for (const response of [requests, failures]) if (!response.ok) reportQueryError(query, response.problem, report);
    return { rawSeries: [] };
  }
  const rawSeries = requests.value.series;
  if (rawSeries.length > 0) {
    const diagnosis = isEmptyQueryResult(failures)
      ? await checkEmptyFailuresSelector(runQuery, query, signal)
      : EMPTY_DIAGNOSIS;
    for (const finding of diagnosis.findings) report(finding.rule, finding);
    return { planNotes: diagnosis.planNotes, rawSeries };
  }
  // A preset only tries a native histogram as its last guess, so there is no typo to explain.
  const selectors =
    getCountedSource(query, 'requests').histogramFunction === undefined ? listQuerySelectors(query.requests) : [];
  const explanations = await Promise.all(
    selectors.map((selector) => explainEmptySelector(runQuery, query, selector, signal)),
  );
  report('query-no-data', aboutMissingData(query, '`requests` has no data for stable.', explanations));
  return { rawSeries: [] };
};

/**
 * Diagnoses why stable has `requests` series but no `failures` series. Reports nothing if stable has simply not failed.
 */
const checkEmptyFailuresSelector = async (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<SelectorDiagnosis> => {
  const [requests, failures] = [
    tryCompileSelector(getCountedSource(query, 'requests').selector),
    tryCompileSelector(getCountedSource(query, 'failures').selector),
  ];
  if (requests === null || failures === null) return EMPTY_DIAGNOSIS;
  // The `linkerd` preset matches on `error`, which no series has before the first failure. That is not a typo.
  if (query.probePaths !== undefined && failures.matchers.at(-1)?.text === 'error!=""') return EMPTY_DIAGNOSIS;
  return checkEmptySelector(
    createPrometheusSeriesIndex(runQuery, signal),
    toEmptyFailuresSelector(query.metric, failures, requests),
  );
};
