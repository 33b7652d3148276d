import type { PrometheusSpec } from '../../rollout/model/providers-spec.ts';
import { percentDecoded } from '../../util/percent.ts';
import { isCredentialName } from '../text/credentials.ts';
import { isDnsLabel, isPort } from '../text/names.ts';
import type { Report, ScalarTree } from '../text/tree.ts';
import { nearest, quote } from '../text/words.ts';
import { baseUrl, isOfPage, normalisedAddress, withScheme } from './normalise-address.ts';
import type { Header } from './prometheus-headers.ts';

type Address = PrometheusSpec['address'];

/** `https:NAME:PORT` as in the API server's own paths. */
const SERVICE = /^service:\/\/([^/?#]+)\/(https?:)?([^/:?#]+):([^/:?#]+)([/?][^#]*)?$/i;
const FORMS = 'write `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`';

/** Nothing else of an address is ever shown: it may hold a password or a token, and not where one expects it. */
const HARMLESS = /^[\w.:/-]+$/;
const shown = (text: string, otherwise: string): string => (HARMLESS.test(text) ? quote(text) : otherwise);

/** What stands behind the port. It is appended to the path of the API server's proxy: it must not lead out of the Service. */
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
  const missing = /^service:\/\/[^/]+\/[^/:]+\/?$/i.test(text) ? 'the port is missing; ' : '';
  report(
    tree.place,
    `${shown(text, 'this address')}: ${missing}write \`service://NAMESPACE/NAME:PORT\`, such as \`service://monitoring/prometheus:9090\``,
  );
  return null;
};

export interface AddressRead {
  readonly address: Address;
  /** What a `user:password@` in the URL becomes: clients refuse URLs that carry it. */
  readonly authorization: Header | null;
}

const webUrl = (text: string): URL | null => {
  const url = URL.canParse(text) ? new URL(text) : null;
  return url !== null && (url.protocol === 'http:' || url.protocol === 'https:') ? url : null;
};

/** `user:password@` or a token, also in what is no URL: it might be one with a slip in it. */
export const holdsCredentials = (text: string): boolean => {
  const url = webUrl(text.trim());
  const query = url?.searchParams ?? new URLSearchParams(/\?(.*)$/s.exec(text)?.[1] ?? '');
  return text.includes('@') || [...query.keys()].some(isCredentialName);
};

const notAnAddress = (text: string, title: string): string => {
  const scheme = /^([a-z]+):\/\//i.exec(text)?.[1];
  const best = scheme === undefined ? null : nearest(scheme, ['http', 'https', 'service']);
  const whole = scheme === undefined ? normalisedAddress(text) : best === null || best === scheme ? null : `${best}://`;
  const intended = whole === null ? '' : `; did you mean ${quote(whole)}?`;
  return `${shown(text, 'this')} is not an address of ${title}; ${FORMS}${intended}`;
};

/**
 * Grafana Cloud's tokens are base64, with `/`, `+` and `=`. Where the text is no URL as it stands, what comes before the only
 * `@` can be nothing but a login.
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
        ? 'there is an `@` behind the host; in a user or password write `/`, `?` and `#` as `%2F`, `%3F` and `%23`, and an `@` that belongs behind the host as `%40`'
        : url.hash !== '' && !isOfPage(url)
          ? `the address of ${title} has no \`#\``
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

/** Whether somebody on the way could read credentials. A tenant's id is none. */
export const goesInClear = (url: string, headers: readonly Header[]): boolean =>
  url.startsWith('http:') &&
  !LOOPBACK.test(url) &&
  [...headers.map(([name]) => name), ...new URL(url).searchParams.keys()].some(isCredentialName);
