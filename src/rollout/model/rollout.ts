import { z } from 'zod';
import type { Json, Ms } from '../../util/units.ts';
import { type ApplicationProgress, type ApplicationStep, applicationProgressSchema } from './application.ts';
import { askedWorkflowSchema, type SmokeOutcome, type WorkflowOutcome } from './checks.ts';
import { type Asked, type Command, ROLLOUT_COMMANDS } from './command.ts';
import type { Followed } from './external.ts';
import { type LoadRound, loadStateSchema } from './load.ts';
import {
  type Doubt,
  type MetricState,
  type MetricVerdict,
  metricStateSchema,
  outsideTally,
  type Stream,
  type Tally,
  verdictSchema,
} from './metric.ts';
import { type ArmStatus, digestsSchema, type Observation, observationSchema, type Progress } from './observation.ts';
import { type ContainerImage, type Plan, planSchema } from './plan.ts';
import { podsStateSchema } from './pods-state.ts';
import { type Reason, type ReasonCode, reasonCode, reasonSchema } from './reason.ts';
import type { Question, Sample } from './sample.ts';
import { basisPoints, count, duration, elapsed, type Infer, instant, perArm, text, widened } from './schema.ts';
import { type Traffic, trafficSchema, verificationLevel } from './traffic.ts';

// The state of a rollout, and the events and effects of its state machine.

/** Named parts of phases. Which ones a phase has, in which order, is data in `phases/`. */
const STAGE_NAMES = [
  // preparing
  'claim',
  'prepare-application',
  'hold-autoscaler',
  'canary-service',
  'companions',
  'scraped-services',
  'pin',
  'preview',
  'canary',
  'smoke',
  'preview-ready',
  'open-preview',
  'watchdog',
  'route-entry',
  'settle',
  'load',
  'workflows',
  // progressing
  'scale',
  'end-cohort',
  'shift',
  'bake',
  // promoting
  'capacity',
  'all-traffic',
  'commit',
  'yield-traffic',
  'yield-route',
  'yield-autoscaler',
  'read-stable',
  'await-stable',
  'update-stable',
  'without-canary',
  'without-stable',
  'stable-ready',
  'revert-stable',
  'return-some',
  'return-all',
  'keep-canary',
  'keep-capacity',
  // rolling back
  'way-back',
  'withdraw',
  'hold-canary',
  // the end of both
  'drain',
  'restore-route',
  'remove-preview',
  'remove-canary',
  'give-back',
  'remove-service',
  'remove-companions',
  'release-autoscaler',
  'finish-application',
  'clean-up-application',
  'unclaim',
] as const;
type StageName = (typeof STAGE_NAMES)[number];

export type { ArmStatus, Doubt, MetricState, MetricVerdict, Observation, Progress, StageName, Stream, Tally };

// --- phases and stages ------------------------------------------------------

const openPhase = z.enum(['preparing', 'progressing', 'promoting', 'rolling-back']);
const phase = z.enum([...openPhase.options, 'promoted', 'rolled-back', 'halted', 'left']);
export type Phase = Infer<typeof phase>;
export type OpenPhase = Infer<typeof openPhase>;
export type TerminalPhase = Exclude<Phase, OpenPhase>;

/** The `retryAt` of a write that was refused for good: a number that JSON keeps. */
export const NEVER: Ms = Number.MAX_SAFE_INTEGER;

const stage = z.object({
  name: z.enum(STAGE_NAMES),
  since: instant,
  /** The write of this stage: not done yet, or done (and when). */
  write: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('none') }),
    z.object({ kind: z.literal('done'), at: instant }),
  ]),
  /** Whether the last poll began after this stage, and after its write was answered: an order of events, not of instants. */
  isSeen: z.boolean().default(false),
  attempts: count,
  /** Why the last attempt failed. */
  trouble: text.nullable(),
  troubleCode: reasonCode.nullable(),
  /** No new attempt before. */
  retryAt: z.union([instant, z.literal(NEVER)]),
  /** Since when the traffic wanted is verified; the clock of a bake starts here. */
  verifiedAt: instant.nullable(),
  /** Time that counted so far (waits excluded), and up to when. */
  heldMs: elapsed,
  countedUntil: instant,
});
export type Stage = Infer<typeof stage>;

/** What a workload adapter does and reports on. */
export type WorkloadStage =
  | { readonly kind: 'canary-service' }
  /** Stable keeps its traffic, whatever is deployed next. */
  | { readonly kind: 'pin' }
  | { readonly kind: 'canary'; readonly replicas: number }
  /** A pod and a Service for those who ask for the new version. */
  | { readonly kind: 'preview' | 'remove-preview' }
  /** What was deployed before is deployed again, in place of the canary. */
  | { readonly kind: 'withdraw' }
  | { readonly kind: 'update-stable' }
  /** Stable gets its old images, or the pod template with this hash, where it has the new version. */
  | { readonly kind: 'revert-stable'; readonly images: readonly ContainerImage[]; readonly template: string }
  | { readonly kind: 'remove-canary' }
  /** The user's own canary Deployment gets its replicas back, and its images as they were `found`, or it keeps those released. */
  | { readonly kind: 'give-back'; readonly images: 'found' | 'released' }
  | { readonly kind: 'remove-service' }
  /** `services`: only the copies of Services, or only the others; absent: all. */
  | { readonly kind: 'companions'; readonly services?: boolean }
  | { readonly kind: 'remove-companions' }
  | { readonly kind: 'hold-autoscaler' | 'raise-autoscaler' | 'release-autoscaler' };

/** What a write is for. The reconciler turns it into requests with the adapters, from a fresh read. */
export type Intent =
  | { readonly kind: 'claim' }
  /** Only the fencing token: a takeover past the point of no return must not re-enable rollback. */
  | { readonly kind: 'hold' }
  /** The dead man's switch in the cluster. */
  | { readonly kind: 'watchdog' }
  | { readonly kind: 'workload'; readonly stage: WorkloadStage }
  | { readonly kind: 'application'; readonly step: ApplicationStep }
  | { readonly kind: 'traffic'; readonly want: Traffic }
  | { readonly kind: 'way-back' }
  | { readonly kind: 'last-resort' }
  /** The way-back marks go, the canary Service's first: the point of no return. */
  | { readonly kind: 'commit' }
  | { readonly kind: 'restore-route' }
  | { readonly kind: 'unclaim' };

const wait = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('evidence'), metric: text, why: text }),
  z.object({ kind: z.literal('no-data'), metric: text, since: instant, why: text }),
  z.object({ kind: z.literal('paused'), by: text, since: instant }),
  z.object({ kind: z.literal('approval'), since: instant }),
]);
export type Wait = Infer<typeof wait>;

// --- the rollout ------------------------------------------------------------

const stepMetric = z.object({
  name: text,
  verdict: verdictSchema.shape.kind,
  /** Failure ratio (0 to 1) or value of each arm. */
  canary: z.number().nullable(),
  stable: z.number().nullable(),
  unit: text.nullable(),
  requests: perArm(count).nullable(),
  failures: perArm(count).nullable(),
  odds: z.number().nullable(),
  explanation: text,
});
export type StepMetric = Infer<typeof stepMetric>;

const stepRecord = z.object({
  weight: basisPoints,
  intervalMs: duration,
  startedAt: instant,
  verifiedAt: instant.nullable(),
  endedAt: instant.nullable(),
  /** Time the weight was held, waits excluded. */
  heldMs: elapsed,
  verification: verificationLevel.nullable(),
  /** In basis points. */
  observedShare: z.number().nullable(),
  verdict: z.enum(['running', 'passed', 'failed', 'aborted', 'skipped']),
  metrics: z.array(stepMetric).max(1000),
});
/** What is known about one step, for the report. Filled while it runs, closed when the next begins. */
export type StepRecord = Infer<typeof stepRecord>;

const trafficState = z.object({
  /** What the route should do now. Changing it is the decision to shift. */
  wanted: trafficSchema,
  /** Confirmed last. */
  verified: trafficSchema.nullable(),
  rung: verificationLevel.nullable(),
  /** When the canary first could get a request; null: never. */
  firstAt: instant.nullable(),
  /** Rolling back: when the request that returns traffic was sent, accepted, and seen to have worked. */
  wayBackSentAt: instant.nullable(),
  wayBackDoneAt: instant.nullable(),
  wayBackRefusals: count,
});

const asked = widened<Asked>(
  z.object({
    name: z.enum(ROLLOUT_COMMANDS),
    rolloutId: text.nullable(),
    by: text.nullable(),
    id: text.nullable(),
    raw: text,
    at: instant,
    refused: text.nullable(),
    acknowledged: z.boolean(),
  }),
);

export const rolloutSchema = z.object({
  schemaVersion: z.literal(1),
  plan: widened<Plan>(planSchema),
  phase,
  stage,
  /** Index of the current step, or of the last; -1 before the first. */
  step: z.number().int().min(-1),
  traffic: trafficState,
  metrics: z.array(widened<MetricState>(metricStateSchema)).max(1000),
  steps: z.array(stepRecord).max(1000),
  waits: z.array(wait).max(1000),
  /** Time that steps were held on suspicion so far, which is bounded, and up to when it is counted. */
  suspectedMs: elapsed,
  suspectedUntil: instant,
  /** Why it rolls back, halted, or ended. null while all is well. */
  reason: reasonSchema.nullable(),
  observation: widened<Observation>(observationSchema).nullable(),
  /** When the last poll was answered, well or not. */
  lookedAt: instant,
  /** When removal of the rollback tokens was requested: from here on nothing returns traffic by itself to an arm without ready endpoints. */
  committedAt: instant.nullable(),
  startedAt: instant,
  finishedAt: instant.nullable(),
  warnings: z.array(text).max(1000),
  /** Set with the warning that counters went down, which is given once. */
  countersFell: z.literal(true).exactOptional(),
  /** Set when the route was restored a second time, which is done once. */
  restoredAgain: z.literal(true).exactOptional(),
  /** The pre-flight warnings that it began with; absent: saved by a version that did not record them. */
  findings: z
    .array(z.object({ rule: text, where: text, message: text, severity: z.literal('note').exactOptional() }))
    .max(1000)
    .exactOptional(),
  /** The weight is stopped where it is, and still analysed while a job runs. `by`: `octocat`, `until: 20`, `the cancelled run`; hostile text. */
  paused: z.object({ by: text, since: instant }).nullable(),
  /** The current step's approval: requested since, given by. */
  approval: z.object({ step: count, since: instant, by: text.nullable() }).nullable(),
  /** `promote` was requested: what is left of the steps is skipped. */
  skipsSteps: z.boolean(),
  /** Every command that was found, oldest first: the audit, and what makes each act once. */
  asked: z.array(asked).max(1000),
  /** `until` was reached once: a resumed rollout goes past it. */
  untilReached: z.boolean(),
  /** Halted or left: the phase that a command or a new run goes on with. */
  reopensAs: openPhase.nullable(),
  /** `on-failure: hold`: when the failed canary was kept; null: it is not to be kept. */
  held: z.object({ since: instant, until: instant }).nullable().exactOptional(),
  /** Why it halted past the point of no return, while the job that reopened it is at work; absent: it did not. */
  haltedBy: reasonSchema.exactOptional(),
  /** The images that the canary analysis began with; absent: no canary pod was seen ready yet. */
  analysed: digestsSchema.exactOptional(),
  /** When the raised minimum of stable's autoscaler is to be written; absent: it is. */
  resizeAt: instant.exactOptional(),
  /** Past the point of no return, back to a stable without the new version: nothing is analysed, and it ends as rolled back. */
  undoes: z.boolean(),
  /** Opened for one poll of the metrics only: it is left again when all is well. */
  checks: z.boolean(),
  /** Times in which nobody analysed the metrics: the job had ended on purpose, or its runner was lost. */
  unwatched: z.array(z.object({ from: instant, to: instant })).max(1000),
  /** What still reached stable while the canary had everything; null: nobody counted. */
  outside: outsideTally.nullable(),
  /** Time in which no job was meant to run: it does not count towards `timeout`. */
  leftMs: elapsed,
  /** What the canary answered last to the user's own checks; `why`: how it failed. Absent: none was sent. */
  smoked: z.object({ at: instant, why: text.nullable() }).exactOptional(),
  /** The user's own workflows that were requested, oldest first; absent: none was. */
  workflows: z.array(askedWorkflowSchema).max(1000).exactOptional(),
  /** Notifier state for the next job: what was sent, and where the message is; absent: there are no receivers. */
  memos: z.record(text, text).exactOptional(),
  /** The analysis of generated requests; absent: none was sent yet. */
  load: loadStateSchema.exactOptional(),
  /** Restarts and failing probes of both arms; absent: no pods were read yet. */
  pods: podsStateSchema.exactOptional(),
  /** The tasks of a whole application; absent: none has run. */
  application: applicationProgressSchema.exactOptional(),
  /** Effects that are open, which are never saved, and the number of the next. */
  open: widened<readonly Effect[]>(z.tuple([])),
  nextEffect: count,
  /** Counts what must be saved before a forward write; and what is saved. */
  revision: count,
  savedRevision: count,
  savedAt: instant,
});

export interface Rollout extends Infer<typeof rolloutSchema> {
  /** Where the plan has an external controller: what that said last. Not saved. */
  readonly followed?: Followed;
}

export type Unwatched = Rollout['unwatched'][number];

// --- events and effects -----------------------------------------------------

/** A part of an application's step. The write is repeated once the progress is saved. */
export interface ApplicationAdvance {
  readonly progress: ApplicationProgress;
  readonly waitingFor: string | null;
  /** Stable's pod template as Helm wrote it. */
  readonly template?: Json;
  /** Why stable cannot be updated. The promotion is undone. */
  readonly undoes?: Reason;
}

export type WriteOutcome =
  | { readonly kind: 'done'; readonly notes: readonly string[]; readonly advanced?: ApplicationAdvance }
  /** `final`: asking again cannot help (the mark is gone, the request is invalid, a right is missing). */
  | { readonly kind: 'refused'; readonly code: ReasonCode; readonly reason: string; readonly final: boolean }
  | { readonly kind: 'failed'; readonly code: ReasonCode; readonly reason: string };

export type Event = { readonly now: Ms } & (
  | { readonly kind: 'started' }
  | { readonly kind: 'observed'; readonly effect: number; readonly observation: Observation }
  | { readonly kind: 'observe-failed'; readonly effect: number; readonly code: ReasonCode; readonly reason: string }
  | { readonly kind: 'written'; readonly effect: number; readonly outcome: WriteOutcome }
  | { readonly kind: 'saved'; readonly effect: number; readonly revision: number }
  | { readonly kind: 'save-failed'; readonly effect: number; readonly reason: string; readonly code?: ReasonCode }
  | { readonly kind: 'sampled'; readonly effect: number; readonly samples: readonly Sample[] }
  | { readonly kind: 'smoked'; readonly effect: number; readonly outcome: SmokeOutcome }
  | { readonly kind: 'loaded'; readonly effect: number; readonly rounds: readonly LoadRound[] }
  | { readonly kind: 'workflow-seen'; readonly effect: number; readonly outcome: WorkflowOutcome }
  | { readonly kind: 'woke'; readonly effect: number }
  | { readonly kind: 'commanded'; readonly command: Command }
  | { readonly kind: 'acknowledged'; readonly effect: number; readonly done: boolean }
  | { readonly kind: 'cancel-requested'; readonly wayBackSent: boolean }
  /** Fewer canary pods are ready than a moment ago. */
  | { readonly kind: 'pods-lost' }
  | { readonly kind: 'lock-lost'; readonly how: string }
);

/** Work that should be under way. An effect is opened once, has a number, and ends with the event that names it. */
export type Effect = { readonly id: number; readonly since: Ms } & (
  | {
      readonly kind: 'write';
      readonly intent: Intent;
      readonly lane: 'forward' | 'way-back';
      /** A rollback started while this was in flight. Its response triggers the rollback again. */
      readonly superseded: boolean;
    }
  | {
      readonly kind: 'observe';
      readonly want: Traffic;
      readonly stage: WorkloadStage | null;
      readonly depth: 'light' | 'full' | 'pods';
    }
  | ({ readonly kind: 'query' } & Question)
  | { readonly kind: 'save'; readonly revision: number }
  /** Raises the minimum of stable's autoscaler, beside whatever the stage writes. */
  | { readonly kind: 'resize'; readonly replicas: number }
  /** Asks the canary what the user's own checks ask. */
  | { readonly kind: 'smoke' }
  /** Sends one round of `load`. `share`: the canary's, from 0 to 1. */
  | { readonly kind: 'load'; readonly share: number }
  /** Starts, finds, polls or cancels the run of a workflow check. */
  | { readonly kind: 'workflow'; readonly file: string; readonly step: number; readonly cancels: boolean }
  /** Takes the annotation of a command away that was acted on and saved. */
  | { readonly kind: 'acknowledge'; readonly command: Command }
  | { readonly kind: 'wake'; readonly at: Ms }
);
