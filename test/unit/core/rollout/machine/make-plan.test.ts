import { describe, expect, test } from 'vitest';
import { DEFAULT_WEIGHTS } from '../../../../../src/base/model/default-weights.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import type { PlannedMetric } from '../../../../../src/base/model/planned-metric.ts';
import type { Spec } from '../../../../../src/base/model/spec.ts';
import {
  buildRolloutPlan,
  estimateMinRolloutDuration,
  type PlanInputs,
} from '../../../../../src/core/rollout/machine/make-plan.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC, POD_SPLIT_CAPABILITIES } from '../plan.ts';

const buildSpecWithWeights = (weights: readonly number[], change: Partial<Spec> = {}): Spec =>
  buildTestSpec({
    steps: weights.map((weight) => ({ weight, intervalMs: 60_000, needsApproval: false })),
    metrics: [COUNTED_ERROR_METRIC],
    timeoutMs: 1,
    readyTimeoutMs: 2,
    drainMs: 3,
    noDataTimeoutMs: 4,
    ...change,
  });

const buildPlanInputs = (change: Partial<PlanInputs> = {}): PlanInputs => {
  const { target, run, capabilities, stableTemplateHash, fromImages, fieldOwners, originalRoutes } =
    buildThreeStepPlan();
  return {
    target,
    run,
    capabilities,
    stableTemplateHash,
    fromImages,
    fieldOwners,
    originalRoutes,
    settleMs: 2_000,
    revertWaitMs: 0,
    stableReplicas: 10,
    scrapeIntervalMs: 15_000,
    counterIntervalMs: null,
    minPollIntervalMs: 5_000,
    metrics: [],
    calibrations: {},
    readsPerPoll: 3,
    smokeTests: [],
    ...change,
  };
};

const buildPlanOrThrow = (spec: Spec, inputs: PlanInputs): Plan => {
  const result = buildRolloutPlan(spec, {
    ...inputs,
    metrics: spec.metrics as readonly PlannedMetric[],
  });
  if (!result.ok) throw new Error(result.problem.message);
  return result.value.plan;
};

describe('a plan that splits traffic by requests', () => {
  test('plans as many canary pods as each weight needs, and at least one', () => {
    const { steps } = buildPlanOrThrow(buildSpecWithWeights([50, 1_000, 1_010, 5_000, 10_000]), buildPlanInputs());

    expect(steps.map(({ canaryReplicas }) => canaryReplicas)).toEqual([1, 1, 2, 5, 10]);
  });

  test('rounds weights to the router’s granularity, never to 0 or 100, and sizes the canary for the result', () => {
    const coarseCapabilities = { ...buildThreeStepPlan().capabilities, weightGranularity: 100 };

    const { steps } = buildPlanOrThrow(
      buildSpecWithWeights([10, 250, 1_000, 9_990, 10_000]),
      buildPlanInputs({ capabilities: coarseCapabilities, stableReplicas: 200 }),
    );

    expect(
      steps.map(({ configuredWeight, weight, canaryReplicas }) => [configuredWeight, weight, canaryReplicas]),
    ).toEqual([
      [10, 100, 2],
      [250, 300, 6],
      [1_000, 1_000, 20],
      [9_990, 9_900, 198],
      [10_000, 10_000, 200],
    ]);
  });

  test('derives the plan’s timings from the inputs and the scrape interval', () => {
    const { timings } = buildPlanOrThrow(buildSpecWithWeights([500]), buildPlanInputs());

    expect(timings).toEqual({
      timeoutMs: 1,
      readyTimeoutMs: 2,
      drainMs: 3,
      noDataTimeoutMs: 4,
      verifyTimeoutMs: 60_000,
      settleMs: 2_000,
      gitOpsRevertWaitMs: 2_000,
      pollIntervalMs: 5_000,
      counterIntervalMs: 15_000,
      queryIntervalMs: 15_000,
      minWindowMs: 60_000,
      finalHoldMs: 5_000,
    });
  });

  test('waits after adding the canary backend for as long as the route’s owner may need to revert it', () => {
    expect(
      buildPlanOrThrow(buildSpecWithWeights([500]), buildPlanInputs({ revertWaitMs: 15_000 })).timings,
    ).toMatchObject({
      settleMs: 2_000,
      gitOpsRevertWaitMs: 15_000,
    });
  });

  test('polls the cluster less often if a poll needs more reads', () => {
    expect(
      buildPlanOrThrow(buildSpecWithWeights([500]), buildPlanInputs({ readsPerPoll: 9 })).timings.pollIntervalMs,
    ).toBe(15_000);
  });

  test('does not warn about a 15s scrape interval that measures slightly longer', () => {
    expect(buildRolloutPlan(buildSpecWithWeights([500]), buildPlanInputs({ scrapeIntervalMs: 15_003 }))).toMatchObject({
      ok: true,
      value: { findings: [] },
    });
  });

  test('warns about a scrape interval of 60s', () => {
    const result = buildRolloutPlan(buildSpecWithWeights([500]), buildPlanInputs({ scrapeIntervalMs: 60_000 }));

    expect(result.ok && result.value.findings.map(({ severity, where }) => [severity, where])).toEqual([
      ['warning', 'metrics'],
    ]);
  });

  test('estimates the minimum duration of the rollout', () => {
    const plan = buildPlanOrThrow(buildSpecWithWeights([500, 1_000]), buildPlanInputs());

    expect(estimateMinRolloutDuration(plan)).toBe(120_000 + 2_000 + 3 * 15_000);
  });
});

describe('a plan that splits traffic by pods', () => {
  const buildPodSplitInputs = (stableReplicas: number): PlanInputs =>
    buildPlanInputs({ capabilities: POD_SPLIT_CAPABILITIES, stableReplicas });

  test('ends the default steps at 50% if traffic is split by pods', () => {
    const { steps } = buildPlanOrThrow(buildSpecWithWeights(DEFAULT_WEIGHTS), buildPodSplitInputs(20));

    expect(steps.map(({ configuredWeight, canaryReplicas }) => [configuredWeight, canaryReplicas])).toEqual([
      [500, 2],
      [1_000, 3],
      [2_000, 5],
      [5_000, 20],
    ]);
  });

  test('merges steps that need the same number of pods, and reports it', () => {
    const result = buildRolloutPlan(buildSpecWithWeights([2_000, 2_500, 5_000]), buildPodSplitInputs(3));

    expect(
      result.ok && result.value.plan.steps.map(({ configuredWeight, weight }) => [configuredWeight, weight]),
    ).toEqual([
      [2_500, 2_500],
      [5_000, 5_000],
    ]);
    expect(result.ok && result.value.findings).toHaveLength(1);
  });

  test('rejects a weight of 100% if traffic is split by pods', () => {
    const result = buildRolloutPlan(buildSpecWithWeights([5_000, 10_000]), buildPodSplitInputs(3));

    expect(result.ok ? null : result.problem.message).toMatch(/100% is not possible/);
  });

  test('gives the first step one pod, even if that far exceeds its weight', () => {
    const { steps } = buildPlanOrThrow(buildSpecWithWeights([500, 5_000]), buildPodSplitInputs(3));

    expect(
      steps.map(({ configuredWeight, weight, canaryReplicas }) => [configuredWeight, weight, canaryReplicas]),
    ).toEqual([
      [500, 2_500, 1],
      [5_000, 5_000, 3],
    ]);
  });
});
