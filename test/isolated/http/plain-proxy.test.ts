import { afterEach, expect, test } from 'vitest';
import { fetchThroughProxy } from '../../../src/adapters/system/http/plain-proxy.ts';
import { startTestHttpProxy, startTestHttpServer } from './server.ts';

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();

const startServerBehindProxy = async (body: string) => {
  const server = await startTestHttpServer((_request, response) =>
    response.writeHead(200, { 'retry-after': '3' }).end(body),
  );
  const proxy = await startTestHttpProxy(server.port);
  cleanups.push(server.close, proxy.close);
  const url = new URL(`${server.origin}/api/v1/query?query=up`);
  return { server, proxy, url };
};

test('sends the absolute URL to the proxy, without a CONNECT tunnel', async () => {
  const { server, proxy, url } = await startServerBehindProxy('through');
  const headers = [['X-Scope-OrgID', 'shop']] as const;

  const result = await fetchThroughProxy(`http://me:p%40ss@127.0.0.1:${proxy.port}`, {
    method: 'GET',
    body: null,
    url,
    headers,
    maxResponseBytes: 100,
    signal,
  });

  expect(result).toEqual({ status: 200, body: 'through', retryAfter: '3' });
  expect(proxy.plain).toEqual([url.href]);
  expect(proxy.tunnels).toEqual([]);
  expect(proxy.authorizations).toEqual([`Basic ${Buffer.from('me:p@ss').toString('base64')}`]);
  expect(server.requests[0]?.headers).toMatchObject({ host: url.host, 'x-scope-orgid': 'shop' });
});

test('aborts a proxied response that exceeds `maxResponseBytes`', async () => {
  const { proxy, url } = await startServerBehindProxy('x'.repeat(200));
  const pendingResponse = fetchThroughProxy(proxy.origin, {
    method: 'GET',
    body: null,
    url,
    headers: [],
    maxResponseBytes: 100,
    signal,
  });

  await expect(pendingResponse).rejects.toMatchObject({ type: 'max-size' });
});
