import { distance } from 'fastest-levenshtein';

const LONGEST = 253;

/** The known name that was probably meant; null when none is near enough for a typo. */
export const nearest = (name: string, known: readonly string[]): string | null => {
  if (name.length > LONGEST) return null;
  const lower = name.toLowerCase();
  const [best] = known
    .map((candidate) => ({ candidate, steps: distance(lower, candidate.toLowerCase()) }))
    .sort((one, other) => one.steps - other.steps);
  if (best === undefined) return null;
  const swapped = best.steps === 2 && lettersOf(lower) === lettersOf(best.candidate);
  return swapped || best.steps <= Math.max(1, Math.floor(best.candidate.length / 3)) ? best.candidate : null;
};

const lettersOf = (word: string): string => [...word.toLowerCase()].sort().join('');

const MOST_NAMED = 10;

/** Names for a message: the first ten, sorted. */
export const someOf = (names: readonly string[]): string => {
  const sorted = [...names].sort();
  return sorted.length <= MOST_NAMED ? sorted.join(', ') : `${sorted.slice(0, MOST_NAMED).join(', ')}, …`;
};

/** `Did you mean "shop"? The cluster has: default, shop.`; `none` where there are no names. */
export const suggestion = (name: string, known: readonly string[], where: string, none: string): string => {
  if (known.length === 0) return none;
  const near = nearest(name, known);
  const all = `${where} has: ${someOf(known)}.`;
  if (near === null) return all;
  return known.length === 1 ? `Did you mean "${near}"?` : `Did you mean "${near}"? ${all}`;
};
