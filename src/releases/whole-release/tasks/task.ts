// Defines the tasks, such as running a migration or `helm upgrade`, that make up a release of a chart or manifests. A
// task reads before it writes, so any run can safely repeat it.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject, WriteRequest } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { RunAttempt } from '../../../base/model/run-order.ts';
import type { PlannedWholeRelease, WholeReleaseProgress } from '../../../base/model/whole-release.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import type { WholeRelease } from '../run/session.ts';
import { TASK_DONE, type Task, type TaskInput, type TaskResult, toTaskError } from './result.ts';

export interface TaskContext {
  readonly wholeRelease: WholeRelease;
  readonly plan: PlannedWholeRelease;
  readonly stable: ObjectRef;
  readonly rolloutId: string;
  /** True while the early writes are undone after a canary that has passed, with `until: verdict`. */
  readonly hasPassed?: boolean;
  readonly readyTimeoutMs: Ms;
  /** True if stable's pods change although no canary runs. */
  readonly skipsCanary?: boolean;
  /** The paused Deployments that a fast rollback or a hotfix resumes, once they have its version. */
  readonly pausedStables?: readonly ObjectRef[];
  /** The named Deployments that may be in the middle of an earlier update. Their old pods may be the only ones that serve. */
  readonly updatingStables?: readonly ObjectRef[];
  /** The rollout's plan, or null for a release without a canary. */
  readonly rolloutPlan: Plan | null;
  /** The workflow run that started the release. */
  readonly run: RunAttempt;
  /** The plans of all Deployments that have a canary, including this rollout's. */
  readonly memberPlans: readonly Plan[];
  readonly log: (text: string) => void;
}

export const buildTaskKey = (verb: string, { kind, namespace, name }: ObjectRef): string =>
  `${verb} ${kind}/${namespace}/${name}`;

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
    const request = context.plan.via === 'helm' ? { ...decision, dropsUnknownFields: true as const } : decision;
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
    if (task.needsCheckpoint && startedAt === undefined)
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
