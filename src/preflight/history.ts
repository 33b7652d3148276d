import { calibrate } from '../analysis/calibration.ts';
import { requestsPerMs } from '../analysis/traffic-estimate.ts';
import { ofUsers } from '../analysis/user-history.ts';
import type { EvidenceSpec } from '../analysis/verdict.ts';
import { type Finding, finding } from '../findings/finding.ts';
import type { MetricsProvider } from '../ports/metrics-provider.ts';
import type { Facts } from '../rollout/machine/make-plan.ts';
import type { BoundQuery, BucketSeries, Sample, Series } from '../rollout/model/sample.ts';
import type { Ms } from '../util/units.ts';
import { whereOf } from './preset-findings.ts';
import { withBaseline } from './preset-signals.ts';

/** The limit for reading history from a slow provider. */
const TIMEOUT_MS: Ms = 20_000;
/** The newest piece is asked for first, so that what there was time for is whole. */
const PIECE_MS: Ms = 30 * 60_000;

type Query = Extract<BoundQuery, { readonly kind: 'counted' | 'latency' }>;

/**
 * The history of counter and latency queries, one sample each, as far back as the provider and the timeout allow. Never
 * rejects. A query that could not be read returns `no-data` if the provider keeps no history, otherwise `error`.
 */
export const readHistory = async (
  source: MetricsProvider,
  queries: readonly BoundQuery[],
  from: Ms,
  to: Ms,
  signal: AbortSignal,
  timeoutMs: Ms = TIMEOUT_MS,
): Promise<readonly Sample[]> => {
  const asked = queries.filter((query): query is Query => query.kind !== 'measured');
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  let read: readonly Reading[] = asked.map((query) => ({ query, sample: null, isOpen: true }));
  for (let end = to; end > from && read.some(({ isOpen }) => isOpen); end -= PIECE_MS) {
    const open = read.filter(({ isOpen }) => isOpen).map(({ query }) => query);
    const answers = await orEnd(source.history(open, Math.max(from, end - PIECE_MS), end, deadline), deadline);
    if (answers === null) {
      const why = signal.aborted ? 'the run was cancelled' : `timed out after ${timeoutMs / 1000}s`;
      return read.map((one) => one.sample ?? unread(one.query, why));
    }
    read = read.map((one) => (one.isOpen ? withOlder(one, answers) : one));
  }
  return read.map(({ query, sample }) => sample ?? unread(query, 'the metrics provider did not respond'));
};

interface Reading {
  readonly query: Query;
  /** What was read so far; null: nothing yet. */
  readonly sample: Sample | null;
  /** Older pieces are asked for: beyond one that is missing, the rest would look like silence in between. */
  readonly isOpen: boolean;
}

const orEnd = async <T>(answer: Promise<T>, signal: AbortSignal): Promise<T | null> => {
  if (signal.aborted) return null;
  const ended = Promise.withResolvers<null>();
  const end = (): void => ended.resolve(null);
  signal.addEventListener('abort', end);
  try {
    return await Promise.race([answer, ended.promise]);
  } finally {
    signal.removeEventListener('abort', end);
  }
};

const unread = ({ metric, arm }: Query, message: string): Sample => ({
  metric,
  arm,
  kind: 'error',
  code: 'metrics-unreachable',
  message,
  retryAfterMs: null,
});

const withOlder = ({ query, sample }: Reading, answers: readonly Sample[]): Reading => {
  const older = answers.find(({ metric, arm }) => metric === query.metric && arm === query.arm);
  if (older === undefined) return { query, sample, isOpen: false };
  if (sample === null) return { query, sample: older, isOpen: hasPoints(older) };
  const joined = joinSamples(older, sample);
  return joined === null ? { query, sample, isOpen: false } : { query, sample: joined, isOpen: true };
};

const hasPoints = ({ kind }: Sample): boolean => kind === 'counters' || kind === 'buckets';

/** null: the older one has no points of the same kind. */
const joinSamples = (older: Sample, newer: Sample): Sample | null => {
  if (older.kind === 'counters' && newer.kind === 'counters')
    return {
      ...newer,
      requests: joinSeries(older.requests, newer.requests, idOf),
      failures: joinSeries(older.failures, newer.failures, idOf),
    };
  if (older.kind === 'buckets' && newer.kind === 'buckets')
    return { ...newer, buckets: joinSeries(older.buckets, newer.buckets, bucketOf) };
  return null;
};

const idOf = ({ id }: Series): string => id;
const bucketOf = ({ id, bound }: BucketSeries): string => `${bound} ${id}`;

const joinSeries = <T extends Series>(older: readonly T[], newer: readonly T[], key: (one: T) => string): T[] => {
  const known = new Map(older.map((one) => [key(one), one]));
  const joined = newer.map((one) => {
    const before = known.get(key(one));
    known.delete(key(one));
    const first = one.points[0]?.[0] ?? Number.POSITIVE_INFINITY;
    return before === undefined
      ? one
      : { ...one, points: [...before.points.filter(([at]) => at < first), ...one.points] };
  });
  return [...known.values(), ...joined];
};

// What stable counted before the rollout, and the calibration of the analysis by it.

/** Of stable, before the start: long enough to know how its failures come. */
export const HISTORY_MS: Ms = 15 * 60_000;

/** What stable counted before the start. */
export interface Past {
  readonly history: readonly Sample[];
  /** What its counters show now, where that is needed too: of latencies, and where nothing is remembered. */
  readonly current: readonly Sample[];
}

export const sampleOf = (samples: readonly Sample[], { name }: EvidenceSpec): Sample | null =>
  samples.find(({ metric }) => metric === name) ?? null;

export const pastOf = (
  { history, current }: Past,
  metric: EvidenceSpec,
): Readonly<Record<keyof Past, Sample | null>> => ({
  history: sampleOf(history, metric),
  current: sampleOf(current, metric),
});

export const withoutProbes = ({ history, current }: Past, metrics: readonly EvidenceSpec[]): Past => {
  const users = (sample: Sample): Sample =>
    ofUsers(sample, metrics.find(({ name }) => name === sample.metric)?.signals);
  return { history: history.map(users), current: current.map(users) };
};

export const readPast = async (
  { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  source: MetricsProvider,
  queries: readonly BoundQuery[],
): Promise<Past> => {
  const asked = queries.filter(({ kind }) => kind !== 'measured');
  if (asked.length === 0) return { history: [], current: [] };
  const history = await readHistory(source, asked, now - HISTORY_MS, now, signal);
  const hasHistory = ({ metric }: BoundQuery): boolean =>
    history.some((one) => one.metric === metric && one.kind === 'counters');
  const open = asked.filter((query) => query.kind === 'latency' || !hasHistory(query));
  return { history, current: await source.sample(open, now - 60_000, now, signal) };
};

export const calibrateAll = (
  analysed: readonly EvidenceSpec[],
  { history, current }: Past,
  canaryPods: number,
  isSticky = false,
): Pick<Facts, 'metrics' | 'calibrations'> & { readonly findings: readonly Finding[] } => {
  const found = analysed.map((metric) => {
    const calibration = calibrate(metric, sampleOf(history, metric), canaryPods, sampleOf(current, metric), isSticky);
    return { metric, calibration };
  });
  return {
    metrics: found.map(({ metric, calibration }) =>
      withBaseline(metric, sampleOf(history, metric), metric.kind === 'counted' ? [null] : calibration.bounds),
    ),
    calibrations: Object.fromEntries(found.map(({ metric, calibration }) => [metric.name, calibration])),
    findings: found.flatMap(({ metric, calibration }) => [
      ...(calibration.history === null && !hasNoUsers(metric, history) ? [withoutHistory(metric)] : []),
      ...(metric.kind === 'latency' && calibration.bounds.length === 0 ? [noBounds(metric)] : []),
    ]),
  };
};

/** A preset's history of probes alone: `thinTraffic` warns of that. */
const hasNoUsers = (metric: EvidenceSpec, history: Past['history']): boolean =>
  metric.signals !== undefined && requestsPerMs(sampleOf(history, metric)) === 0;

const withoutHistory = ({ name }: EvidenceSpec): Finding =>
  finding(
    'metrics-no-history',
    whereOf({ name }),
    'The metrics provider has no history for stable. Whether its errors come in bursts will be measured during the steps.',
    'Until stable has had a few errors, a rollback needs a few more failed requests. 15 minutes of history avoids this.',
  );

const noBounds = ({ name }: EvidenceSpec): Finding =>
  finding(
    'histogram-missing-buckets',
    whereOf({ name }),
    "Stable's histogram has no finite bucket to compare latency on.",
    'Check that `histogram` selects the `_bucket` series.',
  );
