// Counts the successful responses to a trickle, whether the canary or a control gets it.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import { sumMatchingCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { PROBES_PER_POD_PER_SECOND } from '../../../base/model/trickle.ts';
import { isAbandonedStatus, isClientError } from '../../../base/promql/statuses.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { withAssumedProbesAsUsers } from './assumed-probes.ts';
import { measureTimeSpan } from './intervals.ts';

/** The canary answers once this many of its requests have succeeded. */
export const MIN_TRICKLE_SUCCESSES = 6;

/**
 * Sums the scrapes' requests, including their assumed probes. `probes` is the number that may have been probes.
 * `successes` leaves out the failures and one group of statuses. With the `client-errors` check, these are 3xx, 4xx and
 * their gRPC equivalents, but not HTTP client aborts. Without it, they are the requests whose client gave up.
 */
export const sumSuccesses = (spec: PlannedCounter, scrapes: readonly ScrapeReading[]) => {
  const isUnsuccessful = isPresetCheckEnabled(spec.signals, 'client-errors') ? isClientError : isAbandonedStatus;
  const sum = { requests: 0, failures: 0, successes: 0, probes: 0 };
  for (const scrape of scrapes) {
    // `'counted'` leaves the counts by status as they are. Probes are successes, so no unsuccessful status lacks any.
    const { requests, failures, counts, pod, from, to } = withAssumedProbesAsUsers(scrape, 'counted');
    // A latency metric's failures are only slow.
    const failed = spec.kind === 'counted' ? (failures[0] ?? 0) : 0;
    sum.requests += requests;
    sum.failures += failed;
    sum.successes += Math.max(0, requests - failed - sumMatchingCounts(counts, isUnsuccessful));
    // Without `signals` no probes were subtracted, so a pod is taken to get the usual number.
    const mayHoldAllProbes = spec.signals === undefined && pod !== null;
    const assumedProbes = requests - scrape.requests;
    sum.probes += mayHoldAllProbes ? (PROBES_PER_POD_PER_SECOND * (to - from)) / 1_000 : assumedProbes;
  }
  return sum;
};

/** The responses of the canary or a control since a given time. */
interface TrickleCounts {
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
