// The state from which the canary's observed share of the traffic is computed.

import type { Ms, VersionRole } from '../util/units.ts';
import type { ScrapeReading } from './readings.ts';

/** The requests that one scrape target counted for a version between two of its scrapes. */
export interface PodRequestTally extends Pick<ScrapeReading, 'pod' | 'from' | 'to' | 'requests'> {
  readonly version: VersionRole;
}

/** A part of a step in which neither the route nor a version's number of ready pods changed. */
export interface SharePeriod {
  /** Each version's ready pods. Null if the metric's series do not name them, as with a router's metrics. */
  readonly readyPods: Readonly<Record<VersionRole, number | null>>;
  readonly since: Ms;
  readonly podTallies: readonly PodRequestTally[];
  /** The scrapes since the last poll of the cluster. The pods or the route may have changed during them. */
  readonly talliesSincePoll: readonly PodRequestTally[];
}

export interface ShareMeasurement {
  /** Each version's requests in the earlier periods of the step. */
  readonly earlierRequests: Readonly<Record<VersionRole, number>>;
  readonly period: SharePeriod;
}
