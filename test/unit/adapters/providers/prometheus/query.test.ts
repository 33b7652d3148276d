import { afterEach, describe, expect, test } from 'vitest';
import { createPrometheusClient } from '../../../../../src/adapters/providers/prometheus/query.ts';
import { createHttpClient } from '../../../../../src/adapters/system/http/http.ts';
import type { PrometheusSpec } from '../../../../../src/base/model/providers-spec.ts';
import type { Cluster } from '../../../../../src/base/ports/cluster.ts';
import { startTestHttpServer } from '../../../../isolated/http/server.ts';
import { formatVectorResponse } from './server.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();
const noProxy: Pick<Cluster, 'proxy'> = { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) };
const BASIC_AUTH_PAIR = Buffer.from('reader:correct-horse').toString('base64');

/**
 * Starts a server that always sends this response. Returns a query runner for it, and the paths that were requested.
 */
const startServerAndQueryRunner = async (
  status: number,
  body: string,
  spec: Partial<PrometheusSpec> = {},
  urlSuffix = '',
) => {
  const server = await startTestHttpServer((_request, response) => response.writeHead(status).end(body));
  cleanups.push(server.close);
  const address = { kind: 'url', url: `${server.origin}${urlSuffix}` } as const;
  const { runQuery } = createPrometheusClient({
    spec: { address, headers: [], ca: null, ...spec },
    http: createHttpClient({ env: {} }),
    cluster: noProxy,
  });
  return { ask: runQuery, asked: () => server.requests.map(({ line }) => line.replace('GET ', '')) };
};

describe('VictoriaMetrics', () => {
  const data = formatVectorResponse({ metric: {}, value: [10, '1'] }).replace(/}$/, '');

  test.each([
    ['one node', `${data},"stats":{"seriesFetched": "1","executionTimeMsec":0}}`],
    ['a cluster', `{"isPartial":false,${data.slice(1)}}`],
  ])('adds `nocache=1` once it recognises VictoriaMetrics: %s', async (_, body) => {
    const { ask, asked } = await startServerAndQueryRunner(200, body);

    expect(await ask('up', 10_000, signal)).toMatchObject({ ok: true });
    await ask('up', 11_000, signal);

    expect(asked()).toEqual([
      '/api/v1/query?query=up&time=10.000',
      '/api/v1/query?query=up&time=10.000&nocache=1',
      '/api/v1/query?query=up&time=11.000&nocache=1',
    ]);
  });

  test('adds no `nocache` if the VictoriaMetrics URL sets `latency_offset`', async () => {
    const { ask, asked } = await startServerAndQueryRunner(
      200,
      `${data},"stats":{"seriesFetched": "1"}}`,
      {},
      '/?latency_offset=5s',
    );
    await ask('up', null, signal);

    expect(asked()).toEqual(['/api/v1/query?latency_offset=5s&query=up']);
  });

  test('sends no VictoriaMetrics parameters to other servers', async () => {
    const { ask, asked } = await startServerAndQueryRunner(200, `${data}}`);
    await ask('up', null, signal);

    expect(asked()).toEqual(['/api/v1/query?query=up']);
  });
});

describe('rejected credentials', () => {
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
  ])("quotes the server's reason for HTTP %i: %s", async (status, body, message) => {
    const { ask } = await startServerAndQueryRunner(status, body);

    expect(await ask('up', null, signal)).toMatchObject({ ok: false, problem: { message } });
  });

  test.each([
    [403, '', true],
    [403, 'no org id', undefined],
    [401, '', undefined],
  ])("suspects a mesh's policy only after an empty 403: %i %j", async (status, body, isSuspected) => {
    const { ask } = await startServerAndQueryRunner(status, body);
    const result = await ask('up', null, signal);

    expect(!result.ok && result.problem.mayBeDeniedByMesh).toBe(isSuspected);
  });

  test('masks a Basic auth password that the server echoes', async () => {
    const { ask } = await startServerAndQueryRunner(401, 'wrong password correct-horse', {
      headers: [['Authorization', `Basic ${BASIC_AUTH_PAIR}`]],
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
])('suggests a `service://` URL for an in-cluster host name: %s', async (url, serviceUrl) => {
  const { runQuery } = createPrometheusClient({
    spec: { address: { kind: 'url', url }, headers: [], ca: null },
    http: { get: async () => ({ kind: 'unreachable', message: 'getaddrinfo ENOTFOUND prometheus' }) },
    cluster: noProxy,
  });

  expect(await runQuery('up', null, signal)).toMatchObject({
    problem: { message: expect.stringContaining(`\`${serviceUrl}\``) },
  });
});

test('explains that an unreachable localhost is this machine itself', async () => {
  const { runQuery } = createPrometheusClient({
    spec: { address: { kind: 'url', url: 'http://localhost:9090' }, headers: [], ca: null },
    http: { get: async () => ({ kind: 'unreachable', message: 'connect ECONNREFUSED 127.0.0.1:9090' }) },
    cluster: noProxy,
  });

  expect(await runQuery('up', null, signal)).toMatchObject({
    problem: { message: expect.stringContaining('is this machine itself') },
  });
});

test('passes the headers and the https scheme to the Service proxy', async () => {
  const calls: unknown[] = [];
  const { runQuery } = createPrometheusClient({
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
        return { kind: 'ok', value: { status: 200, body: formatVectorResponse() } };
      },
    },
  });
  await runQuery('up', null, signal);

  expect(calls).toEqual([['https', '/prometheus/api/v1/query?query=up', [['X-Scope-OrgID', 'shop']]]]);
});
