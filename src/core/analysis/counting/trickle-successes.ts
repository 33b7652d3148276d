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

export const sumSuccesses = (spec: PlannedCounter, scrapes: readonly ScrapeReading[]) => {
  const isUnsuccessful = isPresetCheckEnabled(spec.signals, 'client-errors') ? isClientError : isAbandonedStatus;
  const sum = { requests: 0, failures: 0, successes: 0, probes: 0 };
  for (const scrape of scrapes) {
    const { requests, failures, counts, pod, from, to } = withAssumedProbesAsUsers(scrape, 'counted');
    const failed = spec.kind === 'counted' ? (failures[0] ?? 0) : 0;
    sum.requests += requests;
    sum.failures += failed;
    sum.successes += Math.max(0, requests - failed - sumMatchingCounts(counts, isUnsuccessful));
    const possibleProbes = (PROBES_PER_POD_PER_SECOND * (to - from)) / 1_000;
    sum.probes += spec.signals === undefined && pod !== null ? possibleProbes : requests - scrape.requests;
  }
  return sum;
};

/** Counts the recent successes in the canary's place, and those that the trickle's weight should have yielded. */
export const countTrickleSuccesses = ({ plan }: Rollout, spec: PlannedCounter, metric: MetricState, since: Ms) => {
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const own = canary.filter(({ to }) => to > since);
  const until = (own.length > 0 ? own : stable).at(-1)?.to ?? since;
  const weight = (plan.trickle?.weight ?? 0) / ALL_TRAFFIC;
  const perSecond = stable.length === 0 ? 0 : (1_000 * sumSuccesses(spec, stable).successes) / measureTimeSpan(stable);
  const expected = (perSecond * weight * Math.max(0, until - Math.max(since, own[0]?.from ?? 0))) / 1_000;
  const { successes, probes, ...totals } = sumSuccesses(spec, own);
  // The trickle outnumbers only the probes of the planned pods. A router's counters may come from more pods of its own.
  const podShare = Math.min(1, (plan.steps[0]?.canaryReplicas ?? 1) / new Set(own.map(({ pod }) => pod)).size);
  const responses = { successes: Math.max(0, successes - podShare * probes), withProbes: successes };
  return { ...totals, ...responses, expected, scrapedMs: until - since, hasSeries: own.length > 0 };
};
