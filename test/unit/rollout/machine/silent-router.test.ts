import { describe, expect, test } from 'vitest';
import type { RouterCapabilities } from '../../../../src/model/traffic.ts';
import { aPlan } from '../plan.ts';
import { walk } from '../walk.ts';
import { CALM } from '../world.ts';

// A router whose objects say nothing of who reads them, and that keeps no entry without traffic.

const capabilitiesOf = (change: Partial<RouterCapabilities>): RouterCapabilities => ({
  ...aPlan({}).abilities,
  ...change,
});

/** How long each stage of this name lasted, in a rollout that goes well. */
const durations = (name: string, change: Partial<RouterCapabilities>): readonly number[] => {
  const since = new Map<number, number>();
  walk(aPlan({ abilities: capabilitiesOf(change) }), CALM, {
    each: ({ after, event }) => {
      if (after.stage.name === name) since.set(after.stage.since, event.now - after.stage.since);
    },
  });
  return [...since.values()];
};

describe('a router that tells nothing', () => {
  const { settleMs } = aPlan({}).timings;

  test('gets its settle time after each weight', () => {
    const shifts = durations('shift', { rung: 'V0' });

    expect(shifts.length).toBeGreaterThan(0);
    expect(Math.min(...shifts)).toBeGreaterThanOrEqual(settleMs);
  });

  test('is looked at in the first second and the last while only that time has to pass, and seldom between', () => {
    const looks: number[] = [];
    const plan = aPlan({ abilities: capabilitiesOf({ rung: 'V0' }) });
    walk({ ...plan, timings: { ...plan.timings, settleMs: 10_000 } }, CALM, {
      each: ({ after, event }) => {
        if (after.stage.name === 'shift' && after.step === 0 && event.kind === 'observed') looks.push(event.now);
      },
    });

    expect(looks.map((at) => Math.floor((at - (looks[0] ?? 0)) / 1_000))).toEqual([0, 0, 1, 6, 9]);
  });

  test('lets a new entry stand for its settle time, once', () => {
    const [entry = 0] = durations('route-entry', { rung: 'V0' });
    const [stands = 0] = durations('settle', { rung: 'V0' });

    expect(entry).toBeLessThan(settleMs);
    expect(stands).toBeGreaterThanOrEqual(settleMs);
  });

  test('that tells when it has a weight needs none', () => {
    expect(Math.max(...durations('shift', { rung: 'V1' }))).toBeLessThan(settleMs);
  });

  test('without an entry of weight 0, a good release ends well, and passes the stages of the entry over', () => {
    const seen = new Set<string>();
    const { rollout, world } = walk(
      aPlan({ abilities: capabilitiesOf({ rung: 'V0', zeroWeightEntry: false }) }),
      CALM,
      {
        each: ({ after }) => void seen.add(after.stage.name),
      },
    );

    expect(rollout.phase).toBe('promoted');
    expect(world.weight).toBe(0);
    expect([...seen]).not.toContain('route-entry');
    expect([...seen]).toContain('shift');
  });
});
