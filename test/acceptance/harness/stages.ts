import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { readSavedState } from './rollout-control.ts';
import type { Shop } from './shop.ts';

/** True if a request changes anything other than the rollout's state and lock. */
const isClusterChange = ({ verb, dryRun, resource }: AuditEntry): boolean =>
  ['create', 'update', 'patch', 'delete'].includes(verb) &&
  !dryRun &&
  !/^(configmaps|leases|events)$|reviews$/.test(resource);

/** Returns the saved phase and stage, such as `progressing/shift`. The rollout saves them before it acts. */
const readCurrentStage = (shop: Shop): string => {
  const state = readSavedState(shop);
  return state === null ? '' : `${state.phase}/${state.stage.name}`;
};

/**
 * Calls back once, when the first write of a stage reaches the API server and before it is answered. If `isLost`, the
 * write is dropped.
 */
export const onFirstWriteInStage = (shop: Shop, stage: string, isLost: boolean, callback: () => void): void => {
  const state = { done: false };
  shop.cluster.faults.push({
    matches: (call) => {
      if (state.done || !isClusterChange(call) || readCurrentStage(shop) !== stage) return false;
      state.done = true;
      callback();
      return isLost;
    },
    answer: { kind: 'silence' },
  });
};

/** Returns a signal that fires at the first request after the rollout's state is gone. */
export const signalAtEndOfCleanup = (shop: Shop): AbortSignal => {
  const controller = new AbortController();
  let hadState = false;
  shop.cluster.faults.push({
    matches: () => {
      const hasState = readSavedState(shop) !== null;
      if (hadState && !hasState) controller.abort();
      hadState = hasState;
      return false;
    },
    answer: { kind: 'silence' },
  });
  return controller.signal;
};

/**
 * The stages in which a good release writes. If it is interrupted there, it rolls back (`back`) or, from `commit` on,
 * goes forward (`on`).
 */
export const WRITING_STAGES = [
  ['preparing/claim', 'back'],
  ['preparing/canary-service', 'back'],
  ['preparing/canary', 'back'],
  ['preparing/route-entry', 'back'],
  ['progressing/shift', 'back'],
  // This stage scales the canary for the next weight.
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

/** Two weights are enough to reach every stage, because the second one needs more pods. */
export const TWO_WEIGHTS = { weights: '20, 60' } as const;
