import { expect, test } from 'vitest';
import { aPlan } from '../plan.ts';
import { walk } from '../walk.ts';
import { CALM } from '../world.ts';

const promoteAt = (at: number) => ({ commands: [{ at, name: 'promote' as const }] });

test.each([
  ['before the canary has any traffic', 1_000],
  ['as soon as it has some', 3_800],
])('a promote that comes %s skips the steps, and not the judgement', (_, at) => {
  const bad = walk(aPlan(), { ...CALM, canaryErrors: 0.5 }, promoteAt(at)).rollout;
  const good = walk(aPlan(), CALM, promoteAt(at)).rollout;

  expect([bad.phase, bad.reason?.code]).toEqual(['rolled-back', 'metric-failed']);
  expect([good.phase, good.step]).toEqual(['promoted', 0]);
});

test('a promote of a canary that was judged is obeyed at once', () => {
  const startedAt: number[] = [];
  walk(aPlan(), CALM, {
    ...promoteAt(20_000),
    each: ({ before, after, event }) => {
      if (before.phase === 'progressing' && after.phase === 'promoting') startedAt.push(event.now - after.startedAt);
    },
  });

  expect(startedAt[0]).toBeLessThan(25_000);
});
