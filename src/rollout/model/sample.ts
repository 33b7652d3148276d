import type { ListRef } from '../../kube/objects/objects.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { PlannedProvider } from './buckets.ts';
import type { Endpoint } from './endpoint.ts';
import type { Generated } from './load.ts';
import type { ReasonCode } from './reason.ts';
import type { Placeholder } from './spec.ts';

/** One cumulative counter series. Points are as stored, with the store's own timestamps (epoch ms), oldest first; never rates. */
export interface Series {
  /** Stable over time: the labels, without the metric's name and without replica labels. Each id once. */
  readonly id: string;
  /** The `pod` label, where the series has one. */
  readonly pod: string | null;
  readonly points: readonly (readonly [at: Ms, value: number])[];
}

/** Requests that took at most `bound`, in the histogram's unit; Infinity: all of them. `id` is without `le`: one for all bounds of a series. */
export interface BucketSeries extends Series {
  readonly bound: number;
}

/** The labels of a series from Prometheus or from a pod. Other sources have other ids, and no labels. */
export const labelsOf = (id: string): ReadonlyMap<string, string> =>
  new Map(id.startsWith('[[') ? (JSON.parse(id) as [string, string][]) : []);

/** What a source answered for one metric of one arm in one tick. */
export type Sample = {
  readonly metric: string;
  readonly arm: Arm;
  /** Its pods are read beside the store: the next look brings news, however soon it is. */
  readonly isAhead?: true;
  /** The recent requests of `load`, which its counters may include; absent: the plan has no `load`. */
  readonly generated?: readonly Generated[];
} & (
  | { readonly kind: 'counters'; readonly requests: readonly Series[]; readonly failures: readonly Series[] }
  /** `sums`: the histogram's `_sum` series, where the source has them. */
  | { readonly kind: 'buckets'; readonly buckets: readonly BucketSeries[]; readonly sums?: readonly Series[] }
  | {
      readonly kind: 'value';
      readonly value: number;
      readonly at: Ms;
      /** What was taken for granted to have a value, as a clause; absent: nothing. */
      readonly assumed?: string;
      /** The answer to the query's `cut`; absent: it has none, or that leaves nothing out. */
      readonly cut?: Sample;
    }
  | { readonly kind: 'no-data'; readonly why: 'empty' | 'nan' | 'stale' | 'several' }
  | { readonly kind: 'error'; readonly code: ReasonCode; readonly message: string; readonly retryAfterMs: Ms | null }
);

/** A query whose ranges begin `at` the earliest. `earlier`: the selectors with the ranges that it leaves out, which end then. */
export interface Cut {
  readonly query: string;
  readonly at: Ms;
  readonly earlier: readonly string[];
}

/** A metric of one arm with its placeholders filled in: what a source is asked. `pods`: where the arm's pods are listed. */
export type BoundQuery = {
  readonly metric: string;
  readonly arm: Arm;
  readonly replicaLabels: readonly string[];
  readonly pods: ListRef;
  readonly endpoint?: Endpoint;
  /** It is for a store of buckets, which fills in `values` by the rules of its own language. */
  readonly store?: PlannedProvider & { readonly values: Readonly<Record<Placeholder, string>> };
} /** `named`: the ids of `requests` are the pairs of labels in JSON, with `__name__`. */ & (
  | { readonly kind: 'counted'; readonly requests: string; readonly failures: string; readonly named?: true }
  /** `bound`: one that the histogram is asked to have, in its unit. */
  | { readonly kind: 'latency'; readonly histogram: string; readonly bound?: number | null }
  /** `counters`: not its value is asked for, but what it counts; `points`: all that it reads, counted or not. */
  | {
      readonly kind: 'measured';
      readonly query: string;
      readonly counters?: true;
      readonly points?: true;
      readonly cut?: Cut;
      /** Selectors that show when the version is scraped, for when the query's own have no series. The best first. */
      readonly targets?: readonly string[];
      /** Its default value, such as `or vector(0)`, does not count until one of `targets` was scraped twice. */
      readonly needsTarget?: true;
      /** During a rollout: its `min` is above 0, so that 0 passes nothing. */
      readonly failsAtZero?: true;
      /** Before the start: what the canary will be held to. */
      readonly limits?: {
        readonly min: number | null;
        readonly max: number | null;
        readonly maxIncrease?: number | null;
      };
    }
);

/** What metrics are asked in one tick. */
export interface Question {
  readonly metrics: readonly string[];
  readonly windowMs: Ms;
  readonly from: Ms;
  /** Not for values: for when the pods that they are of were scraped. */
  readonly points?: true;
}
