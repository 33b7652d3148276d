import { z } from 'zod';
import type { Ms } from '../../util/units.ts';
import { count, duration, type Infer, pace, text } from './schema.ts';

export const providerSchema = z.object({
  /** As the input `store` has it. */
  name: text,
  bucketMs: pace,
  /** A bucket is trusted when it closed so long ago. */
  delayMs: duration,
  /** What one poll of all metrics of the provider costs. */
  requests: count,
});
/** What a plan keeps of the provider that answers a metric. */
export type PlannedProvider = Infer<typeof providerSchema>;

/** A provider's time buckets. They begin at multiples of their length since the epoch. */
export type Buckets = Pick<PlannedProvider, 'bucketMs' | 'delayMs'>;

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
