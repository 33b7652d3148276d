import { randomOf } from '../stack/random.ts';

/** So many of the items, by the seed: the same one chooses the same, and another one others. */
export const someOf = <Item>(items: readonly Item[], count: number, ...seed: readonly string[]): readonly Item[] => {
  const random = randomOf(...seed);
  return items
    .map((item) => ({ item, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ item }) => item);
};
