// Carries out the application's steps for the reconciler, which saves their progress.
import { hasEnvDigests, withEnvValues } from '../kube/objects/env-digests.ts';
import { DEPLOYMENT, objectRef } from '../kube/objects/objects.ts';
import type { ApplicationDriver } from '../ports/application.ts';
import { type ApplicationProgress, type ApplicationStep, NO_PROGRESS } from '../rollout/model/application.ts';
import type { Reason } from '../rollout/model/reason.ts';
import type { Rollout, WriteOutcome } from '../rollout/model/rollout.ts';
import { canonical, fieldsOf } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import type { Application } from './application.ts';
import { podTemplateOf } from './objects/workloads.ts';
import { startKey } from './tasks/migrations.ts';
import { describeMissingFiles, findHelm, findSource, withReleaseObjects } from './tasks/release-files.ts';
import { tasksOf } from './tasks/steps.ts';
import { type Advanced, DONE, runTasks, type Task, type Work } from './tasks/task.ts';

const MOST_NAMED = 20;

/** The failure, and what was not done because of it. */
export const withDue = (reason: Reason, left: readonly Task[]): Reason => {
  const due = left.flatMap(({ title }) => title ?? []);
  const more = due.length > MOST_NAMED ? `, and ${due.length - MOST_NAMED} more` : '';
  return due.length === 0
    ? reason
    : { ...reason, text: `${reason.text}. Still due: ${due.slice(0, MOST_NAMED).join(', ')}${more}` };
};

const outcomeOf = (step: ApplicationStep, { progress, result, left }: Advanced): WriteOutcome => {
  const next = (progress: ApplicationProgress, more = {}, note?: string): WriteOutcome => ({
    kind: 'done',
    notes: note === undefined ? [] : [note],
    advanced: { progress, waitingFor: null, ...more },
  });
  if (result.kind === 'done')
    return next(progress, result.template === undefined ? {} : { template: result.template }, result.note);
  if (result.kind === 'waiting') return next(progress, { waitingFor: result.why });
  if (result.kind === 'unreachable') return { kind: 'failed', code: 'cluster-unreachable', reason: result.why };
  const { reason } = result;
  // Traffic is back on stable by now, so the rollout still cleans up and releases its lock.
  if (step === 'finish')
    return next({
      ...progress,
      done: [...progress.done, 'record'],
      failure: withDue({ ...reason, code: 'release-incomplete' }, left),
    });
  if (step === 'clean-up' || step === 'revert')
    return next(
      { ...progress, done: [...progress.done, left[0]?.key ?? ''] },
      {},
      `Could not ${left[0]?.title ?? 'clean up'}. ${reason.text}`,
    );
  return result.undoes
    ? next(progress, { undoes: reason })
    : { kind: 'refused', code: reason.code, reason: reason.text, final: true };
};

export const createDriver = (application: Application): ApplicationDriver => {
  const workOf = ({ plan: rollout }: Rollout, log: Work['log']): Work | null => {
    const { application: plan, namespace, deployment, rolloutId } = rollout.target;
    const stable = objectRef(DEPLOYMENT, namespace, deployment);
    return plan === undefined
      ? null
      : { application, plan, stable, rolloutId, readyMs: rollout.timings.readyMs, rollout, log };
  };
  return {
    advance: async (rollout, step, { isWanted, log }) => {
      const work = workOf(rollout, log);
      if (work === null) return null;
      const progress = rollout.application ?? NO_PROGRESS;
      const tasks = tasksOf(work, step, progress, rollout.phase === 'rolling-back' || rollout.undoes);
      if (tasks.every(({ key }) => progress.done.includes(key))) return null;
      const advanced = await runTasks(work, tasks, progress, isWanted);
      const isStuck = advanced.progress === progress && advanced.result.kind === 'done';
      return isStuck
        ? { kind: 'failed', code: 'cancelled', reason: 'the rollout no longer holds its lock' }
        : outcomeOf(step, advanced);
    },
    restoreEnv: async (rollout) => {
      const [work, saved] = [workOf(rollout, () => undefined), rollout.plan.target.template];
      if (work === null || !hasEnvDigests(saved)) return null;
      let template = saved;
      await withReleaseObjects(work, (objects) => {
        template = withEnvValues(fieldsOf(saved), objects.map(podTemplateOf)) as Json;
        return DONE;
      });
      const advanced = { progress: rollout.application ?? NO_PROGRESS, waitingFor: null, template };
      return canonical(template) === canonical(saved) ? null : { kind: 'done', notes: [], advanced };
    },
    lacks: async (rollout) => {
      const work = workOf(rollout, () => undefined);
      if (work === null || work.plan.undoes !== undefined) return null;
      const { via, helm, migrations } = work.plan;
      if (via === 'followers' && migrations.every((one) => rollout.application?.done.includes(startKey(one))))
        return null;
      const has = helm?.rollbackTo === undefined ? (await findSource(work)) !== null : findHelm(work) !== null;
      return has ? null : `${describeMissingFiles(work)}. Add the input, and check out the same commit`;
    },
  };
};
