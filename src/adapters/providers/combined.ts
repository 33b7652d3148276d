import { type Finding, reportTo } from '../../base/findings/finding.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { BoundQuery, Sample } from '../../base/model/sample.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import type { Ms } from '../../base/util/units.ts';
import type { MetricDiscovery } from './scrape/check.ts';
import { buildNeedsPrometheusFinding, isCounterQuery, type PodSource } from './scrape/index.ts';
import { SCRAPE_ROUND_INTERVAL_MS } from './scrape/rounds.ts';

// Combines direct pod scrapes and Prometheus into one metrics provider.

/** The metrics provider that was chosen for each metric name. */
type ProviderByMetric = Map<string, MetricsProvider>;

/**
 * Combines pod scrapers and Prometheus into one metrics provider. Each counter comes from the app's pods if they expose
 * it, otherwise from the router's pods, otherwise from Prometheus. PromQL expressions and history always come from
 * Prometheus.
 *
 * The choice is made in pre-flight, or at the first sample of a resumed rollout. It is final, because points from two
 * providers cannot be mixed.
 */
export const combineMetricsProviders = (
  pods: readonly PodSource[],
  prometheus: MetricsProvider | null,
  clock: Pick<Clock, 'now'>,
): MetricsProvider => {
  const throttled = prometheus === null ? null : throttleCounterQueries(prometheus, clock);
  const providers: readonly MetricsProvider[] = throttled === null ? pods : [...pods, throttled];
  const providerByMetric: ProviderByMetric = new Map();
  return {
    check: (queries, signal) => checkQueriesAndAssignProviders(pods, throttled, providerByMetric, queries, signal),
    sample: async (queries, from, to, signal) => {
      const runQueries = (source: MetricsProvider, batch: readonly BoundQuery[]) =>
        source.sample(batch, from, to, signal);
      const sampleByQuery = await chooseProvidersBySampling(
        providers,
        providerByMetric,
        queries.filter((query) => isCounterQuery(query) && !providerByMetric.has(query.metric)),
        runQueries,
      );
      const remainingQueries = queries.filter((query) => !sampleByQuery.has(query));
      const getProvider = (query: BoundQuery): MetricsProvider | undefined =>
        isCounterQuery(query) ? providerByMetric.get(query.metric) : (throttled ?? pods[0]);
      await Promise.all(
        providers.map(async (source) => {
          const providerQueries = remainingQueries.filter((query) => getProvider(query) === source);
          const samples = providerQueries.length === 0 ? [] : await runQueries(source, providerQueries);
          for (const [index, query] of providerQueries.entries()) sampleByQuery.set(query, samples[index]);
        }),
      );
      return queries.flatMap((query) => sampleByQuery.get(query) ?? []);
    },
    readHistory: async (queries, from, to, signal) =>
      (await (throttled ?? pods[0])?.readHistory(queries, from, to, signal)) ?? [],
  };
};

type RunQuery = (source: MetricsProvider, queries: readonly BoundQuery[]) => Promise<readonly Sample[]>;

const hasCounterData = (sample: Sample | undefined): boolean =>
  sample?.kind === 'counters' || sample?.kind === 'buckets';

/**
 * Queries the providers in order, and assigns each metric to the first provider that has data for stable. If none has,
 * the metric stays unassigned and the first provider's sample is returned.
 */
const chooseProvidersBySampling = async (
  providers: readonly MetricsProvider[],
  providerByMetric: ProviderByMetric,
  undecidedQueries: readonly BoundQuery[],
  runQueries: RunQuery,
): Promise<Map<BoundQuery, Sample | undefined>> => {
  const sampleByQuery = new Map<BoundQuery, Sample | undefined>();
  for (const source of providers) {
    const batch = undecidedQueries.filter(({ metric }) => !providerByMetric.has(metric));
    const samples = batch.length === 0 ? [] : await runQueries(source, batch);
    const batchResults = batch.map((query, index) => ({ query, sample: samples[index] }));
    for (const [name, results] of Map.groupBy(batchResults, ({ query }) => query.metric)) {
      // A metric is assigned to the provider that has data for stable. The canary's data is used for that choice only
      // if there is no query for stable.
      const stableResults = results.filter(({ query }) => query.version === 'stable');
      const hasMetric = (stableResults.length === 0 ? results : stableResults).some(({ sample }) =>
        hasCounterData(sample),
      );
      if (hasMetric) providerByMetric.set(name, source);
      for (const { query, sample } of results)
        if (hasMetric || !sampleByQuery.has(query)) sampleByQuery.set(query, sample);
    }
  }
  return sampleByQuery;
};

interface PodDiscoveryResult {
  readonly findings: readonly Finding[];
  readonly planNotes: readonly Finding[];
  /** The queries that cannot be answered by scraping pods directly. */
  readonly unscrapableQueries: readonly BoundQuery[];
  /** The findings that explain why a metric cannot be scraped directly from pods, by metric name. */
  readonly findingsByMissingMetric: ReadonlyMap<string, readonly Finding[]>;
  /**
   * The pod scraper to fall back on for each metric that the pods expose, but with an error finding. It is used if no
   * other provider has the metric, and the user must then accept the error in `allow`.
   */
  readonly fallbackByMetric: ReadonlyMap<string, FallbackPodSource>;
  readonly intervalMs: Ms | null;
}

interface FallbackPodSource {
  readonly source: PodSource;
  readonly intervalMs: Ms;
}

/**
 * Assigns each counter to the first pod scraper that exposes it. The remaining counters and all PromQL expressions are
 * checked against Prometheus.
 */
const checkQueriesAndAssignProviders = async (
  pods: readonly PodSource[],
  prometheus: MetricsProvider | null,
  providerByMetric: ProviderByMetric,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  // Forget the providers chosen earlier for these metrics. A metrics preset tries several queries under one metric
  // name, and each query needs its own choice.
  for (const { metric } of queries) providerByMetric.delete(metric);
  const podDiscovery = await discoverMetricsOnPods(pods, providerByMetric, queries, signal);
  const { unscrapableQueries, findingsByMissingMetric, fallbackByMetric } = podDiscovery;
  const prometheusCheck =
    prometheus === null || unscrapableQueries.length === 0 ? null : await prometheus.check(unscrapableQueries, signal);
  const failedQueries =
    prometheusCheck === null
      ? unscrapableQueries
      : unscrapableQueries.filter(({ metric }) => hasErrorForMetric(prometheusCheck, metric));
  const prometheusQueries = unscrapableQueries.filter(
    (query) => isCounterQuery(query) && !failedQueries.includes(query),
  );
  if (prometheus !== null) {
    for (const { metric } of prometheusQueries) providerByMetric.set(metric, prometheus);
  }
  const acceptedFallbacks = [...fallbackByMetric].filter(([name]) =>
    failedQueries.some(({ metric }) => metric === name),
  );
  for (const [name, { source }] of acceptedFallbacks) providerByMetric.set(name, source);
  const intervalMs = findLongestInterval([
    podDiscovery.intervalMs,
    ...acceptedFallbacks.map(([, fallback]) => fallback.intervalMs),
  ]);
  const findings = [
    ...podDiscovery.findings,
    ...(prometheusCheck?.findings ?? []),
    ...failedQueries.flatMap(({ metric }) => findingsByMissingMetric.get(metric) ?? []),
  ];
  const report = reportTo(findings);
  for (const query of prometheusQueries)
    report('scrape-fallback', {
      where: formatMetricLocation(query.metric),
      message:
        'The direct pod scrape does not provide this metric. It is read from Prometheus, which discovers new pods later.',
    });
  return {
    findings,
    planNotes: [...podDiscovery.planNotes, ...(prometheusCheck?.planNotes ?? [])],
    scrapeIntervalMs: findLongestInterval([intervalMs, prometheusCheck?.scrapeIntervalMs ?? null]),
    ...(intervalMs === null ? {} : { counterIntervalMs: intervalMs }),
    minPollIntervalMs:
      intervalMs === null && prometheusCheck !== null ? prometheusCheck.minPollIntervalMs : SCRAPE_ROUND_INTERVAL_MS,
  };
};

const findLongestInterval = (intervals: readonly (Ms | null)[]): Ms | null => {
  const knownIntervals = intervals.filter((interval) => interval !== null);
  return knownIntervals.length === 0 ? null : Math.max(...knownIntervals);
};

const discoverMetricsOnPods = async (
  pods: readonly PodSource[],
  providerByMetric: ProviderByMetric,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<PodDiscoveryResult> => {
  const findings: Finding[] = [];
  const planNotes: Finding[] = [];
  const findingsByMissingMetric = new Map<string, readonly Finding[]>();
  const fallbackByMetric = new Map<string, FallbackPodSource>();
  const intervals: Ms[] = [];
  for (const source of pods) {
    const batch = queries.filter((query) => isCounterQuery(query) && !providerByMetric.has(query.metric));
    if (batch.length === 0) break;
    const discovery = await source.discover(batch, signal);
    const intervalMs = discovery.scrapeIntervalMs ?? SCRAPE_ROUND_INTERVAL_MS;
    findings.push(...discovery.podFindings);
    // A metric is not scraped from these pods if it has an error there, such as a missing status label. The next
    // provider, such as the router's pods or Prometheus, may have usable data.
    const isUsable = ({ isExposed, findings: metricFindings }: MetricDiscovery): boolean =>
      isExposed && !metricFindings.some(({ severity }) => severity === 'error');
    for (const metricDiscovery of discovery.metrics) {
      const { metric } = metricDiscovery;
      if (isUsable(metricDiscovery)) {
        providerByMetric.set(metric, source);
        findings.push(...metricDiscovery.findings);
        planNotes.push(...(metricDiscovery.planNotes ?? []));
      } else {
        findingsByMissingMetric.set(metric, [
          ...(findingsByMissingMetric.get(metric) ?? []),
          ...metricDiscovery.findings,
        ]);
        if (metricDiscovery.isExposed && !fallbackByMetric.has(metric))
          fallbackByMetric.set(metric, { source, intervalMs });
      }
    }
    if (discovery.metrics.some(isUsable)) intervals.push(intervalMs);
  }
  const unscrapableQueries = queries.filter(({ metric }) => !providerByMetric.has(metric));
  for (const query of unscrapableQueries)
    if (!isCounterQuery(query)) findingsByMissingMetric.set(query.metric, [buildNeedsPrometheusFinding(query)]);
  return {
    findings,
    planNotes,
    unscrapableQueries,
    findingsByMissingMetric,
    fallbackByMetric,
    intervalMs: findLongestInterval(intervals),
  };
};

const hasErrorForMetric = ({ findings }: ProviderCheckResult, metric: string): boolean =>
  findings.some(
    ({ severity, where }) => severity === 'error' && (where === formatMetricLocation(metric) || where === 'prometheus'),
  );

/**
 * How often Prometheus is polled for counters while pods are also scraped directly. It is the same as when Prometheus
 * is the only provider.
 */
const PROMETHEUS_POLL_INTERVAL_MS: Ms = 5_000;
/** A tolerance for timers that fire slightly early. */
const TIMER_SLACK_MS: Ms = 250;

/**
 * Caches Prometheus's counter results, so that it is not queried every second as the pods are. Returning the same
 * points again is harmless, because the analysis counts each point once. PromQL expressions are not cached, because
 * they have their own polling interval.
 */
export const throttleCounterQueries = (source: MetricsProvider, clock: Pick<Clock, 'now'>): MetricsProvider => {
  const cache = new Map<
    string,
    { readonly queriedAt: Ms; readonly query: string; readonly sample: Sample | undefined }
  >();
  const toCacheKey = ({ metric, version }: BoundQuery): string => JSON.stringify([metric, version]);
  return {
    ...source,
    sample: async (queries, from, to, signal) => {
      const now = clock.now();
      const isCached = (query: BoundQuery): boolean => {
        const cached = cache.get(toCacheKey(query));
        const isSameQuery = cached?.query === JSON.stringify(query);
        return (
          isSameQuery &&
          now >= cached.queriedAt &&
          now - cached.queriedAt < PROMETHEUS_POLL_INTERVAL_MS - TIMER_SLACK_MS
        );
      };
      const batch = queries.filter((query) => !isCached(query));
      const samples = batch.length === 0 ? [] : await source.sample(batch, from, to, signal);
      const freshSamples = new Map(batch.map((query, index) => [query, samples[index]]));
      for (const [query, sample] of freshSamples)
        if (query.kind !== 'measured')
          cache.set(toCacheKey(query), { queriedAt: now, query: JSON.stringify(query), sample });
      return queries.flatMap(
        (query) => (freshSamples.has(query) ? freshSamples.get(query) : cache.get(toCacheKey(query))?.sample) ?? [],
      );
    },
  };
};
