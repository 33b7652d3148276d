import { describe, expect, test } from 'vitest';
import { checkTrafficIsSufficient } from '../../../src/analysis/traffic-estimate.ts';
import type { Sample } from '../../../src/model/sample.ts';
import { aSpec } from '../../fakes/spec.ts';
import { naming } from '../providers/findings.ts';

const MINUTE = 60_000;

/** One pod's counter over 15 minutes. */
const past = (perMinute: number, minutes = 15): Sample => ({
  metric: 'errors',
  arm: 'stable',
  kind: 'counters',
  requests: [
    {
      id: 'a',
      pod: 'a',
      points: Array.from({ length: minutes + 1 }, (_, at) => [at * MINUTE, at * perMinute] as const),
    },
  ],
  failures: [],
});

const { judgement } = aSpec({});
const plan = (minRequests = 20) => ({
  steps: [5, 20, 50].map((percent) => ({ weight: percent * 100, intervalMs: MINUTE, approval: false })),
  judgement: { ...judgement, minRequests, isPerStep: true as const },
  noDataTimeoutMs: 5 * MINUTE,
});

describe('without `min-requests`', () => {
  const byDefault = { ...plan(), judgement };

  test('a step with too little traffic is no finding', () => {
    expect(checkTrafficIsSufficient('metric "errors"', past(12), byDefault)).toBeNull();
  });

  test.each([0, 4])('%i requests a minute are too few for the whole rollout', (perMinute) => {
    expect(checkTrafficIsSufficient('metric "errors"', past(perMinute), byDefault)).toMatchObject({
      severity: 'warning',
      code: 'metric-no-data',
      cannotSucceed: true,
      advice: expect.stringContaining('`on-no-data: ignore`'),
    });
  });
});

describe('traffic that cannot fill a step', () => {
  test('is told with what would do', () => {
    const found = checkTrafficIsSufficient('metric "errors"', past(12), plan());

    expect(found).toMatchObject({ rule: 'metrics-low-traffic', severity: 'warning', code: 'metric-no-data' });
    expect(found?.message).toEqual(naming('12', '5%', '3', '20'));
    expect(found?.advice).toEqual(naming('28', '34m', '`min-requests: 3`'));
  });

  test('is told where there is none at all', () => {
    const found = checkTrafficIsSufficient('metric "errors"', past(0), plan());

    expect(found?.message).toEqual(naming('5%', ' 0 ', '20'));
    expect(found?.advice).toContain('`on-no-data: ignore`');
  });

  test.each([
    ['there is enough', past(100), plan()],
    ['fewer are asked for', past(12), plan(3)],
    ['the past is too short to tell', past(12, 1), plan()],
    ['there is no past', null, plan()],
  ])('is none where %s', (_, sample, asked) => {
    expect(checkTrafficIsSufficient('metric "errors"', sample, asked)).toBeNull();
  });
});
