// Decides which metrics can be scraped directly, by comparing a trial scrape of stable with Prometheus.

import { isReadyConditionTrue } from '../../../../base/kube/conditions.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import type { ListRef } from '../../../../base/kube/refs.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../../base/model/sample.ts';
import type { Clock } from '../../../../base/ports/clock.ts';
import type { Cluster } from '../../../../base/ports/cluster.ts';
import type { DirectScrapeTrial, MetricsProvider } from '../../../../base/ports/metrics-provider.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { type CounterQuery, createCachingSelectorCompiler, createScrapedCounterTracker } from '../counters.ts';
import type { PodMetricsEndpoint } from '../endpoint.ts';
import { createAppPodScraper } from '../index.ts';
import { createPodMetricsReader, type PodReader } from '../read-pod.ts';
import { doesScrapeMatchPrometheus, getLastSeriesPoint, listRequestCountSeries } from './agreement.ts';
import { DECLARED_BY_PORT_NAME, findMetricsEndpointCandidates, type MetricsEndpointCandidate } from './candidates.ts';
import { type CounterSample, isCounterSample } from './series-pairing.ts';

const AGGREGATED_REASON = 'they have so many series that Prometheus sums them';

export interface DirectScrapeOptions {
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy' | 'can'>;
  readonly clock: Pick<Clock, 'now'>;
}

/**
 * The metrics that are scraped directly from the pods. `explanation` describes the endpoint, or the reason why no
 * metric is scraped.
 */
interface DirectScrapeChoice extends DirectScrapeTrial {
  readonly scraper: MetricsProvider | null;
}

/**
 * The minimum time between two direct scrapes of the same pods. Polling speeds up while the canary appears to be
 * failing. This is slightly shorter than that faster interval, so that each poll gets a new scrape.
 */
const MIN_ROUND_INTERVAL_MS: Ms = 200;

const declineDirectScrape = (explanation: string): DirectScrapeChoice => ({
  metrics: [],
  metricsIgnoringScrapes: [],
  explanation,
  scraper: null,
});

export const findReadyPod = async (
  cluster: Pick<Cluster, 'list'>,
  podList: ListRef,
  signal: AbortSignal,
): Promise<KubeObject | undefined> => {
  const listResult = await cluster.list(podList, signal);
  if (listResult.kind !== 'ok') return undefined;
  return listResult.value.find((pod) => isReadyConditionTrue(pod) && !pod.metadata.deletionTimestamp);
};

export const canProxyToPods = async (
  cluster: Pick<Cluster, 'can'>,
  namespace: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const review = await cluster.can([{ verb: 'get', group: '', resource: 'pods/proxy', namespace, name: null }], signal);
  return review.kind === 'ok' && review.value[0] === true;
};

/**
 * Chooses the metrics to scrape directly from the pods, by trying stable's queries. If there is any doubt, a metric is
 * read only from Prometheus.
 */
export const chooseDirectScrapeMetrics = async (
  provider: MetricsProvider,
  queries: readonly CounterQuery[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<DirectScrapeChoice> => {
  const { cluster, clock } = options;
  const pod = queries[0] && (await findReadyPod(cluster, queries[0].podList, signal));
  if (pod === undefined) return declineDirectScrape('no stable pod is available to scrape');
  const endpoints = await findMetricsEndpointCandidates(pod, cluster, signal);
  if (endpoints.length === 0)
    return declineDirectScrape(
      'no annotation, PodMonitor, ServiceMonitor or port name identifies their metrics endpoint',
    );
  if (!(await canProxyToPods(cluster, pod.metadata.namespace ?? '', signal)))
    return declineDirectScrape(
      "it needs `get` on `pods/proxy`, which allows any GET on any port of the namespace's pods",
    );
  const stored = await provider.sample(queries, clock.now(), clock.now(), signal);
  if (stored.length > 0 && stored.every(({ isAggregated }) => isAggregated))
    return declineDirectScrape(AGGREGATED_REASON);
  const reasons: string[] = [];
  for (const candidate of orderEndpointsForTrial(endpoints, stored)) {
    const choice = await probeMetricsEndpoint(candidate, queries, stored, options, signal);
    if (choice.scraper !== null) return choice;
    reasons.push(choice.explanation);
  }
  return declineDirectScrape(reasons.join('; '));
};

/**
 * Trial scrapes of an endpoint that counts them would look like users in the history of an idle app. If a series shows
 * that Prometheus's scrapes are counted, as podinfo's `path="metrics"` does, a separate metrics port is tried first.
 */
const orderEndpointsForTrial = (
  endpoints: readonly MetricsEndpointCandidate[],
  stored: readonly Sample[],
): readonly MetricsEndpointCandidate[] => {
  if (stored.some(isBusy)) return endpoints;
  const series = stored.filter(isCounterSample).flatMap(listRequestCountSeries);
  const labelValues = new Set(series.flatMap(({ id }) => [...parseSeriesLabels(id).values()]));
  const seemsCounted = ({ declaredBy, endpoint: { path } }: MetricsEndpointCandidate): boolean =>
    declaredBy !== DECLARED_BY_PORT_NAME && (labelValues.has(path) || labelValues.has(path.slice(1)));
  return endpoints.toSorted((a, b) => Number(seemsCounted(a)) - Number(seemsCounted(b)));
};

const probeMetricsEndpoint = async (
  { spec, declaredBy, endpoint }: MetricsEndpointCandidate,
  queries: readonly CounterQuery[],
  stored: readonly Sample[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<DirectScrapeChoice> => {
  // Unless the user configured `scrape`, pod IPs are never contacted directly. In the runner's network, such an address
  // may belong to another host.
  const proxyOnlyOptions = { ...options, http: null };
  const scrapedSamples = await createAppPodScraper({ ...proxyOnlyOptions, spec }).sample(queries, 0, 0, signal);
  const objections = await Promise.all(
    queries.map(async (query, index) => {
      const storedSample = stored.find(({ metric }) => metric === query.metric);
      const scrapedSample = scrapedSamples[index];
      if (scrapedSample?.kind === 'error' && scrapedSample.code === 'metrics-unreachable')
        return 'they do not return metrics';
      if (storedSample?.isAggregated) return AGGREGATED_REASON;
      if (
        !isCounterSample(storedSample) ||
        !isCounterSample(scrapedSample) ||
        !doesScrapeMatchPrometheus(query, storedSample, scrapedSample)
      )
        return 'they do not expose the series that Prometheus has';
      const countsScrapes = await canScrapesSkewRequestCount(
        query,
        storedSample,
        { reader: createPodMetricsReader(proxyOnlyOptions), endpoint },
        signal,
      );
      return countsScrapes ? 'they appear to count each scrape as a request' : null;
    }),
  );
  const metrics = queries.filter((_, index) => objections[index] === null).map(({ metric }) => metric);
  const explanation = `at \`:${endpoint.port}${endpoint.path.slice(0, 250)}\` (from ${declaredBy})`;
  if (metrics.length === 0) return declineDirectScrape(`${explanation} ${objections[0]}`);
  return {
    metrics,
    metricsIgnoringScrapes: metrics.filter(
      (name) => !stored.some((sample) => sample.metric === name && isBusy(sample)),
    ),
    explanation,
    scraper: createAppPodScraper({ ...proxyOnlyOptions, spec, minRoundIntervalMs: MIN_ROUND_INTERVAL_MS }),
  };
};

/**
 * Above these request rates, per pod and in total, it is harmless if an app counts scrapes as requests. One scrape per
 * pod per second then shifts the canary's measured traffic share by at most two percentage points.
 */
const BUSY_REQUESTS_PER_SECOND = { perPod: 20, total: 50 } as const;
const MAX_PROBE_SCRAPES = 8;

const computeRatePerSecond = ({ points }: Series): number => {
  const [first, last] = [points.at(-5) ?? points[0], points.at(-1)];
  return first === undefined || last === undefined || first === last
    ? 0
    : (1_000 * (last[1] - first[1])) / (last[0] - first[0]);
};

const hasHighRequestRate = (series: readonly Series[]): boolean =>
  series.reduce((sum, counter) => sum + computeRatePerSecond(counter), 0) >=
  Math.max(
    BUSY_REQUESTS_PER_SECOND.total,
    BUSY_REQUESTS_PER_SECOND.perPod * new Set(series.map(({ pod }) => pod)).size,
  );

const isBusy = (sample: Sample): boolean =>
  isCounterSample(sample) && hasHighRequestRate(listRequestCountSeries(sample));

/**
 * True if direct scrapes could be mistaken for user requests. Many apps count a request to their metrics endpoint like
 * any other. With little traffic, the canary would then appear to exceed its weight, and to have enough requests when
 * it had none.
 */
const canScrapesSkewRequestCount = async (
  query: CounterQuery,
  stored: CounterSample,
  { reader, endpoint }: { readonly reader: PodReader; readonly endpoint: PodMetricsEndpoint },
  signal: AbortSignal,
): Promise<boolean> => {
  const series = listRequestCountSeries(stored);
  if (series.some(({ id }) => [...parseSeriesLabels(id).values()].includes(endpoint.path))) return true;
  if (isBusy(stored)) return false;
  const counters = createScrapedCounterTracker(createCachingSelectorCompiler());
  let previousCount: number | null = null;
  for (let scrapeIndex = 0; scrapeIndex < MAX_PROBE_SCRAPES; scrapeIndex += 1) {
    const response = await reader.read(endpoint, signal);
    if (response.kind !== 'answer') return true;
    const sample = counters.buildSample(query, [{ ...response, endpoint, scrapedAt: scrapeIndex }]);
    const count = isCounterSample(sample)
      ? listRequestCountSeries(sample).reduce((sum, counter) => sum + getLastSeriesPoint(counter)[1], 0)
      : 0;
    if (count === previousCount) return false;
    previousCount = count;
  }
  return true;
};
