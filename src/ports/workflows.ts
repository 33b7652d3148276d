import type { WorkflowFile, WorkflowOutcome, WorkflowRun } from '../rollout/model/checks.ts';

/** One run that is asked for: of this workflow, at this moment of this rollout. */
export interface WorkflowQuestion {
  /** Its name in `.github/workflows`. */
  readonly file: string;
  /** The branch or tag that it runs on. */
  readonly ref: string;
  /** No other question has it: a run that shows it in its name is the answer to this one. */
  readonly id: string;
  /** What is handed over, as far as the workflow has such inputs. */
  readonly inputs: Readonly<Record<string, string>>;
}

export type WorkflowFound =
  /** `ref`: where it would run. `file` null: it cannot be read. */
  | { readonly kind: 'there'; readonly ref: string; readonly file: WorkflowFile | null; readonly isDisabled: boolean }
  /** Not on the default branch, where GitHub looks for what can be started. `others`: those that are there. */
  | { readonly kind: 'missing'; readonly others: readonly string[] }
  /** GitHub did not say. `ref`: of this run; null: it has none that a workflow can be started on. */
  | { readonly kind: 'unknown'; readonly why: string; readonly ref: string | null };

/**
 * Workflows of the repository that test the canary. What goes wrong is an answer: nothing here rejects, or takes longer than
 * a few requests may.
 */
export interface Workflows {
  /** Starts nothing. */
  find(file: string): Promise<WorkflowFound>;
  /** Why this job may start no workflow; null: it may, or GitHub did not say. Starts nothing. */
  lack(file: string): Promise<string | null>;
  /** Whether a run has to show its question in its name (`run-name`) to be found. */
  readonly needsRunName: boolean;
  /** Starts a run, unless one is there already. */
  start(question: WorkflowQuestion): Promise<WorkflowOutcome>;
  /** `run` null: GitHub did not name it, and it is looked for. */
  look(question: WorkflowQuestion, run: WorkflowRun | null): Promise<WorkflowOutcome>;
  cancel(question: WorkflowQuestion, run: WorkflowRun | null): Promise<WorkflowOutcome>;
}
