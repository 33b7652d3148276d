/** `prometheus.monitoring.svc`, as charts print it; without a port they mean the one of HTTP. */
const NAME_IN_CLUSTER = /^([a-z0-9-]+\.[a-z0-9-]+\.svc(?:\.[a-z0-9.-]+)?)(:\d+)?(\/[^?#@]*)?$/;
/** `monitoring/prometheus:9090`, also with `svc://` before it. */
const NAMESPACE_AND_NAME = /^(?:svc:\/\/)?([a-z0-9-]+\/[a-z0-9-]+:\w+(?:\/[^?#@]*)?)$/;
/** As curl takes it. A name alone is one of the cluster, and does not say in which namespace. */
const HOST_AND_PORT = /^(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+):\d+(?:\/[^?#@]*)?$/i;

/** An address without its scheme, with the one that it can only mean; other texts as they are. */
export const withScheme = (text: string): string => {
  const [, name, port = ':80', path = ''] = NAME_IN_CLUSTER.exec(text) ?? [];
  if (name !== undefined) return `service://${name}${port}${path}`;
  const named = NAMESPACE_AND_NAME.exec(text)?.[1];
  if (named !== undefined) return `service://${named}`;
  return HOST_AND_PORT.test(text) ? `${/:443(?:\/|$)/.test(text) ? 'https' : 'http'}://${text}` : text;
};

/** What stands in the browser behind the address: `/graph?g0.expr=…`, in Prometheus 3 `/query?g0.expr=…`. */
const PAGE_OF_A_QUERY = /\/(?:graph|query)\?g0\./;
/** Pages of Prometheus, Thanos and VictoriaMetrics that are nobody's prefix, and the probes of Prometheus. */
const PAGE =
  /\/(?:graph|alerts|rules|targets|service-discovery|tsdb-status|stores|vmui|federate|-\/(?:ready|healthy))$/;
/** What is asked by name, `read` of remote read, and `write` and `remote_write`, to which Prometheus and Amazon's service are sent metrics. */
const API =
  /\/api\/v1(?:\/(?:query|query_range|query_exemplars|series|labels|label\/[^/]+\/values|metadata|targets|rules|alerts|write|remote_write|read))?$/;
/** Of one query, and none for all: https://prometheus.io/docs/prometheus/latest/querying/api/ */
const OF_ONE_QUERY = ['query', 'time', 'start', 'end', 'step', 'match[]'];

/**
 * Where metrics are sent to, and where they are asked for: https://grafana.com/docs/mimir/latest/references/http-api/ and, for
 * Grafana Cloud, https://grafana.com/docs/grafana-cloud/send-data/metrics/metrics-influxdb/push-from-telegraf/
 */
const SENT_TO: readonly (readonly [sent: RegExp, asked: string])[] = [
  [/\/api\/prom\/push$/, '/api/prom'],
  [/\/api\/v1\/push$/, '/prometheus'],
];

/** The address of the store in that of one of its pages, or of its API. No slash at the end. */
export const baseUrl = ({ origin, pathname, search }: URL): string => {
  const path = pathname.replace(/\/+$/, '');
  if (PAGE_OF_A_QUERY.test(`${path}${search}`)) return `${origin}${path.replace(/\/(?:graph|query)$/, '')}`;
  const sent = SENT_TO.find(([pattern]) => pattern.test(path));
  const base = sent === undefined ? path.replace(API.test(path) ? API : PAGE, '') : path.replace(...sent);
  return `${origin}${base}${base === path ? search : withoutQuery(search)}`;
};

/** Behind a `#` a page keeps what it shows, which no server ever sees: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/5203 */
export const isOfPage = ({ pathname, search, hash }: URL): boolean =>
  hash.startsWith('#/') || PAGE.test(pathname.replace(/\/+$/, '')) || PAGE_OF_A_QUERY.test(`${pathname}${search}`);

/** As it was written, where nothing of it belongs to one query. */
const withoutQuery = (search: string): string => {
  const parameters = new URLSearchParams(search);
  if (!OF_ONE_QUERY.some((name) => parameters.has(name))) return search;
  for (const name of OF_ONE_QUERY) parameters.delete(name);
  return parameters.size === 0 ? '' : `?${parameters}`;
};

const OF_GRAFANA = /\/(?:(?:connections\/)?datasources\/edit\/[\w-]+|d\/[\w-]+(?:\/[^/]*)?|explore)\/?$/;

/** The way that is named: https://grafana.com/docs/grafana/latest/developers/http_api/data_source/ */
const GRAFANA_ADVICE =
  'this looks like a page of Grafana; write the address that its data source has, or `https://GRAFANA/api/datasources/proxy/uid/UID`, with the token of a service account in the headers';

const schemeWarning = (written: string): string | null => {
  const [, name, port] = NAME_IN_CLUSTER.exec(written) ?? [];
  if (name !== undefined && port === undefined)
    return 'no port is given, so port 80 is used; write `service://NAMESPACE/NAME:PORT`';
  const isPlain = name === undefined && withScheme(written).startsWith('http://') && withScheme(written) !== written;
  return isPlain ? 'no scheme is given, so `http://` is used; write `http://` or `https://`' : null;
};

/** `/api/v1/…` is the API itself, and needs no warning. Any other ending may be the path prefix of a server. */
const pathWarning = ({ pathname, search }: URL): string | null => {
  const path = pathname.replace(/\/+$/, '');
  if (OF_GRAFANA.test(path)) return GRAFANA_ADVICE;
  if (PAGE_OF_A_QUERY.test(`${path}${search}`)) return null;
  const [sent, asked] = SENT_TO.find(([pattern]) => pattern.test(path)) ?? [];
  if (sent !== undefined)
    return `the address is one for pushing metrics, so \`${asked}\` is queried instead; write that`;
  const page = API.test(path) ? undefined : PAGE.exec(path)?.[0];
  return page === undefined
    ? null
    : `\`${page}\` is taken for a page of the server and removed from the address; leave it out, or append \`/api/v1\` if it is a path prefix`;
};

/** What was guessed of an address. Only our own words are quoted: it may hold a password. */
export const addressWarnings = (text: string): readonly string[] => {
  const url = URL.parse(withScheme(text.trim()));
  const ofPath = url?.protocol.startsWith('http') === true ? pathWarning(url) : null;
  return [schemeWarning(text.trim()), ofPath].filter((warning) => warning !== null);
};

/** Without a scheme: what it probably is. null: it may be anything. */
export const normalisedAddress = (text: string): string | null => {
  if (/^[a-z0-9-]+:\d+$/.test(text)) return `service://NAMESPACE/${text}`;
  return /^[a-z0-9-]+(?:\.[a-z0-9-]+)+(?:\/[\w/-]*)?$/i.test(text) ? `https://${text}` : null;
};
