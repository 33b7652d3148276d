import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { OpenReading } from '../../../../src/base/model/metric.ts';
import { alignCanaryAndStableScrapes } from '../../../../src/core/analysis/counting/alignment.ts';

const buildReading = (pod: string, from: number, requests: number, failures = 0): OpenReading => ({
  ...{ pod, from: from * 1000, to: (from + 30) * 1000, requests, failures: [failures], counts: {} },
  ...{ stepIndex: 0, warmUpPhase: 'warm' },
});

const alignCanaryWithStable = (
  canary: readonly OpenReading[],
  stable: readonly OpenReading[],
  referenceTargetCount = 1,
) =>
  alignCanaryAndStableScrapes(canary, {
    testedReadings: canary,
    referenceReadings: stable,
    referenceTargetCount,
    scrapeMs: 30_000,
  });

describe('time alignment of canary and stable readings', () => {
  const canary = [buildReading('c', 40, 100, 10)];

  test('leaves a canary reading pending until stable has been scraped after it', () => {
    expect(alignCanaryWithStable(canary, [buildReading('s', 20, 900)])).toMatchObject({
      settledPairs: [],
      provisionalPairs: [],
      uncoveredReadings: canary,
    });
  });

  test('compares a canary reading with the overlapping parts of stable’s readings', () => {
    const stable = [buildReading('s', -10, 900, 9), buildReading('s', 20, 900, 9), buildReading('s', 50, 1_200, 12)];

    expect(alignCanaryWithStable(canary, stable).settledPairs).toMatchObject([
      { reference: { requests: 300 + 800, failures: [3 + 8] } },
    ]);
  });

  test('counts each of stable’s failures once, whatever its rates and the offset of the scrapes', async () => {
    const failureCounts = fc.array(fc.integer({ min: 0, max: 100 }), { minLength: 1, maxLength: 8 });
    await fc.assert(
      fc.property(failureCounts, fc.integer({ min: 1, max: 29 }), (failures, offset) => {
        const stable = [0, ...failures, 0].map((count, index) => buildReading('s', 30 * index, 100, count));
        const readings = stable.slice(1).map((_, index) => buildReading('c', 30 * index + offset, 10));
        const { settledPairs } = alignCanaryWithStable(readings, stable);

        const counted = settledPairs.reduce((sum, { reference }) => sum + (reference?.failures[0] ?? 0), 0);
        expect(counted).toBeCloseTo(
          failures.reduce((sum, count) => sum + count),
          3,
        );
      }),
    );
  });

  test('compares a canary reading provisionally with the stable pods that were scraped after it', () => {
    const stable = [buildReading('a', 15, 300, 3), buildReading('b', 30, 300, 3), buildReading('a', 45, 300, 3)];

    expect(alignCanaryWithStable(canary, stable, 2)).toMatchObject({
      settledPairs: [],
      provisionalPairs: [{ reference: { requests: 300 }, totalReferenceRequests: 600 }],
      openReadings: canary,
      uncoveredReadings: [],
    });
  });

  test('counts stable’s requests once for all canary pods', () => {
    const { settledPairs } = alignCanaryWithStable(
      [buildReading('c', 0, 50), buildReading('d', 0, 50)],
      [buildReading('s', 0, 900, 9)],
    );

    expect(settledPairs).toMatchObject([{ subject: { requests: 100 }, reference: { requests: 900, failures: [9] } }]);
  });
});
