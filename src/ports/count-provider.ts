import type { ProviderKind, ProviderQuery, ProviderSettings } from '../rollout/model/provider-kind.ts';
import type { Ms, Result } from '../util/units.ts';

/**
 * All that a vendor's file has to say: a request and a reader, both pure. Placeholders, logins, pace, statuses of HTTP,
 * running totals, lateness and corrections are not its business.
 */
export interface CountProvider extends ProviderKind {
  ask(question: ProviderQueryRange): ProviderRequest;
  /** Of an answer with a status of success. It may throw where the body has another form than the vendor's. */
  read(body: string, question: ProviderQueryRange): Result<readonly Row[], Refusal>;
  /** For an error status that has a meaning of its own at this provider; null: it has the usual one. */
  refusalOf?(status: number, body: string): Refusal | null;
  /** The usual reason why a query finds nothing at this provider, and the fix. */
  readonly emptyHint?: string;
}

export interface ProviderQueryRange {
  /** With placeholders filled in; `written` is without. At least one, at most `perRequest`. */
  readonly queries: readonly (ProviderQuery & { readonly written: string })[];
  /** Borders of buckets, epoch ms: `from` belongs to it, `to` does not. */
  readonly from: Ms;
  readonly to: Ms;
  readonly bucketMs: Ms;
  readonly settings: ProviderSettings;
  /** It goes through the API server, and can have no body. */
  readonly isProxied: boolean;
}

export interface ProviderRequest {
  /** Below `store-url`, with a slash first. */
  readonly path: string;
  readonly parameters?: readonly (readonly [name: string, value: string | number])[];
  readonly headers?: readonly (readonly [name: string, value: string])[];
  /** Makes it a POST. */
  readonly body?: { readonly type: string; readonly text: string };
}

/** Counts of the same query, pod and bucket are added up. Rows outside of the time that was asked for are dropped. */
export interface Row {
  /** Index in `queries`. */
  readonly query: number;
  readonly pod: string | null;
  /** Any instant within its bucket, epoch ms; the end of a bucket is none. */
  readonly at: Ms;
  /** null: the store has nothing there. */
  readonly value: number | null;
  /** The next bucket may still lower it. Until then, the metric's counts end before this bucket. */
  readonly isProvisional?: boolean;
}

/**
 * `partial`: the provider says that data is missing. `invalid`: asking again would not help. `not-found`: it does not know
 * the metric. `denied` and `limited`: what 403 and 429 mean elsewhere.
 */
export interface Refusal {
  readonly kind: 'partial' | 'invalid' | 'not-found' | 'denied' | 'limited';
  readonly words: string;
}
