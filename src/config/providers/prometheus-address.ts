import type { PrometheusSpec } from '../../rollout/model/providers-spec.ts';
import { percentDecoded } from '../../util/percent.ts';
import { isCredentialName } from '../text/credentials.ts';
import { isDnsLabel, isPort } from '../text/names.ts';
import type { Report, ScalarTree } from '../text/tree.ts';
import { nearest, quote } from '../text/words.ts';
import type { Header } from './prometheus-headers.ts';

/** `prometheus.monitoring.svc`, as charts print it; without a port they mean the one of HTTP. */
const NAME_IN_CLUSTER = /^([a-z0-9-]+\.[a-z0-9-]+\.svc(?:\.[a-z0-9.-]+)?)(:\d+)?(\/[^?#@]*)?$/;
/** `monitoring/prometheus:9090`, also with `svc://` before it. */
const NAMESPACE_AND_NAME = /^(?:svc:\/\/)?([a-z0-9-]+\/[a-z0-9-]+:\w+(?:\/[^?#@]*)?)$/;
/** As curl takes it. A name alone is one of the cluster, and does not say in which namespace. */
const HOST_AND_PORT = /^(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+):\d+(?:\/[^?#@]*)?$/i;

/** Adds the scheme to a URL where only one is possible. Other text is unchanged. */
const withScheme = (text: string): string => {
  const [, name, port = ':80', path = ''] = NAME_IN_CLUSTER.exec(text) ?? [];
  if (name !== undefined) return `service://${name}${port}${path}`;
  const named = NAMESPACE_AND_NAME.exec(text)?.[1];
  if (named !== undefined) return `service://${named}`;
  return HOST_AND_PORT.test(text) ? `${/:443(?:\/|$)/.test(text) ? 'https' : 'http'}://${text}` : text;
};

/** UI paths copied from a browser: `/graph?g0.expr=…`, or `/query?g0.expr=…` in Prometheus 3. */
const PAGE_OF_A_QUERY = /\/(?:graph|query)\?g0\./;
/** UI pages of Prometheus, Thanos and VictoriaMetrics that are never a path prefix, and Prometheus's probe paths. */
const PAGE =
  /\/(?:graph|alerts|rules|targets|service-discovery|tsdb-status|stores|vmui|federate|-\/(?:ready|healthy))$/;
/** API endpoints: queries, remote read, and the remote write paths of Prometheus and Amazon's service. */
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

/** Reduces a UI or API URL to the base URL, without a trailing slash. */
const baseUrl = ({ origin, pathname, search }: URL): string => {
  const path = pathname.replace(/\/+$/, '');
  if (PAGE_OF_A_QUERY.test(`${path}${search}`)) return `${origin}${path.replace(/\/(?:graph|query)$/, '')}`;
  const sent = SENT_TO.find(([pattern]) => pattern.test(path));
  const base = sent === undefined ? path.replace(API.test(path) ? API : PAGE, '') : path.replace(...sent);
  return `${origin}${base}${base === path ? search : withoutQuery(search)}`;
};

/** Behind a `#` a page keeps what it shows, which no server ever sees: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/5203 */
const isOfPage = ({ pathname, search, hash }: URL): boolean =>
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
  "This looks like a Grafana page. Use the data source's URL, or `https://GRAFANA/api/datasources/proxy/uid/UID` with a service account token in the headers";

const schemeWarning = (written: string): string | null => {
  const [, name, port] = NAME_IN_CLUSTER.exec(written) ?? [];
  if (name !== undefined && port === undefined)
    return 'The URL has no port, so port 80 is used. Use `service://NAMESPACE/NAME:PORT`';
  const isPlain = name === undefined && withScheme(written).startsWith('http://') && withScheme(written) !== written;
  return isPlain ? 'The URL has no scheme, so `http://` is used. Add `http://` or `https://`' : null;
};

/** `/api/v1/…` is the API itself, and needs no warning. Any other ending may be the path prefix of a server. */
const pathWarning = ({ pathname, search }: URL): string | null => {
  const path = pathname.replace(/\/+$/, '');
  if (OF_GRAFANA.test(path)) return GRAFANA_ADVICE;
  if (PAGE_OF_A_QUERY.test(`${path}${search}`)) return null;
  const [sent, asked] = SENT_TO.find(([pattern]) => pattern.test(path)) ?? [];
  if (sent !== undefined)
    return `The URL is a remote write endpoint, so \`${asked}\` is queried instead. Use that path`;
  const page = API.test(path) ? undefined : PAGE.exec(path)?.[0];
  return page === undefined
    ? null
    : `\`${page}\` looks like a UI page and was removed from the URL. Remove it, or append \`/api/v1\` if it is a path prefix`;
};

/** Warnings about inferred parts of a URL. The URL is not quoted, because it may hold a password. */
export const addressWarnings = (text: string): readonly string[] => {
  const url = URL.parse(withScheme(text.trim()));
  const ofPath = url?.protocol.startsWith('http') === true ? pathWarning(url) : null;
  return [schemeWarning(text.trim()), ofPath].filter((warning) => warning !== null);
};

/** Without a scheme: what it probably is. null: it may be anything. */
const normalisedAddress = (text: string): string | null => {
  if (/^[a-z0-9-]+:\d+$/.test(text)) return `service://NAMESPACE/${text}`;
  return /^[a-z0-9-]+(?:\.[a-z0-9-]+)+(?:\/[\w/-]*)?$/i.test(text) ? `https://${text}` : null;
};

type Address = PrometheusSpec['address'];

/** `https:NAME:PORT` as in the API server's own paths. */
const SERVICE = /^service:\/\/([^/?#]+)\/(https?:)?([^/:?#]+):([^/:?#]+)([/?][^#]*)?$/i;
const FORMS = 'Use `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`';

/** No other part of a URL is ever shown, because any part may hold a password or token. */
const HARMLESS = /^[\w.:/-]+$/;
const shown = (text: string, otherwise: string): string => (HARMLESS.test(text) ? quote(text) : otherwise);

/** The path after the port. It is appended to the API server's proxy path, so it must not escape the Service. */
const pathBehind = (text: string): string | null => {
  const { pathname, search } = new URL(text, 'http://service');
  const written = /^[^?]*/.exec(text)?.[0] ?? '';
  const isStraight = (written || '/') === pathname && !/\/\/|%(?:2e|2f|5c)/i.test(pathname);
  return isStraight ? `${pathname.replace(/\/+$/, '')}${search}` : null;
};

/** `service://prometheus.monitoring:9090`, the name that pods use, in our form; other texts as they are. */
const withNamespaceFirst = (text: string): string => {
  const [, name = '', namespace = '', port = '', rest = ''] =
    /^service:\/\/([^/.:]+)\.([^/.:]+)(?:\.svc[^/:]*)?:(\w+)(\/[^?#]*)?$/i.exec(text) ?? [];
  return isDnsLabel(name) && isDnsLabel(namespace) ? `service://${namespace}/${name}:${port}${rest}` : text;
};

const readService = (text: string, tree: ScalarTree, report: Report): Address | null => {
  const [, namespace = '', scheme = '', name = '', port = '', behind = ''] = SERVICE.exec(text) ?? [];
  const path = pathBehind(behind);
  if (isDnsLabel(namespace) && isDnsLabel(name) && isPort(port) && path !== null) {
    const secure = scheme.toLowerCase() === 'https:' ? ({ scheme: 'https' } as const) : {};
    return { kind: 'service', namespace, name, port, ...secure, ...(path === '' ? {} : { path }) };
  }
  const missing = /^service:\/\/[^/]+\/[^/:]+\/?$/i.test(text) ? 'The port is missing. ' : '';
  report(
    tree.place,
    `${shown(text, 'The URL')} is invalid. ${missing}Use \`service://NAMESPACE/NAME:PORT\`, such as \`service://monitoring/prometheus:9090\``,
  );
  return null;
};

export interface AddressRead {
  readonly address: Address;
  /** Converts `user:password@` to a header, because HTTP clients reject it in URLs. */
  readonly authorization: Header | null;
}

const webUrl = (text: string): URL | null => {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url !== null && (url.protocol === 'http:' || url.protocol === 'https:') ? url : null;
};

/** Finds `user:password@` or a token, even in a malformed URL. */
export const holdsCredentials = (text: string): boolean => {
  const url = webUrl(text.trim());
  const query = url?.searchParams ?? new URLSearchParams(/\?(.*)$/s.exec(text)?.[1] ?? '');
  return text.includes('@') || [...query.keys()].some(isCredentialName);
};

const notAnAddress = (text: string, title: string): string => {
  const scheme = /^([a-z]+):\/\//i.exec(text)?.[1];
  const best = scheme === undefined ? null : nearest(scheme, ['http', 'https', 'service']);
  const whole = scheme === undefined ? normalisedAddress(text) : best === null || best === scheme ? null : `${best}://`;
  const intended = whole === null ? '' : `. Did you mean ${quote(whole)}?`;
  return `${shown(text, 'The value')} is not a valid ${title} URL. ${FORMS}${intended}`;
};

/**
 * Grafana Cloud tokens are base64, with `/`, `+` and `=`. If the text is not a valid URL, whatever precedes its only
 * `@` must be credentials.
 */
const withEncodedUserinfo = (text: string): string => {
  const [, scheme = '', user = '', password = '', rest = ''] =
    /^(https?:\/\/)([^:@]*):([^@]*)@([^@]+)$/i.exec(text) ?? [];
  const encoded = [user, password].map((part) => encodeURIComponent(percentDecoded(part)));
  return scheme === '' ? text : `${scheme}${encoded.join(':')}@${rest}`;
};

/**
 * A password with a `/`, `?` or `#` in it ends the host too early: what comes before is taken for a host and a port, and the
 * rest would be sent there.
 */
const isCutByPassword = ({ pathname, search, hash }: URL): boolean => `${pathname}${search}${hash}`.includes('@');

/** The base URL has no trailing slash. Credentials in it become a header, and are never shown. */
export const readAddress = (tree: ScalarTree, report: Report, title = 'Prometheus'): AddressRead | null => {
  const text = withScheme(tree.text.trim());
  if (text.toLowerCase().startsWith('service:')) {
    const address = readService(withNamespaceFirst(text), tree, report);
    return address === null ? null : { address, authorization: null };
  }
  const url = webUrl(text) ?? webUrl(withEncodedUserinfo(text));
  const problem =
    url === null
      ? notAnAddress(text, title)
      : isCutByPassword(url)
        ? 'The URL has an `@` after the host. In a username or password, encode `/`, `?` and `#` as `%2F`, `%3F` and `%23`. In the path, encode `@` as `%40`'
        : url.hash !== '' && !isOfPage(url)
          ? `The ${title} URL must not contain \`#\``
          : null;
  if (problem !== null) report(tree.place, problem);
  if (url === null || problem !== null) return null;
  return { address: { kind: 'url', url: baseUrl(url) }, authorization: basic(url) };
};

const basic = (url: URL): Header | null => {
  if (url.username === '' && url.password === '') return null;
  const pair = `${percentDecoded(url.username)}:${percentDecoded(url.password)}`;
  return ['Authorization', `Basic ${Buffer.from(pair, 'utf8').toString('base64')}`];
};

const LOOPBACK = /^http:\/\/(?:localhost|127\.|\[::1\])/i;

/** Whether credentials could be intercepted. A tenant ID is not a credential. */
export const goesInClear = (url: string, headers: readonly Header[]): boolean =>
  url.startsWith('http:') &&
  !LOOPBACK.test(url) &&
  [...headers.map(([name]) => name), ...new URL(url).searchParams.keys()].some(isCredentialName);
