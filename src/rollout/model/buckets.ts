import type { Ms } from '../../util/units.ts';

/** How a store tells time. Buckets begin at multiples of their length since the epoch. */
export interface Buckets {
  readonly bucketMs: Ms;
  /** A bucket is trusted when it closed so long ago. */
  readonly delayMs: Ms;
}

/** What a plan keeps of the store that answers a metric. */
export interface PlannedProvider extends Buckets {
  /** As the input `store` has it. */
  readonly name: string;
  /** What one look at all metrics of the store costs. */
  readonly requests: number;
}

/** Where the bucket begins that an instant lies in. */
export const bucketStart = ({ bucketMs }: Pick<Buckets, 'bucketMs'>, at: Ms): Ms =>
  Math.floor(at / bucketMs) * bucketMs;

/** The first border between buckets that is not before an instant. */
export const nextBorder = ({ bucketMs }: Buckets, at: Ms): Ms => Math.ceil(at / bucketMs) * bucketMs;

/** The end of the first bucket that holds nothing from before an instant. */
export const firstWhole = (buckets: Buckets, at: Ms): Ms => nextBorder(buckets, at) + buckets.bucketMs;

/** The end of the newest bucket that is trusted. */
export const trustedUntil = (buckets: Buckets, now: Ms): Ms => bucketStart(buckets, now - buckets.delayMs);

/** When one more is: asking earlier brings nothing. */
export const nextTrustedAt = (buckets: Buckets, now: Ms): Ms =>
  trustedUntil(buckets, now) + buckets.bucketMs + buckets.delayMs;
