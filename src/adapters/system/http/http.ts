import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { LookupFunction } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import fetch, { FetchError, type RequestInit } from 'node-fetch';
import { describeResponseOverLimit, MAX_HTTP_RESPONSE_BYTES } from '../../../base/calls/response-limits.ts';
import { retry } from '../../../base/calls/retry.ts';
import type { AnyMethodHttp, Http, HttpFailure, HttpOptions, HttpResult } from '../../../base/ports/http.ts';
import { decodePercentEncoding } from '../../../base/util/percent-encoding.ts';
import { createSecretRedactor } from '../../../base/util/redact.ts';
import { parseRetryAfter } from '../../../base/util/retry-after.ts';
import { findRejectedCertificate } from '../../../base/util/tls-errors.ts';
import { buildAgentProxyOptions } from './proxy.ts';
import {
  BLOCKED_ADDRESS_ERROR_CODE,
  isBlockedHost,
  RefusedAddressError,
  withMetadataAddressCheck,
} from './refused-address.ts';

const DEFAULT_RETRIES = 2;
/** The backoff before the first retry. It triples with each further retry. */
const INITIAL_BACKOFF_MS = 100;

export interface HttpSettings {
  /** The environment variables, of which HTTPS_PROXY, HTTP_PROXY, ALL_PROXY and NO_PROXY are read. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly userAgent?: string;
  /** The DNS lookup function. Defaults to the system's resolver. */
  readonly lookup?: LookupFunction;
  /** Defaults to the running version. Only tests override it. */
  readonly nodeVersion?: string;
}

/**
 * Creates the HTTP client for everything except the Kubernetes and GitHub APIs. Redirects are not followed, so a 3xx is
 * returned without a body. By default, only `get` retries network errors and 5xx responses. `timeoutMs` limits the
 * whole call, including retries. A user and password in the URL become a Basic auth header.
 */
export const createHttpClient = (settings: HttpSettings): Http<string | Buffer> & AnyMethodHttp => {
  const agents = new Map<string, HttpAgent>();
  const getAgent: AgentLookup = (url, ca) => {
    const key = JSON.stringify([url.protocol, url.host, ca]);
    const agent = agents.get(key) ?? createHttpAgent(url, ca, settings);
    agents.set(key, agent);
    return agent;
  };
  const userAgent = settings.userAgent ?? 'canary-rollout';
  return {
    get: (address, options) => sendWithRetries({ method: 'GET', address, body: null }, options, getAgent, userAgent),
    request: (method, address, body, options) =>
      sendWithRetries({ method, address, body }, { ...options, retries: 0 }, getAgent, userAgent),
    send: (method, address, body, options) =>
      sendWithRetries({ method, address, body }, { retries: 0, ...options }, getAgent, userAgent),
  };
};

const createHttpAgent = (url: URL, ca: string | null, settings: HttpSettings): HttpAgent => {
  const options = {
    keepAlive: true,
    lookup: withMetadataAddressCheck(settings.lookup),
    ...buildAgentProxyOptions(url, settings.env, settings.nodeVersion ?? process.versions.node),
  };
  return url.protocol === 'https:'
    ? new HttpsAgent({ ...options, ...(ca !== null && { ca }) })
    : new HttpAgent(options);
};

type AgentLookup = (url: URL, ca: string | null) => HttpAgent;

interface HttpCall {
  readonly method: string;
  readonly address: string;
  readonly body: string | Buffer | null;
}

const sendWithRetries = async (
  { address, ...call }: HttpCall,
  options: HttpOptions,
  getAgent: AgentLookup,
  userAgent: string,
): Promise<HttpResult> => {
  const target = parseUrlWithCredentials(address);
  if (target === null) return { kind: 'unreachable', message: 'the address is not an http or https URL' };
  const { url, authorization, secrets } = target;
  const redact = createSecretRedactor([...secrets, ...options.headers.map(([, value]) => value)]);
  const headers = options.headers.map(([name, value]): [string, string] => [name, value]);
  if (!headers.some(([name]) => name.toLowerCase() === 'user-agent')) headers.unshift(['user-agent', userAgent]);
  if (authorization !== null) headers.push(['authorization', authorization]);
  if (options.closesConnection === true) headers.push(['connection', 'close']);
  const deadline = AbortSignal.timeout(options.timeoutMs);
  const signal = AbortSignal.any([options.signal, deadline]);
  try {
    if (isBlockedHost(url.hostname)) throw new RefusedAddressError(url.hostname);
    const agent = getAgent(url, options.ca);
    const size = options.maxResponseBytes ?? MAX_HTTP_RESPONSE_BYTES;
    const result = await retry(() => sendRequestOnce(url, { ...call, headers, agent, size, signal }), {
      maxAttempts: (options.retries ?? DEFAULT_RETRIES) + 1,
      shouldRetry: isTransientFailure,
      beforeRetry: (index) => sleep(INITIAL_BACKOFF_MS * 3 ** index, undefined, { signal }),
    });
    if (result instanceof Error) throw result;
    return result;
  } catch (error) {
    const [reason, cause] = describeRequestFailure(error, options, deadline);
    return { kind: 'unreachable', message: redact(`${url.origin}: ${reason}`), ...(cause && { cause }) };
  }
};

const parseUrlWithCredentials = (
  address: string,
): { url: URL; authorization: string | null; secrets: readonly string[] } | null => {
  if (!URL.canParse(address)) return null;
  const url = new URL(address);
  if (url.protocol !== 'https:' && url.protocol !== 'http:') return null;
  const user = decodePercentEncoding(url.username);
  const password = decodePercentEncoding(url.password);
  const secrets = [url.password, password];
  const authorization =
    user === '' && password === '' ? null : `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  url.username = '';
  url.password = '';
  return { url, authorization, secrets: authorization === null ? [] : [...secrets, authorization] };
};

type HttpAnswer = HttpResult & { readonly kind: 'answer' };

const sendRequestOnce = async (
  url: URL,
  request: RequestInit & { signal: AbortSignal },
): Promise<HttpAnswer | Error> => {
  // If the signal is already aborted, node-fetch destroys the request's body with an error that nothing listens to,
  // which would end the process (`abort` in node-fetch 3.3.2, src/index.js).
  request.signal.throwIfAborted();
  try {
    const response = await fetch(url.href, { ...request, redirect: 'manual' });
    const { status } = response;
    // The body of a redirect is read too, so that the connection can be reused.
    const body = await response.text();
    const retryAfterMs = parseRetryAfter(response.headers.get('retry-after'), Date.now());
    return { kind: 'answer', status, body: status >= 300 && status < 400 ? '' : body, retryAfterMs };
  } catch (error) {
    // Any other error, such as an abort or an invalid header, ends the call without a retry.
    if (error instanceof FetchError) return error;
    throw error;
  }
};

/**
 * True if a failed request should be retried at once. A 5xx response with a Retry-After header is not, because the
 * caller decides when to retry it.
 */
const isTransientFailure = (result: HttpAnswer | Error): boolean => {
  if (!(result instanceof Error)) return result.status >= 500 && result.retryAfterMs === null;
  const { code, type } = getErrorCodeAndType(result);
  return code !== BLOCKED_ADDRESS_ERROR_CODE && type !== 'max-size' && findRejectedCertificate(code) === null;
};

const getErrorCodeAndType = (error: Error): { code: string; type: string } => ({
  code: 'code' in error && typeof error.code === 'string' ? error.code : '',
  type: 'type' in error && typeof error.type === 'string' ? error.type : '',
});

/**
 * These error codes mean that the connection closed before the response was complete. node-fetch uses
 * ERR_STREAM_PREMATURE_CLOSE for a chunked body.
 */
const CONNECTION_CLOSED_CODES = ['ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE'];

const formatProxyStatus = (message: string): string => {
  const status = /: HTTP\/[\d.]+ (\d{3})/.exec(message)?.[1];
  return status === undefined ? '' : ` (HTTP ${status})`;
};

const describeRequestFailure = (
  error: unknown,
  options: HttpOptions,
  deadline: AbortSignal,
): readonly [string, HttpFailure?] => {
  const { aborted, reason } = options.signal;
  const isCallersDeadline = reason instanceof DOMException && reason.name === 'TimeoutError';
  if (aborted) return [isCallersDeadline ? 'the request timed out' : 'the request was cancelled'];
  if (deadline.aborted) return [`no response within ${options.timeoutMs / 1000}s`, 'timeout'];
  if (!(error instanceof Error)) return ['the request failed'];
  const { code, type } = getErrorCodeAndType(error);
  if (type === 'max-size')
    return [describeResponseOverLimit(options.maxResponseBytes ?? MAX_HTTP_RESPONSE_BYTES), 'too-large'];
  const certificate = findRejectedCertificate(code);
  if (certificate === 'server') return [`the TLS certificate is not trusted (${code})`, 'certificate'];
  if (certificate === 'client') return [`the server requires a client certificate, which is not supported (${code})`];
  // In Node.js 24.5, this error quotes the proxy's URL with its password (lib/https.js, `establishTunnel`).
  if (code === 'ERR_PROXY_TUNNEL') return [`the proxy refused to connect${formatProxyStatus(error.message)}`];
  // node-fetch starts its error message with the whole URL, including the query string. That prefix is removed, which
  // leaves only the reason for the failure.
  const message = error.message.replace(/^request to .* failed, reason: */s, '') || code || 'the connection failed';
  return CONNECTION_CLOSED_CODES.includes(code) ? [message, 'cut-off'] : [message];
};
