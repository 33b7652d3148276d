// A `query` with its thresholds, whether the metrics provider evaluates it or the action computes it from counters.

import { z } from 'zod';
import { roundOffFloatError } from '../util/sums.ts';
import { countSchema, flagSchema, type Infer, pollIntervalSchema, textSchema } from './schema.ts';

export const querySchema = z.string().max(64 * 1024);

export const queryGateSchema = z.object({
  query: querySchema,
  min: z.number().nullable(),
  max: z.number().nullable(),
  /** How far the canary's value may exceed stable's, as a fraction. 0.2 means 20% above stable. */
  maxIncrease: z.number().nullable(),
  /** How far the canary's value may fall below stable's, as a fraction. 0.2 means 20% below stable. */
  maxDecrease: z.number().exactOptional(),
  /** The `unit` key, as the user wrote it. */
  unit: textSchema.nullable(),
  /** The unit that the query returns, if the thresholds or the query show it. Reports convert values with it. */
  valueUnit: z.enum(['ratio', 'percent', 'seconds', 'milliseconds', 'bytes', 'cores']).exactOptional(),
  /** The thresholds that the user wrote with a unit, such as `99%`, for display in the plan. */
  thresholdsWithUnits: z.object({ min: textSchema.exactOptional(), max: textSchema.exactOptional() }).exactOptional(),
  /** The number of failed measurements that one step tolerates. It is ignored if `failedChecks` is set. */
  failureLimit: countSchema,
  /** The number of failed measurements in the whole rollout that triggers a rollback. If null, this limit is off. */
  failedChecks: countSchema.nullable(),
  /**
   * The time between two measurements. It is ignored for a provider that reports in time buckets, where each bucket is
   * one measurement.
   */
  intervalMs: pollIntervalSchema,
  /**
   * Set if the gate could not stop a bad version as it is written. If its query is recognised, canary and stable are
   * also compared on its counters. `correction` has the YAML keys to write instead, or is null if they are unknown.
   */
  flaw: z
    .object({ kind: z.enum(['reads-only-stable', 'cannot-fail']), correction: querySchema.nullable() })
    .exactOptional(),
});
export type QueryGate = Infer<typeof queryGateSchema>;
export type ValueUnit = NonNullable<QueryGate['valueUnit']>;

const formulaSchema = z.object({
  statistic: z.enum(['failure-ratio', 'slow-ratio', 'quantile', 'mean']),
  /** The rank of a quantile, such as 0.99. */
  rank: z.number().min(0).max(1).exactOptional(),
  /** The bucket boundary above which a `slow-ratio` counts a request. */
  bound: z.number().exactOptional(),
  offset: z.number(),
  factor: z.number(),
  /** The query's fixed range, or null for `{{window}}`. */
  rangeMs: z.number().positive().nullable(),
});
/** How a recognised query's value follows from request counts. It is `offset + factor × statistic`. */
export type QueryFormula = Infer<typeof formulaSchema>;

export const recognisedGateSchema = queryGateSchema.extend({
  formula: formulaSchema,
  /** True if the query reads the pods of both versions, so that its value covers all of their requests. */
  isServiceWide: flagSchema,
});
/** A gate whose value the action computes from the counters that its query reads. */
export type RecognisedGate = Infer<typeof recognisedGateSchema>;

/**
 * A latency threshold of this many seconds was probably meant as milliseconds, which Flagger uses. Request histograms
 * rarely have such a large bucket.
 */
export const IMPLAUSIBLE_LATENCY_SECONDS = 100;

/** A release needs this many user requests on the canary. Fewer could be health probes that were not subtracted. */
export const MIN_REQUESTS_FOR_QUERY = 4;

/** Returns the failure ratio at which the value `offset + factor * ratio` reaches its threshold, or null. */
export const findFailureLimit = (
  { offset, factor }: Pick<RecognisedGate['formula'], 'offset' | 'factor'>,
  { min, max }: Pick<RecognisedGate, 'min' | 'max'>,
): number | null => {
  const threshold = factor > 0 ? max : min;
  if (threshold === null) return null;
  const ratio = roundOffFloatError((threshold - offset) / factor);
  return ratio > 0 && ratio < 1 ? ratio : null;
};
