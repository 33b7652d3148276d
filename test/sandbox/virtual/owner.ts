import { AsyncLocalStorage } from 'node:async_hooks';

/**
 * Identifies the run of the action to which the current work belongs, so that the run can be killed. It follows every
 * promise, timer and socket of the run. The sandbox's own work has no owner.
 */
export interface Owner {
  /** True once the run has exited. Its pending timers then never fire. */
  readonly isDead: () => boolean;
  readonly connections: Set<{ destroy(): unknown }>;
}

export const owners = new AsyncLocalStorage<Owner>();

/** Skips the context switch if the owner is unchanged, which is the common case and cheaper to check than to switch. */
export const as = <Value>(owner: Owner | undefined, action: () => Value): Value =>
  owners.getStore() === owner ? action() : owner === undefined ? owners.exit(action) : owners.run(owner, action);

export const asNobody = <Value>(action: () => Value): Value => as(undefined, action);
