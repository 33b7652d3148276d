import type { ProviderKind, ProviderQuery, ProviderSettings } from '../model/provider-kind.ts';
import type { Ms, Result } from '../util/units.ts';

/**
 * The adapter for a metrics vendor: two pure functions that build a request and parse its response. Shared code handles
 * placeholders, logins, poll rate, HTTP statuses, running totals, late data and corrections.
 */
export interface CountProvider extends ProviderKind {
  buildRequest(range: ProviderQueryRange): ProviderRequest;
  /** Parses the body of a successful response. May throw if the body is not in the vendor's format. */
  parseResponse(body: string, range: ProviderQueryRange): Result<readonly BucketCountRow[], ProviderQueryError>;
  /**
   * Interprets an HTTP error status that has a special meaning for this provider. Returns null if the usual meaning
   * applies.
   */
  parseErrorResponse?(status: number, body: string): ProviderQueryError | null;
  /** A hint for users: the usual reason why a query returns no data from this provider, and the fix. */
  readonly noDataHint?: string;
}

export interface ProviderQueryRange {
  /**
   * The queries of one request to the metrics provider, with their placeholders filled in. There are at least one and
   * at most `queriesPerRequest`. `configuredQuery` keeps each query as the user wrote it.
   */
  readonly queries: readonly (ProviderQuery & { readonly configuredQuery: string })[];
  /**
   * The start of the time range, on a bucket boundary, in epoch milliseconds. `from` is inclusive and `to` is
   * exclusive.
   */
  readonly from: Ms;
  readonly to: Ms;
  readonly bucketMs: Ms;
  readonly settings: ProviderSettings;
  /** True if the request goes through the API server's Service proxy, in which case it cannot have a body. */
  readonly isProxied: boolean;
}

export interface ProviderRequest {
  /** The path relative to `store-url`. It begins with a slash. */
  readonly path: string;
  readonly parameters?: readonly (readonly [name: string, value: string | number])[];
  readonly headers?: readonly (readonly [name: string, value: string])[];
  /**
   * The request body. If it is set, the request is a POST. The API server's Service proxy always gets a GET, without
   * the body.
   */
  readonly body?: { readonly type: string; readonly text: string };
}

/**
 * One count or value from a provider's response. Counts with the same query, pod and time bucket are summed. For a
 * `query` metric, several rows in the latest bucket count as no data. Rows outside the queried time range are dropped.
 */
export interface BucketCountRow {
  /** The index of the row's query in `queries`. */
  readonly query: number;
  readonly pod: string | null;
  /** Any time within the row's bucket, in epoch milliseconds. A bucket's end time belongs to the next bucket. */
  readonly at: Ms;
  /** The count, or the value of a `query` metric. Null if the provider has no data for this bucket. */
  readonly value: number | null;
  /**
   * True if the count may still be lowered when the next time bucket arrives. For example, missing responses may turn
   * out to be merely late. Until then, this bucket and later ones are left out of the metric's counts. Only rows of the
   * `failures` query have this effect.
   */
  readonly isProvisional?: boolean;
}

/**
 * An error that a metrics provider returned for a query.
 *
 * - `partial`: the provider reports that data is missing.
 * - `invalid`: a retry would not help.
 * - `not-found`: the provider does not know the metric.
 * - `denied` and `limited`: the equivalents of HTTP 403 and 429.
 */
export interface ProviderQueryError {
  readonly kind: 'partial' | 'invalid' | 'not-found' | 'denied' | 'limited';
  readonly message: string;
}
