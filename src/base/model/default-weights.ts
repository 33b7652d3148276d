import type { BasisPoints } from '../util/units.ts';

/** The default of the `weights` input, for a canary release behind a router. */
export const DEFAULT_WEIGHTS: readonly BasisPoints[] = [500, 1_000, 2_000, 5_000, 8_000];

/** The default weights for `route: replicas`. They end at 50%, where the canary has as many pods as stable. */
export const DEFAULT_REPLICA_WEIGHTS: readonly BasisPoints[] = DEFAULT_WEIGHTS.filter((weight) => weight <= 5_000);
