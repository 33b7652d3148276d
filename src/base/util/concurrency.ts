import pLimit from 'p-limit';

/** More requests at once could get throttled by a small API server. */
const MAX_CONCURRENT_CALLS = 8;

/**
 * Maps a few items at a time, and keeps their order. Once `shouldStop` is true for a result, the items that have not
 * started are left out.
 */
export const mapConcurrently = async <Item, Value>(
  items: readonly Item[],
  mapItem: (item: Item) => Promise<Value>,
  shouldStop: (value: Value) => boolean = () => false,
): Promise<readonly Value[]> => {
  const values: Value[] = [];
  let isStopped = false;
  await pLimit(MAX_CONCURRENT_CALLS).map(items, async (item, index) => {
    if (isStopped) return;
    const value = await mapItem(item);
    values[index] = value;
    isStopped ||= shouldStop(value);
  });
  return values;
};
