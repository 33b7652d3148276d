import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../src/model/plan.ts';
import type { Spec } from '../../../../src/model/spec.ts';
import {
  buildRolloutPlan,
  DEFAULT_WEIGHTS,
  estimateMinRolloutDuration,
  type PlanInputs,
} from '../../../../src/rollout/machine/make-plan.ts';
import { aSpec as anySpec } from '../../../fakes/spec.ts';
import { aPlan, ERRORS, LATENCY, PODS } from '../plan.ts';

const aSpec = (weights: readonly number[], change: Partial<Spec> = {}): Spec =>
  anySpec({
    steps: weights.map((weight) => ({ weight, intervalMs: 60_000, approval: false })),
    metrics: [ERRORS],
    timeoutMs: 1,
    readyTimeoutMs: 2,
    drainMs: 3,
    noDataTimeoutMs: 4,
    ...change,
  });

const facts = (change: Partial<PlanInputs> = {}): PlanInputs => {
  const { target, run, abilities, stableTemplate, fromImages, uids, original } = aPlan();
  return {
    target,
    run,
    abilities,
    stableTemplate,
    fromImages,
    uids,
    original,
    settleMs: 2_000,
    revertMs: 0,
    stableReplicas: 10,
    scrapeIntervalMs: 15_000,
    counterIntervalMs: null,
    paceMs: 5_000,
    metrics: [],
    calibrations: {},
    readsPerPoll: 3,
    smoke: [],
    ...change,
  };
};

const planned = (spec: Spec, known: PlanInputs): Plan => {
  const made = buildRolloutPlan(spec, { ...known, metrics: spec.metrics.filter((one) => one.kind !== 'preset') });
  if (!made.ok) throw new Error(made.problem.message);
  return made.value.plan;
};

describe('a plan for requests', () => {
  test('has as many canary pods as the weight needs, at least one', () => {
    const { steps } = planned(aSpec([50, 1_000, 1_010, 5_000, 10_000]), facts());

    expect(steps.map(({ canaryReplicas }) => canaryReplicas)).toEqual([1, 1, 2, 5, 10]);
  });

  test('rounds weights to what the router can express, never to nothing nor to all, and has the pods for that', () => {
    const coarse = { ...aPlan().abilities, granularity: 100 };

    const { steps } = planned(
      aSpec([10, 250, 1_000, 9_990, 10_000]),
      facts({ abilities: coarse, stableReplicas: 200 }),
    );

    expect(steps.map(({ asked, weight, canaryReplicas }) => [asked, weight, canaryReplicas])).toEqual([
      [10, 100, 2],
      [250, 300, 6],
      [1_000, 1_000, 20],
      [9_990, 9_900, 198],
      [10_000, 10_000, 200],
    ]);
  });

  test('gives counters two scrapes of the updated stable, and what is measured the time until its first value', () => {
    const every15s = facts({ scrapeIntervalMs: 15_000 });

    const [counted, both, measured] = [[ERRORS], [ERRORS, LATENCY], [LATENCY]].map(
      (metrics) => planned(aSpec([500], { metrics }), every15s).timings.returnMs,
    );
    expect([counted, both, measured]).toEqual([30_000, 30_000, 15_000]);
  });

  test('takes its times from what was asked and from how often the store scrapes', () => {
    const { timings } = planned(aSpec([500]), facts());

    expect(timings).toEqual({
      timeoutMs: 1,
      readyMs: 2,
      drainMs: 3,
      noDataMs: 4,
      verifyMs: 60_000,
      settleMs: 2_000,
      standMs: 2_000,
      observeMs: 5_000,
      counterMs: 15_000,
      sampleMs: 15_000,
      minWindowMs: 60_000,
      returnMs: 30_000,
    });
  });

  test('lets a new entry stand as long as the one who owns the route may need to revert it', () => {
    expect(planned(aSpec([500]), facts({ revertMs: 15_000 })).timings).toMatchObject({
      settleMs: 2_000,
      standMs: 15_000,
    });
  });

  test('looks less often when a look costs more', () => {
    expect(planned(aSpec([500]), facts({ readsPerPoll: 9 })).timings.observeMs).toBe(15_000);
  });

  test('does not warn of usual scrapes that come a moment late', () => {
    expect(buildRolloutPlan(aSpec([500]), facts({ scrapeIntervalMs: 15_003 }))).toMatchObject({
      ok: true,
      value: { findings: [] },
    });
  });

  test('warns of a slow scrape', () => {
    const made = buildRolloutPlan(aSpec([500]), facts({ scrapeIntervalMs: 60_000 }));

    expect(made.ok && made.value.findings.map(({ severity, where }) => [severity, where])).toEqual([
      ['warning', 'metrics'],
    ]);
  });

  test('tells the shortest time that it takes', () => {
    const plan = planned(aSpec([500, 1_000]), facts());

    expect(estimateMinRolloutDuration(plan)).toBe(120_000 + 2_000 + 60_000);
  });
});

describe('a plan for pods', () => {
  const pods = (stableReplicas: number): PlanInputs => facts({ abilities: PODS, stableReplicas });

  test('ends at half, by default', () => {
    const { steps } = planned(aSpec(DEFAULT_WEIGHTS), pods(20));

    expect(steps.map(({ asked, canaryReplicas }) => [asked, canaryReplicas])).toEqual([
      [500, 2],
      [1_000, 3],
      [2_000, 5],
      [5_000, 20],
    ]);
  });

  test('merges steps that ask for as many pods, and says so', () => {
    const made = buildRolloutPlan(aSpec([2_000, 2_500, 5_000]), pods(3));

    expect(made.ok && made.value.plan.steps.map(({ asked, weight }) => [asked, weight])).toEqual([
      [2_500, 2_500],
      [5_000, 5_000],
    ]);
    expect(made.ok && made.value.findings).toHaveLength(1);
  });

  test('refuses all traffic', () => {
    const all = buildRolloutPlan(aSpec([5_000, 10_000]), pods(3));

    expect(all.ok ? null : all.problem.message).toMatch(/100% is not possible/);
  });

  test('gives the first step one pod, however much more than asked that is', () => {
    const { steps } = planned(aSpec([500, 5_000]), pods(3));

    expect(steps.map(({ asked, weight, canaryReplicas }) => [asked, weight, canaryReplicas])).toEqual([
      [500, 2_500, 1],
      [5_000, 5_000, 3],
    ]);
  });
});
