import { describe, expect, test } from 'vitest';
import type { EvidenceStream, RequestCounts } from '../../../../src/base/model/evidence.ts';
import type { Sample, Series } from '../../../../src/base/model/sample.ts';
import { compareWithStableBaseline, withoutDuplicateScrapes } from '../../../../src/core/analysis/counting/baseline.ts';
import { createSequentialTestState } from '../../../../src/core/analysis/counting/metric-state.ts';
import { computeEvidenceScore, ZERO_COUNTS } from '../../../../src/core/analysis/statistics/evidence.ts';
import { createRandomStream } from '../../../sandbox/random.ts';
import { buildRouterTarget } from '../../adapters/routers/routes.ts';

const target = buildRouterTarget([], {
  selectors: { stable: { app: 'checkout' }, canary: { app: 'checkout-canary' } },
});

const buildServiceSeries = (service: string, label = 'service'): Series => ({
  id: JSON.stringify([[label, service]]),
  pod: 'checkout-canary-7d9f6-aaaaa',
  points: [[1_000, 5]],
});

const buildCanarySample = (...series: readonly Series[]): Sample => ({
  metric: 'errors',
  version: 'canary',
  kind: 'counters',
  requests: series,
  failures: series,
});

describe('canary pods behind a switched Service', () => {
  test.each(['service', 'kubernetes_name'])(
    'counts a canary pod once if both Services are scraped (label %s)',
    (label) => {
      const duplicatedSample = buildCanarySample(
        buildServiceSeries('checkout', label),
        buildServiceSeries('checkout-canary', label),
      );

      expect(withoutDuplicateScrapes(target, duplicatedSample)).toEqual(
        buildCanarySample(buildServiceSeries('checkout-canary', label)),
      );
    },
  );

  test('keeps the series if only one Service is scraped', () => {
    expect(withoutDuplicateScrapes(target, buildCanarySample(buildServiceSeries('checkout')))).toEqual(
      buildCanarySample(buildServiceSeries('checkout')),
    );
  });
});

describe("the test against stable's baseline", () => {
  const ROLLBACK_ODDS = 30;

  /** Returns the highest evidence score that any of the polls reaches. */
  const computePeakScore = (baseline: RequestCounts, polls: readonly RequestCounts[], dispersion = 1): number => {
    const settings = { stepCount: 2, tolerance: 1.1, dispersion, ceiling: null, floor: null };
    let stream: EvidenceStream = {
      ...createSequentialTestState(null),
      total: { stable: baseline, canary: ZERO_COUNTS },
    };
    const scores = polls.map((subject) => {
      const evidence = compareWithStableBaseline(
        stream,
        { step: 1, subject, reference: ZERO_COUNTS, referenceUpperLimit: null },
        settings,
      );
      stream = { ...stream, evidence };
      return computeEvidenceScore(evidence, settings);
    });
    return Math.max(...scores);
  };

  test('rolls back a version that fails half of its requests, despite a small baseline and a phi of 5', () => {
    const polls = Array.from({ length: 10 }, () => ({ requests: 20, failures: 10 }));

    expect(computePeakScore({ requests: 77, failures: 0 }, polls, 5)).toBeGreaterThan(ROLLBACK_ODDS);
  });

  test.each([0.002, 0.05])('rolls back at most 1 in 30 good versions at an error rate of %f, over 40 polls', (rate) => {
    const random = createRandomStream(38);
    const drawCounts = (requests: number): RequestCounts => ({
      requests,
      failures: Array.from({ length: requests }, random).filter((draw) => draw < rate).length,
    });
    const runs = Array.from({ length: 300 }, () =>
      computePeakScore(
        drawCounts(500),
        Array.from({ length: 40 }, () => drawCounts(125)),
      ),
    );

    expect(runs.filter((score) => score >= ROLLBACK_ODDS).length).toBeLessThanOrEqual(300 / ROLLBACK_ODDS);
  });
});
