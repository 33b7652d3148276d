// Saves all members of a group in one write, so that the saved state never has members from different moments.

import type { Rollout } from '../../../base/model/rollout.ts';
import type { StateStore, StateWriteResult } from '../../../base/ports/state-store.ts';
import type { Ms } from '../../../base/util/units.ts';

const SAVE_TIMEOUT_MS: Ms = 10_000;

/**
 * Wraps a store so that each save writes the whole group as it is when the write starts. The saves that are requested
 * during a write share the next one.
 */
export const withSharedSaves = (store: StateStore, getGroup: () => Rollout): StateStore => {
  let previousSave: Promise<unknown> = Promise.resolve();
  let nextSave: Promise<StateWriteResult> | null = null;
  return {
    ...store,
    save: () => {
      nextSave ??= previousSave.then(() => {
        nextSave = null;
        return store.save(getGroup(), AbortSignal.timeout(SAVE_TIMEOUT_MS));
      });
      previousSave = nextSave.catch(() => undefined);
      return nextSave;
    },
  };
};
