import type { WorkflowFile, WorkflowOutcome, WorkflowRun } from '../model/checks.ts';

/** A request for one run of a GitHub workflow, at one point in a rollout. */
export interface WorkflowRunRequest {
  /** The workflow's file name in `.github/workflows`. */
  readonly file: string;
  readonly gitRef: string;
  /** A unique id for this request. A workflow run whose name contains the id belongs to this request. */
  readonly correlationId: string;
  /**
   * The inputs for the run. Only those that the workflow declares are passed. If its file cannot be read, all are sent,
   * and the dispatch is repeated without those that GitHub rejects.
   */
  readonly inputs: Readonly<Record<string, string>>;
}

export type WorkflowLookupResult =
  /** The workflow exists and would run on `ref`. `file` is null if its definition cannot be read. */
  | { readonly kind: 'there'; readonly ref: string; readonly file: WorkflowFile | null; readonly isDisabled: boolean }
  /**
   * The workflow is not on the default branch, where GitHub requires it for a dispatch. `others` lists the workflows
   * that are.
   */
  | { readonly kind: 'missing'; readonly others: readonly string[] }
  /**
   * GitHub's response did not show whether the workflow exists. `ref` is the Git ref of the current run, or null if a
   * workflow cannot be started on that ref.
   */
  | { readonly kind: 'unknown'; readonly why: string; readonly ref: string | null };

/**
 * Starts and polls the repository's GitHub workflows that test the canary. Failures are returned as values. No method
 * rejects, or takes longer than a few API requests.
 */
export interface Workflows {
  /** Looks up a workflow without starting it. */
  find(file: string): Promise<WorkflowLookupResult>;
  /**
   * Explains why the current GitHub job is not allowed to dispatch workflows. The check starts no workflow. Returns
   * null if the job is allowed to, or if GitHub's response does not show whether it is.
   */
  explainCannotDispatch(file: string): Promise<string | null>;
  /**
   * True if a dispatched workflow run can be found only by the request's id in its `run-name`, as on GitHub Enterprise
   * Server.
   */
  readonly needsRunName: boolean;
  /** Starts a workflow run, unless one already exists for this request. */
  start(request: WorkflowRunRequest): Promise<WorkflowOutcome>;
  /** Polls a workflow run. If `run` is null because GitHub did not return it on dispatch, the run is searched for. */
  poll(request: WorkflowRunRequest, run: WorkflowRun | null): Promise<WorkflowOutcome>;
  cancel(request: WorkflowRunRequest, run: WorkflowRun | null): Promise<WorkflowOutcome>;
}
