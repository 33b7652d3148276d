import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { type ConnectionOptions, createSecureContext } from 'node:tls';
import { SENT_AT_HEADER } from './settings.ts';

export interface SenderResponse {
  readonly version: string;
  readonly code: number;
  /** The name of the pod that responded. It is set only for HTTP. */
  readonly pod?: string | undefined;
}

/** Sends single requests. `send` rejects if no complete response arrives. */
export interface RequestSender {
  send(): Promise<SenderResponse>;
  close(): void;
}

export interface SenderOptions {
  readonly url: string;
  readonly host: string;
  /** A proxy retries a GET when a connection breaks, but never a POST. */
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly connections?: number;
  /** Opens a new connection for each request, so that a router that splits connections also splits requests. */
  readonly isFresh?: boolean;
}

/** Contour's Envoy closes a connection after 60 idle seconds, which would race with the next request on it. */
const MAX_IDLE_MS = 50_000;

const createTimeoutError = (): Error => Object.assign(new Error('timeout'), { code: 'TIMEOUT' });

/**
 * Skips verification, because the stack's certificate matches none of these hosts. A shared context with TLS 1.2
 * session resumption halves a connection's cost (1.1 instead of 2.1 ms for both ends), which matters on two cores.
 */
const buildTlsOptions = (
  servername: string,
): Pick<ConnectionOptions, 'servername' | 'rejectUnauthorized' | 'secureContext'> => ({
  servername,
  rejectUnauthorized: false,
  secureContext: createSecureContext({ maxVersion: 'TLSv1.2' }),
});

export const createHttpSender = (target: SenderOptions): RequestSender => {
  const isTls = target.url.startsWith('https:');
  const { Agent, request: start } = isTls ? https : http;
  const keepAlive = target.isFresh !== true;
  const maxSockets = target.connections ?? 2000;
  const agent = new Agent({ keepAlive, maxSockets, scheduling: 'lifo', timeout: MAX_IDLE_MS });
  const options: https.RequestOptions = {
    agent,
    method: target.method ?? 'GET',
    path: target.path ?? '/',
    headers: { ...target.headers, host: target.host },
    ...(isTls && buildTlsOptions(target.host)),
    timeout: target.timeoutMs ?? 10_000,
  };
  const send = (): Promise<SenderResponse> =>
    new Promise((resolve, reject) => {
      const request = start(target.url, options, (response) => {
        response.resume();
        response.on('error', reject);
        response.on('end', () =>
          resolve({
            version: String(response.headers['x-version'] ?? 'none'),
            code: response.statusCode ?? 0,
            pod: response.headers['x-pod']?.toString(),
          }),
        );
      });
      request.on('timeout', () => request.destroy(createTimeoutError()));
      request.on('error', reject);
      request.setHeader(SENT_AT_HEADER, Date.now()).end();
    });
  return { send, close: () => agent.destroy() };
};

const sendGrpcCall = (
  session: http2.ClientHttp2Session,
  headers: http2.OutgoingHttpHeaders,
  timeoutMs: number,
): Promise<SenderResponse> =>
  new Promise((resolve, reject) => {
    const stream = session.request(headers);
    let version = 'none';
    let status: string | undefined;
    stream.setTimeout(timeoutMs, () => stream.destroy(createTimeoutError()));
    stream.on('response', (responseHeaders) => {
      version = String(responseHeaders['x-version'] ?? 'none');
      status = responseHeaders['grpc-status'] === undefined ? undefined : String(responseHeaders['grpc-status']); // A trailers-only response has it here.
    });
    stream.on('trailers', (trailers) => {
      status = String(trailers['grpc-status']);
    });
    stream.on('error', reject);
    stream.on('close', () => {
      if (status === undefined) reject(Object.assign(new Error('no status'), { code: 'NO_GRPC_STATUS' }));
      else resolve({ version, code: status === '0' ? 200 : 500 });
    });
    stream.resume();
    stream.end(Buffer.alloc(5)); // Sends an empty, uncompressed gRPC message.
  });

/**
 * Creates a sender of gRPC calls over HTTP/2 with prior knowledge. Like a real gRPC client, it uses a few long-lived
 * connections.
 */
export const createGrpcSender = (target: SenderOptions): RequestSender => {
  const sessions: (http2.ClientHttp2Session | undefined)[] = Array.from({ length: target.connections ?? 4 });
  let sessionIndex = 0;
  const getNextSession = (): http2.ClientHttp2Session => {
    sessionIndex = (sessionIndex + 1) % sessions.length;
    const existing = sessions[sessionIndex];
    if (existing && !existing.closed && !existing.destroyed) return existing;
    const newSession = http2.connect(target.url);
    newSession.on('error', () => {}); // The session's streams report the error.
    sessions[sessionIndex] = newSession;
    return newSession;
  };
  const headers = {
    ...target.headers,
    ':method': 'POST',
    ':path': target.path ?? '/shop.Checkout/Pay',
    ':scheme': 'http',
    ':authority': target.host,
    'content-type': 'application/grpc',
    te: 'trailers',
  };
  const timeoutMs = target.timeoutMs ?? 10_000;
  return {
    send: () => sendGrpcCall(getNextSession(), headers, timeoutMs),
    close: () => sessions.forEach((existing) => void existing?.close()),
  };
};
