import type { ExposedSample, Labels } from '../counters.ts';
import { createRandomStream } from '../random.ts';
import type { SeriesStore } from './samples.ts';
import { appendSample, getCachedSeriesKey } from './samples.ts';

/**
 * Configures two Prometheus replicas that scrape the same targets at different times. With `in-turn`, they answer
 * queries alternately, as behind a load balancer. With `at-random`, either one answers each query, as through the API
 * server's service proxy (`ResourceLocation` in pkg/registry/core/service/storage/storage.go). With `labelled`, every
 * response has the series of both with a `prometheus_replica` label, as in Thanos without deduplication.
 */
export interface ReplicaOptions {
  readonly mode: 'in-turn' | 'at-random' | 'labelled';
  /** The time by which the second replica's scrapes follow the first's. */
  readonly skewMs: number;
}

export interface PrometheusReplica {
  readonly samples: SeriesStore;
  readonly skewMs: number;
  /** The labels that the replica adds to every series. */
  readonly labels: Labels;
  /** The series of the replica's last scrape, by target. */
  readonly seen: Map<string, readonly ExposedSample[]>;
}

export const createPrometheusReplicas = (
  options?: ReplicaOptions,
): readonly [PrometheusReplica, ...PrometheusReplica[]] => {
  const first: PrometheusReplica = { samples: new Map(), skewMs: 0, labels: {}, seen: new Map() };
  if (options === undefined) return [first];
  const { mode, skewMs } = options;
  const second = { ...first, skewMs, seen: new Map<string, readonly ExposedSample[]>() };
  return mode !== 'labelled'
    ? [first, { ...second, samples: new Map() }]
    : [
        { ...first, labels: { prometheus_replica: 'a' } },
        { ...second, labels: { prometheus_replica: 'b' } },
      ];
};

/** Returns a function that gives the samples of the replica that serves the next query. */
export const createReplicaSelector = (
  replicas: readonly [PrometheusReplica, ...PrometheusReplica[]],
  options?: ReplicaOptions,
): (() => SeriesStore) => {
  let turn = 0;
  const random = createRandomStream(options?.skewMs ?? 0);
  return () => {
    if (options === undefined || options.mode === 'labelled') return replicas[0].samples;
    turn += options.mode === 'in-turn' ? 1 : Math.round(random());
    return (replicas[turn % replicas.length] ?? replicas[0]).samples;
  };
};

const withReplicaLabels = (labels: Labels, replicaLabels: Labels): Labels =>
  Object.keys(replicaLabels).length === 0 ? labels : { ...labels, ...replicaLabels };

/** Stores the samples from one scrape of one target. */
export const recordScrape = (
  { samples, labels: replicaLabels }: PrometheusReplica,
  exposed: readonly ExposedSample[],
  at: number,
): void => {
  for (const { labels, value } of exposed) appendSample(samples, withReplicaLabels(labels, replicaLabels), at, value);
};

/** Stores one scrape of all targets, and a staleness marker for each series that has disappeared since the last. */
export const recordScrapeRound = (
  replica: PrometheusReplica,
  samplesByTarget: ReadonlyMap<string, readonly ExposedSample[]>,
  at: number,
): void => {
  const { samples, labels: replicaLabels, seen } = replica;
  for (const exposed of samplesByTarget.values()) recordScrape(replica, exposed, at);
  for (const [target, exposed] of seen) {
    const currentKeys = new Set((samplesByTarget.get(target) ?? []).map(({ labels }) => getCachedSeriesKey(labels)));
    for (const { labels } of exposed) {
      if (!currentKeys.has(getCachedSeriesKey(labels)))
        appendSample(samples, withReplicaLabels(labels, replicaLabels), at, null);
    }
  }
  seen.clear();
  for (const [target, exposed] of samplesByTarget) seen.set(target, exposed);
};
