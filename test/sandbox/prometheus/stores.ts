// Models stores that answer for a Prometheus, and in which the series of one scrape do not appear together.

import { crc32 } from 'node:zlib';
import type { Point, SeriesStore, StoredSeries } from './samples.ts';

/**
 * With `remote-write`, a receiver gets the samples of one Prometheus. With `thanos`, a querier merges two replicas and
 * drops their replica label.
 */
export const STORE_KINDS = ['remote-write', 'thanos'] as const;
export type StoreKind = (typeof STORE_KINDS)[number];

/** Computes a series' points only if a query selects it. */
const withLazyPoints = ({ labels }: StoredSeries, listPoints: () => Point[]): StoredSeries => {
  let points: Point[] | undefined;
  return {
    labels,
    get points() {
      points ??= listPoints();
      return points;
    },
  };
};

/**
 * Remote write spreads series over shards by their hash, and each shard sends what it has after 5 s
 * (prometheus/prometheus, `BatchSendDeadline` in config/config.go). A VictoriaMetrics cluster spreads them over its
 * nodes in the same way, and each flushes every 2 s (lib/storage/raw_row.go).
 */
const SHARD_COUNT = 3;
const BATCH_DEADLINE_MS = 5_000;
const FLUSH_MS = 2_000;

const floorToPeriod = (at: number, periodMs: number, shard: number): number =>
  at - ((at + Math.round((shard * periodMs) / SHARD_COUNT)) % periodMs);

/** Returns the samples that a remote-write receiver has made searchable by `now`. */
export const viewThroughRemoteWrite = (samples: SeriesStore, now: number): SeriesStore => {
  const view: SeriesStore = new Map();
  for (const [key, series] of samples) {
    const listArrivedPoints = (): Point[] => {
      const shard = crc32(key) % SHARD_COUNT;
      const sentAt = floorToPeriod(floorToPeriod(now, FLUSH_MS, shard), BATCH_DEADLINE_MS, shard);
      return series.points.slice(0, series.points.findLastIndex(([at]) => at < sentAt) + 1);
    };
    view.set(key, withLazyPoints(series, listArrivedPoints));
  }
  return view;
};

const INITIAL_PENALTY_MS = 5_000;

/**
 * Follows the replica with the earlier sample, and skips the other's samples for twice the last gap. Each series is
 * merged by itself, from the start of the query's range (thanos-io/thanos, `dedupSeriesIterator` in pkg/dedup/iter.go).
 */
const mergeWithPenalty = (replicas: readonly (readonly Point[])[]): Point[] => {
  const merged: Point[] = [];
  let followed = -1;
  let penaltyMs = 0;
  for (;;) {
    const lastAt = merged.at(-1)?.[0] ?? Number.NEGATIVE_INFINITY;
    const [a, b] = replicas.map((points, index) =>
      points.find(([at]) => at > lastAt + (index === followed ? 0 : penaltyMs)),
    );
    const next = a !== undefined && (b === undefined || a[0] <= b[0]) ? a : b;
    if (next === undefined) return merged;
    followed = next === a ? 0 : 1;
    if (a !== undefined && b !== undefined)
      penaltyMs = merged.length === 0 ? INITIAL_PENALTY_MS : 2 * (next[0] - lastAt);
    merged.push(next);
  }
};

const LOOKBACK_MS = 300_000;
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Returns how far back a query reads. A range selector or a function of one needs no lookback. */
const estimateQueryRangeMs = (query: string): number => {
  let rangeMs = 0;
  for (const [, count, unit = '', kind] of query.matchAll(/\[(\d+)(ms|[smhd])([:\]])/g))
    rangeMs = Math.max(rangeMs, Number(count) * (UNIT_MS[unit] ?? 0) + (kind === ':' ? LOOKBACK_MS : 0));
  return rangeMs || LOOKBACK_MS;
};

/** Returns the samples from which a Thanos querier evaluates a query. */
export const viewThroughThanos = (replicas: readonly SeriesStore[], query: string, atMs: number): SeriesStore => {
  const fromMs = atMs - estimateQueryRangeMs(query);
  const view: SeriesStore = new Map();
  for (const [key, series] of replicas.flatMap((samples) => [...samples])) {
    const listReplicaPoints = (samples: SeriesStore): Point[] =>
      (samples.get(key)?.points ?? []).filter(([at]) => at >= fromMs && at <= atMs);
    view.set(
      key,
      withLazyPoints(series, () => mergeWithPenalty(replicas.map(listReplicaPoints))),
    );
  }
  return view;
};
