import { expect, test } from 'vitest';
import { createRateLimitTracker } from '../../../../src/adapters/github/client.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');

/**
 * Builds GitHub's primary rate limit headers. The server's clock shows 09:00:00, and the window resets ten minutes
 * later.
 */
const buildRateLimitHeaders = (remaining: number): Readonly<Record<string, string>> => ({
  date: 'Sun, 01 Mar 2026 09:00:00 GMT',
  'x-ratelimit-limit': '1000',
  'x-ratelimit-remaining': String(remaining),
  'x-ratelimit-reset': String(Date.parse('2026-03-01T09:10:00Z') / 1_000),
});

test.each([
  ["the reset time on GitHub's clock", buildRateLimitHeaders(0), true, 601],
  ['the reset time after a successful request that used up the limit', buildRateLimitHeaders(0), false, 601],
  ['`retry-after` while requests remain', { ...buildRateLimitHeaders(500), 'retry-after': '30' }, true, 30],
  ['the later of `retry-after` and the reset time', { ...buildRateLimitHeaders(0), 'retry-after': '30' }, true, 601],
  ['a minute if there is no `retry-after` and requests remain', buildRateLimitHeaders(500), true, 60],
  ['a minute when the headers are not numbers', { 'retry-after': 'soon' }, true, 60],
  ['an hour at most', { 'retry-after': '999999' }, true, 3_601],
  ['nothing while requests remain', buildRateLimitHeaders(1), false, null],
])('the GitHub rate limit tracker waits for %s', (_, headers, isLimited, seconds) => {
  const tracker = createRateLimitTracker(() => NOW);

  tracker.observe(headers, isLimited);

  expect(tracker.retryAt()).toBe(seconds === null ? null : NOW + seconds * 1_000);
});

test('the rate limit counts as low with under 10% of requests left, until the window resets', () => {
  let now = NOW;
  const tracker = createRateLimitTracker(() => now);

  tracker.observe(buildRateLimitHeaders(100), false);
  const isLowAtTenth = tracker.isLow();
  tracker.observe(buildRateLimitHeaders(99), false);
  const isLowBelowTenth = tracker.isLow();
  now += 601_000;

  expect([isLowAtTenth, isLowBelowTenth, tracker.isLow()]).toEqual([false, true, false]);
});
