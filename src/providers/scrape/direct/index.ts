import { asKind } from '../../../kube/objects/built-in.ts';
import { isReady } from '../../../kube/objects/conditions.ts';
import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import { type KubeObject, listRef, type ResourceKind, SERVICE } from '../../../kube/objects/objects.ts';
import { podPorts } from '../../../kube/objects/pod-ports.ts';
import { matches, selectorOf, selects } from '../../../kube/objects/selecting.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Cluster } from '../../../ports/cluster.ts';
import type { MetricsProvider } from '../../../ports/metrics-provider.ts';
import type { SourcesSpec } from '../../../rollout/model/providers-spec.ts';
import {
  type BoundQuery,
  type BucketSeries,
  labelsOf,
  type Sample,
  type Series,
} from '../../../rollout/model/sample.ts';
import { fieldsOf, listOf, textOf } from '../../../util/shape.ts';
import type { Arm, Ms } from '../../../util/units.ts';
import { throttle } from '../../combined.ts';
import { checkingLabels } from '../../prometheus/lost-labels.ts';
import { type CounterQuery, createCounters, createSelectors } from '../counters.ts';
import { createScrape, isOfCounters } from '../index.ts';
import { createPodReader, type Endpoint, endpointOf, type PodReader, type Where } from '../read-pod.ts';
import { agree, lastOf, requestsIn } from './agreement.ts';
import { isTold, type Told, twinsOf } from './twins.ts';

const CHOOSE_MS: Ms = 5_000;
/** The longest that a Prometheus result waits for the pods. */
const READ_MS: Ms = 1_500;
/** An arm of which no pod answered so many times in a row is left alone for a while. */
const SILENT = { looks: 3, ms: 15_000 } as const;

const within = (ms: Ms, signal: AbortSignal): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(ms)]);

/** Vendors and web endpoints have their own query languages. */
const isOfPrometheus = (query: BoundQuery): query is CounterQuery =>
  isOfCounters(query) && !('store' in query) && !('from' in query);

/**
 * The default when `scrape` is not set: extends Prometheus counters with direct scrapes. Prometheus is still queried,
 * and fills gaps such as the time between two jobs or an unresponsive pod.
 */
export const withDirectScrape = (
  store: MetricsProvider,
  sources: SourcesSpec,
  options: DirectScrapeOptions,
): MetricsProvider => {
  const { prometheus, scrape, scrapeRouter, scrapeOff } = sources;
  if (prometheus === null || scrape !== null || scrapeRouter !== null || scrapeOff === true) return store;
  let isTried = false;
  let chosen: { readonly metrics: readonly string[]; readonly source: MetricsProvider } = {
    metrics: [],
    source: store,
  };
  const readAhead: NonNullable<MetricsProvider['readAhead']> = async (queries, signal) => {
    const ofStable = queries.filter(isOfPrometheus).filter(({ arm }) => arm === 'stable');
    if (ofStable.length === 0) return null;
    isTried = true;
    const { metrics, how, pods } = await choose(store, ofStable, options, within(CHOOSE_MS, signal));
    chosen = { metrics, source: pods === null ? store : checkingLabels(joined(store, pods, options)) };
    return { metrics, how };
  };
  return {
    ...store,
    readAhead,
    sample: async (queries, from, to, signal) => {
      const isRollout = queries.some(({ arm }) => arm === 'canary');
      // A job that resumes a rollout has run no pre-flight, and may have different permissions. Polls do not wait for
      // this.
      if (isRollout && !isTried) readAhead(queries, signal).catch(() => null);
      const quick = isRollout ? queries.filter(({ metric }) => chosen.metrics.includes(metric)) : [];
      if (quick.length === 0) return store.sample(queries, from, to, signal);
      const rest = queries.filter((query) => !quick.includes(query));
      const answers = await Promise.all([
        chosen.source.sample(quick, from, to, signal),
        rest.length === 0 ? [] : store.sample(rest, from, to, signal),
      ]);
      return queries.flatMap((query) => answerTo(query, answers.flat()) ?? []);
    },
  };
};

const answerTo = ({ metric, arm }: Pick<Sample, 'metric' | 'arm'>, samples: readonly Sample[]): Sample | undefined =>
  samples.find((one) => one.metric === metric && one.arm === arm);

const joined = (store: MetricsProvider, pods: MetricsProvider, { clock }: DirectScrapeOptions): MetricsProvider => {
  const slow = throttle(store, clock);
  const joinings = new Map<string, Joining>();
  const silent: Record<Arm, { looks: number; at: Ms }> = { stable: { looks: 0, at: 0 }, canary: { looks: 0, at: 0 } };
  const isAsked = ({ arm }: BoundQuery): boolean =>
    silent[arm].looks < SILENT.looks || clock.now() - silent[arm].at >= SILENT.ms;
  return {
    ...store,
    sample: async (queries, from, to, signal) => {
      const areHeard = (): boolean => silent.stable.looks + silent.canary.looks === 0;
      const [stored, read] = await Promise.all([
        (areHeard() ? slow : store).sample(queries, from, to, signal),
        pods.sample(queries.filter(isAsked), from, to, within(READ_MS, signal)),
      ]);
      for (const [arm, samples] of Map.groupBy(read, (one) => one.arm)) {
        const isSilent = !samples.some(isTold) && samples.some(({ kind }) => kind === 'error');
        silent[arm] = { looks: isSilent ? silent[arm].looks + 1 : 0, at: clock.now() };
      }
      const isAhead = Math.max(silent.stable.looks, silent.canary.looks) < SILENT.looks;
      return stored.map((sample) => {
        const key = `${sample.arm} ${sample.metric}`;
        const join = joinings.get(key) ?? createJoining();
        joinings.set(key, join);
        return { ...join(sample, answerTo(sample, read), from), ...(isAhead && { isAhead }) };
      });
    },
  };
};

type Points = Series['points'];

/** One directly scraped counter. `series` keeps the readings that may still be queried, and always the last. */
interface Track<Kind> {
  readonly series: Kind;
  readonly first: Points[number];
}

/** Tolerated clock skew between Prometheus and the runner. Within it, an out-of-order point is not a counter reset. */
const SKEW_MS: Ms = 10_000;

/** Prometheus points before the first and after the last direct reading, with the readings between. */
const spliced = (stored: Points, { series: { points }, first }: Track<Series>): Points => {
  const last = points.at(-1) ?? first;
  return [
    ...stored.filter(([at, value]) => at < first[0] - (value > first[1] ? SKEW_MS : 0)),
    ...points,
    ...stored.filter(([at, value]) => at > last[0] + (value < last[1] ? SKEW_MS : 0)),
  ];
};

const withReading = <Kind extends Series>(track: Track<Kind> | undefined, read: Kind, from: Ms): Track<Kind> => {
  if (track === undefined) return { series: read, first: read.points[0] ?? [0, 0] };
  const known = track.series.points;
  const all = [...known, ...read.points.filter(([at]) => at > (known.at(-1)?.[0] ?? 0))];
  const start = all.findLastIndex(([at]) => at <= from);
  return { ...track, series: { ...read, points: all.slice(Math.max(0, start)) } };
};

const keyOf = (id: string, one: Series | BucketSeries): string => ('bound' in one ? `${one.bound} ${id}` : id);

type Join<Kind> = (stored: readonly Kind[], read: readonly Kind[], from: Ms) => readonly Kind[];

/** A counter keeps the id that it was first handed on by: under a second one all of it would count again. */
const createSide = <Kind extends Series>(): Join<Kind> => {
  const tracks = new Map<string, Track<Kind>>();
  /** Maps Prometheus ids to pod ids, and pod ids to the ids that are reported. */
  const [twins, names] = [new Map<string, string>(), new Map<string, string>()];
  return (stored, read, from) => {
    for (const one of read) tracks.set(keyOf(one.id, one), withReading(tracks.get(keyOf(one.id, one)), one, from));
    const [strangers, paired] = [stored.filter(({ id }) => !twins.has(id)), new Set(twins.values())];
    const single = [...tracks.values()].map(({ series }) => series).filter(({ id }) => !paired.has(id));
    for (const [id, own] of twinsOf(strangers, single)) {
      twins.set(id, own);
      names.set(own, names.get(own) ?? id);
    }
    for (const { id } of read) names.set(id, names.get(id) ?? id);
    const joined = new Map(stored.map((one) => [keyOf(twins.get(one.id) ?? one.id, one), one]));
    for (const [key, track] of tracks) {
      const { series } = track;
      const theirs = joined.get(key);
      if (theirs !== undefined || (series.points.at(-1)?.[0] ?? 0) >= from)
        joined.set(key, {
          ...series,
          id: names.get(series.id) ?? series.id,
          points: spliced(theirs?.points ?? [], track),
        });
    }
    return [...joined.values()];
  };
};

type Joining = (stored: Sample, read: Sample | undefined, from: Ms) => Sample;

/** For one metric of one arm, joins the Prometheus result with what the pods have counted since. */
export const createJoining = (): Joining => {
  const [requests, failures, buckets] = [createSide<Series>(), createSide<Series>(), createSide<BucketSeries>()];
  const sums = createSide<Series>();
  return (stored, read, from) => {
    const { metric, arm } = stored;
    const { kind } = stored.kind === 'no-data' && isTold(read) ? read : stored;
    const [theirs, own] = [sidesOf(stored), sidesOf(read)];
    if (kind === 'buckets') {
      const joined = sums(theirs.sums, own.sums, from);
      const found = joined.length > 0 ? { sums: joined } : {};
      return { metric, arm, kind, buckets: buckets(theirs.buckets, own.buckets, from), ...found };
    }
    if (kind !== 'counters') return stored;
    return {
      metric,
      arm,
      kind,
      requests: requests(theirs.requests, own.requests, from),
      failures: failures(theirs.failures, own.failures, from),
    };
  };
};

interface Sides {
  readonly requests: readonly Series[];
  readonly failures: readonly Series[];
  readonly buckets: readonly BucketSeries[];
  readonly sums: readonly Series[];
}

const sidesOf = (sample: Sample | undefined): Sides => ({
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

/** The metrics that pods are read for; `how` says where, or why for none. */
interface Choice {
  readonly metrics: readonly string[];
  readonly how: string;
  readonly pods: MetricsProvider | null;
}

/** A little less than the time between two looks at a canary that seems to fail. */
const ROUND_MS: Ms = 200;

const none = (how: string): Choice => ({ metrics: [], how, pods: null });

/** Tries direct scraping with stable's `queries`. In any doubt, a metric stays with Prometheus. */
export const choose = async (
  store: MetricsProvider,
  queries: readonly CounterQuery[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<Choice> => {
  const { cluster, clock } = options;
  const listed = queries[0] === undefined ? null : await cluster.list(queries[0].pods, signal);
  const pod =
    listed?.kind === 'ok' ? listed.value.find((one) => isReady(one) && !one.metadata.deletionTimestamp) : undefined;
  if (pod === undefined) return none('no stable pod is available to scrape');
  const places = await placesOf(pod, cluster, signal);
  if (places.length === 0)
    return none('no annotation, PodMonitor, ServiceMonitor or port name identifies their metrics endpoint');
  const { namespace = '' } = pod.metadata;
  const may = await cluster.can([{ verb: 'get', group: '', resource: 'pods/proxy', namespace, name: null }], signal);
  if (may.kind !== 'ok' || may.value[0] !== true)
    return none("it needs `get` on `pods/proxy`, which allows any GET on any port of the namespace's pods");
  const stored = await store.sample(queries, clock.now(), clock.now(), signal);
  const refused: string[] = [];
  for (const place of places) {
    const choice = await tryPlace(place, queries, stored, options, signal);
    if (choice.pods !== null) return choice;
    refused.push(choice.how);
  }
  return none(refused.join('; '));
};

const tryPlace = async (
  { where, by, endpoint }: Place,
  queries: readonly CounterQuery[],
  stored: readonly Sample[],
  options: DirectScrapeOptions,
  signal: AbortSignal,
): Promise<Choice> => {
  // Unasked, nothing is sent to a pod's address: in the runner's network it may be somebody else's.
  const ways = { ...options, http: null };
  const read = await createScrape({ ...ways, spec: where }).sample(queries, 0, 0, signal);
  const doubts = await Promise.all(
    queries.map(async (query, index) => {
      const [theirs, own] = [stored.find(({ metric }) => metric === query.metric), read[index]];
      if (own?.kind === 'error' && own.code === 'metrics-unreachable') return 'they do not return metrics';
      if (!isTold(theirs) || !isTold(own) || !agree(query, theirs, own))
        return 'they do not expose the series that Prometheus has';
      const isCounted = await countsReads(query, theirs, { reader: createPodReader(ways), endpoint }, signal);
      return isCounted ? 'they appear to count each scrape as a request' : null;
    }),
  );
  const metrics = queries.filter((_, index) => doubts[index] === null).map(({ metric }) => metric);
  const how = `at \`:${endpoint.port}${endpoint.path.slice(0, 250)}\` (from ${by})`;
  if (metrics.length === 0) return none(`${how} ${doubts[0]}`);
  return { metrics, how, pods: createScrape({ ...ways, spec: where, roundMs: ROUND_MS }) };
};

/** Requests a second beside which one more on each pod moves the canary's share by two points at most. */
const BUSY = { pod: 20, all: 50 } as const;
const MOST_READS = 8;

const perSecond = ({ points }: Series): number => {
  const [first, last] = [points.at(-5) ?? points[0], points.at(-1)];
  return first === undefined || last === undefined || first === last
    ? 0
    : (1_000 * (last[1] - first[1])) / (last[0] - first[0]);
};

const isBusy = (series: readonly Series[]): boolean =>
  series.reduce((sum, one) => sum + perSecond(one), 0) >=
  Math.max(BUSY.all, BUSY.pod * new Set(series.map(({ pod }) => pod)).size);

/**
 * Whether reading the pods could pass for users. Many apps count a request for their metrics like any other: with little
 * traffic the canary would seem to have more than its share, and enough requests where it had none.
 */
const countsReads = async (
  query: CounterQuery,
  stored: Told,
  { reader, endpoint }: { readonly reader: PodReader; readonly endpoint: Endpoint },
  signal: AbortSignal,
): Promise<boolean> => {
  const series = requestsIn(stored);
  if (series.some(({ id }) => [...labelsOf(id).values()].includes(endpoint.path))) return true;
  if (isBusy(series)) return false;
  const counters = createCounters(createSelectors());
  let before: number | null = null;
  for (let at = 0; at < MOST_READS; at += 1) {
    const answer = await reader.read(endpoint, signal);
    if (answer.kind !== 'answer') return true;
    const sample = counters.sample(query, [{ ...answer, endpoint, at }]);
    const count = isTold(sample) ? requestsIn(sample).reduce((sum, one) => sum + lastOf(one)[1], 0) : 0;
    if (count === before) return false;
    before = count;
  }
  return true;
};

/** A candidate metrics endpoint, and where it was declared. */
interface Place {
  readonly where: Where;
  readonly by: string;
  /** Resolved for the sampled pod. */
  readonly endpoint: Endpoint;
}

type Candidate = Omit<Place, 'endpoint'>;

const MOST_PLACES = 3;
/** `metrics`, `http-metrics`, `http-prom`, `prometheus` */
const PORT_NAME = /(^|-)(metrics|prom|prometheus)(-|$)/;

/** Candidates from annotations, monitors in the pod's namespace, and port names. Kinds that cannot be listed are skipped. */
export const placesOf = async (
  pod: KubeObject,
  cluster: Pick<Cluster, 'list'>,
  signal: AbortSignal,
): Promise<readonly Place[]> => {
  const { namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const all = async (kind: ResourceKind): Promise<readonly KubeObject[]> => {
    const listed = await cluster.list(listRef(kind, namespace), signal);
    return listed.kind === 'ok' ? listed.value : [];
  };
  const [ofPods, ofServices] = await Promise.all([all(COPIED.PodMonitor), all(COPIED.ServiceMonitor)]);
  const services = ofServices.length === 0 ? [] : (await all(SERVICE)).filter((service) => selects(service, labels));
  const candidates: readonly Candidate[] = [
    { where: { kind: 'auto' }, by: 'their annotations' },
    ...ofPods.flatMap((monitor) => byMonitor(monitor, pod, 'podMetricsEndpoints', (name) => name)),
    ...ofServices.flatMap((monitor) =>
      services.flatMap((service) => byMonitor(monitor, service, 'endpoints', (name) => targetOf(service, name))),
    ),
    ...(annotations['prometheus.io/scrape'] === 'false' ? [] : byName(pod)),
  ];
  const places = candidates.flatMap((one): readonly Place[] => {
    const endpoint = endpointOf(pod, one.where);
    return endpoint.ok ? [{ ...one, endpoint: endpoint.value }] : [];
  });
  const alike = Map.groupBy(places, ({ endpoint: { scheme, port, path } }) => `${scheme}:${port}${path}`);
  return [...alike.values()].flatMap((same) => same.slice(0, 1)).slice(0, MOST_PLACES);
};

const byName = (pod: KubeObject): readonly Candidate[] =>
  podPorts(pod)
    .filter(({ name }) => PORT_NAME.test(name))
    .map(({ name }) => ({ where: { kind: 'port', port: name, path: '/metrics' }, by: 'the port name' }));

/**
 * `port` is a name, of the pod's port or of the Service's, and outranks `targetPort` (prometheus-operator@0664831,
 * pkg/apis/monitoring/v1/podmonitor_types.go).
 */
const byMonitor = (
  monitor: KubeObject,
  selected: KubeObject,
  key: string,
  portOf: (name: string) => unknown,
): readonly Candidate[] => {
  if (!matches(selectorOf(fieldsOf(monitor['spec'])['selector']), selected.metadata.labels ?? {})) return [];
  return listOf(fieldsOf(monitor['spec'])[key])
    .map(fieldsOf)
    .flatMap((one): readonly Candidate[] => {
      const name = textOf(one['port']);
      const port = name ? portOf(name) : (one['portNumber'] ?? one['targetPort']);
      if (typeof port !== 'string' && typeof port !== 'number') return [];
      const [path, scheme] = [textOf(one['path']) || '/metrics', textOf(one['scheme'])?.toLowerCase() || 'http'];
      return [
        { where: { kind: 'port', port: String(port), path, scheme }, by: `${monitor.kind} ${monitor.metadata.name}` },
      ];
    });
};

const targetOf = (service: KubeObject, name: string): unknown => {
  const port = asKind('Service', service).spec?.ports?.find((one) => one.name === name);
  return port?.targetPort ?? port?.port;
};
