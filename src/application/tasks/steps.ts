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
import { revertTask, upgradeTasks } from './helm.ts';
import { runMigration, runsPods, startKey, tidyMigration } from './migrations.ts';
import {
  applyTask,
  awaitReady,
  configRef,
  createCopy,
  createEarly,
  deleteCreated,
  disown,
  promoteCopy,
  revertConfig,
  writeRecord,
} from './objects.ts';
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
const disownAll = (work: Work, step: string): readonly Task[] => {
  if (work.plan.helm === undefined) return [];
  const target = work.rollout?.target;
  const scalers = [target?.autoscaler, target?.hpa].flatMap((one) => one?.ref ?? []);
  const created = step === 'promote' ? changesAt(work, 'before').map(({ ref }) => ref) : [];
  const routes = work.plan.helm.ownsRoute ? [...(target?.routes ?? []), ...scalers] : [];
  // Until then, the weights on a route outside the chart are still this rollout's.
  return [work.stable, ...created, ...routes].map((ref) => disown(work, ref, step));
};

const prepare = (work: Work): readonly Task[] => [
  ...changesAt(work, 'before').map((change) => createEarly(work, change)),
  ...work.plan.copies.map((copy) => createCopy(work, copy)),
  ...awaited(changesAt(work, 'before')).map((ref) => awaitReady(work, ref, 'canary-not-ready')),
  ...migrate(work, 'before'),
];

const promote = (work: Work): readonly Task[] =>
  work.plan.helm === undefined
    ? testedCopies(work).map((copy) => promoteCopy(work, copy))
    : [...disownAll(work, 'promote'), ...upgradeTasks(work, work.plan.helm)];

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
  const { copies, migrations } = work.plan;
  const ran = migrations
    .filter((one) => runsPods(one) && startKey(one) in started)
    .map(({ ref }) => `${ref.kind} ${ref.name}`);
  const note = `The migration is not rolled back. The old version keeps running against any changes made by ${ran.join(', ')}`;
  return [
    ...copies.map(({ kind, copy }) => deleteCreated(work, configRef(work, kind, copy))),
    ...migrations.map((one) => tidyMigration(work, one, 'clean-up', !isRolledBack)),
    ...(isRolledBack
      ? changesAt(work, 'before')
          .toReversed()
          .map(({ ref }) => deleteCreated(work, ref))
      : []),
    ...disownAll(work, 'clean-up'),
    ...(isRolledBack && ran.length > 0
      ? [{ key: 'migration-stays', run: async () => ({ kind: 'done', note }) as const }]
      : []),
  ];
};

export const tasksOf = (
  work: Work,
  step: ApplicationStep,
  progress: ApplicationProgress,
  isRolledBack: boolean,
): readonly Task[] => ({ prepare, promote, revert, finish, 'clean-up': cleanUp })[step](work, progress, isRolledBack);
