import { stepOf } from '../machine/phases/application.ts';
import type { Intent, Rollout, WriteOutcome } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';

/** The application's part of a write. null: it has none, or has done it, and the write itself is next. */
export const advanceApplication = async (
  { application, clock, log }: ReconcileContext,
  rollout: Rollout,
  intent: Intent,
  isWanted: () => boolean,
): Promise<WriteOutcome | null> => {
  const createsPods = intent.kind === 'workload' && ['canary', 'preview'].includes(intent.stage.kind);
  if (createsPods && rollout.phase === 'preparing') return (await application?.restoreEnv(rollout)) ?? null;
  const step = stepOf(intent);
  if (step === null || application === undefined) return null;
  const group = rollout.phase === 'preparing' ? 'Prepare' : rollout.phase === 'promoting' ? 'Promote' : 'Roll back';
  return application.advance(rollout, step, {
    isWanted,
    log: (text) => log({ at: clock.now(), group, level: 'info', text }),
  });
};
