import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../../src/model/sample.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import { describeDrainWait } from '../../../../src/rollout/machine/drain.ts';
import {
  getDrainQueryDueTime,
  recordDrainCounters,
  shouldReadDrainCounters,
} from '../../../../src/rollout/machine/drain-counters.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import { aPlan, ERRORS, LATENCY, PODS } from '../plan.ts';

const LEFT = 100_000;

/** All traffic left the canary at `LEFT`, and nothing but a query judges. */
const draining = (change: Parameters<typeof aPlan>[0] = {}): Rollout => {
  const rollout = createInitialRollout(aPlan({ metrics: [LATENCY], ...change }), 0);
  return {
    ...rollout,
    phase: 'promoting',
    stage: { ...rollout.stage, name: 'drain', since: LEFT + 1_000, verifiedAt: LEFT },
    traffic: { ...rollout.traffic, wanted: toWeightOnlyTraffic(0) },
  };
};

/** Scraped every second, from five seconds before the traffic left. */
const counter = (id: string, ...values: readonly number[]): Series => ({
  id,
  pod: id,
  points: values.map((value, index) => [LEFT - 5_000 + index * 1_000, value]),
});

const after = (rollout: Rollout, requests: readonly Series[]): Rollout => {
  const sample: Sample = { metric: 'p99', arm: 'canary', kind: 'counters', requests, failures: [] };
  return recordDrainCounters(rollout, ['p99'], [sample], LEFT + 4_000);
};

const isEmpty = (...series: readonly Series[]): boolean =>
  describeDrainWait(after(draining(), series), LEFT + 4_000) === null;

const BUSY = [0, 50, 100, 150, 200, 250];

describe('the path of a canary that only queries judge', () => {
  test('is empty when what they count rose all the time and stood still for two scrapes', () => {
    expect(isEmpty(counter('a', ...BUSY, 260, 260, 260))).toBe(true);
  });

  test.each([
    ['after one quiet scrape', [counter('a', ...BUSY, 260, 260)]],
    ['while another pod still answers', [counter('a', ...BUSY, 260, 260, 260), counter('b', ...BUSY, 260, 270, 280)]],
    ['while a pod that was busy is not told of', [counter('a', ...BUSY, 260, 260, 260), counter('b', ...BUSY)]],
    ['by a counter that rises now and then', [counter('a', 0, 0, 100, 100, 200, 200, 200, 200, 200)]],
    ['by so few requests that their absence may be chance', [counter('a', 0, 1, 2, 3, 4, 5, 5, 5, 5)]],
    ['without any series', []],
  ])('is not known to be empty %s', (_, series) => {
    expect(isEmpty(...series)).toBe(false);
  });

  test('is left alone for the whole time where the store does not answer', () => {
    const rollout = recordDrainCounters(
      draining(),
      ['p99'],
      [{ metric: 'p99', arm: 'canary', kind: 'no-data', why: 'empty' }],
      LEFT,
    );

    expect(describeDrainWait(rollout, LEFT + 29_999)).toBe('the canary to drain');
    expect(describeDrainWait(rollout, LEFT + 30_000)).toBeNull();
  });

  test('is asked about when there can be two scrapes of it', () => {
    expect(getDrainQueryDueTime(draining())).toBe(LEFT + 2_000);
  });

  test('is empty after one quiet scrape where these come every 15s', () => {
    const { timings } = aPlan();
    const throttle = draining({ timings: { ...timings, minWindowMs: 60_000 } });
    const slow = (...values: readonly number[]): Series => ({
      id: 'a',
      pod: 'a',
      points: values.map((value, index) => [LEFT - 70_000 + index * 15_000, value]),
    });

    expect(getDrainQueryDueTime(throttle)).toBe(LEFT + 15_000);
    expect(
      [slow(...BUSY), slow(...BUSY, 250)].map((one) => describeDrainWait(after(throttle, [one]), LEFT + 21_000)),
    ).toEqual(['the canary to drain', null]);
  });

  test('is not asked about where a counted metric tells, or where pods are the weight', () => {
    expect(
      [{}, { metrics: [LATENCY, ERRORS] }, { abilities: PODS }].map((one) => shouldReadDrainCounters(draining(one))),
    ).toEqual([true, false, false]);
  });
});
