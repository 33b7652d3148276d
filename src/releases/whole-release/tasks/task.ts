// Defines the tasks, such as running a migration or `helm upgrade`, that make up a release of a chart or manifests. A
// task reads before it writes, so any run can safely repeat it.
import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Reason, ReasonCode } from '../../../base/model/reason.ts';
import type { RunAttempt } from '../../../base/model/run-order.ts';
import type { PlannedWholeRelease, WholeReleaseProgress } from '../../../base/model/whole-release.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import { type Json, type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';

export interface TaskContext {
  readonly wholeRelease: WholeRelease;
  readonly plan: PlannedWholeRelease;
  readonly stable: ObjectRef;
  readonly rolloutId: string;
  readonly readyMs: Ms;
  /** The rollout's plan, or null for a release without a canary. */
  readonly rollout: Plan | null;
  /** The workflow run that started the release. */
  readonly run: RunAttempt;
  /** The plans of all Deployments that have a canary, including this rollout's. */
  readonly members: readonly Plan[];
  readonly log: (text: string) => void;
}

export type TaskResult =
  /**
   * The task finished. If `failure` is set, the release continues but will end as failed. If `template` is set, it is
   * stable's pod template as Helm wrote it.
   */
  | { readonly kind: 'done'; readonly note?: string; readonly failure?: Reason; readonly template?: Json }
  | { readonly kind: 'waiting'; readonly why: string }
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
  readonly isSavedFirst?: true;
  /** Runs the task. `elapsedMs` is the time since it was first recorded as started or waiting. */
  readonly run: (elapsedMs: Ms) => Promise<TaskResult>;
}

export const TASK_DONE: TaskResult = { kind: 'done' };

export const createTaskFailure = (code: ReasonCode, text: string): Extract<TaskResult, { kind: 'failed' }> => ({
  kind: 'failed',
  reason: { code, text, metric: null },
});

export const buildTaskKey = (verb: string, { kind, namespace, name }: ObjectRef): string =>
  `${verb} ${kind}/${namespace}/${name}`;

export const toTaskError = (ref: ObjectRef, error: CallProblem): TaskResult => {
  const text = `${formatObjectName(ref)}: ${error.message}`;
  if (error.kind === 'forbidden') return createTaskFailure('forbidden', text);
  return error.kind === 'invalid' ? createTaskFailure('refused-by-cluster', text) : { kind: 'unreachable', why: text };
};

/** A value that a task has read. If the read failed, `problem` is the result with which the task must end. */
export type TaskInput<Value> = Result<Value, TaskResult>;

/** Reads an object from the cluster. The value is null if the object does not exist. */
export const readLiveObject = async (context: TaskContext, ref: ObjectRef): Promise<TaskInput<KubeObject | null>> => {
  const result = await context.wholeRelease.cluster.read(ref, createApiTimeout());
  if (result.kind === 'ok') return ok(result.value);
  if (result.kind === 'missing') return ok(null);
  return problem(toTaskError(ref, result));
};

const MAX_CONFLICT_RETRIES = 5;

type WriteDecision = WriteRequest | TaskResult | null;

const isTaskResult = (decision: WriteRequest | TaskResult): decision is TaskResult => 'kind' in decision;

/**
 * Reads an object, sends the request that `buildRequest` derives from it, and logs `logLine`. A conflict is retried
 * with a fresh read. If no write is needed, `buildRequest` returns null, or a task result with which the task ends.
 */
export const writeWithRetry = async (
  context: TaskContext,
  ref: ObjectRef,
  buildRequest: (live: KubeObject | null) => WriteDecision | Promise<WriteDecision>,
  logLine: string | null = null,
): Promise<TaskResult> => {
  for (let conflictCount = 0; ; conflictCount += 1) {
    const live = await readLiveObject(context, ref);
    if (!live.ok) return live.problem;
    const decision = await buildRequest(live.value);
    if (decision === null) return TASK_DONE;
    if (isTaskResult(decision)) return decision;

    // The requests of a Helm release tolerate unknown fields, because planning has already validated the objects as
    // strictly as Helm does.
    const request = context.plan.via === 'helm' ? { ...decision, isLenient: true as const } : decision;
    const result = await context.wholeRelease.cluster.send(request, { dryRun: false, signal: createApiTimeout() });
    if (result.kind === 'ok') {
      if (logLine !== null) context.log(logLine);
      return TASK_DONE;
    }
    if (result.kind === 'missing' && request.verb === 'delete') return TASK_DONE;
    if (result.kind !== 'conflict' || conflictCount >= MAX_CONFLICT_RETRIES) return toTaskError(ref, result);
  }
};

export interface TaskRunResult {
  readonly progress: WholeReleaseProgress;
  /**
   * The result of the last task that ran. If it is `done` and tasks remain, the progress must be saved before they run.
   */
  readonly result: TaskResult;
  readonly remainingTasks: readonly Task[];
}

/** Runs tasks in order until one has to wait or fails, or until the progress has to be saved. */
export const runTasksUntilBlocked = async (
  { wholeRelease: { clock } }: TaskContext,
  tasks: readonly Task[],
  initialProgress: WholeReleaseProgress,
  shouldContinue: () => boolean,
): Promise<TaskRunResult> => {
  let progress = initialProgress;
  const remainingTasks = tasks.filter(({ key }) => !initialProgress.finishedTasks.includes(key));
  const withTaskStarted = (key: string): WholeReleaseProgress => ({
    ...progress,
    startTimes: { [key]: clock.now(), ...progress.startTimes },
  });
  for (let task = remainingTasks[0]; task !== undefined && shouldContinue(); task = remainingTasks[0]) {
    const startedAt = progress.startTimes[task.key];
    if (task.isSavedFirst && startedAt === undefined)
      return { progress: withTaskStarted(task.key), result: TASK_DONE, remainingTasks };
    const result = await task.run(clock.now() - (startedAt ?? clock.now()));
    if (result.kind === 'waiting') return { progress: withTaskStarted(task.key), result, remainingTasks };
    if (result.kind !== 'done') return { progress, result, remainingTasks };
    progress = {
      ...progress,
      finishedTasks: [...progress.finishedTasks, task.key],
      ...(result.failure && { failure: result.failure }),
    };
    remainingTasks.shift();
    if (result !== TASK_DONE) return { progress, result, remainingTasks };
  }
  return { progress, result: TASK_DONE, remainingTasks };
};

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
