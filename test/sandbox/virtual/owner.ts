import { AsyncLocalStorage } from 'node:async_hooks';

/**
 * Identifies the run of the action to which the current work belongs, so that the run can be killed. It follows every
 * promise, timer and socket of the run. The sandbox's own work has no owner.
 */
export interface RunOwner {
  /** True once the run has exited. Its pending timers then never fire. */
  readonly isDead: () => boolean;
  readonly connections: Set<{ destroy(): unknown }>;
}

export const ownerStorage = new AsyncLocalStorage<RunOwner>();

/** Skips the context switch if the owner is unchanged, which is the common case and cheaper to check than to switch. */
export const runAsOwner = <Value>(owner: RunOwner | undefined, action: () => Value): Value => {
  if (ownerStorage.getStore() === owner) return action();
  return owner === undefined ? ownerStorage.exit(action) : ownerStorage.run(owner, action);
};

export const runWithoutOwner = <Value>(action: () => Value): Value => runAsOwner(undefined, action);
