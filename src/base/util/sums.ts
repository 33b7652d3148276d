export const sumBy = <Item>(items: readonly Item[], getValue: (item: Item) => number): number =>
  items.reduce((sum, item) => sum + getValue(item), 0);

/** Returns the largest value, or 0 without a positive one. Unlike `Math.max(...values)`, it takes lists of any length. */
export const maxBy = <Item>(items: readonly Item[], getValue: (item: Item) => number): number =>
  items.reduce((max, item) => Math.max(max, getValue(item)), 0);

/** Rounds away floating-point error, so that 99.9 / 100 is exactly 0.999. */
export const roundOffFloatError = (value: number): number => Number(value.toPrecision(12));
