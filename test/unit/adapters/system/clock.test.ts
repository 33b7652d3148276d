import { expect, test } from 'vitest';
import { createMonotonicClock } from '../../../../src/adapters/system/clock.ts';

test('the clock keeps advancing if the wall clock is set back by minutes', async () => {
  let monotonic = 1_000_000;
  let wall = 1_000_000;
  const clock = createMonotonicClock(
    () => wall,
    () => monotonic,
  );
  wall -= 300_000;
  monotonic += 5_000;
  expect(clock.now()).toBe(1_005_000);
  await clock.sleepUntil(1_004_000, AbortSignal.timeout(1_000));
});

test('the clock follows a forward jump of the wall clock, as after the machine sleeps', () => {
  const clock = createMonotonicClock(
    () => 2_000_000,
    () => 1_000_000.7,
  );
  expect(clock.now()).toBe(2_000_000);
});
