import type { Ms } from '../util/units.ts';
import type { TimeBuckets } from './buckets.ts';
import type { QueryLanguage } from './query-language.ts';

/**
 * How the result of a query to a metrics provider is used. A metric's `requests` and `failures` queries return a
 * `count` for each time bucket. A `query` metric returns one `value` for each time bucket.
 */
export type QueryUse = 'count' | 'value';

export interface ProviderQuery {
  readonly text: string;
  readonly use: QueryUse;
  readonly isFailures?: boolean;
}

/** The provider's own keys of the `store-settings` input, with defaults applied. Excludes `bucket` and `delay`. */
export type ProviderSettings = Readonly<Record<string, string>>;

export interface ProviderSetting {
  readonly example: string;
  /**
   * The pattern that the setting's value must match. The value may be inserted unescaped into a URL or a query, so the
   * pattern must not allow characters that would change their structure.
   */
  readonly pattern: RegExp;
  /** The default value. If unset, the setting is required. A default of '' makes it optional. */
  readonly default?: string;
}

/**
 * Describes a metrics vendor, as far as that is needed to validate a workflow's inputs. `bucketMs` and `delayMs` are
 * the vendor's defaults for the `bucket` and `delay` keys of `store-settings`.
 */
export interface ProviderKind extends TimeBuckets {
  /** The value of the `store` input that selects this provider. */
  readonly name: string;
  readonly title: string;
  /** The provider's finest resolution. A time bucket's length must be a multiple of it. */
  readonly minBucketMs: Ms;
  /**
   * The only bucket lengths below a minute that the provider accepts. Longer buckets must then be whole minutes. If
   * unset, any multiple of `minBucketMs` works.
   */
  readonly subMinuteBucketsMs?: readonly Ms[];
  readonly language: QueryLanguage;
  /** The provider's own keys in `store-settings`, in addition to `bucket` and `delay`. */
  readonly settings: Readonly<Record<string, ProviderSetting>>;
  /** Builds the provider's default URL. If unset, the `store-url` input is required. */
  readonly buildDefaultUrl?: (settings: ProviderSettings) => string;
  /**
   * True if the provider can be queried with GET requests alone, and can therefore be reached through the API server's
   * service proxy.
   */
  readonly supportsServiceProxy?: true;
  /** The names of the HTTP headers that the user must supply, such as an API key in `store-headers`. */
  readonly headers?: readonly string[];
  /**
   * How to log in to the metrics provider. `cloud` is the cloud whose credentials it uses. `signingService` is the AWS
   * service name and `resource` the Azure resource, if they cannot be derived from the URL.
   */
  readonly login?: {
    readonly cloud?: 'aws' | 'google' | 'azure';
    readonly signingService?: string;
    readonly resource?: string;
  };
  readonly queriesPerRequest: number;
  readonly needsOwnRequest?: (query: ProviderQuery) => boolean;
  /**
   * Returns a definite error in a query as the user wrote it, together with a fix. Returns null if there is none. It
   * also runs on every poll, to reject an unsafe query from an edited state ConfigMap.
   */
  readonly findQueryError?: (query: ProviderQuery) => string | null;
  /**
   * Returns a warning about a likely mistake in a query, or null. The second argument has the queries of all metrics.
   */
  readonly findQueryWarning?: (query: ProviderQuery, allQueries: readonly ProviderQuery[]) => string | null;
}

/** Groups the queries of one poll into as few requests as the metrics provider allows. */
export const batchProviderQueries = <Query extends ProviderQuery>(
  { queriesPerRequest, needsOwnRequest = () => false }: ProviderKind,
  queries: readonly Query[],
): readonly (readonly Query[])[] => {
  const batchableQueries = queries.filter((query) => !needsOwnRequest(query));
  const batches = Array.from({ length: Math.ceil(batchableQueries.length / queriesPerRequest) }, (_, index) =>
    batchableQueries.slice(index * queriesPerRequest, (index + 1) * queriesPerRequest),
  );
  return [...batches, ...queries.filter(needsOwnRequest).map((query) => [query])];
};
