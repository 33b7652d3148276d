import type { Cluster } from '../../ports/cluster.ts';
import type { Http, HttpAnswer } from '../../ports/http.ts';
import { climbs, isBelow, serviceAddress, type WebSpec, wholeUrl } from '../../rollout/model/endpoint.ts';
import { ok, type Result } from '../../util/units.ts';
import { invalid, type Lack, TIMEOUT_MS, unreachable } from './reading.ts';

export interface PageOptions {
  readonly web: WebSpec | undefined;
  readonly http: Pick<Http, 'get'>;
  readonly cluster: Pick<Cluster, 'proxy'>;
  readonly timeoutMs?: number;
}

export type Page = Result<unknown, Lack>;

const LARGEST_BYTES = 2 * 1024 * 1024;
const USUAL: WebSpec['headers'] = [
  ['accept', 'application/json'],
  ['cache-control', 'no-cache'],
];

const get = async (
  { web, http, cluster, timeoutMs = TIMEOUT_MS }: PageOptions,
  url: string,
  signal: AbortSignal,
): Promise<HttpAnswer> => {
  const { headers: own = [], ca = null } = web !== undefined && isBelow(url, web) ? web : {};
  const service = serviceAddress(url);
  if (service === null) {
    const headers = [...USUAL.filter(([usual]) => !own.some(([name]) => name.toLowerCase() === usual)), ...own];
    return http.get(url, { headers, ca, timeoutMs, signal, largestBytes: LARGEST_BYTES });
  }
  const answer = await cluster.proxy(
    service,
    service.path,
    AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    own,
  );
  return answer.kind === 'ok'
    ? { kind: 'answer', retryAfterMs: null, ...answer.value }
    : { kind: 'unreachable', message: `through the API server: ${answer.message}` };
};

const refusalOf = (status: number): string => {
  if (status === 401 || status === 403)
    return `refused the credentials (${status}); \`web-headers\` go to what is below \`web\` only`;
  if (status === 206) return 'answered only in part (206)';
  return `answered ${status}${status >= 300 && status < 400 ? ': redirects are not followed' : ''}`;
};

/** No text of an answer is quoted: a pull request may have chosen the address, and would read it in its comment. */
export const readPage = async (options: PageOptions, given: string, signal: AbortSignal): Promise<Page> => {
  const url = wholeUrl(given, options.web);
  if (url === null) return invalid('`url` is a path, and this job has no `web`');
  // Once more: it may come from a saved state.
  if (climbs(url)) return invalid('`url` has `..` in its path');
  const answer = await get(options, url, signal);
  if (answer.kind === 'unreachable') return unreachable(`the endpoint did not answer: ${answer.message}`);
  if (answer.status !== 200) return unreachable(`the endpoint ${refusalOf(answer.status)}`, answer.retryAfterMs);
  try {
    return ok(JSON.parse(answer.body.trim()));
  } catch {
    return unreachable('the endpoint answered with something that is not JSON');
  }
};
