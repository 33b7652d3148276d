// Finds a pod of stable that keeps failing or stays slow while the others do not. It must not set the standard for the
// canary.

import type { RequestCounts, SickPod } from '../../../base/model/evidence.ts';
import type { PlannedCounter, PlannedLatency } from '../../../base/model/planned-metric.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';
import type { PodInterval } from '../counting/intervals.ts';
import { computeFailureRatio, sumRequestCounts } from '../statistics/evidence.ts';
import { scoreHigherRate, toFailureRate } from '../statistics/poisson.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';

/**
 * A sick pod fails `factor` times as often as the others, with a log-likelihood ratio of `logOdds`. It does so in each of
 * `parts` parts of at least `ms`, because a burst of failures may hit any pod.
 */
const SICK_POD = { factor: 4, logOdds: Math.log(1000), parts: 3, ms: 40_000 } as const;

/**
 * A slow pod takes `factor` times as long as each other pod, over at least `requests` requests in each part. A slower
 * kind of node stays below that. With more than `maxLoad` times the requests of another pod, it is busy and not sick.
 */
const SLOW_POD = { factor: 3, requests: 10, maxLoad: 1.5 } as const;

/** The counts of the suspected pod, as a whole and in consecutive parts, and those of each other pod. */
interface Suspect {
  readonly own: RequestCounts;
  readonly parts: readonly RequestCounts[];
  readonly others: readonly RequestCounts[];
}

/** Returns the error rate, or the mean latency for a latency metric. */
const computeLevel = ({ requests, failures }: RequestCounts): number => (requests > 0 ? failures / requests : 0);

const keepsFailing = ({ own, parts, others }: Suspect): boolean => {
  const logOdds = scoreHigherRate(toFailureRate(own), toFailureRate(sumRequestCounts(others)), SICK_POD.factor);
  const minRatioOfPart = computeFailureRatio(own) / SICK_POD.factor;
  return logOdds >= SICK_POD.logOdds && parts.every((part) => computeFailureRatio(part) >= minRatioOfPart);
};

const staysSlow = (spec: PlannedLatency, { own, parts, others }: Suspect): boolean => {
  // Of only two pods, the faster one may be the sick one, because a failure takes no time.
  if (others.length < 2) return false;
  const usualLatency = Math.max(...others.map(computeLevel));
  const isBusy = own.requests > (SLOW_POD.maxLoad * sumRequestCounts(others).requests) / others.length;
  if (usualLatency <= 0 || isBusy) return false;
  const msPerUnit = getMsPerHistogramUnit(spec);
  const minIncrease = msPerUnit === null ? 0 : RELEVANT_SLOWDOWN.ms / msPerUnit;
  const slowLatency = Math.max(SLOW_POD.factor * usualLatency, usualLatency + minIncrease);
  return parts.every((part) => part.requests >= SLOW_POD.requests && computeLevel(part) >= slowLatency);
};

/** Sums one pod's counts in equal parts of its time. Returns null if that time is too short or a part is empty. */
const sumConsecutiveParts = (intervals: readonly PodInterval[]): readonly RequestCounts[] | null => {
  const start = intervals[0]?.from ?? 0;
  const durationMs = (intervals.at(-1)?.to ?? 0) - start;
  if (durationMs < SICK_POD.ms) return null;
  // The 0.01 keeps a slightly early scrape in its part.
  const parts = Map.groupBy(intervals, ({ from }) => Math.floor((SICK_POD.parts * (from - start)) / durationMs + 0.01));
  return parts.size < SICK_POD.parts ? null : [...parts.values()].map(sumRequestCounts);
};

/**
 * Returns the pod with the highest error rate or mean latency if it is sick, and otherwise null. For a latency metric,
 * `failures` holds the summed latency of an interval's requests.
 */
export const findSickPod = (spec: PlannedCounter, intervals: readonly PodInterval[]): SickPod | null => {
  const pods = [...Map.groupBy(intervals, ({ pod }) => pod)].map(([name, own]) => ({
    name,
    intervals: own,
    counts: sumRequestCounts(own),
  }));
  const [worst, ...others] = pods.sort((a, b) => computeLevel(b.counts) - computeLevel(a.counts));
  if (worst === undefined || others.length === 0 || worst.counts.failures === 0) return null;
  const parts = sumConsecutiveParts(worst.intervals);
  if (parts === null) return null;

  const suspect = { own: worst.counts, parts, others: others.map(({ counts }) => counts) };
  const isSick = spec.kind === 'latency' ? staysSlow(spec, suspect) : keepsFailing(suspect);
  if (!isSick) return null;
  return {
    name: worst.name,
    symptom: spec.kind === 'latency' ? 'slowness' : 'errors',
    level: computeLevel(suspect.own),
    othersLevel: computeLevel(sumRequestCounts(suspect.others)),
  };
};
