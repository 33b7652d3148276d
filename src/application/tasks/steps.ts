// Lists the tasks of each step of an application release, in order.
import { isSameConfig } from '../../kube/objects/config-names.ts';
import type { ObjectRef } from '../../kube/objects/objects.ts';
import type {
  ApplicationProgress,
  ApplicationStep,
  Change,
  ConfigCopy,
  Migration,
} from '../../rollout/model/application.ts';
import { rollsPods } from '../objects/workloads.ts';
import { createEarly, markReleased, reportEarlyObjects } from './early-objects.ts';
import { handOverTask } from './hand-over.ts';
import { revertTask, upgradeTasks } from './helm.ts';
import { runsPods } from './job-state.ts';
import { unkeep } from './keep.ts';
import { awaitEarlierHooks, runMigration, startKey, tidyMigration } from './migrations.ts';
import {
  applyTask,
  awaitReady,
  configRef,
  createCopy,
  deleteCopy,
  promoteCopy,
  revertConfig,
  writeRecord,
} from './objects.ts';
import { generatedRef, keepsGenerated, saveGenerated } from './release-files.ts';
import { createRollbackKey } from './rollback-key.ts';
import { keyOf, type Task, type Work } from './task.ts';

const listChangesInPhases = ({ plan }: Work, ...when: readonly Change['when'][]): readonly Change[] =>
  plan.changes.filter((change) => when.includes(change.when));

const listCanaryConfigCopies = (context: Work): readonly ConfigCopy[] =>
  context.plan.copies.filter((copy) =>
    listChangesInPhases(context, 'canary').some(({ ref }) => isSameConfig(copy, ref)),
  );

const listMigrationPhaseTasks = (context: Work, when: Migration['when']): readonly Task[] => {
  const migrations = context.plan.migrations.filter((migration) => migration.when === when);
  const hooks = migrations.filter(({ isHook }) => isHook);
  return [
    ...migrations.flatMap((migration) => runMigration(context, migration)),
    ...hooks.map((hook) => tidyMigration(context, hook, 'hooks')),
  ];
};

const listWorkloadsToAwait = (changes: readonly Change[]): readonly ObjectRef[] => {
  const refs = changes.filter(({ ref, action }) => rollsPods(ref) && action !== 'delete').map(({ ref }) => ref);
  return [...new Map(refs.map((ref) => [keyOf('', ref), ref])).values()];
};

/** Lists the tasks that hand the chart objects written by the rollout back to Helm. */
const listFieldHandOverTasks = (context: Work, step: string): readonly Task[] => {
  if (context.plan.helm === undefined) return [];
  const target = context.rollout?.target;
  const scalers = [target?.autoscaler, target?.hpa].flatMap((scaler) => scaler?.ref ?? []);
  const createdRefs = step === 'promote' ? listChangesInPhases(context, 'before').map(({ ref }) => ref) : [];
  const routes = context.plan.helm.ownsRoute ? [...(target?.routes ?? []), ...scalers] : [];
  // A route is handed over only if the chart owns it. The weights on any other route still belong to this rollout.
  return [context.stable, ...createdRefs, ...routes].map((ref) => handOverTask(context, ref, step));
};

const listAwaitHelmHooksTasks = (context: Work): readonly Task[] => {
  const { helm, migrations } = context.plan;
  if (helm === undefined || helm.rollbackTo !== undefined || migrations.some(({ isHook }) => isHook)) return [];
  return [awaitEarlierHooks(context, helm.timeoutMs ?? context.readyMs)];
};

const listPrepareTasks = (context: Work): readonly Task[] => [
  ...(keepsGenerated(context) ? [saveGenerated(context)] : []),
  ...listChangesInPhases(context, 'before').map((change) => createEarly(context, change)),
  ...context.plan.copies.map((copy) => createCopy(context, copy)),
  ...listWorkloadsToAwait(listChangesInPhases(context, 'before')).map((ref) =>
    awaitReady(context, ref, 'canary-not-ready'),
  ),
  ...listAwaitHelmHooksTasks(context),
  ...listMigrationPhaseTasks(context, 'before'),
];

const listPromoteTasks = (context: Work): readonly Task[] => {
  const { helm, via, isFirst } = context.plan;
  if (helm !== undefined) return [...listFieldHandOverTasks(context, 'promote'), ...upgradeTasks(context, helm)];
  const configTasks = listCanaryConfigCopies(context).map((copy) => promoteCopy(context, copy));
  return via === 'apply' && isFirst !== true ? [createRollbackKey(context), ...configTasks] : configTasks;
};

const listRevertTasks = (context: Work, { done }: ApplicationProgress): readonly Task[] =>
  context.plan.helm === undefined
    ? listCanaryConfigCopies(context).map((copy) =>
        revertConfig(context, copy, done.includes(keyOf('promote', configRef(context, copy.kind, copy.name)))),
      )
    : [revertTask(context, context.plan.helm)];

/** All workloads are updated before any is awaited, because one may need another to become ready. */
const listFinishTasks = (context: Work, { failure }: ApplicationProgress): readonly Task[] => {
  const { via } = context.plan;
  const isAppliedByAction = ({ action }: Change): boolean => via !== 'helm' || action === 'restart';
  // The promotion wrote only stable's pod template, so the rest of its manifest is applied here.
  const stableChanges =
    via === 'apply' ? listChangesInPhases(context, 'canary').filter(({ ref }) => rollsPods(ref)) : [];
  const remainingTasks = [
    ...listChangesInPhases(context, 'before').map((change) => markReleased(context, change)),
    ...[...stableChanges, ...listChangesInPhases(context, 'after')]
      .filter(isAppliedByAction)
      .map((change) => applyTask(context, change)),
    ...listWorkloadsToAwait(listChangesInPhases(context, 'after')).map((ref) =>
      awaitReady(context, ref, 'release-incomplete'),
    ),
    ...listChangesInPhases(context, 'last')
      .filter(isAppliedByAction)
      .map((change) => applyTask(context, change)),
    ...listMigrationPhaseTasks(context, 'after'),
    writeRecord(context, true),
  ];
  return [writeRecord(context, false), ...(failure === undefined ? remainingTasks : [])];
};

const listCleanUpTasks = (context: Work, { started }: ApplicationProgress, isRolledBack: boolean): readonly Task[] => {
  const { copies, migrations, helm, changes } = context.plan;
  const earlyChanges = listChangesInPhases(context, 'before');
  const tasks = copies.map(({ kind, copy }) => deleteCopy(context, configRef(context, kind, copy)));
  if (keepsGenerated(context)) tasks.push(deleteCopy(context, generatedRef(context)));
  tasks.push(...migrations.map((migration) => tidyMigration(context, migration, 'clean-up', !isRolledBack)));
  if (helm !== undefined && 'helm' in started) {
    const possiblyKeptChanges = changes.filter(
      ({ action, when }) => when === 'before' || action === 'create' || action === 'delete',
    );
    tasks.push(...possiblyKeptChanges.map(({ ref }) => unkeep(context, ref)));
  }
  tasks.push(...listFieldHandOverTasks(context, 'clean-up'));
  if (!isRolledBack) return tasks;

  if (earlyChanges.length > 0) tasks.push(reportEarlyObjects(context, earlyChanges));
  const startedMigrations = migrations
    .filter((migration) => runsPods(migration.ref) && startKey(migration) in started)
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const note = `The migration is not rolled back. The old version keeps running against any changes made by ${startedMigrations.join(', ')}`;
  if (startedMigrations.length > 0) tasks.push({ key: 'migration-stays', run: async () => ({ kind: 'done', note }) });
  return tasks;
};

export const tasksOf = (
  context: Work,
  step: ApplicationStep,
  progress: ApplicationProgress,
  isRolledBack: boolean,
): readonly Task[] =>
  ({
    prepare: listPrepareTasks,
    promote: listPromoteTasks,
    revert: listRevertTasks,
    finish: listFinishTasks,
    'clean-up': listCleanUpTasks,
  })[step](context, progress, isRolledBack);
