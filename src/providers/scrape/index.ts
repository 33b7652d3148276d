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
  /** This source's part of what is read from pods in a second; all of it when left out. */
  readonly bytesPerSecond?: number;
};

/** The pods of each arm, at a port and path of theirs. */
export const createScrape = (options: ScrapeOptions & { readonly spec: Where }): PodSource => {
  const { cluster, bytesPerSecond = BYTES_PER_SECOND } = options;
  return createPodSource({
    ...options,
    name: 'scrape',
    whose: 'the stable pods',
    podsOf: ({ pods }) => ({ key: refKey(pods), list: (signal) => cluster.list(pods, signal) }),
    bytesPerSecond: bytesPerSecond / 2,
  });
};

/**
 * Scrapes the pods behind a router's Service. Each has both arms' counters, distinguished by the router's labels. Its
 * `namespace` and `pod` labels become `exported_…`.
 */
export const createRouterScrape = (options: ScrapeOptions & { readonly spec: RouterScrapeSpec }): PodSource => {
  const { cluster, bytesPerSecond = BYTES_PER_SECOND, spec } = options;
  const pods = { key: 'router', list: podsBehind(cluster, spec) };
  return createPodSource({
    ...options,
    spec: { kind: 'port', port: spec.port, path: spec.path },
    name: 'scrape-router',
    whose: `the pods behind Service ${spec.namespace}/${spec.service}`,
    podsOf: () => pods,
    bytesPerSecond,
  });
};

/** A Service without a selector has no pods that could be named. */
const podsBehind = (cluster: ScrapeOptions['cluster'], { namespace, service }: RouterScrapeSpec): PodSet['list'] => {
  let selector: string | null = null;
  return async (signal): Promise<CallResult<readonly KubeObject[]>> => {
    if (selector === null) {
      const read = await cluster.read(objectRef(SERVICE, namespace, service), signal);
      if (read.kind !== 'ok') return read;
      selector = selectorOf(read.value);
    }
    if (selector === null || selector === '')
      return { kind: 'invalid', message: `Service ${namespace}/${service} has no selector`, causes: [] };
    return cluster.list(listRef(POD, namespace, selector), signal);
  };
};

const selectorOf = ({ spec }: KubeObject): string | null => {
  const selector: unknown = typeof spec === 'object' && spec !== null && 'selector' in spec ? spec.selector : null;
  if (typeof selector !== 'object' || selector === null) return null;
  return Object.entries(selector)
    .map(([label, value]) => `${label}=${value}`)
    .join(',');
};

interface PodSourceOptions {
  /** The input it comes from, for findings. */
  readonly name: 'scrape' | 'scrape-router';
  /** Whose pods they are, for messages: `stable's pods`. */
  readonly whose: string;
  readonly spec: Where;
  /** Sets of pods: a query's own. Queries with the same key share one list and one round. */
  readonly podsOf: (query: BoundQuery) => PodSet;
  /** Per set of pods. */
  readonly bytesPerSecond: number;
  /** As in `RoundsOptions`. */
  readonly roundMs?: Ms;
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

interface PodSet {
  readonly key: string;
  readonly list: (signal: AbortSignal) => Promise<CallResult<readonly KubeObject[]>>;
}

/** A provider that scrapes pods and can discover their metrics. */
export interface PodSource extends MetricsProvider {
  /** Like `check`, but also returns which metrics the stable pods expose. */
  discover(queries: readonly BoundQuery[], signal: AbortSignal): Promise<Discovery>;
}

interface Discovery extends Pick<SourceCheck, 'scrapeIntervalMs'> {
  /** About the pods, whatever is asked. */
  readonly about: readonly Finding[];
  /** About each metric that was asked for. */
  readonly metrics: readonly MetricDiscovery[];
}

/**
 * Scrapes pods directly, seconds ahead of Prometheus. There is no history before the first scrape. Readings use the
 * time of receipt, and exposed timestamps are ignored.
 */
const createPodSource = (options: PodSourceOptions): PodSource => {
  const { clock, bytesPerSecond } = options;
  const reader = createPodReader(options);
  const selectors = createSelectors();
  const counters = createCounters(selectors);
  const sets = new Map<string, Rounds>();
  const roundOf = (query: BoundQuery, signal: AbortSignal): Promise<Round> => {
    const { key, list } = options.podsOf(query);
    const rounds =
      sets.get(key) ?? createRounds({ ...options, list, reader, budget: createBudget(clock, bytesPerSecond) });
    sets.set(key, rounds);
    return rounds.next(signal);
  };
  const discover: PodSource['discover'] = async (queries, signal) => {
    const rounds = await Promise.all(queries.map((query) => (isOfCounters(query) ? roundOf(query, signal) : null)));
    const asked = [...new Set(rounds)].filter((round) => round !== null);
    return {
      about: asked.flatMap((round) => findingsOf(options, round)),
      metrics: await Promise.all(
        queries.map((query, index) =>
          isOfCounters(query)
            ? discoverMetric(query, rounds[index] ?? null, selectors)
            : { metric: query.metric, has: false, findings: [needsPrometheus(query)] },
        ),
      ),
      scrapeIntervalMs: intervalOf(asked),
    };
  };
  return {
    discover,
    check: async (queries, signal) => {
      const { about, metrics, scrapeIntervalMs } = await discover(queries, signal);
      const findings = [...about, ...metrics.flatMap((one) => one.findings)];
      const notices = metrics.flatMap((one) => one.notices ?? []);
      return { findings, notices, scrapeIntervalMs, paceMs: ROUND_EVERY_MS };
    },
    sample: (queries, _from, _to, signal) =>
      Promise.all(
        queries.map(async (query) =>
          isOfCounters(query)
            ? sampleOne(counters, query, await roundOf(query, signal))
            : invalidSample(query, `the ${NEEDS_PROMETHEUS}`),
        ),
      ),
    history: async (queries) => queries.filter(isOfCounters).map((query) => noData(query, 'empty')),
  };
};

export const isOfCounters = (query: BoundQuery): query is CounterQuery => query.kind !== 'measured';

const sampleOne = (counters: Counters, query: CounterQuery, round: Round): Sample => {
  const error = (message: string, retryAfterMs: Ms | null = null): Sample =>
    errorSample(query, { code: 'metrics-unreachable', message, retryAfterMs });
  if (round.kind === 'unlisted') return error(`the pods could not be listed: ${round.problem.message}`);
  if (round.readings.length > 0) return counters.sample(query, round.readings);
  const { silent, unknown, postponed } = round;
  const waits = silent.flatMap(({ problem }) => problem.retryAfterMs ?? []);
  if (silent.length > 0) return error(silenceText(silent), waits.length === 0 ? null : Math.max(...waits));
  if (postponed > 0) return noData(query, 'stale');
  return unknown[0] === undefined ? noData(query, 'empty') : error(unknown[0]);
};

const NEEDS_PROMETHEUS =
  'query is a PromQL expression, which needs `prometheus`. Direct scraping supports only counters';

export const needsPrometheus = ({ metric }: BoundQuery): Finding =>
  finding(
    'query-needs-prometheus',
    whereOf({ metric }),
    `The ${NEEDS_PROMETHEUS}.`,
    'Add `prometheus`, or use `requests` and `failures`.',
  );
