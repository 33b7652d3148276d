import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../../../src/base/model/plan.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../../../fakes/rollout-policy.ts';
import { buildThreeStepPlan, POD_SPLIT_CAPABILITIES } from '../../plan.ts';
import { runSimulatedRollout, type WalkOptions } from '../../walk.ts';
import { NO_SIMULATED_FAULTS, type SimulatedFaults } from '../../world.ts';

interface EarlyScaleUp {
  /** The index of the step that was running at the scale-up. */
  readonly step: number;
  /** How long that step's weight had been held. */
  readonly heldMs: number;
  readonly replicas: number;
}

/** Simulates a rollout, and lists the canary scale-ups that were requested while a weight was still held. */
const listEarlyScaleUps = (
  change: Partial<Plan> = {},
  trouble: Partial<SimulatedFaults> = {},
  options: WalkOptions = {},
): readonly EarlyScaleUp[] => {
  const scaleUps: EarlyScaleUp[] = [];
  const onEvent: WalkOptions['each'] = ({ before, after }) => {
    for (const effect of after.effects.pending) {
      const isNew = effect.id >= before.effects.nextId && after.stage.name === 'bake';
      if (!isNew || effect.kind !== 'write' || effect.intent.kind !== 'workload') continue;
      const { stage } = effect.intent;
      if (stage.kind === 'canary')
        scaleUps.push({ step: after.step, heldMs: after.stage.heldMs, replicas: stage.replicas });
    }
  };
  runSimulatedRollout(
    buildThreeStepPlan(change),
    { ...NO_SIMULATED_FAULTS, ...trouble },
    { ...options, each: onEvent },
  );
  return scaleUps;
};

const buildStepsWithInterval = (intervalMs: number): Plan['steps'] =>
  buildThreeStepPlan().steps.map((step) => ({ ...step, intervalMs }));

describe('scaling the canary ahead of the next step', () => {
  test('starts the next step’s extra pods in the last 30s of the current step', () => {
    const scaleUps = listEarlyScaleUps({ steps: buildStepsWithInterval(120_000) });

    expect(scaleUps.map(({ step, replicas }) => [step, replicas])).toEqual([
      [1, 2],
      [2, 3],
    ]);
    for (const { heldMs } of scaleUps) {
      expect(heldMs).toBeGreaterThanOrEqual(90_000);
      expect(heldMs).toBeLessThan(96_000);
    }
  });

  test('has the next step’s pods ready when the current step ends', () => {
    const waitTimes: number[] = [];
    runSimulatedRollout(
      buildThreeStepPlan(),
      { ...NO_SIMULATED_FAULTS, startMs: 20_000 },
      {
        each: ({ before, after, event }) => {
          if (before.stage.name === 'scale' && after.stage.name === 'shift')
            waitTimes.push(event.now - before.stage.since);
        },
      },
    );

    expect(waitTimes).toHaveLength(1);
    expect(Math.max(...waitTimes)).toBeLessThan(500);
  });

  test.each([
    ['if pod counts set the weight', { capabilities: POD_SPLIT_CAPABILITIES }, {}],
    [
      'if the step needs approval',
      { steps: buildStepsWithInterval(30_000).map((step) => ({ ...step, needsApproval: true })) },
      {},
    ],
    [
      'if the job ends at this weight',
      { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'weight', weight: 2_000 } } },
      {},
    ],
  ] as const)('does not scale the canary ahead %s', (_, change, trouble) => {
    expect(listEarlyScaleUps(change, trouble)).toEqual([]);
  });

  test('delays the early scale-up while a metric holds the weight', () => {
    const steps = buildStepsWithInterval(60_000);
    const trouble = { errors: 0.005, canaryErrors: 0.14, errorsSince: 84_000, errorsUntil: 87_000 };

    const [healthy, suspicious] = [{}, trouble].map((faults) => listEarlyScaleUps({ steps }, faults)[0]);
    expect(healthy).toMatchObject({ step: 1, replicas: 2 });
    expect(suspicious).toMatchObject({ step: 1, replicas: 2 });
    expect(suspicious?.heldMs).toBeGreaterThan(healthy?.heldMs ?? Number.NaN);
  });

  test('does not scale ahead beyond the last weight with `promote-at: last-step`', () => {
    expect(listEarlyScaleUps({ promoteAt: 'last-step' }).map(({ replicas }) => replicas)).toEqual([2]);
  });
});
