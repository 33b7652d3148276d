const AT_ONCE = 8;

/** Some at a time, in order. No more are begun after an answer that `isEnd` names. */
export const inBatches = async <Item, Value>(
  all: readonly Item[],
  ask: (item: Item) => Promise<Value>,
  isEnd: (value: Value) => boolean = () => false,
): Promise<readonly Value[]> => {
  const values: Value[] = [];
  while (values.length < all.length && !values.some(isEnd))
    values.push(...(await Promise.all(all.slice(values.length, values.length + AT_ONCE).map(ask))));
  return values;
};
