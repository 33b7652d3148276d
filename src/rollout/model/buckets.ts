import { z } from 'zod';
import type { Ms } from '../../util/units.ts';
import { count, duration, type Infer, pace, text } from './schema.ts';

export const providerSchema = z.object({
  /** The provider's name, as written in the `store` input. */
  name: text,
  bucketMs: pace,
  /** How long after its end a time bucket is treated as complete. */
  delayMs: duration,
  /** The number of API requests that one poll of all the provider's metrics costs. */
  requests: count,
});
/** The settings of a metric's provider that are saved in the plan. */
export type PlannedProvider = Infer<typeof providerSchema>;

/** The time buckets of a metrics provider. Buckets start at multiples of their length, counted from the Unix epoch. */
export type Buckets = Pick<PlannedProvider, 'bucketMs' | 'delayMs'>;

/** Returns the start of the time bucket that contains `at`. */
export const bucketStart = ({ bucketMs }: Pick<Buckets, 'bucketMs'>, at: Ms): Ms =>
  Math.floor(at / bucketMs) * bucketMs;

/** Returns the first bucket boundary at or after `at`. */
export const nextBorder = ({ bucketMs }: Buckets, at: Ms): Ms => Math.ceil(at / bucketMs) * bucketMs;

/** Returns the end of the first time bucket that contains no data from before `at`. */
export const firstWhole = (buckets: Buckets, at: Ms): Ms => nextBorder(buckets, at) + buckets.bucketMs;

/** Returns the end of the newest time bucket that is complete, allowing for the provider's delay. */
export const trustedUntil = (buckets: Buckets, now: Ms): Ms => bucketStart(buckets, now - buckets.delayMs);

/** Returns when the next time bucket will be complete. An earlier query would return nothing new. */
export const nextTrustedAt = (buckets: Buckets, now: Ms): Ms =>
  trustedUntil(buckets, now) + buckets.bucketMs + buckets.delayMs;
