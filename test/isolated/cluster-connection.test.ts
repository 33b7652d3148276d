import type { ServerOptions } from 'node:https';
import type { Socket } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { SERVED_DEPLOYMENT, SERVED_DEPLOYMENT_REF } from '../unit/adapters/state/one-deployment.ts';
import { buildTestKubeconfig, createTestClusterClient } from '../unit/base/kubeconfig/fixtures.ts';
import { createTestCertificate, forwardToPort, startTestHttpServer, startTestTcpServer } from './http/server.ts';

const { signal } = new AbortController();
const PRIVATE_NAME = 'api.private.test';
const CERTIFICATE = createTestCertificate(PRIVATE_NAME);
const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

const startApiServer = async (tls: ServerOptions = {}) => {
  const server = await startTestHttpServer(
    (request, response) => {
      if (request.url?.endsWith('/reset')) request.socket.destroy();
      else response.end(JSON.stringify(SERVED_DEPLOYMENT));
    },
    { ...CERTIFICATE, ...tls },
  );
  onTestFinished(server.close);
  return server;
};

/** Starts a load balancer or proxy, and returns its port. */
const startMiddlebox = async (handle: Parameters<typeof startTestTcpServer>[0]): Promise<number> => {
  const server = await startTestTcpServer(handle);
  onTestFinished(server.close);
  return server.port;
};

const connectTo = (server: string, cluster: object = {}, user?: object) =>
  createTestClusterClient({
    kubeconfig: buildTestKubeconfig(server, user, {
      'certificate-authority-data': toBase64(CERTIFICATE.cert),
      ...cluster,
    }),
  });

const POD = { namespace: 'shop', name: 'web-1', port: 8080, scheme: 'http' } as const;
const buildPodRequest = (path: string) => ({ method: 'GET', path, headers: [], body: null }) as const;

describe.each<[string, (socket: Socket) => void]>([
  ['closes', (socket) => socket.resume().end()],
  ['resets', (socket) => socket.once('data', () => socket.resetAndDestroy())],
])('a load balancer that %s the connection during the TLS handshake', (_name, dropConnection) => {
  test('is retried, and the read succeeds once it has a backend', async () => {
    const api = await startApiServer();
    const port = await startMiddlebox((socket, connectionNumber) =>
      connectionNumber < 3 ? dropConnection(socket) : forwardToPort(socket, api.port),
    );

    expect(await connectTo(`https://127.0.0.1:${port}`).read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({
      kind: 'ok',
    });
  });

  test('is reported as a fault that may pass, and not as a fault of the kubeconfig', async () => {
    const port = await startMiddlebox(dropConnection);

    expect(await connectTo(`https://127.0.0.1:${port}`).read(SERVED_DEPLOYMENT_REF, signal)).toEqual({
      kind: 'unreachable',
      message: expect.stringContaining('TLS handshake'),
    });
  });

  test('does not count as a failed request of the pod that a check calls', async () => {
    const port = await startMiddlebox(dropConnection);

    expect(await connectTo(`https://127.0.0.1:${port}`).podRequest(POD, buildPodRequest('/'), signal)).toMatchObject({
      kind: 'unreachable',
    });
  });
});

test.each([{}, { 'certificate-authority-data': undefined, 'insecure-skip-tls-verify': true }])(
  'a connection that closes after the TLS handshake counts as a failed request of the pod, with %j',
  async (cluster) => {
    const { origin } = await startApiServer();

    expect(await connectTo(origin, cluster).podRequest(POD, buildPodRequest('/reset'), signal)).toEqual({
      kind: 'ok',
      value: null,
    });
  },
);

describe('a fault of the kubeconfig', () => {
  test.each<[string, object, object]>([
    ['a CA file that does not exist', { 'certificate-authority-data': undefined, 'certificate-authority': 'gone' }, {}],
    ['a folder as the CA file', { 'certificate-authority-data': undefined, 'certificate-authority': '.' }, {}],
    ['a private key in place of its path', {}, { 'client-key': `s3cr3t${CERTIFICATE.key}` }],
    [
      'a client key that is not PEM',
      {},
      { 'client-certificate-data': toBase64(CERTIFICATE.cert), 'client-key-data': toBase64('s3cr3t') },
    ],
    [
      'the client key of another certificate',
      {},
      {
        'client-certificate-data': toBase64(CERTIFICATE.cert),
        'client-key-data': toBase64(createTestCertificate('other').key),
      },
    ],
    ['a token with a line break', {}, { token: 's3cr3t\ns3cr3t' }],
    ['a `proxy-url` that is not a URL', { 'proxy-url': 'http://me:s3cr3t@proxy:port' }, {}],
  ])('is reported as permanent, without its value: %s', async (_name, cluster, user) => {
    const api = await startApiServer();

    const result = await connectTo(api.origin, cluster, user).read(SERVED_DEPLOYMENT_REF, signal);

    expect(result).toMatchObject({ kind: 'unreachable', isPermanent: true, localFault: 'kubeconfig' });
    expect(JSON.stringify(result)).not.toContain('s3cr3t');
    expect(api.requests).toEqual([]);
  });
});

describe('a certificate that is not trusted', () => {
  test("names the server's certificate if another CA signed it", async () => {
    const { origin } = await startApiServer(createTestCertificate(PRIVATE_NAME));

    expect(await connectTo(origin).read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({
      isPermanent: true,
      message: expect.stringContaining("server's certificate"),
    });
  });

  test('names the client certificate if the server requires one', async () => {
    const { origin } = await startApiServer({ requestCert: true });

    expect(await connectTo(origin).read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({
      isPermanent: true,
      message: expect.stringContaining('client certificate'),
    });
  });
});

test.each([
  [403, true],
  [407, true],
  [429, false],
  [502, false],
  [503, false],
])('a proxy that answers CONNECT with HTTP %i is a permanent fault: %s', async (status, isPermanent) => {
  let attempts = 0;
  const port = await startMiddlebox((socket, connectionNumber) => {
    attempts = connectionNumber;
    socket.once('data', () => socket.end(`HTTP/1.1 ${status} No\r\n\r\n`));
  });
  const cluster = connectTo(`https://${PRIVATE_NAME}`, { 'proxy-url': `http://127.0.0.1:${port}` });

  const result = await cluster.read(SERVED_DEPLOYMENT_REF, signal);

  expect(result).toMatchObject({ kind: 'unreachable', message: expect.stringContaining(String(status)) });
  expect(['isPermanent' in result, attempts]).toEqual([isPermanent, isPermanent ? 1 : 3]);
});

describe('a SOCKS5 proxy', () => {
  /** Forwards to `targetPort`, and records the requested names. The messages are those of RFC 1928, sections 3 to 6. */
  const startSocksProxy = async (targetPort: number) => {
    const names: string[] = [];
    const port = await startMiddlebox((socket) =>
      socket.once('data', () => {
        socket.write(Uint8Array.of(5, 0));
        socket.once('data', (request: Buffer) => {
          names.push(request.subarray(5, -2).toString());
          socket.write(Uint8Array.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
          forwardToPort(socket, targetPort);
        });
      }),
    );
    return { port, names };
  };

  test.each(['socks5', 'socks5h', 'SOCKS5'])("resolves the cluster's name for `proxy-url: %s://`", async (scheme) => {
    const { port, names } = await startSocksProxy((await startApiServer()).port);
    const proxyUrl = `${scheme}://127.0.0.1:${port}`;
    const cluster = connectTo(`https://${PRIVATE_NAME}`, { 'proxy-url': proxyUrl });

    expect(await cluster.read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({ kind: 'ok' });
    expect(names).toEqual([PRIVATE_NAME]);
    expect(JSON.parse(cluster.exportKubeconfig())).toMatchObject({
      clusters: [{ cluster: { 'proxy-url': proxyUrl } }],
    });
  });

  test("resolves the cluster's name if the proxy comes from the environment", async () => {
    const { port, names } = await startSocksProxy((await startApiServer()).port);
    const ca = { 'certificate-authority-data': toBase64(CERTIFICATE.cert) };
    const cluster = createTestClusterClient({
      kubeconfig: buildTestKubeconfig(`https://${PRIVATE_NAME}`, undefined, ca),
      findProxy: () => `socks5://127.0.0.1:${port}`,
    });

    expect(await cluster.read(SERVED_DEPLOYMENT_REF, signal)).toMatchObject({ kind: 'ok' });
    expect(names).toEqual([PRIVATE_NAME]);
  });
});
