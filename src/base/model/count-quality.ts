// How far a source's counts can be trusted. It is decided where they enter, and only ever falls during a rollout.

import { z } from 'zod';

/**
 * - `complete`: every request is counted, so a low count is a shortfall.
 * - `sample`: some requests are not counted, as in a log that a limit cut off. Ratios hold, and totals do not.
 * - `unusable`: several worker processes share the counters, so no figure is right.
 */
export const countQualitySchema = z.enum(['complete', 'sample', 'unusable']);
export type CountQuality = z.infer<typeof countQualitySchema>;

export const pickLowestQuality = (...qualities: readonly CountQuality[]): CountQuality =>
  countQualitySchema.options.findLast((quality) => qualities.includes(quality)) ?? 'complete';
