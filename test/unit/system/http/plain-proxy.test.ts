import { afterEach, expect, test } from 'vitest';
import { fetchThroughProxy } from '../../../../src/system/http/plain-proxy.ts';
import { startProxy, startServer } from './server.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

const { signal } = new AbortController();

const behindProxy = async (body: string) => {
  const server = await startServer((_request, response) => response.writeHead(200, { 'retry-after': '3' }).end(body));
  const proxy = await startProxy(server.port);
  closing.push(server.close, proxy.close);
  const url = new URL(`${server.origin}/api/v1/query?query=up`);
  return { server, proxy, url };
};

test('a proxy is asked for the whole URL, without a tunnel', async () => {
  const { server, proxy, url } = await behindProxy('through');
  const headers = [['X-Scope-OrgID', 'shop']] as const;

  const answer = await fetchThroughProxy(`http://me:p%40ss@127.0.0.1:${proxy.port}`, {
    method: 'GET',
    body: null,
    url,
    headers,
    maxResponseBytes: 100,
    signal,
  });

  expect(answer).toEqual({ status: 200, body: 'through', retryAfter: '3' });
  expect(proxy.plain).toEqual([url.href]);
  expect(proxy.tunnels).toEqual([]);
  expect(proxy.authorizations).toEqual([`Basic ${Buffer.from('me:p@ss').toString('base64')}`]);
  expect(server.requests[0]?.headers).toMatchObject({ host: url.host, 'x-scope-orgid': 'shop' });
});

test('an answer without an end is given up', async () => {
  const { proxy, url } = await behindProxy('x'.repeat(200));
  const asked = fetchThroughProxy(proxy.origin, {
    method: 'GET',
    body: null,
    url,
    headers: [],
    maxResponseBytes: 100,
    signal,
  });

  await expect(asked).rejects.toMatchObject({ type: 'max-size' });
});
