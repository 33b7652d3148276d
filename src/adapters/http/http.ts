import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { LookupFunction } from 'node:net';
import { HttpsProxyAgent } from 'hpagent';
import fetch from 'node-fetch';
import pRetry from 'p-retry';
import type { AnyMethodHttp, Http, HttpAnswer, HttpFailure, HttpOptions } from '../../ports/http.ts';
import { percentDecoded } from '../../util/percent.ts';
import { redactor } from '../../util/redact.ts';
import { retryAfterMs } from '../../util/retry-after.ts';
import { askProxy, type PlainAnswer, type PlainRequest } from './plain-proxy.ts';
import { proxyFor } from './proxy.ts';
import { guardedLookup, isRefusedHost, REFUSED, RefusedAddressError } from './refused-address.ts';

/** More than any answer that makes sense; a store that sends more is broken or hostile. */
const LARGEST_BODY_BYTES = 16 * 1024 * 1024;
const RETRIES = 2;

export interface HttpSettings {
  /** HTTPS_PROXY, HTTP_PROXY, ALL_PROXY, NO_PROXY. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly userAgent?: string;
  /** The system's resolver when left out. */
  readonly lookup?: LookupFunction;
}

/**
 * All but cluster and GitHub. Redirects are not followed: a 3xx is an answer without a body. Network errors and 5xx are tried
 * again within `timeoutMs`, which bounds the whole call. User and password in a URL become a Basic header.
 */
export const createHttp = (settings: HttpSettings): Http<string | Buffer> & AnyMethodHttp => {
  const agents = new Map<string, HttpAgent>();
  const wayTo = (url: URL, ca: string | null): Way => {
    const proxy = url.protocol === 'http:' ? proxyOf(url, settings) : null;
    if (proxy !== null) return proxy;
    const key = JSON.stringify([url.protocol, url.host, ca]);
    const agent = agents.get(key) ?? createAgent(url, ca, settings);
    agents.set(key, agent);
    return agent;
  };
  const userAgent = settings.userAgent ?? 'canary-rollout';
  return {
    get: (address, options) => ask({ method: 'GET', address, body: null }, options, wayTo, userAgent),
    request: (method, address, body, options) =>
      ask({ method, address, body }, { ...options, retries: 0 }, wayTo, userAgent),
    send: (method, address, body, options) =>
      ask({ method, address, body }, { retries: 0, ...options }, wayTo, userAgent),
  };
};

const proxyOf = (url: URL, { environment }: HttpSettings): string | null => {
  const proxy = proxyFor(url, environment);
  if (proxy !== null && !/^https?:/.test(proxy))
    throw new Error(`${new URL(proxy).protocol}// proxies are not supported`);
  return proxy;
};

const createAgent = (url: URL, ca: string | null, settings: HttpSettings): HttpAgent => {
  const tls = ca === null ? {} : { ca };
  const proxy = proxyOf(url, settings);
  if (proxy !== null) return new HttpsProxyAgent({ proxy, keepAlive: true, ...tls });
  const lookup = guardedLookup(settings.lookup);
  return url.protocol === 'https:'
    ? new HttpsAgent({ keepAlive: true, lookup, ...tls })
    : new HttpAgent({ keepAlive: true, lookup });
};

/** An agent that connects to the store or through a tunnel, or the proxy that is asked plainly. */
type Way = HttpAgent | string;
type WayTo = (url: URL, ca: string | null) => Way;

type Call = Pick<PlainRequest, 'method' | 'body'> & { readonly address: string };

const ask = async (
  { address, ...call }: Call,
  options: HttpOptions,
  wayTo: WayTo,
  userAgent: string,
): Promise<HttpAnswer> => {
  const target = parse(address);
  if (target === null) return { kind: 'unreachable', message: 'the address is not an http or https URL' };
  const { url, authorization, secrets } = target;
  const redact = redactor([...secrets, ...options.headers.map(([, value]) => value)]);
  const headers = [['user-agent', userAgent] as const, ...options.headers];
  if (authorization !== null) headers.push(['authorization', authorization]);
  const deadline = AbortSignal.timeout(options.timeoutMs);
  const signal = AbortSignal.any([options.signal, deadline]);
  try {
    if (isRefusedHost(url.hostname)) throw new RefusedAddressError(url.hostname);
    const way = wayTo(url, options.ca);
    const largestBytes = options.largestBytes ?? LARGEST_BODY_BYTES;
    return await pRetry(() => attempt({ ...call, url, headers, largestBytes, signal }, way), {
      retries: options.retries ?? RETRIES,
      minTimeout: 100,
      factor: 3,
      signal,
      shouldRetry: ({ error }) => isTransient(error),
    });
  } catch (error) {
    if (error instanceof ServerError) return error.answer;
    const [reason, cause] = reasonOf(error, options, deadline);
    return { kind: 'unreachable', message: redact(`${url.origin}: ${reason}`), ...(cause && { cause }) };
  }
};

const parse = (address: string): { url: URL; authorization: string | null; secrets: readonly string[] } | null => {
  if (!URL.canParse(address)) return null;
  const url = new URL(address);
  if (url.protocol !== 'https:' && url.protocol !== 'http:') return null;
  const user = percentDecoded(url.username);
  const password = percentDecoded(url.password);
  const secrets = [url.password, password];
  const authorization =
    user === '' && password === '' ? null : `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  url.username = '';
  url.password = '';
  return { url, authorization, secrets: authorization === null ? [] : [...secrets, authorization] };
};

/** A 5xx, thrown so that it is tried again; the last one is the answer. */
class ServerError extends Error {
  readonly answer: HttpAnswer;
  constructor(answer: HttpAnswer) {
    super('server error');
    this.answer = answer;
  }
}

const attempt = async (request: PlainRequest, way: Way): Promise<HttpAnswer> => {
  const { status, body, retryAfter } = await (typeof way === 'string' ? askProxy(way, request) : askBy(way, request));
  const answer: HttpAnswer = {
    kind: 'answer',
    status,
    body: status >= 300 && status < 400 ? '' : body,
    retryAfterMs: retryAfterMs(retryAfter, Date.now()),
  };
  if (status >= 500) throw new ServerError(answer);
  return answer;
};

/** The body of a redirect is read too, so that the connection can be used again. */
const askBy = async (agent: HttpAgent, { url, largestBytes: size, ...request }: PlainRequest): Promise<PlainAnswer> => {
  const headers = request.headers.map(([name, value]): [string, string] => [name, value]);
  const response = await fetch(url.href, { ...request, headers, agent, redirect: 'manual', size });
  return { status: response.status, body: await response.text(), retryAfter: response.headers.get('retry-after') };
};

/** A 503 that says when to come back is left to the caller. */
const isTransient = (error: Error): boolean => {
  if (error instanceof ServerError) return error.answer.kind === 'answer' && error.answer.retryAfterMs === null;
  const { code, type } = detailsOf(error);
  return code !== REFUSED && type !== 'max-size' && !isCertificateProblem(code);
};

const detailsOf = (error: Error): { code: string; type: string } => ({
  code: 'code' in error && typeof error.code === 'string' ? error.code : '',
  type: 'type' in error && typeof error.type === 'string' ? error.type : '',
});

const isCertificateProblem = (code: string): boolean => /CERT|SIGNATURE|ERR_TLS/.test(code);

/** An established connection ended before the response did. node-fetch uses the second code for a chunked body. */
const CUT_OFF_CODES = ['ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE'];

const reasonOf = (error: unknown, options: HttpOptions, deadline: AbortSignal): readonly [string, HttpFailure?] => {
  if (options.signal.aborted) return ['the request was cancelled'];
  if (deadline.aborted) return [`no response within ${options.timeoutMs / 1000}s`, 'timeout'];
  if (!(error instanceof Error)) return ['the request failed'];
  const { code, type } = detailsOf(error);
  if (type === 'max-size')
    return [
      `the response is larger than ${(options.largestBytes ?? LARGEST_BODY_BYTES) / 1024 / 1024} MiB`,
      'too-large',
    ];
  if (isCertificateProblem(code)) return [`the TLS certificate is not trusted (${code})`, 'certificate'];
  // node-fetch repeats the whole URL, query and all, before the reason.
  const message = error.message.replace(/^request to .* failed, reason: */s, '') || code || 'the connection failed';
  return CUT_OFF_CODES.includes(code) ? [message, 'cut-off'] : [message];
};
