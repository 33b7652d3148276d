// Types for a plan's statistical power analysis and A/A backtest. src/core/analysis computes both from stable's metrics
// before the rollout.
import type { BasisPoints, Ms } from '../util/units.ts';

/** Estimates from stable's history how often a plan would raise a false alarm, and which regressions it can detect. */
export interface Forecast {
  /** How far back stable's metrics were queried. */
  readonly historyMs: Ms;
  /** A forecast for each metric that is analysed with the sequential statistical test, in the plan's order. */
  readonly metrics: readonly MetricForecast[];
  /** The A/A backtest, or null if no metric has any history. */
  readonly backtest: Backtest | null;
  /**
   * Suggested changes to the plan. They are computed only for the first metric that can fail the rollout and has
   * historical data for stable.
   */
  readonly advice: readonly ForecastAdvice[];
}

export type MetricForecast = { readonly name: string; readonly dryRun: boolean } & (
  | {
      readonly kind: 'unknown';
      /**
       * Why the metric has no forecast. `empty`: the provider has no samples. `idle`: there were no requests. `bounds`:
       * none of a latency histogram's bucket boundaries is analysed. `error`: the query failed, and `message` is the
       * provider's untrusted text.
       */
      readonly unavailableReason:
        | { readonly kind: 'empty' | 'idle' | 'bounds' }
        | { readonly kind: 'error'; readonly message: string };
    }
  | MetricPowerAnalysis
);

export interface MetricPowerAnalysis {
  readonly kind: 'known';
  /** The dispersion factor: the approximate number of failures in one burst. */
  readonly dispersion: number;
  readonly tolerance: number;
  /** The time between the first and the last sample of the history. */
  readonly durationMs: Ms;
  readonly requests: number;
  readonly requestsPerSecond: number;
  /**
   * Stable's failure rates before the rollout. An error metric has one rate, whose `latencyBound` is null. A latency
   * metric has one rate per analysed histogram bucket boundary (in `unit`), and counts slower requests as failures.
   */
  readonly failureRates: readonly HistoricalFailureRate[];
  readonly unit: string | null;
  /**
   * For each step, how long the analysis needs to detect a regression that begins with that step. Only detections
   * before the step ends count.
   */
  readonly steps: readonly {
    readonly weight: BasisPoints;
    readonly durationMs: Ms;
    readonly stepDetections: readonly Detection[];
  }[];
  /**
   * How long the analysis needs to detect a regression that exists from the first step on. Only detections before the
   * last step ends count.
   */
  readonly detections: readonly Detection[];
  /**
   * The time and the number of requests until a canary that fails every request is detected. It is null if the plan
   * would not detect even that.
   */
  readonly totalFailureCost: TotalFailureCost | null;
}

export interface HistoricalFailureRate {
  readonly latencyBound: number | null;
  readonly failures: number;
  /** The fraction of requests that failed, from 0 to 1. */
  readonly failureRatio: number;
}

/** The size of a regression: a multiple of stable's failure rate, or `all` if every request fails. */
export type RegressionFactor = number | 'all';

/** How soon the canary analysis detects a regression of a given size. */
export interface Detection {
  readonly regressionFactor: RegressionFactor;
  /**
   * The median time from the regression's first request to its detection. It is null if fewer than half of such
   * releases are detected in the time available.
   */
  readonly medianMs: Ms | null;
  /** True if 9 of 10 such regressions are detected in the time available (90% power). */
  readonly isReliable: boolean;
}

/** The time and the number of canary requests until a release that fails every request is detected. */
export interface TotalFailureCost {
  readonly detectionMs: Ms;
  readonly requests: number;
  /**
   * The number of requests that fail before a completely broken canary is detected, if the next scrape comes as late as
   * possible.
   */
  readonly maxRequests: number;
}

/** The result of the A/A backtest, which replays stable's history as if one of its pods were the canary. */
export type Backtest =
  /**
   * The backtest could not run. `pods` means that the history has only one pod, or no pod label. `short` means that the
   * history is shorter than one poll, or that no time window had traffic both on one pod and on the others.
   */
  | { readonly kind: 'impossible'; readonly why: 'pods' | 'short' }
  | {
      readonly kind: 'replayed';
      /**
       * The number of stable pods that played the canary in at least one A/A run. With very many pods, only a sample is
       * used.
       */
      readonly testedPodCount: number;
      readonly windowMs: Ms;
      /**
       * The number of A/A runs in the backtest. There is one run for each replayed pod in each time window that the
       * pod's data spans. Both that pod and the others must have had requests.
       */
      readonly runCount: number;
      readonly rollbackCount: number;
      /** The number of A/A runs in which a suspicious metric extended a step, without a rollback. */
      readonly heldCount: number;
      /** For each metric, the number of A/A runs in which it failed. Dry-run metrics are included. */
      readonly failedRunsByMetric: Readonly<Record<string, number>>;
      /**
       * Settings that would have reduced the backtest's false positive rate to 1 in 30 or less. Empty if the rate is
       * already that low, or if no setting is sufficient.
       */
      readonly remedies: readonly BacktestRemedy[];
    };

export type BacktestRemedy = { readonly rolledBack: number } & (
  | { readonly kind: 'strict' }
  | { readonly kind: 'floor'; readonly metric: string; readonly floor: number }
);

/** A suggested change that lets the plan detect smaller regressions, or lowers the cost of a bad release. */
export type ForecastAdvice =
  /**
   * Suggests multiplying every step's interval by `factor`. `beforeChange` is the smallest regression that is currently
   * detected with 90% power, or null if there is none. `afterChange` is the same figure after the change.
   */
  | {
      readonly kind: 'interval';
      readonly factor: number;
      readonly firstIntervalMs: Ms;
      readonly beforeChange: number | null;
      readonly afterChange: number;
    }
  /**
   * Traffic is so low that no reasonable step interval would detect a canary that fails `regressionFactor` times as
   * often as stable.
   */
  | { readonly kind: 'little-traffic'; readonly worse: number }
  /** Suggests scraping the pods directly every second, so that a canary that fails every request is detected sooner. */
  | { readonly kind: 'sooner'; readonly beforeChange: TotalFailureCost; readonly afterChange: TotalFailureCost };
