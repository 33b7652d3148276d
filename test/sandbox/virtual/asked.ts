import http, { type ClientRequestArgs } from 'node:http';
import type { LookupFunction } from 'node:net';

/** A request, as Node reads it from its address and its options. */
export interface Asked {
  readonly method: string;
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly lookup: LookupFunction | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Servers refuse more than 16 KiB; what comes near is left to Node. */
const LONGEST_PATH = 8_000;

type Options = ClientRequestArgs & { readonly lookup?: LookupFunction };

/** Any value may be a list; a value that no header can have is refused as Node does it. */
const headersOf = ({ headers = {}, auth }: Options, host: string): Record<string, string> => {
  const found: Record<string, string> = { host };
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    const text = Array.isArray(value) ? value.join(', ') : String(value);
    http.validateHeaderValue(name, text);
    found[name.toLowerCase()] = text.trim();
  }
  if (typeof auth === 'string') found['authorization'] ??= `Basic ${Buffer.from(auth).toString('base64')}`;
  return found;
};

/** Null for what needs a socket: TLS, tunnels, agents that connect in their own way. */
export const readAsked = (given: readonly unknown[]): Asked | null => {
  const [first, second] = given;
  const url = typeof first === 'string' ? new URL(first) : first instanceof URL ? first : null;
  const options = ((url === null ? first : second) ?? {}) as Options;
  if (typeof options === 'function') return null;
  const { method = 'GET', agent, protocol = url?.protocol ?? 'http:' } = options;
  const path = options.path ?? (url === null ? '/' : `${url.pathname}${url.search}`);
  const isPlain = agent === undefined || (typeof agent === 'object' && agent.constructor === http.Agent);
  const isOdd = url?.username !== undefined && url.username !== '';
  if (protocol !== 'http:' || method === 'CONNECT' || !isPlain || isOdd || path.length > LONGEST_PATH) return null;
  if (options.createConnection !== undefined || /[^\x21-\xff]/.test(path)) return null;
  const host = options.hostname ?? options.host ?? url?.hostname.replace(/^\[|\]$/g, '') ?? 'localhost';
  const port = Number(options.port ?? (url?.port || 80));
  // http.Agent keeps what it was made with; its type does not say so.
  const { lookup } = ((agent as { readonly options?: Options } | undefined)?.options ?? {}) as Options;
  return {
    method,
    host,
    port,
    path,
    headers: headersOf(options, port === 80 ? host : `${host}:${port}`),
    lookup: options.lookup ?? lookup,
    signal: options.signal,
  };
};
