import { describe, expect, test } from 'vitest';
import { scrapedOnce } from '../../src/analysis/baseline.ts';
import type { Sample, Series } from '../../src/rollout/model/sample.ts';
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

    expect(scrapedOnce(target, twice)).toEqual(sampleOf(via('checkout-canary', label)));
  });

  test('keep the series of the only Service that is scraped', () => {
    expect(scrapedOnce(target, sampleOf(via('checkout')))).toEqual(sampleOf(via('checkout')));
  });
});
