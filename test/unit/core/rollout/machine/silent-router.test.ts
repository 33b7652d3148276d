import { describe, expect, test } from 'vitest';
import type { RouterCapabilities } from '../../../../../src/base/model/traffic.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';

// These tests cover a router that reports no status, and a router that cannot keep a backend at weight 0.

const buildCapabilities = (change: Partial<RouterCapabilities>): RouterCapabilities => ({
  ...buildThreeStepPlan({}).capabilities,
  ...change,
});

/** Returns the duration of each stage with this name, in a simulated rollout without faults. */
const measureStageDurations = (name: string, change: Partial<RouterCapabilities>): readonly number[] => {
  const durationByStart = new Map<number, number>();
  runSimulatedRollout(buildThreeStepPlan({ capabilities: buildCapabilities(change) }), NO_SIMULATED_FAULTS, {
    each: ({ after, event }) => {
      if (after.stage.name === name) durationByStart.set(after.stage.since, event.now - after.stage.since);
    },
  });
  return [...durationByStart.values()];
};

describe('a router that reports no status', () => {
  const { settleMs } = buildThreeStepPlan({}).timings;

  test('waits the settle time after each weight if the router reports no status', () => {
    const shifts = measureStageDurations('shift', { verificationLevel: 'V0' });

    expect(shifts.length).toBeGreaterThan(0);
    expect(Math.min(...shifts)).toBeGreaterThanOrEqual(settleMs);
  });

  test('polls in the first and last second of the settle time, and rarely in between', () => {
    const pollTimes: number[] = [];
    const plan = buildThreeStepPlan({ capabilities: buildCapabilities({ verificationLevel: 'V0' }) });
    runSimulatedRollout({ ...plan, timings: { ...plan.timings, settleMs: 10_000 } }, NO_SIMULATED_FAULTS, {
      each: ({ after, event }) => {
        if (after.stage.name === 'shift' && after.step === 0 && event.kind === 'observed') pollTimes.push(event.now);
      },
    });

    expect(pollTimes.map((at) => Math.floor((at - (pollTimes[0] ?? 0)) / 1_000))).toEqual([0, 0, 1, 6, 9]);
  });

  test('waits the settle time only once after adding the canary backend', () => {
    const [entryMs = 0] = measureStageDurations('route-entry', { verificationLevel: 'V0' });
    const [settleStageMs = 0] = measureStageDurations('settle', { verificationLevel: 'V0' });

    expect(entryMs).toBeLessThan(settleMs);
    expect(settleStageMs).toBeGreaterThanOrEqual(settleMs);
  });

  test('skips the settle time if the router confirms each weight', () => {
    expect(Math.max(...measureStageDurations('shift', { verificationLevel: 'V1' }))).toBeLessThan(settleMs);
  });

  test('promotes without the `route-entry` stage if the router has no backends of weight 0', () => {
    const stageNames = new Set<string>();
    const { rollout, world } = runSimulatedRollout(
      buildThreeStepPlan({ capabilities: buildCapabilities({ verificationLevel: 'V0', allowsZeroWeight: false }) }),
      NO_SIMULATED_FAULTS,
      {
        each: ({ after }) => void stageNames.add(after.stage.name),
      },
    );

    expect(rollout.phase).toBe('promoted');
    expect(world.weight).toBe(0);
    expect([...stageNames]).not.toContain('route-entry');
    expect([...stageNames]).toContain('shift');
  });
});
