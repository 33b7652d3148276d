// A release with nothing for a canary to test: a first install, or changes that leave stable's pods alone. It saves no
// state. If it is killed, the next run finds what still differs.
import { type ApplicationProgress, type ApplicationStep, NO_PROGRESS } from '../rollout/model/application.ts';
import type { Reason } from '../rollout/model/reason.ts';
import type { LockLoss } from '../rollout/reconciler/lease.ts';
import { pause } from '../rollout/reconciler/retry.ts';
import type { Ms } from '../util/units.ts';
import { withDue } from './driver.ts';
import { writeRecord } from './tasks/objects.ts';
import { tasksOf } from './tasks/steps.ts';
import { runTasks, type Work } from './tasks/task.ts';

export interface Direct {
  readonly cancelled: AbortSignal;
  readonly lockLoss: LockLoss;
  readonly timeoutMs: Ms;
  readonly warn: (text: string) => void;
}

const POLL_MS: Ms = 1_000;
const UNREACHABLE_MS: Ms = 60_000;

/** null: the step is complete. */
const runStep = async (
  work: Work,
  step: ApplicationStep,
  direct: Direct,
  until: Ms,
  isRolledBack = false,
): Promise<Reason | null> => {
  const { clock } = work.application;
  const tasks = tasksOf(work, step, NO_PROGRESS, isRolledBack);
  let [progress, answeredAt]: [ApplicationProgress, Ms] = [NO_PROGRESS, clock.now()];
  const isCancelled = (): boolean => direct.cancelled.aborted && step !== 'clean-up';
  for (;;) {
    const lost = await direct.lockLoss();
    if (lost !== null) return { code: 'lock-lost', text: lost, metric: null };
    const { result, left, ...advanced } = await runTasks(work, tasks, progress, () => !isCancelled());
    const stop = (code: Reason['code'], text: string): Reason => withDue({ code, text, metric: null }, left);
    progress = advanced.progress;
    if (result.kind === 'failed') return withDue(result.reason, left);
    if (result.kind === 'done' && result.note !== undefined) direct.warn(result.note);
    if (left.length === 0) return null;
    if (isCancelled()) return stop('cancelled', 'The workflow run was cancelled');
    if (result.kind === 'done') continue;
    if (result.kind === 'waiting') answeredAt = clock.now();
    if (clock.now() - answeredAt >= UNREACHABLE_MS) return stop('cluster-unreachable', result.why);
    if (clock.now() >= until) return stop('timeout', `\`timeout\` expired while waiting for ${result.why}`);
    await pause(clock, POLL_MS);
  }
};

/** null: all of it is applied and ready. `isRolledBack`: it failed before anything existing was changed. */
export const releaseDirectly = async (
  work: Work,
  direct: Direct,
): Promise<{ readonly reason: Reason; readonly isRolledBack: boolean } | null> => {
  const until = work.application.clock.now() + direct.timeoutMs;
  const early = await runStep(work, 'prepare', direct, until);
  const upgraded = early ?? (await runStep(work, 'promote', direct, until));
  const reason = upgraded ?? (await runStep(work, 'finish', direct, until));
  // A first install that failed must not pass for a stable that the next release has to compare with.
  if (early === null && upgraded !== null && upgraded.code !== 'lock-lost') await writeRecord(work, false).run(0);
  // What a first release created may hold the data of its migration.
  const isRolledBack = early !== null && work.plan.isFirst !== true;
  const left = await runStep(work, 'clean-up', direct, Number.POSITIVE_INFINITY, isRolledBack);
  if (left !== null) direct.warn(`Could not clean up. ${left.text}`);
  return reason === null ? null : { reason, isRolledBack };
};
