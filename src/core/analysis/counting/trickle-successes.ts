// Counts the successful responses to a trickle, whether the canary or a control gets it.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { type ScrapeReading, sumMatchingCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { PROBES_PER_POD_PER_SECOND } from '../../../base/model/trickle.ts';
import { isAbandonedStatus, isClientError } from '../../../base/promql/statuses.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { withAssumedProbesInTotals } from './assumed-probes.ts';
import { measureTimeSpan } from './intervals.ts';

/** The canary answers once this many of its requests have succeeded. */
export const MIN_TRICKLE_SUCCESSES = 6;

/**
 * Counts the responses that are not successes, although the error rate may take them for such. With the `client-errors`
 * check, these are 3xx, 4xx and their gRPC equivalents. HTTP client aborts are then left to the preset's error rate.
 * Without that check, a status such as 404 is accepted, so only the requests whose client gave up count.
 */
const countUnsuccessfulStatuses = ({ signals }: PlannedCounter, { counts }: ScrapeReading): number =>
  sumMatchingCounts(counts, isPresetCheckEnabled(signals, 'client-errors') ? isClientError : isAbandonedStatus);

/** Without `signals` no probes were subtracted, so a pod's scrape is taken to hold the usual number. */
const estimateProbes = ({ signals }: PlannedCounter, scrape: ScrapeReading, assumedProbes: number): number =>
  signals === undefined && scrape.pod !== null
    ? (PROBES_PER_POD_PER_SECOND * (scrape.to - scrape.from)) / 1_000
    : assumedProbes;

/** Sums the scrapes' responses, including their assumed probes. `probes` is the number that may have been probes. */
export const sumSuccesses = (spec: PlannedCounter, scrapes: readonly ScrapeReading[]) => {
  const sum = { requests: 0, failures: 0, successes: 0, probes: 0 };
  for (const scrape of scrapes) {
    const { requests, failures } = withAssumedProbesInTotals(scrape);
    // A latency metric's failures are only slow.
    const failed = spec.kind === 'counted' ? (failures[0] ?? 0) : 0;
    sum.requests += requests;
    sum.failures += failed;
    sum.successes += Math.max(0, requests - failed - countUnsuccessfulStatuses(spec, scrape));
    sum.probes += estimateProbes(spec, scrape, requests - scrape.requests);
  }
  return sum;
};

/** The responses of the canary or a control since a given time. */
export interface TrickleCounts {
  readonly requests: number;
  readonly failures: number;
  /** `successes` leaves out those that may have been probes, and `withProbes` keeps them. */
  readonly successes: number;
  readonly withProbes: number;
  /** The successes that the trickle's weight should have yielded. */
  readonly expected: number;
  /** The time up to the canary's last scrape, or up to stable's if the canary has none. */
  readonly scrapedMs: Ms;
  readonly hasSeries: boolean;
}

const measureSuccessesPerSecond = (spec: PlannedCounter, scrapes: readonly ScrapeReading[]): number =>
  scrapes.length === 0 ? 0 : (1_000 * sumSuccesses(spec, scrapes).successes) / measureTimeSpan(scrapes);

/** Counts the recent responses in the canary's place. Stable has nearly all traffic, so it gives the service's rate. */
export const countTrickleSuccesses = (
  { plan }: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  since: Ms,
): TrickleCounts => {
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const scrapes = canary.filter(({ to }) => to > since);
  const hasSeries = scrapes.length > 0;
  // Successes are expected for the time that the canary's scrapes cover. Without any, stable's last scrape ends it.
  const from = Math.max(since, scrapes[0]?.from ?? since);
  const until = (hasSeries ? scrapes : stable).at(-1)?.to ?? since;
  // A rollout without a trickle expects none.
  const weight = (plan.trickle?.weight ?? 0) / ALL_TRAFFIC;
  const expected = (measureSuccessesPerSecond(spec, stable) * weight * Math.max(0, until - from)) / 1_000;

  const { requests, failures, successes: withProbes, probes } = sumSuccesses(spec, scrapes);
  // The trickle is sized to outnumber the probes of the planned canary pods, so only their share is subtracted. A
  // router's series may name many more pods, whose supposed probes would cancel out every user.
  const scrapedPods = new Set(scrapes.map(({ pod }) => pod)).size;
  // A plan always has a first step. Without scrapes the share is 1, and there are no probes to subtract.
  const plannedPodShare = Math.min(1, (plan.steps[0]?.canaryReplicas ?? 1) / scrapedPods);
  const successes = Math.max(0, withProbes - plannedPodShare * probes);
  return { requests, failures, successes, withProbes, expected, scrapedMs: until - since, hasSeries };
};
