import { expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { NO_WHOLE_RELEASE_PROGRESS } from '../../../../../src/base/model/whole-release.ts';
import { createStageState } from '../../../../../src/core/rollout/machine/stage.ts';
import { recordWholeReleaseProgress } from '../../../../../src/core/rollout/machine/whole-release.ts';
import { findWaitDeadline } from '../../../../../src/core/rollout/status.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';

const plan = buildThreeStepPlan();

test.each([
  ['metric-no-data', { dataFrom: 3_600_000 }, [], plan.timings],
  ['timeout', {}, [{ at: 10_000, name: 'pause' }], { ...plan.timings, timeoutMs: 60_000 }],
] as const)('a held step announces the time of its rollback for %s throughout', (code, faults, commands, timings) => {
  const announced = new Set<number | undefined>();
  const { rollout } = runSimulatedRollout(
    { ...plan, timings },
    { ...NO_SIMULATED_FAULTS, ...faults },
    {
      commands,
      each: ({ before, after, event }) => {
        if (after !== before && after.control.waits.length > 0) announced.add(findWaitDeadline(after, event.now)?.at);
      },
    },
  );

  expect(rollout.reason?.code).toBe(code);
  expect([...announced]).toEqual([rollout.record.steps[0]?.endedAt]);
});

test("a task's own limit is the deadline, until a task without one follows", () => {
  const base = buildTestRollout();
  const now = base.stage.since;
  const rollout: Rollout = { ...base, phase: 'preparing', stage: createStageState('prepare-application', now) };
  const recordWait = (before: Rollout, remainingMs?: number): Rollout =>
    recordWholeReleaseProgress(
      before,
      { progress: NO_WHOLE_RELEASE_PROGRESS, waitingFor: 'a Job', remainingMs },
      [],
      now,
    );
  const waiting = recordWait(rollout, 20_000);

  expect(findWaitDeadline(waiting, now)).toEqual({ at: now + 20_000, outcome: 'gives up' });
  expect(findWaitDeadline(recordWait(waiting), now)).toEqual(findWaitDeadline(rollout, now));
});
