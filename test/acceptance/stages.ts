import type { Call } from '../sandbox/cluster/requests.ts';
import type { Shop } from './shop.ts';
import { stateOf } from './steering.ts';

/** Whether a request changes more than the rollout's own record. */
const isEffect = ({ verb, dryRun, resource }: Call): boolean =>
  ['create', 'update', 'patch', 'delete'].includes(verb) && !dryRun && !/^(configmaps|leases)$|reviews$/.test(resource);

/** `progressing/shift`, as the rollout saved it before it acted. */
const stageNow = (shop: Shop): string => {
  const state = stateOf(shop);
  return state === null ? '' : `${state.phase}/${state.stage.name}`;
};

/** Calls back once, when the first write of a stage has come and nobody has answered it. `isLost`: it never gets there. */
export const atFirstWriteOf = (shop: Shop, stage: string, isLost: boolean, act: () => void): void => {
  const state = { done: false };
  shop.cluster.faults.push({
    matches: (call) => {
      if (state.done || !isEffect(call) || stageNow(shop) !== stage) return false;
      state.done = true;
      act();
      return isLost;
    },
    answer: { kind: 'silence' },
  });
};

/** The stages of a good release that write, and where it goes from there when it stops: after `commit` there is no way back. */
export const STAGES = [
  ['preparing/claim', 'back'],
  ['preparing/canary-service', 'back'],
  ['preparing/canary', 'back'],
  ['preparing/route-entry', 'back'],
  ['progressing/shift', 'back'],
  // The pods for the next weight.
  ['progressing/bake', 'back'],
  ['promoting/all-traffic', 'back'],
  ['promoting/commit', 'on'],
  ['promoting/update-stable', 'on'],
  ['promoting/return-some', 'on'],
  ['promoting/return-all', 'on'],
  ['promoting/restore-route', 'on'],
  ['promoting/remove-canary', 'on'],
  ['promoting/remove-service', 'on'],
  ['promoting/unclaim', 'on'],
] as const;

/** Enough for every stage: a second weight needs more pods. */
export const TWO_WEIGHTS = { weights: '20, 60' } as const;
