import { describe, expect, test } from 'vitest';
import type { Effect, Rollout } from '../../../../src/model/rollout.ts';
import { applyRolloutEvent } from '../../../../src/rollout/machine/decide.ts';
import { findFreshObservation } from '../../../../src/rollout/machine/phases/stage-definition.ts';
import { aPlan } from '../plan.ts';
import { walk } from '../walk.ts';
import { CALM } from '../world.ts';

type Write = Extract<Effect, { kind: 'write' }>;

/** Each state in which a write is under way, with a look that was answered before it. */
const writing = (): readonly (readonly [Rollout, Write])[] => {
  const found: (readonly [Rollout, Write])[] = [];
  walk(aPlan(), CALM, {
    each: ({ after }) => {
      const write = after.open.find((effect): effect is Write => effect.kind === 'write' && !effect.superseded);
      if (write !== undefined && after.observation !== null) found.push([after, write]);
    },
  });
  return found;
};

describe('a look', () => {
  test('from before a write says nothing about it, though both are of the same millisecond', () => {
    const states = writing();

    const after = states.map(([rollout, { id }]) => {
      const now = rollout.observation?.at ?? 0;
      return applyRolloutEvent(rollout, { kind: 'written', now, effect: id, outcome: { kind: 'done', notes: [] } });
    });

    expect(states.length).toBeGreaterThan(10);
    expect(after.filter((rollout) => findFreshObservation(rollout) !== null).map(({ stage }) => stage.name)).toEqual(
      [],
    );
  });
});
