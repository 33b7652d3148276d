// A recheck sets the canary's weight to 0 for a moment. A fault of the new version then stops. A bot, a heavy tenant or
// an outside incident continues.
import { z } from 'zod';
import { ALL_TRAFFIC, type Ms } from '../util/units.ts';
import { reasonSchema } from './reason.ts';
import { basisPointsSchema, countSchema, type Infer, instantSchema, ratioSchema, textSchema } from './schema.ts';
import { warmUpSchema } from './warm-up.ts';

const symptomSchema = z.object({
  /** The way in which users miss a timely, successful response. `overload` affects both versions. */
  signal: z.enum(['errors', 'client-errors', 'unanswered', 'slowness', 'overload']),
  /** The kind of `RouteCounts` entry that measures the symptom, such as `failed`, `404` or `sum`. */
  countKind: textSchema,
  /** The HTTP route that has the symptom, or null for all routes. */
  route: textSchema.nullable(),
});
/** A finding against the canary, in a form that can also be measured while the canary has no traffic. */
export type Symptom = Infer<typeof symptomSchema>;

export const doubtSchema = symptomSchema.extend({
  /**
   * The symptom's level in the whole service if the new version is not its cause. A level is a count per request. For
   * `unanswered`, it is the number of responses per millisecond.
   */
  degradedLevel: countSchema,
  /** The level to which the service returns at weight 0 if the new version is the cause. */
  healthyLevel: countSchema,
  /** How much of the symptom's count makes one independent event. Unset means 1. */
  countPerEvent: z.number().positive().exactOptional(),
});
/** A symptom that may have another cause than the new version, with the two levels that a recheck can find. */
export type Doubt = Infer<typeof doubtSchema>;

const symptomLevelSchema = z.object({ level: countSchema, requests: countSchema });
/**
 * How much of a symptom some pods had, and in how many requests. The level is their latency as a multiple of stable's,
 * each pod's failures at its start, or their responses as a share of those that their weight should yield.
 */
export type SymptomLevel = Infer<typeof symptomLevelSchema>;

const controlSchema = z.object({
  symptom: z.enum(['slowness', 'first-failures', 'missing-responses', 'silence']),
  /** The canary's pods and weight when the control began. The old version gets the same. */
  pods: countSchema,
  weight: basisPointsSchema,
  canary: symptomLevelSchema,
  /** The canary's extra latency by age group, as in `warmUp`. Only a control for slowness has it. */
  canaryExtraLatency: warmUpSchema.shape.extraLatency.exactOptional(),
  /** A route on which the canary was far slower than on the others, with the control's level there once it is known. */
  slowRoute: z
    .object({ route: textSchema, canary: symptomLevelSchema, measured: symptomLevelSchema.exactOptional() })
    .exactOptional(),
  /**
   * Set for the control that settles a slowdown in the last step. It runs for the `requests` that all canary pods had
   * served. The levels are the latency in the later half of each pod's requests.
   */
  laterHalf: z
    .object({ requests: countSchema, canary: symptomLevelSchema, measured: symptomLevelSchema.exactOptional() })
    .exactOptional(),
  /** The requests that the canary had been serving, which the control should serve too. */
  requestsPerSecond: countSchema.exactOptional(),
  /** The node that the next pods avoid. It ran the canary's oldest pods, which gave most of the evidence. */
  node: textSchema.exactOptional(),
  /** When the canary Deployment began to change to the old version. */
  deployedAt: instantSchema.exactOptional(),
  /** When the old version was given the weight. Until then, any request was the canary's. */
  servedSince: instantSchema.exactOptional(),
  /** When the Deployment began to change back, and when it ran the new version again. */
  replacedAt: instantSchema.exactOptional(),
  endedAt: instantSchema.exactOptional(),
  /** The control's own level of the symptom. */
  measured: symptomLevelSchema.exactOptional(),
  /** Set if the control was slow too, or failed as often as the canary. */
  warmUp: warmUpSchema.exactOptional(),
  /** Set if the control had as few responses as the canary. The other requests then bypass the route. */
  routedShare: ratioSchema.exactOptional(),
  /** Set if the job ended while the control had traffic. The finding may then have another control. */
  wasInterrupted: z.literal(true).exactOptional(),
  /** Why the control could not be measured. */
  problem: textSchema.exactOptional(),
});
/** Fresh pods of the old version that take the canary's place, to show whether a symptom comes with any new pod. */
export type Control = Infer<typeof controlSchema>;

export const recheckSchema = z.object({
  doubt: doubtSchema,
  /** The reason for the rollback if the recheck confirms the symptom. It names the metric. */
  rollbackReason: reasonSchema,
  startedAt: instantSchema,
  /**
   * What the symptom did at weight 0, or null while the recheck is running. `recovered` means that it stopped, but had
   * affected stable too or came at 100%, so an incident may have ended by chance.
   */
  outcome: z.enum(['stopped', 'recovered', 'continued', 'no-data']).nullable(),
  /** When the canary's weight was in effect again. Null until then. */
  restoredAt: instantSchema.nullable(),
  /** When the metric last had no data while a `recovered` symptom could still return. Its time starts again then. */
  lastOutageAt: instantSchema.exactOptional(),
  /**
   * If the symptom continued, the counts of both versions at weight 0, and the time that they cover. They are the
   * service's level without the canary, and become null again when the service falls below it.
   */
  baseline: z.object({ counts: z.record(z.string().max(300), z.number().finite()), ms: countSchema }).nullable(),
  /** Set if the old version takes the canary's weight, instead of stable's pods taking it. */
  control: controlSchema.exactOptional(),
});
export type Recheck = Infer<typeof recheckSchema>;

interface Rechecks {
  readonly rechecks?: readonly Recheck[];
}

export const findRunningControl = ({ rechecks }: Rechecks): Control | null => {
  const control = rechecks?.at(-1)?.control;
  return control === undefined || control.endedAt !== undefined ? null : control;
};

/** True while the canary Deployment may have pods of the old version. Nothing that they do counts for the canary. */
export const isControlDeployed = (analysis: Rechecks): boolean =>
  findRunningControl(analysis)?.deployedAt !== undefined;

/** Returns when the canary's pods replaced the last control, or null if there was none. */
export const findLastControlEnd = ({ rechecks }: Rechecks): Ms | null =>
  rechecks?.findLast(({ control }) => control?.endedAt !== undefined)?.control?.endedAt ?? null;

interface StepHistory {
  readonly phase: string;
  readonly record: { readonly steps: readonly { readonly weight: number; readonly startedAt: Ms }[] };
}

/** True if the running recheck has taken all traffic from the canary. */
export const isRecheckAtFullLoad = ({ phase, record }: StepHistory): boolean =>
  phase === 'promoting' || record.steps.at(-1)?.weight === ALL_TRAFFIC;

/** A problem of the new version returns within this time and two scrapes of getting its weight back. A later one is a new finding. */
export const MAX_OVERLOAD_RETURN_MS: Ms = 2 * 60_000;

/** Returns how long a rechecked problem may take to return. A fault that needed minutes at 100% needs them again. */
export const getMaxReturnMs = ({ record }: StepHistory, { startedAt }: Recheck): Ms => {
  const step = record.steps.at(-1);
  return MAX_OVERLOAD_RETURN_MS + (step?.weight === ALL_TRAFFIC ? Math.max(0, startedAt - step.startedAt) : 0);
};
