import { type Finding, finding } from '../findings/finding.ts';
import type { Clock } from '../ports/clock.ts';
import type { MetricsProvider, SourceCheck } from '../ports/metrics-provider.ts';
import type { BoundQuery, Sample } from '../rollout/model/sample.ts';
import { whereOf } from '../rules/metrics/shown.ts';
import type { Ms } from '../util/units.ts';
import type { MetricDiscovery } from './scrape/check.ts';
import { ROUND_EVERY_MS } from './scrape/check.ts';
import { isOfCounters, needsPrometheus, type PodSource } from './scrape/index.ts';

// One provider over scraped pods and Prometheus.

/** The provider for each metric name. */
type Chosen = Map<string, MetricsProvider>;

/**
 * Prefers counters from the app's pods, then the router's pods, then Prometheus. The choice is made in pre-flight, or
 * at the first sample of a resumed rollout, and is final because points from two providers cannot be mixed. Expressions
 * and history always come from Prometheus.
 */
export const sourceOfSeveral = (
  pods: readonly PodSource[],
  prometheus: MetricsProvider | null,
  clock: Pick<Clock, 'now'>,
): MetricsProvider => {
  const throttled = prometheus === null ? null : throttle(prometheus, clock);
  const all: readonly MetricsProvider[] = throttled === null ? pods : [...pods, throttled];
  const chosen: Chosen = new Map();
  return {
    check: (queries, signal) => checkAll(pods, throttled, chosen, queries, signal),
    sample: async (queries, from, to, signal) => {
      const ask = (source: MetricsProvider, some: readonly BoundQuery[]) => source.sample(some, from, to, signal);
      const found = await decide(
        all,
        chosen,
        queries.filter((query) => isOfCounters(query) && !chosen.has(query.metric)),
        ask,
      );
      const rest = queries.filter((query) => !found.has(query));
      const sourceFor = (query: BoundQuery): MetricsProvider | undefined =>
        isOfCounters(query) ? chosen.get(query.metric) : (throttled ?? pods[0]);
      await Promise.all(
        all.map(async (source) => {
          const mine = rest.filter((query) => sourceFor(query) === source);
          const samples = mine.length === 0 ? [] : await ask(source, mine);
          for (const [index, query] of mine.entries()) found.set(query, samples[index]);
        }),
      );
      return queries.flatMap((query) => found.get(query) ?? []);
    },
    history: async (queries, from, to, signal) =>
      (await (throttled ?? pods[0])?.history(queries, from, to, signal)) ?? [],
  };
};

type RunQuery = (source: MetricsProvider, queries: readonly BoundQuery[]) => Promise<readonly Sample[]>;

const hasData = (sample: Sample | undefined): boolean => sample?.kind === 'counters' || sample?.kind === 'buckets';

/** Each source is asked in turn for what no earlier one has of stable. What nobody has stays open, with the first one's answer. */
const decide = async (
  all: readonly MetricsProvider[],
  chosen: Chosen,
  open: readonly BoundQuery[],
  ask: RunQuery,
): Promise<Map<BoundQuery, Sample | undefined>> => {
  const found = new Map<BoundQuery, Sample | undefined>();
  for (const source of all) {
    const asked = open.filter(({ metric }) => !chosen.has(metric));
    const samples = asked.length === 0 ? [] : await ask(source, asked);
    const ofMetric = (name: string) =>
      asked.flatMap((query, index) => (query.metric === name ? [{ query, sample: samples[index] }] : []));
    for (const name of new Set(asked.map(({ metric }) => metric))) {
      const answers = ofMetric(name);
      // The canary's answers decide only if there is no query for stable.
      const telling = answers.filter(({ query }) => query.arm === 'stable');
      const has = (telling.length === 0 ? answers : telling).some(({ sample }) => hasData(sample));
      if (has) chosen.set(name, source);
      for (const { query, sample } of answers) if (has || !found.has(query)) found.set(query, sample);
    }
  }
  return found;
};

interface Discovered {
  readonly findings: readonly Finding[];
  readonly notices: readonly Finding[];
  /** Queries that no provider has answered so far. */
  readonly open: readonly BoundQuery[];
  readonly missing: ReadonlyMap<string, readonly Finding[]>;
  /** Open metrics that the pods do expose, but that are usable only with `allow`. */
  readonly allowable: ReadonlyMap<string, Answering>;
  readonly intervalMs: Ms | null;
}

interface Answering {
  readonly source: PodSource;
  readonly intervalMs: Ms;
}

/** Tries each pod source for the remaining counters, then Prometheus for the rest and for expressions. */
const checkAll = async (
  pods: readonly PodSource[],
  prometheus: MetricsProvider | null,
  chosen: Chosen,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<SourceCheck> => {
  // Forget earlier choices, because a preset tries several metrics under one name.
  for (const { metric } of queries) chosen.delete(metric);
  const asked = await discoverAll(pods, chosen, queries, signal);
  const { open, missing, allowable } = asked;
  const rest = prometheus === null || open.length === 0 ? null : await prometheus.check(open, signal);
  const unanswered = rest === null ? open : open.filter(({ metric }) => isWrong(rest, metric));
  const answered =
    prometheus === null ? [] : open.filter((query) => isOfCounters(query) && !unanswered.includes(query));
  for (const { metric } of answered) if (prometheus !== null) chosen.set(metric, prometheus);
  const accepted = [...allowable].filter(([name]) => unanswered.some(({ metric }) => metric === name));
  for (const [name, { source }] of accepted) chosen.set(name, source);
  const intervalMs = slowest([asked.intervalMs, ...accepted.map(([, one]) => one.intervalMs)]);
  return {
    findings: [
      ...asked.findings,
      ...(rest?.findings ?? []),
      ...unanswered.flatMap(({ metric }) => missing.get(metric) ?? []),
      ...answered.map(slower),
    ],
    notices: [...asked.notices, ...(rest?.notices ?? [])],
    scrapeIntervalMs: slowest([intervalMs, rest?.scrapeIntervalMs ?? null]),
    ...(intervalMs === null ? {} : { counterIntervalMs: intervalMs }),
    paceMs: intervalMs === null && rest !== null ? rest.paceMs : ROUND_EVERY_MS,
  };
};

const slowest = (intervals: readonly (Ms | null)[]): Ms | null =>
  intervals.reduce((most, one) => (most === null || (one !== null && one > most) ? one : most), null);

const discoverAll = async (
  pods: readonly PodSource[],
  chosen: Chosen,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<Discovered> => {
  const findings: Finding[] = [];
  const notices: Finding[] = [];
  const missing = new Map<string, readonly Finding[]>();
  const allowable = new Map<string, Answering>();
  const intervals: Ms[] = [];
  for (const source of pods) {
    const asked = queries.filter((query) => isOfCounters(query) && !chosen.has(query.metric));
    if (asked.length === 0) break;
    const discovery = await source.discover(asked, signal);
    const intervalMs = discovery.scrapeIntervalMs ?? ROUND_EVERY_MS;
    findings.push(...discovery.about);
    // If these pods lack the label that identifies failures, a later source may have it.
    const isUsable = ({ has, findings: its }: MetricDiscovery): boolean =>
      has && !its.some(({ severity }) => severity === 'error');
    for (const one of discovery.metrics) {
      if (!isUsable(one)) {
        missing.set(one.metric, [...(missing.get(one.metric) ?? []), ...one.findings]);
        if (one.has && !allowable.has(one.metric)) allowable.set(one.metric, { source, intervalMs });
      } else {
        chosen.set(one.metric, source);
        findings.push(...one.findings);
        notices.push(...(one.notices ?? []));
      }
    }
    if (discovery.metrics.some(isUsable)) intervals.push(intervalMs);
  }
  const open = queries.filter(({ metric }) => !chosen.has(metric));
  for (const query of open) if (!isOfCounters(query)) missing.set(query.metric, [needsPrometheus(query)]);
  return { findings, notices, open, missing, allowable, intervalMs: slowest(intervals) };
};

const isWrong = ({ findings }: SourceCheck, metric: string): boolean =>
  findings.some(
    ({ severity, where }) => severity === 'error' && (where === whereOf({ metric }) || where === 'prometheus'),
  );

const slower = ({ metric }: BoundQuery): Finding =>
  finding(
    'scrape-fallback',
    whereOf({ metric }),
    'The direct pod scrape does not provide this metric. It is read from Prometheus, which discovers new pods later.',
  );

/** The same poll interval as Prometheus on its own. */
const EVERY_MS: Ms = 5_000;
/** Timers may come early. */
const SLACK_MS: Ms = 250;

/**
 * Caches Prometheus counter results while other sources are polled every second. Repeated points are not counted twice.
 * Expressions have their own interval.
 */
export const throttle = (source: MetricsProvider, clock: Pick<Clock, 'now'>): MetricsProvider => {
  const known = new Map<
    string,
    { readonly askedAt: Ms; readonly query: string; readonly sample: Sample | undefined }
  >();
  const keyOf = ({ metric, arm }: BoundQuery): string => JSON.stringify([metric, arm]);
  return {
    ...source,
    sample: async (queries, from, to, signal) => {
      const now = clock.now();
      const isKnown = (query: BoundQuery): boolean => {
        const last = known.get(keyOf(query));
        const isSame = last?.query === JSON.stringify(query);
        return isSame && now >= last.askedAt && now - last.askedAt < EVERY_MS - SLACK_MS;
      };
      const asked = queries.filter((query) => !isKnown(query));
      const samples = asked.length === 0 ? [] : await source.sample(asked, from, to, signal);
      const fresh = new Map(asked.map((query, index) => [query, samples[index]]));
      for (const [query, sample] of fresh)
        if (query.kind !== 'measured') known.set(keyOf(query), { askedAt: now, query: JSON.stringify(query), sample });
      return queries.flatMap((query) => (fresh.has(query) ? fresh.get(query) : known.get(keyOf(query))?.sample) ?? []);
    },
  };
};
