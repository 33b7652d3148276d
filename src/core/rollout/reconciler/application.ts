import type { Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { WriteOutcome } from '../../../base/model/rollout-events.ts';
import { findApplicationStep } from '../machine/phases/application.ts';
import type { ReconcileContext } from './context.ts';

const getTaskLogGroup = ({ phase }: Rollout): string => {
  if (phase === 'preparing') return 'Prepare';
  return phase === 'promoting' ? 'Promote' : 'Roll back';
};

/**
 * In a release with the `helm` or `apply` input, runs the tasks that must come before one of the rollout's writes.
 * Returns null if there are none or all are done, in which case the write itself follows.
 */
export const runApplicationTasks = async (
  { application, clock, log, memberPlans }: ReconcileContext,
  rollout: Rollout,
  intent: WriteIntent,
  isWanted: () => boolean,
): Promise<WriteOutcome | null> => {
  const createsPods = intent.kind === 'workload' && ['canary', 'preview'].includes(intent.stage.kind);
  if (createsPods && rollout.phase === 'preparing') return (await application?.restoreEnv(rollout)) ?? null;
  const step = findApplicationStep(intent);
  if (step === null || application === undefined) return null;
  const group = getTaskLogGroup(rollout);
  return application.advance(rollout, step, {
    isWanted,
    members: memberPlans,
    log: (text) => log({ at: clock.now(), group, level: 'info', text }),
  });
};
