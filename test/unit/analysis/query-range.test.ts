import { describe, expect, test } from 'vitest';
import { shortenQueryRanges } from '../../../src/analysis/query-range.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import type { Sample } from '../../../src/model/sample.ts';
import type { MeasuredSpec } from '../../../src/model/spec.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import type { VersionRole } from '../../../src/util/units.ts';
import { baking, metricOf, returning, START } from '../rollout/folding.ts';
import { LATENCY } from '../rollout/plan.ts';

const OWN = 'r{workload="{{deployment}}"}';
const COMPARED = { max: null, maxIncrease: 0.2 };
const NOW = START + 40_000;

const cut = (query: string, arm: VersionRole = 'canary', change: Partial<MeasuredSpec> = {}, rollout = baking()) =>
  shortenQueryRanges(rollout, { ...LATENCY, query, ...change }, arm, NOW);

describe('a range of a query’s own', () => {
  test('begins with the rollout for the canary, and names what it leaves out', () => {
    expect(cut(`sum(rate(${OWN}[5m])) + sum(rate(${OWN} [ 1m30s ]))`)).toEqual({
      query: `sum(rate(${OWN}[40s])) + sum(rate(${OWN} [ 40s ]))`,
      at: START,
      earlier: [`${OWN}[260s]`, `${OWN}[50s]`],
    });
  });

  test('stays as it is in a text, and for series that are of no version', () => {
    const query = (range: string): string =>
      `rate(r{path="a{b}[5m]", pod=~"{{pods}}"}[${range}]) / rate(all{namespace="{{namespace}}"}[1h]) # ${OWN}[5m]`;

    expect(cut(query('5m'))?.query).toBe(query('40s'));
  });

  test.each([
    ['is within the rollout', `rate(${OWN}[30s])`],
    ['is the window', `rate(${OWN}[{{window}}])`],
    ['is subtracted from another range', `rate(${OWN}[1m]) - rate(${OWN}[30m])`],
    ['divides another range', `rate(${OWN}[1m]) / rate(${OWN}[30m])`],
    ['has an offset', `rate(${OWN}[5m] offset 1m)`],
    ['is in a subquery', `max_over_time(rate(${OWN}[1m])[5m:])`],
  ])('is not cut where it %s', (_where, query) => expect(cut(query)).toBeNull());

  test.each([
    [`rate(${OWN}[5m])`, true],
    [`increase(${OWN}[5m]) / increase(${OWN}[5m])`, true],
    [`increase(${OWN}[5m])`, false],
    [`max_over_time(${OWN}[5m])`, false],
  ])('is cut for a stable that is compared with, if its length does not change the number: %s', (query, isCut) => {
    expect(cut(query, 'stable', COMPARED)?.at).toBe(isCut ? START : undefined);
    expect(cut(query, 'stable')).toBeNull();
  });

  test('begins with the return of the traffic for the counters of the updated stable', () => {
    const back = returning(baking(), 8_000);
    const rollout = { ...back, stage: { ...back.stage, since: NOW - 10_000 } };

    expect(cut(`rate(${OWN}[5m])`, 'stable', {}, rollout)?.query).toBe(`rate(${OWN}[10s])`);
    expect(cut(`max_over_time(${OWN}[5m])`, 'stable', {}, rollout)).toBeNull();
  });
});

/** Over the whole range, and over what is left of it; null: that has no data. */
type Shown = readonly [whole: number, cut?: number | null];

const sampleOf = (arm: VersionRole, [value, rest]: Shown): Sample => {
  const whole = { metric: 'p99', arm, kind: 'value', value, at: NOW } as const;
  if (rest === undefined) return whole;
  return { ...whole, cut: rest === null ? { ...whole, kind: 'no-data', why: 'empty' } : { ...whole, value: rest } };
};

const verdictOf = (rollout: Rollout, canary: Shown, stable: Shown): string =>
  metricOf(recordMetricSamples(rollout, ['p99'], [sampleOf('canary', canary), sampleOf('stable', stable)], NOW)).verdict
    .kind;

describe('a number whose range was cut', () => {
  const limited = baking({ metrics: [LATENCY] });

  test.each<[string, Shown, string]>([
    ['passes a good canary after a bad one', [0.9, 0.1], 'pass'],
    ['fails a bad canary after a good one', [0.2, 0.9], 'failed'],
    ['is missing where only the earlier canary has data', [0.1, null], 'pending'],
  ])('%s', (_does, canary, verdict) => expect(verdictOf(limited, canary, [0.1])).toBe(verdict));

  test('does not let an incident of stable that is over excuse the canary', () => {
    expect(verdictOf(baking({ metrics: [{ ...LATENCY, ...COMPARED }] }), [0.3], [0.6, 0.1])).toBe('failed');
  });

  test.each<[string, Shown, string]>([
    ['passes an updated stable that mends the old one', [0.9, 0.1], 'pass'],
    ['fails an updated stable that is as bad as the old one', [0.9, 0.9], 'failed'],
    ['does not hold the first seconds of the updated stable to a limit for minutes', [0.2, 0.6], 'pass'],
  ])('%s', (_does, stable, verdict) => expect(verdictOf(returning(limited, 8_000), [0.1], stable)).toBe(verdict));
});

describe('an amount of the updated stable that is below `min`', () => {
  const verdict = (query: string, canaryWeight: number, stable: Shown): string => {
    const back = returning(baking({ metrics: [{ ...LATENCY, query, max: null, min: 100 }] }), canaryWeight);
    return verdictOf({ ...back, stage: { ...back.stage, since: NOW - 60_000 } }, [500], stable);
  };

  test.each<[string, string, number, Shown, string]>([
    ['is enough for a fifth of the traffic', `sum(rate(${OWN}[5m]))`, 8_000, [50, 21], 'pass'],
    ['is too little even for that', `sum(rate(${OWN}[5m]))`, 8_000, [50, 19], 'failed'],
    ['is too little for all traffic', `sum(rate(${OWN}[5m]))`, 0, [50, 99], 'failed'],
    ['is enough for a fifth of the range', `sum(increase(${OWN}[5m]))`, 0, [50, 21], 'pass'],
    ['is too little even for that range', `sum(increase(${OWN}[5m]))`, 0, [50, 19], 'failed'],
    ['is enough for pods that are younger than the range', `sum(rate(${OWN}[5m]))`, 0, [21], 'pass'],
    ['is enough for a fifth of the traffic in the window', `sum(rate(${OWN}[{{window}}]))`, 8_000, [21], 'pass'],
    ['is too little for all traffic in the window', `sum(rate(${OWN}[{{window}}]))`, 0, [99], 'failed'],
    ['is no amount, but a share', `100 * sum(rate(${OWN}[5m])) / sum(rate(${OWN}[5m]))`, 8_000, [50, 99], 'failed'],
    ['is no amount, but a rest', `101 - sum(rate(${OWN}[5m]))`, 8_000, [50, 99], 'failed'],
  ])('%s', (_is, query, weight, stable, kind) => expect(verdict(query, weight, stable)).toBe(kind));
});

describe('a rate of the canary that is below `min` while its range is not filled', () => {
  const folded = (query: string, value: number): Rollout => {
    const rollout = baking({ metrics: [{ ...LATENCY, query, max: null, min: 100 }] });
    const served = { ...rollout, traffic: { ...rollout.traffic, firstAt: START } };
    return recordMetricSamples(served, ['p99'], [sampleOf('canary', [value]), sampleOf('stable', [500])], NOW);
  };

  test('passes with a warning where it fits the time that the canary has had traffic', () => {
    const rollout = folded(`sum(rate(${OWN}[5m]))`, 14);

    expect(metricOf(rollout).verdict.kind).toBe('pass');
    expect(rollout.warnings).toHaveLength(1);
  });

  test.each([
    ['is too little even for that time', `sum(rate(${OWN}[5m]))`, 5],
    ['is over the window', `sum(rate(${OWN}[{{window}}]))`, 99],
    ['is a difference of two rates', `sum(rate(${OWN}[1m])) - sum(rate(${OWN}[30m]))`, 99],
  ])('fails where it %s', (_, query, value) => expect(metricOf(folded(query, value)).verdict.kind).toBe('failed'));
});
