import { bucketStart } from '../../rollout/model/buckets.ts';
import type { Series } from '../../rollout/model/sample.ts';
import type { Ms } from '../../util/units.ts';
import type { Point, Sides } from './poll.ts';

/** One side of one pod. */
interface Running {
  /** The most that was ever told of a bucket, by its start: a total that fell would read as a restart. */
  readonly counts: ReadonlyMap<Ms, number>;
  /** Once handed on, a point never changes. */
  readonly points: Series['points'];
}

type ByPod = ReadonlyMap<string | null, Running>;

/** Counts by bucket as running totals, of one metric and arm. */
export interface Totals {
  /** The end of the newest bucket in which anything was counted; null: there is none. */
  readonly until: Ms | null;
  readonly requests: ByPod;
  readonly failures: ByPod;
}

export const NO_TOTALS: Totals = { until: null, requests: new Map(), failures: new Map() };

export const sumsByBucket = (points: readonly Point[], bucketMs: Ms): ReadonlyMap<Ms, number> => {
  const sums = new Map<Ms, number>();
  for (const { at, value } of points) {
    const start = bucketStart({ bucketMs }, at);
    sums.set(start, (sums.get(start) ?? 0) + value);
  }
  return sums;
};

/**
 * Totals end with the last bucket that has a count. Many stores write 0 where nothing has arrived yet, and that must not look
 * like a time in which nothing failed. What comes late for an earlier bucket is counted with the next one.
 */
export const withAnswer = (before: Totals, sides: Sides, bucketMs: Ms): Totals => {
  const counting = (side: readonly Point[]): readonly Point[] => side.filter(({ value }) => value > 0);
  const starts = [...sumsByBucket(counting([...sides.requests, ...sides.failures]), bucketMs).keys()];
  if (starts.length === 0) return before;
  const until = Math.max(before.until ?? 0, Math.max(...starts) + bucketMs);
  const goOn = (known: ByPod, told: readonly Point[]): ByPod => {
    const byPod = Map.groupBy(counting(told), ({ pod }) => pod);
    return new Map(
      [...new Set([...known.keys(), ...byPod.keys()])].map((pod) => {
        const counts = new Map(known.get(pod)?.counts);
        for (const [start, sum] of sumsByBucket(byPod.get(pod) ?? [], bucketMs))
          counts.set(start, Math.max(sum, counts.get(start) ?? 0));
        // Without a point 0 before it, the first bucket would only be where counting starts.
        const points = known.get(pod)?.points ?? [[Math.max(before.until ?? 0, Math.min(...counts.keys())), 0]];
        return [pod, { counts, points: extended({ counts, points }, until, bucketMs) }];
      }),
    );
  };
  return { until, requests: goOn(before.requests, sides.requests), failures: goOn(before.failures, sides.failures) };
};

const extended = ({ counts, points }: Running, until: Ms, bucketMs: Ms): Series['points'] => {
  const last = points.at(-1)?.[0] ?? until;
  let total = [...counts].reduce((sum, [start, count]) => (start < last ? sum + count : sum), 0);
  const more: (readonly [Ms, number])[] = [];
  for (let start = last; start < until; start += bucketMs) {
    total += counts.get(start) ?? 0;
    more.push([start + bucketMs, Math.round(total)]);
  }
  return [...points, ...more];
};

export const seriesOf = (side: ByPod): readonly Series[] =>
  [...side].map(([pod, { points }]) => ({ id: JSON.stringify(pod === null ? [] : [['pod', pod]]), pod, points }));
