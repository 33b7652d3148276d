import { type Finding, finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import type { Http } from '../../ports/http.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import type { Ms } from '../../util/units.ts';
import { errorSample, invalidSample, noData } from '../samples.ts';
import { createBudget } from './budget.ts';
import { discoverMetric, type MetricDiscovery } from './check.ts';
import { type CounterQuery, type Counters, createCounters, createSelectors } from './counters.ts';
import type { Where } from './endpoint.ts';
import { findingsOf, intervalOf, ROUND_EVERY_MS, silenceText } from './pods-check.ts';
import { createPodReader } from './read-pod.ts';
import { createRounds, type Round, type Rounds } from './rounds.ts';

export interface PodSourceOptions {
  /** The input it comes from, for findings. */
  readonly name: 'scrape' | 'scrape-router';
  /** Whose pods they are, for messages: `stable's pods`. */
  readonly whose: string;
  readonly spec: Where;
  /** Sets of pods: a query's own. Queries with the same key share one list and one round. */
  readonly podsOf: (query: BoundQuery) => PodSet;
  /** Of each set of pods. */
  readonly bytesPerSecond: number;
  /** As in `RoundsOptions`. */
  readonly roundMs?: Ms;
  readonly http: Pick<Http, 'get'> | null;
  readonly cluster: Pick<Cluster, 'podProxy'>;
  readonly clock: Pick<Clock, 'now'>;
}

export interface PodSet {
  readonly key: string;
  readonly list: (signal: AbortSignal) => Promise<CallResult<readonly KubeObject[]>>;
}

/** A source that reads pods, and can tell which metrics they have. */
export interface PodSource extends MetricsProvider {
  /** As `check`, told apart: what stable's pods have, and what is to be said of them. */
  discover(queries: readonly BoundQuery[], signal: AbortSignal): Promise<Discovery>;
}

export interface Discovery extends Pick<SourceCheck, 'scrapeIntervalMs'> {
  /** About the pods, whatever is asked. */
  readonly about: readonly Finding[];
  /** About each metric that was asked for. */
  readonly metrics: readonly MetricDiscovery[];
}

/**
 * Reads pods themselves: what a metrics store would see seconds later. It has no memory before its first reading. Each
 * reading has the time at which it came in; timestamps that pods write are left out.
 */
export const createPodSource = (options: PodSourceOptions): PodSource => {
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

const NEEDS_PROMETHEUS = 'query is an expression, which needs `prometheus`: pods are asked for counters only';

export const needsPrometheus = ({ metric }: BoundQuery): Finding =>
  finding(
    'query-needs-prometheus',
    whereOf({ metric }),
    `The ${NEEDS_PROMETHEUS}.`,
    'Add `prometheus`, or use `requests` and `failures`.',
  );
