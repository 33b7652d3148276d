// Checks the keys of an entry in `metrics`, `steps`, `checks` or `load`.

import type { ReportError } from '../text/reporter.ts';
import type { MapTree } from '../text/tree.ts';
import { findClosestName, quoteUserValue, suggestClosestName } from '../text/words.ts';

/** Reports each key of a map that is not in `validKeys`, with a suggestion. */
export const reportUnknownKeys = (
  tree: MapTree,

  validKeys: readonly string[],
  report: ReportError,
): void => {
  for (const { key, place } of tree.entries) {
    if (!validKeys.includes(key))
      report(
        place,
        `Unknown key ${quoteUserValue(key)} in \`${tree.place.path}\`${suggestClosestName(key, validKeys)}`,
      );
  }
};

/**
 * Returns true if the map has a likely misspelling of one of `keys`. Callers use it to avoid also reporting that key as
 * missing.
 */
export const hasMisspeltKey = (tree: MapTree, keys: readonly string[], validKeys: readonly string[]): boolean =>
  tree.entries.some(({ key }) => !validKeys.includes(key) && keys.includes(findClosestName(key, validKeys) ?? ''));
