import pLimit from 'p-limit';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import { isSameProvider } from '../../../base/model/provider-delay.ts';
import { batchProviderQueries, type ProviderQuery } from '../../../base/model/provider-kind.ts';
import { bindProviderQueryPlaceholders, TARGET_GROUP_PLACEHOLDER } from '../../../base/model/query-language.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { BucketCountRow } from '../../../base/ports/count-provider.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import { createInvalidQueryProblem } from '../prometheus/response.ts';
import { fetchVendorRows, type ProviderProblem, type VendorRequestOptions } from './request.ts';
import { findServiceTargetGroups } from './target-groups.ts';

/** Metrics providers limit how many queries one user may run at once. Azure Log Analytics allows five. */
const MAX_CONCURRENT_REQUESTS = 4;
/**
 * The most time buckets that one query requests. Beyond a few hundred, metrics providers lower the resolution or reject
 * the query.
 */
const MAX_BUCKETS = 300;

type QueryRole = 'requests' | 'failures' | 'values';
export type VendorPoint = Pick<BucketCountRow, 'pod' | 'at' | 'isProvisional'> & { readonly value: number };
export type PointsByRole = Readonly<Record<QueryRole, readonly VendorPoint[]>>;

export interface VendorPollResult {
  readonly query: BoundQuery;
  readonly points: Result<PointsByRole, ProviderProblem>;
}

export interface PollTimeRange {
  readonly from: Ms;
  readonly to: Ms;
}

interface SubQuery extends ProviderQuery {
  readonly configuredQuery: string;
  readonly role: QueryRole;
}

const listVendorQueryTexts = (query: BoundQuery): readonly (readonly [QueryRole, string])[] => {
  if (query.kind === 'measured') return [['values', query.query]];
  if (query.kind === 'latency') return [];
  return [
    ['requests', query.requests],
    ['failures', query.failures],
  ];
};

const fillPlaceholdersInVendorQueries = async (
  { vendor, spec, cluster }: VendorRequestOptions,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<Result<readonly SubQuery[], ProviderProblem>> => {
  const { provider } = query;
  if (provider === undefined || !isSameProvider(provider, spec))
    return createInvalidQueryProblem(
      'the rollout started with a different `store`, `bucket` or `delay`. Use the same values as the run that started it',
    );
  const usesTargetGroup = (text: string): boolean =>
    findPlaceholders(text).some(({ name }) => name === TARGET_GROUP_PLACEHOLDER);
  const texts = listVendorQueryTexts(query);
  const targetGroups = texts.some(([, text]) => usesTargetGroup(text))
    ? await findServiceTargetGroups(cluster, provider.values, signal)
    : ok([]);
  if (!targetGroups.ok) return createInvalidQueryProblem(targetGroups.problem);
  const parts: SubQuery[] = [];
  for (const [role, configuredQuery] of texts) {
    const usage = { use: role === 'values' ? 'value' : 'count', isFailures: role === 'failures' } as const;
    // The query is validated again because it may come from the state ConfigMap. Someone who can edit that ConfigMap
    // must not be able to run an unsafe query with the metrics provider's credentials.
    const validationError = vendor.findQueryError?.({ text: configuredQuery, ...usage }) ?? null;
    if (validationError !== null) return createInvalidQueryProblem(validationError);
    for (const group of usesTargetGroup(configuredQuery) ? targetGroups.value : ['']) {
      const values = { ...provider.values, window: `${spec.bucketMs / 1000}s`, [TARGET_GROUP_PLACEHOLDER]: group };
      const boundText = bindProviderQueryPlaceholders(vendor.language, configuredQuery, values);
      if (!boundText.ok) return createInvalidQueryProblem(boundText.problem);
      parts.push({ role, ...usage, configuredQuery, text: boundText.value });
    }
  }
  return ok(parts);
};

type SubQueryResults = ReadonlyMap<SubQuery, Result<readonly VendorPoint[], ProviderProblem>>;

/**
 * A metric's query fails as a whole if any part of it fails. A request count without its failure count would make the
 * canary look healthy.
 */
const collectRequestFailureAndValuePoints = (
  parts: readonly SubQuery[],
  results: SubQueryResults,
): VendorPollResult['points'] => {
  const pointsByRole: Record<QueryRole, readonly VendorPoint[]> = { requests: [], failures: [], values: [] };
  for (const part of parts) {
    const result = results.get(part) ?? createInvalidQueryProblem('the query was not sent');
    if (!result.ok) return result;
    if (part.use === 'count' && !result.value.every(({ value }) => value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      return createInvalidQueryProblem(`\`${part.role}\` returned a negative or non-numeric count`);
    pointsByRole[part.role] = [...pointsByRole[part.role], ...result.value];
  }
  return ok(pointsByRole);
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
    queries.map(async (query) => ({ query, parts: await fillPlaceholdersInVendorQueries(options, query, signal) })),
  );
  const runBatch = async (parts: readonly SubQuery[]) => {
    const rows = await fetchVendorRows(options, { ...range, queries: parts }, signal);
    return parts.map((part, index) => [part, rows.ok ? ok(extractQueryPoints(rows.value, index)) : rows] as const);
  };
  const subQueries: SubQuery[] = [];
  for (const { parts } of boundQueries) {
    if (parts.ok) subQueries.push(...parts.value);
  }
  const batches = batchProviderQueries(options.vendor, subQueries);
  const results: SubQueryResults = new Map((await pLimit(MAX_CONCURRENT_REQUESTS).map(batches, runBatch)).flat());
  return boundQueries.map(({ query, parts }) => ({
    query,
    points: parts.ok ? collectRequestFailureAndValuePoints(parts.value, results) : parts,
  }));
};

const extractQueryPoints = (rows: readonly BucketCountRow[], index: number): readonly VendorPoint[] => {
  const points: VendorPoint[] = [];
  for (const { query, pod, value, ...rest } of rows) {
    if (query === index && value !== null) points.push({ ...rest, pod: pod || null, value });
  }
  return points;
};
