// Computes an upper bound for how much YAML aliases can expand a text, without parsing it.

/**
 * Matches a YAML anchor (`&name`) or alias (`*name`). It also matches inside strings and comments, which is safe
 * because that can only overestimate how much the aliases expand the text.
 */
const ANCHOR_OR_ALIAS = /([&*])([\w-]+)/g;

/**
 * Returns an upper bound for the factor by which YAML aliases expand the text. The factor is 1 if there are no aliases.
 */
export const estimateMaxAliasExpansion = (text: string): number => {
  const copiesByAnchor = new Map<string, number>();
  let factor = 1;
  for (const [, sign, name = ''] of text.matchAll(ANCHOR_OR_ALIAS)) {
    const count = copiesByAnchor.get(name);
    if (sign === '&') {
      factor *= count ?? 1;
      copiesByAnchor.set(name, 1);
    } else if (count !== undefined) copiesByAnchor.set(name, count + 1);
  }
  return [...copiesByAnchor.values()].reduce((product, count) => product * count, factor);
};
