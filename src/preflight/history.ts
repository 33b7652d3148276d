import { calibrateMetric } from '../analysis/calibration.ts';
import { computeHistoricalRequestRate } from '../analysis/traffic-estimate.ts';
import { withoutProbesInHistory } from '../analysis/user-history.ts';
import type { EvidenceSpec } from '../analysis/verdict.ts';
import { createFinding, type Finding } from '../findings/finding.ts';
import type { BoundQuery, BucketSeries, Sample, Series } from '../model/sample.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { PlanInputs } from '../rollout/machine/make-plan.ts';
import type { Ms } from '../util/units.ts';
import { formatMetricLocation } from './preset-findings.ts';
import { withStableBaseline } from './preset-signals.ts';

/** The time limit for reading history from a slow metrics provider. */
const HISTORY_TIMEOUT_MS: Ms = 20_000;
/** History is read in chunks of this length, newest first, so that a timeout leaves no gap in the data already read. */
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
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  let progress: readonly QueryProgress[] = historyQueries.map((query) => ({
    query,
    sample: null,
    needsOlderChunk: true,
  }));
  for (let end = to; end > from && progress.some(({ needsOlderChunk }) => needsOlderChunk); end -= HISTORY_CHUNK_MS) {
    const pendingQueries = progress.filter(({ needsOlderChunk }) => needsOlderChunk).map(({ query }) => query);
    const chunkSamples = await raceWithAbort(
      provider.history(pendingQueries, Math.max(from, end - HISTORY_CHUNK_MS), end, deadline),
      deadline,
    );
    if (chunkSamples === null) {
      const reason = signal.aborted ? 'the run was cancelled' : `timed out after ${timeoutMs / 1000}s`;
      return progress.map(
        (queryProgress) => queryProgress.sample ?? buildUnreachableSample(queryProgress.query, reason),
      );
    }
    progress = progress.map((queryProgress) =>
      queryProgress.needsOlderChunk ? withOlderChunk(queryProgress, chunkSamples) : queryProgress,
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

const buildUnreachableSample = ({ metric, arm }: HistoryQuery, message: string): Sample => ({
  metric,
  arm,
  kind: 'error',
  code: 'metrics-unreachable',
  message,
  retryAfterMs: null,
});

const withOlderChunk = ({ query, sample }: QueryProgress, chunkSamples: readonly Sample[]): QueryProgress => {
  const older = chunkSamples.find(({ metric, arm }) => metric === query.metric && arm === query.arm);
  if (older === undefined) return { query, sample, needsOlderChunk: false };
  if (sample === null) return { query, sample: older, needsOlderChunk: hasPoints(older) };
  const joined = joinSamples(older, sample);
  return joined === null ? { query, sample, needsOlderChunk: false } : { query, sample: joined, needsOlderChunk: true };
};

const hasPoints = ({ kind }: Sample): boolean => kind === 'counters' || kind === 'buckets';

/** Joins two consecutive samples of a query. Returns null if the older sample has no points of the same kind. */
const joinSamples = (older: Sample, newer: Sample): Sample | null => {
  if (older.kind === 'counters' && newer.kind === 'counters')
    return {
      ...newer,
      requests: joinSeries(older.requests, newer.requests, getSeriesKey),
      failures: joinSeries(older.failures, newer.failures, getSeriesKey),
    };
  if (older.kind === 'buckets' && newer.kind === 'buckets')
    return { ...newer, buckets: joinSeries(older.buckets, newer.buckets, getBucketSeriesKey) };
  return null;
};

const getSeriesKey = ({ id }: Series): string => id;
const getBucketSeriesKey = ({ id, bound }: BucketSeries): string => `${bound} ${id}`;

const joinSeries = <T extends Series>(older: readonly T[], newer: readonly T[], getKey: (series: T) => string): T[] => {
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

// The functions below read stable's metrics from before the rollout, and calibrate the canary analysis with them.

/**
 * The length of stable's history that is read before a rollout. It is long enough to show whether errors come in
 * bursts.
 */
export const CALIBRATION_HISTORY_MS: Ms = 15 * 60_000;

/** Stable's metric samples from before the rollout starts. */
export interface StableSamples {
  readonly history: readonly Sample[];
  /** The current counter values. They are read for latency metrics, and for metrics without history. */
  readonly current: readonly Sample[];
}

export const findMetricSample = (samples: readonly Sample[], { name }: EvidenceSpec): Sample | null =>
  samples.find(({ metric }) => metric === name) ?? null;

export const getStableSamplesForMetric = (
  { history, current }: StableSamples,
  metric: EvidenceSpec,
): Readonly<Record<keyof StableSamples, Sample | null>> => ({
  history: findMetricSample(history, metric),
  current: findMetricSample(current, metric),
});

export const withoutProbeTraffic = (
  { history, current }: StableSamples,
  metrics: readonly EvidenceSpec[],
): StableSamples => {
  const keepUserTraffic = (sample: Sample): Sample =>
    withoutProbesInHistory(sample, metrics.find(({ name }) => name === sample.metric)?.signals);
  return { history: history.map(keepUserTraffic), current: current.map(keepUserTraffic) };
};

export const readStableSamples = async (
  { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  provider: MetricsProvider,
  queries: readonly BoundQuery[],
): Promise<StableSamples> => {
  const historyQueries = queries.filter(({ kind }) => kind !== 'measured');
  if (historyQueries.length === 0) return { history: [], current: [] };
  const history = await readMetricHistory(provider, historyQueries, now - CALIBRATION_HISTORY_MS, now, signal);
  const hasHistory = ({ metric }: BoundQuery): boolean =>
    history.some((sample) => sample.metric === metric && sample.kind === 'counters');
  const currentQueries = historyQueries.filter((query) => query.kind === 'latency' || !hasHistory(query));
  return { history, current: await provider.sample(currentQueries, now - 60_000, now, signal) };
};

export const calibrateMetrics = (
  metrics: readonly EvidenceSpec[],
  { history, current }: StableSamples,
  canaryPods: number,
  isSticky = false,
): Pick<PlanInputs, 'metrics' | 'calibrations'> & { readonly findings: readonly Finding[] } => {
  const calibratedMetrics = metrics.map((metric) => {
    const calibration = calibrateMetric(
      metric,
      findMetricSample(history, metric),
      canaryPods,
      findMetricSample(current, metric),
      isSticky,
    );
    return { metric, calibration };
  });
  return {
    metrics: calibratedMetrics.map(({ metric, calibration }) =>
      withStableBaseline(
        metric,
        findMetricSample(history, metric),
        metric.kind === 'counted' ? [null] : calibration.bounds,
      ),
    ),
    calibrations: Object.fromEntries(calibratedMetrics.map(({ metric, calibration }) => [metric.name, calibration])),
    findings: calibratedMetrics.flatMap(({ metric, calibration }) => [
      ...(calibration.history === null && !hasOnlyProbeTraffic(metric, history) ? [buildNoHistoryFinding(metric)] : []),
      ...(metric.kind === 'latency' && calibration.bounds.length === 0 ? [buildMissingBucketsFinding(metric)] : []),
    ]),
  };
};

/** True if a preset's history contains only health probes. The low-traffic check already warns about this. */
const hasOnlyProbeTraffic = (metric: EvidenceSpec, history: StableSamples['history']): boolean =>
  metric.signals !== undefined && computeHistoricalRequestRate(findMetricSample(history, metric)) === 0;

const buildNoHistoryFinding = ({ name }: EvidenceSpec): Finding =>
  createFinding(
    'metrics-no-history',
    formatMetricLocation({ name }),
    'The metrics provider has no history for stable. Whether its errors come in bursts will be measured during the steps.',
    'Until stable has had a few errors, a rollback needs a few more failed requests. 15 minutes of history avoids this.',
  );

const buildMissingBucketsFinding = ({ name }: EvidenceSpec): Finding =>
  createFinding(
    'histogram-missing-buckets',
    formatMetricLocation({ name }),
    "Stable's histogram has no finite bucket to compare latency on.",
    'Check that `histogram` selects the `_bucket` series.',
  );
