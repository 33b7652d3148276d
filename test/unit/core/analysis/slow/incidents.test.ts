import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { PodInterval } from '../../../../../src/core/analysis/counting/intervals.ts';
import { estimateDispersionAndTolerance } from '../../../../../src/core/analysis/service/overdispersion-estimate.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import { createMulberry32Random } from '../../rollout/random.ts';
import { drawPoissonCount } from '../../rollout/stable-history.ts';

/** The seed is fixed, and fast-check prints it when a property fails. */
const PROPERTY_OPTIONS = { seed: 20_261_228, numRuns: chooseCaseCount(150, 1_500) };
const HISTORY_SECONDS = 900;

interface SimulatedService {
  readonly seed: number;
  readonly pods: number;
  readonly scrapeSeconds: number;
  readonly rps: number;
  /** Each failure is followed by this many failed retries. */
  readonly retries?: number;
  /** True if the retries go to the same pod. By default each goes to a random pod. */
  readonly staysOnPod?: boolean;
}

interface Incident {
  readonly from: number;
  readonly seconds: number;
  readonly errorRate: number;
}

/** Generates 15 minutes of history with an error rate of 0.4%. Each pod is scraped at its own offset. */
const generateHistory = (service: SimulatedService, incidents: readonly Incident[] = []): readonly PodInterval[] => {
  const { seed, pods, scrapeSeconds, rps, retries = 0, staysOnPod = false } = service;
  const random = createMulberry32Random(seed);
  const ticks = new Map<string, { pod: string; from: number; to: number; requests: number; failures: number }>();
  const addCounts = (pod: number, second: number, requests: number, failures: number): void => {
    const offset = Math.floor((pod * scrapeSeconds) / pods);
    const from = Math.floor((second - offset) / scrapeSeconds) * scrapeSeconds + offset;
    const empty = { pod: `pod-${pod}`, from: from * 1000, to: (from + scrapeSeconds) * 1000, requests: 0, failures: 0 };
    const tick = ticks.get(`${pod} ${from}`) ?? empty;
    ticks.set(`${pod} ${from}`, { ...tick, requests: tick.requests + requests, failures: tick.failures + failures });
  };
  for (let second = 0; second < HISTORY_SECONDS; second += 1) {
    const errorRate = incidents.find(({ from, seconds }) => second >= from && second < from + seconds)?.errorRate ?? 0;
    for (let pod = 0; pod < pods; pod += 1) {
      const failures = drawPoissonCount(random, (rps / pods) * errorRate);
      addCounts(pod, second, failures + drawPoissonCount(random, (rps / pods) * (1 - errorRate)), failures);
      for (let left = drawPoissonCount(random, (rps / pods) * 0.004); left > 0; left -= 1)
        for (let attempt = 0; attempt <= retries; attempt += 1)
          addCounts(attempt === 0 || staysOnPod ? pod : Math.floor(random() * pods), second, 1, 1);
    }
  }
  return [...ticks.values()];
};

const estimateBurstSize = (service: SimulatedService, incidents?: readonly Incident[]): number =>
  estimateDispersionAndTolerance(generateHistory(service, incidents), 1).dispersion;

const computeMedianBurstSize = (service: Omit<SimulatedService, 'seed'>, incidents?: readonly Incident[]): number =>
  Array.from({ length: 21 }, (_, seed) => estimateBurstSize({ ...service, seed }, incidents)).sort(
    (a, b) => a - b,
  )[10] ?? 0;

describe('the burst size estimated from a history with incidents', () => {
  test('phi stays below the warning threshold after up to three incidents within 5 of the 15 minutes', async () => {
    const anyService = fc.record({
      seed: fc.nat(),
      pods: fc.constantFrom(1, 3, 10),
      scrapeSeconds: fc.constantFrom(5, 15, 30),
      rps: fc.constantFrom(12, 100),
    });
    const anyIncidents = fc.integer({ min: 1, max: 3 }).chain((count) => {
      const anyIncident = fc.record({
        from: fc.nat(HISTORY_SECONDS),
        seconds: fc.integer({ min: 1, max: 300 / count }),
        errorRate: fc.constantFrom(0.2, 0.5, 1),
      });
      return fc.array(anyIncident, { minLength: count, maxLength: count });
    });
    await fc.assert(
      fc.property(anyService, anyIncidents, (service, incidents) => {
        expect(estimateBurstSize(service, incidents)).toBeLessThan(10);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test.each([15, 30])("phi includes a proxy's two retries on other pods, with %is scrapes", (scrapeSeconds) => {
    const service = { pods: 3, scrapeSeconds, rps: 30 };
    const incident = { from: 300, seconds: 120, errorRate: 0.5 };

    expect(computeMedianBurstSize(service)).toBe(1);
    expect(computeMedianBurstSize({ ...service, retries: 2 })).toBeGreaterThan(2);
    expect(computeMedianBurstSize({ ...service, retries: 2 }, [incident])).toBeGreaterThan(2);
  });

  test('phi is 1 after an incident that fills most of the history', () => {
    const incident = { from: 200, seconds: 600, errorRate: 0.5 };

    expect(computeMedianBurstSize({ pods: 3, scrapeSeconds: 15, rps: 12 }, [incident])).toBe(1);
  });

  test('phi includes large bursts that recur', () => {
    const service = { pods: 3, scrapeSeconds: 15, rps: 100, retries: 29, staysOnPod: true };

    expect(computeMedianBurstSize(service)).toBeGreaterThan(20);
  });
});
