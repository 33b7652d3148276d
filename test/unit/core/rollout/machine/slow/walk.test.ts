import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../../../src/base/model/plan.ts';
import { chooseCaseCount } from '../../../../../case-sampling.ts';
import { deepFreeze, listBrokenFinalInvariants, listBrokenInvariants } from '../../invariants.ts';
import {
  AUTOSCALED_TARGET,
  buildThreeStepPlan,
  CANARY_AS_NEXT_STABLE,
  COUNTED_ERROR_METRIC,
  P99_THRESHOLD_METRIC,
  POD_SPLIT_CAPABILITIES,
} from '../../plan.ts';
import { createMulberry32Random } from '../../random.ts';
import { formatTranscriptTurn } from '../../transcript.ts';
import { runSimulatedRollout, type WalkResult } from '../../walk.ts';
import { NO_SIMULATED_FAULTS, type SimulatedFaults } from '../../world.ts';

/** Builds a random plan with short steps, so that thousands of simulated rollouts fit in a test. */
const buildRandomShortPlan = (random: () => number): Plan => {
  const plan = buildThreeStepPlan({
    ...(random() < 0.3 ? { capabilities: POD_SPLIT_CAPABILITIES } : {}),
    ...(random() < 0.3 ? { promoteAt: 'last-step' } : {}),
    metrics:
      [[COUNTED_ERROR_METRIC], [COUNTED_ERROR_METRIC, P99_THRESHOLD_METRIC], [P99_THRESHOLD_METRIC], []][
        Math.floor(random() * 4)
      ] ?? [],
  });
  const steps = plan.steps
    .slice(0, 1 + Math.floor(random() * 3))
    .map((step) => ({ ...step, intervalMs: 6_000, needsApproval: random() < 0.1 }));
  const autoscaled = {
    ...AUTOSCALED_TARGET,
    ...(plan.capabilities.splitUnit === 'pods' ? { copiedResources: [] } : {}),
  };
  const until = [null, null, { kind: 'weight', weight: 2_000 }, { kind: 'promotion' }] as const;
  const check = {
    path: '/',
    port: '80',
    scheme: 'http',
    expectedStatus: null,
    expectedBodyText: null,
    timeoutMs: 1_000,
  } as const;
  const workflow = { file: 'smoke.yml', timeoutMs: 30_000, trigger: 'weights', ref: 'main' } as const;
  return {
    ...plan,
    ...(random() < 0.2 ? { smokeTests: [check] } : {}),
    ...(random() < 0.2 ? { workflows: [workflow] } : {}),
    target: random() < 0.3 ? { ...plan.target, ...autoscaled } : plan.target,
    policy: {
      ...plan.policy,
      until:
        plan.capabilities.splitUnit === 'pods' || plan.promoteAt === 'last-step'
          ? null
          : (until[Math.floor(random() * 4)] ?? null),
      holdMs: random() < 0.5 ? 60_000 : 600_000,
      onCancel: random() < 0.2 ? 'keep' : 'rollback',
      approval: { ...plan.policy.approval, timeoutMs: 30_000 },
    },
    steps,
    timings: {
      ...plan.timings,
      noDataTimeoutMs: 20_000,
      readyTimeoutMs: 30_000,
      verifyTimeoutMs: 20_000,
      drainMs: 8_000,
      timeoutMs: 300_000,
    },
  };
};

const buildRandomFaults = (random: () => number): SimulatedFaults => {
  const pickWithChance = <Value>(chance: number, value: Value, defaultValue: Value): Value =>
    random() < chance ? value : defaultValue;
  const pickOptionalTime = (chance: number, maxMs: number): number | null =>
    pickWithChance(chance, random() * maxMs, null);
  return {
    ...NO_SIMULATED_FAULTS,
    fails: pickWithChance(0.5, random() * 0.4, 0),
    slow: pickWithChance(0.5, random() * 0.5, 0),
    refuses: pickWithChance(0.3, random() * 0.3, 0),
    wayBackRefusals: pickWithChance(0.1, 4, 0),
    canaryErrors: pickWithChance(0.3, random() < 0.5 ? 0.3 : 0.04, 0),
    errors: pickWithChance(0.3, random() * 0.05, 0),
    errorsSince: pickWithChance(0.3, random() * 60_000, 0),
    errorsUntil: pickWithChance(0.3, random() * 60_000, Number.POSITIVE_INFINITY),
    incident: pickWithChance(0.1, { from: 10_000, to: 40_000, errors: 0.2 }, null),
    restartsAt: pickOptionalTime(0.1, 60_000),
    lagsAt: pickOptionalTime(0.1, 60_000),
    runs: { takesMs: random() * 40_000, ends: random() < 0.8 ? 'success' : 'failure' },
    stableErrors: pickWithChance(0.1, 0.5, 0),
    latency: pickWithChance(0.15, 2, 0.1),
    canaryStarts: pickWithChance(0.95, true, false),
    canaryDiesAt: pickOptionalTime(0.1, 60_000),
    stableStarts: pickWithChance(0.9, true, false),
    stableDies: pickWithChance(0.1, true, false),
    confirms: pickWithChance(0.95, true, false),
    cancelAt: pickOptionalTime(0.4, 60_000),
    foreignAt: pickOptionalTime(0.1, 60_000),
    stableChangedAt: pickOptionalTime(0.05, 60_000),
    deploys: (['nothing', 'stable', 'stable and route'] as const)[Math.floor(random() * 3)] ?? 'nothing',
    dataFrom: pickWithChance(0.1, random() * 60_000, 0),
    traffic: pickWithChance(0.1, 2, 100),
    firstFailures: pickWithChance(0.3, 5, 0),
  };
};

/** The number of random rollouts. The nightly run sets many more, with other seeds. */
const WALK_COUNT = Number(process.env['WALKS'] ?? chooseCaseCount(400, 4_000));
const WALKS_PER_TEST = WALK_COUNT / 4;

/** Changes a plan so that the canary becomes the next stable, and removes the options that this mode rejects. */
const withCanaryAsNextStable = (plan: Plan): Plan => ({
  ...plan,
  capabilities: { ...buildThreeStepPlan().capabilities, allowsZeroWeight: false },
  promoteAt: 'all-traffic',
  policy: { ...plan.policy, until: plan.policy.until?.kind === 'promotion' ? null : plan.policy.until },
  target: {
    ...buildThreeStepPlan().target,
    canaryService: null,
    existingCanary: null,
    revisions: CANARY_AS_NEXT_STABLE,
  },
});

const runSeededWalk = (
  seed: number,
  log: ((line: string) => void) | null = null,
  change: (plan: Plan) => Plan = (plan) => plan,
): { walked: WalkResult; broken: readonly string[] } => {
  const random = createMulberry32Random(seed);
  const plan = deepFreeze(change(buildRandomShortPlan(random)));
  const faults = buildRandomFaults(random);
  const crashAfter = random() < 0.2 ? Math.floor(random() * 200) : null;
  const names = ['pause', 'resume', 'promote', 'abort', 'resume'] as const;
  const commands = Array.from({ length: random() < 0.3 ? 1 + Math.floor(random() * 3) : 0 }, () => ({
    at: Math.floor(random() * 60_000),
    name: names[Math.floor(random() * names.length)] ?? 'pause',
  })).sort((a, b) => a.at - b.at);
  const resumes = random() < 0.5;
  const opened = { after: random() * 120_000, command: names[Math.floor(random() * names.length)] ?? null };
  const broken: string[] = [];
  const walked = runSimulatedRollout(plan, faults, {
    random,
    crashAfter,
    commands,
    resumes,
    opened: random() < 0.7 ? opened : null,
    jitterMs: random() < 0.5 ? 6 : 0,
    each: (trace) => {
      deepFreeze(trace.event);
      deepFreeze(trace.after);
      broken.push(...listBrokenInvariants(trace));
      if (trace.before !== trace.after) log?.(formatTranscriptTurn(trace));
    },
  });
  return { walked, broken: [...new Set([...broken, ...listBrokenFinalInvariants(walked, faults)])] };
};

const FIRST_SEED = Number(process.env['WALK_SEED'] ?? 1);

describe('random simulated rollouts', () => {
  const countsByFinalPhase = new Map<string, number>();

  const expectInvariantsHold = (firstSeed: number, change?: (plan: Plan) => Plan): void => {
    for (let seed = firstSeed; seed < firstSeed + WALKS_PER_TEST; seed += 1) {
      let result: ReturnType<typeof runSeededWalk>;
      try {
        result = runSeededWalk(seed, null, change);
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
      if (change === undefined)
        countsByFinalPhase.set(
          result.walked.rollout.phase,
          (countsByFinalPhase.get(result.walked.rollout.phase) ?? 0) + 1,
        );
      if (result.broken.length === 0) continue;
      const turns: string[] = [];
      runSeededWalk(seed, (line) => turns.push(line), change);
      expect.fail(`seed ${seed}: ${result.broken.join('; ')}\n${turns.slice(-60).join('\n')}`);
    }
  };

  test.each(Array.from({ length: WALK_COUNT / WALKS_PER_TEST }, (_, index) => FIRST_SEED + index * WALKS_PER_TEST))(
    'random rollouts keep every invariant, starting at seed %i',
    (firstSeed) => expectInvariantsHold(firstSeed),
    120_000,
  );

  test(
    'random rollouts keep every invariant if the canary becomes the next stable',
    () => expectInvariantsHold(FIRST_SEED, withCanaryAsNextStable),
    120_000,
  );

  test('random rollouts reach every final phase', () => {
    // In a small sample, a phase that 1 in 100 rollouts reaches may not occur.
    const minCount = WALK_COUNT < 4_000 ? 0 : WALK_COUNT / 100;
    expect(countsByFinalPhase.get('promoted') ?? 0).toBeGreaterThan(WALK_COUNT / 50);
    expect(countsByFinalPhase.get('rolled-back') ?? 0).toBeGreaterThan(WALK_COUNT / 50);
    expect(countsByFinalPhase.get('halted') ?? 0).toBeGreaterThan(minCount);
    expect(countsByFinalPhase.get('left') ?? 0).toBeGreaterThan(minCount);
  });
});
