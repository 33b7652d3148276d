import type { ScheduleTrace } from '../trace.ts';

/** A guarantee to users, which is checked against the trace of every schedule. */
export interface Invariant {
  /** The invariant, stated as a sentence. */
  readonly description: string;
  /** Describes the violation. Returns null if the invariant holds, or does not apply to this trace. */
  readonly findViolation: (trace: ScheduleTrace) => string | null;
}

/** Returns the description of the first item that violates an invariant, or null if none does. */
export const findFirstViolation = <Item>(
  items: readonly Item[],
  describe: (item: Item) => string | null,
): string | null => {
  for (const item of items) {
    const violation = describe(item);
    if (violation !== null) return violation;
  }
  return null;
};
