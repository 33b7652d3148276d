import type { Json, Ms } from '../../util/units.ts';
import type { ReasonCode } from './reason.ts';

/** A GET that the rollout itself sends to a pod of the canary: what it answers decides before any user's request does. */
export interface SmokeCheck {
  /** With its query. */
  readonly path: string;
  /** A number, or the name of a container port; null: that of the Service. */
  readonly port: string | null;
  readonly scheme: 'http' | 'https' | null;
  /** null: any from 200 to 399. */
  readonly status: number | null;
  /** A piece of text that the answer must have. */
  readonly body: string | null;
  readonly withinMs: Ms;
}

/** What the canary answered to the paths that it was asked. */
export type SmokeOutcome =
  | { readonly kind: 'passed' }
  | { readonly kind: 'failed'; readonly why: string }
  /** Nobody could ask: it says nothing about the canary. */
  | { readonly kind: 'unasked'; readonly code: ReasonCode; readonly why: string };

/** A workflow of the repository that tests the canary: how its run ends decides. */
export interface WorkflowCheck {
  /** Its name in `.github/workflows`; of a Job its path in the workspace, which always has a slash. */
  readonly file: string;
  /** From when it is asked for to its end, whatever it waits for. */
  readonly withinMs: Ms;
  /** `start`: before the first user only; `weights`: again at each weight. */
  readonly at: 'start' | 'weights';
}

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

export interface PlannedWorkflow extends WorkflowCheck {
  /** The branch or tag that it runs on; of a Job ''. */
  readonly ref: string;
}

export interface WorkflowRun {
  readonly id: number;
  /** The address of its page. */
  readonly url: string;
}

/** A planned workflow that was asked for once, and what came of it. */
export interface AskedWorkflow {
  readonly file: string;
  /** Index of the step that it tests; -1: it has to pass before the first user. */
  readonly step: number;
  readonly askedAt: Ms;
  readonly endedAt: Ms | null;
  /**
   * `asked`: nothing is known to run. `started`: GitHub has taken the request. `unheard`: and does not say how it is now.
   * `unasked`: nobody could start it, which says nothing about the canary. `dropped`: it is not wanted any more, and was
   * cancelled.
   */
  readonly state: 'asked' | 'started' | 'unheard' | 'passed' | 'failed' | 'unasked' | 'dropped';
  /** null: none yet, or it is not found yet. */
  readonly run: WorkflowRun | null;
  /** What it waits for, how it ended, or why nobody could ask; null: there is nothing to say. */
  readonly why: string | null;
  /** GitHub is not asked again before. */
  readonly nextAt: Ms;
  /** Time in which GitHub's rate limit kept the check from being started or polled. It does not count towards `within`. */
  readonly rateLimitedMs?: Ms;
}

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
  /** Of `workflow_dispatch`; null: it has no such trigger. `isNeeded`: nothing stands in for a missing value. */
  readonly inputs: readonly { readonly name: string; readonly isNeeded: boolean }[] | null;
  /** '': what GitHub makes up. */
  readonly runName: string;
}
