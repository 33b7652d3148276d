import { afterEach, describe, expect, test } from 'vitest';
import { createPrometheusProvider } from '../../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import { POD } from '../../../src/base/kube/objects.ts';
import { createListRef } from '../../../src/base/kube/refs.ts';
import type { Cluster } from '../../../src/base/ports/cluster.ts';
import { defineSeriesProviderConformanceTests } from '../../conformance/metric-source.ts';
import { startTestHttpServer } from '../../isolated/http/server.ts';
import { stringWithFragments } from '../../unit/adapters/providers/findings.ts';
import {
  CONFORMANCE_QUERIES,
  clusterWithoutProxy,
  createScriptedPrometheusHandler,
  formatMatrixResponse,
  formatVectorResponse,
} from '../../unit/adapters/providers/prometheus/server.ts';

const SECRET = 's3cr3t-t0k3n';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

defineSeriesProviderConformanceTests('prometheus by URL', async (script) => {
  const server = await startTestHttpServer(createScriptedPrometheusHandler(script, SECRET));
  const source = createPrometheusProvider({
    spec: {
      address: { kind: 'url', url: `${server.origin}/some/prefix/` },
      headers: [['Authorization', `Bearer ${SECRET}`]],
      ca: null,
    },
    http: createHttpClient({ env: {} }),
    cluster: clusterWithoutProxy,
    timeoutMs: 1_500,
  });
  return { source, secret: SECRET, ...CONFORMANCE_QUERIES, close: server.close };
});

/**
 * Starts a mock Prometheus that answers the listed queries with the given bodies, and any other query with an empty
 * vector.
 */
const startMockPrometheus = async (answers: Readonly<Record<string, string>>) => {
  const server = await startTestHttpServer((request, response) => {
    const query = new URL(request.url ?? '/', 'http://x').searchParams.get('query') ?? '';
    response.end(answers[query] ?? formatVectorResponse());
  });
  cleanups.push(server.close);
  const source = createPrometheusProvider({
    spec: { address: { kind: 'url', url: server.origin }, headers: [], ca: null },
    http: createHttpClient({ env: {} }),
    cluster: clusterWithoutProxy,
  });
  const listQueries = () =>
    server.requests
      .map(({ line }) => new URL(line.slice(4), 'http://x').searchParams)
      .map((parameters) => ({
        query: parameters.get('query'),
        time: parameters.get('time'),
      }));
  return { source, queries: listQueries };
};

const { signal } = new AbortController();
const commonQueryFields = {
  version: 'stable',
  replicaLabels: ['replica'],
  podList: createListRef(POD, 'shop', 'app=checkout'),
} as const;
const countedQuery = {
  ...commonQueryFields,
  metric: 'errors',
  kind: 'counted',
  requests: 'r{a="b"}',
  failures: 'f',
} as const;
const measuredQuery = {
  ...commonQueryFields,
  metric: 'p99',
  kind: 'measured',
  query: 'sum(rate(x{a="b"}[1m]))',
} as const;

describe('counter queries to Prometheus', () => {
  test("queries both counters' raw ranges at the same instant, from five minutes before the poll", async () => {
    const { source, queries } = await startMockPrometheus({});

    await source.sample([countedQuery], 1_000_000_000_500, 1_000_000_010_750, signal);

    expect(queries().sort((a, b) => String(b.query).localeCompare(String(a.query)))).toEqual([
      { query: 'r{a="b"}[310250ms]', time: '1000000010.750' },
      { query: 'f[310250ms]', time: '1000000010.750' },
      {
        query: 'count by (k8s_pod_name, kubernetes_pod_name, exported_pod, pod_name, pod, instance) (r{a="b"})',
        time: '1000000010.750',
      },
    ]);
  });

  test('strips a trailing comment from a counter selector', async () => {
    const { source, queries } = await startMockPrometheus({});

    await source.sample([{ ...countedQuery, requests: 'r{a="b"} # all of them' }], 0, 10_000, signal);

    expect(queries().map(({ query }) => query)).toContain('r{a="b"}[310000ms]');
  });

  test('identifies a series by its sorted labels without the metric name, and keeps its pod', async () => {
    const { source } = await startMockPrometheus({
      'r{a="b"}[310000ms]': formatMatrixResponse({
        metric: { pod: 'p-1', __name__: 'r', code: '200' },
        values: [[5, '1']],
      }),
    });

    const [sample] = await source.sample([countedQuery], 0, 10_000, signal);

    expect(sample).toMatchObject({
      requests: [{ id: '[["code","200"],["pod","p-1"]]', pod: 'p-1', points: [[5_000, 1]] }],
    });
  });

  test('keeps series apart if a selector matches several metrics', async () => {
    const { source } = await startMockPrometheus({
      'r{a="b"}[310000ms]': formatMatrixResponse(
        { metric: { __name__: 'r1' }, values: [[5, '1']] },
        { metric: { __name__: 'r2' }, values: [[5, '2']] },
      ),
    });

    const [sample] = await source.sample([countedQuery], 0, 10_000, signal);

    const ids = sample?.kind === 'counters' ? sample.requests.map(({ id }) => id) : [];
    expect(new Set(ids).size).toBe(2);
  });

  test('drops counter points that are NaN, infinite or negative', async () => {
    const values = [
      [1, '1'],
      [2, 'NaN'],
      [3, '+Inf'],
      [4, '-1'],
      [5, '2'],
    ];
    const { source } = await startMockPrometheus({
      'r{a="b"}[310000ms]': formatMatrixResponse({ metric: {}, values }),
    });

    const [sample] = await source.sample([countedQuery], 0, 10_000, signal);

    expect(sample).toMatchObject({
      requests: [
        {
          points: [
            [1_000, 1],
            [5_000, 2],
          ],
        },
      ],
    });
  });

  test('reports counters as stale if their newest point is older than five minutes', async () => {
    const { source } = await startMockPrometheus({
      'r{a="b"}[600000ms]': formatMatrixResponse({ metric: {}, values: [[250, '1']] }),
    });

    const [sample] = await source.sample([countedQuery], 0, 600_000, signal);

    expect(sample).toMatchObject({ kind: 'no-data', why: 'stale' });
  });

  test('rejects a native histogram as a counter', async () => {
    const { source } = await startMockPrometheus({
      'r{a="b"}[310000ms]': formatMatrixResponse({ metric: {}, values: [], histograms: [[5, { count: '1' }]] }),
    });

    const [sample] = await source.sample([countedQuery], 0, 10_000, signal);

    expect(sample).toMatchObject({
      kind: 'error',
      code: 'metric-invalid',
      message: expect.stringContaining('histogram'),
    });
  });
});

describe('query parameters in the Prometheus URL', () => {
  const requestedUrls: string[] = [];
  const source = createPrometheusProvider({
    spec: {
      address: {
        kind: 'url',
        url: 'https://store.example/a?partial_response=false&token=t0ps3cret+t0ken&storeMatch[]=a&storeMatch[]=b',
      },
      headers: [],
      ca: null,
    },
    http: {
      get: async (url) => {
        requestedUrls.push(url);
        const error = `false: t0ps3cret t0ken and ${new URL(url).search}`;
        return { kind: 'answer', status: 500, body: JSON.stringify({ status: 'error', error }), retryAfterMs: null };
      },
    },
    cluster: clusterWithoutProxy,
  });

  test("sends the URL's query parameters with each request, and masks their tokens in messages", async () => {
    const [sample] = await source.sample([{ ...measuredQuery, query: 'up' }], 0, 10_000, signal);

    const { pathname, searchParams } = new URL(requestedUrls[0] ?? '');
    expect(pathname).toBe('/a/api/v1/query');
    expect([...searchParams]).toEqual([
      ['partial_response', 'false'],
      ['token', 't0ps3cret t0ken'],
      ['storeMatch[]', 'a'],
      ['storeMatch[]', 'b'],
      ['query', 'up'],
      ['time', '10.000'],
    ]);
    expect(sample).toMatchObject({ kind: 'error', message: expect.stringContaining('HTTP 500: false: ***') });
    expect(JSON.stringify(sample)).not.toContain('t0ps3cret');
  });
});

describe('single-value queries to Prometheus', () => {
  test("accepts a scalar result as a query's value", async () => {
    const body = JSON.stringify({ status: 'success', data: { resultType: 'scalar', result: [10, '4.5'] } });
    const { source } = await startMockPrometheus({ [measuredQuery.query]: body });

    expect(await source.sample([measuredQuery], 0, 10_000, signal)).toMatchObject([
      { kind: 'value', value: 4.5, at: 10_000 },
    ]);
  });

  test('returns no value for an infinite, range, string, histogram or malformed result', async () => {
    const answers = [
      formatVectorResponse({ metric: {}, value: [10, '+Inf'] }),
      formatMatrixResponse({ metric: {}, values: [[10, '1']] }),
      JSON.stringify({ status: 'success', data: { resultType: 'string', result: [10, 'x'] } }),
      formatVectorResponse({ metric: {}, histogram: [10, { count: '1' }] }),
      JSON.stringify({ status: 'success', data: { resultType: 'vector', result: [{ metric: {}, value: [10, 4.5] }] } }),
      '"hello"',
    ];

    const kinds = [];
    for (const answer of answers) {
      const { source } = await startMockPrometheus({ [measuredQuery.query]: answer });
      const [sample] = await source.sample([measuredQuery], 0, 10_000, signal);
      kinds.push(sample?.kind === 'error' ? sample.code : sample?.kind);
    }

    expect(kinds).toEqual([
      'no-data',
      'metric-invalid',
      'metric-invalid',
      'metric-invalid',
      'metrics-unreachable',
      'metrics-unreachable',
    ]);
  });
});

describe('scrape interval estimation', () => {
  const buildPoints = (...seconds: readonly number[]) => seconds.map((second) => [second, '1']);
  const estimateInterval = async (...series: readonly (readonly number[])[]) => {
    const { source } = await startMockPrometheus({
      'r{a="b"}[5m]': formatMatrixResponse(
        ...series.map((seconds, index) => ({ metric: { i: `${index}` }, values: buildPoints(...seconds) })),
      ),
    });
    return (await source.check([countedQuery], signal)).scrapeIntervalMs;
  };

  test('takes the scrape interval from the slowest series', async () => {
    expect(await estimateInterval([0, 5, 10, 15, 20], [0, 15, 30, 45, 60])).toBe(15_000);
  });

  test('ignores missed scrapes and sparse series when it estimates the scrape interval', async () => {
    expect(await estimateInterval([0, 15, 30, 90, 105], [0, 100])).toBe(15_000);
    expect(await estimateInterval([0, 15], [0, 100])).toBe(15_000);
  });

  test('returns no scrape interval for a single point', async () => {
    expect(await estimateInterval([0])).toBeNull();
  });
});

describe('pre-flight check of a query without a single value', () => {
  const getFirstFinding = async (answers: Readonly<Record<string, string>>) => {
    const { source } = await startMockPrometheus(answers);
    const { findings } = await source.check([measuredQuery], signal);
    return findings[0];
  };

  test('names a metric that does not exist', async () => {
    expect(await getFirstFinding({})).toMatchObject({ rule: 'query-no-data', message: stringWithFragments('"x"') });
  });

  test('names the labels that a metric lacks, and shows an example series', async () => {
    const finding = await getFirstFinding({
      'topk(3, {__name__="x"})': formatVectorResponse({ metric: { __name__: 'x', job: 'shop' }, value: [1, '1'] }),
    });

    expect(finding).toMatchObject({
      rule: 'query-no-data',
      message: stringWithFragments('x{a="b"}', ': a.', '{job="shop"}'),
    });
  });

  test('reports `query-empty-result` if the selector matches but the expression returns nothing', async () => {
    const values = [
      [1, '1'],
      [2, '1'],
    ] as const;
    const finding = await getFirstFinding({ 'x{a="b"}[5m]': formatMatrixResponse({ metric: { a: 'b' }, values }) });

    expect(finding?.rule).toBe('query-empty-result');
  });

  test('reports that one sample is too few for a rate', async () => {
    const finding = await getFirstFinding({
      'x{a="b"}[5m]': formatMatrixResponse({ metric: { a: 'b' }, values: [[1, '1']] }),
    });

    expect(finding).toMatchObject({
      rule: 'query-too-few-samples',
      code: 'metric-not-found',
      expectedRecovery: 'soon',
    });
  });

  test('names the labels that differ if a query returns several series', async () => {
    const finding = await getFirstFinding({
      [measuredQuery.query]: formatVectorResponse(
        { metric: { pod: 'a', job: 'shop' }, value: [1, '1'] },
        { metric: { pod: 'b', job: 'shop' }, value: [1, '1'] },
      ),
    });

    expect(finding).toMatchObject({ rule: 'query-several-series', advice: stringWithFragments(': pod.') });
  });
});

describe('Prometheus behind a Kubernetes Service', () => {
  const createProxiedProvider = (
    answer: Awaited<ReturnType<Cluster['proxy']>>,
    addressOptions: { readonly path?: string } = {},
  ) => {
    const proxyCalls: string[] = [];
    const source = createPrometheusProvider({
      spec: {
        address: { kind: 'service', namespace: 'monitoring', name: 'prometheus', port: '9090', ...addressOptions },
        headers: [],
        ca: null,
      },
      http: { get: async () => ({ kind: 'unreachable', message: 'not used' }) },
      cluster: {
        proxy: async (service, path) => {
          proxyCalls.push(`${service.namespace}/${service.name}:${service.port} ${path}`);
          return answer;
        },
      },
    });
    return { source, asked: proxyCalls };
  };

  test("queries a Service through the API server's proxy", async () => {
    const body = formatVectorResponse({ metric: {}, value: [10, '1'] });
    const { source, asked } = createProxiedProvider({ kind: 'ok', value: { status: 200, body } });

    const samples = await source.sample([{ ...measuredQuery, query: 'up' }], 0, 10_000, signal);

    expect(samples).toMatchObject([{ kind: 'value', value: 1 }]);
    expect(asked).toEqual(['monitoring/prometheus:9090 /api/v1/query?query=up&time=10.000']);
  });

  test("keeps a Service address's path and parameters in the request", async () => {
    const ok = {
      kind: 'ok',
      value: { status: 200, body: formatVectorResponse({ metric: {}, value: [10, '1'] }) },
    } as const;
    const { source, asked } = createProxiedProvider(ok, { path: '/prefix?partial_response=false' });

    await source.sample([{ ...measuredQuery, query: 'up' }], 0, 10_000, signal);

    expect(asked).toEqual([
      'monitoring/prometheus:9090 /prefix/api/v1/query?partial_response=false&query=up&time=10.000',
    ]);
  });

  test("reports the API server's reason if the Service proxy is forbidden", async () => {
    const { source } = createProxiedProvider({ kind: 'forbidden', message: 'cannot get resource "services/proxy"' });

    const [sample] = await source.sample([measuredQuery], 0, 10_000, signal);

    expect(sample).toMatchObject({
      kind: 'error',
      code: 'metrics-unreachable',
      message: 'API server proxy: cannot get resource "services/proxy"',
    });
  });
});

test('runs at most six queries at once in a poll', async () => {
  let running = 0;
  let peak = 0;
  const source = createPrometheusProvider({
    spec: { address: { kind: 'url', url: 'http://store.example' }, headers: [], ca: null },
    http: {
      get: async () => {
        running += 1;
        peak = Math.max(peak, running);
        await new Promise((resolve) => setImmediate(resolve));
        running -= 1;
        return { kind: 'answer', status: 200, body: formatVectorResponse(), retryAfterMs: null };
      },
    },
    cluster: clusterWithoutProxy,
  });

  const samples = await source.sample(
    Array.from({ length: 20 }, () => measuredQuery),
    0,
    10_000,
    signal,
  );

  expect(samples).toHaveLength(20);
  expect(peak).toBe(6);
});
