// Bounds the growth of a text through aliases without parsing it.

/** Also matches in strings and comments, which can only raise the bound. */
const ANCHOR_OR_ALIAS = /([&*])([\w-]+)/g;

/** Returns a factor that the expansion cannot exceed. It is 1 for a text without aliases. */
export const boundAliasGrowth = (text: string): number => {
  const copies = new Map<string, number>();
  let factor = 1;
  for (const [, sign, name = ''] of text.matchAll(ANCHOR_OR_ALIAS)) {
    const count = copies.get(name);
    if (sign === '&') {
      factor *= count ?? 1;
      copies.set(name, 1);
    } else if (count !== undefined) copies.set(name, count + 1);
  }
  return [...copies.values()].reduce((product, count) => product * count, factor);
};
