import { expect, test } from 'vitest';
import { randomOf } from '../random.ts';
import { createSchedule } from '../schedule.ts';

/** How many requests leave at each of these moments. */
const sentAt = (moments: readonly number[], rps: number): readonly number[] => {
  const next = createSchedule(rps, randomOf('schedule'), 0);
  return moments.map((now) => {
    let sent = 0;
    while (next(now) !== null) sent += 1;
    return sent;
  });
};

const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

test('a generator that is called often sends at the rate asked for', () => {
  const everyFiveMs = Array.from({ length: 2000 }, (_, turn) => turn * 5);
  const sent = sum(sentAt(everyFiveMs, 200));
  expect(Math.abs(sent - 2000)).toBeLessThanOrEqual(1);
});

test('one that was held up for seconds catches up on its last moments, and goes on at the same rate', () => {
  const [before, after = 0, ...later] = sentAt(
    [0, 5000, ...Array.from({ length: 200 }, (_, turn) => 5005 + turn * 5)],
    200,
  );
  expect(before).toBe(1);
  expect(after).toBeLessThanOrEqual(42);
  expect(Math.abs(sum(later) - 200)).toBeLessThanOrEqual(2);
});

test('it tells how late a request is', () => {
  const next = createSchedule(100, () => 0, 0);
  expect([next(0), next(5), next(3010)]).toEqual([0, null, 3000]);
});
