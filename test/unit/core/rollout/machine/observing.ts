import type { Observation } from '../../../../../src/base/model/observation.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS, type SimulatedFaults } from '../world.ts';

/** Simulates a rollout, by default without faults, and returns its first state that matches. */
export const findFirstSimulatedState = (
  matches: (rollout: Rollout) => boolean,
  faults: Partial<SimulatedFaults> = {},
  plan = buildThreeStepPlan(),
): Rollout => {
  const states: Rollout[] = [];
  runSimulatedRollout(
    plan,
    { ...NO_SIMULATED_FAULTS, ...faults },
    { each: ({ after }) => void (matches(after) && states.push(after)) },
  );
  if (states[0] === undefined) throw new Error('it never came to that');
  return states[0];
};

export const hasOpenPoll = ({ effects }: Rollout): boolean => effects.pending.some(({ kind }) => kind === 'observe');

/** Completes the open cluster poll with the previous observation, overridden by `change`. */
export const applyObservedEvent = (rollout: Rollout, change: Partial<Observation>): Rollout => {
  const effect = rollout.effects.pending.find((candidate) => candidate.kind === 'observe');
  if (effect === undefined || rollout.observation === null) throw new Error('no poll is open');
  const observation = {
    ...rollout.observation,
    polledAt: effect.since,
    desiredTraffic: effect.desiredTraffic,
    ...change,
  };
  return applyRolloutEvent(rollout, { kind: 'observed', effect: effect.id, now: effect.since + 10, observation });
};
