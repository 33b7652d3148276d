// Lists, in order, the tasks for each phase (prepare, promote, revert, finish and clean-up) of a release with the
// `helm`, `apply`, `followers` or `migrations` input.

import { isSameConfig } from '../../../base/kube/config-names.ts';
import { toRefKey } from '../../../base/kube/identity.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { isJobOrPod, isRollingWorkloadKind } from '../../../base/kube/workloads.ts';
import type { PortChange } from '../../../base/model/service-ports.ts';
import {
  type ConfigCopy,
  isHelmPlannedLast,
  type ObjectChange,
  type PlannedMigration,
  type ScaleUp,
  type WholeReleaseProgress,
  type WholeReleaseStep,
} from '../../../base/model/whole-release.ts';
import { buildDeleteUnusedRecordsTask, listSaveReplacedObjectsTasks } from '../rollback/save.ts';
import {
  listChangeWrites,
  listHookWrites,
  listPromotionWrites,
  listTestedHookWrites,
  toScaleUpWrite,
} from '../rollback/upcoming-writes.ts';
import { buildRetargetServiceTask, buildSetChartStrategyTask } from './before-stable.ts';
import { buildConfigBackupRef, buildRevertChartConfigTask, listPromoteChartConfigTasks } from './chart-config.ts';
import {
  buildConfigMapOrSecretRef,
  buildCreateConfigCopyTask,
  buildDeleteTemporaryConfigTask,
  buildPromoteConfigCopyTask,
  buildRevertConfigTask,
} from './config-copies.ts';
import { buildCreateBeforeCanaryTask, buildRemoveCreatedByAnnotationTask } from './early-objects.ts';
import { buildKeepExtensionTask, listExtensionTasks } from './extensions.ts';
import { listDeleteFailedUpgradeObjectTasks } from './failed-upgrades.ts';
import { buildHandOverTask } from './hand-over.ts';
import { buildAdoptTemplateTask, buildHelmRevertTask, listHelmUpgradeTasks } from './helm.ts';
import { buildDeleteNewHookTask, buildFinishHookTask, listObjectHooks } from './hooks.ts';
import { buildRemoveKeepPolicyTask } from './keep.ts';
import {
  buildAwaitEarlierHooksTask,
  buildMigrationCleanupTask,
  buildStartMigrationTaskKey,
  listMigrationTasks,
} from './migrations.ts';
import { buildApplyChangeTask } from './objects.ts';
import { listLeaveToOtherToolTasks } from './other-tool.ts';
import { listResumeTasks } from './pod-template.ts';
import { buildAwaitReadyTask } from './readiness.ts';
import { listUndoEarlyWritesTasks } from './rejection.ts';
import {
  buildGeneratedValuesSecretRef,
  buildSaveGeneratedValuesTask,
  shouldSaveGeneratedValues,
} from './release-files.ts';
import { buildWriteReleaseRecordTask } from './release-record.ts';
import { createTaskFailure, type Task, undoingOnFailure } from './result.ts';
import { buildRevertScaleUpTask, buildScaleUpTask, listScaleUpsOfStable } from './scale-up.ts';
import { buildTaskKey, type TaskContext } from './task.ts';
import { listVerifyTrafficTasks } from './verify-traffic.ts';

const listChangesInPhases = (
  { plan }: TaskContext,
  ...when: readonly ObjectChange['when'][]
): readonly ObjectChange[] => plan.changes.filter((change) => when.includes(change.when));

const listCanaryConfigCopies = (context: TaskContext): readonly ConfigCopy[] =>
  context.plan.configCopies.filter((copy) =>
    listChangesInPhases(context, 'canary').some(({ ref }) => isSameConfig(copy, ref)),
  );

const listMigrationPhaseTasks = (context: TaskContext, when: PlannedMigration['when']): readonly Task[] => {
  const migrations = context.plan.migrations.filter((migration) => migration.when === when);
  const hooks = migrations.filter(({ isHook }) => isHook);
  return [
    ...migrations.flatMap((migration) => listMigrationTasks(context, migration)),
    ...hooks.map((hook) => buildMigrationCleanupTask(context, hook, 'hooks')),
  ];
};

const withoutDuplicateRefs = (refs: readonly ObjectRef[]): readonly ObjectRef[] => [
  ...new Map(refs.map((ref) => [buildTaskKey('', ref), ref])).values(),
];

const listWorkloadsToAwait = (changes: readonly ObjectChange[]): readonly ObjectRef[] => {
  const refs = changes
    .filter(({ ref, action }) => isRollingWorkloadKind(ref) && action !== 'delete')
    .map(({ ref }) => ref);
  return withoutDuplicateRefs(refs);
};

const listStableRefs = ({ stable, memberPlans }: TaskContext): readonly ObjectRef[] =>
  memberPlans.map(({ target }) => ({ ...stable, name: target.deployment }));

/** Lists the port changes that the action makes itself. Helm makes them if it writes stable. */
const listOwnPortChanges = ({ plan, memberPlans }: TaskContext): readonly PortChange[] =>
  plan.helm === undefined || isHelmPlannedLast(plan)
    ? memberPlans.flatMap(({ target }) => target.wholeRelease?.portChanges ?? [])
    : [];

/** Lists the sizes that the action raises itself, for each Deployment. Helm raises them if it writes stable. */
const listOwnScaleUps = ({ plan, memberPlans }: TaskContext): readonly (readonly ScaleUp[])[] =>
  plan.helm === undefined || isHelmPlannedLast(plan) ? memberPlans.map(listScaleUpsOfStable) : [];

/** Lists the chart's config that the action promotes itself. */
const listOwnChartConfig = (context: TaskContext): readonly ConfigCopy[] =>
  listCanaryConfigCopies(context).filter(({ isHook }) => isHook || isHelmPlannedLast(context.plan));

const listAwaitHelmHooksTasks = (context: TaskContext): readonly Task[] => {
  const { helm, migrations } = context.plan;
  if (helm === undefined || helm.rollbackTo !== undefined || migrations.some(({ isHook }) => isHook)) return [];
  return [buildAwaitEarlierHooksTask(context, helm.timeoutMs ?? context.readyTimeoutMs)];
};

const listTasksBeforeCanary = (context: TaskContext): readonly Task[] => {
  // A migration may need a new backend, while a new service of the application may need the new schema.
  const { earlyChanges = [], newServices = [] } = Object.groupBy(listChangesInPhases(context, 'before'), ({ ref }) =>
    ref.kind === 'Deployment' && context.plan.group?.includes(ref.name) ? 'newServices' : 'earlyChanges',
  );
  const tasks: Task[] = [];
  if (shouldSaveGeneratedValues(context)) tasks.push(buildSaveGeneratedValuesTask(context));
  for (const change of earlyChanges) tasks.push(buildCreateBeforeCanaryTask(context, change));
  tasks.push(...listExtensionTasks(context));
  for (const copy of context.plan.configCopies) tasks.push(buildCreateConfigCopyTask(context, copy));
  for (const ref of listWorkloadsToAwait(earlyChanges))
    tasks.push(buildAwaitReadyTask(context, ref, 'canary-not-ready'));
  tasks.push(...listSaveReplacedObjectsTasks(context, 'prepare', listHookWrites(context)));
  tasks.push(...listAwaitHelmHooksTasks(context), ...listMigrationPhaseTasks(context, 'before'));
  for (const change of newServices) tasks.push(buildCreateBeforeCanaryTask(context, change));
  for (const { ref } of newServices) tasks.push(buildAwaitReadyTask(context, ref, 'canary-not-ready'));
  return tasks;
};

const listHelmTasks = (context: TaskContext): readonly Task[] => {
  const { helm } = context.plan;
  if (helm === undefined) return [];
  // Helm's history tells what a rollback creates and deletes, and a restart is no change of the user's.
  const changes = context.plan.changes.filter(
    ({ action, when }) => when !== 'before' && action !== 'create' && action !== 'restart',
  );
  // Without a canary there is no saved state, so only this record stops the next run from reversing Helm's rollback.
  const announcesRollback = context.rolloutPlan === null && helm.rollbackTo !== undefined;
  return [
    ...listSaveReplacedObjectsTasks(context, 'upgrade', listChangeWrites(context, changes)),
    ...(announcesRollback ? [buildWriteReleaseRecordTask(context, 'announce-rollback')] : []),
    buildHandOverTask(context, 'promote'),
    ...listHelmUpgradeTasks(context, helm),
  ];
};

const listPromoteConfigTasks = (context: TaskContext): readonly Task[] => {
  if (context.plan.helm !== undefined)
    return listOwnChartConfig(context).flatMap((copy) => listPromoteChartConfigTasks(context, copy));
  return listCanaryConfigCopies(context).map((copy) => buildPromoteConfigCopyTask(context, copy));
};

const listPromoteTasks = (context: TaskContext, { startTimes }: WholeReleaseProgress): readonly Task[] => {
  const runsHelmLast = isHelmPlannedLast(context.plan);
  // Once Helm has begun, it alone writes the chart's objects.
  if ('helm' in startTimes) return listHelmTasks(context);
  const writesStable = context.plan.helm === undefined || runsHelmLast;
  const copies = listCanaryConfigCopies(context);
  const writes = [...listTestedHookWrites(context, copies)];
  if (writesStable) writes.push(...listPromotionWrites(context, copies, listOwnPortChanges(context)));
  // Beside an autoscaler, stable's own count is not recorded. A rollback would restore it whatever the load is by then.
  for (const [scaleUp] of listOwnScaleUps(context)) if (scaleUp !== undefined) writes.push(toScaleUpWrite(scaleUp));
  const tasks = [
    ...listSaveReplacedObjectsTasks(context, 'promote', writes),
    ...(runsHelmLast ? listStableRefs(context).map((ref) => buildSetChartStrategyTask(context, ref)) : []),
    ...listPromoteConfigTasks(context),
    ...listOwnPortChanges(context).map((change) => buildRetargetServiceTask(context, change, 'promote')),
    ...listOwnScaleUps(context)
      .flat()
      .map((scaleUp) => buildScaleUpTask(context, scaleUp)),
  ].map(undoingOnFailure);
  return runsHelmLast ? tasks : [...tasks, ...listHelmTasks(context)];
};

const listRevertTasks = (context: TaskContext, { finishedTasks }: WholeReleaseProgress): readonly Task[] => {
  const portTasks = listOwnPortChanges(context).map((change) => buildRetargetServiceTask(context, change, 'revert'));
  const sizeTasks = listOwnScaleUps(context)
    .flat()
    .map((scaleUp) => buildRevertScaleUpTask(context, scaleUp));
  if (context.plan.helm !== undefined)
    return [
      ...listOwnChartConfig(context).map((copy) => buildRevertChartConfigTask(context, copy)),
      ...portTasks,
      buildHelmRevertTask(context, context.plan.helm),
      ...sizeTasks,
    ];
  const configTasks = listCanaryConfigCopies(context).map((copy) => {
    const wasPromoted = finishedTasks.includes(
      buildTaskKey('promote', buildConfigMapOrSecretRef(context, copy.kind, copy.name)),
    );
    return buildRevertConfigTask(context, copy, wasPromoted);
  });
  return [...configTasks, ...portTasks, ...sizeTasks];
};

/**
 * Lists the tasks that run after the promotion. All workloads are updated before the action waits for any of them,
 * because one may need another to become ready.
 */
const listTasksAfterPromotion = (context: TaskContext, { failure }: WholeReleaseProgress): readonly Task[] => {
  const recordTask = buildWriteReleaseRecordTask(context, 'record');
  if (failure !== undefined) return [recordTask];

  const { via, haltMessage, helm } = context.plan;
  const isAppliedByAction = ({ action }: ObjectChange): boolean => via !== 'helm' || action === 'restart';
  // The promotion wrote only stable's pod template, so the rest of its manifest is applied here.
  const stableChanges =
    via === 'apply' ? listChangesInPhases(context, 'canary').filter(({ ref }) => isRollingWorkloadKind(ref)) : [];
  // If Helm has run last, a random annotation may have started another rolling update of stable.
  const awaitedChanges = isHelmPlannedLast(context.plan)
    ? listChangesInPhases(context, 'canary', 'after')
    : listChangesInPhases(context, 'after');
  const recordedChanges =
    via === 'helm'
      ? []
      : [
          ...listChangesInPhases(context, 'before'),
          ...stableChanges,
          ...listChangesInPhases(context, 'after'),
          ...listChangesInPhases(context, 'last'),
        ];
  const possibleNewHooks = context.plan.changes.filter(
    ({ action }) => action === 'delete' && helm?.rollbackTo !== undefined,
  );
  const updatingStables = (context.updatingStables ?? []).filter(
    (stable) => !listChangesInPhases(context, 'last').some(({ ref }) => toRefKey(ref) === toRefKey(stable)),
  );
  const lateJobTasks = listMigrationPhaseTasks(context, 'after');
  const failureTasks: Task[] = [];
  if (haltMessage !== undefined)
    failureTasks.push({ key: 'unrestored', run: async () => createTaskFailure('release-incomplete', haltMessage) });
  return [
    ...listSaveReplacedObjectsTasks(context, 'finish', listChangeWrites(context, recordedChanges)),
    context.skipsCanary ? buildWriteReleaseRecordTask(context, 'announce') : recordTask,
    // New hooks are deleted before any wait, because a run that completes a halted rollback cannot list them.
    ...possibleNewHooks.map(({ ref }) => buildDeleteNewHookTask(context, ref)),
    ...listDeleteFailedUpgradeObjectTasks(context),
    ...listChangesInPhases(context, 'before').map((change) => buildRemoveCreatedByAnnotationTask(context, change)),
    ...[...stableChanges, ...listChangesInPhases(context, 'after')]
      .filter(isAppliedByAction)
      .map((change) => buildApplyChangeTask(context, change)),
    ...(context.skipsCanary ? [recordTask] : []),
    ...listResumeTasks(context),
    ...withoutDuplicateRefs([...listWorkloadsToAwait(awaitedChanges), ...updatingStables]).map((ref) =>
      buildAwaitReadyTask(context, ref, 'release-incomplete'),
    ),
    ...listChangesInPhases(context, 'last')
      .filter(isAppliedByAction)
      .map((change) => buildApplyChangeTask(context, change)),
    ...listVerifyTrafficTasks(context),
    ...lateJobTasks,
    ...(lateJobTasks.length > 0 ? listVerifyTrafficTasks(context, 'verify-traffic-after-jobs') : []),
    ...failureTasks,
    buildWriteReleaseRecordTask(context, 'complete'),
  ];
};

const listCleanUpTasks = (
  context: TaskContext,
  { startTimes }: WholeReleaseProgress,
  isRolledBack: boolean,
): readonly Task[] => {
  const { configCopies, migrations, helm, changes, extendedObjects = [] } = context.plan;
  const tasks = isRolledBack
    ? [...listUndoEarlyWritesTasks(context)]
    : extendedObjects.map((ref) => buildKeepExtensionTask(context, ref));
  for (const { kind, copy } of configCopies)
    tasks.push(buildDeleteTemporaryConfigTask(context, buildConfigMapOrSecretRef(context, kind, copy)));
  for (const copy of listOwnChartConfig(context))
    tasks.push(buildDeleteTemporaryConfigTask(context, buildConfigBackupRef(context, copy)));
  if (shouldSaveGeneratedValues(context))
    tasks.push(buildDeleteTemporaryConfigTask(context, buildGeneratedValuesSecretRef(context)));
  tasks.push(
    ...migrations.map((migration) => buildMigrationCleanupTask(context, migration, 'clean-up', !isRolledBack)),
  );
  // A delete policy finds its hook by the marks, so they are removed after it.
  const hookRefs = withoutDuplicateRefs(listObjectHooks(context).map(({ ref }) => ref));
  if (!isRolledBack) tasks.push(...hookRefs.map((ref) => buildFinishHookTask(context, ref)));
  if (helm !== undefined && 'helm' in startTimes) {
    const possiblyKeptChanges = changes.filter(
      ({ action, when }) => when === 'before' || action === 'create' || action === 'delete',
    );
    for (const ref of [...possiblyKeptChanges.map(({ ref }) => ref), ...(helm.keptObjects ?? [])])
      tasks.push(buildRemoveKeepPolicyTask(context, ref));
  }
  tasks.push(...listLeaveToOtherToolTasks(context));
  tasks.push(buildHandOverTask(context, 'clean-up', isRolledBack));
  tasks.push(buildDeleteUnusedRecordsTask(context));
  if (!isRolledBack) return tasks;

  const startedMigrations = migrations
    .filter((migration) => isJobOrPod(migration.ref) && buildStartMigrationTaskKey(migration) in startTimes)
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const effect = `keeps running against any changes made by ${startedMigrations.join(', ')}`;
  const note = context.hasPassed
    ? `Until your deploy command has run, the old version ${effect}`
    : `The migration is not rolled back. The old version ${effect}`;
  if (startedMigrations.length > 0) tasks.push({ key: 'migration-stays', run: async () => ({ kind: 'done', note }) });
  return tasks;
};

/** The lead runs the release's tasks. Another member only reads what Helm has written to its own stable. */
const listFollowerTasks = (context: TaskContext, step: WholeReleaseStep): readonly Task[] => {
  if (context.plan.helm === undefined) return [];
  return step === (isHelmPlannedLast(context.plan) ? 'upgrade' : 'promote') ? [buildAdoptTemplateTask(context)] : [];
};

export const listTasksForReleasePhase = (
  context: TaskContext,
  step: WholeReleaseStep,
  progress: WholeReleaseProgress,
  isRolledBack: boolean,
): readonly Task[] => {
  if (context.plan.leavesTasksToLead) return listFollowerTasks(context, step);
  switch (step) {
    case 'prepare':
      return listTasksBeforeCanary(context);
    case 'promote':
      return listPromoteTasks(context, progress);
    case 'upgrade':
      return listHelmTasks(context);
    case 'revert':
      return listRevertTasks(context, progress);
    case 'finish':
      return listTasksAfterPromotion(context, progress);
    case 'clean-up':
      return listCleanUpTasks(context, progress, isRolledBack);
  }
};
