import { asBuiltInKind } from '../../../kube/objects/built-in.ts';
import { isReadyConditionTrue } from '../../../kube/objects/conditions.ts';
import { COPIED_RESOURCE_KINDS } from '../../../kube/objects/copied-kinds.ts';
import { createListRef, type KubeObject, type ResourceKind, SERVICE } from '../../../kube/objects/objects.ts';
import { listPodPorts } from '../../../kube/objects/pod-ports.ts';
import { matchesLabelSelector, parseKubeLabelSelector, serviceSelectsLabels } from '../../../kube/objects/selecting.ts';
import type { SourcesSpec } from '../../../model/providers-spec.ts';
import {
  type BoundQuery,
  type BucketSeries,
  parseSeriesLabels,
  type Sample,
  type Series,
} from '../../../model/sample.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Cluster } from '../../../ports/cluster.ts';
import type { MetricsProvider } from '../../../ports/metrics-provider.ts';
import { asArray, asRecord, asString } from '../../../util/shape.ts';
import type { Ms, VersionRole } from '../../../util/units.ts';
import { throttleCounterQueries } from '../../combined.ts';
import { withMissingLabelDetection } from '../../prometheus/lost-labels.ts';
import { type CounterQuery, createCachingSelectorCompiler, createScrapedCounterTracker } from '../counters.ts';
import { createAppPodScraper, isCounterQuery } from '../index.ts';
import {
  createPodReader,
  type PodMetricsEndpoint,
  type PodReader,
  resolvePodMetricsEndpoint,
  type ScrapeEndpointSpec,
} from '../read-pod.ts';
import { doesScrapeMatchPrometheus, getLastSeriesPoint, listRequestCountSeries } from './agreement.ts';
import { type CounterSample, isCounterSample, pairStoredAndScrapedSeries } from './series-pairing.ts';

const SETUP_TIMEOUT_MS: Ms = 5_000;
/** The longest time that a Prometheus result waits for the direct scrape of the pods. */
const SCRAPE_TIMEOUT_MS: Ms = 1_500;
/**
 * If none of a version's pods responds in this many consecutive polls, direct scrapes of that version pause for `ms`.
 */
const UNRESPONSIVE_BACKOFF = { looks: 3, ms: 15_000 } as const;

const withTimeoutSignal = (ms: Ms, signal: AbortSignal): AbortSignal =>
  AbortSignal.any([signal, AbortSignal.timeout(ms)]);

/**
 * True for a counter or histogram query in PromQL. Vendors have their own query languages, so their queries are
 * excluded.
 */
const isPrometheusCounterQuery = (query: BoundQuery): query is CounterQuery =>
  isCounterQuery(query) && !('store' in query) && !('from' in query);

/**
 * Extends Prometheus counters with direct scrapes of the pods, which is the default when `scrape` is not set.
 * Prometheus is still queried, and fills gaps such as the time between two jobs or an unresponsive pod.
 */
export const withDirectScrape = (
  provider: MetricsProvider,
  sources: SourcesSpec,
  options: DirectScrapeOptions,
): MetricsProvider => {
  const { prometheus, scrape, scrapeRouter, scrapeOff } = sources;
  if (prometheus === null || scrape !== null || scrapeRouter !== null || scrapeOff === true) return provider;
  let hasTriedDirectScrape = false;
  let directScrape: { readonly metrics: readonly string[]; readonly source: MetricsProvider } = {
    metrics: [],
    source: provider,
  };
  const readAhead: NonNullable<MetricsProvider['readAhead']> = async (queries, signal) => {
    const stableQueries = queries.filter(isPrometheusCounterQuery).filter(({ arm }) => arm === 'stable');
    if (stableQueries.length === 0) return null;
    hasTriedDirectScrape = true;
    const { metrics, how, pods } = await chooseDirectScrapeMetrics(
      provider,
      stableQueries,
      options,
      withTimeoutSignal(SETUP_TIMEOUT_MS, signal),
    );
    directScrape = {
      metrics,
      source:
        pods === null ? provider : withMissingLabelDetection(combinePrometheusAndScrapes(provider, pods, options)),
    };
    return { metrics, how };
  };
  return {
    ...provider,
    readAhead,
    sample: async (queries, from, to, signal) => {
      const isRollout = queries.some(({ arm }) => arm === 'canary');
      // A job that resumes a rollout has run no pre-flight and may have different permissions, so direct scraping is
      // set up here. Polls do not wait for the setup.
      if (isRollout && !hasTriedDirectScrape) readAhead(queries, signal).catch(() => null);
      const directQueries = isRollout ? queries.filter(({ metric }) => directScrape.metrics.includes(metric)) : [];
      if (directQueries.length === 0) return provider.sample(queries, from, to, signal);
      const otherQueries = queries.filter((query) => !directQueries.includes(query));
      const samples = await Promise.all([
        directScrape.source.sample(directQueries, from, to, signal),
        otherQueries.length === 0 ? [] : provider.sample(otherQueries, from, to, signal),
      ]);
      return queries.flatMap((query) => findSampleForQuery(query, samples.flat()) ?? []);
    },
  };
};

const findSampleForQuery = (
  { metric, arm }: Pick<Sample, 'metric' | 'arm'>,
  samples: readonly Sample[],
): Sample | undefined => samples.find((sample) => sample.metric === metric && sample.arm === arm);

const combinePrometheusAndScrapes = (
  provider: MetricsProvider,
  scraper: MetricsProvider,
  { clock }: DirectScrapeOptions,
): MetricsProvider => {
  const throttledProvider = throttleCounterQueries(provider, clock);
  const mergers = new Map<string, MergeSamples>();
  const failedPolls: Record<VersionRole, { looks: number; at: Ms }> = {
    stable: { looks: 0, at: 0 },
    canary: { looks: 0, at: 0 },
  };
  const shouldScrape = ({ arm }: BoundQuery): boolean =>
    failedPolls[arm].looks < UNRESPONSIVE_BACKOFF.looks || clock.now() - failedPolls[arm].at >= UNRESPONSIVE_BACKOFF.ms;
  return {
    ...provider,
    sample: async (queries, from, to, signal) => {
      const arePodsResponding = (): boolean => failedPolls.stable.looks + failedPolls.canary.looks === 0;
      const [storedSamples, scrapedSamples] = await Promise.all([
        (arePodsResponding() ? throttledProvider : provider).sample(queries, from, to, signal),
        scraper.sample(queries.filter(shouldScrape), from, to, withTimeoutSignal(SCRAPE_TIMEOUT_MS, signal)),
      ]);
      for (const [arm, samples] of Map.groupBy(scrapedSamples, (sample) => sample.arm)) {
        const isUnresponsive = !samples.some(isCounterSample) && samples.some(({ kind }) => kind === 'error');
        failedPolls[arm] = { looks: isUnresponsive ? failedPolls[arm].looks + 1 : 0, at: clock.now() };
      }
      const isAhead = Math.max(failedPolls.stable.looks, failedPolls.canary.looks) < UNRESPONSIVE_BACKOFF.looks;
      return storedSamples.map((sample) => {
        const key = `${sample.arm} ${sample.metric}`;
        const merge = mergers.get(key) ?? createSampleMerger();
        mergers.set(key, merge);
        return { ...merge(sample, findSampleForQuery(sample, scrapedSamples), from), ...(isAhead && { isAhead }) };
      });
    },
  };
};

type Points = Series['points'];

/**
 * The history of one directly scraped counter. `series` keeps the points that may still be queried, and always the
 * latest one.
 */
interface ScrapedCounterHistory<Kind> {
  readonly series: Kind;
  readonly first: Points[number];
}

/**
 * The tolerated clock skew between Prometheus and the runner. Within it, an out-of-order point is not treated as a
 * counter reset.
 */
const MAX_CLOCK_SKEW_MS: Ms = 10_000;

/** Uses the directly scraped points for the period that they cover, and Prometheus's points before and after it. */
const mergeStoredAndScrapedPoints = (
  storedPoints: Points,
  { series: { points }, first }: ScrapedCounterHistory<Series>,
): Points => {
  const last = points.at(-1) ?? first;
  return [
    ...storedPoints.filter(([at, value]) => at < first[0] - (value > first[1] ? MAX_CLOCK_SKEW_MS : 0)),
    ...points,
    ...storedPoints.filter(([at, value]) => at > last[0] + (value < last[1] ? MAX_CLOCK_SKEW_MS : 0)),
  ];
};

const appendScrapedPoints = <Kind extends Series>(
  track: ScrapedCounterHistory<Kind> | undefined,
  scraped: Kind,
  from: Ms,
): ScrapedCounterHistory<Kind> => {
  if (track === undefined) return { series: scraped, first: scraped.points[0] ?? [0, 0] };
  const knownPoints = track.series.points;
  const allPoints = [...knownPoints, ...scraped.points.filter(([at]) => at > (knownPoints.at(-1)?.[0] ?? 0))];
  const start = allPoints.findLastIndex(([at]) => at <= from);
  return { ...track, series: { ...scraped, points: allPoints.slice(Math.max(0, start)) } };
};

const getSeriesKey = (id: string, series: Series | BucketSeries): string =>
  'bound' in series ? `${series.bound} ${id}` : id;

type MergeSeries<Kind> = (stored: readonly Kind[], read: readonly Kind[], from: Ms) => readonly Kind[];

/**
 * Merges Prometheus series with scraped series. A counter keeps the ID under which it was first reported, because under
 * a new ID its whole value would be counted again.
 */
const createSeriesMerger = <Kind extends Series>(): MergeSeries<Kind> => {
  const tracks = new Map<string, ScrapedCounterHistory<Kind>>();
  const [scrapedIdByStoredId, reportedIdByScrapedId] = [new Map<string, string>(), new Map<string, string>()];
  return (stored, scraped, from) => {
    for (const series of scraped)
      tracks.set(
        getSeriesKey(series.id, series),
        appendScrapedPoints(tracks.get(getSeriesKey(series.id, series)), series, from),
      );
    const [unpairedStored, pairedIds] = [
      stored.filter(({ id }) => !scrapedIdByStoredId.has(id)),
      new Set(scrapedIdByStoredId.values()),
    ];
    const unpairedScraped = [...tracks.values()].map(({ series }) => series).filter(({ id }) => !pairedIds.has(id));
    for (const [id, scrapedId] of pairStoredAndScrapedSeries(unpairedStored, unpairedScraped)) {
      scrapedIdByStoredId.set(id, scrapedId);
      reportedIdByScrapedId.set(scrapedId, reportedIdByScrapedId.get(scrapedId) ?? id);
    }
    for (const { id } of scraped) reportedIdByScrapedId.set(id, reportedIdByScrapedId.get(id) ?? id);
    const mergedByKey = new Map(
      stored.map((series) => [getSeriesKey(scrapedIdByStoredId.get(series.id) ?? series.id, series), series]),
    );
    for (const [key, track] of tracks) {
      const { series } = track;
      const storedSeries = mergedByKey.get(key);
      if (storedSeries !== undefined || (series.points.at(-1)?.[0] ?? 0) >= from)
        mergedByKey.set(key, {
          ...series,
          id: reportedIdByScrapedId.get(series.id) ?? series.id,
          points: mergeStoredAndScrapedPoints(storedSeries?.points ?? [], track),
        });
    }
    return [...mergedByKey.values()];
  };
};

type MergeSamples = (stored: Sample, read: Sample | undefined, from: Ms) => Sample;

/**
 * Creates a merger for one metric of one version. It extends the Prometheus sample with the newer counts scraped from
 * the pods.
 */
export const createSampleMerger = (): MergeSamples => {
  const [mergeRequests, mergeFailures, mergeBuckets] = [
    createSeriesMerger<Series>(),
    createSeriesMerger<Series>(),
    createSeriesMerger<BucketSeries>(),
  ];
  const mergeSums = createSeriesMerger<Series>();
  return (stored, scraped, from) => {
    const { metric, arm } = stored;
    const { kind } = stored.kind === 'no-data' && isCounterSample(scraped) ? scraped : stored;
    const [storedLists, scrapedLists] = [toSeriesLists(stored), toSeriesLists(scraped)];
    if (kind === 'buckets') {
      const mergedSums = mergeSums(storedLists.sums, scrapedLists.sums, from);
      const sumsField = mergedSums.length > 0 ? { sums: mergedSums } : {};
      return {
        metric,
        arm,
        kind,
        buckets: mergeBuckets(storedLists.buckets, scrapedLists.buckets, from),
        ...sumsField,
      };
    }
    if (kind !== 'counters') return stored;
    return {
      metric,
      arm,
      kind,
      requests: mergeRequests(storedLists.requests, scrapedLists.requests, from),
      failures: mergeFailures(storedLists.failures, scrapedLists.failures, from),
    };
  };
};

interface SampleSeriesLists {
  readonly requests: readonly Series[];
  readonly failures: readonly Series[];
  readonly buckets: readonly BucketSeries[];
  readonly sums: readonly Series[];
}

const toSeriesLists = (sample: Sample | undefined): SampleSeriesLists => ({
  requests: [],
  failures: [],
  buckets: [],
  sums: [],
  ...sample,
});

interface DirectScrapeOptions {
  readonly cluster: Pick<Cluster, 'list' | 'read' | 'podProxy' | 'can'>;
  readonly clock: Pick<Clock, 'now'>;
}

/**
 * The metrics that are scraped directly from the pods. `how` describes the endpoint, or the reason why no metric is
 * scraped.
 */
interface DirectScrapeChoice {
  readonly metrics: readonly string[];
  readonly how: string;
  readonly pods: MetricsProvider | null;
}

/**
 * Slightly shorter than the polling interval for a canary that appears to be failing, so that each such poll gets a new
 * scrape.
 */
const MIN_ROUND_INTERVAL_MS: Ms = 200;

const declineDirectScrape = (how: string): DirectScrapeChoice => ({ metrics: [], how, pods: null });

/** Tests direct scraping with stable's queries. If there is any doubt, a metric is read only from Prometheus. */
export const chooseDirectScrapeMetrics = async (
  provider: MetricsProvider,
  queries: readonly CounterQuery[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<DirectScrapeChoice> => {
  const { cluster, clock } = options;
  const listResult = queries[0] === undefined ? null : await cluster.list(queries[0].pods, signal);
  const pod =
    listResult?.kind === 'ok'
      ? listResult.value.find((candidate) => isReadyConditionTrue(candidate) && !candidate.metadata.deletionTimestamp)
      : undefined;
  if (pod === undefined) return declineDirectScrape('no stable pod is available to scrape');
  const endpoints = await findMetricsEndpointCandidates(pod, cluster, signal);
  if (endpoints.length === 0)
    return declineDirectScrape(
      'no annotation, PodMonitor, ServiceMonitor or port name identifies their metrics endpoint',
    );
  const { namespace = '' } = pod.metadata;
  const accessReview = await cluster.can(
    [{ verb: 'get', group: '', resource: 'pods/proxy', namespace, name: null }],
    signal,
  );
  if (accessReview.kind !== 'ok' || accessReview.value[0] !== true)
    return declineDirectScrape(
      "it needs `get` on `pods/proxy`, which allows any GET on any port of the namespace's pods",
    );
  const stored = await provider.sample(queries, clock.now(), clock.now(), signal);
  const reasons: string[] = [];
  for (const candidate of endpoints) {
    const choice = await probeMetricsEndpoint(candidate, queries, stored, options, signal);
    if (choice.pods !== null) return choice;
    reasons.push(choice.how);
  }
  return declineDirectScrape(reasons.join('; '));
};

const probeMetricsEndpoint = async (
  { where, by, endpoint }: MetricsEndpointCandidate,
  queries: readonly CounterQuery[],
  stored: readonly Sample[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<DirectScrapeChoice> => {
  // Unless the user configured `scrape`, pod IPs are never contacted directly. In the runner's network, such an address
  // may belong to another host.
  const proxyOnlyOptions = { ...options, http: null };
  const scrapedSamples = await createAppPodScraper({ ...proxyOnlyOptions, spec: where }).sample(queries, 0, 0, signal);
  const objections = await Promise.all(
    queries.map(async (query, index) => {
      const [storedSample, scrapedSample] = [
        stored.find(({ metric }) => metric === query.metric),
        scrapedSamples[index],
      ];
      if (scrapedSample?.kind === 'error' && scrapedSample.code === 'metrics-unreachable')
        return 'they do not return metrics';
      if (
        !isCounterSample(storedSample) ||
        !isCounterSample(scrapedSample) ||
        !doesScrapeMatchPrometheus(query, storedSample, scrapedSample)
      )
        return 'they do not expose the series that Prometheus has';
      const countsScrapes = await canScrapesSkewRequestCount(
        query,
        storedSample,
        { reader: createPodReader(proxyOnlyOptions), endpoint },
        signal,
      );
      return countsScrapes ? 'they appear to count each scrape as a request' : null;
    }),
  );
  const metrics = queries.filter((_, index) => objections[index] === null).map(({ metric }) => metric);
  const how = `at \`:${endpoint.port}${endpoint.path.slice(0, 250)}\` (from ${by})`;
  if (metrics.length === 0) return declineDirectScrape(`${how} ${objections[0]}`);
  return {
    metrics,
    how,
    pods: createAppPodScraper({ ...proxyOnlyOptions, spec: where, roundMs: MIN_ROUND_INTERVAL_MS }),
  };
};

/**
 * At or above these request rates, per pod and in total, one scrape per pod per second shifts the canary's traffic
 * share by at most two percentage points.
 */
const BUSY_REQUESTS_PER_SECOND = { pod: 20, all: 50 } as const;
const MAX_PROBE_SCRAPES = 8;

const computeRatePerSecond = ({ points }: Series): number => {
  const [first, last] = [points.at(-5) ?? points[0], points.at(-1)];
  return first === undefined || last === undefined || first === last
    ? 0
    : (1_000 * (last[1] - first[1])) / (last[0] - first[0]);
};

const hasHighRequestRate = (series: readonly Series[]): boolean =>
  series.reduce((sum, counter) => sum + computeRatePerSecond(counter), 0) >=
  Math.max(BUSY_REQUESTS_PER_SECOND.all, BUSY_REQUESTS_PER_SECOND.pod * new Set(series.map(({ pod }) => pod)).size);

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
  if (hasHighRequestRate(series)) return false;
  const counters = createScrapedCounterTracker(createCachingSelectorCompiler());
  let previousCount: number | null = null;
  for (let at = 0; at < MAX_PROBE_SCRAPES; at += 1) {
    const response = await reader.read(endpoint, signal);
    if (response.kind !== 'answer') return true;
    const sample = counters.sample(query, [{ ...response, endpoint, at }]);
    const count = isCounterSample(sample)
      ? listRequestCountSeries(sample).reduce((sum, counter) => sum + getLastSeriesPoint(counter)[1], 0)
      : 0;
    if (count === previousCount) return false;
    previousCount = count;
  }
  return true;
};

/** A candidate metrics endpoint. `by` names the annotation, monitor or port name that declared it. */
interface MetricsEndpointCandidate {
  readonly where: ScrapeEndpointSpec;
  readonly by: string;
  /** The endpoint as resolved for the stable pod that is used as a sample. */
  readonly endpoint: PodMetricsEndpoint;
}

type UnresolvedCandidate = Omit<MetricsEndpointCandidate, 'endpoint'>;

const MAX_ENDPOINT_CANDIDATES = 3;
/** Matches port names such as `metrics`, `http-metrics`, `http-prom` and `prometheus`. */
const METRICS_PORT_NAME = /(^|-)(metrics|prom|prometheus)(-|$)/;

/**
 * Finds candidate metrics endpoints from the pod's annotations, the monitors in its namespace, and its port names.
 * Kinds that cannot be listed are skipped.
 */
export const findMetricsEndpointCandidates = async (
  pod: KubeObject,
  cluster: Pick<Cluster, 'list'>,
  signal: AbortSignal,
): Promise<readonly MetricsEndpointCandidate[]> => {
  const { namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const listAll = async (kind: ResourceKind): Promise<readonly KubeObject[]> => {
    const listResult = await cluster.list(createListRef(kind, namespace), signal);
    return listResult.kind === 'ok' ? listResult.value : [];
  };
  const [podMonitors, serviceMonitors] = await Promise.all([
    listAll(COPIED_RESOURCE_KINDS.PodMonitor),
    listAll(COPIED_RESOURCE_KINDS.ServiceMonitor),
  ]);
  const services =
    serviceMonitors.length === 0
      ? []
      : (await listAll(SERVICE)).filter((service) => serviceSelectsLabels(service, labels));
  const candidates: readonly UnresolvedCandidate[] = [
    { where: { kind: 'auto' }, by: 'their annotations' },
    ...podMonitors.flatMap((monitor) => listCandidatesFromMonitor(monitor, pod, 'podMetricsEndpoints', (name) => name)),
    ...serviceMonitors.flatMap((monitor) =>
      services.flatMap((service) =>
        listCandidatesFromMonitor(monitor, service, 'endpoints', (name) => getServiceTargetPort(service, name)),
      ),
    ),
    ...(annotations['prometheus.io/scrape'] === 'false' ? [] : listCandidatesFromPortNames(pod)),
  ];
  const endpoints = candidates.flatMap((candidate): readonly MetricsEndpointCandidate[] => {
    const endpoint = resolvePodMetricsEndpoint(pod, candidate.where);
    return endpoint.ok ? [{ ...candidate, endpoint: endpoint.value }] : [];
  });
  const byUrl = Map.groupBy(endpoints, ({ endpoint: { scheme, port, path } }) => `${scheme}:${port}${path}`);
  return [...byUrl.values()].flatMap((duplicates) => duplicates.slice(0, 1)).slice(0, MAX_ENDPOINT_CANDIDATES);
};

const listCandidatesFromPortNames = (pod: KubeObject): readonly UnresolvedCandidate[] =>
  listPodPorts(pod)
    .filter(({ name }) => METRICS_PORT_NAME.test(name))
    .map(({ name }) => ({ where: { kind: 'port', port: name, path: '/metrics' }, by: 'the port name' }));

/**
 * In a monitor's endpoint, `port` is the name of a pod port or Service port, and takes precedence over `targetPort`
 * (prometheus-operator@0664831, pkg/apis/monitoring/v1/podmonitor_types.go).
 */
const listCandidatesFromMonitor = (
  monitor: KubeObject,
  selected: KubeObject,
  key: string,
  resolvePort: (name: string) => unknown,
): readonly UnresolvedCandidate[] => {
  if (
    !matchesLabelSelector(parseKubeLabelSelector(asRecord(monitor['spec'])['selector']), selected.metadata.labels ?? {})
  )
    return [];
  return asArray(asRecord(monitor['spec'])[key])
    .map(asRecord)
    .flatMap((monitorEndpoint): readonly UnresolvedCandidate[] => {
      const name = asString(monitorEndpoint['port']);
      const port = name ? resolvePort(name) : (monitorEndpoint['portNumber'] ?? monitorEndpoint['targetPort']);
      if (typeof port !== 'string' && typeof port !== 'number') return [];
      const [path, scheme] = [
        asString(monitorEndpoint['path']) || '/metrics',
        asString(monitorEndpoint['scheme'])?.toLowerCase() || 'http',
      ];
      return [
        { where: { kind: 'port', port: String(port), path, scheme }, by: `${monitor.kind} ${monitor.metadata.name}` },
      ];
    });
};

const getServiceTargetPort = (service: KubeObject, name: string): unknown => {
  const port = asBuiltInKind('Service', service).spec?.ports?.find((servicePort) => servicePort.name === name);
  return port?.targetPort ?? port?.port;
};
