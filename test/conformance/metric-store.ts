import { beforeAll, describe, expect, test } from 'vitest';
import { createPrometheusProvider } from '../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../src/adapters/system/http/http.ts';
import { POD } from '../../src/base/kube/objects.ts';
import { createListRef } from '../../src/base/kube/refs.ts';
import type { BoundQuery, BucketSeries, Sample, Series } from '../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../src/base/ports/metrics-provider.ts';

/**
 * A Prometheus-compatible server that has scraped `http_requests_total` and `http_request_duration_seconds_bucket` a
 * few times. The histogram has the bounds 0.25 and 0.5, and the labels are `namespace`, `pod` and `code`. The
 * application still gets traffic.
 */
export interface LivePrometheus {
  readonly url: string;
  readonly namespace: string;
  readonly scrapeIntervalMs: number;
}

interface PrometheusTestContext {
  store: LivePrometheus;
  source: MetricsProvider;
  /** A time up to which all points have been ingested. */
  now: number;
}

const LOOKBACK_MS = 300_000;
const HOUR_MS = 3_600_000;
const { signal } = new AbortController();

const getRequestSeries = (sample: Sample | undefined): readonly Series[] =>
  sample?.kind === 'counters' ? sample.requests : [];
const getBucketSeries = (sample: Sample | undefined): readonly BucketSeries[] =>
  sample?.kind === 'buckets' ? sample.buckets : [];
const listTimestamps = ({ points }: Series): readonly number[] => points.map(([at]) => at);
const indexSeriesById = <One extends Series>(seriesList: readonly One[]): ReadonlyMap<string, One> =>
  new Map(seriesList.map((series) => [series.id, series]));

/**
 * Defines tests that run against both a real Prometheus-compatible server and the sandbox's. The provider must read
 * both alike.
 */
export const definePrometheusServerConformanceTests = (open: () => Promise<LivePrometheus>): void => {
  const context = {} as PrometheusTestContext;
  const common = {
    metric: 'm',
    version: 'stable',
    replicaLabels: ['prometheus_replica'],
    podList: createListRef(POD, 'shop'),
  } as const;
  const formatMatchers = (extraMatchers = '') => `{namespace="${context.store.namespace}"${extraMatchers}}`;
  const buildCounterQuery = (): BoundQuery => ({
    ...common,
    kind: 'counted',
    requests: `http_requests_total${formatMatchers()}`,
    failures: `http_requests_total${formatMatchers(', code=~"5.."')}`,
  });
  const buildHistogramQuery = (
    histogram = 'http_request_duration_seconds_bucket',
    extraMatchers = '',
  ): BoundQuery & { kind: 'latency' } => ({
    ...common,
    kind: 'latency',
    histogram: `${histogram}${formatMatchers(extraMatchers)}`,
  });
  const fetchSample = async (query: BoundQuery, from = context.now - 5_000, to = context.now) =>
    (await context.source.sample([query], from, to, signal))[0];
  const fetchHistory = async (query: BoundQuery, ms: number) =>
    (await context.source.readHistory([query], context.now - ms, context.now, signal))[0];
  const checkQuery = async (query: BoundQuery) => (await context.source.check([query], signal)).findings;

  beforeAll(async () => {
    context.store = await open();
    context.source = createPrometheusProvider({
      spec: { address: { kind: 'url', url: context.store.url }, headers: [], ca: null },
      http: createHttpClient({ env: {} }),
      cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
    });
    // A scrape is timestamped when it starts, but its points appear only when it ends.
    context.now = Date.now() - 2 * context.store.scrapeIntervalMs;
  });

  describe('a Prometheus-compatible server', () => {
    test('passes the pre-flight check, which also estimates the scrape interval', async () => {
      const { findings, scrapeIntervalMs } = await context.source.check(
        [buildCounterQuery(), buildHistogramQuery()],
        signal,
      );

      expect(findings).toEqual([]);
      expect(scrapeIntervalMs).toBeGreaterThan(context.store.scrapeIntervalMs / 3);
      expect(scrapeIntervalMs).toBeLessThan(context.store.scrapeIntervalMs * 3);
    });

    test("returns each pod's raw points in order, and none outside the queried range", async () => {
      const requestSeries = getRequestSeries(await fetchSample(buildCounterQuery()));

      expect(requestSeries.length).toBeGreaterThan(0);
      expect(new Set(requestSeries.map(({ id }) => id)).size).toBe(requestSeries.length);
      for (const series of requestSeries) {
        const times = listTimestamps(series);
        expect(series.pod).not.toBeNull();
        expect(times.length).toBeGreaterThan(1);
        expect(times.every((at, index) => at > (times[index - 1] ?? context.now - 5_000 - LOOKBACK_MS - 1))).toBe(true);
        expect(times.at(-1)).toBeLessThanOrEqual(context.now);
        const values = series.points.map(([, value]) => value);
        expect(values).toEqual([...values].sort((a, b) => a - b));
      }
    });

    test('returns the same points under the same series ids in a later poll', async () => {
      const earlier = indexSeriesById(
        getRequestSeries(await fetchSample(buildCounterQuery(), context.now - 8_000, context.now - 3_000)),
      );
      const later = indexSeriesById(
        getRequestSeries(await fetchSample(buildCounterQuery(), context.now - 3_000, context.now)),
      );

      expect(earlier.size).toBeGreaterThan(0);
      for (const [id, { points }] of earlier) {
        expect(later.get(id)?.points.filter(([at]) => at <= context.now - 3_000)).toEqual(
          points.filter(([at]) => at > context.now - 3_000 - LOOKBACK_MS),
        );
      }
    });

    test('returns cumulative buckets whose +Inf bucket equals the request counter', async () => {
      const buckets = getBucketSeries(await fetchSample(buildHistogramQuery()));
      const requests = indexSeriesById(getRequestSeries(await fetchSample(buildCounterQuery())));
      const ids = new Set(buckets.map(({ id }) => id));

      expect(ids.size).toBe(requests.size);
      for (const id of ids) {
        const seriesBuckets = buckets.filter((bucket) => bucket.id === id).sort((a, b) => a.bound - b.bound);
        expect(seriesBuckets.map(({ bound }) => bound)).toEqual(expect.arrayContaining([0.25, 0.5]));
        expect(seriesBuckets.at(-1)?.bound).toBe(Number.POSITIVE_INFINITY);
        // A histogram may be queried over a shorter range than a counter.
        const points = seriesBuckets.at(-1)?.points ?? [];
        expect(points.length).toBeGreaterThan(1);
        expect(points).toEqual(requests.get(id)?.points.slice(-points.length));
        const newest = seriesBuckets.map(({ points }) => points.at(-1)?.[1] ?? Number.NaN);
        expect(newest).toEqual([...newest].sort((a, b) => a - b));
      }
    });

    test('joins history from several range queries, with each point once', async () => {
      const history = indexSeriesById(getRequestSeries(await fetchHistory(buildCounterQuery(), HOUR_MS)));
      const polled = indexSeriesById(getRequestSeries(await fetchSample(buildCounterQuery())));

      for (const [id, series] of polled) {
        const times = listTimestamps(history.get(id) ?? series);
        expect(times).toEqual([...new Set(times)].sort((a, b) => a - b));
        expect(times.slice(-series.points.length)).toEqual(listTimestamps(series));
      }
      expect(getBucketSeries(await fetchHistory(buildHistogramQuery(), 60_000)).length).toBeGreaterThan(0);
    });

    test('returns no data for history from 30 days ago', async () => {
      const to = context.now - 30 * 24 * HOUR_MS;
      const query = buildCounterQuery();

      expect(await context.source.readHistory([query], to - 60_000, to, signal)).toMatchObject([
        { kind: 'no-data', why: 'empty' },
      ]);
    });

    test('merges series that differ only in replica labels', async () => {
      const unmerged = getRequestSeries(await fetchSample(buildCounterQuery()));
      const [merged] = getRequestSeries(
        await fetchSample({
          ...buildCounterQuery(),
          replicaLabels: ['prometheus_replica', 'pod', 'instance', 'kubernetes_pod_name'],
        }),
      );

      expect(unmerged.length).toBeGreaterThan(1);
      expect(merged?.id).not.toContain('"pod"');
      const times = listTimestamps(merged ?? { id: '', pod: null, points: [] });
      expect(times).toEqual([...new Set(times)].sort((a, b) => a - b));
      expect(times.length).toBeGreaterThanOrEqual(Math.min(...unmerged.map(({ points }) => points.length)));
    });
  });

  describe('pre-flight check of a histogram', () => {
    test('suggests the neighbouring bounds if the histogram lacks the configured `bound`', async () => {
      expect(await checkQuery({ ...buildHistogramQuery(), bound: 0.5 })).toEqual([]);
      expect(await checkQuery({ ...buildHistogramQuery(), bound: 0.3 })).toMatchObject([
        { code: 'metric-invalid', advice: expect.stringContaining('0.25 and 0.5') },
      ]);
    });

    test('reports a histogram selector that excludes the +Inf bucket', async () => {
      expect(await checkQuery(buildHistogramQuery(undefined, ', le!="+Inf"'))).toMatchObject([
        { code: 'metric-invalid', message: expect.stringContaining('+Inf') },
      ]);
    });

    test('reports a histogram selector that names a counter, omits `_bucket` or matches nothing', async () => {
      expect(await checkQuery(buildHistogramQuery('http_requests_total'))).toMatchObject([
        { code: 'metric-invalid', message: expect.stringContaining('`le`') },
      ]);
      expect(await checkQuery(buildHistogramQuery('http_request_duration_seconds'))).toMatchObject([
        { code: 'metric-not-found', advice: expect.stringContaining('http_request_duration_seconds_bucket') },
      ]);
      expect(await checkQuery(buildHistogramQuery('nothing_bucket'))).toMatchObject([
        { code: 'metric-not-found', message: expect.stringContaining('"nothing_bucket"') },
      ]);
    });
  });
};
