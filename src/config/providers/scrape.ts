import type { RouterScrapeSpec, ScrapeSpec } from '../../base/model/providers-spec.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { isDnsLabel, isPortNumberOrName } from '../text/names.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';

export const SCRAPE_OFF = 'off';
const SCRAPE_AUTO = 'auto';
const DEFAULT_METRICS_PATH = '/metrics';
const MAX_PATH_LENGTH = 250;
const SCRAPE_FORMAT_HINT = '`:PORT/PATH`, such as `:9102/metrics` or `:http-metrics/metrics`';
const ROUTER_SCRAPE_FORMAT_HINT =
  '`service://NAMESPACE/NAME:PORT/PATH`, such as `service://traefik/traefik:9100/metrics`';

/** Parses the `scrape` input, such as `:9102/metrics`, `:http-metrics` or `auto`. The value is null for `off`. */
export const parseScrapeInput = (text: string): Result<ScrapeSpec | null, string> => {
  if (text === SCRAPE_OFF) return ok(null);
  if (text === SCRAPE_AUTO) return ok({ kind: 'auto' });
  const [, port, path = DEFAULT_METRICS_PATH] = /^:([^/?#]*)([/?#].*)?$/s.exec(text) ?? [];
  if (port === undefined) return problem(describeInvalidScrapeEndpoint(text));
  const error = findPortProblem(port) ?? findMetricsPathProblem(path);
  return error === null
    ? ok({ kind: 'port', port, path })
    : problem(`Invalid metrics endpoint ${quoteUserValue(text)}. ${error}. Use ${SCRAPE_FORMAT_HINT}`);
};

const describeInvalidScrapeEndpoint = (text: string): string => {
  const formatDidYouMean = (form: string): string => `Did you mean ${quoteUserValue(form)}?`;
  if (/^\d+(?:\/.*)?$/s.test(text))
    return `${quoteUserValue(text)} needs a \`:\` before the port. ${formatDidYouMean(`:${text}`)}`;
  const [, address] = /^(?:[a-z]+:\/\/)?[^/:]*(:\d+(?:\/.*)?)$/is.exec(text) ?? [];
  if (address !== undefined)
    return `${quoteUserValue(text)} includes a host, but each pod is scraped at its own IP. ${formatDidYouMean(address)}`;
  const closestKeyword = findClosestName(text, [SCRAPE_AUTO, SCRAPE_OFF]);
  if (closestKeyword !== null) return `Unknown value ${quoteUserValue(text)}. ${formatDidYouMean(closestKeyword)}`;
  const reason = text.startsWith('/') ? ' has no port' : ' is not a metrics endpoint';
  return `${quoteUserValue(text)}${reason}. Use ${SCRAPE_FORMAT_HINT}, \`${SCRAPE_AUTO}\` or \`${SCRAPE_OFF}\``;
};

/**
 * Parses a router's metrics endpoint, such as `service://traefik/traefik:9100/metrics`. The value is null for `off`.
 */
export const parseRouterScrapeInput = (text: string): Result<RouterScrapeSpec | null, string> => {
  if (text === SCRAPE_OFF) return ok(null);

  const [, namespace, service, port, path = DEFAULT_METRICS_PATH] =
    /^service:\/\/([^/:?#]*)\/([^/:?#]*)(?::([^/?#]*))?([/?#].*)?$/s.exec(text) ?? [];
  if (namespace === undefined || service === undefined) {
    return problem(
      findClosestName(text, [SCRAPE_OFF]) === null
        ? `${quoteUserValue(text)} is not a router metrics endpoint. Use ${ROUTER_SCRAPE_FORMAT_HINT}, or \`${SCRAPE_OFF}\``
        : `Unknown value ${quoteUserValue(text)}. Did you mean \`${SCRAPE_OFF}\`?`,
    );
  }
  const error =
    findServiceRefProblem(namespace, service) ?? findPortProblem(port ?? '') ?? findMetricsPathProblem(path);
  return error === null
    ? ok({ namespace, service, port: port ?? '', path })
    : problem(`Invalid metrics endpoint ${quoteUserValue(text)}. ${error}. Use ${ROUTER_SCRAPE_FORMAT_HINT}`);
};

const findServiceRefProblem = (namespace: string, service: string): string | null => {
  if (!isDnsLabel(namespace)) return `${quoteUserValue(namespace)} is not a valid namespace name`;
  return isDnsLabel(service) ? null : `${quoteUserValue(service)} is not a valid Service name`;
};

const findPortProblem = (port: string): string | null => {
  if (port === '') return 'The port is missing';
  return isPortNumberOrName(port) ? null : `${quoteUserValue(port)} is not a port number (1 to 65535) or a port name`;
};

/**
 * Checks that a metrics path cannot escape to another Kubernetes API path, because it is appended to the API server's
 * pod proxy URL.
 */
const findMetricsPathProblem = (path: string): string | null => {
  if (/[?#]/.test(path)) return 'The path must not contain `?` or `#`';
  if (path.length > MAX_PATH_LENGTH) return `The path is longer than ${MAX_PATH_LENGTH} characters`;
  if (!/^[A-Za-z0-9._~!$&'()*+,;=:@/-]+$/.test(path))
    return "The path may only contain letters, digits, `/` and `-._~!$&'()*+,;=:@`";
  const segments = path.slice(1).split('/');
  if (segments.some((segment) => segment === '.' || segment === '..'))
    return 'The path must not contain `.` or `..` segments';
  return segments.slice(0, -1).includes('') ? 'The path must not contain `//`' : null;
};
