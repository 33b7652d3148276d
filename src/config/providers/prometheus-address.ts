import type { PrometheusSpec } from '../../base/model/providers-spec.ts';
import { decodePercentEncoding } from '../../base/util/percent-encoding.ts';
import { isCredentialName } from '../text/credentials.ts';
import { isDnsLabel, isPortNumberOrName } from '../text/names.ts';
import type { ReportError } from '../text/reporter.ts';
import type { ScalarTree } from '../text/tree.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';
import type { Header } from './prometheus-headers.ts';

/** Queries append this path to the base URL: https://prometheus.io/docs/prometheus/latest/querying/api/ */
const QUERY_API_PATH = /\/api\/v1\/query(?:_range)?$/;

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

const readServiceAddress = (text: string, tree: ScalarTree, report: ReportError): ProviderAddress | null => {
  const [, namespace = '', scheme = '', name = '', port = '', pathAndQuery = ''] = SERVICE_URL.exec(text) ?? [];
  const path = parseServiceProxyPath(pathAndQuery);
  if (isDnsLabel(namespace) && isDnsLabel(name) && isPortNumberOrName(port) && path !== null) {
    const schemeField = scheme.toLowerCase() === 'https:' ? ({ scheme: 'https' } as const) : {};
    return { kind: 'service', namespace, name, port, ...schemeField, ...(path === '' ? {} : { path }) };
  }
  const portHint = /^service:\/\/[^/:]+\/[^/:]+\/?$/i.test(text) ? 'The port is missing. ' : '';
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
  const scheme = /^([a-z]+):\/\//i.exec(text)?.[1] ?? '';
  const closestScheme = findClosestName(scheme, ['http', 'https', 'service']) ?? scheme;
  const suggestion = closestScheme === scheme ? '' : `. Did you mean \`${closestScheme}://\`?`;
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
  const text = tree.text.trim();
  const reject = (message: string): null => {
    report(tree.place, message);
    return null;
  };
  if (QUERY_API_PATH.test(text.replace(/\/*(?:\?.*)?$/s, '')))
    return reject(`The ${title} URL is a query endpoint. Use the base URL, which ends before \`/api/v1\``);
  if (text.toLowerCase().startsWith('service:')) {
    const address = readServiceAddress(text, tree, report);
    return address === null ? null : { address, authorization: null };
  }
  const url = parseHttpUrl(text) ?? parseHttpUrl(withEncodedUserinfo(text));
  if (url === null) return reject(describeInvalidProviderUrl(text, title));
  if (hasAtSignAfterHost(url))
    return reject(
      'The URL has an `@` after the host. In a username or password, encode `/`, `?` and `#` as `%2F`, `%3F` and `%23`. In the path, encode `@` as `%40`',
    );
  if (url.hash !== '')
    return reject(`The ${title} URL must not contain \`#\`. Use the base URL, not a page of the web UI`);
  const path = url.pathname.replace(/\/+$/, '');
  return {
    address: { kind: 'url', url: `${url.origin}${path}${url.search}` },
    authorization: buildBasicAuthHeader(url),
  };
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
