import { AsyncLocalStorage } from 'node:async_hooks';

/**
 * Whose work is under way in this process: a run of the action, which can be killed, or the world's (nobody's). It follows
 * every promise, timer and socket of the run.
 */
export interface Owner {
  /** Nothing that it has still planned happens any more. */
  readonly isDead: () => boolean;
  readonly connections: Set<{ destroy(): unknown }>;
}

export const owners = new AsyncLocalStorage<Owner>();

/** Most of what happens is the same one's as before: a new context costs more than to look. */
export const as = <Value>(owner: Owner | undefined, act: () => Value): Value =>
  owners.getStore() === owner ? act() : owner === undefined ? owners.exit(act) : owners.run(owner, act);

export const asNobody = <Value>(act: () => Value): Value => as(undefined, act);
