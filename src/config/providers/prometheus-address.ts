import type { PrometheusSpec } from '../../base/model/providers-spec.ts';
import { decodePercentEncoding } from '../../base/util/percent-encoding.ts';
import { isCredentialName } from '../text/credentials.ts';
import { isDnsLabel, isPortNumberOrName } from '../text/names.ts';
import type { ReportError } from '../text/reporter.ts';
import type { ScalarTree } from '../text/tree.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';
import type { Header } from './prometheus-headers.ts';

/**
 * Matches a Service's DNS name, such as `prometheus.monitoring.svc`, as Helm charts print it. If it has no port, port
 * 80 is assumed.
 */
const SERVICE_DNS_NAME = /^([a-z0-9-]+\.[a-z0-9-]+\.svc(?:\.[a-z0-9.-]+)?)(:\d+)?(\/[^?#@]*)?$/;
/** Matches a Service written as `monitoring/prometheus:9090`, with an optional `svc://` prefix. */
const NAMESPACE_AND_NAME = /^(?:svc:\/\/)?([a-z0-9-]+\/[a-z0-9-]+:\w+(?:\/[^?#@]*)?)$/;
/**
 * Matches `host:port` without a scheme, as curl accepts it. A host without dots, other than localhost, does not match:
 * it is an in-cluster Service whose namespace is unknown.
 */
const HOST_AND_PORT = /^(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+):\d+(?:\/[^?#@]*)?$/i;

/**
 * Adds a scheme to a URL that has none, if its form shows which scheme is meant. Any other text is returned unchanged.
 */
const addMissingScheme = (text: string): string => {
  const [, name, port = ':80', path = ''] = SERVICE_DNS_NAME.exec(text) ?? [];
  if (name !== undefined) return `service://${name}${port}${path}`;
  const servicePath = NAMESPACE_AND_NAME.exec(text)?.[1];
  if (servicePath !== undefined) return `service://${servicePath}`;
  if (!HOST_AND_PORT.test(text)) return text;
  return /:443(?:\/|$)/.test(text) ? `https://${text}` : `http://${text}`;
};

/** Matches a Prometheus UI link copied from a browser: `/graph?g0.expr=…`, or `/query?g0.expr=…` in Prometheus 3. */
const QUERY_UI_PAGE = /\/(?:graph|query)\?g0\./;
/**
 * Matches the URL paths of UI pages in Prometheus, Thanos and VictoriaMetrics, and of Prometheus's health endpoints. A
 * matching path is removed from the user's URL, because it is not the server's path prefix.
 */
const UI_PAGE_PATH =
  /\/(?:graph|alerts|rules|targets|service-discovery|tsdb-status|stores|vmui|federate|-\/(?:ready|healthy))$/;
/**
 * Matches the Prometheus API endpoints for queries, remote read and remote write, including Amazon Managed Prometheus's
 * write path.
 */
const API_PATH =
  /\/api\/v1(?:\/(?:query|query_range|query_exemplars|series|labels|label\/[^/]+\/values|metadata|targets|rules|alerts|write|remote_write|read))?$/;
/**
 * These URL parameters belong to a single Prometheus query, and must not be sent with every query:
 * https://prometheus.io/docs/prometheus/latest/querying/api/
 */
const PER_QUERY_PARAMETERS = ['query', 'time', 'start', 'end', 'step', 'match[]'];

/**
 * Maps the remote write paths of Mimir and Grafana Cloud to their query paths. See
 * https://grafana.com/docs/mimir/latest/references/http-api/ and
 * https://grafana.com/docs/grafana-cloud/send-data/metrics/metrics-influxdb/push-from-telegraf/
 */
const QUERY_PATH_BY_WRITE_PATH: readonly (readonly [writePath: RegExp, queryPath: string])[] = [
  [/\/api\/prom\/push$/, '/api/prom'],
  [/\/api\/v1\/push$/, '/prometheus'],
];

/** Reduces a Prometheus UI or API URL to the server's base URL, without a trailing slash. */
const toPrometheusBaseUrl = ({ origin, pathname, search }: URL): string => {
  const path = pathname.replace(/\/+$/, '');
  if (QUERY_UI_PAGE.test(`${path}${search}`)) return `${origin}${path.replace(/\/(?:graph|query)$/, '')}`;
  const writePathMapping = QUERY_PATH_BY_WRITE_PATH.find(([pattern]) => pattern.test(path));
  const [suffix, replacement] = writePathMapping ?? [API_PATH.test(path) ? API_PATH : UI_PAGE_PATH, ''];
  const base = path.replace(suffix, replacement);
  return `${origin}${base}${base === path ? search : removePerQueryParameters(search)}`;
};

/**
 * Returns true for a link to a web UI page. Such a link may keep UI state in its `#` fragment, which is never sent to
 * the server: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/5203
 */
const isUiPageUrl = ({ pathname, search, hash }: URL): boolean =>
  hash.startsWith('#/') ||
  UI_PAGE_PATH.test(pathname.replace(/\/+$/, '')) ||
  QUERY_UI_PAGE.test(`${pathname}${search}`);

/**
 * Removes single-query parameters, such as `query` and `time`, from a query string. If it has none, it is returned
 * exactly as written.
 */
const removePerQueryParameters = (search: string): string => {
  const parameters = new URLSearchParams(search);
  if (!PER_QUERY_PARAMETERS.some((name) => parameters.has(name))) return search;
  for (const name of PER_QUERY_PARAMETERS) parameters.delete(name);
  return parameters.size === 0 ? '' : `?${parameters}`;
};

const GRAFANA_PAGE_PATH = /\/(?:(?:connections\/)?datasources\/edit\/[\w-]+|d\/[\w-]+(?:\/[^/]*)?|explore)\/?$/;

/**
 * The advice recommends Grafana's data source proxy, which is documented at
 * https://grafana.com/docs/grafana/latest/developers/http_api/data_source/
 */
const GRAFANA_ADVICE =
  "This looks like a Grafana page. Use the data source's URL, or `https://GRAFANA/api/datasources/proxy/uid/UID` with a service account token in the headers";

const findUrlSchemeWarning = (rawUrl: string): string | null => {
  const [, name, port] = SERVICE_DNS_NAME.exec(rawUrl) ?? [];
  if (name !== undefined && port === undefined)
    return 'The URL has no port, so port 80 is used. Use `service://NAMESPACE/NAME:PORT`';
  const assumesHttp =
    name === undefined && addMissingScheme(rawUrl).startsWith('http://') && addMissingScheme(rawUrl) !== rawUrl;
  return assumesHttp ? 'The URL has no scheme, so `http://` is used. Add `http://` or `https://`' : null;
};

/**
 * Returns a warning if the path of a Prometheus URL looks like a UI page or a remote write endpoint. The path is then
 * removed or rewritten, which is wrong if it is really the server's path prefix. Query paths under `/api/v1` are
 * unambiguous and get no warning.
 */
const findUrlPathWarning = ({ pathname, search }: URL): string | null => {
  const path = pathname.replace(/\/+$/, '');
  if (GRAFANA_PAGE_PATH.test(path)) return GRAFANA_ADVICE;
  if (QUERY_UI_PAGE.test(`${path}${search}`)) return null;
  const [writePath, queryPath] = QUERY_PATH_BY_WRITE_PATH.find(([pattern]) => pattern.test(path)) ?? [];
  if (writePath !== undefined)
    return `The URL is a remote write endpoint, so \`${queryPath}\` is queried instead. Use that path`;
  const page = API_PATH.test(path) ? undefined : UI_PAGE_PATH.exec(path)?.[0];
  return page === undefined
    ? null
    : `\`${page}\` looks like a UI page and was removed from the URL. Remove it, or append \`/api/v1\` if it is a path prefix`;
};

/**
 * Lists warnings about the parts of a metrics provider's URL that were inferred or removed. The URL is not quoted,
 * because it may hold a password.
 */
export const listProviderUrlWarnings = (text: string): readonly string[] => {
  const url = URL.parse(addMissingScheme(text.trim()));
  const pathHint = url?.protocol.startsWith('http') === true ? findUrlPathWarning(url) : null;
  return [findUrlSchemeWarning(text.trim()), pathHint].filter((warning) => warning !== null);
};

/**
 * Guesses the intended scheme for a misspelt one, or the full URL for an address without a scheme. Returns null if
 * there is no likely guess.
 */
const guessIntendedUrl = (text: string): string | null => {
  const scheme = /^([a-z]+):\/\//i.exec(text)?.[1];
  if (scheme !== undefined) {
    const closestScheme = findClosestName(scheme, ['http', 'https', 'service']);
    return closestScheme === null || closestScheme === scheme ? null : `${closestScheme}://`;
  }
  if (/^[a-z0-9-]+:\d+$/.test(text)) return `service://NAMESPACE/${text}`;
  return /^[a-z0-9-]+(?:\.[a-z0-9-]+)+(?:\/[\w/-]*)?$/i.test(text) ? `https://${text}` : null;
};

type ProviderAddress = PrometheusSpec['address'];

/**
 * Matches `service://NAMESPACE/NAME:PORT`. The name may have an `https:` prefix, as in the API server's own proxy
 * paths.
 */
const SERVICE_URL = /^service:\/\/([^/?#]+)\/(https?:)?([^/:?#]+):([^/:?#]+)([/?][^#]*)?$/i;
const URL_FORMAT_HINT = 'Use `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`';

/**
 * A URL is only quoted in a message if it consists of these characters. A URL with user info or a query string may hold
 * a password or token.
 */
const SAFE_TO_QUOTE = /^[\w.:/-]+$/;
const quoteUrlIfSafe = (text: string, fallback: string): string =>
  SAFE_TO_QUOTE.test(text) ? quoteUserValue(text) : fallback;

/**
 * Parses the path of a `service://` URL, which is later appended to the API server's proxy path for that Service.
 * Returns null for a path with `..` or similar, which could reach other endpoints of the API server.
 */
const parseServiceProxyPath = (text: string): string | null => {
  const { pathname, search } = new URL(text, 'http://service');
  const rawPath = /^[^?]*/.exec(text)?.[0] ?? '';
  const isCanonicalPath = (rawPath || '/') === pathname && !/\/\/|%(?:2e|2f|5c)/i.test(pathname);
  return isCanonicalPath ? `${pathname.replace(/\/+$/, '')}${search}` : null;
};

/**
 * Rewrites a URL with a Service's DNS name, such as `service://prometheus.monitoring:9090`, as
 * `service://NAMESPACE/NAME:PORT`. Any other text is returned unchanged.
 */
const normaliseServiceUrl = (text: string): string => {
  const [, name = '', namespace = '', port = '', rest = ''] =
    /^service:\/\/([^/.:]+)\.([^/.:]+)(?:\.svc[^/:]*)?:(\w+)(\/[^?#]*)?$/i.exec(text) ?? [];
  return isDnsLabel(name) && isDnsLabel(namespace) ? `service://${namespace}/${name}:${port}${rest}` : text;
};

const readServiceAddress = (text: string, tree: ScalarTree, report: ReportError): ProviderAddress | null => {
  const [, namespace = '', scheme = '', name = '', port = '', pathAndQuery = ''] = SERVICE_URL.exec(text) ?? [];
  const path = parseServiceProxyPath(pathAndQuery);
  if (isDnsLabel(namespace) && isDnsLabel(name) && isPortNumberOrName(port) && path !== null) {
    const schemeField = scheme.toLowerCase() === 'https:' ? ({ scheme: 'https' } as const) : {};
    return { kind: 'service', namespace, name, port, ...schemeField, ...(path === '' ? {} : { path }) };
  }
  const portHint = /^service:\/\/[^/]+\/[^/:]+\/?$/i.test(text) ? 'The port is missing. ' : '';
  report(
    tree.place,
    `${quoteUrlIfSafe(text, 'The URL')} is invalid. ${portHint}Use \`service://NAMESPACE/NAME:PORT\`, such as \`service://monitoring/prometheus:9090\``,
  );
  return null;
};

export interface ParsedProviderAddress {
  readonly address: ProviderAddress;
  /** The Basic auth header made from the URL's `user:password@`, because HTTP clients reject credentials in URLs. */
  readonly authorization: Header | null;
}

const parseHttpUrl = (text: string): URL | null => {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url !== null && (url.protocol === 'http:' || url.protocol === 'https:') ? url : null;
};

/** Returns true if a URL contains `user:password@` or a token parameter, even if the URL is malformed. */
export const hasUrlCredentials = (text: string): boolean => {
  const url = parseHttpUrl(text.trim());
  const query = url?.searchParams ?? new URLSearchParams(/\?(.*)$/s.exec(text)?.[1] ?? '');
  return text.includes('@') || [...query.keys()].some(isCredentialName);
};

const describeInvalidProviderUrl = (text: string, title: string): string => {
  const suggestedUrl = guessIntendedUrl(text);
  const suggestion = suggestedUrl === null ? '' : `. Did you mean ${quoteUserValue(suggestedUrl)}?`;
  return `${quoteUrlIfSafe(text, 'The value')} is not a valid ${title} URL. ${URL_FORMAT_HINT}${suggestion}`;
};

/**
 * Percent-encodes the credentials in a URL that does not parse, treating everything before its only `@` as credentials.
 * Grafana Cloud tokens need this, because they are base64 and contain `/`, `+` and `=`.
 */
const withEncodedUserinfo = (text: string): string => {
  const [, scheme = '', user = '', password = '', rest = ''] =
    /^(https?:\/\/)([^:@]*):([^@]*)@([^@]+)$/i.exec(text) ?? [];
  const encodedParts = [user, password].map((part) => encodeURIComponent(decodePercentEncoding(part)));
  return scheme === '' ? text : `${scheme}${encodedParts.join(':')}@${rest}`;
};

/**
 * Returns true if a URL has an `@` after its host, which suggests a password with an unencoded `/`, `?` or `#`. Part of
 * that password would be sent to the wrong host.
 */
const hasAtSignAfterHost = ({ pathname, search, hash }: URL): boolean => `${pathname}${search}${hash}`.includes('@');

/**
 * Parses a metrics provider's URL into a Service address or a base URL without a trailing slash. Credentials in the URL
 * become a header, and never appear in messages.
 */
export const readProviderAddress = (
  tree: ScalarTree,
  report: ReportError,
  title = 'Prometheus',
): ParsedProviderAddress | null => {
  const text = addMissingScheme(tree.text.trim());
  if (text.toLowerCase().startsWith('service:')) {
    const address = readServiceAddress(normaliseServiceUrl(text), tree, report);
    return address === null ? null : { address, authorization: null };
  }
  const url = parseHttpUrl(text) ?? parseHttpUrl(withEncodedUserinfo(text));
  const reject = (message: string): null => {
    report(tree.place, message);
    return null;
  };
  if (url === null) return reject(describeInvalidProviderUrl(text, title));
  if (hasAtSignAfterHost(url))
    return reject(
      'The URL has an `@` after the host. In a username or password, encode `/`, `?` and `#` as `%2F`, `%3F` and `%23`. In the path, encode `@` as `%40`',
    );
  if (url.hash !== '' && !isUiPageUrl(url)) return reject(`The ${title} URL must not contain \`#\``);
  return { address: { kind: 'url', url: toPrometheusBaseUrl(url) }, authorization: buildBasicAuthHeader(url) };
};

const buildBasicAuthHeader = (url: URL): Header | null => {
  if (url.username === '' && url.password === '') return null;
  const pair = `${decodePercentEncoding(url.username)}:${decodePercentEncoding(url.password)}`;
  return ['Authorization', `Basic ${Buffer.from(pair, 'utf8').toString('base64')}`];
};

const LOOPBACK_URL = /^http:\/\/(?:localhost|127\.|\[::1\])/i;

/**
 * Returns true if credentials would be sent over plain HTTP to a remote host. A tenant ID does not count as a
 * credential.
 */
export const sendsCredentialsUnencrypted = (url: string, headers: readonly Header[]): boolean =>
  url.startsWith('http:') &&
  !LOOPBACK_URL.test(url) &&
  [...headers.map(([name]) => name), ...new URL(url).searchParams.keys()].some(isCredentialName);
