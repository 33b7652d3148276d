import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { withPlantedSecret } from '../../audit/planted-secret.ts';
import type { ExposedSample, Labels } from '../counters.ts';
import { evaluatePromql } from './promql.ts';
import { createRelabeller, type RelabelRule } from './relabel.ts';
import type { PrometheusReplica, ReplicaOptions } from './replicas.ts';
import { createPrometheusReplicas, createReplicaSelector, recordScrapeRound } from './replicas.ts';
import type { SeriesStore } from './samples.ts';
import { getCachedSeriesKey } from './samples.ts';
import { type StoreKind, viewThroughRemoteWrite, viewThroughThanos } from './stores.ts';
import type { PromqlValue } from './values.ts';
import { ExecutionError, ParseError } from './values.ts';

export interface PrometheusFault {
  /** Selects the queries that the fault affects. If unset, it affects every query. */
  readonly matches?: (query: string) => boolean;
  readonly answer:
    | { readonly kind: 'status'; readonly code: number; readonly retryAfterSeconds?: number }
    | { readonly kind: 'stall' }
    | { readonly kind: 'broken-json' }
    | { readonly kind: 'reset' }
    | { readonly kind: 'redirect'; readonly location: string }
    /** A fixed result. A metrics provider uses `warnings` to report that it could not reach all of its data. */
    | { readonly kind: 'result'; readonly data: object; readonly warnings?: readonly string[] };
  times?: number;
}

export interface MetricsRequest {
  readonly at: number;
  readonly path: string;
  readonly query: string;
  readonly time: number | null;
  readonly headers: IncomingMessage['headers'];
}

/** Returns the current samples of each scrape target. A target keeps its key for as long as it exists. */
export type ScrapeSource = () => ReadonlyMap<string, readonly ExposedSample[]>;

export interface PrometheusOptions {
  readonly scrapeIntervalMs?: number;
  /** The exact Authorization header that clients must send: `Bearer TOKEN` or `Basic BASE64`. */
  readonly authorization?: string;
  /** Runs two Prometheus replicas behind the same address. If unset, there is one. */
  readonly replicas?: ReplicaOptions;
  /** The store that answers the queries instead of Prometheus. `thanos` needs `replicas`, and ignores their mode. */
  readonly store?: StoreKind | undefined;
  /** Refuses a pattern for `__name__`, as Google's managed Prometheus does. */
  readonly needsExactNames?: boolean | undefined;
  /** Relabelling rules that are applied to the pods' metric names and labels. */
  readonly relabel?: readonly RelabelRule[];
}

export interface MockPrometheus {
  readonly url: string;
  readonly faults: PrometheusFault[];
  readonly requests: MetricsRequest[];
  /** The stored samples. With two replicas, these are the first replica's. */
  readonly samples: SeriesStore;
  readonly replicas: readonly PrometheusReplica[];
  readonly scrapeIntervalMs: number;
  /** Adds a series with this value to every later scrape. A null value removes the series. */
  set(labels: Labels, value: number | null): void;
  /** Stops scraping, so that no samples are added and the stored ones become stale. */
  pause(): void;
  resume(): void;
  stop(): Promise<void>;
}

interface ServerState {
  readonly replicas: readonly [PrometheusReplica, ...PrometheusReplica[]];
  /** Returns the samples against which the next query is evaluated. */
  readonly samples: (query: string, atMs: number) => SeriesStore;
  readonly needsExactNames: boolean;
  readonly faults: PrometheusFault[];
  readonly requests: MetricsRequest[];
  readonly extra: Map<string, ExposedSample>;
  readonly control: { paused: boolean };
  readonly authorization: string | null;
}

const formatGoFloat = (value: number): string => {
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  if (value === Number.NEGATIVE_INFINITY) return '-Inf';
  return String(value);
};

const toQueryResultData = (value: PromqlValue, atMs: number): object => {
  const at = atMs / 1000;
  switch (value.kind) {
    case 'scalar':
      return { resultType: 'scalar', result: [at, formatGoFloat(value.value)] };
    case 'string':
      return { resultType: 'string', result: [at, value.value] };
    case 'vector':
      return {
        resultType: 'vector',
        result: value.samples.map((sample) => ({ metric: sample.labels, value: [at, formatGoFloat(sample.value)] })),
      };
    case 'matrix':
      return {
        resultType: 'matrix',
        result: value.series.map(({ labels, points }) => ({
          metric: labels,
          values: points.map(([pointMs, number]) => [pointMs / 1000, formatGoFloat(number)]),
        })),
      };
  }
};

const sendJson = (response: ServerResponse, code: number, body: object): ServerResponse => {
  response.writeHead(code, { 'content-type': 'application/json' });
  return response.end(JSON.stringify(body));
};

const sendQueryError = (response: ServerResponse, code: number, errorType: string, error: string): ServerResponse =>
  sendJson(response, code, { status: 'error', errorType, error: withPlantedSecret(error) });

const sendText = (response: ServerResponse, code: number, body: string, headers = {}): ServerResponse => {
  response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8', ...headers });
  return response.end(body);
};

/**
 * Parses Unix seconds or RFC 3339 into epoch ms. Returns the current time if the parameter is missing, and NaN if it is
 * invalid.
 */
const parseTimeParameter = (parameter: string | null): number => {
  if (parameter === null || parameter === '') return Date.now();
  return /^[\d.]+$/.test(parameter) ? Number(parameter) * 1000 : Date.parse(parameter);
};

/** https://github.com/GoogleCloudPlatform/prometheus-engine/issues/1601 */
const NAME_PATTERN_ERROR =
  'substitute queries failed: convert vector selector failed: =~ is an unsupported matchtype for the __name__ label: invalid argument';

const handleMetricNames = ({ replicas }: ServerState, response: ServerResponse): ServerResponse => {
  const names = [...replicas[0].samples.values()].map(({ labels }) => labels['__name__']);
  return sendJson(response, 200, { status: 'success', data: [...new Set(names)].sort() });
};

const handleInstantQuery = (
  state: ServerState,
  parameters: URLSearchParams,
  response: ServerResponse,
): ServerResponse => {
  const atMs = parseTimeParameter(parameters.get('time'));
  if (Number.isNaN(atMs))
    return sendQueryError(
      response,
      400,
      'bad_data',
      `invalid parameter "time": Invalid time value for 'time': cannot parse "${parameters.get('time')}" to a valid timestamp`,
    );
  try {
    const query = parameters.get('query') ?? '';
    if (state.needsExactNames && /\b__name__\s*=~/.test(query))
      return sendQueryError(response, 400, 'bad_data', `invalid parameter "query": ${NAME_PATTERN_ERROR}`);
    const value = evaluatePromql(query, state.samples(query, atMs), atMs);
    return sendJson(response, 200, { status: 'success', data: toQueryResultData(value, atMs) });
  } catch (error) {
    if (error instanceof ParseError)
      return sendQueryError(response, 400, 'bad_data', `invalid parameter "query": ${error.message}`);
    if (error instanceof ExecutionError) return sendQueryError(response, 422, 'execution', error.message);
    throw error;
  }
};

const sendFaultResponse = (fault: PrometheusFault['answer'], response: ServerResponse): ServerResponse => {
  switch (fault.kind) {
    case 'status': {
      const { code, retryAfterSeconds } = fault;
      const headers = retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) };
      return sendText(response, code, `${withPlantedSecret(`${code} by order of the sandbox`)}\n`, headers);
    }
    case 'broken-json':
      response.writeHead(200, { 'content-type': 'application/json' });
      return response.end('{"status":"success","data":{"resultType":"vec');
    case 'reset':
      return response.destroy();
    case 'redirect':
      return sendText(response, 302, '', { location: fault.location });
    case 'result':
      return sendJson(response, 200, {
        status: 'success',
        data: fault.data,
        warnings: fault.warnings?.map(withPlantedSecret),
      });
    case 'stall':
      return response;
  }
};

const takeMatchingFault = (state: ServerState, query: string): PrometheusFault['answer'] | null => {
  const fault = state.faults.find(({ matches, times }) => times !== 0 && (matches?.(query) ?? true));
  if (fault === undefined) return null;
  if (fault.times !== undefined) fault.times -= 1;
  return fault.answer;
};

const readRequestParameters = async (request: IncomingMessage, url: URL): Promise<URLSearchParams> => {
  if (request.method !== 'POST') return url.searchParams;
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return new URLSearchParams([...url.searchParams, ...new URLSearchParams(Buffer.concat(chunks).toString('utf8'))]);
};

const servePrometheusRequest = async (
  state: ServerState,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<ServerResponse> => {
  const url = new URL(request.url ?? '/', 'http://prometheus');
  const parameters = await readRequestParameters(request, url);
  const query = parameters.get('query') ?? '';
  const time = parameters.get('time') === null ? null : parseTimeParameter(parameters.get('time'));
  state.requests.push({ at: Date.now(), path: url.pathname, query, time, headers: request.headers });
  if (state.authorization !== null && request.headers.authorization !== state.authorization)
    return sendText(response, 401, 'Unauthorized\n', { 'www-authenticate': 'Basic' });
  if (url.pathname === '/-/ready') return sendText(response, 200, 'Prometheus Server is Ready.\n');
  if (url.pathname === '/-/healthy') return sendText(response, 200, 'Prometheus Server is Healthy.\n');
  const listsNames = url.pathname === '/api/v1/label/__name__/values';
  if (url.pathname !== '/api/v1/query' && !listsNames) return sendText(response, 404, '404 page not found\n');
  const fault = takeMatchingFault(state, query);
  if (fault !== null) return sendFaultResponse(fault, response);
  return listsNames ? handleMetricNames(state, response) : handleInstantQuery(state, parameters, response);
};

const listenOnLoopback = async (server: Server): Promise<string> => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
};

/** Starts a scrape loop for each replica, offset by the replica's skew. */
const startScrapes = (state: ServerState, targets: ScrapeSource, intervalMs: number): ReadonlySet<NodeJS.Timeout> => {
  const timers = new Set<NodeJS.Timeout>();
  const scrape = (replica: PrometheusReplica): void => {
    if (state.control.paused) return;
    recordScrapeRound(replica, new Map([...targets(), ['', [...state.extra.values()]] as const]), Date.now());
  };
  for (const replica of state.replicas) {
    const startInterval = (): void => void timers.add(setInterval(() => scrape(replica), intervalMs));
    if (replica.skewMs === 0) startInterval();
    else timers.add(setTimeout(startInterval, replica.skewMs));
  }
  return timers;
};

const createServerState = (options: PrometheusOptions): ServerState => {
  const { replicas: replicaOptions, authorization, store, needsExactNames = false } = options;
  const replicas = createPrometheusReplicas(replicaOptions);
  const selectReplica = createReplicaSelector(replicas, replicaOptions);
  const samplesByReplica = replicas.map((replica) => replica.samples);
  const samples: ServerState['samples'] = (query, atMs) => {
    if (store === 'thanos') return viewThroughThanos(samplesByReplica, query, atMs);
    return store === 'remote-write' ? viewThroughRemoteWrite(selectReplica(), Date.now()) : selectReplica();
  };
  const empty = { faults: [], requests: [], extra: new Map<string, ExposedSample>(), control: { paused: false } };
  return { ...empty, replicas, samples, needsExactNames, authorization: authorization ?? null };
};

/** Starts a mock Prometheus on 127.0.0.1, which scrapes the targets and serves the HTTP query API. */
export const startMockPrometheus = async (
  targets: ScrapeSource,
  options: PrometheusOptions = {},
): Promise<MockPrometheus> => {
  const { scrapeIntervalMs = 1000 } = options;
  const state = createServerState(options);
  const server = createServer((request, response) => {
    servePrometheusRequest(state, request, response).catch((error: unknown) =>
      sendQueryError(response, 500, 'internal', String(error)),
    );
  });
  server.keepAliveTimeout = 180_000;
  const url = await listenOnLoopback(server);
  const relabel = createRelabeller(options.relabel ?? []);
  const relabelledTargets: ScrapeSource = () =>
    new Map([...targets()].map(([target, samples]) => [target, relabel(samples)]));
  const timers = startScrapes(state, options.relabel === undefined ? targets : relabelledTargets, scrapeIntervalMs);
  const { replicas, faults, requests, extra, control } = state;
  return {
    url,
    faults,
    requests,
    samples: replicas[0].samples,
    replicas,
    scrapeIntervalMs,
    set: (labels, value) => {
      if (value === null) extra.delete(getCachedSeriesKey(labels));
      else extra.set(getCachedSeriesKey(labels), { labels, value });
    },
    pause: () => {
      control.paused = true;
    },
    resume: () => {
      control.paused = false;
    },
    stop: async () => {
      for (const timer of timers) clearInterval(timer);
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeAllConnections();
      await closed;
    },
  };
};
