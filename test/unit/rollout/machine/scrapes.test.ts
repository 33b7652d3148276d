import { describe, expect, test } from 'vitest';
import type { MetricState, Rollout } from '../../../../src/model/rollout.ts';
import type { Series } from '../../../../src/model/sample.ts';
import type { MeasuredSpec } from '../../../../src/model/spec.ts';
import {
  getMeasurementDueTime,
  getScrapeTimeQueryDueTime,
  recordScrapeTimes,
} from '../../../../src/rollout/machine/scrapes.ts';
import type { VersionRole } from '../../../../src/util/units.ts';
import { baking, inStep, LOOK, metricOf, START } from '../folding.ts';
import { aPlan, LATENCY } from '../plan.ts';

const PLAIN: MeasuredSpec = { ...LATENCY, query: 'max(queue_length{pod=~"{{pods}}"})' };
const WINDOWED: MeasuredSpec = { ...LATENCY, query: 'sum(rate(slow_total{pod=~"{{pods}}"}[{{window}}]))' };
const RANGED: MeasuredSpec = { ...LATENCY, query: 'sum(rate(slow_total{pod=~"{{pods}}"}[5m]))' };
const NEVER = Number.POSITIVE_INFINITY;

/** The first weight stands since START, for so long; the store scrapes every 15 s. */
const held = (spec: MeasuredSpec, intervalMs = 10_000): Rollout => {
  const plan = aPlan({ metrics: [spec] });
  const steps = plan.steps.map((step) => ({ ...step, intervalMs, canaryReplicas: 1 }));
  const timings = { ...plan.timings, minWindowMs: 60_000, counterMs: 15_000 };
  return { ...baking({ metrics: [spec], steps, timings }), observation: LOOK };
};

/** Seconds after START at which a pod was scraped, the oldest first. */
type Scraped = Readonly<Record<string, readonly number[]>>;

const seriesOf = (scraped: Scraped): readonly Series[] =>
  Object.entries(scraped).map(([pod, seconds]) => ({
    id: pod,
    pod: pod === '' ? null : pod,
    points: seconds.map((second) => [START + second * 1_000, 7] as const),
  }));

const told = (
  rollout: Rollout,
  second: number,
  answer: Partial<Readonly<Record<VersionRole, Scraped>>>,
): MetricState => {
  const samples = (['canary', 'stable'] as const).map(
    (arm) => ({ metric: 'p99', arm, kind: 'counters', requests: seriesOf(answer[arm] ?? {}), failures: [] }) as const,
  );
  return metricOf(recordScrapeTimes(rollout, ['p99'], samples, START + second * 1_000));
};

const secondsOf = (at: number): number => (at - START) / 1_000;
const asked = (rollout: Rollout, spec: MeasuredSpec, metric: MetricState): readonly [value: number, points: number] => [
  secondsOf(getMeasurementDueTime(rollout, spec, metric, START)),
  secondsOf(getScrapeTimeQueryDueTime(rollout, spec, metric, START)),
];

describe('a query about a new weight', () => {
  const plain = held(PLAIN);

  test('is asked at once when each pod was scraped under it, and the store is asked for that when it is due', () => {
    expect(asked(plain, PLAIN, metricOf(plain))).toEqual([16, 0]);
    expect(asked(plain, PLAIN, told(plain, 0, { canary: { a: [-19, -4] } }))).toEqual([16, 11.3]);
    expect(asked(plain, PLAIN, told(plain, 11.3, { canary: { a: [-4, 11] } }))).toEqual([1, NEVER]);
  });

  test('is not answered by a scrape that is as new as the weight', () => {
    expect(asked(plain, PLAIN, told(plain, 1, { canary: { a: [-14.5, 0.5] } }))).toEqual([16, 15.8]);
  });

  test('waits for every pod that the weight needs, and asks again where one is late', () => {
    const rollout = {
      ...plain,
      plan: { ...plain.plan, steps: plain.plan.steps.map((one) => ({ ...one, canaryReplicas: 2 })) },
    };

    expect(asked(rollout, PLAIN, told(rollout, 3, { canary: { a: [2] } }))).toEqual([16, 6]);
    expect(asked(rollout, PLAIN, told(rollout, 9, { canary: { a: [2], b: [-8] } }))).toEqual([16, 10]);
    expect(asked(rollout, PLAIN, told(rollout, 9, { canary: { a: [2], b: [7] } }))).toEqual([1, NEVER]);
  });

  test('goes by the clock where series name no pods, or the query reads a range of its own', () => {
    const ranged = held(RANGED);

    expect(asked(plain, PLAIN, told(plain, 12, { canary: { '': [11] } }))[0]).toBe(16);
    expect(asked(ranged, RANGED, metricOf(ranged))).toEqual([60, NEVER]);
  });

  test('needs no look at the scrapes where the interval lasts longer anyway', () => {
    const rollout = held(PLAIN, 30_000);

    expect(asked(rollout, PLAIN, metricOf(rollout))).toEqual([16, NEVER]);
  });

  test('has its own pace once there was an answer', () => {
    expect(asked(plain, PLAIN, { ...metricOf(plain), measurements: 1 })).toEqual([0, NEVER]);
  });
});

describe('a rate over the window', () => {
  const first = held(WINDOWED);

  test('needs two points of both versions under the first weight', () => {
    const canary = { a: [3, 18] };

    expect(asked(first, WINDOWED, told(first, 19, { canary, stable: { b: [-6, 9] } }))).toEqual([31, 24.3]);
    expect(asked(first, WINDOWED, told(first, 25, { canary, stable: { b: [9, 24] } }))).toEqual([10, NEVER]);
  });

  test('needs one point of the canary in between, and no less than the interval', () => {
    const second = inStep(first, 1);

    expect(asked(second, WINDOWED, told(second, 4, { canary: { a: [-12, 3] } }))).toEqual([10, NEVER]);
  });
});
