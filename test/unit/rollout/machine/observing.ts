import type { Observation, Rollout } from '../../../../src/model/rollout.ts';
import { applyRolloutEvent } from '../../../../src/rollout/machine/decide.ts';
import { aPlan } from '../plan.ts';
import { walk } from '../walk.ts';
import { CALM, type Trouble } from '../world.ts';

/** The first state of a calm rollout that matches. */
export const whenever = (
  isIt: (rollout: Rollout) => boolean,
  trouble: Partial<Trouble> = {},
  plan = aPlan(),
): Rollout => {
  const found: Rollout[] = [];
  walk(plan, { ...CALM, ...trouble }, { each: ({ after }) => void (isIt(after) && found.push(after)) });
  if (found[0] === undefined) throw new Error('it never came to that');
  return found[0];
};

export const isPolling = ({ open }: Rollout): boolean => open.some(({ kind }) => kind === 'observe');

/** The open poll is answered with what the last one showed, and this. */
export const observe = (rollout: Rollout, change: Partial<Observation>): Rollout => {
  const effect = rollout.open.find((one) => one.kind === 'observe');
  if (effect === undefined || rollout.observation === null) throw new Error('no poll is open');
  const observation = { ...rollout.observation, at: effect.since, asked: effect.want, ...change };
  return applyRolloutEvent(rollout, { kind: 'observed', effect: effect.id, now: effect.since + 10, observation });
};
