import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/model/rollout.ts';
import type { Sample } from '../../../src/model/sample.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import { baking, counters, evidenceOf, returning, START, type Totals } from '../rollout/folding.ts';

const at = (seconds: number): number => START + seconds * 1_000;

/** One scrape: the canary never fails; stable's series is that of `pod`, or a router's without one. */
const scraped = (rollout: Rollout, seconds: number, totals: Totals, pod: string | null): Rollout => {
  const of = (value: number) => [{ id: pod ?? 'router', pod, points: [[at(seconds), value] as const] }];
  const stable: Sample = {
    metric: 'errors',
    arm: 'stable',
    kind: 'counters',
    failures: of(totals[0]),
    requests: of(totals[1]),
  };
  return recordMetricSamples(
    rollout,
    ['errors'],
    [counters('canary', [0, seconds * 50], at(seconds)), stable],
    at(seconds),
  );
};

/** The way back is given up after 16 s, and the traffic returns after 25. */
const updated = (rollout: Rollout): Rollout => {
  const back = returning(rollout, 8_000);
  return { ...back, committedAt: at(16), stage: { ...back.stage, since: at(25) } };
};

describe('the scrape in which stable was updated', () => {
  test.each([
    ['a router’s series', null],
    ['a pod that was there before', 'old'],
  ])('is no evidence against the updated stable in %s, and the next one is', (_series, pod) => {
    const before = scraped(scraped(baking(), 0, [0, 0], pod), 15, [500, 500], pod);
    const mixed = scraped(updated(before), 30, [800, 900], pod);

    expect(evidenceOf(mixed).subject).toEqual({ failures: 0, requests: 0 });
    expect(evidenceOf(scraped(mixed, 45, [840, 1_000], pod)).subject).toEqual({ failures: 40, requests: 100 });
  });

  test('is evidence in a pod of the new version', () => {
    const found = scraped(updated(scraped(baking(), 15, [0, 0], 'old')), 20, [0, 0], 'new');

    expect(evidenceOf(scraped(found, 35, [40, 100], 'new')).subject).toEqual({ failures: 40, requests: 100 });
  });
});
