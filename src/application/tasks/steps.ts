// The tasks of each step, in order.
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

const changesAt = ({ plan }: Work, ...when: readonly Change['when'][]): readonly Change[] =>
  plan.changes.filter((change) => when.includes(change.when));

const testedCopies = (work: Work): readonly ConfigCopy[] =>
  work.plan.copies.filter((copy) => changesAt(work, 'canary').some(({ ref }) => isSameConfig(copy, ref)));

const migrate = (work: Work, when: Migration['when']): readonly Task[] => {
  const migrations = work.plan.migrations.filter((one) => one.when === when);
  const hooks = migrations.filter(({ isHook }) => isHook);
  return [
    ...migrations.flatMap((one) => runMigration(work, one)),
    ...hooks.map((one) => tidyMigration(work, one, 'hooks')),
  ];
};

const awaited = (changes: readonly Change[]): readonly ObjectRef[] => {
  const refs = changes.filter(({ ref, action }) => rollsPods(ref) && action !== 'delete').map(({ ref }) => ref);
  return [...new Map(refs.map((ref) => [keyOf('', ref), ref])).values()];
};

/** The objects of a chart that the rollout has written. */
const handOverAll = (work: Work, step: string): readonly Task[] => {
  if (work.plan.helm === undefined) return [];
  const target = work.rollout?.target;
  const scalers = [target?.autoscaler, target?.hpa].flatMap((one) => one?.ref ?? []);
  const created = step === 'promote' ? changesAt(work, 'before').map(({ ref }) => ref) : [];
  const routes = work.plan.helm.ownsRoute ? [...(target?.routes ?? []), ...scalers] : [];
  // Until then, the weights on a route outside the chart are still this rollout's.
  return [work.stable, ...created, ...routes].map((ref) => handOverTask(work, ref, step));
};

const awaitHelmHooks = (work: Work): readonly Task[] => {
  const { helm, migrations } = work.plan;
  if (helm === undefined || helm.rollbackTo !== undefined || migrations.some(({ isHook }) => isHook)) return [];
  return [awaitEarlierHooks(work, helm.timeoutMs ?? work.readyMs)];
};

const prepare = (work: Work): readonly Task[] => [
  ...(keepsGenerated(work) ? [saveGenerated(work)] : []),
  ...changesAt(work, 'before').map((change) => createEarly(work, change)),
  ...work.plan.copies.map((copy) => createCopy(work, copy)),
  ...awaited(changesAt(work, 'before')).map((ref) => awaitReady(work, ref, 'canary-not-ready')),
  ...awaitHelmHooks(work),
  ...migrate(work, 'before'),
];

const promote = (work: Work): readonly Task[] => {
  const { helm, via, isFirst } = work.plan;
  if (helm !== undefined) return [...handOverAll(work, 'promote'), ...upgradeTasks(work, helm)];
  const configTasks = testedCopies(work).map((copy) => promoteCopy(work, copy));
  return via === 'apply' && isFirst !== true ? [createRollbackKey(work), ...configTasks] : configTasks;
};

const revert = (work: Work, { done }: ApplicationProgress): readonly Task[] =>
  work.plan.helm === undefined
    ? testedCopies(work).map((copy) =>
        revertConfig(work, copy, done.includes(keyOf('promote', configRef(work, copy.kind, copy.name)))),
      )
    : [revertTask(work, work.plan.helm)];

/** All workloads are updated before any is awaited: one may need another to become ready. */
const finish = (work: Work, { failure }: ApplicationProgress): readonly Task[] => {
  const { via } = work.plan;
  const isOurs = ({ action }: Change): boolean => via !== 'helm' || action === 'restart';
  // Of stable, only the pod template is written yet.
  const stable = via === 'apply' ? changesAt(work, 'canary').filter(({ ref }) => rollsPods(ref)) : [];
  const rest = [
    ...changesAt(work, 'before').map((change) => markReleased(work, change)),
    ...[...stable, ...changesAt(work, 'after')].filter(isOurs).map((change) => applyTask(work, change)),
    ...awaited(changesAt(work, 'after')).map((ref) => awaitReady(work, ref, 'release-incomplete')),
    ...changesAt(work, 'last')
      .filter(isOurs)
      .map((change) => applyTask(work, change)),
    ...migrate(work, 'after'),
    writeRecord(work, true),
  ];
  return [writeRecord(work, false), ...(failure === undefined ? rest : [])];
};

const cleanUp = (work: Work, { started }: ApplicationProgress, isRolledBack: boolean): readonly Task[] => {
  const { copies, migrations, helm, changes } = work.plan;
  const early = changesAt(work, 'before');
  const tasks = copies.map(({ kind, copy }) => deleteCopy(work, configRef(work, kind, copy)));
  if (keepsGenerated(work)) tasks.push(deleteCopy(work, generatedRef(work)));
  tasks.push(...migrations.map((migration) => tidyMigration(work, migration, 'clean-up', !isRolledBack)));
  if (helm !== undefined && 'helm' in started) {
    const mayBeKept = changes.filter(
      ({ action, when }) => when === 'before' || action === 'create' || action === 'delete',
    );
    tasks.push(...mayBeKept.map(({ ref }) => unkeep(work, ref)));
  }
  tasks.push(...handOverAll(work, 'clean-up'));
  if (!isRolledBack) return tasks;

  if (early.length > 0) tasks.push(reportEarlyObjects(work, early));
  const ran = migrations
    .filter((migration) => runsPods(migration.ref) && startKey(migration) in started)
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const note = `The migration is not rolled back. The old version keeps running against any changes made by ${ran.join(', ')}`;
  if (ran.length > 0) tasks.push({ key: 'migration-stays', run: async () => ({ kind: 'done', note }) });
  return tasks;
};

export const tasksOf = (
  work: Work,
  step: ApplicationStep,
  progress: ApplicationProgress,
  isRolledBack: boolean,
): readonly Task[] => ({ prepare, promote, revert, finish, 'clean-up': cleanUp })[step](work, progress, isRolledBack);
