// A metric as pre-flight has resolved it: where its counts come from, what judges them, and which questions it answers.
// The rollout and the reports read these fields, and never work them out again from a metric's selectors or settings.

import { z } from 'zod';
import {
  type CountedSpec,
  countedMetricSchema,
  type LatencySpec,
  latencyMetricSchema,
  METRIC_SOURCES,
  type MeasuredSpec,
  measuredMetricSchema,
} from './metric-spec.ts';
import { type QueryGate, type RecognisedGate, recognisedGateSchema } from './query-gate.ts';
import { type Infer, widenSchemaType } from './schema.ts';

/** Did the canary answer its share of the work? As successfully as stable? As fast? */
const QUESTIONS = ['share', 'success', 'speed'] as const;
export type Question = (typeof QUESTIONS)[number];

const metricRoleSchema = z.object({
  /**
   * The entry of `metrics` that asked for the metric: a `preset`, the team's own `counters` or histogram, or a `query`.
   * Nobody asked for an `added` metric. It is built from a preset, and blocks nothing while it has no data.
   */
  origin: z.enum(['preset', 'counters', 'query', 'added']),
  source: z.enum(METRIC_SOURCES),
  /** What the series count. Only the service's incoming `requests` must add up to the same total at every weight. */
  work: z.enum(['requests', 'jobs', 'other']),
  /** It is empty for a value such as CPU usage, whose meaning only the team knows. */
  questions: z.array(z.enum(QUESTIONS)).max(QUESTIONS.length),
});
export type MetricRole = Infer<typeof metricRoleSchema>;

/**
 * What judges a metric's counts: the `comparison` with stable, the `thresholds` of a recognised query, or `both` if
 * those thresholds could not stop a bad version.
 */
export type CounterJudge =
  { readonly judge: 'comparison' } | { readonly judge: 'thresholds' | 'both'; readonly gate: RecognisedGate };

export type PlannedErrors = Omit<CountedSpec, 'gate' | 'source'> & MetricRole & CounterJudge;
export type PlannedLatency = Omit<LatencySpec, 'gate' | 'source'> & MetricRole & CounterJudge;
/** A metric whose requests the action counts itself. */
export type PlannedCounter = PlannedErrors | PlannedLatency;

/** A `query` whose value its provider computes. */
export interface PlannedQuery extends Omit<MeasuredSpec, 'replacement' | 'source'>, MetricRole {
  readonly judge: 'thresholds';
  readonly replacement?: PlannedCounter;
}

export type PlannedMetric = PlannedCounter | PlannedQuery;

const comparedShape = { ...metricRoleSchema.shape, judge: z.literal('comparison') };
const gatedShape = { ...metricRoleSchema.shape, judge: z.enum(['thresholds', 'both']), gate: recognisedGateSchema };

const plannedCounterSchema = z.discriminatedUnion('kind', [
  z.discriminatedUnion('judge', [
    countedMetricSchema.omit({ gate: true }).extend(comparedShape),
    countedMetricSchema.extend(gatedShape),
  ]),
  z.discriminatedUnion('judge', [
    latencyMetricSchema.omit({ gate: true }).extend(comparedShape),
    latencyMetricSchema.extend(gatedShape),
  ]),
]);

export const plannedMetricSchema = widenSchemaType<PlannedMetric>(
  z.discriminatedUnion('kind', [
    plannedCounterSchema,
    measuredMetricSchema.extend({
      ...metricRoleSchema.shape,
      judge: z.literal('thresholds'),
      replacement: plannedCounterSchema.exactOptional(),
    }),
  ]),
);

/** Returns the `query` and thresholds that the team wrote for a metric, or null if it is only compared with stable. */
export const findQueryGate = (metric: PlannedMetric | undefined): QueryGate | null => {
  if (metric === undefined || metric.judge === 'comparison') return null;
  return metric.kind === 'measured' ? metric : metric.gate;
};

export const isComparedWithStable = ({ judge }: PlannedMetric): boolean => judge !== 'thresholds';

/** True if a preset wrote the selectors, so that they are known to be right. */
export const isFromPreset = ({ origin }: MetricRole): boolean => origin === 'preset' || origin === 'added';

export const canAnswer = ({ questions }: MetricRole, question: Question): boolean => questions.includes(question);

/** True if a metric's responses are recorded for each weight. A preset's latency leaves that to its error rate. */
export const isCountingResponses = (metric: PlannedCounter): boolean =>
  canAnswer(metric, 'share') || (metric.work === 'requests' && (metric.kind === 'counted' || !isFromPreset(metric)));

/** True if responses that are missing from the service's total count as hangs. */
export const isDetectingHangs = (metric: MetricRole): boolean =>
  canAnswer(metric, 'share') && metric.work === 'requests';
