// Runs the tasks of a release with the `helm`, `apply` or `migrations` input, such as a migration or the Helm upgrade.
// The rollout's reconcile loop calls this code and saves the progress.

import { toStoredWarning } from '../../../base/findings/finding.ts';
import { hasHashedEnvValues, withEnvValuesRestored } from '../../../base/kube/env-digests.ts';
import { DEPLOYMENT, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodTemplate } from '../../../base/kube/workloads.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { WholeReleaseAdvance, WriteOutcome } from '../../../base/model/rollout-events.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import {
  NO_WHOLE_RELEASE_PROGRESS,
  type WholeReleaseProgress,
  type WholeReleaseStep,
} from '../../../base/model/whole-release.ts';
import type { WholeReleaseDriver } from '../../../base/ports/whole-release.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { type Json, ok } from '../../../base/util/units.ts';
import { buildStartMigrationTaskKey } from '../tasks/migrations.ts';
import { loadNextVersion } from '../tasks/next-version.ts';
import {
  describeMissingFiles,
  findHelmClientForPlannedRelease,
  loadChartOrManifestsMatchingPlan,
  loadReleaseObjects,
} from '../tasks/release-files.ts';
import type { Task, TaskInput } from '../tasks/result.ts';
import { listTasksForReleasePhase } from '../tasks/steps.ts';
import { readLiveObject, runTasksUntilBlocked, type TaskContext, type TaskRunResult } from '../tasks/task.ts';
import type { WholeRelease } from './session.ts';

const MAX_LISTED_TASKS = 20;

/** Appends to a failure message the titles of the tasks that have not completed. */
export const appendUnfinishedTasksToFailureReason = (reason: Reason, remainingTasks: readonly Task[]): Reason => {
  const taskTitles = remainingTasks.flatMap(({ title }) => title ?? []);
  if (taskTitles.length === 0) return reason;
  let text = `${reason.text}. Still due: ${taskTitles.slice(0, MAX_LISTED_TASKS).join(', ')}`;
  if (taskTitles.length > MAX_LISTED_TASKS) text += `, and ${taskTitles.length - MAX_LISTED_TASKS} more`;
  return { ...reason, text };
};

const convertTaskResultToWriteOutcome = (
  step: WholeReleaseStep,
  { progress, result, remainingTasks }: TaskRunResult,
): WriteOutcome => {
  const buildDoneOutcome = (
    progress: WholeReleaseProgress,
    extraFields: Partial<WholeReleaseAdvance> = {},
    note?: string,
  ): WriteOutcome => ({
    kind: 'done',
    notes: note === undefined ? [] : [note],
    advanced: { progress, waitingFor: null, ...extraFields },
  });
  if (result.kind === 'done')
    return buildDoneOutcome(
      progress,
      result.template === undefined ? {} : { template: result.template },
      result.note && toStoredWarning(result.note, result.snippet),
    );
  if (result.kind === 'waiting')
    return buildDoneOutcome(progress, { waitingFor: result.why, remainingMs: result.remainingMs });
  if (result.kind === 'unreachable') return { kind: 'failed', code: 'cluster-unreachable', reason: result.why };
  const { reason } = result;
  // A failed task after the promotion (the `finish` step) is only recorded, and does not stop the rollout. Traffic is
  // already back on stable, so the rollout can still clean up and release its lock.
  if (step === 'finish')
    return buildDoneOutcome({
      ...progress,
      finishedTasks: [...progress.finishedTasks, 'record'],
      failure: appendUnfinishedTasksToFailureReason({ ...reason, code: 'release-incomplete' }, remainingTasks),
    });
  if (step === 'clean-up' || step === 'revert')
    return buildDoneOutcome(
      { ...progress, finishedTasks: [...progress.finishedTasks, remainingTasks[0]?.key ?? ''] },
      {},
      `Could not ${remainingTasks[0]?.title ?? 'clean up'}. ${reason.text}`,
    );
  if (result.undoes) return buildDoneOutcome(progress, { undoReason: reason });
  return { kind: 'refused', code: reason.code, reason: reason.text, final: true };
};

/** Loads the objects whose pod templates have the `env` values for which the saved state has only digests. */
const loadTemplateSources = async (context: TaskContext): Promise<TaskInput<readonly (KubeObject | null)[]>> => {
  if (context.plan.undoneDigest === undefined) return loadReleaseObjects(context);
  const stable = await readLiveObject(context, context.stable);
  const restored = stable.ok ? await loadNextVersion(context, context.stable, stable.value) : stable;
  return restored.ok ? ok([restored.value]) : restored;
};

export const createWholeReleaseDriver = (wholeRelease: WholeRelease): WholeReleaseDriver => {
  const buildTaskContext = (
    { plan: rolloutPlan, phase }: Rollout,
    log: TaskContext['log'],
    memberPlans: readonly Plan[] = [rolloutPlan],
  ): TaskContext | null => {
    const { wholeRelease: plan, namespace, deployment, rolloutId } = rolloutPlan.target;
    if (plan === undefined) return null;
    const stable = createObjectRef(DEPLOYMENT, namespace, deployment);
    const { timings, run } = rolloutPlan;
    return {
      wholeRelease,
      plan,
      stable,
      rolloutId,
      hasPassed: phase === 'passing',
      readyTimeoutMs: timings.readyTimeoutMs,
      rolloutPlan,
      run,
      memberPlans,
      log,
    };
  };
  return {
    advance: async (rollout, step, { shouldContinue, log, members }) => {
      const context = buildTaskContext(rollout, log, members);
      if (context === null) return null;
      const progress = rollout.wholeRelease ?? NO_WHOLE_RELEASE_PROGRESS;
      const tasks = listTasksForReleasePhase(
        context,
        step,
        progress,
        isWithdrawingCanary(rollout) || rollout.promotion.isUndoing,
      );
      if (tasks.every(({ key }) => progress.finishedTasks.includes(key))) return null;
      const taskRun = await runTasksUntilBlocked(context, tasks, progress, shouldContinue);
      const isStuck = taskRun.progress === progress && taskRun.result.kind === 'done';
      if (isStuck) return { kind: 'failed', code: 'cancelled', reason: 'the rollout no longer holds its lock' };
      return convertTaskResultToWriteOutcome(step, taskRun);
    },
    restoreEnv: async (rollout) => {
      const context = buildTaskContext(rollout, () => undefined);
      const savedTemplate = rollout.plan.target.template;
      if (context === null || !hasHashedEnvValues(savedTemplate)) return null;
      const objects = await loadTemplateSources(context);
      if (!objects.ok) return null;
      const template = withEnvValuesRestored(
        asRecord(savedTemplate),
        objects.value.map(getWorkloadPodTemplate),
      ) as Json;
      if (toCanonicalJson(template) === toCanonicalJson(savedTemplate)) return null;
      const advanced = { progress: rollout.wholeRelease ?? NO_WHOLE_RELEASE_PROGRESS, waitingFor: null, template };
      return { kind: 'done', notes: [], advanced };
    },
    explainCannotPromote: async (rollout) => {
      const context = buildTaskContext(rollout, () => undefined);
      if (context === null || context.plan.undoneDigest !== undefined) return null;
      const { via, helm, migrations } = context.plan;
      if (
        via === 'followers' &&
        migrations.every((migration) =>
          rollout.wholeRelease?.finishedTasks.includes(buildStartMigrationTaskKey(migration)),
        )
      )
        return null;
      const hasFiles =
        helm?.rollbackTo === undefined
          ? (await loadChartOrManifestsMatchingPlan(context)) !== null
          : findHelmClientForPlannedRelease(context) !== null;
      return hasFiles
        ? null
        : `${describeMissingFiles(context)}. Set it as that release did, and check out the same commit`;
    },
  };
};
