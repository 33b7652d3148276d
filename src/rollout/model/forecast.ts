// The power analysis and the A/A backtest of a plan. src/analysis computes them from stable's history.
import type { BasisPoints, Ms } from '../../util/units.ts';

/** What stable's past tells about a plan: how often it would have cried wolf, and what it can see. */
export interface Forecast {
  /** How far back was asked for. */
  readonly askedMs: Ms;
  /** The metrics that use the sequential test, in the plan's order. */
  readonly metrics: readonly MetricForecast[];
  /** null: no metric has a past. */
  readonly placebo: Backtest | null;
  /** On the first metric that decides and has a past. */
  readonly advice: readonly Advice[];
}

export type MetricForecast = { readonly name: string; readonly dryRun: boolean } & (
  | {
      readonly kind: 'unknown';
      /**
       * `empty`: the source has no points of it. `idle`: there were no requests. `bounds`: a latency of which no bound is
       * judged. Else what the source said; hostile text.
       */
      readonly why:
        | { readonly kind: 'empty' | 'idle' | 'bounds' }
        | { readonly kind: 'error'; readonly message: string };
    }
  | Known
);

export interface Known {
  readonly kind: 'known';
  readonly phi: number;
  readonly tolerance: number;
  /** Between the first and the last point. */
  readonly ms: Ms;
  readonly requests: number;
  readonly requestsPerSecond: number;
  /** A counted metric has one, with bound null. A latency has one for each analysed bound, in `unit`. */
  readonly rates: readonly Rate[];
  readonly unit: string | null;
  /** By step: regressions that begin with it, seen before it ends. */
  readonly steps: readonly { readonly weight: BasisPoints; readonly ms: Ms; readonly sights: readonly Detection[] }[];
  /** Regressions that are there from the start, seen by the end of the plan. */
  readonly whole: readonly Detection[];
  /** null: not even that is seen. */
  readonly cost: Cost | null;
}

export interface Rate {
  readonly bound: number | null;
  readonly failures: number;
  /** 0 to 1. */
  readonly failureRatio: number;
}

/** How much worse: times as many failures, or every request fails. */
export type Worse = number | 'all';

/** When a regression is seen. */
export interface Detection {
  readonly worse: Worse;
  /** From its first request on, by half of the releases that have it; null: by less than half in the time there is. */
  readonly ms: Ms | null;
  /** 9 of 10 are seen in the time there is. */
  readonly isSure: boolean;
}

/** What a release that fails every request costs, from the first request on. */
export interface Cost {
  readonly ms: Ms;
  readonly requests: number;
  /** When the scrape comes as late as it can. */
  readonly mostRequests: number;
}

/** What would have become of releases of nothing new. */
export type Backtest =
  /** `pods`: one pod has nobody to be compared with. `short`: not one window with traffic on a pod and on the others. */
  | { readonly kind: 'impossible'; readonly why: 'pods' | 'short' }
  | {
      readonly kind: 'replayed';
      /** Of stable, each in turn the canary. */
      readonly pods: number;
      readonly windowMs: Ms;
      /** Pseudo-releases: windows times pods that had data in them. */
      readonly releases: number;
      readonly rolledBack: number;
      readonly held: number;
      /** Pseudo-releases that each metric spoke against loudest; dry-run metrics too. */
      readonly byMetric: Readonly<Record<string, number>>;
      /** What would have brought the false alarms to 1 in 30 or below. Only where there were more. */
      readonly remedies: readonly Remedy[];
    };

export type Remedy = { readonly rolledBack: number } & (
  | { readonly kind: 'strict' }
  | { readonly kind: 'floor'; readonly metric: string; readonly floor: number }
  /** Failures taken for clumps of so many. */
  | { readonly kind: 'phi'; readonly metric: string; readonly phi: number }
);

/** What would see more, or cost less, than the plan as it is. */
export type Advice =
  /** Another first weight: what a total failure costs now, and would. */
  | { readonly kind: 'first-weight'; readonly weight: BasisPoints; readonly now: Cost; readonly better: Cost }
  /** Every interval so many times as long: the smallest regression that 9 of 10 times is seen, now (null: none) and better. */
  | {
      readonly kind: 'interval';
      readonly times: number;
      readonly firstMs: Ms;
      readonly now: number | null;
      readonly better: number;
    }
  /** No interval of reasonable length would show so much as this. */
  | { readonly kind: 'little-traffic'; readonly worse: number }
  /** Counters that are read every second, from the pods themselves. */
  | { readonly kind: 'sooner'; readonly now: Cost; readonly better: Cost };
