import { describe, expect, test } from 'vitest';
import { collectFindings } from '../../../../src/base/findings/finding.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { findIdlePeriod } from '../../../../src/core/analysis/service/idle-period.ts';
import { checkTrafficIsSufficient } from '../../../../src/core/analysis/service/traffic-estimate.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { stringWithFragments } from '../../adapters/providers/findings.ts';

const MINUTE = 60_000;

/** Builds the history of one pod's request counter, by default over 15 minutes. */
const buildHistory = (perMinute: number, minutes = 15): Sample => ({
  metric: 'errors',
  version: 'stable',
  kind: 'counters',
  requests: [
    {
      id: 'a',
      pod: 'a',
      points: Array.from({ length: minutes + 1 }, (_, minute) => [minute * MINUTE, minute * perMinute] as const),
    },
  ],
  failures: [],
});

const { analysis } = buildTestSpec({});
const buildStepSettings = (minRequests = 20) => ({
  steps: [5, 20, 50].map((percent) => ({ weight: percent * 100, intervalMs: MINUTE, needsApproval: false })),
  analysis: { ...analysis, minRequests, isMinRequestsPerStep: true as const },
  metrics: [],
  noDataTimeoutMs: 5 * MINUTE,
});

const findWarning = (history: Sample | null, settings: Parameters<typeof checkTrafficIsSufficient>[2]) =>
  collectFindings((report) => checkTrafficIsSufficient('metric "errors"', history, settings, report))[0] ?? null;

describe('low traffic without `min-requests`', () => {
  const byDefault = { ...buildStepSettings(), analysis };

  test('does not warn about a step with little traffic if `min-requests` is unset', () => {
    expect(findWarning(buildHistory(12), byDefault)).toBeNull();
  });

  test.each([0, 4])('warns that %i requests a minute are too few for the whole rollout', (perMinute) => {
    expect(findWarning(buildHistory(perMinute), byDefault)).toMatchObject({
      severity: 'warning',
      code: 'metric-no-data',
      failsHealthyRelease: true,
      advice: expect.stringContaining('`on-no-data: ignore`'),
    });
  });
});

describe('traffic that is too low for `min-requests`', () => {
  test('warns about low traffic, and suggests a weight, an interval and `min-requests`', () => {
    const finding = findWarning(buildHistory(12), buildStepSettings());

    expect(finding).toMatchObject({ rule: 'metrics-low-traffic', severity: 'warning', code: 'metric-no-data' });
    expect(finding?.message).toEqual(stringWithFragments('12', '5%', '3', '20'));
    expect(finding?.advice).toEqual(stringWithFragments('28', '34m', '`min-requests: 3`'));
  });

  test('suggests `on-no-data: ignore` if there is no traffic at all', () => {
    const finding = findWarning(buildHistory(0), buildStepSettings());

    expect(finding?.message).toEqual(stringWithFragments('15m', '6m'));
    expect(finding?.advice).toContain('`on-no-data: ignore`');
  });

  test.each([
    ['there is enough traffic', buildHistory(100), buildStepSettings()],
    ['a step requires fewer requests', buildHistory(12), buildStepSettings(3)],
    ['the history is too short', buildHistory(12, 1), buildStepSettings()],
    ['there is no history', null, buildStepSettings()],
  ])('does not warn about low traffic if %s', (_, sample, settings) => {
    expect(findWarning(sample, settings)).toBeNull();
  });
});

test.each([
  [
    'one trial',
    'counted',
    [
      [0, 0, 17, 17],
      [0, 0, 1, 1],
    ],
    18,
  ],
  ['a burst in an app that ignores scrapes', 'not-counted', [[0, 0, 17, 17]], undefined],
  [
    'a burst on two pods',
    'counted',
    [
      [0, 0, 17, 17],
      [0, 0, 15, 15],
    ],
    undefined,
  ],
  ['a large burst', 'counted', [[0, 0, 100, 100]], undefined],
  ['a single request', 'counted', [[0, 0, 1, 1]], undefined],
  ['steady traffic', 'counted', [[0, 17, 34, 51]], undefined],
])('tells trial scrapes from users, given %s', (_, scrapeCounting, counters, trialScrapes) => {
  const requests = counters.map((values, pod) => ({
    id: `${pod}`,
    pod: `${pod}`,
    points: values.map((value, minute) => [minute * MINUTE, value] as const),
  }));
  const history: Sample = { metric: 'errors', version: 'stable', kind: 'counters', requests, failures: [] };

  expect(findIdlePeriod(history, { scrapeCounting } as Signals)?.trialScrapes).toBe(trialScrapes);
});
