// Sends a single HTTP request to the API server.

import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  request as requestHttp,
  validateHeaderValue,
} from 'node:http';
import { type RequestOptions, request as requestHttps } from 'node:https';
import { createSecureContext, TLSSocket } from 'node:tls';
import { describeResponseOverLimit, MAX_API_RESPONSE_BYTES } from '../../base/calls/response-limits.ts';
import type { LoadedKubeconfig } from '../../base/kubeconfig/load.ts';
import type { LocalFault } from '../../base/ports/cluster.ts';
import { parseRetryAfter } from '../../base/util/retry-after.ts';
import { findRejectedCertificate } from '../../base/util/tls-errors.ts';
import { CredentialError } from './credentials.ts';

/**
 * An idle connection to the API server is closed after this long. API servers and load balancers have longer idle
 * timeouts, so no request is sent on a connection that they are about to close.
 */
const IDLE_CONNECTION_TIMEOUT_MS = 20_000;

export interface ApiCall {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** The request path, including the query string. */
  readonly path: string;
  readonly contentType: string | null;
  readonly body: string | null;
  readonly acceptHeader: string;
  /** True for a POST that changes nothing, such as an access review. It is retried like a GET. */
  readonly isReadOnly?: true;
  /** True if the request is never retried, because the next poll follows soon anyway. */
  readonly isSingleAttempt?: true;
  readonly maxResponseBytes?: number;
  /** Extra headers for the proxied backend. The client's own headers take precedence. */
  readonly headers?: readonly (readonly [name: string, value: string])[];
}

export const buildApiGetRequest = (path: string, acceptHeader = 'application/json'): ApiCall => ({
  method: 'GET',
  path,
  contentType: null,
  body: null,
  acceptHeader,
});

export interface ApiResponse {
  /** For a 401, a hint about the likely problem with this type of credential. */
  readonly authHint?: string;
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs: number | null;
}

/** The request got no HTTP response. The error message contains no credentials. */
export class TransportError extends Error {
  /** True if retrying the request may help. */
  readonly isTransient: boolean;
  readonly localFault: LocalFault | undefined;
  constructor(message: string, transient: boolean, local?: LocalFault) {
    super(message);
    this.name = 'TransportError';
    this.isTransient = transient;
    this.localFault = local;
  }
}

export class TooLargeError extends TransportError {}

class ResetError extends TransportError {}

/** True if the other side closed an established connection before its response was complete. */
export const isConnectionReset = (error: unknown): boolean => error instanceof ResetError;

/**
 * Sends one request with the TLS, authentication and proxy settings of @kubernetes/client-node. Throws a TransportError
 * if no response arrives.
 */
export const fetchApiResponse = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<ApiResponse> => {
  const response = await openApiResponseStream(kubeconfig, call, userAgent, signal);
  try {
    const body = await readResponseText(response, call.maxResponseBytes ?? MAX_API_RESPONSE_BYTES);
    const retryAfter = response.headers['retry-after'] ?? null;
    return { status: response.statusCode ?? 0, body, retryAfterMs: parseRetryAfter(retryAfter, Date.now()) };
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

const CLOSED_EARLY_MESSAGE =
  'the connection was closed before the TLS handshake finished. A load balancer or tunnel may have no healthy API server behind it';

/** Node sets one of these two fields when the handshake has finished: https://nodejs.org/api/tls.html#tlssocketauthorized */
const isConnectionEstablished = ({ socket }: ClientRequest, url: URL): boolean =>
  url.protocol === 'http:' ||
  (socket instanceof TLSSocket && (socket.authorized || Boolean(socket.authorizationError)));

/** Sends a request and returns the response with its body unread, so that a watch can stream it. */
export const openApiResponseStream = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<IncomingMessage> => {
  try {
    const options = await buildRequestOptions(kubeconfig, call, userAgent, signal);
    const url = new URL(kubeconfig.server + call.path);
    return await new Promise<IncomingMessage>((resolve, reject) => {
      const request = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, resolve);
      request.on('error', (error) => {
        const isClosedEarly = getErrorCode(error) === 'ECONNRESET' && !isConnectionEstablished(request, url);
        reject(isClosedEarly ? new TransportError(CLOSED_EARLY_MESSAGE, true) : error);
      });
      request.end(call.body ?? undefined);
    });
  } catch (error) {
    throw asTransportError(error, signal);
  }
};

const buildRequestOptions = async (
  kubeconfig: LoadedKubeconfig,
  call: ApiCall,
  userAgent: string,
  signal: AbortSignal,
): Promise<RequestOptions> => {
  const options = await readConnectionOptions(kubeconfig);
  signal.throwIfAborted();
  if (typeof options.agent === 'object') configureHttpAgent(options.agent, options);
  const lengthHeader = call.body === null ? {} : { 'Content-Length': String(Buffer.byteLength(call.body)) };
  const typeHeader = call.contentType === null ? {} : { 'Content-Type': call.contentType };
  const headers = {
    ...Object.fromEntries(call.headers ?? []),
    ...options.headers,
    ...kubeconfig.headers,
    Accept: call.acceptHeader,
    'User-Agent': userAgent,
    ...typeHeader,
    ...lengthHeader,
  };
  return { ...options, method: call.method, headers, signal };
};

/**
 * Reads and validates the kubeconfig's TLS settings, credentials and proxy. The kubeconfig is blamed only for an error
 * in this step, because a network error can look the same.
 */
const readConnectionOptions = async (kubeconfig: LoadedKubeconfig): Promise<RequestOptions> => {
  // `timeout` closes only idle connections. An active request is limited by the abort signal instead.
  const options: RequestOptions = { timeout: IDLE_CONNECTION_TIMEOUT_MS };
  try {
    await kubeconfig.config.applyToHTTPSOptions(options);
    const { ca, cert, key } = options;
    if (kubeconfig.server.startsWith('https:') && (cert ?? key) !== undefined) createSecureContext({ ca, cert, key });
    for (const [name, value] of Object.entries({ ...options.headers, ...kubeconfig.headers }))
      validateHeaderValue(name, String(value));
    return options;
  } catch (error) {
    const fault = error instanceof Error ? describeKubeconfigFault(error) : null;
    throw fault === null ? error : new TransportError(fault, false, 'kubeconfig');
  }
};

/** Node's message is not shown, because it can quote a path, and users sometimes paste the private key in its place. */
const describeKubeconfigFault = (error: Error): string | null => {
  const code = getErrorCode(error);
  if ('syscall' in error)
    return `a file referenced by the kubeconfig cannot be read (${code}); \`kubectl config view --raw --flatten --minify\` prints a self-contained kubeconfig, and inline content needs a key ending in \`-data\`, such as \`certificate-authority-data\``;
  if (code.startsWith('ERR_OSSL')) return `the client certificate and key are not a matching pair in PEM (${code})`;
  if (code === 'ERR_INVALID_CHAR')
    return 'the token or the impersonated user has a line break or a non-ASCII character';
  return code === 'ERR_INVALID_URL' ? "the kubeconfig's `proxy-url`, or else HTTPS_PROXY, is not a URL" : null;
};

const getErrorCode = (error: Error): string => ('code' in error && typeof error.code === 'string' ? error.code : '');

/**
 * Enables keep-alive and updates the client certificate on the HTTP agent of @kubernetes/client-node. By default that
 * agent closes each connection after a request, and keeps its first certificate even if a plugin renews it. Node pools
 * connections separately for each certificate, so a renewed certificate gets new connections.
 */
const configureHttpAgent = (agent: Agent, { cert, key }: RequestOptions): void => {
  Object.assign(agent, { keepAlive: true });
  const hasClientCertificate = cert !== undefined && key !== undefined;
  if (hasClientCertificate && 'options' in agent) Object.assign(agent.options ?? {}, { cert, key });
};

const readResponseText = async (response: IncomingMessage, maxBytes: number): Promise<string> => {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > maxBytes) throw new TooLargeError(describeResponseOverLimit(maxBytes), false);
  }
  return Buffer.concat(chunks).toString('utf8');
};

const asTransportError = (error: unknown, signal: AbortSignal): TransportError => {
  if (error instanceof TransportError) return error;
  if (error instanceof CredentialError)
    return new TransportError(error.message, false, error.isFromPlugin ? 'credential-plugin' : undefined);
  if (signal.aborted) {
    const isDeadline = signal.reason instanceof DOMException && signal.reason.name === 'TimeoutError';
    return new TransportError(isDeadline ? 'the request timed out' : 'the request was cancelled', isDeadline);
  }
  if (!(error instanceof Error)) return new TransportError('the connection failed', true);
  const code = getErrorCode(error);
  const certificate = findRejectedCertificate(code);
  if (certificate === 'server') return new TransportError(`the server's certificate is not trusted (${code})`, false);
  if (certificate === 'client')
    return new TransportError(`the server requires a client certificate that it trusts (${code})`, false);
  // The Kubernetes client tunnels with hpagent 1.2.0, which reports the proxy's status only in this message (index.js).
  const proxyStatus = Number(/^Bad response: (\d+)/.exec(error.message)?.[1] ?? 0);
  if (proxyStatus > 0)
    return new TransportError(
      `the proxy refused to connect (${proxyStatus})`,
      proxyStatus === 429 || proxyStatus >= 500,
    );
  if (code === 'ECONNRESET') return new ResetError(error.message || code, true);
  return new TransportError(error.message || code || 'the connection failed', true);
};
