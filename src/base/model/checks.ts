import { z } from 'zod';
import type { Json, Ms } from '../util/units.ts';
import type { ReasonCode } from './reason.ts';
import { countSchema, durationSchema, type Infer, instantSchema, textSchema } from './schema.ts';

export const plannedCheckSchema = z.object({
  /** The URL path, including the query string. */
  path: textSchema,
  /** A port number, or the name of a container port. */
  port: textSchema,
  scheme: z.enum(['http', 'https']),
  /** The expected HTTP status. If null, any status from 200 to 399 passes. */
  expectedStatus: countSchema.nullable(),
  /** Text that the response body must contain. */
  expectedBodyText: textSchema.nullable(),
  /** The time limit for the response to one attempt of the smoke test. */
  timeoutMs: durationSchema,
});

/**
 * A smoke test: a GET request that the rollout sends to a canary pod. It runs before the canary gets user traffic, and
 * again at each step. With `route: replicas`, it first runs at the first step.
 */
export interface SmokeCheck extends Omit<Infer<typeof plannedCheckSchema>, 'port' | 'scheme'> {
  /**
   * The pod port to call. If null, the Service's target port is used, or the first container port if there is no
   * Service.
   */
  readonly port: string | null;
  readonly scheme: 'http' | 'https' | null;
}

/** The result of running the smoke tests against the canary, or against stable during pre-flight. */
export type SmokeOutcome =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly why: string }
  /** The smoke test could not be sent, so this outcome is no evidence for or against the canary. */
  | { readonly kind: 'unasked'; readonly code: ReasonCode; readonly why: string };

/**
 * Accepts a workflow's file name in `.github/workflows`, or the workspace path of a Job manifest.
 *
 * A workflow's name may not contain a slash or backslash, because it is used in URLs. A Job's path must contain a
 * slash. It is checked more loosely, because it is only compared and displayed.
 */
const workflowFileSchema = z.string().regex(/^[^/\\\p{C}]{1,200}\.ya?ml$|^(?=.*\/)\P{C}{1,202}$/u);

export const plannedWorkflowSchema = z.object({
  /** The workflow's file name, or the workspace path of a Job manifest. */
  file: workflowFileSchema,
  /**
   * The time limit from requesting the check until it ends. Time in a queue counts. Time lost to GitHub's rate limit or
   * to a takeover does not.
   */
  timeoutMs: durationSchema,
  /**
   * When the workflow or Job check runs. With `start`, it runs once before the canary gets user traffic. With
   * `weights`, it also runs at each weight. With `route: replicas`, the first run is at the first step.
   */
  trigger: z.enum(['start', 'weights']),
  /** The branch or tag that the workflow runs on. It is '' for a Job. */
  ref: textSchema,
});
export type PlannedWorkflow = Infer<typeof plannedWorkflowSchema>;

/** A GitHub Actions workflow of the repository that tests the canary. The conclusion of its run decides the check. */
export type WorkflowCheck = Omit<PlannedWorkflow, 'ref'>;

/** A Kubernetes Job that tests the canary. It is planned, awaited and cancelled in the same way as a workflow check. */
export interface JobCheck extends WorkflowCheck {
  /**
   * The Job manifest, with placeholders. It is never saved in the rollout state. Otherwise anyone who can edit the
   * state ConfigMap could run any pod as any ServiceAccount.
   */
  readonly manifest: Json;
}

export const isJobCheck = ({ file }: Pick<WorkflowCheck, 'file'>): boolean => file.includes('/');

export const describeCheckKind = (check: Pick<WorkflowCheck, 'file'>): string =>
  isJobCheck(check) ? 'Job' : 'workflow';

/** The names of the inputs that a workflow check can receive. A workflow gets only the inputs that it declares. */
export const WORKFLOW_INPUT_NAMES = [
  'check-id',
  'rollout',
  'namespace',
  'deployment',
  'service',
  'weight',
  'preview',
] as const;
export const JOB_PLACEHOLDERS = [...WORKFLOW_INPUT_NAMES, 'image'] as const;
export type JobPlaceholder = (typeof JOB_PLACEHOLDERS)[number];

const workflowRunSchema = z.object({ id: z.number().int().positive(), url: textSchema });
/** A run of a GitHub Actions workflow. `url` is the address of the run's web page. */
export type WorkflowRun = Infer<typeof workflowRunSchema>;

export const requestedCheckSchema = z.object({
  file: workflowFileSchema,
  /** The index of the step that the check tests, or -1 for a check that must pass before the canary gets users. */
  step: z.number().int().min(-1),
  /**
   * When the workflow or Job check was requested. After a takeover by another workflow job, this time moves forward by
   * the gap in polling. The gap then does not count towards the check's time limit.
   */
  requestedAt: instantSchema,
  /**
   * How often the cluster had taken the canary's pods away before this request. It tells a check that is run again from
   * the one that failed meanwhile. Unset for 0.
   */
  earlierDisruptions: z.number().int().positive().exactOptional(),
  /** When the check reached its final state, or null until then. */
  endedAt: instantSchema.nullable(),
  /**
   * The state of a workflow or Job check:
   * - `asked`: requested, but not known to be running.
   * - `started`: GitHub has accepted the request, or the Job is running.
   * - `unheard`: started, but its current status could not be read.
   * - `unasked`: it could not be run, which is no evidence about the canary.
   * - `dropped`: its result is not needed any more, so it was cancelled.
   */
  state: z.enum(['asked', 'started', 'unheard', 'passed', 'failed', 'unasked', 'dropped']),
  /** The workflow run. It is null until the run exists and has been found, and always null for a Job check. */
  run: workflowRunSchema.nullable(),
  /**
   * The reason why a workflow or Job check is waiting, has ended or could not start. It is null if there is nothing to
   * report.
   */
  why: textSchema.nullable(),
  /** The earliest time at which the check is polled again. */
  nextPollAt: instantSchema,
  /**
   * The time for which GitHub's rate limit kept the check from being started or polled, plus a grace period for each
   * delay. It does not count towards the check's `within` limit.
   */
  rateLimitedMs: z.number().min(0).exactOptional(),
});
/** One requested execution of a workflow or Job check, with its result so far. */
export type RequestedCheck = Infer<typeof requestedCheckSchema>;

/** The result of polling a Job check. The state `asked` means that none of the Job's pods is running yet. */
export interface JobOutcome {
  readonly kind: 'job';
  readonly state: 'asked' | 'started' | 'passed' | 'failed' | 'unasked';
  readonly why: string | null;
}

export type WorkflowOutcome =
  | JobOutcome
  /**
   * GitHub has accepted the workflow dispatch. `run` is null until GitHub lists the run. `waitsFor` is null unless the
   * run is waiting for something.
   */
  | { readonly kind: 'running'; readonly run: WorkflowRun | null; readonly waitsFor: string | null }
  /** The workflow run has ended. `conclusion` is GitHub's value, and only `success` passes the check. */
  | { readonly kind: 'over'; readonly run: WorkflowRun; readonly conclusion: string }
  /**
   * The check could not be started or polled. `final` is true if a retry cannot help. `retryAt` is when GitHub's rate
   * limit allows the next request.
   */
  | { readonly kind: 'unasked'; readonly why: string; readonly final: boolean; readonly retryAt?: Ms }
  | { readonly kind: 'cancelled' };

/** The parts of a workflow file that matter for dispatching the workflow. */
export interface WorkflowFile {
  /**
   * The `workflow_dispatch` inputs, or null if the workflow lacks that trigger. `isNeeded` is true for a required input
   * without a default.
   */
  readonly inputs: readonly { readonly name: string; readonly isNeeded: boolean }[] | null;
  /** The workflow's `run-name`, or '' if GitHub generates the name. */
  readonly runName: string;
}

/** The fields that tell the executions of one check apart. */
export type CheckExecution = Pick<RequestedCheck, 'step' | 'earlierDisruptions'>;

/** The id depends only on the saved state, so a job that takes over computes the same one. */
export const formatCheckExecutionId = ({ step, earlierDisruptions }: CheckExecution): string =>
  earlierDisruptions === undefined ? `${step + 1}` : `${step + 1}-${earlierDisruptions}`;
