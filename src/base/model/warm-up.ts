// A new pod is often slow or fails at first, because of empty caches, lazy connections and JIT compilation.
import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import type { RouteCounts, ScrapeReading } from './readings.ts';
import { countSchema, type Infer, instantSchema, textSchema } from './schema.ts';

/** A pod's age is counted in requests. Its first age group has this many, and each further group doubles its age. */
export const FIRST_REQUESTS = 10;
export const MAX_AGE_GROUPS = 20;

/** Returns a pod's age at the end of this many age groups. */
export const getAgeAfterGroups = (groups: number): number => FIRST_REQUESTS * 2 ** (groups - 1);

export const warmUpSchema = z.object({
  /**
   * How much longer a request takes than on stable, as a multiple of stable's mean, for each age group of a pod that
   * was measured.
   */
  extraLatency: z.array(countSchema).max(MAX_AGE_GROUPS),
  /**
   * The extra latency of a request on a route, as a multiple of the mean over all routes. A route is missing if it had
   * too few requests to tell.
   */
  routeFactors: z.record(textSchema, countSchema).exactOptional(),
  /** How many of its first requests a pod fails. */
  failures: countSchema,
});
/** What fresh pods of the service were measured to do. The new version is not blamed for as much. */
export type WarmUp = Infer<typeof warmUpSchema>;

export const podAgesSchema = z.object({
  readyPods: countSchema,
  /**
   * When each pod got its first user, and its request count since then. If the series do not name the pods, the
   * requests are divided evenly among numbered entries.
   */
  progressByPod: z.record(textSchema, z.object({ since: instantSchema, requests: countSchema })),
});

/** What one pod of the version under test did in one scrape, or in several consecutive ones. */
export interface PodPeriod {
  /** The number of requests that the pod had served before. */
  readonly age: number;
  readonly from: Ms;
  readonly to: Ms;
  readonly requests: number;
  readonly failures: number;
  /** The latency of these requests beyond stable's, in multiples of stable's mean. */
  readonly extraLatency: number;
  /** The sum of each request's latency as a multiple of its route's mean on stable. A slow route adds no noise to it. */
  readonly relativeLatency: number;
}

/** A scrape of the version under test, with the pods that served its requests and their ages before it. */
export interface AgedReading {
  readonly reading: ScrapeReading;
  readonly pods: readonly { readonly name: string; readonly age: number }[];
}

export interface PodHistory {
  readonly periodsByPod: Readonly<Record<string, readonly PodPeriod[]>>;
  /** The requests and latency of all pods, by route. */
  readonly counts: RouteCounts;
  /** The scrapes whose latency cannot be compared yet, because the other version has had no request. */
  readonly unrated: readonly AgedReading[];
}
