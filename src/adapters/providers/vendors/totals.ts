// Converts a vendor's counts per time bucket into cumulative counters.

import { getTimeBucketStart } from '../../../base/model/buckets.ts';
import type { Series } from '../../../base/model/sample.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { PointsByRole, VendorPoint } from './poll.ts';

/** The running total of either the requests or the failures of one pod. */
interface RunningTotal {
  /**
   * The highest count seen for each time bucket, keyed by its start time. A lower count from a later poll is ignored,
   * because a falling total would look like a counter reset.
   */
  readonly countsByBucket: ReadonlyMap<Ms, number>;
  /** The cumulative points. A point never changes once it has been reported. */
  readonly points: Series['points'];
}

type TotalsByPod = ReadonlyMap<string | null, RunningTotal>;

/** The running totals of one metric for canary or stable, accumulated from counts per time bucket. */
export interface CumulativeTotals {
  /** The end of the newest time bucket with a non-zero count. Null if there is none. */
  readonly lastNonZeroBucketEnd: Ms | null;
  readonly requests: TotalsByPod;
  readonly failures: TotalsByPod;
}

export const EMPTY_TOTALS: CumulativeTotals = { lastNonZeroBucketEnd: null, requests: new Map(), failures: new Map() };

export const sumPointsByBucket = (points: readonly VendorPoint[], bucketMs: Ms): ReadonlyMap<Ms, number> => {
  const sums = new Map<Ms, number>();
  for (const { at, value } of points) {
    const start = getTimeBucketStart({ bucketMs }, at);
    sums.set(start, (sums.get(start) ?? 0) + value);
  }
  return sums;
};

/**
 * Adds newly polled counts per time bucket to the running totals. Late data for an earlier bucket is added to the next
 * point.
 *
 * The totals end at the last non-zero bucket, because many providers report 0 before data arrives. That must not look
 * like a period without failures.
 */
export const accumulateBucketCounts = (
  previousTotals: CumulativeTotals,
  pointsByRole: PointsByRole,
  bucketMs: Ms,
): CumulativeTotals => {
  const keepPositive = (points: readonly VendorPoint[]): readonly VendorPoint[] =>
    points.filter(({ value }) => value > 0);
  const starts = [
    ...sumPointsByBucket(keepPositive([...pointsByRole.requests, ...pointsByRole.failures]), bucketMs).keys(),
  ];
  if (starts.length === 0) return previousTotals;
  const lastNonZeroBucketEnd = Math.max(previousTotals.lastNonZeroBucketEnd ?? 0, Math.max(...starts) + bucketMs);
  const accumulate = (previousByPod: TotalsByPod, newPoints: readonly VendorPoint[]): TotalsByPod => {
    const byPod = Map.groupBy(keepPositive(newPoints), ({ pod }) => pod);
    return new Map(
      [...new Set([...previousByPod.keys(), ...byPod.keys()])].map((pod) => {
        const countsByBucket = new Map(previousByPod.get(pod)?.countsByBucket);
        for (const [start, sum] of sumPointsByBucket(byPod.get(pod) ?? [], bucketMs))
          countsByBucket.set(start, Math.max(sum, countsByBucket.get(start) ?? 0));
        // A new series starts with a zero point. Otherwise its first time bucket would only set the baseline, and not
        // be counted.
        const points = previousByPod.get(pod)?.points ?? [
          [Math.max(previousTotals.lastNonZeroBucketEnd ?? 0, Math.min(...countsByBucket.keys())), 0],
        ];
        return [
          pod,
          {
            countsByBucket,
            points: extendCumulativePoints({ countsByBucket, points }, lastNonZeroBucketEnd, bucketMs),
          },
        ];
      }),
    );
  };
  return {
    lastNonZeroBucketEnd,
    requests: accumulate(previousTotals.requests, pointsByRole.requests),
    failures: accumulate(previousTotals.failures, pointsByRole.failures),
  };
};

const extendCumulativePoints = (
  { countsByBucket, points }: RunningTotal,
  until: Ms,
  bucketMs: Ms,
): Series['points'] => {
  const last = points.at(-1)?.[0] ?? until;
  let total = [...countsByBucket].reduce((sum, [start, count]) => (start < last ? sum + count : sum), 0);
  const newPoints: (readonly [Ms, number])[] = [];
  for (let start = last; start < until; start += bucketMs) {
    total += countsByBucket.get(start) ?? 0;
    newPoints.push([start + bucketMs, Math.round(total)]);
  }
  return [...points, ...newPoints];
};

export const toCumulativeSeries = (totalsByPod: TotalsByPod): readonly Series[] =>
  [...totalsByPod].map(([pod, { points }]) => ({
    id: JSON.stringify(pod === null ? [] : [['pod', pod]]),
    pod,
    points,
  }));
