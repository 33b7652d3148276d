import { type Finding, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import { type Ms, problem } from '../../../base/util/units.ts';
import { createNoDataSample } from '../samples.ts';
import { type ExternalMetricOptions, readExternalMetric } from './external-metrics.ts';
import type { CountHistory, JsonResult, WebRequestOptions } from './json-endpoint.ts';
import { evaluateWebQuery, fetchEndpointJson } from './json-endpoint.ts';
import { buildMissingValueFinding, convertEndpointResultToSample, type SampleResult } from './sample-result.ts';

export type EndpointOptions = WebRequestOptions & ExternalMetricOptions & { readonly clock: Pick<Clock, 'now'> };

/**
 * The time between polls of a web endpoint. Two requests at this interval, one for stable and one for the canary, put
 * no real load on the user's server.
 */
const WEB_POLL_INTERVAL_MS: Ms = 2_000;
/**
 * The minimum age that is assumed for an external metric's value. A metrics adapter may timestamp a value with the
 * query time, although it comes from an earlier scrape.
 */
const MIN_EXTERNAL_METRIC_DELAY_MS: Ms = 15_000;
/**
 * Pre-flight polls a web endpoint's counter this many extra times. That reveals a URL that is load-balanced over
 * several pods, each of which returns only its own count.
 */
const EXTRA_PREFLIGHT_POLLS = 4;

type QueryWithResult = readonly [BoundQuery, SampleResult];
type Poller = (
  queries: readonly BoundQuery[],
  at: Ms,
  counts: CountHistory,
  signal: AbortSignal,
) => Promise<readonly QueryWithResult[]>;

/**
 * Creates the poller for web and external metrics. Each poll sends one request for each URL, however many queries read
 * it.
 */
const createEndpointPoller =
  (options: EndpointOptions): Poller =>
  (queries, at, counts, signal) => {
    const responseByUrl = new Map<string, Promise<JsonResult>>();
    const readQuery = async (query: BoundQuery): Promise<SampleResult> => {
      if (query.kind === 'measured' && (query.readsRawCounters || query.readsScrapeTimes))
        return problem({ kind: 'no-data', why: 'empty', message: 'the underlying request counts are not available' });
      if (query.metricEndpoint?.kind !== 'web') return readExternalMetric(options, query, at, signal);
      const { url } = query.metricEndpoint;
      const pendingResponse = responseByUrl.get(url) ?? fetchEndpointJson(options, url, signal);
      responseByUrl.set(url, pendingResponse);
      const response = await pendingResponse;
      return response.ok ? evaluateWebQuery(query, response.value, at, counts) : response;
    };
    return Promise.all(queries.map(async (query): Promise<QueryWithResult> => [query, await readQuery(query)]));
  };

const checkCountersNeverDecrease = ([query, result]: QueryWithResult, report: ReportFinding): void => {
  const series =
    result.ok && result.value.kind === 'counters' ? [...result.value.requests, ...result.value.failures] : [];
  if (!series.some(({ points }) => points.some(([, value], index) => value < (points[index - 1]?.[1] ?? 0)))) return;
  const advice =
    'Return a cumulative total for all pods of a version. Use `scrape` for per-pod counters, or `query` for a value over a recent window.';
  const message = "The endpoint's counters for stable decreased between two responses.";
  report('counter-decreases', { where: formatMetricLocation(query.metric), message, advice });
};

/** Estimates the delay between a weight change and the first value that can reflect it. */
const estimateMetricDelay = ([query, result]: QueryWithResult, now: Ms): Ms => {
  if (query.metricEndpoint?.kind === 'web') return WEB_POLL_INTERVAL_MS;
  return Math.max(MIN_EXTERNAL_METRIC_DELAY_MS, result.ok && result.value.kind === 'value' ? now - result.value.at : 0);
};

const checkWebAndExternalQueries = async (
  poll: Poller,
  queries: readonly BoundQuery[],
  now: Ms,
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  const counts: CountHistory = new Map();
  const firstResults = await poll(queries, now, counts, signal);
  let lastResults: readonly QueryWithResult[] = firstResults;
  for (let pollNumber = 1; pollNumber <= EXTRA_PREFLIGHT_POLLS; pollNumber += 1) {
    const countedQueries = lastResults
      .filter(([query, result]) => result.ok && query.kind === 'counted')
      .map(([query]) => query);
    lastResults = await poll(countedQueries, now + pollNumber, counts, signal);
  }
  const findings: Finding[] = [];
  for (const [query, result] of firstResults) {
    if (result.ok) continue;
    const finding = buildMissingValueFinding(query, result.problem);
    // An unreachable endpoint is reported once, however many metrics read it.
    const isDuplicate =
      finding.code === 'metrics-unreachable' && findings.some(({ message }) => message === finding.message);
    if (!isDuplicate) findings.push(finding);
  }
  for (const result of lastResults) checkCountersNeverDecrease(result, reportTo(findings));
  return {
    findings,
    scrapeIntervalMs: Math.max(WEB_POLL_INTERVAL_MS, ...firstResults.map((entry) => estimateMetricDelay(entry, now))),
    minPollIntervalMs: WEB_POLL_INTERVAL_MS,
  };
};

/** Creates the provider for web endpoints and the External Metrics API, which have current values but no history. */
export const createEndpointMetricsProvider = (options: EndpointOptions): MetricsProvider => {
  const poll = createEndpointPoller(options);
  const counts: CountHistory = new Map();
  return {
    check: (queries, signal) => checkWebAndExternalQueries(poll, queries, options.clock.now(), signal),
    sample: async (queries, _from, to, signal) => {
      // Counts from before the rollout, when only stable is polled, are not kept. Stable would otherwise have minutes
      // of data that the canary lacks.
      const history = queries.some(({ version }) => version === 'canary') ? counts : new Map();
      return (await poll(queries, to, history, signal)).map((entry) => convertEndpointResultToSample(...entry));
    },
    readHistory: async (queries) =>
      queries.filter(({ kind }) => kind !== 'measured').map((query) => createNoDataSample(query, 'empty')),
  };
};
