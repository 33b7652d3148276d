import { expect, test } from 'vitest';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';

const buildPromoteCommandOptions = (at: number) => ({ commands: [{ at, name: 'promote' as const }] });

test.each([
  ['before the canary has any traffic', 1_000],
  ['as soon as the canary has traffic', 3_800],
])('a `promote` sent %s skips the steps, but not the canary analysis', (_, at) => {
  const badRollout = runSimulatedRollout(
    buildThreeStepPlan(),
    { ...NO_SIMULATED_FAULTS, canaryErrors: 0.5 },
    buildPromoteCommandOptions(at),
  ).rollout;
  const goodRollout = runSimulatedRollout(
    buildThreeStepPlan(),
    NO_SIMULATED_FAULTS,
    buildPromoteCommandOptions(at),
  ).rollout;

  expect([badRollout.phase, badRollout.reason?.code]).toEqual(['rolled-back', 'metric-failed']);
  expect([goodRollout.phase, goodRollout.step]).toEqual(['promoted', 0]);
});

test('a `promote` takes effect immediately if the canary has been analysed', () => {
  const startedAt: number[] = [];
  runSimulatedRollout(buildThreeStepPlan(), NO_SIMULATED_FAULTS, {
    ...buildPromoteCommandOptions(20_000),
    each: ({ before, after, event }) => {
      if (before.phase === 'progressing' && after.phase === 'promoting')
        startedAt.push(event.now - after.record.startedAt);
    },
  });

  expect(startedAt[0]).toBeLessThan(25_000);
});
