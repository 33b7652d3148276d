import { collectFindings, createFinding, type Finding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type KubeObject, POD, SERVICE } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { RouterScrapeSpec } from '../../../base/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { CallResult, Cluster } from '../../../base/ports/cluster.ts';
import type { Http } from '../../../base/ports/http.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import { createScrapeByteBudget, MAX_SCRAPE_BYTES_PER_SECOND } from './budget.ts';
import { discoverMetricOnPods, type MetricDiscovery } from './check.ts';
import { checkPodScrapeResults, describeUnresponsivePods } from './check-round.ts';
import {
  type CounterQuery,
  createCachingSelectorCompiler,
  createScrapedCounterTracker,
  type ScrapedCounterTracker,
} from './counters.ts';
import type { ScrapeEndpointSpec } from './endpoint.ts';
import { createPodMetricsReader } from './read-pod.ts';
import {
  computePodScrapeInterval,
  createScrapeScheduler,
  SCRAPE_ROUND_INTERVAL_MS,
  type ScrapeRound,
  type ScrapeScheduler,
} from './rounds.ts';

export type ScrapeOptions = Pick<PodSourceOptions, 'http' | 'clock' | 'minRoundIntervalMs'> & {
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy'>;
  /** This scraper's share of the bytes that may be read from pods each second. Defaults to the whole limit. */
  readonly bytesPerSecond?: number;
};

/** Creates a provider that scrapes the stable and canary pods at the configured port and path. */
export const createAppPodScraper = (options: ScrapeOptions & { readonly spec: ScrapeEndpointSpec }): PodSource => {
  const { cluster, bytesPerSecond = MAX_SCRAPE_BYTES_PER_SECOND } = options;
  return createPodScraper({
    ...options,
    inputName: 'scrape',
    podsDescription: 'the stable pods',
    getPodSet: ({ podList }) => ({ key: toCacheKey(podList), listPods: (signal) => cluster.list(podList, signal) }),
    bytesPerSecond: bytesPerSecond / 2,
  });
};

/**
 * Creates a provider that scrapes the pods behind a router's Service. Each router pod has the counters of both canary
 * and stable, distinguished by the router's labels. The router's own `namespace` and `pod` labels get the prefix
 * `exported_`.
 */
export const createRouterPodScraper = (options: ScrapeOptions & { readonly spec: RouterScrapeSpec }): PodSource => {
  const { cluster, bytesPerSecond = MAX_SCRAPE_BYTES_PER_SECOND, spec } = options;
  const pods = { key: 'router', listPods: createServicePodLister(cluster, spec) };
  return createPodScraper({
    ...options,
    spec: { kind: 'port', port: spec.port, path: spec.path },
    inputName: 'scrape-router',
    podsDescription: `the pods behind Service ${spec.namespace}/${spec.service}`,
    getPodSet: () => pods,
    bytesPerSecond,
  });
};

/**
 * Lists pods by the Service's selector, which is read once. A Service without a selector is an error, because its pods
 * cannot be identified.
 */
const createServicePodLister = (
  cluster: ScrapeOptions['cluster'],
  { namespace, service }: RouterScrapeSpec,
): PodSet['listPods'] => {
  let selector: string | null = null;
  return async (signal): Promise<CallResult<readonly KubeObject[]>> => {
    if (selector === null) {
      const serviceResult = await cluster.read(createObjectRef(SERVICE, namespace, service), signal);
      if (serviceResult.kind !== 'ok') return serviceResult;
      selector = formatServiceSelector(serviceResult.value);
    }
    if (selector === null || selector === '')
      return { kind: 'invalid', message: `Service ${namespace}/${service} has no selector`, causes: [] };
    return cluster.list(createListRef(POD, namespace, selector), signal);
  };
};

const formatServiceSelector = (service: KubeObject): string | null => {
  const selector = asBuiltInKind('Service', service).spec?.selector;
  if (selector == null) return null;
  return Object.entries(selector)
    .map(([label, value]) => `${label}=${value}`)
    .join(',');
};

interface PodSourceOptions {
  /** The name of the input that configured this scraper, as findings show it. */
  readonly inputName: 'scrape' | 'scrape-router';
  /** Describes the scraped pods in messages, such as `the stable pods`. */
  readonly podsDescription: string;
  readonly spec: ScrapeEndpointSpec;
  /**
   * Returns the set of pods to scrape for a query. Queries with the same key share one pod list, and the same scrapes
   * of those pods.
   */
  readonly getPodSet: (query: BoundQuery) => PodSet;
  /** The bandwidth limit for each set of pods. */
  readonly bytesPerSecond: number;
  /** The minimum time between two batches of pod scrapes. Defaults to just under a second. */
  readonly minRoundIntervalMs?: Ms;
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

interface PodSet {
  readonly key: string;
  readonly listPods: (signal: AbortSignal) => Promise<CallResult<readonly KubeObject[]>>;
}

/** A metrics provider that scrapes pods directly, and can discover which metrics they expose. */
export interface PodSource extends MetricsProvider {
  /** Runs the pre-flight checks of the queries, and also returns which metrics the stable pods expose. */
  discover(queries: readonly BoundQuery[], signal: AbortSignal): Promise<ScrapeDiscovery>;
}

interface ScrapeDiscovery extends Pick<ProviderCheckResult, 'scrapeIntervalMs'> {
  /** Findings about the pods themselves, independent of any query. */
  readonly podFindings: readonly Finding[];
  /** The discovery result for each queried metric. */
  readonly metrics: readonly MetricDiscovery[];
}

/**
 * Scrapes pods directly, which gives data seconds earlier than Prometheus does. There is no history before the first
 * scrape. Points are timestamped on receipt, and exposed timestamps are ignored.
 */
const createPodScraper = (options: PodSourceOptions): PodSource => {
  const { clock, bytesPerSecond } = options;
  const reader = createPodMetricsReader(options);
  const selectors = createCachingSelectorCompiler();
  const counters = createScrapedCounterTracker(selectors);
  const roundsByPodSet = new Map<string, ScrapeScheduler>();
  const fetchRound = (query: BoundQuery, signal: AbortSignal): Promise<ScrapeRound> => {
    const { key, listPods } = options.getPodSet(query);
    const rounds =
      roundsByPodSet.get(key) ??
      createScrapeScheduler({ ...options, listPods, reader, budget: createScrapeByteBudget(clock, bytesPerSecond) });
    roundsByPodSet.set(key, rounds);
    return rounds.next(signal);
  };
  const discover: PodSource['discover'] = async (queries, signal) => {
    const rounds = await Promise.all(
      queries.map((query) => (isCounterQuery(query) ? fetchRound(query, signal) : null)),
    );
    const distinctRounds = [...new Set(rounds)].filter((round) => round !== null);
    return {
      podFindings: collectFindings((report) => {
        for (const round of distinctRounds) checkPodScrapeResults(options, round, report);
      }),
      metrics: await Promise.all(
        queries.map((query, index) =>
          isCounterQuery(query)
            ? discoverMetricOnPods(query, rounds[index] ?? null, selectors)
            : { metric: query.metric, isExposed: false, findings: [buildNeedsPrometheusFinding(query)] },
        ),
      ),
      scrapeIntervalMs: computePodScrapeInterval(distinctRounds),
    };
  };
  return {
    discover,
    check: async (queries, signal) => {
      const { podFindings, metrics, scrapeIntervalMs } = await discover(queries, signal);
      const findings = [...podFindings, ...metrics.flatMap((discovery) => discovery.findings)];
      const planNotes = metrics.flatMap((discovery) => discovery.planNotes ?? []);
      return { findings, planNotes, scrapeIntervalMs, minPollIntervalMs: SCRAPE_ROUND_INTERVAL_MS };
    },
    sample: (queries, _from, _to, signal) =>
      Promise.all(
        queries.map(async (query) =>
          isCounterQuery(query)
            ? buildSampleFromPodScrapes(counters, query, await fetchRound(query, signal))
            : createInvalidMetricSample(query, `the ${NEEDS_PROMETHEUS_MESSAGE}`),
        ),
      ),
    readHistory: async (queries) => queries.filter(isCounterQuery).map((query) => createNoDataSample(query, 'empty')),
  };
};

export const isCounterQuery = (query: BoundQuery): query is CounterQuery => query.kind !== 'measured';

const buildSampleFromPodScrapes = (
  counters: ScrapedCounterTracker,
  query: CounterQuery,
  round: ScrapeRound,
): Sample => {
  const toErrorSample = (message: string, retryAfterMs: Ms | null = null): Sample =>
    createErrorSample(query, { code: 'metrics-unreachable', message, retryAfterMs });
  if (round.kind === 'unlisted') return toErrorSample(`the pods could not be listed: ${round.problem.message}`);
  if (round.podScrapes.length > 0) return counters.buildSample(query, round.podScrapes);
  const { failedPods, endpointErrors, postponedCount } = round;
  const retryDelays = failedPods.flatMap(({ problem }) => problem.retryAfterMs ?? []);
  if (failedPods.length > 0)
    return toErrorSample(
      describeUnresponsivePods(failedPods),
      retryDelays.length === 0 ? null : Math.max(...retryDelays),
    );
  if (postponedCount > 0) return createNoDataSample(query, 'stale');
  return endpointErrors[0] === undefined ? createNoDataSample(query, 'empty') : toErrorSample(endpointErrors[0]);
};

const NEEDS_PROMETHEUS_MESSAGE =
  'query is a PromQL expression, which needs `prometheus`. Direct scraping supports only counters';

export const buildNeedsPrometheusFinding = ({ metric }: BoundQuery): Finding =>
  createFinding('query-needs-prometheus', {
    where: formatMetricLocation(metric),
    message: `The ${NEEDS_PROMETHEUS_MESSAGE}.`,
    advice: 'Add `prometheus`, or use `requests` and `failures`.',
  });
