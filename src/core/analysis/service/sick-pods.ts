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

const computeLevel = ({ requests, failures }: RequestCounts): number => (requests > 0 ? failures / requests : 0);

const keepsFailing = ({ own, parts, others }: Suspect): boolean => {
  return (
    scoreHigherRate(toFailureRate(own), toFailureRate(sumRequestCounts(others)), SICK_POD.factor) >= SICK_POD.logOdds &&
    parts.every((part) => computeFailureRatio(part) >= computeFailureRatio(own) / SICK_POD.factor)
  );
};

const staysSlow = (spec: PlannedLatency, { own, parts, others }: Suspect): boolean => {
  // Of only two pods, the faster one may be the sick one, because a failure takes no time.
  if (others.length < 2) return false;
  const usual = Math.max(...others.map(computeLevel));
  const minIncrease = RELEVANT_SLOWDOWN.ms / (getMsPerHistogramUnit(spec) ?? Number.POSITIVE_INFINITY);
  const limit = Math.max(SLOW_POD.factor * usual, usual + minIncrease);
  return (
    usual > 0 &&
    own.requests <= (SLOW_POD.maxLoad * sumRequestCounts(others).requests) / others.length &&
    parts.every((part) => part.requests >= SLOW_POD.requests && computeLevel(part) >= limit)
  );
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

  const [from, to] = [worst.intervals[0]?.from ?? 0, worst.intervals.at(-1)?.to ?? 0];
  const parts = Map.groupBy(worst.intervals, (interval) =>
    Math.floor((SICK_POD.parts * (interval.from - from)) / (to - from) + 0.01),
  );
  if (to - from < SICK_POD.ms || parts.size < SICK_POD.parts) return null;
  const suspect = {
    own: worst.counts,
    parts: [...parts.values()].map(sumRequestCounts),
    others: others.map(({ counts }) => counts),
  };
  const isSick = spec.kind === 'latency' ? staysSlow(spec, suspect) : keepsFailing(suspect);
  if (!isSick) return null;
  return {
    name: worst.name,
    symptom: spec.kind === 'latency' ? 'slowness' : 'errors',
    level: computeLevel(suspect.own),
    othersLevel: computeLevel(sumRequestCounts(suspect.others)),
  };
};
