import type { ServerResponse } from 'node:http';
import { afterEach, describe, expect, test } from 'vitest';
import { startTestHttpServer } from '../../../isolated/http/server.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../../base/kubeconfig/fixtures.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();
const POD = { namespace: 'shop', name: 'checkout-abc-1', port: 9102, scheme: 'http' } as const;

const startMockApiServer = async (handle: (response: ServerResponse) => void) => {
  const server = await startTestHttpServer((_request, response) => handle(response));
  cleanups.push(server.close);
  const requestKinds: string[] = [];
  const cluster = createTestClusterClient({
    kubeconfig: buildTestKubeconfig(server.origin),
    onRequest: (kind) => requestKinds.push(kind),
  });
  return { cluster, requests: server.requests, kinds: requestKinds };
};

const buildStatusJson = (code: number, message: string): string =>
  JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', message, code });

describe('the pod proxy', () => {
  test("the pod proxy returns the pod's response from the given port and path", async () => {
    const { cluster, requests, kinds } = await startMockApiServer((response) => response.end('up 1\n'));

    expect(await cluster.podProxy(POD, '/metrics?a=b', signal)).toMatchObject({
      kind: 'ok',
      value: { status: 200, body: 'up 1\n' },
    });
    expect(requests).toMatchObject([
      {
        line: 'GET /api/v1/namespaces/shop/pods/checkout-abc-1:9102/proxy/metrics?a=b',
        headers: { accept: 'text/plain;version=0.0.4;q=1,*/*;q=0.1' },
      },
    ]);
    expect(kinds).toEqual(['proxied']);
  });

  test('the pod proxy uses the `https:` prefix for a pod that serves TLS', async () => {
    const { cluster, requests } = await startMockApiServer((response) => response.end());
    await cluster.podProxy({ ...POD, scheme: 'https' }, '/metrics', signal);

    expect(requests[0]?.line).toBe('GET /api/v1/namespaces/shop/pods/https:checkout-abc-1:9102/proxy/metrics');
  });

  test.each([
    '/../../../secrets/token',
    '/%2e%2e/x',
    '/a/%2E./b',
    '/a%2f..',
    '/a\\..\\..',
    'metrics',
    '',
    '/a b',
    '/a\n',
  ])('the pod proxy rejects the path %j, which could escape the pod', async (path) => {
    const { cluster, requests } = await startMockApiServer((response) => response.end());

    expect(await cluster.podProxy(POD, path, signal)).toMatchObject({ kind: 'invalid' });
    expect(requests).toEqual([]);
  });

  test("the pod proxy returns a pod's own 500 as a response, without a retry", async () => {
    const { cluster, requests } = await startMockApiServer((response) => response.writeHead(500).end('broken'));

    expect(await cluster.podProxy(POD, '/metrics', signal)).toMatchObject({ kind: 'ok', value: { status: 500 } });
    expect(requests).toHaveLength(1);
  });

  test.each<[number, string, string]>([
    [403, 'pods "checkout-abc-1:9102" is forbidden', 'forbidden'],
    [503, 'error trying to reach service: connection refused', 'unreachable'],
    [404, 'pods "checkout-abc-1" not found', 'missing'],
  ])("the pod proxy distinguishes the API server's own %i from a pod's response", async (code, message, kind) => {
    const { cluster, requests } = await startMockApiServer((response) =>
      response.writeHead(code).end(buildStatusJson(code, message)),
    );

    expect(await cluster.podProxy(POD, '/metrics', signal)).toEqual({ kind, message });
    expect(requests).toHaveLength(1);
  });

  test('the pod proxy rejects a response larger than 2 MiB', async () => {
    const { cluster, requests } = await startMockApiServer((response) => response.end('x'.repeat(2 * 1024 * 1024 + 1)));

    expect(await cluster.podProxy(POD, '/metrics', signal)).toMatchObject({
      kind: 'unreachable',
      message: expect.stringContaining('larger than 2 MiB'),
      isTooLarge: true,
    });
    expect(requests).toHaveLength(1);
  });

  test('the pod proxy ends a request when its signal aborts', async () => {
    const controller = new AbortController();
    const { cluster } = await startMockApiServer(() => controller.abort());

    expect(await cluster.podProxy(POD, '/metrics', controller.signal)).toMatchObject({ kind: 'unreachable' });
  });
});
