/**
 * The default canary weights, as fractions from 0 to 1. The action, Flagger and Argo Rollouts are all simulated with
 * them.
 */
export const SIMULATED_WEIGHTS = [0.05, 0.1, 0.2, 0.5, 0.8] as const;
export const SIMULATED_STEP_SECONDS = 60;

/** The outcome of one simulated release. */
export interface SimulatedReleaseResult {
  /** The dispersion factor learned during the release. Unset if none was learned. */
  readonly phi?: number | undefined;
  readonly rolledBack: boolean;
  /** The seconds from the first canary request to the rollback or promotion. */
  readonly seconds: number;
  /** The number of canary requests that failed before the rollback or promotion. */
  readonly harmed: number;
  /** True if the release was rolled back at the first poll. */
  readonly atOnce: boolean;
  /** True if a step was extended at least once because the metrics looked suspicious. */
  readonly held: boolean;
}

export const getSimulatedStepWeight = (step: number): number => SIMULATED_WEIGHTS[step] ?? 0;

/** The number of requests that the whole plan sends to the canary, per request per second of total traffic. */
export const CANARY_REQUESTS_PER_RPS = SIMULATED_WEIGHTS.reduce(
  (sum, weight) => sum + weight * SIMULATED_STEP_SECONDS,
  0,
);
