import http, { type ClientRequestArgs } from 'node:http';
import type { LookupFunction } from 'node:net';

/** An HTTP request, as Node derives it from the URL and options of `http.request`. */
export interface ParsedHttpRequest {
  readonly method: string;
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly lookup: LookupFunction | undefined;
  readonly signal: AbortSignal | undefined;
}

/**
 * Servers reject a request head above 16 KiB, so a request with a longer path than this goes through Node's real HTTP
 * code.
 */
const MAX_IN_MEMORY_PATH_LENGTH = 8_000;

type Options = ClientRequestArgs & { readonly lookup?: LookupFunction };

/** Joins list values, and throws on an invalid header value as Node does. */
const normaliseHeaders = ({ headers = {}, auth }: Options, host: string): Record<string, string> => {
  const normalised: Record<string, string> = { host };
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    const text = Array.isArray(value) ? value.join(', ') : String(value);
    http.validateHeaderValue(name, text);
    normalised[name.toLowerCase()] = text.trim();
  }
  if (typeof auth === 'string') normalised['authorization'] ??= `Basic ${Buffer.from(auth).toString('base64')}`;
  return normalised;
};

/**
 * Returns null for a request that needs a socket, such as TLS, a tunnel, or an agent that makes its own connections.
 */
export const parseHttpRequestArgs = (args: readonly unknown[]): ParsedHttpRequest | null => {
  const [first, second] = args;
  const url = typeof first === 'string' || first instanceof URL ? new URL(first) : null;
  const options = ((url === null ? first : second) ?? {}) as Options;
  if (typeof options === 'function') return null;
  const { method = 'GET', agent, protocol = url?.protocol ?? 'http:' } = options;
  const path = options.path ?? (url === null ? '/' : `${url.pathname}${url.search}`);
  const hasPlainAgent = agent === undefined || (typeof agent === 'object' && agent.constructor === http.Agent);
  const hasUrlCredentials = url?.username !== undefined && url.username !== '';
  if (
    protocol !== 'http:' ||
    method === 'CONNECT' ||
    !hasPlainAgent ||
    hasUrlCredentials ||
    path.length > MAX_IN_MEMORY_PATH_LENGTH
  )
    return null;
  if (options.createConnection !== undefined || /[^\x21-\xff]/.test(path)) return null;
  const host = options.hostname ?? options.host ?? url?.hostname.replace(/^\[|\]$/g, '') ?? 'localhost';
  const port = Number(options.port ?? (url?.port || 80));
  // An http.Agent keeps its constructor options in `options`, which its type does not declare.
  const { lookup } = ((agent as { readonly options?: Options } | undefined)?.options ?? {}) as Options;
  return {
    method,
    host,
    port,
    path,
    headers: normaliseHeaders(options, port === 80 ? host : `${host}:${port}`),
    lookup: options.lookup ?? lookup,
    signal: options.signal,
  };
};
