import type { PrometheusSpec } from '../../../base/model/providers-spec.ts';
import type { Authenticate } from '../../../base/ports/auth.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { Http } from '../../../base/ports/http.ts';
import { decodePercentEncoding } from '../../../base/util/percent-encoding.ts';
import { createSecretRedactor } from '../../../base/util/redact.ts';
import { asArray, asRecord, parseJson } from '../../../base/util/shape.ts';
import { type Ms, problem } from '../../../base/util/units.ts';
import type { ListMetricNames } from './name-patterns.ts';
import { createUnreachable, type PrometheusQueryResult, parseQueryReply, type RunQuery } from './response.ts';

const TIMEOUT_MS = 10_000;
const TOO_LARGE_HINT = '. Select fewer series, with more label matchers or a recording rule';

export interface QueryOptions {
  readonly spec: PrometheusSpec;
  readonly http: Pick<Http, 'get'>;
  readonly logIn?: Authenticate;
  readonly cluster: Pick<Cluster, 'proxy'>;
  /** The timeout for each query. Defaults to 10s. */
  readonly timeoutMs?: number;
  /** True once responses suggest that the address leads to several Prometheus replicas. */
  readonly hasReplicas?: () => boolean;
}

interface RawQueryResult {
  readonly result: PrometheusQueryResult;
  /** The response body. Null if no response arrived. */
  readonly body: string | null;
}

interface PrometheusClient {
  readonly runQuery: RunQuery;
  readonly listMetricNames: ListMetricNames;
}

type SendQuery = (url: URL, signal: AbortSignal) => Promise<RawQueryResult>;

/**
 * Creates a client that reaches Prometheus by URL or through the API server's proxy.
 *
 * VictoriaMetrics evaluates a query for the current time with data from 30 s ago, unless `nocache` is set
 * (VictoriaMetrics/VictoriaMetrics, app/vmselect/prometheus/prometheus.go, `QueryHandler`, and
 * `-search.latencyOffset`). That parameter is sent only to VictoriaMetrics, because other providers may reject unknown
 * parameters.
 */
export const createPrometheusClient = (options: QueryOptions): PrometheusClient => {
  const { address, login } = options.spec;
  const http = (login && options.logIn?.(login)) ?? options.http;
  const redact = createProviderSecretRedactor(options.spec);
  const send =
    address.kind === 'url'
      ? createDirectQuerySender({ ...options, http }, address)
      : createProxiedQuerySender(options, address);
  let needsNoCache = false;
  const runQuery: RunQuery = async (query, at, signal) => {
    const url = buildApiUrl(address, 'query', { query, ...(at === null ? {} : { time: (at / 1000).toFixed(3) }) });
    const hasLatencyParameter = ['nocache', 'latency_offset'].some((name) => url.searchParams.has(name));
    const withNoCache = (): URL => withQueryParameter(url, 'nocache', '1');
    let response = await send(needsNoCache && !hasLatencyParameter ? withNoCache() : url, signal);
    if (!needsNoCache && !hasLatencyParameter && isVictoriaMetricsResponse(response.body)) {
      needsNoCache = true;
      response = await send(withNoCache(), signal);
    }
    const { result } = response;
    return result.ok ? result : problem({ ...result.problem, message: redact(result.problem.message) });
  };
  const listMetricNames: ListMetricNames = async (signal) => {
    const { body } = await send(buildApiUrl(address, 'label/__name__/values', {}), signal);
    const { status, data } = asRecord(parseJson(body ?? ''));
    return status === 'success' ? asArray(data).filter((name) => typeof name === 'string') : null;
  };
  return { runQuery, listMetricNames };
};

/**
 * VictoriaMetrics adds fields next to `data`: `isPartial` in its cluster version, and `stats.seriesFetched` since
 * v1.90.
 */
const isVictoriaMetricsResponse = (body: string | null): boolean =>
  body !== null && (/^.{0,200}"isPartial":/s.test(body) || /"stats":\s*\{\s*"seriesFetched":.{0,200}$/s.test(body));

const withQueryParameter = (url: URL, name: string, value: string): URL => {
  const copy = new URL(url);
  copy.searchParams.set(name, value);
  return copy;
};

const buildPrometheusUnreachableResult = (message: string, retryAfterMs: Ms | null = null): RawQueryResult => ({
  result: createUnreachable(message, retryAfterMs),
  body: null,
});

type Address = PrometheusSpec['address'];
type UrlAddress = Address & { readonly kind: 'url' };
type ServiceAddress = Address & { readonly kind: 'service' };

const createDirectQuerySender =
  ({ spec, http, timeoutMs = TIMEOUT_MS, hasReplicas }: QueryOptions, address: UrlAddress): SendQuery =>
  async (url, signal) => {
    // A ClusterIP picks a replica for each connection, so a repeated query on an open one would reach the same replica.
    const connection = hasReplicas?.() === true && { closesConnection: true };
    const response = await http.get(url.href, { headers: spec.headers, ca: spec.ca, timeoutMs, signal, ...connection });
    if (response.kind === 'unreachable') {
      const hint = response.cause === 'too-large' ? TOO_LARGE_HINT : suggestServiceAddress(address, response.message);
      return buildPrometheusUnreachableResult(`${response.message}${hint}`);
    }
    return { result: parseQueryReply(response.status, response.body, response.retryAfterMs), body: response.body };
  };

const createProxiedQuerySender =
  ({ spec, cluster, timeoutMs = TIMEOUT_MS }: QueryOptions, address: ServiceAddress): SendQuery =>
  async (url, signal) => {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const response = await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, spec.headers);
    if (response.kind !== 'ok') {
      const retryAfterMs = response.kind === 'throttled' ? response.retryAfterMs : null;
      const serviceHint = response.kind === 'missing' ? ` (Service ${address.namespace}/${address.name})` : '';
      const sizeHint = response.kind === 'unreachable' && response.isTooLarge ? TOO_LARGE_HINT : '';
      return buildPrometheusUnreachableResult(
        `API server proxy: ${response.message}${serviceHint}${sizeHint}`,
        retryAfterMs,
      );
    }
    const { status, body, retryAfterMs = null } = response.value;
    return { result: parseQueryReply(status, body, retryAfterMs), body };
  };

/**
 * Suggests a `service://` address if the URL cannot work from the runner. Only pods can resolve names such as
 * `prometheus.monitoring` or `prometheus.monitoring.svc.cluster.local`. `localhost` is the runner, not the machine on
 * which the user ran a port-forward.
 */
const suggestServiceAddress = ({ url }: UrlAddress, message: string): string => {
  const { protocol, hostname, port, pathname } = new URL(url);
  if (/^(?:localhost|127\..*|\[::1\])$/.test(hostname) && message.includes('ECONNREFUSED'))
    return '. This address is this machine itself. For an in-cluster Prometheus, use `service://NAMESPACE/NAME:PORT`';
  const [, name, namespace = 'NAMESPACE'] =
    /^([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9.-]+)?)?)?$/.exec(hostname) ?? [];
  if (name === undefined || !/ENOTFOUND|EAI_AGAIN/.test(message)) return '';
  const isHttps = protocol === 'https:';
  const service = `${isHttps ? 'https:' : ''}${name}:${port || (isHttps ? '443' : '80')}`;
  const suggestion = `service://${namespace}/${service}${pathname.replace(/\/+$/, '')}`;
  return `. This machine cannot resolve cluster DNS names. For an in-cluster Service, use \`${suggestion}\``;
};

/**
 * Returns the base URL of a metrics provider. For a `service://` address the host is a dummy, because only the path and
 * query are used.
 */
export const getProviderBaseUrl = (address: Address): URL =>
  address.kind === 'url' ? new URL(address.url) : new URL(address.path ?? '/', 'http://service');

/** Keeps the base URL's path and query string, because providers use path prefixes and query options. */
const buildApiUrl = (address: Address, path: string, parameters: Readonly<Record<string, string>>): URL => {
  const url = getProviderBaseUrl(address);
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/api/v1/${path}`;
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  return url;
};

export const createProviderSecretRedactor = ({ address, headers }: PrometheusSpec): ((text: string) => string) =>
  createSecretRedactor([
    ...headers.flatMap(([, value]) => [value, decodeBasicAuthPassword(value)]),
    ...listUrlQuerySecrets(address),
  ]);

/**
 * Shorter URL parameter values, such as `false`, are settings rather than secrets. Redacting them would garble ordinary
 * messages.
 */
const MIN_TOKEN_LENGTH = 8;

const listUrlQuerySecrets = (address: Address): readonly string[] => {
  const values = [...getProviderBaseUrl(address).searchParams.values()].filter(
    (value) => value.length >= MIN_TOKEN_LENGTH,
  );
  return values.flatMap((value) => [value, encodeURIComponent(value)]);
};

/**
 * Returns the password of a Basic auth header, which a provider may echo in an error. Returns '' for any other header.
 */
const decodeBasicAuthPassword = (value: string): string => {
  const encodedCredentials = /^basic\s+(\S+)$/i.exec(value)?.[1];
  const text = encodedCredentials === undefined ? '' : Buffer.from(encodedCredentials, 'base64').toString('utf8');
  return decodePercentEncoding(text.slice(text.indexOf(':') + 1));
};
