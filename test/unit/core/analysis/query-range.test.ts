import { describe, expect, test } from 'vitest';
import type { PlannedQuery } from '../../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { VersionRole } from '../../../../src/base/util/units.ts';
import { shortenQueryRanges } from '../../../../src/core/analysis/thresholds/query-range.ts';
import { recordMetricSamples } from '../../../../src/core/rollout/machine/metrics.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricState,
  ROLLOUT_START,
  withTrafficReturningToStable,
} from '../rollout/metric-polls.ts';
import { P99_THRESHOLD_METRIC } from '../rollout/plan.ts';

const WORKLOAD_SELECTOR = 'r{workload="{{deployment}}"}';
const RELATIVE_THRESHOLD = { max: null, maxIncrease: 0.2 };
const NOW = ROLLOUT_START + 40_000;

const shortenRanges = (
  query: string,
  version: VersionRole = 'canary',
  change: Partial<PlannedQuery> = {},
  rollout = buildRolloutAtFirstWeight(),
) => shortenQueryRanges(rollout, { ...P99_THRESHOLD_METRIC, query, ...change }, version, NOW);

describe('shortenQueryRanges', () => {
  test('shortens the canary’s ranges to the rollout’s start, and lists the excluded parts', () => {
    expect(shortenRanges(`sum(rate(${WORKLOAD_SELECTOR}[5m])) + sum(rate(${WORKLOAD_SELECTOR} [ 1m30s ]))`)).toEqual({
      query: `sum(rate(${WORKLOAD_SELECTOR}[40s])) + sum(rate(${WORKLOAD_SELECTOR} [ 40s ]))`,
      periodStart: ROLLOUT_START,
      cutOffSelectors: [`${WORKLOAD_SELECTOR}[260s]`, `${WORKLOAD_SELECTOR}[50s]`],
    });
  });

  test('leaves out a control, whose pods have the canary’s name', () => {
    const rollout = buildRolloutAtFirstWeight();
    const rechecks = [{ control: { endedAt: NOW - 15_000 } }] as unknown as Rollout['analysis']['rechecks'] & object;
    const afterControl = { ...rollout, analysis: { ...rollout.analysis, rechecks } };

    expect(shortenRanges(`rate(${WORKLOAD_SELECTOR}[5m])`, 'canary', {}, afterControl)?.query).toBe(
      `rate(${WORKLOAD_SELECTOR}[15s])`,
    );
  });

  test('leaves ranges unchanged in strings, in comments and on series that belong to neither version', () => {
    const query = (range: string): string =>
      `rate(r{path="a{b}[5m]", pod=~"{{pods}}"}[${range}]) / rate(all{namespace="{{namespace}}"}[1h]) # ${WORKLOAD_SELECTOR}[5m]`;

    expect(shortenRanges(query('5m'))?.query).toBe(query('40s'));
  });

  test.each([
    ['is within the rollout', `rate(${WORKLOAD_SELECTOR}[30s])`],
    ['is {{window}}', `rate(${WORKLOAD_SELECTOR}[{{window}}])`],
    ['is subtracted from another range', `rate(${WORKLOAD_SELECTOR}[1m]) - rate(${WORKLOAD_SELECTOR}[30m])`],
    ['divides another range', `rate(${WORKLOAD_SELECTOR}[1m]) / rate(${WORKLOAD_SELECTOR}[30m])`],
    ['has an offset', `rate(${WORKLOAD_SELECTOR}[5m] offset 1m)`],
    ['is in a subquery', `max_over_time(rate(${WORKLOAD_SELECTOR}[1m])[5m:])`],
  ])('does not shorten a range that %s', (_where, query) => expect(shortenRanges(query)).toBeNull());

  test.each([
    [`rate(${WORKLOAD_SELECTOR}[5m])`, true],
    [`increase(${WORKLOAD_SELECTOR}[5m]) / increase(${WORKLOAD_SELECTOR}[5m])`, true],
    [`increase(${WORKLOAD_SELECTOR}[5m])`, false],
    [`max_over_time(${WORKLOAD_SELECTOR}[5m])`, false],
  ])(
    'shortens stable’s range for `max-increase` only if the value is independent of its length: %s',
    (query, isShortened) => {
      expect(shortenRanges(query, 'stable', RELATIVE_THRESHOLD)?.periodStart).toBe(
        isShortened ? ROLLOUT_START : undefined,
      );
      expect(shortenRanges(query, 'stable')).toBeNull();
    },
  );

  test('shortens the updated stable’s rate range to the time since traffic returned', () => {
    const returningRollout = withTrafficReturningToStable(buildRolloutAtFirstWeight(), 8_000);
    const rollout = { ...returningRollout, stage: { ...returningRollout.stage, since: NOW - 10_000 } };

    expect(shortenRanges(`rate(${WORKLOAD_SELECTOR}[5m])`, 'stable', {}, rollout)?.query).toBe(
      `rate(${WORKLOAD_SELECTOR}[10s])`,
    );
    expect(shortenRanges(`max_over_time(${WORKLOAD_SELECTOR}[5m])`, 'stable', {}, rollout)).toBeNull();
  });
});

/**
 * A query's value over its whole range, and over the shortened range. The second is null if the shortened range has no
 * data.
 */
type RangeValues = readonly [whole: number, cut?: number | null];

const buildValueSample = (version: VersionRole, [value, shortenedValue]: RangeValues): Sample => {
  const whole = { metric: 'p99', version, kind: 'value', value, at: NOW } as const;
  if (shortenedValue === undefined) return whole;
  return {
    ...whole,
    shortenedRangeSample:
      shortenedValue === null ? { ...whole, kind: 'no-data', why: 'empty' } : { ...whole, value: shortenedValue },
  };
};

const getVerdictKind = (rollout: Rollout, canary: RangeValues, stable: RangeValues): string =>
  getFirstMetricState(
    recordMetricSamples(
      rollout,
      ['p99'],
      [buildValueSample('canary', canary), buildValueSample('stable', stable)],
      NOW,
    ),
  ).verdict.kind;

describe('analysis of a value from a shortened range', () => {
  const rolloutWithMax = buildRolloutAtFirstWeight({ metrics: [P99_THRESHOLD_METRIC] });

  test.each<[string, RangeValues, string]>([
    ['passes a good canary after a bad one', [0.9, 0.1], 'pass'],
    ['fails a bad canary after a good one', [0.2, 0.9], 'failed'],
    ['stays pending if only the earlier canary has data', [0.1, null], 'pending'],
  ])('analysis with a shortened range %s', (_does, canary, verdict) =>
    expect(getVerdictKind(rolloutWithMax, canary, [0.1])).toBe(verdict),
  );

  test('does not let a past incident on stable excuse the canary', () => {
    expect(
      getVerdictKind(
        buildRolloutAtFirstWeight({ metrics: [{ ...P99_THRESHOLD_METRIC, ...RELATIVE_THRESHOLD }] }),
        [0.3],
        [0.6, 0.1],
      ),
    ).toBe('failed');
  });

  test.each<[string, RangeValues, string]>([
    ['passes an updated stable that fixes the old version', [0.9, 0.1], 'pass'],
    ['fails an updated stable that is as bad as the old one', [0.9, 0.9], 'failed'],
    ['does not apply a threshold for minutes to the updated stable’s first seconds', [0.2, 0.6], 'pass'],
  ])('analysis with a shortened range after stable’s update %s', (_does, stable, verdict) =>
    expect(getVerdictKind(withTrafficReturningToStable(rolloutWithMax, 8_000), [0.1], stable)).toBe(verdict),
  );
});

describe('a total of the updated stable that is below `min`', () => {
  const analyseUpdatedStable = (query: string, canaryWeight: number, stable: RangeValues): string => {
    const returningRollout = withTrafficReturningToStable(
      buildRolloutAtFirstWeight({ metrics: [{ ...P99_THRESHOLD_METRIC, query, max: null, min: 100 }] }),
      canaryWeight,
    );
    return getVerdictKind(
      { ...returningRollout, stage: { ...returningRollout.stage, since: NOW - 60_000 } },
      [500],
      stable,
    );
  };

  test.each<[string, string, number, RangeValues, string]>([
    ['is enough for a fifth of the traffic', `sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 8_000, [50, 21], 'pass'],
    ['is too low even for a fifth of the traffic', `sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 8_000, [50, 19], 'failed'],
    ['is too low for all traffic', `sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 0, [50, 99], 'failed'],
    ['is enough for a fifth of the range', `sum(increase(${WORKLOAD_SELECTOR}[5m]))`, 0, [50, 21], 'pass'],
    ['is too low even for a fifth of the range', `sum(increase(${WORKLOAD_SELECTOR}[5m]))`, 0, [50, 19], 'failed'],
    ['is enough for pods that are younger than the range', `sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 0, [21], 'pass'],
    [
      'is enough for a fifth of the traffic in the window',
      `sum(rate(${WORKLOAD_SELECTOR}[{{window}}]))`,
      8_000,
      [21],
      'pass',
    ],
    ['is too low for all traffic in the window', `sum(rate(${WORKLOAD_SELECTOR}[{{window}}]))`, 0, [99], 'failed'],
    [
      'is a ratio, not a total',
      `100 * sum(rate(${WORKLOAD_SELECTOR}[5m])) / sum(rate(${WORKLOAD_SELECTOR}[5m]))`,
      8_000,
      [50, 99],
      'failed',
    ],
    ['is a difference, not a total', `101 - sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 8_000, [50, 99], 'failed'],
  ])('prorates `min` only for totals, given an updated stable whose value %s', (_is, query, weight, stable, kind) =>
    expect(analyseUpdatedStable(query, weight, stable)).toBe(kind),
  );
});

describe('a canary rate below `min` while the canary is younger than the range', () => {
  const recordCanaryValue = (query: string, value: number): Rollout => {
    const rollout = buildRolloutAtFirstWeight({ metrics: [{ ...P99_THRESHOLD_METRIC, query, max: null, min: 100 }] });
    const withTraffic = { ...rollout, traffic: { ...rollout.traffic, firstTrafficAt: ROLLOUT_START } };
    return recordMetricSamples(
      withTraffic,
      ['p99'],
      [buildValueSample('canary', [value]), buildValueSample('stable', [500])],
      NOW,
    );
  };

  test('passes with a warning if the rate meets `min` prorated for the canary’s time with traffic', () => {
    const rollout = recordCanaryValue(`sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 14);

    expect(getFirstMetricState(rollout).verdict.kind).toBe('pass');
    expect(rollout.record.warnings).toHaveLength(1);
  });

  test.each([
    ['is too low even for the canary’s age', `sum(rate(${WORKLOAD_SELECTOR}[5m]))`, 5],
    ['uses {{window}}', `sum(rate(${WORKLOAD_SELECTOR}[{{window}}]))`, 99],
    ['is a difference of two rates', `sum(rate(${WORKLOAD_SELECTOR}[1m])) - sum(rate(${WORKLOAD_SELECTOR}[30m]))`, 99],
  ])('fails a canary rate below `min` that %s', (_, query, value) =>
    expect(getFirstMetricState(recordCanaryValue(query, value)).verdict.kind).toBe('failed'),
  );
});
