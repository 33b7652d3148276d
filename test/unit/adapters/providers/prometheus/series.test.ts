import { describe, expect, test } from 'vitest';
import { createPrometheusProvider } from '../../../../../src/adapters/providers/prometheus/index.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';
import type { BoundQuery } from '../../../../../src/base/model/sample.ts';
import { formatMatrixResponse, formatVectorResponse } from './server.ts';

const SIZE_QUERY =
  'count by (k8s_pod_name, kubernetes_pod_name, exported_pod, pod_name, pod, instance) (d_bucket{le="+Inf", a="b"})';

const { signal } = new AbortController();
const commonQueryFields = {
  version: 'stable',
  replicaLabels: ['replica', 'prometheus_replica'],
  podList: createListRef(POD, 'shop'),
} as const;
const countedQuery: BoundQuery = {
  ...commonQueryFields,
  metric: 'errors',
  kind: 'counted',
  requests: 'r{a="b"}',
  failures: 'f',
};
const latencyQuery: BoundQuery = {
  ...commonQueryFields,
  metric: 'slow',
  kind: 'latency',
  histogram: 'd_bucket{a="b"}',
};
const measuredQuery: BoundQuery = { ...commonQueryFields, metric: 'queue', kind: 'measured', query: 'length' };

interface RecordedQuery {
  readonly query: string;
  readonly time: number | null;
}

/** Creates a Prometheus provider whose HTTP client returns the responder's body. A null body becomes a 400 error. */
const createProviderWithResponder = (respond: (request: RecordedQuery) => string | null) => {
  const requests: RecordedQuery[] = [];
  const source = createPrometheusProvider({
    spec: { address: { kind: 'url', url: 'http://store.example' }, headers: [], ca: null },
    http: {
      get: async (url) => {
        const parameters = new URL(url).searchParams;
        const request = { query: parameters.get('query') ?? '', time: Number(parameters.get('time') ?? Number.NaN) };
        requests.push(request);
        const body = respond(request);
        return body === null
          ? { kind: 'answer', status: 400, body: '{"status":"error","error":"too many samples"}', retryAfterMs: null }
          : { kind: 'answer', status: 200, body, retryAfterMs: null };
      },
    },
    cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
  });
  return { source, asked: requests };
};

const sampleFromResponse = async (query: BoundQuery, body: string) => {
  const { source } = createProviderWithResponder(({ query: text }) =>
    text.startsWith('f') ? formatMatrixResponse() : body,
  );
  return (await source.sample([query], 0, 10_000, signal))[0];
};

describe('replica labels', () => {
  test('merges series only by the replica labels that the metric configures', async () => {
    const body = formatMatrixResponse(
      { metric: { pod: 'p', prometheus_replica: 'x', replica: '1' }, values: [[1, '1']] },
      { metric: { pod: 'p', prometheus_replica: 'y', replica: '2' }, values: [[2, '2']] },
      { metric: { pod: 'p', prometheus: 'z' }, values: [[3, '3']] },
    );

    const sample = await sampleFromResponse(countedQuery, body);

    const points = sample?.kind === 'counters' ? sample.requests.map((series) => [series.id, series.points]) : [];
    expect(Object.fromEntries(points)).toEqual({
      '[["pod","p"]]': [
        [1_000, 1],
        [2_000, 2],
      ],
      '[["pod","p"],["prometheus","z"]]': [[3_000, 3]],
    });
  });

  test('always prefers the same replica if two have a point at the same time', async () => {
    const series = ['b', 'a'].map((replica, index) => ({
      metric: { pod: 'p', replica },
      values: [[1, String(index + 1)]],
    }));

    for (const order of [series, [...series].reverse()]) {
      expect(await sampleFromResponse(countedQuery, formatMatrixResponse(...order))).toMatchObject({
        requests: [{ points: [[1_000, 2]] }],
      });
    }
  });

  test('returns one value for series that differ only in replica labels', async () => {
    const buildSeries = (replica: string, value: string, extraLabels = {}) => ({
      metric: { replica, ...extraLabels },
      value: [10, value],
    });

    expect(
      await sampleFromResponse(measuredQuery, formatVectorResponse(buildSeries('b', '5'), buildSeries('a', '4'))),
    ).toMatchObject({ kind: 'value', value: 4 });
    expect(
      await sampleFromResponse(measuredQuery, formatVectorResponse(buildSeries('b', '5'), buildSeries('a', 'NaN'))),
    ).toMatchObject({ kind: 'value', value: 5 });
    expect(
      await sampleFromResponse(
        measuredQuery,
        formatVectorResponse(buildSeries('b', '5'), buildSeries('a', '4', { pod: 'p' })),
      ),
    ).toMatchObject({
      kind: 'no-data',
      why: 'several',
    });
  });

  test('does not report replicas as several series in the pre-flight check', async () => {
    const { source } = createProviderWithResponder(() =>
      formatVectorResponse(...['a', 'b'].map((replica) => ({ metric: { replica }, value: [10, '1'] }))),
    );

    expect((await source.check([measuredQuery], signal)).findings).toEqual([]);
  });
});

describe('histogram buckets', () => {
  const buildBucket = (le: string, value = '1') => ({ metric: { pod: 'p', le }, values: [[5, value]] });

  test("parses a bucket's `le` label in any number format, and drops an empty one", async () => {
    const sample = await sampleFromResponse(
      latencyQuery,
      formatMatrixResponse(buildBucket('0.50'), buildBucket('1e1'), buildBucket('+Inf'), buildBucket('')),
    );

    const buckets = sample?.kind === 'buckets' ? sample.buckets : [];
    expect(buckets.map(({ bound }) => bound).sort((a, b) => a - b)).toEqual([0.5, 10, Number.POSITIVE_INFINITY]);
    expect(buckets.every(({ id }) => id === '[["pod","p"]]')).toBe(true);
  });

  test('merges buckets whose `le` labels spell the same number differently', async () => {
    expect(
      await sampleFromResponse(latencyQuery, formatMatrixResponse(buildBucket('1'), buildBucket('1.0'))),
    ).toMatchObject({
      buckets: [{ bound: 1 }],
    });
  });

  test("queries a histogram's buckets and sum from a minute before the poll", async () => {
    const { source, asked } = createProviderWithResponder(() => formatMatrixResponse());

    await source.sample([latencyQuery], 5_000, 10_000, signal);

    expect(asked).toEqual([
      { query: SIZE_QUERY, time: 10 },
      { query: 'd_bucket{a="b"}[65000ms]', time: 10 },
      { query: 'd_sum{a="b"}[65000ms]', time: 10 },
    ]);
  });

  test('reports a histogram as stale after five minutes without a new point', async () => {
    const { source } = createProviderWithResponder(() => formatMatrixResponse(buildBucket('+Inf')));

    expect(await source.sample([latencyQuery], 0, 600_000, signal)).toMatchObject([{ kind: 'no-data', why: 'stale' }]);
  });
});

describe('Prometheus history', () => {
  const MINUTE = 60_000;

  test('queries history in adjacent chunks, from newest to oldest', async () => {
    const { source, asked } = createProviderWithResponder(() => formatMatrixResponse());

    await source.readHistory([latencyQuery], 0, 25 * MINUTE, signal);

    expect(asked).toEqual([
      { query: SIZE_QUERY, time: 25 * 60 },
      { query: 'd_bucket{a="b"}[600000ms]', time: 25 * 60 },
      { query: 'd_sum{a="b"}[600000ms]', time: 25 * 60 },
      { query: 'd_bucket{a="b"}[600000ms]', time: 15 * 60 },
      { query: 'd_sum{a="b"}[600000ms]', time: 15 * 60 },
      { query: 'd_bucket{a="b"}[300000ms]', time: 5 * 60 },
      { query: 'd_sum{a="b"}[300000ms]', time: 5 * 60 },
    ]);
  });

  test('joins history chunks into one series without duplicate points', async () => {
    const { source } = createProviderWithResponder(({ query, time }) =>
      query.startsWith('f')
        ? formatMatrixResponse()
        : formatMatrixResponse({
            metric: { pod: 'p' },
            values: [
              [(time ?? 0) - 600, '1'],
              [time ?? 0, '1'],
            ],
          }),
    );

    const samples = await source.readHistory([countedQuery], 0, 20 * MINUTE, signal);

    expect(samples).toMatchObject([
      {
        kind: 'counters',
        requests: [
          {
            points: [
              [0, 1],
              [10 * MINUTE, 1],
              [20 * MINUTE, 1],
            ],
          },
        ],
      },
    ]);
  });

  test('returns an error for the whole history if one chunk fails', async () => {
    const { source } = createProviderWithResponder(({ time }) =>
      time === 600 ? null : formatMatrixResponse({ metric: {}, values: [[time ?? 0, '1']] }),
    );

    expect(await source.readHistory([countedQuery], 0, 20 * MINUTE, signal)).toMatchObject([
      { kind: 'error', code: 'metric-invalid', message: 'too many samples' },
    ]);
  });

  test('stops reading history early if it has too many points', async () => {
    const values = Array.from({ length: 1_000 }, (_, index) => [index, '1']);
    const series = Array.from({ length: 300 }, (_, index) => ({ metric: { pod: `p-${index}` }, values }));
    const body = formatMatrixResponse(...series);
    const { source, asked } = createProviderWithResponder(() => body);

    const samples = await source.readHistory([latencyQuery], 0, 600 * MINUTE, signal);

    expect(samples).toHaveLength(1);
    expect(asked.filter(({ query }) => query.startsWith('d_bucket'))).toHaveLength(2);
  });

  test('reads no points for an empty history range', async () => {
    const { source, asked } = createProviderWithResponder(() => formatMatrixResponse());

    expect(await source.readHistory([latencyQuery], 10, 10, signal)).toMatchObject([{ kind: 'no-data', why: 'empty' }]);
    expect(asked).toEqual([{ query: SIZE_QUERY, time: 0.01 }]);
  });
});

describe('pre-flight check of a missing histogram', () => {
  const checkHistogram = async (histogram: string, answers: Readonly<Record<string, string>>) => {
    const { source } = createProviderWithResponder(({ query }) => answers[query] ?? formatVectorResponse());
    const { findings } = await source.check([{ ...latencyQuery, kind: 'latency', histogram }], signal);
    return findings;
  };
  const singleSeries = formatVectorResponse({ metric: {}, value: [1, '1'] });

  test('explains that a histogram without buckets is a native histogram', async () => {
    expect(
      await checkHistogram('d_bucket{a="b"}', { 'count(histogram_count({__name__="d"}))': singleSeries }),
    ).toMatchObject([
      { code: 'metric-not-found', where: 'metric "slow"', message: expect.stringContaining('d is a native histogram') },
    ]);
  });

  test('suggests the `_bucket` metric if a histogram selector omits the suffix', async () => {
    expect(await checkHistogram('d{a="b"}', { 'count({__name__="d_bucket"})': singleSeries })).toMatchObject([
      { code: 'metric-not-found', advice: 'Select the buckets: d_bucket.' },
    ]);
  });

  test("names the selector's labels that the histogram does not have", async () => {
    const findings = await checkHistogram('d_bucket{a="b"}', {
      'count({__name__="d_bucket"})': singleSeries,
      'topk(3, {__name__="d_bucket"})': formatVectorResponse({
        metric: { __name__: 'd_bucket', job: 'shop' },
        value: [1, '1'],
      }),
    });

    expect(findings).toMatchObject([{ message: expect.stringContaining('Unknown labels: a.') }]);
  });
});
