// How a task of a whole release ends.

import type { Snippet } from '../../../base/findings/finding.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { Reason, ReasonCode } from '../../../base/model/reason.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import type { Json, Ms, Result } from '../../../base/util/units.ts';
import { formatObjectName } from '../plan/compare.ts';

export type TaskResult =
  /**
   * The task finished. If `failure` is set, the release continues but will end as failed. If `template` is set, it is
   * stable's pod template as Helm wrote it.
   */
  | {
      readonly kind: 'done';
      readonly note?: string;
      readonly snippet?: Snippet;
      readonly failure?: Reason;
      readonly template?: Json;
    }
  /** The task gives up after `remainingMs`, which is unset if it has no limit of its own. */
  | { readonly kind: 'waiting'; readonly why: string; readonly remainingMs?: Ms }
  /** The task failed. `undoes` means that stable still has the old version, so the promotion is undone. */
  | { readonly kind: 'failed'; readonly reason: Reason; readonly undoes?: true }
  | { readonly kind: 'unreachable'; readonly why: string };

export interface Task {
  readonly key: string;
  /**
   * Describes the task in the list of remaining work that is shown after a failure. Unset if it is not worth listing.
   */
  readonly title?: string;
  /** True if the rollout's state must record the start of this task, and be saved, before the task may run. */
  readonly needsCheckpoint?: true;
  /** Runs the task. `elapsedMs` is the time since it was first recorded as started or waiting. */
  readonly run: (elapsedMs: Ms) => Promise<TaskResult>;
}

export const TASK_DONE: TaskResult = { kind: 'done' };

export const createTaskFailure = (code: ReasonCode, text: string): Extract<TaskResult, { kind: 'failed' }> => ({
  kind: 'failed',
  reason: { code, text, metric: null },
});

export const toTaskError = (ref: ObjectRef, error: CallProblem): TaskResult => {
  const text = `${formatObjectName(ref)}: ${error.message}`;
  if (error.kind === 'forbidden') return createTaskFailure('forbidden', text);
  return error.kind === 'invalid' ? createTaskFailure('refused-by-cluster', text) : { kind: 'unreachable', why: text };
};

/** A value that a task has read. If the read failed, `problem` is the result with which the task must end. */
export type TaskInput<Value> = Result<Value, TaskResult>;

/** Makes a task's failure undo the promotion. That is safe as long as stable has not been updated. */
export const undoingOnFailure = (task: Task): Task => ({
  ...task,
  run: async (elapsedMs) => {
    const result = await task.run(elapsedMs);
    if (result.kind !== 'failed') return result;
    const code = result.reason.code === 'release-incomplete' ? 'promote-failed' : result.reason.code;
    return { ...result, reason: { ...result.reason, code }, undoes: true };
  },
});
