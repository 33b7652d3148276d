// Fetches a web endpoint's JSON response, and reads metrics from it by JSON path.

import { MAX_WEB_RESPONSE_BYTES } from '../../../base/calls/response-limits.ts';
import {
  hasPathTraversal,
  isUnderWebBaseUrl,
  parseServiceAddress,
  resolveWebUrl,
  type WebSpec,
} from '../../../base/model/endpoint.ts';
import type { BoundQuery, Series } from '../../../base/model/sample.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { Http, HttpResult } from '../../../base/ports/http.ts';
import { parseJsonPath, readNumbersAtJsonPath, suggestJsonKey } from '../../../base/util/json-path.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { toHttpResult } from '../proxied-result.ts';
import {
  createInvalidEndpointProblem,
  ENDPOINT_TIMEOUT_MS,
  type MissingValue,
  requireSingleNumber,
  type SampleResult,
  toUnreachableProblem,
} from './sample-result.ts';

export interface WebRequestOptions {
  readonly web: WebSpec | undefined;
  readonly http: Pick<Http, 'get'>;
  readonly cluster: Pick<Cluster, 'proxy'>;
  readonly timeoutMs?: number;
}

export type JsonResult = Result<unknown, MissingValue>;

const DEFAULT_HEADERS: WebSpec['headers'] = [
  ['accept', 'application/json'],
  ['cache-control', 'no-cache'],
];

const sendWebRequest = async (
  { web, http, cluster, timeoutMs = ENDPOINT_TIMEOUT_MS }: WebRequestOptions,
  url: string,
  signal: AbortSignal,
): Promise<HttpResult> => {
  const { headers: userHeaders = [], ca = null } = web !== undefined && isUnderWebBaseUrl(url, web) ? web : {};
  const service = parseServiceAddress(url);
  if (service === null) {
    const headers = [
      ...DEFAULT_HEADERS.filter(([defaultName]) => !userHeaders.some(([name]) => name.toLowerCase() === defaultName)),
      ...userHeaders,
    ];
    return http.get(url, { headers, ca, timeoutMs, signal, maxResponseBytes: MAX_WEB_RESPONSE_BYTES });
  }
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  return toHttpResult(await cluster.proxy(service, service.path, deadline, userHeaders));
};

const describeHttpErrorStatus = (status: number): string => {
  if (status === 401 || status === 403)
    return `rejected the credentials (HTTP ${status}). \`web-headers\` are sent only to URLs under \`web\``;
  if (status === 206) return 'returned a partial response (HTTP 206)';
  return `returned HTTP ${status}${status >= 300 && status < 400 ? ': redirects are not followed' : ''}`;
};

/**
 * Fetches and parses a web endpoint's JSON. Errors never quote the response, because a pull request may have chosen the
 * URL. Its author could then read the response in the PR comment.
 */
export const fetchEndpointJson = async (
  options: WebRequestOptions,
  configuredUrl: string,
  signal: AbortSignal,
): Promise<JsonResult> => {
  const url = resolveWebUrl(configuredUrl, options.web);
  if (url === null) return createInvalidEndpointProblem('`url` is a relative path, but `web` is not set in this run');
  // Config validation already rejects `..` in the URL. It is checked again here, because the URL may come from the
  // saved state, which is untrusted.
  if (hasPathTraversal(url)) return createInvalidEndpointProblem('`url` has `..` in its path');
  const response = await sendWebRequest(options, url, signal);
  if (response.kind === 'unreachable' && response.cause === 'too-large')
    return toUnreachableProblem(`${response.message}. Set \`url\` to an endpoint that returns less data`);
  if (response.kind === 'unreachable') return toUnreachableProblem(`the endpoint did not respond: ${response.message}`);
  if (response.status !== 200)
    return toUnreachableProblem(`the endpoint ${describeHttpErrorStatus(response.status)}`, response.retryAfterMs);
  try {
    return ok(JSON.parse(response.body.trim()));
  } catch {
    return toUnreachableProblem("the endpoint's response is not JSON");
  }
};

type CountSnapshot = readonly [at: Ms, requests: number, failures: number];

/**
 * The recent counts of each metric for canary and stable, which the analysis needs in order to detect counter resets.
 */
export type CountHistory = Map<string, readonly CountSnapshot[]>;

const MAX_KEPT_SNAPSHOTS = 30;

const readNumberAtJsonPath = (content: unknown, text: string): Result<number, MissingValue> => {
  const path = parseJsonPath(text);
  if (!path.ok) return createInvalidEndpointProblem(`\`${text}\` is not a valid JSON path`);
  const suggestedKey = suggestJsonKey(content, path.value.steps);
  const advice =
    suggestedKey === null
      ? 'Use the path of a single number in the response, or compare a string: `$.status == "ok"`.'
      : `Did you mean \`${suggestedKey}\`?`;
  return requireSingleNumber(readNumbersAtJsonPath(content, path.value), `\`${text}\``, advice);
};

const readCountAtJsonPath = (content: unknown, text: string): Result<number, MissingValue> => {
  const parsed = readNumberAtJsonPath(content, text);
  if (!parsed.ok || (Number.isSafeInteger(parsed.value) && parsed.value >= 0)) return parsed;
  return problem({
    kind: 'no-data',
    why: 'nan',
    message: `\`${text}\` is not a request count`,
    advice: 'Use `query` for a rate or a ratio.',
  });
};

/**
 * Evaluates a query against a JSON response. A missing failure count is not treated as 0, because the new version may
 * have renamed the field.
 */
export const evaluateWebQuery = (query: BoundQuery, content: unknown, at: Ms, counts: CountHistory): SampleResult => {
  const { metric, version } = query;
  if (query.kind === 'latency') return createInvalidEndpointProblem('web endpoints do not support histograms');
  if (query.kind === 'measured') {
    const parsed = readNumberAtJsonPath(content, query.query);
    return parsed.ok ? ok({ metric, version, kind: 'value', value: parsed.value, at }) : parsed;
  }
  const [requests, failures] = [
    readCountAtJsonPath(content, query.requests),
    readCountAtJsonPath(content, query.failures),
  ];
  if (!requests.ok) return requests;
  if (!failures.ok) return failures;
  const key = JSON.stringify([metric, version, query.podList, query.requests]);
  const earlierSnapshots = (counts.get(key) ?? []).filter(([time]) => time < at);
  const snapshots: readonly CountSnapshot[] = [
    ...earlierSnapshots.slice(-MAX_KEPT_SNAPSHOTS),
    [at, requests.value, failures.value],
  ];
  counts.set(key, snapshots);
  const toSeries = (column: 1 | 2): readonly Series[] => [
    { id: '[]', pod: null, points: snapshots.map((snapshot) => [snapshot[0], snapshot[column]]) },
  ];
  return ok({ metric, version, kind: 'counters', requests: toSeries(1), failures: toSeries(2) });
};
