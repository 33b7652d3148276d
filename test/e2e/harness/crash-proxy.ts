import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { API_URL } from '../stack/settings.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from './json.ts';

/** A request that changes something in the cluster. Lease renewals are not counted. */
export interface ProxiedWrite {
  /**
   * The stage in the last saved state, including a state that this request saves. For example `progressing/shift to 20
   * %`.
   */
  readonly stage: string;
  /** The method and resource, such as `PATCH httproutes/checkout`. */
  readonly request: string;
  /**
   * The number of earlier writes with the same method and resource. `nthInStage` counts those in this stage, and
   * `index` counts all writes.
   */
  readonly nth: number;
  readonly nthInStage: number;
  readonly index: number;
  /** The time at which the proxy received the request, in epoch ms. */
  readonly at: number;
}

/**
 * The write at which the proxy interrupts the process, either before the API server receives it or before the response
 * is relayed.
 */
export interface CrashPoint {
  /** Selects the write. Only the first match counts. */
  readonly isAt: (write: ProxiedWrite) => boolean;
  /** `later` means one second after the response was relayed, while the process waits. */
  readonly when: 'before' | 'after' | 'later';
}

export interface CrashProxy {
  /** The URL to use in place of the API server's. */
  readonly url: string;
  readonly writes: readonly ProxiedWrite[];
  /**
   * Returns the write at which the crash was triggered, and the time in epoch ms. Undefined if the crash point was not
   * reached.
   */
  getCrash(): { readonly write: ProxiedWrite; readonly at: number } | undefined;
  close(): void;
}

/** The delay from the response to the crash, for `when: 'later'`. */
const LATE_CRASH_DELAY_MS = 1000;
const WRITE_METHODS = new Set(['POST', 'PUT', 'PATCH', 'DELETE']);

const isDryRunOrReview = (url: string): boolean => url.includes('dryRun=All') || /selfsubject\w+reviews/.test(url);

/** Events and the release history are written beside the rollout, so their place among its writes varies. */
const isClusterReport = (url: string, body: unknown): boolean =>
  /\/events(\?|$)|\/canary-history-/.test(url) ||
  getStringAtPath(body, 'metadata', 'name').startsWith('canary-history-');

/** True for a Lease patch that only updates `renewTime`. */
const isLeaseRenewal = (url: string, body: unknown): boolean =>
  url.includes('/leases/') &&
  Array.isArray(body) &&
  body.every(
    (operation) =>
      getStringAtPath(operation, 'op') === 'test' || getStringAtPath(operation, 'path') === '/spec/renewTime',
  );

const parseJsonOrNull = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

/** Returns the rollout state that a request saves, or null if it saves none. */
const extractSavedState = (body: unknown): unknown => {
  const dataOperation = getArrayAtPath(body).find((operation) => getStringAtPath(operation, 'path') === '/data');
  const text = getStringAtPath(dataOperation, 'value', 'state') || getStringAtPath(body, 'data', 'state');
  return text === '' ? null : parseJsonOrNull(text);
};

/** Formats a saved state's phase, stage and step weight, such as `progressing/shift to 20 %`. */
const formatSavedStage = (state: unknown): string => {
  const phase = getStringAtPath(state, 'phase');
  const weight = getNumberAtPath(state, 'plan', 'steps', getNumberAtPath(state, 'step'), 'weight') / 100;
  const step = phase === 'progressing' ? ` to ${weight} %` : '';
  return `${phase}/${getStringAtPath(state, 'stage', 'name')}${step}`;
};

/** Returns the resource in a URL, such as `httproutes/checkout`. For a create request, that is only the collection. */
const parseResourcePath = (url: string): string => {
  const [path = ''] = url.split('?');
  const [, object = path] = /\/namespaces\/[^/]+\/(.+)$/.exec(path) ?? [];
  return object;
};

const readBody = async (incoming: http.IncomingMessage): Promise<Buffer> => {
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
};

export type ProcessFate = 'dead' | 'alive';

export interface CrashProxyOptions {
  /** The API server's certificate, in PEM format. */
  readonly certificate: string;
  /** The certificate's key. With it the proxy serves TLS, without which Helm sends no credentials. */
  readonly key?: string;
  /** If null, the proxy only records the writes. */
  readonly point: CrashPoint | null;
  /**
   * Called once, at the crash point. The held request continues when this resolves, unless it reports the process as
   * dead.
   */
  readonly crash: (write: ProxiedWrite) => ProcessFate | Promise<ProcessFate>;
}

interface BufferedRequest {
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
  readonly body: Buffer;
}

/**
 * Forwards a request to the API server. Resolves as soon as the response headers arrive, with the body still unread.
 */
const forwardToApiServer = (
  agent: https.Agent,
  { request, response, body }: BufferedRequest,
): Promise<http.IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', url = '/', headers } = request;
    const upstream = https.request(new URL(url, API_URL), { method, agent, headers }, resolve);
    upstream.on('error', reject);
    // A write that was sent can still arrive after its client has given up.
    if (!WRITE_METHODS.has(method)) response.once('close', () => response.writableFinished || upstream.destroy());
    upstream.end(body);
  });

const relayResponse = (
  response: http.ServerResponse,
  upstreamResponse: http.IncomingMessage,
  body: Buffer | null,
): void => {
  response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
  if (body !== null) response.end(body);
  else upstreamResponse.on('error', () => response.destroy()).pipe(response);
};

/** The proxy's record of one action process. */
interface ProxyState {
  readonly writes: ProxiedWrite[];
  stage: string;
  struck: { readonly write: ProxiedWrite; readonly at: number } | undefined;
  /** True once the crash point has matched, even if the crash is still pending. */
  isOver: boolean;
  isDead: boolean;
}

const recordWrite = (proxyState: ProxyState, incoming: http.IncomingMessage, body: unknown): ProxiedWrite => {
  const state = extractSavedState(body);
  if (state !== null) proxyState.stage = formatSavedStage(state);
  const request = `${incoming.method} ${parseResourcePath(incoming.url ?? '')}`;
  const sameRequests = proxyState.writes.filter((earlier) => earlier.request === request);
  const nthInStage = sameRequests.filter(({ stage }) => stage === proxyState.stage).length;
  const write: ProxiedWrite = {
    stage: proxyState.stage,
    request,
    nth: sameRequests.length,
    nthInStage,
    index: proxyState.writes.length,
    at: Date.now(),
  };
  proxyState.writes.push(write);
  return write;
};

/**
 * Starts a proxy in front of the stack's API server that records one process's writes, and interrupts it at the crash
 * point.
 */
export const startCrashProxy = async ({ certificate, key, point, crash }: CrashProxyOptions): Promise<CrashProxy> => {
  const agent = new https.Agent({ keepAlive: true, ca: certificate });
  const proxyState: ProxyState = {
    writes: [],
    stage: 'before any state',
    struck: undefined,
    isOver: false,
    isDead: false,
  };
  const triggerCrash = async (write: ProxiedWrite): Promise<ProcessFate> => {
    proxyState.struck = { write, at: Date.now() };
    const fate = await crash(write);
    if (fate === 'dead') {
      proxyState.isDead = true;
      server.closeAllConnections();
    }
    return fate;
  };
  const proxyWrite = async (incoming: BufferedRequest, write: ProxiedWrite): Promise<void> => {
    const crashTiming = proxyState.isOver || !point?.isAt(write) ? undefined : point.when;
    proxyState.isOver ||= crashTiming !== undefined;
    if (crashTiming === 'before' && (await triggerCrash(write)) === 'dead') return;
    const upstreamResponse = await forwardToApiServer(agent, incoming);
    const body = await readBody(upstreamResponse);
    if (crashTiming === 'after' && (await triggerCrash(write)) === 'dead') return;
    relayResponse(incoming.response, upstreamResponse, body);
    if (crashTiming === 'later') setTimeout(triggerCrash, LATE_CRASH_DELAY_MS, write);
  };
  const proxyRequest = async (request: http.IncomingMessage, response: http.ServerResponse): Promise<void> => {
    const body = await readBody(request);
    if (proxyState.isDead) return void request.destroy();
    const { method = '', url = '' } = request;
    const incoming = { request, response, body };
    const content = WRITE_METHODS.has(method) && !isDryRunOrReview(url) ? parseJsonOrNull(body.toString()) : null;
    const isTrackedWrite = content !== null && !isLeaseRenewal(url, content) && !isClusterReport(url, content);
    if (isTrackedWrite) return proxyWrite(incoming, recordWrite(proxyState, request, content));
    relayResponse(response, await forwardToApiServer(agent, incoming), null);
  };
  const server = key === undefined ? http.createServer() : https.createServer({ cert: certificate, key });
  server.on('request', (request: http.IncomingMessage, response: http.ServerResponse) => {
    proxyRequest(request, response).catch(() => request.destroy());
  });
  server.keepAliveTimeout = 120_000; // Exceeds the client's keep-alive, so that the proxy never closes a connection that is about to be reused.
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    url: `${key === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    writes: proxyState.writes,
    getCrash: () => proxyState.struck,
    close: () => {
      server.closeAllConnections();
      server.close();
      agent.destroy();
    },
  };
};
