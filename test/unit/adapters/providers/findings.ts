import { expect } from 'vitest';

/** Matches a string that contains these names, numbers or snippets in this order, with any text between them. */
export const stringWithFragments = (...fragments: readonly string[]): unknown =>
  expect.stringMatching(new RegExp(fragments.map((fragment) => fragment.replace(/[^\w\s]/g, '\\$&')).join('.*'), 's'));
