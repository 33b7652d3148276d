import { isSameProvider } from '../../analysis/providers/planned-buckets.ts';
import { getBucketStart } from '../../model/buckets.ts';
import { findPlaceholders } from '../../model/placeholders.ts';
import { batchProviderQueries, type ProviderQuery } from '../../model/provider-kind.ts';
import type { ProviderSpec } from '../../model/providers-spec.ts';
import { bindProviderQuery, TARGET_GROUP_PLACEHOLDER } from '../../model/query-language.ts';
import type { BoundQuery, Series } from '../../model/sample.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type {
  BucketCountRow,
  CountProvider,
  ProviderQueryError,
  ProviderQueryRange,
  ProviderRequest,
} from '../../ports/count-provider.ts';
import type { Http, HttpResult } from '../../ports/http.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { limitConcurrency } from '../concurrency-limit.ts';
import { extractResponseErrorText } from '../prometheus/error-text.ts';
import { createProviderSecretRedactor, getProviderBaseUrl } from '../prometheus/query.ts';
import { createInvalidQueryProblem, type QueryProblem } from '../prometheus/response.ts';
import { findServiceTargetGroups } from './target-groups.ts';

/** Metrics providers limit how many queries one user may run at once. Azure Log Analytics allows five. */
const MAX_CONCURRENT_REQUESTS = 4;
/** Beyond a few hundred buckets, metrics providers lower the resolution or reject the query. */
const MAX_BUCKETS = 300;

type QueryRole = 'requests' | 'failures' | 'values';
export type VendorPoint = Pick<BucketCountRow, 'pod' | 'at' | 'isProvisional'> & { readonly value: number };
export type PointsByRole = Readonly<Record<QueryRole, readonly VendorPoint[]>>;

export interface VendorPollResult {
  readonly query: BoundQuery;
  readonly answer: Result<PointsByRole, ProviderProblem>;
}

export interface PollTimeRange {
  readonly from: Ms;
  readonly to: Ms;
}

interface SubQuery extends ProviderQuery {
  readonly written: string;
  readonly side: QueryRole;
}

const listQueryTextsByRole = (query: BoundQuery): readonly (readonly [QueryRole, string])[] => {
  if (query.kind === 'measured') return [['values', query.query]];
  return query.kind === 'counted'
    ? [
        ['requests', query.requests],
        ['failures', query.failures],
      ]
    : [];
};

const bindVendorSubQueries = async (
  { vendor, spec, cluster }: VendorRequestOptions,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<Result<readonly SubQuery[], ProviderProblem>> => {
  const { store } = query;
  if (store === undefined || !isSameProvider(store, spec))
    return createInvalidQueryProblem(
      'the rollout started with a different `store`, `bucket` or `delay`. Use the same values as the run that started it',
    );
  const usesTargetGroup = (text: string): boolean =>
    findPlaceholders(text).some(({ name }) => name === TARGET_GROUP_PLACEHOLDER);
  const texts = listQueryTextsByRole(query);
  const targetGroups = texts.some(([, text]) => usesTargetGroup(text))
    ? await findServiceTargetGroups(cluster, store.values, signal)
    : ok([]);
  if (!targetGroups.ok) return createInvalidQueryProblem(targetGroups.problem);
  const parts: SubQuery[] = [];
  for (const [side, written] of texts) {
    const role = { use: side === 'values' ? 'value' : 'count', isFailures: side === 'failures' } as const;
    // The query is validated again because it may come from the saved state. More people can write that state than have
    // the provider's credentials.
    const validationError = vendor.problemOf?.({ text: written, ...role }) ?? null;
    if (validationError !== null) return createInvalidQueryProblem(validationError);
    for (const group of usesTargetGroup(written) ? targetGroups.value : ['']) {
      const values = { ...store.values, window: `${spec.bucketMs / 1000}s`, [TARGET_GROUP_PLACEHOLDER]: group };
      const boundText = bindProviderQuery(vendor.language, written, values);
      if (!boundText.ok) return createInvalidQueryProblem(boundText.problem);
      parts.push({ side, ...role, written, text: boundText.value });
    }
  }
  return ok(parts);
};

type SubQueryResults = ReadonlyMap<SubQuery, Result<readonly VendorPoint[], ProviderProblem>>;

/**
 * A query fails as a whole if any of its parts fails, because requests without their failures would look like a pass.
 */
const collectPointsByRole = (parts: readonly SubQuery[], results: SubQueryResults): VendorPollResult['answer'] => {
  const sides: Record<QueryRole, readonly VendorPoint[]> = { requests: [], failures: [], values: [] };
  for (const part of parts) {
    const result = results.get(part) ?? createInvalidQueryProblem('the query was not sent');
    if (!result.ok) return result;
    if (part.use === 'count' && !result.value.every(({ value }) => value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      return createInvalidQueryProblem(`\`${part.side}\` returned a negative or non-numeric count`);
    sides[part.side] = [...sides[part.side], ...result.value];
  }
  return ok(sides);
};

/** Runs all queries for one time range in as few HTTP requests as possible. The promise never rejects. */
export const pollVendorQueries = async (
  options: VendorRequestOptions,
  queries: readonly BoundQuery[],
  span: PollTimeRange,
  signal: AbortSignal,
): Promise<readonly VendorPollResult[]> => {
  const { bucketMs, settings, address } = options.spec;
  const from = Math.max(span.from, span.to - MAX_BUCKETS * bucketMs);
  const range = { from, to: span.to, bucketMs, settings, isProxied: address.kind === 'service' };
  const boundQueries = await Promise.all(
    queries.map(async (query) => ({ query, parts: await bindVendorSubQueries(options, query, signal) })),
  );
  const runBatch = limitConcurrency(async (parts: readonly SubQuery[]) => {
    const rows = await fetchVendorRows(options, { ...range, queries: parts }, signal);
    return parts.map((part, index) => [part, rows.ok ? ok(extractQueryPoints(rows.value, index)) : rows] as const);
  }, MAX_CONCURRENT_REQUESTS);
  const batches = batchProviderQueries(
    options.vendor,
    boundQueries.flatMap(({ parts }) => (parts.ok ? parts.value : [])),
  );
  const results: SubQueryResults = new Map((await Promise.all(batches.map((parts) => runBatch(parts)))).flat());
  return boundQueries.map(({ query, parts }) => ({
    query,
    answer: parts.ok ? collectPointsByRole(parts.value, results) : parts,
  }));
};

const extractQueryPoints = (rows: readonly BucketCountRow[], index: number): readonly VendorPoint[] =>
  rows.flatMap(({ query, pod, value, ...rest }) =>
    query === index && value !== null ? [{ ...rest, pod: pod || null, value }] : [],
  );

/** The running total of either the requests or the failures of one pod. */
interface RunningTotal {
  /** The highest count seen for each bucket, by its start time. A total that fell would look like a counter reset. */
  readonly counts: ReadonlyMap<Ms, number>;
  /** The cumulative points. A point never changes once it has been reported. */
  readonly points: Series['points'];
}

type TotalsByPod = ReadonlyMap<string | null, RunningTotal>;

/** The bucket counts of one metric and version, accumulated into running totals. */
export interface CumulativeTotals {
  /** The end of the newest bucket with a non-zero count. Null if there is no such bucket. */
  readonly until: Ms | null;
  readonly requests: TotalsByPod;
  readonly failures: TotalsByPod;
}

export const EMPTY_TOTALS: CumulativeTotals = { until: null, requests: new Map(), failures: new Map() };

export const sumPointsByBucket = (points: readonly VendorPoint[], bucketMs: Ms): ReadonlyMap<Ms, number> => {
  const sums = new Map<Ms, number>();
  for (const { at, value } of points) {
    const start = getBucketStart({ bucketMs }, at);
    sums.set(start, (sums.get(start) ?? 0) + value);
  }
  return sums;
};

/**
 * Adds newly polled bucket counts to the running totals. The totals end at the last non-zero bucket, because many
 * providers report 0 before data arrives, which must not look like a period without failures. Late data for an earlier
 * bucket is added to the next point.
 */
export const accumulateBucketCounts = (
  previousTotals: CumulativeTotals,
  sides: PointsByRole,
  bucketMs: Ms,
): CumulativeTotals => {
  const keepPositive = (points: readonly VendorPoint[]): readonly VendorPoint[] =>
    points.filter(({ value }) => value > 0);
  const starts = [...sumPointsByBucket(keepPositive([...sides.requests, ...sides.failures]), bucketMs).keys()];
  if (starts.length === 0) return previousTotals;
  const until = Math.max(previousTotals.until ?? 0, Math.max(...starts) + bucketMs);
  const accumulate = (previousByPod: TotalsByPod, newPoints: readonly VendorPoint[]): TotalsByPod => {
    const byPod = Map.groupBy(keepPositive(newPoints), ({ pod }) => pod);
    return new Map(
      [...new Set([...previousByPod.keys(), ...byPod.keys()])].map((pod) => {
        const counts = new Map(previousByPod.get(pod)?.counts);
        for (const [start, sum] of sumPointsByBucket(byPod.get(pod) ?? [], bucketMs))
          counts.set(start, Math.max(sum, counts.get(start) ?? 0));
        // A new series starts with a zero point. Otherwise its first bucket would only set the baseline, and not be
        // counted.
        const points = previousByPod.get(pod)?.points ?? [
          [Math.max(previousTotals.until ?? 0, Math.min(...counts.keys())), 0],
        ];
        return [pod, { counts, points: extendCumulativePoints({ counts, points }, until, bucketMs) }];
      }),
    );
  };
  return {
    until,
    requests: accumulate(previousTotals.requests, sides.requests),
    failures: accumulate(previousTotals.failures, sides.failures),
  };
};

const extendCumulativePoints = ({ counts, points }: RunningTotal, until: Ms, bucketMs: Ms): Series['points'] => {
  const last = points.at(-1)?.[0] ?? until;
  let total = [...counts].reduce((sum, [start, count]) => (start < last ? sum + count : sum), 0);
  const newPoints: (readonly [Ms, number])[] = [];
  for (let start = last; start < until; start += bucketMs) {
    total += counts.get(start) ?? 0;
    newPoints.push([start + bucketMs, Math.round(total)]);
  }
  return [...points, ...newPoints];
};

export const toCumulativeSeries = (totalsByPod: TotalsByPod): readonly Series[] =>
  [...totalsByPod].map(([pod, { points }]) => ({
    id: JSON.stringify(pod === null ? [] : [['pod', pod]]),
    pod,
    points,
  }));

/** The request timeout is shorter than the poll timeout, so that the error names the provider. */
const TIMEOUT_MS: Ms = 9_500;

export interface VendorRequestOptions {
  readonly vendor: CountProvider;
  readonly spec: ProviderSpec;
  readonly http: Http;
  readonly cluster: Pick<Cluster, 'proxy' | 'list'>;
}

export interface ProviderProblem extends Omit<QueryProblem, 'code'> {
  readonly code: QueryProblem['code'] | 'metric-not-found';
}

type RowsResult = Result<readonly BucketCountRow[], ProviderProblem>;

const createProviderProblem = (
  code: ProviderProblem['code'],
  message: string,
  retryAfterMs: Ms | null = null,
): RowsResult => problem({ code, message, retryAfterMs });

const PROBLEM_BY_ERROR_KIND: Readonly<
  Record<ProviderQueryError['kind'], readonly [code: ProviderProblem['code'], state: string]>
> = {
  partial: ['metrics-unreachable', 'returned a partial response'],
  invalid: ['metric-invalid', 'rejected the query'],
  'not-found': ['metric-not-found', 'could not find the metric'],
  denied: ['metrics-unreachable', 'rejected the credentials'],
  limited: ['metrics-unreachable', 'is rate limiting requests'],
};

const toVendorProblem = (
  { title }: CountProvider,
  kind: ProviderQueryError['kind'],
  detail: string,
  retryAfterMs: Ms | null = null,
): RowsResult =>
  createProviderProblem(
    PROBLEM_BY_ERROR_KIND[kind][0],
    `${title} ${PROBLEM_BY_ERROR_KIND[kind][1]}${detail}`,
    retryAfterMs,
  );

/**
 * Sends one request to the vendor and parses its rows. The promise never rejects. The vendor's error text is redacted
 * and cut to one line.
 */
const fetchVendorRows = async (
  options: VendorRequestOptions,
  range: ProviderQueryRange,
  signal: AbortSignal,
): Promise<RowsResult> => {
  const { vendor, spec } = options;
  const redact = createProviderSecretRedactor(spec);
  const response = await sendVendorHttpRequest(options, vendor.ask(range), signal);
  if (response.kind === 'unreachable') return createProviderProblem('metrics-unreachable', redact(response.message));
  const formatErrorSuffix = (text: string): string => {
    const words = extractResponseErrorText(JSON.stringify(redact(text)));
    return words === null ? '' : `: ${words}`;
  };
  if (response.status >= 300 || response.status === 206) {
    const vendorError = vendor.refusalOf?.(response.status, redact(response.body)) ?? null;
    const detail = ` (${response.status})${formatErrorSuffix(vendorError?.words ?? extractVendorErrorReason(redact(response.body)))}`;
    return vendorError === null
      ? classifyHttpError(vendor, response, detail)
      : toVendorProblem(vendor, vendorError.kind, detail);
  }
  const parsed = tryParseVendorResponse(vendor, response.body, range);
  if (parsed === null)
    return createProviderProblem(
      'metrics-unreachable',
      `the response is not from the ${vendor.title} API. Check \`store-url\``,
    );
  if (parsed.ok) return ok(parsed.value.filter(({ at }) => at >= range.from && at < range.to));
  return toVendorProblem(vendor, parsed.problem.kind, formatErrorSuffix(parsed.problem.words));
};

/** A row without a known query or a valid time could hold the failures, so the whole response is then discarded. */
const tryParseVendorResponse = (
  vendor: CountProvider,
  body: string,
  range: ProviderQueryRange,
): ReturnType<CountProvider['read']> | null => {
  const hasQueryAndTime = ({ query, at }: BucketCountRow): boolean =>
    range.queries[query] !== undefined && Number.isFinite(at);
  try {
    const parsed = vendor.read(body, range);
    return parsed.ok && !parsed.value.every(hasQueryAndTime) ? null : parsed;
  } catch {
    return null;
  }
};

/** Vendors nest their error reason inside lists and causes, so it is found by pattern rather than by path. */
const extractVendorErrorReason = (body: string): string => {
  const reason = /"(?:reason|text|Message|errors)"\s*:\s*\[?\s*("(?:\\.|[^"\\])*")/.exec(body.slice(0, 8_192))?.[1];
  const innermostMessage = [...body.slice(0, 8_192).matchAll(/"message"\s*:\s*("(?:\\.|[^"\\])*")/g)].at(-1)?.[1];
  return extractResponseErrorText(reason ?? innermostMessage ?? body) ?? '';
};

const classifyHttpError = (
  vendor: CountProvider,
  response: HttpResult & { readonly kind: 'answer' },
  detail: string,
): RowsResult => {
  const { status, body, retryAfterMs } = response;
  // AWS reports both throttling and denied access as HTTP 400, and distinguishes them in `__type`.
  const type = /"__type"\s*:\s*"([^"]*)"/.exec(body)?.[1] ?? '';
  if (status === 429 || type.includes('Throttling')) return toVendorProblem(vendor, 'limited', detail, retryAfterMs);
  if (status === 401 || status === 403 || type.includes('AccessDenied'))
    return toVendorProblem(vendor, 'denied', detail);
  if (status === 400 || status === 422) return toVendorProblem(vendor, 'invalid', detail);
  if (status === 206) return toVendorProblem(vendor, 'partial', detail);
  const outcome = status < 400 ? 'a redirect, which is not followed' : 'an error';
  return createProviderProblem('metrics-unreachable', `${vendor.title} returned ${outcome}${detail}`, retryAfterMs);
};

/** If the user's URL already ends with the start of the API path, that part is not repeated. */
const joinBaseAndApiPath = (base: string, path: string): string => {
  const parts = path.split('/');
  const prefixes = parts.map((_, index) => parts.slice(0, parts.length - index).join('/'));
  return base + path.slice(prefixes.find((prefix) => base.endsWith(prefix))?.length ?? 0);
};

const sendVendorHttpRequest = async (
  { spec: { address, headers: userHeaders, ca }, http, cluster }: VendorRequestOptions,
  { path, parameters = [], headers: vendorHeaders = [], body }: ProviderRequest,
  signal: AbortSignal,
): Promise<HttpResult> => {
  const url = getProviderBaseUrl(address);
  url.pathname = joinBaseAndApiPath(url.pathname.replace(/\/+$/, ''), path);
  for (const [name, value] of parameters) url.searchParams.append(name, String(value));
  const headers = [...userHeaders.filter(([name]) => name.toLowerCase() !== 'content-type'), ...vendorHeaders];
  if (address.kind === 'service') {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const response = await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, headers);
    return response.kind === 'ok'
      ? { kind: 'answer', retryAfterMs: null, ...response.value }
      : { kind: 'unreachable', message: `API server proxy: ${response.message}` };
  }
  // One retry is allowed, because an idle connection may have been closed since the last poll. A query changes nothing,
  // even as a POST.
  const options = { headers, ca, timeoutMs: TIMEOUT_MS, signal, retries: 1 };
  return body === undefined
    ? http.get(url.href, options)
    : http.send('POST', url.href, body.text, { ...options, headers: [...headers, ['Content-Type', body.type]] });
};
