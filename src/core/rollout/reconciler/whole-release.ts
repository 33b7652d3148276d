import type { Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { WriteOutcome } from '../../../base/model/rollout-events.ts';
import { findWholeReleaseStep } from '../machine/phases/whole-release.ts';
import type { ReconcileContext } from './context.ts';

const getTaskLogGroup = ({ phase }: Rollout): string => {
  if (phase === 'preparing') return 'Prepare';
  if (phase === 'passing') return 'Remove the canary';
  return phase === 'promoting' ? 'Promote' : 'Roll back';
};

/**
 * In a release with the `helm` or `apply` input, runs the tasks that must come before one of the rollout's writes.
 * Returns null if there are none or all are done, in which case the write itself follows.
 */
export const runWholeReleaseTasks = async (
  { wholeRelease, clock, log, memberPlans }: ReconcileContext,
  rollout: Rollout,
  intent: WriteIntent,
  shouldContinue: () => boolean,
): Promise<WriteOutcome | null> => {
  const createsPods = intent.kind === 'workload' && ['canary', 'preview'].includes(intent.stage.kind);
  if (createsPods && rollout.phase === 'preparing') return (await wholeRelease?.restoreEnv(rollout)) ?? null;
  const step = findWholeReleaseStep(intent);
  if (step === null || wholeRelease === undefined) return null;
  const group = getTaskLogGroup(rollout);
  return wholeRelease.advance(rollout, step, {
    shouldContinue,
    members: memberPlans,
    log: (text) => log({ at: clock.now(), group, level: 'info', text }),
  });
};
