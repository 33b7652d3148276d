import { distance } from 'fastest-levenshtein';

const MAX_NAME_LENGTH = 253;

/**
 * Finds the known name that a misspelled name was probably meant to be. Returns null if none is close enough for a
 * typo.
 */
export const findClosestName = (name: string, knownNames: readonly string[]): string | null => {
  if (name.length > MAX_NAME_LENGTH) return null;
  const lowerCaseName = name.toLowerCase();
  const [best] = knownNames
    .map((candidate) => ({ candidate, steps: distance(lowerCaseName, candidate.toLowerCase()) }))
    .sort((a, b) => a.steps - b.steps);
  if (best === undefined) return null;
  const hasSwappedLetters = best.steps === 2 && sortLetters(lowerCaseName) === sortLetters(best.candidate);
  return hasSwappedLetters || best.steps <= Math.max(1, Math.floor(best.candidate.length / 3)) ? best.candidate : null;
};

const sortLetters = (word: string): string => [...word.toLowerCase()].sort().join('');

const MAX_LISTED_NAMES = 10;

/** Formats names for a message: sorted, and cut off after the first ten. */
export const formatNameList = (names: readonly string[]): string => {
  const sorted = [...names].sort();
  return sorted.length <= MAX_LISTED_NAMES ? sorted.join(', ') : `${sorted.slice(0, MAX_LISTED_NAMES).join(', ')}, …`;
};

/**
 * Formats a hint such as `Did you mean "shop"? The cluster has: default, shop.` Returns `emptyMessage` if there are no
 * known names.
 */
export const formatNameSuggestion = (
  name: string,
  knownNames: readonly string[],
  location: string,
  emptyMessage: string,
): string => {
  if (knownNames.length === 0) return emptyMessage;
  const closestName = findClosestName(name, knownNames);
  const listing = `${location} has: ${formatNameList(knownNames)}.`;
  if (closestName === null) return listing;
  return knownNames.length === 1 ? `Did you mean "${closestName}"?` : `Did you mean "${closestName}"? ${listing}`;
};
