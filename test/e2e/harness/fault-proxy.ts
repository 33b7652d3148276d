import http from 'node:http';
import https from 'node:https';
import type { AddressInfo, Socket } from 'node:net';

/** A request as the proxy received it, with its whole body. */
export interface ProxiedRequest {
  readonly at: number;
  readonly method: string;
  /** The path, including the query string. */
  readonly path: string;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

export type ProxyFault =
  /** Closes the connection without forwarding the request. */
  | { readonly kind: 'reset' }
  /** Forwards the request, and then closes the connection instead of responding. */
  | { readonly kind: 'lose-answer' }
  /** Forwards the request after `ms`. */
  | { readonly kind: 'delay'; readonly ms: number }
  /** Does not forward the request. The connection hangs for `ms`, and is then closed. */
  | { readonly kind: 'stall'; readonly ms: number }
  /** Sends this response instead of forwarding the request. */
  | {
      readonly kind: 'status';
      readonly code: number;
      readonly body: string;
      readonly contentType?: string;
      readonly retryAfterSeconds?: number;
    }
  /** Forwards the request, sends half of the response body, and closes the connection. */
  | { readonly kind: 'truncate' }
  /** Forwards the request, and transforms the response body with `rewrite`. */
  | { readonly kind: 'rewrite'; readonly rewrite: (body: string, request: ProxiedRequest) => string };

/**
 * A fault and the conditions that a request must all meet to trigger it. A rule without conditions matches every
 * request.
 */
export interface FaultRule {
  /** The rule's name in the proxy's log. */
  readonly name: string;
  readonly methods?: readonly string[];
  readonly path?: RegExp;
  readonly matches?: (request: ProxiedRequest) => boolean;
  /** Matches only the n-th request that meets the other conditions, counting from 1. */
  readonly nth?: number;
  /** The start of the time window in which the rule applies, in epoch ms. */
  readonly from?: number;
  readonly until?: number;
  /** The rule expires this long after the first request that it matches. */
  readonly forMs?: number;
  /** The rule applies only while this function returns true. */
  readonly when?: () => boolean;
  readonly fault: ProxyFault;
}

/** A record of a fault that was applied to a request. */
export interface FaultLogEntry {
  readonly at: number;
  readonly rule: string;
  readonly method: string;
  readonly path: string;
}

export interface FaultProxyOptions {
  /** The upstream's `http://` or `https://` URL, without a path. */
  readonly upstream: string;
  /** The CA certificate of a TLS upstream, in PEM format. */
  readonly upstreamCa?: string;
  /** The proxy's own key and certificate, in PEM format. Without them, it serves plain HTTP. */
  readonly tls?: { readonly key: string; readonly certificate: string };
  /** Called for each request, before the rules are matched. */
  readonly onRequest?: (request: ProxiedRequest) => void;
}

export interface FaultProxy {
  readonly url: string;
  /** The fault rules, of which the first match applies. The list may be changed at any time. */
  readonly rules: FaultRule[];
  readonly log: readonly FaultLogEntry[];
  /** Stops listening and closes every connection, including streams, until `up` is called. */
  down(): void;
  up(): Promise<void>;
  stop(): void;
}

interface FaultProxyState {
  readonly options: FaultProxyOptions;
  readonly agent: http.Agent;
  readonly rules: FaultRule[];
  readonly log: FaultLogEntry[];
  /** The number of matching requests so far, for each rule with `nth`. */
  readonly matchCounts: Map<FaultRule, number>;
  /** The time of the first match, for each rule with `forMs`. */
  readonly first: Map<FaultRule, number>;
}

const readBody = async (stream: AsyncIterable<Buffer>): Promise<Buffer> => {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks);
};

const matchesFaultRule = (rule: FaultRule, request: ProxiedRequest): boolean =>
  (rule.methods?.includes(request.method) ?? true) &&
  (rule.path?.test(request.path) ?? true) &&
  request.at >= (rule.from ?? 0) &&
  request.at < (rule.until ?? Number.POSITIVE_INFINITY) &&
  (rule.when?.() ?? true) &&
  (rule.matches?.(request) ?? true);

const hasRuleExpired = ({ first }: FaultProxyState, rule: FaultRule, at: number): boolean => {
  if (rule.forMs === undefined) return false;
  const since = first.get(rule) ?? at;
  first.set(rule, since);
  return at - since >= rule.forMs;
};

const findMatchingRule = (state: FaultProxyState, request: ProxiedRequest): FaultRule | null => {
  const { rules, matchCounts } = state;
  for (const rule of rules) {
    if (!matchesFaultRule(rule, request) || hasRuleExpired(state, rule, request.at)) continue;
    if (rule.nth === undefined) return rule;
    const count = (matchCounts.get(rule) ?? 0) + 1;
    matchCounts.set(rule, count);
    if (count === rule.nth) return rule;
  }
  return null;
};

/**
 * Forwards a request, and resolves with the upstream's response before its body is read. If the client disconnects, the
 * upstream request is aborted.
 */
const forwardUpstream = (
  { options, agent }: FaultProxyState,
  request: ProxiedRequest,
  response: http.ServerResponse,
): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { 'accept-encoding': _encoding, ...headers } = request.headers; // Responses must be uncompressed, because they are rewritten as text.
    const sendRequest = options.upstream.startsWith('https:') ? https.request : http.request;
    const tls = options.upstreamCa === undefined ? {} : { ca: options.upstreamCa };
    const upstreamRequest = sendRequest(
      new URL(request.path, options.upstream),
      { method: request.method, headers, agent, ...tls },
      resolve,
    );
    upstreamRequest.on('error', reject);
    response.on('close', () => upstreamRequest.destroy());
    upstreamRequest.end(request.body === '' ? undefined : request.body);
  });

const proxyUnchanged = async (
  state: FaultProxyState,
  request: ProxiedRequest,
  response: http.ServerResponse,
): Promise<void> => {
  const upstreamResponse = await forwardUpstream(state, request, response);
  response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
  response.flushHeaders(); // A watch may send no body for minutes.
  upstreamResponse.on('error', () => response.destroy());
  upstreamResponse.pipe(response);
};

const proxyWithRewrittenBody = async (
  state: FaultProxyState,
  request: ProxiedRequest,
  response: http.ServerResponse,
  rewrite: (body: string, request: ProxiedRequest) => string,
): Promise<void> => {
  const upstreamResponse = await forwardUpstream(state, request, response);
  const body = rewrite((await readBody(upstreamResponse)).toString('utf8'), request);
  const { 'content-length': _length, 'transfer-encoding': _encoding, ...headers } = upstreamResponse.headers;
  response.writeHead(upstreamResponse.statusCode ?? 502, { ...headers, 'content-length': Buffer.byteLength(body) });
  response.end(body);
};

const proxyWithTruncatedBody = async (
  state: FaultProxyState,
  request: ProxiedRequest,
  response: http.ServerResponse,
): Promise<void> => {
  const upstreamResponse = await forwardUpstream(state, request, response);
  const body = await readBody(upstreamResponse);
  response.writeHead(upstreamResponse.statusCode ?? 502, {
    ...upstreamResponse.headers,
    'content-length': body.length + 1,
  });
  response.write(body.subarray(0, Math.floor(body.length / 2)), () => response.destroy());
};

const sleepWhileConnected = (ms: number, response: http.ServerResponse): Promise<void> =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    response.on('close', () => clearTimeout(timer));
  });

const applyFault = async (
  state: FaultProxyState,
  fault: ProxyFault,
  request: ProxiedRequest,
  response: http.ServerResponse,
): Promise<void> => {
  switch (fault.kind) {
    case 'reset':
      return void response.destroy();
    case 'lose-answer':
      await readBody(await forwardUpstream(state, request, response));
      return void response.destroy();
    case 'delay':
      await sleepWhileConnected(fault.ms, response);
      return proxyUnchanged(state, request, response);
    case 'stall':
      await sleepWhileConnected(fault.ms, response);
      return void response.destroy();
    case 'status': {
      const { code, body, contentType = 'application/json', retryAfterSeconds } = fault;
      const headers = retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) };
      response.writeHead(code, { 'content-type': contentType, ...headers });
      return void response.end(body);
    }
    case 'truncate':
      return proxyWithTruncatedBody(state, request, response);
    case 'rewrite':
      return proxyWithRewrittenBody(state, request, response, fault.rewrite);
  }
};

const handleProxyRequest = async (
  state: FaultProxyState,
  incoming: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> => {
  const { method = 'GET', url: path = '/', headers } = incoming;
  const body = (await readBody(incoming)).toString('utf8');
  const request: ProxiedRequest = { at: Date.now(), method, path, headers, body };
  state.options.onRequest?.(request);
  const rule = findMatchingRule(state, request);
  if (rule === null) return proxyUnchanged(state, request, response);
  state.log.push({ at: request.at, rule: rule.name, method, path });
  return applyFault(state, rule.fault, request, response);
};

const listenOnLoopback = (server: http.Server, port: number): Promise<number> =>
  new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', () => {
      server.off('error', reject);
      resolve((server.address() as AddressInfo).port);
    });
  });

/**
 * Starts a reverse proxy on 127.0.0.1 that injects faults by rule. Other requests are forwarded, including streams and
 * credentials.
 */
export const startFaultProxy = async (options: FaultProxyOptions): Promise<FaultProxy> => {
  const agent = options.upstream.startsWith('https:')
    ? new https.Agent({ keepAlive: true })
    : new http.Agent({ keepAlive: true });
  const state: FaultProxyState = { options, agent, rules: [], log: [], matchCounts: new Map(), first: new Map() };
  const onRequest = (incoming: http.IncomingMessage, response: http.ServerResponse): void => {
    handleProxyRequest(state, incoming, response).catch(() => response.destroy()); // The upstream or the client has disconnected.
  };
  const { tls } = options;
  const server =
    tls === undefined
      ? http.createServer(onRequest)
      : https.createServer({ key: tls.key, cert: tls.certificate }, onRequest);
  server.keepAliveTimeout = 180_000; // Keeps idle connections as long as real servers do, so that a slow client does not find its connection closed.
  const connections = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    connections.add(socket);
    socket.on('close', () => connections.delete(socket)).on('error', () => socket.destroy());
  });
  const port = await listenOnLoopback(server, 0);
  const down = (): void => {
    server.close();
    for (const socket of connections) socket.destroy();
  };
  return {
    url: `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    rules: state.rules,
    log: state.log,
    down,
    up: async () => {
      if (!server.listening) await listenOnLoopback(server, port);
    },
    stop: () => {
      down();
      agent.destroy();
    },
  };
};
