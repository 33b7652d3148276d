import type { Story } from '../story.ts';

/** A guarantee to users, which is checked against the trace of every schedule. */
export interface Promised {
  /** The invariant, stated as a sentence. */
  readonly says: string;
  /** Describes the violation. Returns null if the invariant holds, or does not apply to this trace. */
  readonly brokenBy: (trace: Story) => string | null;
}

/** Returns the description of the first item that violates an invariant, or null if none does. */
export const first = <Item>(items: readonly Item[], describe: (item: Item) => string | null): string | null => {
  for (const item of items) {
    const violation = describe(item);
    if (violation !== null) return violation;
  }
  return null;
};
