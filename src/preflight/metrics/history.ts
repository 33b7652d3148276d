// Reads the history of metric queries in chunks, within a time limit.

import type { BoundQuery, BucketSeries, Sample, Series } from '../../base/model/sample.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { Ms } from '../../base/util/units.ts';

/** The time limit for reading history from a slow metrics provider. */
const HISTORY_TIMEOUT_MS: Ms = 20_000;
/**
 * Past metrics are read in chunks of this length, newest first, so that a timeout leaves no gap in the data already
 * read.
 */
const HISTORY_CHUNK_MS: Ms = 30 * 60_000;

type HistoryQuery = Extract<BoundQuery, { readonly kind: 'counted' | 'latency' }>;

/**
 * Reads the history of counter and latency queries, as far back as the provider and the timeout allow. Returns one
 * sample per query and never rejects. A query that cannot be read yields `no-data` if the provider keeps no history,
 * and otherwise `error`.
 */
export const readMetricHistory = async (
  provider: MetricsProvider,
  queries: readonly BoundQuery[],
  from: Ms,
  to: Ms,
  signal: AbortSignal,
  timeoutMs: Ms = HISTORY_TIMEOUT_MS,
): Promise<readonly Sample[]> => {
  const historyQueries = queries.filter((query): query is HistoryQuery => query.kind !== 'measured');
  // A histogram has many more series than a counter. If it times out, the counters' history must not be lost with it.
  const batches = [...Map.groupBy(historyQueries, ({ kind }) => kind).values()];
  const samples = await Promise.all(
    batches.map((batch) => readHistoryInChunks(provider, batch, { from, to, timeoutMs }, signal)),
  );
  const sampleByQuery = new Map(batches.flat().map((query, index) => [query, samples.flat()[index]]));
  return historyQueries.flatMap((query) => sampleByQuery.get(query) ?? []);
};

const readHistoryInChunks = async (
  provider: MetricsProvider,
  historyQueries: readonly HistoryQuery[],
  { from, to, timeoutMs }: { readonly from: Ms; readonly to: Ms; readonly timeoutMs: Ms },
  signal: AbortSignal,
): Promise<readonly Sample[]> => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  let progress: readonly QueryProgress[] = historyQueries.map((query) => ({
    query,
    sample: null,
    needsOlderChunk: true,
  }));
  for (let end = to; end > from && progress.some(({ needsOlderChunk }) => needsOlderChunk); end -= HISTORY_CHUNK_MS) {
    const pendingQueries = progress.filter(({ needsOlderChunk }) => needsOlderChunk).map(({ query }) => query);
    const chunkSamples = await raceWithAbort(
      provider.readHistory(pendingQueries, Math.max(from, end - HISTORY_CHUNK_MS), end, deadline),
      deadline,
    );
    if (chunkSamples === null) {
      const reason = signal.aborted ? 'the run was cancelled' : `timed out after ${timeoutMs / 1000}s`;
      return progress.map(
        (queryProgress) => queryProgress.sample ?? buildUnreachableSample(queryProgress.query, reason),
      );
    }
    progress = progress.map((queryProgress) =>
      queryProgress.needsOlderChunk ? prependOlderHistoryChunk(queryProgress, chunkSamples) : queryProgress,
    );
  }
  return progress.map(
    ({ query, sample }) => sample ?? buildUnreachableSample(query, 'the metrics provider did not respond'),
  );
};

interface QueryProgress {
  readonly query: HistoryQuery;
  /** The history read so far, or null before the first chunk. */
  readonly sample: Sample | null;
  /**
   * True while older chunks should be queried. Reading stops at a missing chunk, because the gap would look like a
   * period without traffic.
   */
  readonly needsOlderChunk: boolean;
}

const raceWithAbort = async <T>(promise: Promise<T>, signal: AbortSignal): Promise<T | null> => {
  if (signal.aborted) return null;
  const aborted = Promise.withResolvers<null>();
  const onAbort = (): void => aborted.resolve(null);
  signal.addEventListener('abort', onAbort);
  try {
    return await Promise.race([promise, aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
};

const buildUnreachableSample = ({ metric, version }: HistoryQuery, message: string): Sample => ({
  metric,
  version,
  kind: 'error',
  code: 'metrics-unreachable',
  message,
  retryAfterMs: null,
});

const prependOlderHistoryChunk = ({ query, sample }: QueryProgress, chunkSamples: readonly Sample[]): QueryProgress => {
  const older = chunkSamples.find(({ metric, version }) => metric === query.metric && version === query.version);
  if (older === undefined) return { query, sample, needsOlderChunk: false };
  if (sample === null) return { query, sample: older, needsOlderChunk: isCounterOrHistogramSample(older) };
  const joined = joinConsecutiveMetricSamples(older, sample);
  return joined === null ? { query, sample, needsOlderChunk: false } : { query, sample: joined, needsOlderChunk: true };
};

const isCounterOrHistogramSample = ({ kind }: Sample): boolean => kind === 'counters' || kind === 'buckets';

/** Joins two consecutive samples of a query. Returns null if the older sample has no points of the same kind. */
export const joinConsecutiveMetricSamples = (older: Sample, newer: Sample): Sample | null => {
  if (older.kind === 'counters' && newer.kind === 'counters')
    return {
      ...newer,
      requests: joinOlderAndNewerSeries(older.requests, newer.requests, getSeriesKey),
      failures: joinOlderAndNewerSeries(older.failures, newer.failures, getSeriesKey),
    };
  if (older.kind !== 'buckets' || newer.kind !== 'buckets') return null;
  return {
    ...newer,
    buckets: joinOlderAndNewerSeries(older.buckets, newer.buckets, getBucketSeriesKey),
    ...(newer.sums && { sums: joinOlderAndNewerSeries(older.sums ?? [], newer.sums, getSeriesKey) }),
  };
};

const getSeriesKey = ({ id }: Series): string => id;
const getBucketSeriesKey = ({ id, bound }: BucketSeries): string => `${bound} ${id}`;

const joinOlderAndNewerSeries = <T extends Series>(
  older: readonly T[],
  newer: readonly T[],
  getKey: (series: T) => string,
): T[] => {
  const olderByKey = new Map(older.map((series) => [getKey(series), series]));
  const joined = newer.map((series) => {
    const olderSeries = olderByKey.get(getKey(series));
    olderByKey.delete(getKey(series));
    const firstTimestamp = series.points[0]?.[0] ?? Number.POSITIVE_INFINITY;
    return olderSeries === undefined
      ? series
      : { ...series, points: [...olderSeries.points.filter(([at]) => at < firstTimestamp), ...series.points] };
  });
  return [...olderByKey.values(), ...joined];
};
