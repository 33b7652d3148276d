import { afterEach, describe, expect, test } from 'vitest';
import type { PrometheusSpec } from '../../../../src/model/providers-spec.ts';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import { createPrometheusQueryRunner } from '../../../../src/providers/prometheus/query.ts';
import { createHttpClient } from '../../../../src/system/http/http.ts';
import { startServer } from '../../system/http/server.ts';
import { vector } from './server.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

const { signal } = new AbortController();
const noProxy: Pick<Cluster, 'proxy'> = { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) };
const PAIR = Buffer.from('reader:correct-horse').toString('base64');

/** Of a store that answers everything like this: what it was asked, and what came of it. */
const asking = async (status: number, body: string, spec: Partial<PrometheusSpec> = {}, behind = '') => {
  const server = await startServer((_request, response) => response.writeHead(status).end(body));
  closing.push(server.close);
  const address = { kind: 'url', url: `${server.origin}${behind}` } as const;
  const ask = createPrometheusQueryRunner({
    spec: { address, headers: [], ca: null, ...spec },
    http: createHttpClient({ environment: {} }),
    cluster: noProxy,
  });
  return { ask, asked: () => server.requests.map(({ line }) => line.replace('GET ', '')) };
};

describe('VictoriaMetrics', () => {
  const data = vector({ metric: {}, value: [10, '1'] }).replace(/}$/, '');

  test.each([
    ['one node', `${data},"stats":{"seriesFetched": "1","executionTimeMsec":0}}`],
    ['a cluster', `{"isPartial":false,${data.slice(1)}}`],
  ])('is asked for what it has now: %s', async (_, body) => {
    const { ask, asked } = await asking(200, body);

    expect(await ask('up', 10_000, signal)).toMatchObject({ ok: true });
    await ask('up', 11_000, signal);

    expect(asked()).toEqual([
      '/api/v1/query?query=up&time=10.000',
      '/api/v1/query?query=up&time=10.000&nocache=1',
      '/api/v1/query?query=up&time=11.000&nocache=1',
    ]);
  });

  test('is asked as the address says where it says so', async () => {
    const { ask, asked } = await asking(200, `${data},"stats":{"seriesFetched": "1"}}`, {}, '/?latency_offset=5s');
    await ask('up', null, signal);

    expect(asked()).toEqual(['/api/v1/query?latency_offset=5s&query=up']);
  });

  test('is no other store, which might refuse what it does not know', async () => {
    const { ask, asked } = await asking(200, `${data}}`);
    await ask('up', null, signal);

    expect(asked()).toEqual(['/api/v1/query?query=up']);
  });
});

describe('a refusal', () => {
  test.each([
    [401, 'no org id\n', 'the server rejected the credentials (HTTP 401): no org id'],
    [
      403,
      '{"message":"Missing Authentication Token"}',
      'the server rejected the credentials (HTTP 403): Missing Authentication Token',
    ],
    [
      401,
      '{"status":"error","error":"invalid\\n::error::token"}',
      'the server rejected the credentials (HTTP 401): invalid ::error::token',
    ],
    [403, '<html><title>403 Forbidden</title>…', 'the server rejected the credentials (HTTP 403): 403 Forbidden'],
    [401, '', 'the server rejected the credentials (HTTP 401)'],
  ])('%i says why in the words of the store: %s', async (status, body, message) => {
    const { ask } = await asking(status, body);

    expect(await ask('up', null, signal)).toMatchObject({ ok: false, problem: { message } });
  });

  test('does not tell the password that the store repeats', async () => {
    const { ask } = await asking(401, 'wrong password correct-horse', {
      headers: [['Authorization', `Basic ${PAIR}`]],
    });

    expect(await ask('up', null, signal)).toMatchObject({
      problem: { message: 'the server rejected the credentials (HTTP 401): wrong password ***' },
    });
  });
});

test.each([
  ['http://prometheus:9090', 'service://NAMESPACE/prometheus:9090'],
  ['http://prometheus.istio-system:9090', 'service://istio-system/prometheus:9090'],
  ['https://mimir.mimir.svc.cluster.local/prometheus', 'service://mimir/https:mimir:443/prometheus'],
])('a name that only pods can resolve gets the form for a runner: %s', async (url, form) => {
  const ask = createPrometheusQueryRunner({
    spec: { address: { kind: 'url', url }, headers: [], ca: null },
    http: { get: async () => ({ kind: 'unreachable', message: 'getaddrinfo ENOTFOUND prometheus' }) },
    cluster: noProxy,
  });

  expect(await ask('up', null, signal)).toMatchObject({ problem: { message: expect.stringContaining(`\`${form}\``) } });
});

test('nothing behind localhost says whose machine that is', async () => {
  const ask = createPrometheusQueryRunner({
    spec: { address: { kind: 'url', url: 'http://localhost:9090' }, headers: [], ca: null },
    http: { get: async () => ({ kind: 'unreachable', message: 'connect ECONNREFUSED 127.0.0.1:9090' }) },
    cluster: noProxy,
  });

  expect(await ask('up', null, signal)).toMatchObject({
    problem: { message: expect.stringContaining('is the runner itself') },
  });
});

test('a Service gets the headers, and TLS where it wants it', async () => {
  const calls: unknown[] = [];
  const ask = createPrometheusQueryRunner({
    spec: {
      address: {
        kind: 'service',
        namespace: 'mimir',
        name: 'gateway',
        port: '443',
        scheme: 'https',
        path: '/prometheus',
      },
      headers: [['X-Scope-OrgID', 'shop']],
      ca: null,
    },
    http: { get: async () => ({ kind: 'unreachable', message: 'not used' }) },
    cluster: {
      proxy: async ({ scheme }, path, _signal, headers) => {
        calls.push([scheme, path, headers]);
        return { kind: 'ok', value: { status: 200, body: vector() } };
      },
    },
  });
  await ask('up', null, signal);

  expect(calls).toEqual([['https', '/prometheus/api/v1/query?query=up', [['X-Scope-OrgID', 'shop']]]]);
});
