import type { Authenticate } from '../../ports/auth.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Http } from '../../ports/http.ts';
import type { PrometheusSpec } from '../../rollout/model/providers-spec.ts';
import { percentDecoded } from '../../util/percent.ts';
import { redactor } from '../../util/redact.ts';
import type { Ms } from '../../util/units.ts';
import { type QueryAnswer, type RunQuery, readAnswer } from './response.ts';

const TIMEOUT_MS = 10_000;

export interface QueryOptions {
  readonly spec: PrometheusSpec;
  readonly http: Pick<Http, 'get'>;
  readonly logIn?: Authenticate;
  readonly cluster: Pick<Cluster, 'proxy'>;
  /** Per query. Defaults to 10s. */
  readonly timeoutMs?: number;
}

interface Got {
  readonly answer: QueryAnswer;
  /** null: none came. */
  readonly body: string | null;
}

type Send = (url: URL, signal: AbortSignal) => Promise<Got>;

/**
 * One instant query, by URL or through the API server. VictoriaMetrics answers a query about now with what it had 30 s ago,
 * unless `nocache` is asked for (VictoriaMetrics/VictoriaMetrics, app/vmselect/prometheus/prometheus.go, `QueryHandler`, and
 * `-search.latencyOffset`). Only it is asked so: others may refuse a parameter that they do not know.
 */
export const createQueryRunner = (options: QueryOptions): RunQuery => {
  const { address, login } = options.spec;
  const http = (login && options.logIn?.(login)) ?? options.http;
  const redact = redactorOf(options.spec);
  const send = address.kind === 'url' ? byUrl({ ...options, http }, address) : throughCluster(options, address);
  let isLate = false;
  return async (query, at, signal) => {
    const url = queryUrl(address, { query, ...(at === null ? {} : { time: (at / 1000).toFixed(3) }) });
    const isTold = ['nocache', 'latency_offset'].some((name) => url.searchParams.has(name));
    const hurried = (): URL => withParameter(url, 'nocache', '1');
    let got = await send(isLate && !isTold ? hurried() : url, signal);
    if (!isLate && !isTold && isVictoriaMetrics(got.body)) {
      isLate = true;
      got = await send(hurried(), signal);
    }
    const { answer } = got;
    return answer.ok ? answer : { ok: false, problem: { ...answer.problem, message: redact(answer.problem.message) } };
  };
};

/** Beside `data`: `isPartial` of its cluster, `stats` with `seriesFetched` since v1.90. */
const isVictoriaMetrics = (body: string | null): boolean =>
  body !== null && (/^.{0,200}"isPartial":/s.test(body) || /"stats":\s*\{\s*"seriesFetched":.{0,200}$/s.test(body));

const withParameter = (url: URL, name: string, value: string): URL => {
  const changed = new URL(url);
  changed.searchParams.set(name, value);
  return changed;
};

const unreachable = (message: string, retryAfterMs: Ms | null = null): Got => ({
  answer: { ok: false, problem: { code: 'metrics-unreachable', message, retryAfterMs } },
  body: null,
});

type Address = PrometheusSpec['address'];
type Url = Address & { readonly kind: 'url' };
type Service = Address & { readonly kind: 'service' };

const byUrl =
  ({ spec, http, timeoutMs = TIMEOUT_MS }: QueryOptions, address: Url): Send =>
  async (url, signal) => {
    const answer = await http.get(url.href, { headers: spec.headers, ca: spec.ca, timeoutMs, signal });
    if (answer.kind === 'unreachable')
      return unreachable(`${answer.message}${wayThroughCluster(address, answer.message)}`);
    return { answer: readAnswer(answer.status, answer.body, answer.retryAfterMs), body: answer.body };
  };

const throughCluster =
  ({ spec, cluster, timeoutMs = TIMEOUT_MS }: QueryOptions, address: Service): Send =>
  async (url, signal) => {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const answer = await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, spec.headers);
    if (answer.kind !== 'ok') {
      const retryAfterMs = answer.kind === 'throttled' ? answer.retryAfterMs : null;
      const which = answer.kind === 'missing' ? ` (Service ${address.namespace}/${address.name})` : '';
      return unreachable(`API server proxy: ${answer.message}${which}`, retryAfterMs);
    }
    const { status, body, retryAfterMs = null } = answer.value;
    return { answer: readAnswer(status, body, retryAfterMs), body };
  };

/**
 * `prometheus`, `prometheus.monitoring`, `prometheus.monitoring.svc.cluster.local`: only pods can ask what is behind such a
 * name. Behind `localhost` is the runner, and not the machine on which somebody has forwarded a port.
 */
const wayThroughCluster = ({ url }: Url, message: string): string => {
  const { protocol, hostname, port, pathname } = new URL(url);
  if (/^(?:localhost|127\..*|\[::1\])$/.test(hostname) && message.includes('ECONNREFUSED'))
    return '. This address is the runner itself. For an in-cluster Prometheus, use `service://NAMESPACE/NAME:PORT`';
  const [, name, namespace = 'NAMESPACE'] =
    /^([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9.-]+)?)?)?$/.exec(hostname) ?? [];
  if (name === undefined || !/ENOTFOUND|EAI_AGAIN/.test(message)) return '';
  const secure = protocol === 'https:';
  const service = `${secure ? 'https:' : ''}${name}:${port || (secure ? '443' : '80')}`;
  const meant = `service://${namespace}/${service}${pathname.replace(/\/+$/, '')}`;
  return `. The runner cannot resolve cluster DNS names. For an in-cluster Service, use \`${meant}\``;
};

/** For a Service, only the path and query are used. */
export const baseOf = (address: Address): URL =>
  address.kind === 'url' ? new URL(address.url) : new URL(address.path ?? '/', 'http://service');

/** Keeps the URL's path and query, because providers use path prefixes and query options. */
const queryUrl = (address: Address, parameters: Readonly<Record<string, string>>): URL => {
  const url = baseOf(address);
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/api/v1/query`;
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  return url;
};

export const redactorOf = ({ address, headers }: PrometheusSpec): ((text: string) => string) =>
  redactor([...headers.flatMap(([, value]) => [value, decoded(value)]), ...secretsOf(address)]);

/** Shorter values, such as `false`, are settings, and words of ordinary messages. */
const SHORTEST_TOKEN = 8;

const secretsOf = (address: Address): readonly string[] => {
  const values = [...baseOf(address).searchParams.values()].filter((value) => value.length >= SHORTEST_TOKEN);
  return values.flatMap((value) => [value, encodeURIComponent(value)]);
};

/** The password of a Basic header, which a provider may echo; otherwise empty. */
const decoded = (value: string): string => {
  const pair = /^basic\s+(\S+)$/i.exec(value)?.[1];
  const text = pair === undefined ? '' : Buffer.from(pair, 'base64').toString('utf8');
  return percentDecoded(text.slice(text.indexOf(':') + 1));
};
