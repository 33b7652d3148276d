import { describe, expect, test } from 'vitest';
import type { Effect, Rollout } from '../../../../../src/base/model/rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { findFreshObservation } from '../../../../../src/core/rollout/machine/phases/waits.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';

type WriteEffect = Extract<Effect, { kind: 'write' }>;

/** Lists each state of a simulated rollout that has a write in flight and an observation from before it. */
const listStatesWithOpenWrite = (): readonly (readonly [Rollout, WriteEffect])[] => {
  const states: (readonly [Rollout, WriteEffect])[] = [];
  runSimulatedRollout(buildThreeStepPlan(), NO_SIMULATED_FAULTS, {
    each: ({ after }) => {
      const write = after.effects.pending.find(
        (effect): effect is WriteEffect => effect.kind === 'write' && !effect.isSuperseded,
      );
      if (write !== undefined && after.observation !== null) states.push([after, write]);
    },
  });
  return states;
};

describe('findFreshObservation', () => {
  test('treats a poll from before a write as stale, even within the same millisecond', () => {
    const states = listStatesWithOpenWrite();

    const after = states.map(([rollout, { id }]) => {
      const now = rollout.observation?.polledAt ?? 0;
      return applyRolloutEvent(rollout, { kind: 'written', now, effect: id, outcome: { kind: 'done', notes: [] } });
    });

    expect(states.length).toBeGreaterThan(10);
    expect(after.filter((rollout) => findFreshObservation(rollout) !== null).map(({ stage }) => stage.name)).toEqual(
      [],
    );
  });
});
