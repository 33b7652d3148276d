// Finds a pod of stable that keeps failing while the others do not. It must not set the standard for the canary.

import type { SickPod } from '../../../base/model/evidence.ts';
import { computeFailureRatio } from '../comparison/evidence.ts';
import { scoreHigherRate } from '../comparison/poisson.ts';
import type { PodInterval } from './history.ts';
import { sumRequestCounts } from './overdispersion-estimate.ts';

/**
 * A sick pod fails `factor` times as often as the others, with a log-likelihood ratio of `logOdds`. It does so in each of
 * `parts` parts of at least `ms`, because a burst of failures may hit any pod.
 */
const SICK_POD = { factor: 4, logOdds: Math.log(1000), parts: 3, ms: 40_000 } as const;

/** Returns the pod with the highest error rate if it is sick, and otherwise null. */
export const findSickPod = (intervals: readonly PodInterval[]): SickPod | null => {
  const pods = [...Map.groupBy(intervals, ({ pod }) => pod)].map(([name, own]) => ({
    name,
    own,
    counts: sumRequestCounts(own),
  }));
  const [worst, ...others] = pods.sort((a, b) => computeFailureRatio(b.counts) - computeFailureRatio(a.counts));
  if (worst === undefined || others.length === 0 || worst.counts.failures === 0) return null;
  const otherCounts = sumRequestCounts(others.map(({ counts }) => counts));
  const [own, rest] = [worst.counts, otherCounts].map(({ failures, requests }) => ({
    events: failures,
    exposure: requests,
  }));
  if (own === undefined || rest === undefined || scoreHigherRate(own, rest, SICK_POD.factor) < SICK_POD.logOdds)
    return null;

  const [from, to] = [worst.own[0]?.from ?? 0, worst.own.at(-1)?.to ?? 0];
  const parts = Map.groupBy(worst.own, (interval) =>
    Math.floor((SICK_POD.parts * (interval.from - from)) / (to - from) + 0.01),
  );
  const failsThroughout = [...parts.values()].every(
    (part) => computeFailureRatio(sumRequestCounts(part)) >= computeFailureRatio(worst.counts) / SICK_POD.factor,
  );
  if (to - from < SICK_POD.ms || parts.size < SICK_POD.parts || !failsThroughout) return null;
  return {
    name: worst.name,
    failureRatio: computeFailureRatio(worst.counts),
    othersFailureRatio: computeFailureRatio(otherCounts),
  };
};
