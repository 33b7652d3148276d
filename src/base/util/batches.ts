const BATCH_SIZE = 8;

/**
 * Maps the items in concurrent batches, and keeps their order. No further batch starts once `shouldStop` is true for a
 * result.
 */
export const mapInBatches = async <Item, Value>(
  items: readonly Item[],
  mapItem: (item: Item) => Promise<Value>,
  shouldStop: (value: Value) => boolean = () => false,
): Promise<readonly Value[]> => {
  const values: Value[] = [];
  while (values.length < items.length && !values.some(shouldStop))
    values.push(...(await Promise.all(items.slice(values.length, values.length + BATCH_SIZE).map(mapItem))));
  return values;
};
