import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import { requestedCheckSchema } from './checks.ts';
import { type RecordedCommand, ROLLOUT_COMMANDS, type RolloutCommand } from './command.ts';
import { concernSchema } from './concern.ts';
import type { ControllerState } from './controller.ts';
import { disruptionSchema } from './disruption.ts';
import { loadStateSchema } from './load.ts';
import { logsStateSchema, newLogErrorsSchema } from './logs.ts';
import { credentialFailureSchema } from './lost-access.ts';
import { bypassCountSchema, type MetricState, metricStateSchema, verdictSchema } from './metric.ts';
import { imageDigestsSchema, type Observation, observationSchema } from './observation.ts';
import { type ContainerImage, type Plan, planSchema } from './plan.ts';
import { podsStateSchema } from './pods-state.ts';
import { reasonCodeSchema, reasonSchema } from './reason.ts';
import { recheckSchema } from './recheck.ts';
import type { SampleRequest } from './sample.ts';
import {
  basisPointsSchema,
  buildPerVersionSchema,
  countSchema,
  durationSchema,
  elapsedSchema,
  flagSchema,
  type Infer,
  instantSchema,
  textSchema,
  widenSchemaType,
} from './schema.ts';
import { serviceProfileSchema } from './service-profile.ts';
import { STAGE_NAMES } from './stages.ts';
import { weightChangesSchema } from './timeline.ts';
import { type Traffic, trafficSchema, verificationLevelSchema } from './traffic.ts';
import { type WholeReleaseStep, wholeReleaseProgressSchema } from './whole-release.ts';

// Types and schemas for the state of a rollout, and for the effects of its state machine.

// --- phases and stages ------------------------------------------------------

/** With `until: verdict`, the last step is followed by `passing`, which runs the stages of a rollback. */
const openPhaseSchema = z.enum(['preparing', 'progressing', 'promoting', 'passing', 'rolling-back']);
const phaseSchema = z.enum([...openPhaseSchema.options, 'promoted', 'passed', 'rolled-back', 'halted', 'left']);
export type Phase = Infer<typeof phaseSchema>;
export type OpenPhase = Infer<typeof openPhaseSchema>;
export type TerminalPhase = Exclude<Phase, OpenPhase>;

export const isTerminalPhase = (phase: Phase): phase is TerminalPhase =>
  !openPhaseSchema.options.some((openPhase) => openPhase === phase);

/** The `retryAt` of a write that was permanently rejected. It is finite, because JSON cannot store Infinity. */
export const RETRY_NEVER: Ms = Number.MAX_SAFE_INTEGER;

const stageSchema = z.object({
  name: z.enum(STAGE_NAMES),
  /** When the stage began. */
  since: instantSchema,
  /** Whether this stage's write has succeeded yet, and when. */
  write: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('none') }),
    z.object({ kind: z.literal('done'), at: instantSchema }),
  ]),
  /**
   * True if the last poll of the cluster started after this stage began, and after the stage's write got a response.
   * This is tracked by the order of events, not by comparing timestamps.
   */
  wasPolled: z.boolean(),
  /** How often the stage's write has failed or had to be repeated. */
  writeRetries: countSchema,
  /**
   * The last error of the stage's write, or of a poll, a save or sending the smoke tests. While a task such as a
   * migration is waiting, it says what the task is waiting for.
   */
  problem: textSchema.nullable(),
  /** The reason code of the error in `problem`, or null if it has none. */
  problemCode: reasonCodeSchema.nullable(),
  /**
   * The earliest time for the next attempt of the stage's write or smoke tests, or `RETRY_NEVER`. It also delays saves,
   * except while a rollback returns traffic.
   */
  retryAt: z.union([instantSchema, z.literal(RETRY_NEVER)]),
  /**
   * When the desired traffic split was verified. Some stages keep the previous stage's value. A step's interval starts
   * only with the `bake` stage, after any smoke tests.
   */
  verifiedAt: instantSchema.nullable(),
  /** The part of the step's interval that has elapsed, excluding waits. */
  heldMs: elapsedSchema,
  /**
   * The time up to which the step's elapsed time (`heldMs`) has been counted. It stops advancing once the step's
   * interval is over. In a stage that runs tasks such as a Helm upgrade, it is when those tasks last reported a result.
   */
  countedUntil: instantSchema,
  /** When this rollout last waited for the other Deployments of its release. The stage's timeout restarts then. */
  waitedForGroupAt: instantSchema.exactOptional(),
  /** When the waiting task, such as a migration, gives up. It is only shown, because the task enforces its own limit. */
  taskDeadline: instantSchema.exactOptional(),
});
export type Stage = Infer<typeof stageSchema>;

/** An operation that a workload adapter performs and reports progress on. */
export type WorkloadStage =
  | { readonly kind: 'canary-service' }
  /** Pins the traffic to the stable revision, so that deploying a new revision does not move it. */
  | { readonly kind: 'pin' }
  | { readonly kind: 'canary'; readonly replicas: number }
  /** Replaces the canary's pods with fresh ones: of the old version as a control, or of the new version afterwards. */
  | { readonly kind: 'replace-canary-pods'; readonly version: 'old' | 'new'; readonly avoidedNode?: string }
  /** Creates or deletes the pod and the Service that serve the preview to testers. */
  | { readonly kind: 'preview' | 'remove-preview' }
  /** Deploys the previous version again, to replace the canary revision. */
  | { readonly kind: 'withdraw' }
  | { readonly kind: 'update-stable' }
  /** If stable has the new version, restores its old `images`, or its old pod template, whose hash is `template`. */
  | { readonly kind: 'revert-stable'; readonly images: readonly ContainerImage[]; readonly template: string }
  | { readonly kind: 'remove-canary' }
  /**
   * Restores the replica count of a canary Deployment that the user provided. With `images: 'found'` it also gets its
   * original images back, and with `'released'` it keeps the new version.
   */
  | { readonly kind: 'give-back'; readonly images: 'found' | 'released' }
  | { readonly kind: 'remove-service' }
  /**
   * Creates the canary's copies of the user's objects. With `services: true` only Services are copied, and with `false`
   * only the other kinds. If unset, all are copied.
   */
  | { readonly kind: 'copies'; readonly services?: boolean }
  | { readonly kind: 'remove-copies' }
  | { readonly kind: 'hold-autoscaler' | 'raise-autoscaler' | 'release-autoscaler' };

/**
 * The purpose of a write. The reconciler reads the cluster, and uses the adapters to turn the intent into API requests.
 */
export type WriteIntent =
  | { readonly kind: 'claim' }
  /**
   * Annotates the rollout's objects as owned by this run, but omits the annotation that the rollback patch requires. A
   * run uses this when it takes over a rollout whose automatic rollback must stay disabled.
   */
  | { readonly kind: 'hold' }
  /** Starts the watchdog Job, which returns traffic to stable if the runner dies. */
  | { readonly kind: 'watchdog' }
  | { readonly kind: 'workload'; readonly stage: WorkloadStage }
  | { readonly kind: 'whole-release'; readonly step: WholeReleaseStep }
  | { readonly kind: 'traffic'; readonly desired: Traffic }
  | { readonly kind: 'rollback' }
  | { readonly kind: 'last-resort' }
  /**
   * Removes the annotations that the rollback patch requires, starting with the canary Service's. From then on,
   * automatic rollback is no longer available.
   */
  | { readonly kind: 'commit' }
  | { readonly kind: 'restore-route' }
  | { readonly kind: 'unclaim' };

const waitSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('evidence'), metric: textSchema, why: textSchema }),
  z.object({ kind: z.literal('no-data'), metric: textSchema, since: instantSchema, why: textSchema }),
  z.object({ kind: z.literal('paused'), by: textSchema, since: instantSchema }),
  z.object({ kind: z.literal('approval'), since: instantSchema }),
]);
export type Wait = Infer<typeof waitSchema>;

// --- the rollout ------------------------------------------------------------

/** The `result` output and CloudEvents publish these fields under their names. */
const stepMetricSchema = z.object({
  name: textSchema,
  verdict: verdictSchema.shape.kind,
  /** The canary's failure ratio (0 to 1), or its value of the `query`. */
  canary: z.number().nullable(),
  /** Stable's failure ratio (0 to 1), or its value of the `query`. */
  stable: z.number().nullable(),
  unit: textSchema.nullable(),
  /** Each version's requests in the step, or null for a `query` that is not recognised. */
  requests: buildPerVersionSchema(countSchema).nullable(),
  /** The canary's requests without those that may have been probes. Unset if `requests` includes none. */
  minCanaryUserRequests: countSchema.exactOptional(),
  /** Each version's failed or slow requests in the step, or null for a `query` that does not count failures. */
  failures: buildPerVersionSchema(countSchema).nullable(),
  /** The step's formatted latency. Only a latency metric without a `query` has it. */
  latency: buildPerVersionSchema(textSchema.nullable())
    .extend({
      statistic: z.enum(['p99', 'mean']),
      /** The mean beside a p99, which does not show a slowdown within one bucket. */
      mean: buildPerVersionSchema(textSchema.nullable()).exactOptional(),
      /** The number of the canary's requests that put its p99 far above stable's. Unset if it is not. */
      outliers: countSchema.exactOptional(),
    })
    .exactOptional(),
  /**
   * The evidence score against the canary, or null if the verdict has none. For a verdict of `failed` or `held`, it can
   * be the combined score of all metrics.
   */
  odds: z.number().nullable(),
  explanation: textSchema,
});
export type StepMetric = Infer<typeof stepMetricSchema>;

const stepRecordSchema = z.object({
  weight: basisPointsSchema,
  intervalMs: durationSchema,
  startedAt: instantSchema,
  /** When the step's weight or its trickle was verified, or null until then. */
  verifiedAt: instantSchema.nullable(),
  /** Set if the step begins with a trickle. `endedAt` is when the step's own weight was verified, or null until then. */
  trickle: z.object({ weight: basisPointsSchema, endedAt: instantSchema.nullable() }).exactOptional(),
  endedAt: instantSchema.nullable(),
  /** How long the weight was held, excluding waits. */
  heldMs: elapsedSchema,
  /**
   * How far the step's weight was confirmed, from merely written to confirmed by metrics. It is null if the weight was
   * not verified.
   */
  verification: verificationLevelSchema.nullable(),
  /**
   * The canary's measured share of the traffic, in basis points. It is null if requests were not counted, or were
   * mirrored.
   */
  observedShare: z.number().nullable(),
  verdict: z.enum(['running', 'passed', 'failed', 'aborted', 'skipped']),
  metrics: z.array(stepMetricSchema).max(1000),
});
/** The record of one step for the report. It is updated while the step runs, and closed when the step ends. */
export type StepRecord = Infer<typeof stepRecordSchema>;

const trafficStateSchema = z.object({
  /** The desired traffic split. Changing it is how the state machine shifts traffic. */
  desired: trafficSchema,
  verified: trafficSchema.nullable(),
  /** How far the last verified traffic split was confirmed, such as by the route's status or by metrics. */
  verificationLevel: verificationLevelSchema.nullable(),
  /** When the canary could first receive a user's request, or null if it never could. */
  firstTrafficAt: instantSchema.nullable(),
  /** When the rollback patch, which returns traffic to stable, was first sent. */
  rollbackSentAt: instantSchema.nullable(),
  /**
   * When the patch that returns traffic to stable succeeded. With `route: replicas`, this is later replaced by the time
   * at which the canary's pods were gone.
   */
  rollbackDoneAt: instantSchema.nullable(),
  rollbackRejections: countSchema,
});

const recordedCommandSchema = widenSchemaType<RecordedCommand>(
  z.object({
    name: z.enum(ROLLOUT_COMMANDS),
    rolloutId: textSchema.nullable(),
    sender: textSchema.nullable(),
    id: textSchema.nullable(),
    annotationValue: textSchema,
    at: instantSchema,
    rejection: textSchema.nullable(),
    isAcknowledged: z.boolean(),
  }),
);

const analysisStateSchema = z.object({
  /** The state of each metric's analysis, in the order of the plan's metrics. */
  metrics: z.array(widenSchemaType<MetricState>(metricStateSchema)).max(1000),
  /**
   * The total time by which steps were extended because the canary's metrics looked worse than stable's, without
   * failing. Once it reaches `no-data-timeout`, the sequential test stops holding steps.
   */
  stepExtensionMs: elapsedSchema,
  /** The time up to which the extension of steps by suspicious metrics (`stepExtensionMs`) has been counted. */
  stepExtensionCountedUntil: instantSchema,
  /** The times that the weight was set to 0 to recheck a finding, oldest first. Unset if there were none. */
  rechecks: z.array(recheckSchema).max(100).exactOptional(),
  /** The times that the cluster took the canary's pods away, oldest first. Unset if there were none. */
  disruptions: z.array(disruptionSchema).max(100).exactOptional(),
  /** The service's warm-up and routed share, as this rollout has measured them. Unset until one has been measured. */
  serviceProfile: serviceProfileSchema.exactOptional(),
  /** The warnings that the headline names. Unset if there are none. */
  concerns: z.array(concernSchema).max(10).exactOptional(),
  /** True once the warning about decreasing counters has been added, so that it appears only once. */
  hasWarnedOfCounterDrop: z.literal(true).exactOptional(),
  /**
   * The image digests that the canary analysis began with. Digests of later canary pods are added if they are the same
   * build or cannot be compared. Unset until a canary pod has been seen ready.
   */
  imageDigests: imageDigestsSchema.exactOptional(),
  /** The periods in which no job analysed the metrics, because the job had ended on purpose or its runner was lost. */
  unanalysedPeriods: z.array(z.object({ from: instantSchema, to: instantSchema })).max(1000),
  /**
   * The requests that bypassed the route: they still reached stable while the route sent all traffic to the canary. It
   * is null if they were not counted.
   */
  bypassedRequests: bypassCountSchema.nullable(),
  /** The restarts and failing probes of both versions. Unset until the pods have been read. */
  pods: podsStateSchema.exactOptional(),
  /** The counts and the evidence of `preset: logs`. Unset until the logs have been read. */
  logs: logsStateSchema.exactOptional(),
  /** The errors that only the canary logged, counted at the end of the last step. Unset until then. */
  newLogErrors: newLogErrorsSchema.exactOptional(),
});

const checksStateSchema = z.object({
  /**
   * The latest result of the smoke tests. `why` is the failure message, or null if they passed. Unset if none has run.
   */
  smokeTestResult: z.object({ at: instantSchema, why: textSchema.nullable() }).exactOptional(),
  /** The workflow and Job checks that were requested, oldest first. Unset if there were none. */
  workflows: z.array(requestedCheckSchema).max(1000).exactOptional(),
  /** The analysis of the generated requests. Unset until the first ones have been sent. */
  load: loadStateSchema.exactOptional(),
});

const controlStateSchema = z.object({
  /** The reasons why the rollout is waiting at the moment. */
  waits: z.array(waitSchema).max(1000),
  /**
   * Set while the rollout is paused. The canary keeps its weight, and its metrics are still analysed as long as a job
   * is running. `by` names the cause of the pause, such as `octocat`, `until: 20` or `the cancelled run`, and is
   * untrusted text.
   */
  paused: z.object({ by: textSchema, since: instantSchema }).nullable(),
  /**
   * The latest approval: its `step`, when it was requested (`since`), and who gave it (`by`, null while it is awaited).
   * It is not cleared when the next step starts, so it may belong to an earlier step.
   */
  approval: z.object({ step: countSchema, since: instantSchema, by: textSchema.nullable() }).nullable(),
  /** True after a `promote` command, which skips the remaining steps. */
  skipsSteps: z.boolean(),
  /**
   * The commands that the rollout received, oldest first. At most 200 are saved. The list is an audit trail, and
   * ensures that each command takes effect only once.
   */
  commands: z.array(recordedCommandSchema).max(1000),
  /**
   * True once the rollout has paused at the point that the `until` input names, or `promote` has skipped that point.
   * The rollout then continues past it. A later job that sets a new `until` resets it to false.
   */
  isUntilReached: z.boolean(),
  /**
   * The phase in which a command or a new run reopens a halted or paused rollout, or `rolling-back` while a failed
   * canary is kept. It is null while a job runs the rollout, and if the rollout cannot be reopened.
   */
  phaseOnReopen: openPhaseSchema.nullable(),
  /**
   * With `on-failure: hold`, the period for which the failed canary is kept. While it is unset, a rollback may still
   * keep the canary. It is null if the canary must not be kept, because a later job took over the rollback.
   */
  keptCanary: z.object({ since: instantSchema, until: instantSchema }).nullable().exactOptional(),
  /**
   * True while a job re-checks a paused rollout: it samples the metrics once, then pauses again. `sweep` does that, and
   * so does a run that may not continue past `until`. It is also true while `sweep` reopens a halted rollout only to
   * move traffic to the version with ready pods.
   */
  isSampleOnly: z.boolean(),
  /** The total time that the rollout was paused between jobs. It does not count towards `timeout`. */
  pausedBetweenJobsMs: elapsedSchema,
});

const promotionStateSchema = z.object({
  /** True once the canary has had all traffic. A rollback from then on is reported as one at 100%. */
  hadAllTraffic: flagSchema,
  /**
   * When automatic rollback was given up, by requesting the removal of the annotations that the rollback patch
   * requires. From then on, traffic is never returned automatically to a version without ready endpoints. It is reset
   * to null if the last check before that removal finds that stable cannot be updated.
   */
  committedAt: instantSchema.nullable(),
  /**
   * True while a promotion is being undone after automatic rollback had become unavailable. Traffic returns to stable,
   * which runs the old version. Nothing is analysed, and the rollout ends as rolled back.
   */
  isUndoing: z.boolean(),
  /**
   * Why the rollout halted after automatic rollback had become unavailable. It is set when a later job reopens that
   * halted rollout, and is replaced or removed when the rollout is next reopened.
   */
  haltReason: reasonSchema.exactOptional(),
  /** True once a finding against the updated stable has been rechecked, with the canary serving beside it. */
  hasRecheckedStable: flagSchema,
});

const rolloutRecordSchema = z.object({
  /** The records of the steps that have started. */
  steps: z.array(stepRecordSchema).max(1000),
  /** The canary's verified weights, oldest first, for the report's charts. */
  weightChanges: weightChangesSchema,
  /** Set while API requests fail for their credentials. */
  credentialFailure: credentialFailureSchema.exactOptional(),
  startedAt: instantSchema,
  /** When the rollout ended, halted or was left paused. It is null while a job runs the rollout. */
  finishedAt: instantSchema.nullable(),
  warnings: z.array(textSchema).max(1000),
  /** The pre-flight warnings and notes from the start of the rollout. An entry without `severity` is a warning. */
  findings: z
    .array(
      z.object({
        rule: textSchema,
        where: textSchema,
        message: textSchema,
        severity: z.literal('note').exactOptional(),
      }),
    )
    .max(1000),
  /**
   * The notification state for the next workflow job: which notifications were sent, and where each message is. It is
   * added when the state is saved, so the value in memory is not kept up to date. Unset if no notifications are
   * configured.
   */
  notifierState: z.record(textSchema, textSchema).exactOptional(),
});

const effectsStateSchema = z.object({
  /**
   * The writes, polls, timers and other effects that have been started and have not ended yet. The list is always saved
   * empty.
   */
  pending: widenSchemaType<readonly Effect[]>(z.tuple([])),
  /** The id for the next effect (a write, poll or timer) that the state machine starts. */
  nextId: countSchema,
  /**
   * When the last poll of the cluster finished, whether or not it succeeded. It is set to 0 to force a poll at once.
   */
  polledAt: instantSchema,
  /** When the raised `minReplicas` of stable's autoscaler must be written. Unset if no such write is pending. */
  autoscalerResizeAt: instantSchema.exactOptional(),
  /**
   * True once the route has been restored a second time, because the canary's backend reappeared in it. There is no
   * third attempt.
   */
  wasRouteRestoredTwice: z.literal(true).exactOptional(),
  /**
   * The version number of the rollout's state. It increases with every change that must be saved before the next write
   * that advances the rollout. Rollback writes do not wait for the save.
   */
  revision: countSchema,
  /**
   * The last `revision` that was saved. When a rollout is reopened, it is set lower than `revision` to force a save.
   */
  savedRevision: countSchema,
  /** When the last attempt to save the state ended, whether or not it succeeded. */
  savedAt: instantSchema,
});

export const rolloutSchema = z.object({
  /** What the rollout will do. It is fixed at the start, apart from the pinned autoscaler. */
  plan: widenSchemaType<Plan>(planSchema),
  phase: phaseSchema,
  stage: stageSchema,
  /** The index of the current or most recent step, or -1 before the first step. */
  step: z.number().int().min(-1),
  /** Why the rollout is rolling back, has halted or has ended. It is null while the rollout proceeds normally. */
  reason: reasonSchema.nullable(),
  traffic: trafficStateSchema,
  /** The result of the last successful poll of the cluster, or null if this job has not polled yet. */
  observation: widenSchemaType<Observation>(observationSchema).nullable(),
  /** What the canary analysis has counted and concluded. */
  analysis: analysisStateSchema,
  checks: checksStateSchema,
  /** Why the rollout waits or is paused, and the commands and approvals that it received. */
  control: controlStateSchema,
  /** How far the promotion has come, and whether it is being undone. */
  promotion: promotionStateSchema,
  /** What has happened so far, for the reports. */
  record: rolloutRecordSchema,
  /** The writes, polls and saves that are running or due. */
  effects: effectsStateSchema,
  /**
   * The progress of tasks such as a Helm upgrade or a migration, in a release with the `helm`, `apply` or `followers`
   * input. Unset until a task has run.
   */
  wholeRelease: wholeReleaseProgressSchema.exactOptional(),
});

export interface Rollout extends Infer<typeof rolloutSchema> {
  /** The latest status from Flagger or Argo Rollouts, if one of them runs the release. This field is not saved. */
  readonly controllerState?: ControllerState;
  /**
   * In a release of several Deployments, the rollout of each one that changes. The other fields then repeat the member
   * that decides the status. Only the members are saved.
   */
  readonly members?: readonly Rollout[];
}

export type UnanalysedPeriod = Rollout['analysis']['unanalysedPeriods'][number];

// --- effects ----------------------------------------------------------------

/**
 * An operation that the state machine asks the reconciler to perform, such as a write, a poll or a timer. Each effect
 * is started once. It ends with the event that carries its id, or when the state machine removes it from
 * `effects.pending`.
 */
export type Effect = { readonly id: number; readonly since: Ms } & (
  | {
      readonly kind: 'write';
      readonly intent: WriteIntent;
      readonly lane: 'forward' | 'rollback';
      /**
       * True if the rollout moved to another stage while this write was in flight. The write could then land after the
       * rollback patch and undo it. During a rollback, the patch is therefore sent again once this write gets its
       * response. A rollback patch that is still in flight at that time is also marked as superseded.
       */
      readonly isSuperseded: boolean;
    }
  | {
      readonly kind: 'observe';
      readonly desiredTraffic: Traffic;
      readonly stage: WorkloadStage | null;
      readonly pollDepth: 'light' | 'full' | 'pods';
    }
  | ({ readonly kind: 'query' } & SampleRequest)
  /** Counts the errors that both versions have logged since `from`, for `preset: logs`. */
  | { readonly kind: 'logs'; readonly from: Ms }
  /** Counts the errors that only the canary has logged since its first request. */
  | { readonly kind: 'new-log-errors' }
  | { readonly kind: 'save'; readonly revision: number }
  /** Raises `minReplicas` of stable's autoscaler, independently of the stage's own write. */
  | { readonly kind: 'resize'; readonly replicas: number }
  /** Runs the smoke tests from the `checks` input against the canary. */
  | { readonly kind: 'smoke' }
  /** Sends one second's worth of generated requests. `share` is the canary's share of them, from 0 to 1. */
  | { readonly kind: 'load'; readonly share: number }
  /** Starts, finds, polls or cancels a workflow check or a Job check. */
  | { readonly kind: 'workflow'; readonly file: string; readonly step: number; readonly cancels: boolean }
  /**
   * Removes the annotation through which a user sent a command, once the command has been handled and recorded in the
   * saved state.
   */
  | { readonly kind: 'acknowledge'; readonly command: RolloutCommand }
  | { readonly kind: 'wake'; readonly at: Ms }
);
