import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { recordMetricSamples } from '../../../../src/core/rollout/machine/metrics.ts';
import {
  buildErrorCounterSample,
  buildRolloutAtFirstWeight,
  type CounterTotals,
  getFirstMetricEvidence,
  ROLLOUT_START,
  withTrafficReturningToStable,
} from '../rollout/metric-polls.ts';

const toTimestamp = (seconds: number): number => ROLLOUT_START + seconds * 1_000;

/**
 * Records one scrape in which the canary has no failures. Stable's series belongs to `pod`, or to a router if `pod` is
 * null.
 */
const recordScrape = (rollout: Rollout, seconds: number, totals: CounterTotals, pod: string | null): Rollout => {
  const buildSeries = (value: number) => [
    { id: pod ?? 'router', pod, points: [[toTimestamp(seconds), value] as const] },
  ];
  const stable: Sample = {
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    failures: buildSeries(totals[0]),
    requests: buildSeries(totals[1]),
  };
  return recordMetricSamples(
    rollout,
    ['errors'],
    [buildErrorCounterSample('canary', [0, seconds * 50], toTimestamp(seconds)), stable],
    toTimestamp(seconds),
  );
};

/** Returns the rollout with the point of no return at 16s, and with traffic returning to stable from 25s. */
const withStableUpdated = (rollout: Rollout): Rollout => {
  const returningRollout = withTrafficReturningToStable(rollout, 8_000);
  return updateRollout(returningRollout, {
    promotion: { committedAt: toTimestamp(16) },
    stage: { ...returningRollout.stage, since: toTimestamp(25) },
  });
};

describe('the scrape interval in which stable was updated', () => {
  test.each([
    ['a router’s series', null],
    ['an old pod’s series', 'old'],
  ])('ignores the scrape that spans stable’s update in %s, and analyses the next one', (_series, pod) => {
    const before = recordScrape(recordScrape(buildRolloutAtFirstWeight(), 0, [0, 0], pod), 15, [500, 500], pod);
    const mixed = recordScrape(withStableUpdated(before), 30, [800, 900], pod);

    expect(getFirstMetricEvidence(mixed).subject).toEqual({ failures: 0, requests: 0 });
    expect(getFirstMetricEvidence(recordScrape(mixed, 45, [840, 1_000], pod)).subject).toEqual({
      failures: 40,
      requests: 100,
    });
  });

  test('analyses the scrapes of a new stable pod from the start', () => {
    const withNewPod = recordScrape(
      withStableUpdated(recordScrape(buildRolloutAtFirstWeight(), 15, [0, 0], 'old')),
      20,
      [0, 0],
      'new',
    );

    expect(getFirstMetricEvidence(recordScrape(withNewPod, 35, [40, 100], 'new')).subject).toEqual({
      failures: 40,
      requests: 100,
    });
  });
});
