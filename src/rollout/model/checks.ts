import { z } from 'zod';
import type { Json, Ms } from '../../util/units.ts';
import type { ReasonCode } from './reason.ts';
import { count, duration, type Infer, instant, text } from './schema.ts';

export const plannedCheckSchema = z.object({
  /** With its query. */
  path: text,
  /** A number, or the name of a container port. */
  port: text,
  scheme: z.enum(['http', 'https']),
  /** null: any from 200 to 399. */
  status: count.nullable(),
  /** A piece of text that the answer must have. */
  body: text.nullable(),
  withinMs: duration,
});

/** A GET that the rollout itself sends to a pod of the canary: what it answers decides before any user's request does. */
export interface SmokeCheck extends Omit<Infer<typeof plannedCheckSchema>, 'port' | 'scheme'> {
  /** null: that of the Service. */
  readonly port: string | null;
  readonly scheme: 'http' | 'https' | null;
}

/** What the canary answered to the paths that it was asked. */
export type SmokeOutcome =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly why: string }
  /** Nobody could ask: it says nothing about the canary. */
  | { readonly kind: 'unasked'; readonly code: ReasonCode; readonly why: string };

/** A workflow's name in `.github/workflows`, which goes into URLs. A Job's path in the workspace always has a slash, and is only compared and shown. */
const workflowFile = z.string().regex(/^[^/\\\p{C}]{1,200}\.ya?ml$|^(?=.*\/)\P{C}{1,202}$/u);

export const plannedWorkflowSchema = z.object({
  file: workflowFile,
  /** From when it is requested to its end, whatever it waits for. */
  withinMs: duration,
  /** `start`: before the first user only; `weights`: again at each weight. */
  at: z.enum(['start', 'weights']),
  /** The branch or tag that it runs on; of a Job ''. */
  ref: text,
});
export type PlannedWorkflow = Infer<typeof plannedWorkflowSchema>;

/** A workflow of the repository that tests the canary: how its run ends decides. */
export type WorkflowCheck = Omit<PlannedWorkflow, 'ref'>;

/** A Job of Kubernetes that tests the canary. It is planned, waited for and given up as a workflow is. */
export interface JobCheck extends WorkflowCheck {
  /** With placeholders. Never saved: who can write the state could else have any pod run as any account. */
  readonly manifest: Json;
}

export const isJob = ({ file }: Pick<WorkflowCheck, 'file'>): boolean => file.includes('/');

export const testKind = (test: Pick<WorkflowCheck, 'file'>): string => (isJob(test) ? 'Job' : 'workflow');

/** What a workflow is handed. */
export const INPUT_NAMES = ['check-id', 'rollout', 'namespace', 'deployment', 'service', 'weight', 'preview'] as const;
export const JOB_PLACEHOLDERS = [...INPUT_NAMES, 'image'] as const;
export type JobPlaceholder = (typeof JOB_PLACEHOLDERS)[number];

const workflowRun = z.object({ id: z.number().int().positive(), url: text });
/** `url`: the address of its page. */
export type WorkflowRun = Infer<typeof workflowRun>;

export const askedWorkflowSchema = z.object({
  file: workflowFile,
  /** Index of the step that it tests; -1: it has to pass before the first user. */
  step: z.number().int().min(-1),
  askedAt: instant,
  endedAt: instant.nullable(),
  /**
   * `asked`: nothing is known to run. `started`: GitHub has taken the request. `unheard`: and does not say how it is now.
   * `unasked`: nobody could start it, which says nothing about the canary. `dropped`: it is not wanted any more, and was
   * cancelled.
   */
  state: z.enum(['asked', 'started', 'unheard', 'passed', 'failed', 'unasked', 'dropped']),
  /** null: none yet, or it is not found yet. */
  run: workflowRun.nullable(),
  /** What it waits for, how it ended, or why nobody could start it; null: there is nothing to say. */
  why: text.nullable(),
  /** GitHub is not polled again before. */
  nextAt: instant,
  /** Time in which GitHub's rate limit kept the check from being started or polled. It does not count towards `within`. */
  rateLimitedMs: z.number().min(0).exactOptional(),
});
/** A planned workflow that was requested once, and what came of it. */
export type AskedWorkflow = Infer<typeof askedWorkflowSchema>;

/** `asked`: no pod of it runs yet. */
export interface JobOutcome {
  readonly kind: 'job';
  readonly state: 'asked' | 'started' | 'passed' | 'failed' | 'unasked';
  readonly why: string | null;
}

export type WorkflowOutcome =
  | JobOutcome
  /** `run` null: GitHub has taken the request, and does not show the run yet. `waitsFor` null: it runs. */
  | { readonly kind: 'running'; readonly run: WorkflowRun | null; readonly waitsFor: string | null }
  /** `conclusion`: GitHub's word; only `success` passes. */
  | { readonly kind: 'over'; readonly run: WorkflowRun; readonly conclusion: string }
  /** `final`: asking again cannot help. `retryAt`: GitHub's rate limit allows no request before this time. */
  | { readonly kind: 'unasked'; readonly why: string; readonly final: boolean; readonly retryAt?: Ms }
  | { readonly kind: 'cancelled' };

/** What the file of a workflow says, as far as starting it goes. */
export interface WorkflowFile {
  /** Of `workflow_dispatch`; null: it has no such trigger. `isNeeded`: the input is required and has no default. */
  readonly inputs: readonly { readonly name: string; readonly isNeeded: boolean }[] | null;
  /** '': what GitHub makes up. */
  readonly runName: string;
}
