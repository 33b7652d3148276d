import type { RouterScrapeSpec, ScrapeSpec } from '../../rollout/model/providers-spec.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { isDnsLabel, isPort } from '../text/names.ts';
import { nearest, quote } from '../text/words.ts';

export const OFF = 'off';
const AUTO = 'auto';
const PATH_DEFAULT = '/metrics';
const LONGEST_PATH = 250;
const FORM = '`:PORT/PATH`, such as `:9102/metrics` or `:http-metrics/metrics`';
const ROUTER_FORM = '`service://NAMESPACE/NAME:PORT/PATH`, such as `service://traefik/traefik:9100/metrics`';

/** `9102/metrics` and `http://localhost:9102/metrics`: each pod is read at its own address, so the rest says what is meant. */
const withColon = (text: string): string =>
  /^(?:https?:\/\/[^/:]*)?:?(\d+(?:\/.*)?)$/is.exec(text)?.[1]?.replace(/^/, ':') ?? text;

/** `:9102/metrics`, `:http-metrics`, `auto`; null is `off`. The problem is a sentence. */
export const parseScrape = (given: string): Result<ScrapeSpec | null, string> => {
  const text = withColon(given);
  if (/^(?:off|false|no)$/i.test(text)) return ok(null);
  if (/^(?:auto|true|yes)$/i.test(text)) return ok({ kind: 'auto' });
  const [, port, path = PATH_DEFAULT] = /^:([^/?#]*)([/?#].*)?$/s.exec(text) ?? [];
  if (port === undefined) return problem(portlessProblem(text));
  const wrong = portProblem(port) ?? pathProblem(path);
  return wrong === null
    ? ok({ kind: 'port', port, path })
    : problem(`Invalid metrics endpoint ${quote(text)}. ${wrong}. Use ${FORM}`);
};

const portlessProblem = (text: string): string => {
  const intended = (form: string): string => `Did you mean ${quote(form)}?`;
  if (/^\d+(?:\/.*)?$/s.test(text)) return `${quote(text)} needs a \`:\` before the port. ${intended(`:${text}`)}`;
  const [, address] = /^(?:[a-z]+:\/\/)?[^/:]*(:\d+(?:\/.*)?)$/is.exec(text) ?? [];
  if (address !== undefined)
    return `${quote(text)} includes a host, but each pod is scraped at its own IP. ${intended(address)}`;
  if (/^[a-z][a-z-]{0,14}$/.test(text) && isPort(text) && nearest(text, [AUTO, OFF]) === null)
    return `${quote(text)} is not a metrics endpoint. For a named port, use ${quote(`:${text}`)}`;
  const best = nearest(text, [AUTO, OFF]);
  if (best !== null) return `Unknown value ${quote(text)}. ${intended(best)}`;
  const why = text.startsWith('/') ? ' has no port' : ' is not a metrics endpoint';
  return `${quote(text)}${why}. Use ${FORM}, \`${AUTO}\` or \`${OFF}\``;
};

/** `http://traefik.traefik.svc:9100/metrics`, as its pods' Service is called in the cluster. */
const NAME_IN_CLUSTER =
  /^(?:(?:http|service):\/\/)?([a-z0-9-]+)\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?(:[a-z0-9-]+(?:\/.*)?)$/;

/** `service://traefik/traefik:9100/metrics`; null is `off`. The problem is a sentence. */
export const parseRouterScrape = (given: string): Result<RouterScrapeSpec | null, string> => {
  if (given === OFF) return ok(null);
  const text = given.replace(NAME_IN_CLUSTER, 'service://$2/$1$3');
  const [, namespace, service, port, path = PATH_DEFAULT] =
    /^service:\/\/([^/:?#]*)\/([^/:?#]*)(?::([^/?#]*))?([/?#].*)?$/s.exec(text) ?? [];
  if (namespace === undefined || service === undefined) {
    return problem(
      nearest(text, [OFF]) === null
        ? `${quote(text)} is not a router metrics endpoint. Use ${ROUTER_FORM}, or \`${OFF}\``
        : `Unknown value ${quote(text)}. Did you mean \`${OFF}\`?`,
    );
  }
  const wrong = nameProblem(namespace, service) ?? portProblem(port ?? '') ?? pathProblem(path);
  return wrong === null
    ? ok({ namespace, service, port: port ?? '', path })
    : problem(`Invalid metrics endpoint ${quote(text)}. ${wrong}. Use ${ROUTER_FORM}`);
};

const nameProblem = (namespace: string, service: string): string | null => {
  if (!isDnsLabel(namespace)) return `${quote(namespace)} is not a valid namespace name`;
  return isDnsLabel(service) ? null : `${quote(service)} is not a valid Service name`;
};

const portProblem = (port: string): string | null => {
  if (port === '') return 'The port is missing';
  return isPort(port) ? null : `${quote(port)} is not a port number (1 to 65535) or a port name`;
};

/** It is appended to the path of the API server's proxy: nothing in it may lead out of the pod. */
const pathProblem = (path: string): string | null => {
  if (/[?#]/.test(path)) return 'The path must not contain `?` or `#`';
  if (path.length > LONGEST_PATH) return `The path is longer than ${LONGEST_PATH} characters`;
  if (!/^[A-Za-z0-9._~!$&'()*+,;=:@/-]+$/.test(path))
    return "The path may only contain letters, digits, `/` and `-._~!$&'()*+,;=:@`";
  const segments = path.slice(1).split('/');
  if (segments.some((segment) => segment === '.' || segment === '..'))
    return 'The path must not contain `.` or `..` segments';
  return segments.slice(0, -1).includes('') ? 'The path must not contain `//`' : null;
};

/** What `withColon` drops from an address, where that may change what is read. */
export const scrapeWarnings = (text: string): readonly string[] => {
  const [, scheme = '', host = ''] = /^(https?):\/\/([^/:]*):\d/i.exec(text.trim()) ?? [];
  const isLocal = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|)$/i.test(host);
  return isLocal && scheme.toLowerCase() !== 'https'
    ? []
    : [`Only the port and path of \`scrape\` are used, because each pod is scraped at its own IP. Use ${FORM}`];
};
