// The counts from which the question "did the canary answer its share?" is answered.

import { sumBy } from '../../../../base/util/sums.ts';
import type { Ms } from '../../../../base/util/units.ts';

/** The responses of both versions over the same time, at one weight. */
export interface ShareWindow {
  /** The share of the work that should reach the canary, above 0 and below 1. */
  readonly weight: number;
  readonly ms: Ms;
  readonly canary: number;
  readonly stable: number;
  /** The time in `ms`, summed over the canary's pods. It is 0 if the series do not name those pods. */
  readonly canaryPodMs: Ms;
}

/**
 * What a weight divides between the versions. Only single `requests` follow it closely. A few busy `connections` or
 * sticky `sessions` can give the canary any share, and a `queue` gives its jobs to whichever pod asks.
 */
export type Split = 'requests' | 'connections' | 'sessions' | 'queue';

/** The service's responses while the canary had no traffic. */
export interface ServiceRate {
  readonly requests: number;
  readonly durationMs: Ms;
  /** How many times more the rate varies from minute to minute than independent requests would. */
  readonly dispersion: number;
}

/** Returns the responses that the canary would have, going by stable's. */
export const countDueResponses = ({ stable, weight }: ShareWindow): number => (stable * weight) / (1 - weight);

export const sumResponses = (windows: readonly ShareWindow[]): Record<'answered' | 'due', number> => ({
  answered: sumBy(windows, ({ canary }) => canary),
  due: sumBy(windows, countDueResponses),
});

/** Returns the canary's work as `events`, and its weight's share of both versions' work as `exposure`. */
export const measureShareOfWork = (windows: readonly ShareWindow[]): Record<'events' | 'exposure', number> => ({
  events: sumBy(windows, ({ canary }) => canary),
  exposure: sumBy(windows, ({ canary, stable, weight }) => weight * (canary + stable)),
});

/** A canary with too little work is only suspicious once it should have had this much. */
export const MIN_EXPECTED_REQUESTS = 20;
