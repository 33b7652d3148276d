import type { LookupFunction } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import { isBlockedHost, isBlockedIpAddress } from '../../../src/adapters/system/http/refused-address.ts';
import type { HttpOptions } from '../../../src/base/ports/http.ts';
import {
  createTestCertificate,
  forwardToPort,
  startTestHttpProxy,
  startTestHttpServer,
  startTestTcpServer,
} from './server.ts';

const SECRET = 'Bearer s3cr3t-t0k3n';
const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const startServerWithCleanup = async (...args: Parameters<typeof startTestHttpServer>) => {
  const server = await startTestHttpServer(...args);
  cleanups.push(server.close);
  return server;
};

const buildHttpOptions = (changes: Partial<HttpOptions> = {}): HttpOptions => ({
  headers: [['Authorization', SECRET]],
  ca: null,
  timeoutMs: 5_000,
  signal: new AbortController().signal,
  ...changes,
});

test('sends a POST body intact, and does not retry the POST after a 5xx', async () => {
  const server = await startServerWithCleanup((request, response) => response.writeHead(502).end(request.text));

  const result = await createHttpClient({ env: {} }).send('POST', server.origin, '{"é":1}', buildHttpOptions());

  expect(result).toMatchObject({ status: 502, body: '{"é":1}' });
  expect(server.requests.map(({ line }) => line)).toEqual(['POST /']);
});

test.each(['before', 'while'])('a POST that is cancelled %s it is sent throws no uncaught error', async (moment) => {
  const controller = new AbortController();
  const server = await startServerWithCleanup(() => controller.abort());
  const uncaughtErrors: unknown[] = [];
  const onError = (error: unknown) => uncaughtErrors.push(error);
  process.on('uncaughtExceptionMonitor', onError);
  if (moment === 'before') controller.abort();

  const options = buildHttpOptions({ signal: controller.signal });
  const result = await createHttpClient({ env: {} }).send('POST', server.origin, '{}', options);
  await new Promise((resolve) => setImmediate(resolve));
  process.off('uncaughtExceptionMonitor', onError);

  expect(result).toEqual({ kind: 'unreachable', message: `${server.origin}: the request was cancelled` });
  expect(uncaughtErrors).toEqual([]);
});

describe('a GET request', () => {
  test('a GET sends its headers, and returns the status and body', async () => {
    const server = await startServerWithCleanup((_request, response) => response.writeHead(418).end('tea'));

    const result = await createHttpClient({ env: {} }).get(`${server.origin}/x?y=1`, buildHttpOptions());

    expect(result).toEqual({ kind: 'answer', status: 418, body: 'tea', retryAfterMs: null });
    expect(server.requests[0]).toMatchObject({ line: 'GET /x?y=1', headers: { authorization: SECRET } });
  });

  test('converts the user and password of a URL to a basic auth header', async () => {
    const server = await startServerWithCleanup((_request, response) => response.end('ok'));

    await createHttpClient({ env: {} }).get(
      `http://us%20er:p%40ss@127.0.0.1:${server.port}/`,
      buildHttpOptions({ headers: [] }),
    );

    const expected = `Basic ${Buffer.from('us er:p@ss').toString('base64')}`;
    expect(server.requests[0]?.headers.authorization).toBe(expected);
  });

  test('does not follow an HTTP redirect, and drops its body', async () => {
    const server = await startServerWithCleanup((_request, response) =>
      response.writeHead(302, { location: '/stolen' }).end('moved'),
    );

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions());

    expect(result).toMatchObject({ kind: 'answer', status: 302, body: '' });
    expect(server.requests).toHaveLength(1);
  });

  test('makes three attempts at a GET that returns 5xx, and returns the last response', async () => {
    const server = await startServerWithCleanup((_request, response) => response.writeHead(502).end('bad gateway'));

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions());

    expect(result).toMatchObject({ kind: 'answer', status: 502 });
    expect(server.requests).toHaveLength(3);
  });

  test('retries a GET after a broken connection', async () => {
    const server = await startServerWithCleanup((request, response) => {
      if (server.requests.length === 1) request.socket.destroy();
      else response.end('ok');
    });

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions());

    expect(result).toMatchObject({ kind: 'answer', status: 200, body: 'ok' });
  });

  test('does not retry a GET after a 429, and returns the Retry-After delay', async () => {
    const server = await startServerWithCleanup((_request, response) =>
      response.writeHead(429, { 'retry-after': '7' }).end(),
    );

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions());

    expect(result).toMatchObject({ status: 429, retryAfterMs: 7_000 });
    expect(server.requests).toHaveLength(1);
  });

  test('times out a GET that gets no response', async () => {
    const server = await startServerWithCleanup(() => {});

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions({ timeoutMs: 100 }));

    expect(result).toEqual({
      kind: 'unreachable',
      message: `${server.origin}: no response within 0.1s`,
      cause: 'timeout',
    });
  });

  test('cancels a GET when its signal aborts', async () => {
    const controller = new AbortController();
    const server = await startServerWithCleanup(() => controller.abort());

    const result = await createHttpClient({ env: {} }).get(
      server.origin,
      buildHttpOptions({ signal: controller.signal }),
    );

    expect(result).toEqual({ kind: 'unreachable', message: `${server.origin}: the request was cancelled` });
  });

  test('rejects an HTTP response larger than 16 MiB, without a retry', async () => {
    const server = await startServerWithCleanup((_request, response) =>
      response.end(Buffer.alloc(16 * 1024 * 1024 + 1, 'x')),
    );

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions());

    expect(result).toEqual({
      kind: 'unreachable',
      message: `${server.origin}: the response is larger than 16 MiB`,
      cause: 'too-large',
    });
    expect(server.requests).toHaveLength(1);
  });

  test('refuses to fetch a file:// URL', async () => {
    expect(await createHttpClient({ env: {} }).get('file:///etc/passwd', buildHttpOptions())).toMatchObject({
      kind: 'unreachable',
    });
  });
});

describe('an HTTPS request', () => {
  const certificate = createTestCertificate('store.example');

  test('retries a GET if the connection closes during the TLS handshake', async () => {
    const server = await startServerWithCleanup((_request, response) => response.end('ok'), certificate);
    const balancer = await startTestTcpServer((socket, connectionNumber) =>
      connectionNumber === 1 ? socket.resume().end() : forwardToPort(socket, server.port),
    );
    cleanups.push(balancer.close);

    const options = buildHttpOptions({ ca: certificate.cert });
    const result = await createHttpClient({ env: {} }).get(`https://127.0.0.1:${balancer.port}`, options);

    expect(result).toMatchObject({ kind: 'answer', body: 'ok' });
  });

  test("does not blame the server's certificate if the server requires one from the client", async () => {
    const server = await startServerWithCleanup(() => {}, { ...certificate, requestCert: true });

    const result = await createHttpClient({ env: {} }).get(server.origin, buildHttpOptions({ ca: certificate.cert }));

    expect(result).toEqual({ kind: 'unreachable', message: expect.stringContaining('client certificate') });
  });
});

describe('HTTP error messages', () => {
  test("redacts header values and the URL's password from an HTTP error", async () => {
    const lookup: LookupFunction = (_name, _options, callback) =>
      callback(Object.assign(new Error(`no such host, ${SECRET}, hunter22`), { code: 'ENOTFOUND' }), '', 4);
    const http = createHttpClient({ env: {}, lookup });

    const result = await http.get('http://admin:hunter22@store.example/', buildHttpOptions({ timeoutMs: 2_000 }));

    expect(result).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('no such host') });
    expect(JSON.stringify(result)).not.toMatch(/s3cr3t|hunter22/);
  });
});

describe('an HTTP proxy', () => {
  test("sends a plain HTTP request through HTTP_PROXY, with the proxy's credentials", async () => {
    const server = await startServerWithCleanup((_request, response) => response.end('through'));
    const proxy = await startTestHttpProxy(server.port);
    cleanups.push(proxy.close);
    const env = { HTTP_PROXY: `http://me:pr0xypass@127.0.0.1:${proxy.port}` };

    const result = await createHttpClient({ env }).get('http://store.example:9090/q', buildHttpOptions());

    expect(result).toMatchObject({ kind: 'answer', body: 'through' });
    expect(proxy.plain).toEqual(['http://store.example:9090/q']);
    expect(proxy.tunnels).toEqual([]);
    expect(proxy.authorizations).toEqual([`Basic ${Buffer.from('me:pr0xypass').toString('base64')}`]);
  });

  test('blocks a cloud metadata address even through a proxy', async () => {
    const proxy = await startTestHttpProxy(1);
    cleanups.push(proxy.close);
    const http = createHttpClient({ env: { HTTP_PROXY: proxy.origin } });

    const result = await http.get('http://169.254.169.254/latest/meta-data', buildHttpOptions());

    expect(result).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('metadata') });
    expect([...proxy.tunnels, ...proxy.plain]).toEqual([]);
  });
});

describe('link-local and metadata addresses', () => {
  test.each([
    '169.254.169.254',
    '169.254.0.1',
    'fe80::1',
    'fe80::1%eth0',
    'fd00:ec2::254',
    '100.100.100.200',
    '168.63.129.16',
    '::ffff:169.254.169.254',
    '64:ff9b::a9fe:a9fe',
  ])('blocks the link-local or metadata address %s', (address) => {
    expect(isBlockedIpAddress(address)).toBe(true);
  });

  test.each(['127.0.0.1', '10.0.0.1', '169.253.255.255', '192.168.1.1', 'fd00::1', '::1', '100.100.100.201'])(
    'does not block the IP address %s',
    (address) => {
      expect(isBlockedIpAddress(address)).toBe(false);
    },
  );

  test.each([
    'http://2852039166/',
    'http://0xa9fea9fe/',
    'http://[::ffff:a9fe:a9fe]/',
    'http://metadata.google.internal./',
  ])('blocks the metadata host in the URL %s', (url) => {
    expect(isBlockedHost(new URL(url).hostname)).toBe(true);
  });

  test.each<[string, LookupFunction]>([
    ['one address', (_name, _options, callback) => callback(null, '169.254.169.254', 4)],
    [
      'one of several addresses',
      (_name, _options, callback) =>
        callback(null, [
          { address: '127.0.0.1', family: 4 },
          { address: 'fd00:ec2::254', family: 6 },
        ]),
    ],
  ])('blocks a host name if a metadata address is its DNS result: %s', async (_name, lookup) => {
    const result = await createHttpClient({ env: {}, lookup }).get('http://rebind.example/', buildHttpOptions());

    expect(result).toMatchObject({ kind: 'unreachable', message: expect.stringContaining('metadata address') });
  });
});
