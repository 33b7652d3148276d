import { createWordSeededRandom } from '../../stack/random.ts';

/** Random choices that depend only on the seed. */
export interface Dice {
  chance(probability: number): boolean;
  /** Returns a random integer from `min` to `max`, both included. */
  between(min: number, max: number): number;
  pick<Item>(items: readonly Item[]): Item;
  repeat<Item>(min: number, max: number, make: (index: number) => Item): Item[];
}

export const createDice = (...seed: readonly (string | number)[]): Dice => {
  const random = createWordSeededRandom(...seed);
  const between = (min: number, max: number): number => min + Math.floor(random() * (max - min + 1));
  return {
    chance: (probability) => random() < probability,
    between,
    pick: <Item>(items: readonly Item[]) => items[between(0, items.length - 1)] as Item,
    repeat: (min, max, make) => Array.from({ length: between(min, max) }, (_, index) => make(index)),
  };
};
