import { expect, test } from 'vitest';
import { createWordSeededRandom } from '../random.ts';
import { createRequestSchedule } from '../schedule.ts';

/** Polls a schedule at these times, and returns the number of requests sent at each. */
const countRequestsSent = (pollTimes: readonly number[], rps: number): readonly number[] => {
  const next = createRequestSchedule(rps, createWordSeededRandom('schedule'), 0);
  return pollTimes.map((now) => {
    let sent = 0;
    while (next(now) !== null) sent += 1;
    return sent;
  });
};

const sumCounts = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

test('the load generator sends at the requested rate when it is polled often', () => {
  const everyFiveMs = Array.from({ length: 2000 }, (_, index) => index * 5);
  const sent = sumCounts(countRequestsSent(everyFiveMs, 200));
  expect(Math.abs(sent - 2000)).toBeLessThanOrEqual(1);
});

test('the load generator catches up only 200 ms after a long stall, then keeps its rate', () => {
  const [before, after = 0, ...later] = countRequestsSent(
    [0, 5000, ...Array.from({ length: 200 }, (_, index) => 5005 + index * 5)],
    200,
  );
  expect(before).toBe(1);
  expect(after).toBeLessThanOrEqual(42);
  expect(Math.abs(sumCounts(later) - 200)).toBeLessThanOrEqual(2);
});

test('the load schedule returns how late a request is, or null if none is due', () => {
  const next = createRequestSchedule(100, () => 0, 0);
  expect([next(0), next(5), next(3010)]).toEqual([0, null, 3000]);
});
