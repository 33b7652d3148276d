import type { Story } from '../story.ts';

/** One thing that users were promised, held against a story. */
export interface Promised {
  /** A sentence. */
  readonly says: string;
  /** What was seen instead, in words; null: it was kept, or the story does not put it to the test. */
  readonly brokenBy: (story: Story) => string | null;
}

/** The first of many that is not as it should be, in words. */
export const first = <Item>(items: readonly Item[], text: (item: Item) => string | null): string | null => {
  for (const item of items) {
    const found = text(item);
    if (found !== null) return found;
  }
  return null;
};
