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
 * A sick pod fails `factor` times as often as the others, with a log-likelihood ratio of `logOdds`. Each part of its
 * time has at least `minShareInPart` of its overall error rate.
 */
const FAILING_POD = { factor: 4, logOdds: Math.log(1000), minShareInPart: 1 / 4 } as const;

/** A pod must be seen for `minMs`, and be sick in each of `parts` parts of that time. A burst may hit any pod. */
const OBSERVATION = { minMs: 40_000, parts: 3 } as const;
/** Scrape times jitter, so an interval that begins up to this share of a part too early still belongs to that part. */
const EARLY_SCRAPE_ALLOWANCE = 0.01;

/**
 * A slow pod takes `factor` times as long as each other pod, over at least `requests` requests in each part. A slower
 * kind of node stays below that. With more than `maxLoad` times the others' mean requests, it is busy and not sick.
 */
const SLOW_POD = { factor: 3, requests: 10, maxLoad: 1.5 } as const;

/** The counts of the suspected pod, as a whole and in consecutive parts, and those of each other pod. */
interface Suspect {
  readonly own: RequestCounts;
  readonly parts: readonly RequestCounts[];
  readonly others: readonly RequestCounts[];
}

/** Returns the error rate, or the mean latency for a latency metric, whose `failures` hold the summed latency. */
const computeLevel = ({ requests, failures }: RequestCounts): number => (requests > 0 ? failures / requests : 0);

const keepsFailing = ({ own, parts, others }: Suspect): boolean => {
  const logOdds = scoreHigherRate(toFailureRate(own), toFailureRate(sumRequestCounts(others)), FAILING_POD.factor);
  const minRatioOfPart = computeFailureRatio(own) * FAILING_POD.minShareInPart;
  return logOdds >= FAILING_POD.logOdds && parts.every((part) => computeFailureRatio(part) >= minRatioOfPart);
};

/** True if the pod is far slower than the slowest other pod in every part, by enough milliseconds to matter. */
const staysSlow = (spec: PlannedLatency, { own, parts, others }: Suspect): boolean => {
  // Of only two pods, the faster one may be the sick one, because a failure takes no time.
  if (others.length < 2) return false;
  const slowestOtherLatency = Math.max(...others.map(computeLevel));
  const hasLatencySums = slowestOtherLatency > 0;
  const isBusy = own.requests > (SLOW_POD.maxLoad * sumRequestCounts(others).requests) / others.length;
  if (!hasLatencySums || isBusy) return false;
  // If the histogram's unit is unknown, the factor decides alone.
  const msPerUnit = getMsPerHistogramUnit(spec);
  const minIncrease = msPerUnit === null ? 0 : RELEVANT_SLOWDOWN.ms / msPerUnit;
  const slowLatency = Math.max(SLOW_POD.factor * slowestOtherLatency, slowestOtherLatency + minIncrease);
  return parts.every((part) => part.requests >= SLOW_POD.requests && computeLevel(part) >= slowLatency);
};

/** Sums one pod's counts in equal parts of its time. Returns null if that time is too short or a part is empty. */
const sumConsecutiveParts = (intervals: readonly PodInterval[]): readonly RequestCounts[] | null => {
  const [first, last] = [intervals[0], intervals.at(-1)];
  if (first === undefined || last === undefined) return null;
  const durationMs = last.to - first.from;
  if (durationMs < OBSERVATION.minMs) return null;
  const parts = Map.groupBy(intervals, ({ from }) =>
    Math.floor((OBSERVATION.parts * (from - first.from)) / durationMs + EARLY_SCRAPE_ALLOWANCE),
  );
  return parts.size < OBSERVATION.parts ? null : [...parts.values()].map(sumRequestCounts);
};

/**
 * Returns the pod with the highest error rate or mean latency if it is sick, and otherwise null. For a latency metric,
 * `failures` holds the summed latency of an interval's requests, so 10 requests of 0.2 s give 2, and a level of 0.2.
 */
export const findSickPod = (spec: PlannedCounter, intervals: readonly PodInterval[]): SickPod | null => {
  const pods = [...Map.groupBy(intervals, ({ pod }) => pod)].map(([name, own]) => ({
    name,
    intervals: own,
    counts: sumRequestCounts(own),
  }));
  const [worst, ...others] = pods.sort((a, b) => computeLevel(b.counts) - computeLevel(a.counts));
  if (worst === undefined || others.length === 0) return null;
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
