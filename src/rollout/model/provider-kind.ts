import type { Ms } from '../../util/units.ts';
import type { Buckets } from './buckets.ts';
import type { Language } from './query-language.ts';

/** `requests` and `failures` are counts in each bucket; a `query` is one value in each. */
export type Use = 'count' | 'value';

export interface ProviderQuery {
  readonly text: string;
  readonly use: Use;
  /** It is the `failures` of its metric. */
  readonly isFailures?: boolean;
}

/** What `store-settings` gives, with the defaults. */
export type ProviderSettings = Readonly<Record<string, string>>;

export interface Setting {
  readonly example: string;
  /** It goes into addresses and queries as it is: admit nothing that is syntax there. */
  readonly form: RegExp;
  /** Absent: it has to be given. '': it may be left out. */
  readonly default?: string;
}

/** What has to be known of a vendor to read a workflow. `bucketMs` and `delayMs` are the defaults. */
export interface ProviderKind extends Buckets {
  /** The word for the input `store`. */
  readonly name: string;
  readonly title: string;
  /** A bucket is a multiple of it. */
  readonly finestMs: Ms;
  /** The only lengths under a minute that it takes; longer ones are whole minutes. Absent: any multiple of `finestMs`. */
  readonly shortBucketsMs?: readonly Ms[];
  readonly language: Language;
  /** Beside `bucket` and `delay`. */
  readonly settings: Readonly<Record<string, Setting>>;
  /** Absent: `store-url` has to be given. */
  readonly url?: (settings: ProviderSettings) => string;
  /** It can be asked by GET alone, and so through the API server. */
  readonly inCluster?: true;
  /** Headers without which it answers nobody. */
  readonly headers?: readonly string[];
  /** `cloud`: that login is implied. The others say what is signed for, where the address does not. */
  readonly login?: {
    readonly cloud?: 'aws' | 'google' | 'azure';
    readonly service?: string;
    readonly resource?: string;
  };
  /** How many queries one request takes. */
  readonly perRequest: number;
  /** A query that needs a request to itself. */
  readonly isAlone?: (query: ProviderQuery) => boolean;
  /** What is certainly wrong with a query as the user wrote it, with what to write instead; null: nothing. */
  readonly problemOf?: (query: ProviderQuery) => string | null;
  /** What is probably wrong with it. `all`: the queries of all metrics. */
  readonly warningOf?: (query: ProviderQuery, all: readonly ProviderQuery[]) => string | null;
}

/** The queries of one look, in as few requests as the store allows. */
export const inRequests = <Query extends ProviderQuery>(
  { perRequest, isAlone = () => false }: ProviderKind,
  queries: readonly Query[],
): readonly (readonly Query[])[] => {
  const shared = queries.filter((query) => !isAlone(query));
  const together = Array.from({ length: Math.ceil(shared.length / perRequest) }, (_, index) =>
    shared.slice(index * perRequest, (index + 1) * perRequest),
  );
  return [...together, ...queries.filter(isAlone).map((query) => [query])];
};
