import { expect, test } from 'vitest';
import { findDegradation, type ServiceWindows } from '../../../../src/core/analysis/questions/whole-service.ts';

const counts = (failures: number, requests: number) => ({ failures, requests });
const NO_REQUESTS = counts(0, 0);
const BROKEN = counts(120, 300);
const OUTAGE = { canary: 'healthy', ratio: 0.4 } as const;

const buildWindows = (stable: ServiceWindows['stable'], canary: ServiceWindows['canary']): ServiceWindows => ({
  usualRatio: 0.002,
  limit: 0.012,
  dispersion: 1,
  stable,
  canary,
  stableCuts: [stable],
  canarySinceOnset: canary,
});

test.each([
  ['no failure in 20 requests', 'healthy', counts(0, 20)],
  ['no failure in 3 requests', 'unknown', counts(0, 3)],
  ['no requests', 'unknown', NO_REQUESTS],
  ['one stray failure', 'unknown', counts(1, 5)],
  ["half of stable's error rate", 'degraded', counts(4, 20)],
  ["an eighth of stable's error rate", 'degraded', counts(15, 300)],
])('beside a broken stable, a canary with %s is %s', (_, expected, canary) => {
  expect(findDegradation(buildWindows(BROKEN, canary), null)?.canary).toBe(expected);
});

test('one success does not prove a canary healthy beside a stable that fails every request', () => {
  expect(findDegradation(buildWindows(counts(300, 300), counts(0, 1)), null)?.canary).toBe('unknown');
});

test('a canary that fails beside a healthy stable is left to the comparison', () => {
  expect(findDegradation(buildWindows(counts(1, 300), counts(10, 20)), null)).toBeNull();
});

test("failures that are missing from one cut of stable's scrapes are a burst or a sick pod", () => {
  const windows = { ...buildWindows(BROKEN, counts(0, 20)), stableCuts: [BROKEN, counts(0, 200)] };

  expect(findDegradation(windows, null)).toBeNull();
});

test('a stable without requests stays broken, and the canary is still held to its history', () => {
  expect(findDegradation(buildWindows(NO_REQUESTS, counts(0, 300)), OUTAGE)).toEqual(OUTAGE);
  expect(findDegradation(buildWindows(NO_REQUESTS, counts(30, 300)), OUTAGE)?.canary).toBe('degraded');
});

test('a degradation ends once stable serves requests without failures', () => {
  const windows = buildWindows(counts(0, 300), counts(0, 20));

  expect(findDegradation(windows, OUTAGE)).toBeNull();
  expect(findDegradation(windows, { canary: 'degraded', ratio: 0.4 })).toBeNull();
});
