import { createWordSeededRandom } from '../stack/random.ts';

/** Picks `count` items at random. The same seed always picks the same items. */
export const pickSeededSample = <Item>(
  items: readonly Item[],
  count: number,
  ...seed: readonly string[]
): readonly Item[] => {
  const random = createWordSeededRandom(...seed);
  return items
    .map((item) => ({ item, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ item }) => item);
};
