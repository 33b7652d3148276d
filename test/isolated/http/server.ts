import { createServer, get, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';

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

/** Starts an HTTP server on a free local port, and records its requests. `handle` may leave a request unanswered. */
export const startTestHttpServer = async (
  handle: (request: IncomingMessage & { readonly text: string }, response: ServerResponse) => void,
): Promise<TestHttpServer> => {
  const requests: { line: string; headers: IncomingMessage['headers']; body: string }[] = [];
  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    requests.push({ line: `${request.method} ${request.url}`, headers: request.headers, body: text });
    handle(Object.assign(request, { text }), response);
  });
  return { ...(await listenOnFreePort(server)), requests };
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
    const upstream = connect(targetPort, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 Connection Established\r\n\r\n');
      upstream.pipe(client).pipe(upstream);
    });
    upstream.on('error', () => client.destroy());
    client.on('error', () => upstream.destroy());
  });
  return { ...(await listenOnFreePort(server)), tunnels, plain, authorizations };
};

const listenOnFreePort = async (
  server: Server,
): Promise<{ origin: string; port: number; close: () => Promise<void> }> => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return { origin: `http://127.0.0.1:${port}`, port, close };
};
