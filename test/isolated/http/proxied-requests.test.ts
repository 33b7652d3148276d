import { describe, expect, onTestFinished, test } from 'vitest';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import type { HttpOptions } from '../../../src/base/ports/http.ts';
import {
  createTestCertificate,
  sendEndlessBody,
  startTestHttpProxy,
  startTestHttpServer,
  startTestTcpServer,
} from './server.ts';

const CERTIFICATE = createTestCertificate('store.example');
const OPTIONS: HttpOptions = {
  headers: [['Authorization', 'Bearer s3cr3t-t0k3n']],
  ca: CERTIFICATE.cert,
  timeoutMs: 5_000,
  signal: new AbortController().signal,
};

const toBasicAuth = (pair: string): string => `Basic ${Buffer.from(pair).toString('base64')}`;
const createClientWithProxy = (proxy: string) => createHttpClient({ env: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } });

const startServerBehindProxy = async (scheme: string, handle: Parameters<typeof startTestHttpServer>[0]) => {
  const server = await startTestHttpServer(handle, scheme === 'https' ? CERTIFICATE : undefined);
  const proxy = await startTestHttpProxy(server.port);
  onTestFinished(server.close);
  onTestFinished(proxy.close);
  return { server, proxy };
};

describe.each(['http', 'https'])('an %s request through a proxy', (scheme) => {
  const url = `${scheme}://store.example:9090/api/v1/query?query=up`;

  test("reaches the server with its headers, but without the proxy's credentials", async () => {
    const { server, proxy } = await startServerBehindProxy(scheme, (_request, response) =>
      response.writeHead(200, { 'retry-after': '3' }).end('through'),
    );

    const result = await createClientWithProxy(`http://me:p%40ss@127.0.0.1:${proxy.port}`).get(url, OPTIONS);

    expect(result).toEqual({ kind: 'answer', status: 200, body: 'through', retryAfterMs: 3_000 });
    expect([proxy.plain, proxy.tunnels]).toEqual(scheme === 'http' ? [[url], []] : [[], ['store.example:9090']]);
    expect(proxy.authorizations).toEqual([toBasicAuth('me:p@ss')]);
    expect(server.requests).toMatchObject([
      {
        line: 'GET /api/v1/query?query=up',
        headers: { host: 'store.example:9090', authorization: 'Bearer s3cr3t-t0k3n' },
      },
    ]);
    expect(server.requests[0]?.headers).not.toHaveProperty('proxy-authorization');
  });

  test.each([
    ['no scheme', 'me:pass@', 'me:pass'],
    ['an upper-case scheme', 'HTTP://me:pass@', 'me:pass'],
    ['a literal % in its password', 'http://me:100%@', 'me:100%'],
  ])('uses a proxy whose URL has %s', async (_name, prefix, credentials) => {
    const { proxy } = await startServerBehindProxy(scheme, (_request, response) => response.end());

    const result = await createClientWithProxy(`${prefix}127.0.0.1:${proxy.port}`).get(url, OPTIONS);

    expect(result).toMatchObject({ status: 200 });
    expect(proxy.authorizations).toEqual([toBasicAuth(credentials)]);
  });

  test('uses the proxy for every request on a connection that is kept alive', async () => {
    const { server, proxy } = await startServerBehindProxy(scheme, (_request, response) => response.end());
    const http = createClientWithProxy(proxy.origin);

    for (let count = 0; count < 3; count += 1) await http.get(url, OPTIONS);

    expect(server.requests).toHaveLength(3);
    expect([proxy.plain.length, proxy.tunnels.length]).toEqual(scheme === 'http' ? [3, 0] : [0, 1]);
  });

  test('does not follow a redirect', async () => {
    const { server, proxy } = await startServerBehindProxy(scheme, (_request, response) =>
      response.writeHead(302, { location: `${scheme}://other.example/` }).end('moved'),
    );

    const result = await createClientWithProxy(proxy.origin).get(url, OPTIONS);

    expect(result).toMatchObject({ kind: 'answer', status: 302, body: '' });
    expect(server.requests).toHaveLength(1);
  });

  test('stops reading an endless response', async () => {
    const { proxy } = await startServerBehindProxy(scheme, (_request, response) => sendEndlessBody(response));

    const result = await createClientWithProxy(proxy.origin).get(url, { ...OPTIONS, maxResponseBytes: 100 });

    expect(result).toMatchObject({ kind: 'unreachable', cause: 'too-large' });
  });

  test('times out if the proxy does not answer', async () => {
    const proxy = await startTestTcpServer((socket) => socket.resume());
    onTestFinished(proxy.close);

    const result = await createClientWithProxy(proxy.origin).get(url, { ...OPTIONS, timeoutMs: 100 });

    expect(result).toMatchObject({ kind: 'unreachable', cause: 'timeout' });
  });

  test.each(['socks5://me:pr0xy-pass@127.0.0.1:1', 'http://me:pr0xy-pass@127.0.0.1:port'])(
    'is not sent if the proxy is %s, and the error names the variable but not the password',
    async (proxy) => {
      const result = await createClientWithProxy(proxy).get(url, OPTIONS);

      expect(result).toMatchObject({ message: expect.stringContaining(`${scheme.toUpperCase()}_PROXY`) });
      expect(JSON.stringify(result)).not.toContain('pr0xy-pass');
    },
  );

  test('is not sent if Node.js is too old to use the proxy, and the error names the runner version', async () => {
    const { server, proxy } = await startServerBehindProxy(scheme, (_request, response) => response.end());
    const http = createHttpClient({ env: { ALL_PROXY: proxy.origin }, nodeVersion: '24.4.0' });

    expect(await http.get(url, OPTIONS)).toMatchObject({ message: expect.stringContaining('2.328.0') });
    expect(server.requests).toEqual([]);
    expect(await http.get(server.origin, OPTIONS)).toMatchObject({ status: 200 });
  });
});

describe('an HTTPS tunnel', () => {
  test.each([
    ['is not signed by the CA', 'https://store.example/', null],
    ['is for another host', 'https://other.example/', CERTIFICATE.cert],
    ["is for the proxy's address, and not for the requested one", 'https://192.0.2.1/', CERTIFICATE.cert],
  ])('rejects a certificate that %s', async (_name, url, ca) => {
    const { server, proxy } = await startServerBehindProxy('https', (_request, response) => response.end());

    const result = await createClientWithProxy(proxy.origin).get(url, { ...OPTIONS, ca });

    expect(result).toMatchObject({ kind: 'unreachable', cause: 'certificate' });
    expect(server.requests).toEqual([]);
  });

  test("reports the status of a proxy that refuses it, without the proxy's credentials", async () => {
    const proxy = await startTestTcpServer((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')),
    );
    onTestFinished(proxy.close);

    const http = createClientWithProxy(`http://us3r:pr0xy-pass@127.0.0.1:${proxy.port}`);
    const result = await http.get('https://store.example/', OPTIONS);

    expect(result).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('407') });
    expect(JSON.stringify(result)).not.toMatch(/us3r|pr0xy-pass/);
  });
});
