import { expect } from 'vitest';

/** Matches a text that has these names, numbers or snippets in this order, whatever its wording. */
export const naming = (...data: readonly string[]): unknown =>
  expect.stringMatching(new RegExp(data.map((one) => one.replace(/[^\w\s]/g, '\\$&')).join('.*'), 's'));
