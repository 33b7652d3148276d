import { describe, expect, test } from 'vitest';
import type { BoundQuery, Sample } from '../../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../../src/base/ports/metrics-provider.ts';
import { readMetricHistory } from '../../../../src/preflight/metrics/history.ts';

const COMMON_QUERY_FIELDS = {
  version: 'stable',
  replicaLabels: [],
  podList: { apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespace: 'shop', labelSelector: 'app=checkout' },
} as const;
const COUNTED_QUERY: BoundQuery = {
  ...COMMON_QUERY_FIELDS,
  metric: 'errors',
  kind: 'counted',
  requests: 'r',
  failures: 'f',
};
const LATENCY_QUERY: BoundQuery = { ...COMMON_QUERY_FIELDS, metric: 'latency', kind: 'latency', histogram: 'h' };
const MEASURED_QUERY: BoundQuery = { ...COMMON_QUERY_FIELDS, metric: 'p99', kind: 'measured', query: 'q' };

const MINUTE = 60_000;
const TO = Date.parse('2026-03-01T10:00:00Z');
const FROM = TO - 90 * MINUTE;
const NEVER_ABORTED = new AbortController().signal;

type History = MetricsProvider['readHistory'];

/** Creates a metrics provider that implements only `history`. */
const createHistoryProvider = (history: History): MetricsProvider => ({
  check: () => Promise.reject(new Error('not asked')),
  sample: () => Promise.reject(new Error('not asked')),
  readHistory: history,
});

/** Builds one point per minute, excluding `from`. */
const buildMinutePoints = (from: number, to: number): readonly (readonly [number, number])[] =>
  Array.from({ length: (to - from) / MINUTE }, (_, index) => [from + (index + 1) * MINUTE, index] as const);

const buildCounterSample = (from: number, to: number, pods: readonly string[] = ['a']): Sample => ({
  metric: 'errors',
  version: 'stable',
  kind: 'counters',
  requests: pods.map((pod) => ({ id: pod, pod, points: buildMinutePoints(from, to) })),
  failures: [],
});

const buildBucketSample = (from: number, to: number): Sample => ({
  metric: 'latency',
  version: 'stable',
  kind: 'buckets',
  buckets: [0.1, Number.POSITIVE_INFINITY].map((bound) => ({
    id: 'a',
    pod: 'a',
    bound,
    points: buildMinutePoints(from, to),
  })),
});

const NO_DATA_SAMPLE: Sample = { metric: 'errors', version: 'stable', kind: 'no-data', why: 'empty' };

const listRequestTimestamps = (sample: Sample | undefined): readonly number[] =>
  sample?.kind === 'counters' ? (sample.requests[0]?.points ?? []).map(([at]) => at) : [];

describe('readMetricHistory', () => {
  test('reads history in chunks, newest first, and joins them into one sample per query', async () => {
    const requestedRanges: (readonly [number, number])[] = [];
    const history: History = async (queries, from, to) => {
      if (queries.includes(COUNTED_QUERY)) requestedRanges.push([(from - FROM) / MINUTE, (to - FROM) / MINUTE]);
      return queries.map(({ kind }) =>
        kind === 'counted' ? buildCounterSample(from, to) : buildBucketSample(from, to),
      );
    };
    const samples = await readMetricHistory(
      createHistoryProvider(history),
      [COUNTED_QUERY, LATENCY_QUERY, MEASURED_QUERY],
      FROM,
      TO,
      NEVER_ABORTED,
    );

    expect(requestedRanges).toEqual([
      [60, 90],
      [30, 60],
      [0, 30],
    ]);
    expect(samples.map(({ metric }) => metric)).toEqual(['errors', 'latency']);
    expect(listRequestTimestamps(samples[0])).toEqual(buildMinutePoints(FROM, TO).map(([at]) => at));
    expect(samples[1]).toMatchObject({ buckets: [{ bound: 0.1 }, { bound: Number.POSITIVE_INFINITY }] });
    expect(samples[1]?.kind === 'buckets' ? samples[1].buckets.map(({ points }) => points.length) : []).toEqual([
      90, 90,
    ]);
  });

  test('keeps pods that appear only in an older chunk, and drops duplicate points', async () => {
    const history: History = async (_, from, to) => [
      from < TO - 30 * MINUTE ? buildCounterSample(from, to + MINUTE, ['a', 'gone']) : buildCounterSample(from, to),
    ];
    const [sample] = await readMetricHistory(createHistoryProvider(history), [COUNTED_QUERY], FROM, TO, NEVER_ABORTED);
    const requests = sample?.kind === 'counters' ? sample.requests : [];

    expect(requests.map(({ id }) => id).sort()).toEqual(['a', 'gone']);
    expect(new Set(listRequestTimestamps({ ...buildCounterSample(0, 0), requests } as Sample)).size).toBe(
      listRequestTimestamps({ ...buildCounterSample(0, 0), requests } as Sample).length,
    );
    expect(requests.find(({ id }) => id === 'a')?.points).toHaveLength(90);
  });

  test("stops reading a query's history at the first empty chunk, to avoid a gap", async () => {
    const queriedMetrics: string[] = [];
    const history: History = async (queries, from, to) => {
      queriedMetrics.push(...queries.map(({ metric }) => metric));
      return queries.map(({ kind }): Sample => {
        if (kind !== 'counted') return buildBucketSample(from, to);
        return to === TO ? buildCounterSample(from, to) : NO_DATA_SAMPLE;
      });
    };
    const [errors] = await readMetricHistory(
      createHistoryProvider(history),
      [COUNTED_QUERY, LATENCY_QUERY],
      FROM,
      TO,
      NEVER_ABORTED,
    );

    expect(queriedMetrics.toSorted()).toEqual(['errors', 'errors', 'latency', 'latency', 'latency']);
    expect(listRequestTimestamps(errors)).toHaveLength(30);
  });

  test('queries a provider without history only once, and returns its `no-data` sample', async () => {
    let callCount = 0;
    const history: History = async () => {
      callCount += 1;
      return [NO_DATA_SAMPLE];
    };

    expect(await readMetricHistory(createHistoryProvider(history), [COUNTED_QUERY], FROM, TO, NEVER_ABORTED)).toEqual([
      NO_DATA_SAMPLE,
    ]);
    expect(callCount).toBe(1);
  });

  test("returns the provider's error sample unchanged", async () => {
    const error: Sample = {
      metric: 'errors',
      version: 'stable',
      kind: 'error',
      code: 'metrics-unreachable',
      message: 'too many samples',
      retryAfterMs: null,
    };

    expect(
      await readMetricHistory(
        createHistoryProvider(async () => [error]),
        [COUNTED_QUERY],
        FROM,
        TO,
        NEVER_ABORTED,
      ),
    ).toEqual([error]);
  });

  test('returns the chunks read so far when the deadline passes', async () => {
    const history: History = (_, from, to) =>
      to === TO ? Promise.resolve([buildCounterSample(from, to)]) : new Promise(() => undefined);
    const [sample] = await readMetricHistory(
      createHistoryProvider(history),
      [COUNTED_QUERY],
      FROM,
      TO,
      NEVER_ABORTED,
      30,
    );

    expect(listRequestTimestamps(sample)).toHaveLength(30);
  });

  test("keeps a counter's history if a histogram's history times out", async () => {
    const history: History = (queries, from, to) =>
      queries.includes(LATENCY_QUERY) ? new Promise(() => undefined) : Promise.resolve([buildCounterSample(from, to)]);
    const queries = [LATENCY_QUERY, COUNTED_QUERY];
    const [latency, errors] = await readMetricHistory(
      createHistoryProvider(history),
      queries,
      FROM,
      TO,
      NEVER_ABORTED,
      30,
    );

    expect(latency).toMatchObject({ kind: 'error', metric: 'latency' });
    expect(listRequestTimestamps(errors)).toHaveLength(90);
  });

  test('returns a timeout error if the provider never responds', async () => {
    const samples = await readMetricHistory(
      createHistoryProvider(() => new Promise(() => undefined)),
      [COUNTED_QUERY],
      FROM,
      TO,
      NEVER_ABORTED,
      20,
    );

    expect(samples).toMatchObject([{ kind: 'error', metric: 'errors', message: 'timed out after 0.02s' }]);
  });

  test("aborts the provider's request at the deadline", async () => {
    let receivedSignal: AbortSignal | null = null;
    const history: History = (_queries, _from, _to, signal) => {
      receivedSignal = signal;
      return new Promise(() => undefined);
    };
    await readMetricHistory(createHistoryProvider(history), [COUNTED_QUERY], FROM, TO, NEVER_ABORTED, 20);

    expect(receivedSignal).toMatchObject({ aborted: true });
  });

  test('returns an error sample if the run is already cancelled', async () => {
    const samples = await readMetricHistory(
      createHistoryProvider(async () => [NO_DATA_SAMPLE]),
      [COUNTED_QUERY],
      FROM,
      TO,
      AbortSignal.abort(),
    );

    expect(samples).toMatchObject([{ kind: 'error', message: 'the run was cancelled' }]);
  });

  test('reads no history for threshold queries', async () => {
    const history: History = () => Promise.reject(new Error('asked'));

    expect(await readMetricHistory(createHistoryProvider(history), [MEASURED_QUERY], FROM, TO, NEVER_ABORTED)).toEqual(
      [],
    );
  });
});
