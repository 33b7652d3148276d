// Lists, in order, the tasks for each phase (prepare, promote, revert, finish and clean-up) of a release with the
// `helm`, `apply`, `followers` or `migrations` input.
import { isSameConfigMapOrSecret } from '../../kube/objects/config-names.ts';
import type { ObjectRef } from '../../kube/objects/objects.ts';
import type {
  ApplicationChange,
  ApplicationProgress,
  ApplicationStep,
  ConfigCopy,
  PlannedMigration,
} from '../../model/application.ts';
import { isRollingWorkloadKind } from '../objects/workloads.ts';
import {
  buildConfigMapOrSecretRef,
  buildCreateConfigCopyTask,
  buildDeleteTemporaryConfigTask,
  buildPromoteConfigCopyTask,
  buildRevertConfigTask,
} from './config-copies.ts';
import {
  buildCreateBeforeCanaryTask,
  buildRemoveCreatedByAnnotationTask,
  buildReportObjectsLeftByRollbackTask,
} from './early-objects.ts';
import { buildRemoveOwnFieldManagerTask } from './hand-over.ts';
import { buildHelmRevertTask, listHelmUpgradeTasks } from './helm.ts';
import { isJobOrPod } from './job-state.ts';
import { buildRemoveKeepPolicyTask } from './keep.ts';
import {
  buildAwaitEarlierHooksTask,
  buildMigrationCleanupTask,
  buildStartMigrationTaskKey,
  listMigrationTasks,
} from './migrations.ts';
import { buildApplyChangeTask } from './objects.ts';
import { buildAwaitReadyTask } from './readiness.ts';
import {
  buildGeneratedValuesSecretRef,
  buildSaveGeneratedValuesTask,
  shouldSaveGeneratedValues,
} from './release-files.ts';
import { buildWriteReleaseRecordTask } from './release-record.ts';
import { buildCreateRollbackKeyTask } from './rollback-key.ts';
import { buildTaskKey, type Task, type TaskContext } from './task.ts';

const listChangesInPhases = (
  { plan }: TaskContext,
  ...when: readonly ApplicationChange['when'][]
): readonly ApplicationChange[] => plan.changes.filter((change) => when.includes(change.when));

const listCanaryConfigCopies = (context: TaskContext): readonly ConfigCopy[] =>
  context.plan.copies.filter((copy) =>
    listChangesInPhases(context, 'canary').some(({ ref }) => isSameConfigMapOrSecret(copy, ref)),
  );

const listMigrationPhaseTasks = (context: TaskContext, when: PlannedMigration['when']): readonly Task[] => {
  const migrations = context.plan.migrations.filter((migration) => migration.when === when);
  const hooks = migrations.filter(({ isHook }) => isHook);
  return [
    ...migrations.flatMap((migration) => listMigrationTasks(context, migration)),
    ...hooks.map((hook) => buildMigrationCleanupTask(context, hook, 'hooks')),
  ];
};

const listWorkloadsToAwait = (changes: readonly ApplicationChange[]): readonly ObjectRef[] => {
  const refs = changes
    .filter(({ ref, action }) => isRollingWorkloadKind(ref) && action !== 'delete')
    .map(({ ref }) => ref);
  return [...new Map(refs.map((ref) => [buildTaskKey('', ref), ref])).values()];
};

/**
 * Lists the tasks that remove the action's field manager from the chart's objects that the rollout wrote, so that Helm
 * hits no field conflicts on them.
 */
const listRemoveOwnFieldManagerTasks = (context: TaskContext, step: string): readonly Task[] => {
  if (context.plan.helm === undefined) return [];
  const target = context.rollout?.target;
  const refs = [context.stable];
  if (step === 'promote') refs.push(...listChangesInPhases(context, 'before').map(({ ref }) => ref));
  // The action's field manager is removed from the routes and autoscalers only if the Helm chart contains the route or
  // the autoscaler. Otherwise this rollout still manages the route's weights.
  if (context.plan.helm.ownsRoute) {
    const scalers = [target?.autoscaler, target?.hpa].flatMap((scaler) => scaler?.ref ?? []);
    refs.push(...(target?.routes ?? []), ...scalers);
  }
  return refs.map((ref) => buildRemoveOwnFieldManagerTask(context, ref, step));
};

const listAwaitHelmHooksTasks = (context: TaskContext): readonly Task[] => {
  const { helm, migrations } = context.plan;
  if (helm === undefined || helm.rollbackTo !== undefined || migrations.some(({ isHook }) => isHook)) return [];
  return [buildAwaitEarlierHooksTask(context, helm.timeoutMs ?? context.readyMs)];
};

const listTasksBeforeCanary = (context: TaskContext): readonly Task[] => {
  const earlyChanges = listChangesInPhases(context, 'before');
  const tasks: Task[] = [];
  if (shouldSaveGeneratedValues(context)) tasks.push(buildSaveGeneratedValuesTask(context));
  for (const change of earlyChanges) tasks.push(buildCreateBeforeCanaryTask(context, change));
  for (const copy of context.plan.copies) tasks.push(buildCreateConfigCopyTask(context, copy));
  for (const ref of listWorkloadsToAwait(earlyChanges))
    tasks.push(buildAwaitReadyTask(context, ref, 'canary-not-ready'));
  tasks.push(...listAwaitHelmHooksTasks(context), ...listMigrationPhaseTasks(context, 'before'));
  return tasks;
};

const listPromoteTasks = (context: TaskContext): readonly Task[] => {
  const { helm, via, isFirst } = context.plan;
  if (helm !== undefined)
    return [...listRemoveOwnFieldManagerTasks(context, 'promote'), ...listHelmUpgradeTasks(context, helm)];
  const configTasks = listCanaryConfigCopies(context).map((copy) => buildPromoteConfigCopyTask(context, copy));
  return via === 'apply' && isFirst !== true ? [buildCreateRollbackKeyTask(context), ...configTasks] : configTasks;
};

const listRevertTasks = (context: TaskContext, { done }: ApplicationProgress): readonly Task[] => {
  if (context.plan.helm !== undefined) return [buildHelmRevertTask(context, context.plan.helm)];
  return listCanaryConfigCopies(context).map((copy) => {
    const wasPromoted = done.includes(
      buildTaskKey('promote', buildConfigMapOrSecretRef(context, copy.kind, copy.name)),
    );
    return buildRevertConfigTask(context, copy, wasPromoted);
  });
};

/**
 * Lists the tasks that run after the promotion. All workloads are updated before the action waits for any of them,
 * because one may need another to become ready.
 */
const listTasksAfterPromotion = (context: TaskContext, { failure }: ApplicationProgress): readonly Task[] => {
  const recordTask = buildWriteReleaseRecordTask(context, false);
  if (failure !== undefined) return [recordTask];

  const { via } = context.plan;
  const isAppliedByAction = ({ action }: ApplicationChange): boolean => via !== 'helm' || action === 'restart';
  // The promotion wrote only stable's pod template, so the rest of its manifest is applied here.
  const stableChanges =
    via === 'apply' ? listChangesInPhases(context, 'canary').filter(({ ref }) => isRollingWorkloadKind(ref)) : [];
  return [
    recordTask,
    ...listChangesInPhases(context, 'before').map((change) => buildRemoveCreatedByAnnotationTask(context, change)),
    ...[...stableChanges, ...listChangesInPhases(context, 'after')]
      .filter(isAppliedByAction)
      .map((change) => buildApplyChangeTask(context, change)),
    ...listWorkloadsToAwait(listChangesInPhases(context, 'after')).map((ref) =>
      buildAwaitReadyTask(context, ref, 'release-incomplete'),
    ),
    ...listChangesInPhases(context, 'last')
      .filter(isAppliedByAction)
      .map((change) => buildApplyChangeTask(context, change)),
    ...listMigrationPhaseTasks(context, 'after'),
    buildWriteReleaseRecordTask(context, true),
  ];
};

const listCleanUpTasks = (
  context: TaskContext,
  { started }: ApplicationProgress,
  isRolledBack: boolean,
): readonly Task[] => {
  const { copies, migrations, helm, changes } = context.plan;
  const earlyChanges = listChangesInPhases(context, 'before');
  const tasks = copies.map(({ kind, copy }) =>
    buildDeleteTemporaryConfigTask(context, buildConfigMapOrSecretRef(context, kind, copy)),
  );
  if (shouldSaveGeneratedValues(context))
    tasks.push(buildDeleteTemporaryConfigTask(context, buildGeneratedValuesSecretRef(context)));
  tasks.push(
    ...migrations.map((migration) => buildMigrationCleanupTask(context, migration, 'clean-up', !isRolledBack)),
  );
  if (helm !== undefined && 'helm' in started) {
    const possiblyKeptChanges = changes.filter(
      ({ action, when }) => when === 'before' || action === 'create' || action === 'delete',
    );
    tasks.push(...possiblyKeptChanges.map(({ ref }) => buildRemoveKeepPolicyTask(context, ref)));
  }
  tasks.push(...listRemoveOwnFieldManagerTasks(context, 'clean-up'));
  if (!isRolledBack) return tasks;

  if (earlyChanges.length > 0) tasks.push(buildReportObjectsLeftByRollbackTask(context, earlyChanges));
  const startedMigrations = migrations
    .filter((migration) => isJobOrPod(migration.ref) && buildStartMigrationTaskKey(migration) in started)
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const note = `The migration is not rolled back. The old version keeps running against any changes made by ${startedMigrations.join(', ')}`;
  if (startedMigrations.length > 0) tasks.push({ key: 'migration-stays', run: async () => ({ kind: 'done', note }) });
  return tasks;
};

export const listTasksForReleasePhase = (
  context: TaskContext,
  step: ApplicationStep,
  progress: ApplicationProgress,
  isRolledBack: boolean,
): readonly Task[] => {
  switch (step) {
    case 'prepare':
      return listTasksBeforeCanary(context);
    case 'promote':
      return listPromoteTasks(context);
    case 'revert':
      return listRevertTasks(context, progress);
    case 'finish':
      return listTasksAfterPromotion(context, progress);
    case 'clean-up':
      return listCleanUpTasks(context, progress, isRolledBack);
  }
};
