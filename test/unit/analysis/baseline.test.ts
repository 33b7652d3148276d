import { describe, expect, test } from 'vitest';
import { compareWithStableBaseline, withoutDuplicateScrapes } from '../../../src/analysis/baseline.ts';
import { computeEvidenceScore } from '../../../src/analysis/evidence.ts';
import { createEvidenceStream, NO_REQUEST_COUNTS } from '../../../src/analysis/metric-state.ts';
import type { EvidenceStream, RequestCounts } from '../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../src/model/sample.ts';
import { randomStream } from '../../sandbox/random.ts';
import { targetOf } from '../routers/routes.ts';

const target = targetOf([], { selectors: { stable: { app: 'checkout' }, canary: { app: 'checkout-canary' } } });

const via = (service: string, label = 'service'): Series => ({
  id: JSON.stringify([[label, service]]),
  pod: 'checkout-canary-7d9f6-aaaaa',
  points: [[1_000, 5]],
});

const sampleOf = (...series: readonly Series[]): Sample => ({
  metric: 'errors',
  arm: 'canary',
  kind: 'counters',
  requests: series,
  failures: series,
});

describe('canary pods behind a switched Service', () => {
  test.each(['service', 'kubernetes_name'])('are counted once if both Services are scraped (label %s)', (label) => {
    const twice = sampleOf(via('checkout', label), via('checkout-canary', label));

    expect(withoutDuplicateScrapes(target, twice)).toEqual(sampleOf(via('checkout-canary', label)));
  });

  test('keep the series of the only Service that is scraped', () => {
    expect(withoutDuplicateScrapes(target, sampleOf(via('checkout')))).toEqual(sampleOf(via('checkout')));
  });
});

describe("the test against stable's baseline", () => {
  const ROLLBACK_ODDS = 30;

  /** The highest evidence score over the polls. */
  const highest = (baseline: RequestCounts, polls: readonly RequestCounts[], phi = 1): number => {
    const settings = { steps: 2, tolerance: 1.1, phi, ceiling: null, floor: null };
    let stream: EvidenceStream = {
      ...createEvidenceStream(null),
      total: { stable: baseline, canary: NO_REQUEST_COUNTS },
    };
    const scores = polls.map((subject) => {
      const evidence = compareWithStableBaseline(
        stream,
        { step: 1, subject, reference: NO_REQUEST_COUNTS, frozen: null },
        settings,
      );
      stream = { ...stream, evidence };
      return computeEvidenceScore(evidence, settings);
    });
    return Math.max(...scores);
  };

  test('rolls back a version that fails half of its requests, with a small baseline and bursts allowed for', () => {
    const polls = Array.from({ length: 10 }, () => ({ requests: 20, failures: 10 }));

    expect(highest({ requests: 77, failures: 0 }, polls, 5)).toBeGreaterThan(ROLLBACK_ODDS);
  });

  test.each([0.002, 0.05])('rolls back at most 1 in 30 good versions at an error rate of %f, over 40 polls', (rate) => {
    const random = randomStream(38);
    const drawn = (requests: number): RequestCounts => ({
      requests,
      failures: Array.from({ length: requests }, random).filter((luck) => luck < rate).length,
    });
    const runs = Array.from({ length: 300 }, () =>
      highest(
        drawn(500),
        Array.from({ length: 40 }, () => drawn(125)),
      ),
    );

    expect(runs.filter((score) => score >= ROLLBACK_ODDS).length).toBeLessThanOrEqual(300 / ROLLBACK_ODDS);
  });
});
