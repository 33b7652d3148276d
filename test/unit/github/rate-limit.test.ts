import { expect, test } from 'vitest';
import { createRateLimitTracker } from '../../../src/github/client.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');

/** From a GitHub whose clock shows 09:00:00, and whose window resets in ten minutes. */
const primary = (remaining: number): Readonly<Record<string, string>> => ({
  date: 'Sun, 01 Mar 2026 09:00:00 GMT',
  'x-ratelimit-limit': '1000',
  'x-ratelimit-remaining': String(remaining),
  'x-ratelimit-reset': String(Date.parse('2026-03-01T09:10:00Z') / 1_000),
});

test.each([
  ["the reset time on GitHub's clock", primary(0), true, 601],
  ['the reset time after the last request that succeeds', primary(0), false, 601],
  ['`retry-after` while requests remain', { ...primary(500), 'retry-after': '30' }, true, 30],
  ['the later of both', { ...primary(0), 'retry-after': '30' }, true, 601],
  ['a minute without either', primary(500), true, 60],
  ['a minute when the headers are not numbers', { 'retry-after': 'soon' }, true, 60],
  ['an hour at most', { 'retry-after': '999999' }, true, 3_601],
  ['nothing while requests remain', primary(1), false, null],
])('the client waits for %s', (_, headers, isLimited, seconds) => {
  const limit = createRateLimitTracker(() => NOW);

  limit.observe(headers, isLimited);

  expect(limit.retryAt()).toBe(seconds === null ? null : NOW + seconds * 1_000);
});

test('the rate limit is low below a tenth, until it resets', () => {
  let now = NOW;
  const limit = createRateLimitTracker(() => now);

  limit.observe(primary(100), false);
  const atTenth = limit.isLow();
  limit.observe(primary(99), false);
  const below = limit.isLow();
  now += 601_000;

  expect([atTenth, below, limit.isLow()]).toEqual([false, true, false]);
});
