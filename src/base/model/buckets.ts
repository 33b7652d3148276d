import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import { countSchema, durationSchema, type Infer, pollIntervalSchema, textSchema } from './schema.ts';

export const plannedProviderSchema = z.object({
  /** The canonical name of the provider that the `store` input selects, such as `datadog`. */
  name: textSchema,
  /** The length of one time bucket. */
  bucketMs: pollIntervalSchema,
  /** How long after its end a time bucket is treated as complete. */
  delayMs: durationSchema,
  /** The number of API requests needed to poll all of this provider's metrics once. */
  apiRequestsPerPoll: countSchema,
});
/** The settings of a metric's provider that are saved in the plan. */
export type PlannedProvider = Infer<typeof plannedProviderSchema>;

/**
 * The fixed time intervals (buckets) in which a metrics provider aggregates data. Buckets start at multiples of their
 * length, counted from the Unix epoch.
 */
export type TimeBuckets = Pick<PlannedProvider, 'bucketMs' | 'delayMs'>;

/** Returns the start of the time bucket that contains `at`. */
export const getTimeBucketStart = ({ bucketMs }: Pick<TimeBuckets, 'bucketMs'>, at: Ms): Ms =>
  Math.floor(at / bucketMs) * bucketMs;

/** Returns the first bucket boundary at or after `at`. */
export const getNextTimeBucketBoundary = ({ bucketMs }: TimeBuckets, at: Ms): Ms => Math.ceil(at / bucketMs) * bucketMs;

/** Returns the end of the first time bucket that contains no data from before `at`. */
export const getFirstFullTimeBucketEnd = (buckets: TimeBuckets, at: Ms): Ms =>
  getNextTimeBucketBoundary(buckets, at) + buckets.bucketMs;

/** Returns the end of the newest time bucket that is complete, allowing for the provider's delay. */
export const getLastCompleteBucketEnd = (buckets: TimeBuckets, now: Ms): Ms =>
  getTimeBucketStart(buckets, now - buckets.delayMs);

/** Returns when the next time bucket will be complete. An earlier query would return nothing new. */
export const getNextBucketCompleteTime = (buckets: TimeBuckets, now: Ms): Ms =>
  getLastCompleteBucketEnd(buckets, now) + buckets.bucketMs + buckets.delayMs;
