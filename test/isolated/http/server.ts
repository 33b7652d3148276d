import { execFileSync } from 'node:child_process';
import { createServer, get, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer, type ServerOptions } from 'node:https';
import { type AddressInfo, connect, createServer as createTcpServer, type Server, type Socket } from 'node:net';

export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
}

/** Creates a self-signed certificate for 127.0.0.1 and one host name. It serves as its own CA. */
export const createTestCertificate = (hostname: string): TestCertificate => {
  const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -days 1 -subj /CN=${hostname}`;
  const names = `subjectAltName=DNS:${hostname},IP:127.0.0.1`;
  const pem = execFileSync('openssl', [...args.split(' '), '-addext', names], { encoding: 'utf8', stdio: 'pipe' });
  const certificateStart = pem.indexOf('-----BEGIN CERTIFICATE-----');
  return { key: pem.slice(0, certificateStart), cert: pem.slice(certificateStart) };
};

export interface TestHttpServer {
  readonly origin: string;
  readonly port: number;
  /** Every request received, in order. `line` has the form `GET /path`. */
  readonly requests: readonly {
    readonly line: string;
    readonly headers: IncomingMessage['headers'];
    readonly body: string;
  }[];
  close(): Promise<void>;
}

/**
 * Starts an HTTP server on a free local port, or an HTTPS server if `tls` is given, and records its requests. `handle`
 * may leave a request unanswered.
 */
export const startTestHttpServer = async (
  handle: (request: IncomingMessage & { readonly text: string }, response: ServerResponse) => void,
  tls?: ServerOptions,
): Promise<TestHttpServer> => {
  const requests: { line: string; headers: IncomingMessage['headers']; body: string }[] = [];
  const listener: RequestListener = async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    requests.push({ line: `${request.method} ${request.url}`, headers: request.headers, body: text });
    handle(Object.assign(request, { text }), response);
  };
  if (tls === undefined) return { ...(await listenOnFreePort(createServer(listener))), requests };
  return { ...(await listenOnFreePort(createHttpsServer(tls, listener), 'https')), requests };
};

/** Answers with a body that never ends, until the client closes the connection. */
export const sendEndlessBody = (response: ServerResponse): void => {
  const chunk = Buffer.alloc(1024 * 1024, ' ');
  response.on('drain', () => response.write(chunk)).write(chunk);
};

/** Starts a TCP server on a free local port. `handle` gets each connection with its number, starting at 1. */
export const startTestTcpServer = (
  handle: (socket: Socket, connectionNumber: number) => void,
): Promise<Omit<TestHttpServer, 'requests'>> => {
  let connectionCount = 0;
  return listenOnFreePort(
    createTcpServer((socket) => {
      connectionCount += 1;
      socket.on('error', () => socket.destroy());
      handle(socket, connectionCount);
    }),
  );
};

/** Connects a socket to a local port, as a load balancer does. */
export const forwardToPort = (client: Socket, port: number): void => {
  const upstream = connect(port, '127.0.0.1');
  upstream.on('error', () => client.destroy());
  client.on('error', () => upstream.destroy()).on('close', () => upstream.destroy());
  upstream.pipe(client).pipe(upstream);
};

export interface TestHttpProxy {
  readonly origin: string;
  readonly port: number;
  /** The `host:port` of every CONNECT request. */
  readonly tunnels: readonly string[];
  /** The URL of every plain request, that is, every request other than CONNECT. */
  readonly plain: readonly string[];
  readonly authorizations: readonly (string | undefined)[];
  close(): Promise<void>;
}

/** Starts an HTTP proxy that forwards every request to the local `targetPort`, whatever host it names. */
export const startTestHttpProxy = async (targetPort: number): Promise<TestHttpProxy> => {
  const tunnels: string[] = [];
  const authorizations: (string | undefined)[] = [];
  const plain: string[] = [];
  const server = createServer((request, response) => {
    plain.push(request.url ?? '');
    authorizations.push(request.headers['proxy-authorization']);
    const { pathname, search } = new URL(request.url ?? '', 'http://none');
    const { 'proxy-authorization': _, ...headers } = request.headers;
    get({ host: '127.0.0.1', port: targetPort, path: `${pathname}${search}`, headers }, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
      upstreamResponse.pipe(response);
    }).on('error', () => response.writeHead(502).end());
  });
  server.on('connect', (request, client) => {
    tunnels.push(request.url ?? '');
    authorizations.push(request.headers['proxy-authorization']);
    client.write('HTTP/1.1 200 Connection Established\r\n\r\n');
    forwardToPort(client as Socket, targetPort);
  });
  return { ...(await listenOnFreePort(server)), tunnels, plain, authorizations };
};

const listenOnFreePort = async (server: Server, scheme = 'http'): Promise<Omit<TestHttpServer, 'requests'>> => {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      for (const socket of sockets) socket.destroy();
    });
  return { origin: `${scheme}://127.0.0.1:${port}`, port, close };
};
