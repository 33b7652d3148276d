import { type Finding, finding } from '../../findings/finding.ts';
import { type KubeObject, listRef, objectRef, POD, refKey, SERVICE } from '../../kube/objects/objects.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import type { Http } from '../../ports/http.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import type { RouterScrapeSpec } from '../../rollout/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import type { Ms } from '../../util/units.ts';
import { errorSample, invalidSample, noData } from '../samples.ts';
import { BYTES_PER_SECOND, createBudget } from './budget.ts';
import { discoverMetric, findingsOf, intervalOf, type MetricDiscovery, ROUND_EVERY_MS, silenceText } from './check.ts';
import { type CounterQuery, type Counters, createCounters, createSelectors } from './counters.ts';
import type { Where } from './read-pod.ts';
import { createPodReader } from './read-pod.ts';
import { createRounds, type Round, type Rounds } from './rounds.ts';

export type ScrapeOptions = Pick<PodSourceOptions, 'http' | 'clock' | 'roundMs'> & {
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy'>;
  /** This scraper's share of the bytes that may be read from pods each second. Defaults to the whole limit. */
  readonly bytesPerSecond?: number;
};

/** Creates a provider that scrapes the stable and canary pods at the configured port and path. */
export const createScrape = (options: ScrapeOptions & { readonly spec: Where }): PodSource => {
  const { cluster, bytesPerSecond = BYTES_PER_SECOND } = options;
  return createPodScraper({
    ...options,
    name: 'scrape',
    whose: 'the stable pods',
    podsOf: ({ pods }) => ({ key: refKey(pods), list: (signal) => cluster.list(pods, signal) }),
    bytesPerSecond: bytesPerSecond / 2,
  });
};

/**
 * Creates a provider that scrapes the pods behind a router's Service. Each router pod has the counters of both
 * versions, distinguished by the router's labels. The router's `namespace` and `pod` labels get the prefix `exported_`.
 */
export const createRouterScrape = (options: ScrapeOptions & { readonly spec: RouterScrapeSpec }): PodSource => {
  const { cluster, bytesPerSecond = BYTES_PER_SECOND, spec } = options;
  const pods = { key: 'router', list: createServicePodLister(cluster, spec) };
  return createPodScraper({
    ...options,
    spec: { kind: 'port', port: spec.port, path: spec.path },
    name: 'scrape-router',
    whose: `the pods behind Service ${spec.namespace}/${spec.service}`,
    podsOf: () => pods,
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
): PodSet['list'] => {
  let selector: string | null = null;
  return async (signal): Promise<CallResult<readonly KubeObject[]>> => {
    if (selector === null) {
      const serviceResult = await cluster.read(objectRef(SERVICE, namespace, service), signal);
      if (serviceResult.kind !== 'ok') return serviceResult;
      selector = formatServiceSelector(serviceResult.value);
    }
    if (selector === null || selector === '')
      return { kind: 'invalid', message: `Service ${namespace}/${service} has no selector`, causes: [] };
    return cluster.list(listRef(POD, namespace, selector), signal);
  };
};

const formatServiceSelector = ({ spec }: KubeObject): string | null => {
  const selector: unknown = typeof spec === 'object' && spec !== null && 'selector' in spec ? spec.selector : null;
  if (typeof selector !== 'object' || selector === null) return null;
  return Object.entries(selector)
    .map(([label, value]) => `${label}=${value}`)
    .join(',');
};

interface PodSourceOptions {
  /** The name of the input that configured this scraper, as findings show it. */
  readonly name: 'scrape' | 'scrape-router';
  /** Describes the scraped pods in messages, such as `the stable pods`. */
  readonly whose: string;
  readonly spec: Where;
  /**
   * Returns the set of pods to scrape for a query. Queries with the same key share one pod list and one scrape round.
   */
  readonly podsOf: (query: BoundQuery) => PodSet;
  /** The bandwidth limit for each set of pods. */
  readonly bytesPerSecond: number;
  /** The minimum time between two scrape rounds. Defaults to just under a second. */
  readonly roundMs?: Ms;
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

interface PodSet {
  readonly key: string;
  readonly list: (signal: AbortSignal) => Promise<CallResult<readonly KubeObject[]>>;
}

/** A metrics provider that scrapes pods directly, and can discover which metrics they expose. */
export interface PodSource extends MetricsProvider {
  /** Like `check`, but also returns which metrics the stable pods expose. */
  discover(queries: readonly BoundQuery[], signal: AbortSignal): Promise<ScrapeDiscovery>;
}

interface ScrapeDiscovery extends Pick<SourceCheck, 'scrapeIntervalMs'> {
  /** Findings about the pods themselves, independent of any query. */
  readonly about: readonly Finding[];
  /** The discovery result for each queried metric. */
  readonly metrics: readonly MetricDiscovery[];
}

/**
 * Scrapes pods directly, which gives data seconds earlier than Prometheus does. There is no history before the first
 * scrape. Points are timestamped on receipt, and exposed timestamps are ignored.
 */
const createPodScraper = (options: PodSourceOptions): PodSource => {
  const { clock, bytesPerSecond } = options;
  const reader = createPodReader(options);
  const selectors = createSelectors();
  const counters = createCounters(selectors);
  const roundsByPodSet = new Map<string, Rounds>();
  const fetchRound = (query: BoundQuery, signal: AbortSignal): Promise<Round> => {
    const { key, list } = options.podsOf(query);
    const rounds =
      roundsByPodSet.get(key) ??
      createRounds({ ...options, list, reader, budget: createBudget(clock, bytesPerSecond) });
    roundsByPodSet.set(key, rounds);
    return rounds.next(signal);
  };
  const discover: PodSource['discover'] = async (queries, signal) => {
    const rounds = await Promise.all(queries.map((query) => (isOfCounters(query) ? fetchRound(query, signal) : null)));
    const distinctRounds = [...new Set(rounds)].filter((round) => round !== null);
    return {
      about: distinctRounds.flatMap((round) => findingsOf(options, round)),
      metrics: await Promise.all(
        queries.map((query, index) =>
          isOfCounters(query)
            ? discoverMetric(query, rounds[index] ?? null, selectors)
            : { metric: query.metric, has: false, findings: [needsPrometheus(query)] },
        ),
      ),
      scrapeIntervalMs: intervalOf(distinctRounds),
    };
  };
  return {
    discover,
    check: async (queries, signal) => {
      const { about, metrics, scrapeIntervalMs } = await discover(queries, signal);
      const findings = [...about, ...metrics.flatMap((discovery) => discovery.findings)];
      const notices = metrics.flatMap((discovery) => discovery.notices ?? []);
      return { findings, notices, scrapeIntervalMs, paceMs: ROUND_EVERY_MS };
    },
    sample: (queries, _from, _to, signal) =>
      Promise.all(
        queries.map(async (query) =>
          isOfCounters(query)
            ? buildSampleFromRound(counters, query, await fetchRound(query, signal))
            : invalidSample(query, `the ${NEEDS_PROMETHEUS_MESSAGE}`),
        ),
      ),
    history: async (queries) => queries.filter(isOfCounters).map((query) => noData(query, 'empty')),
  };
};

export const isOfCounters = (query: BoundQuery): query is CounterQuery => query.kind !== 'measured';

const buildSampleFromRound = (counters: Counters, query: CounterQuery, round: Round): Sample => {
  const toErrorSample = (message: string, retryAfterMs: Ms | null = null): Sample =>
    errorSample(query, { code: 'metrics-unreachable', message, retryAfterMs });
  if (round.kind === 'unlisted') return toErrorSample(`the pods could not be listed: ${round.problem.message}`);
  if (round.readings.length > 0) return counters.sample(query, round.readings);
  const { silent, unknown, postponed } = round;
  const retryDelays = silent.flatMap(({ problem }) => problem.retryAfterMs ?? []);
  if (silent.length > 0)
    return toErrorSample(silenceText(silent), retryDelays.length === 0 ? null : Math.max(...retryDelays));
  if (postponed > 0) return noData(query, 'stale');
  return unknown[0] === undefined ? noData(query, 'empty') : toErrorSample(unknown[0]);
};

const NEEDS_PROMETHEUS_MESSAGE =
  'query is a PromQL expression, which needs `prometheus`. Direct scraping supports only counters';

export const needsPrometheus = ({ metric }: BoundQuery): Finding =>
  finding(
    'query-needs-prometheus',
    whereOf({ metric }),
    `The ${NEEDS_PROMETHEUS_MESSAGE}.`,
    'Add `prometheus`, or use `requests` and `failures`.',
  );
