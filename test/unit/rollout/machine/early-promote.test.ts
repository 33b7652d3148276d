import { expect, test } from 'vitest';
import { aPlan } from '../plan.ts';
import { walk } from '../walk.ts';
import { CALM } from '../world.ts';

const buildPromoteCommandOptions = (at: number) => ({ commands: [{ at, name: 'promote' as const }] });

test.each([
  ['before the canary has any traffic', 1_000],
  ['as soon as it has some', 3_800],
])('a `promote` sent %s skips the steps, but not the canary analysis', (_, at) => {
  const badRollout = walk(aPlan(), { ...CALM, canaryErrors: 0.5 }, buildPromoteCommandOptions(at)).rollout;
  const goodRollout = walk(aPlan(), CALM, buildPromoteCommandOptions(at)).rollout;

  expect([badRollout.phase, badRollout.reason?.code]).toEqual(['rolled-back', 'metric-failed']);
  expect([goodRollout.phase, goodRollout.step]).toEqual(['promoted', 0]);
});

test('a `promote` takes effect immediately if the canary has been analysed', () => {
  const startedAt: number[] = [];
  walk(aPlan(), CALM, {
    ...buildPromoteCommandOptions(20_000),
    each: ({ before, after, event }) => {
      if (before.phase === 'progressing' && after.phase === 'promoting') startedAt.push(event.now - after.startedAt);
    },
  });

  expect(startedAt[0]).toBeLessThan(25_000);
});
