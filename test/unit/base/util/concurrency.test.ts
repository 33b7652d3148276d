import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { mapConcurrently } from '../../../../src/base/util/concurrency.ts';

const ITEMS = Array.from({ length: 30 }, (_, index) => index);

test('maps eight items at a time, and keeps their order although the first ends last', async () => {
  const { promise: lastItemStarted, resolve } = Promise.withResolvers<void>();
  const calls = { running: 0, most: 0 };

  const values = await mapConcurrently(ITEMS, async (item) => {
    calls.running += 1;
    calls.most = Math.max(calls.most, calls.running);
    if (item === ITEMS.at(-1)) resolve();
    await (item === 0 ? lastItemStarted : turn());
    calls.running -= 1;
    return item;
  });

  expect(values).toEqual(ITEMS);
  expect(calls.most).toBe(8);
});

test('starts no further item after a result that stops the mapping', async () => {
  const values = await mapConcurrently(
    ITEMS,
    (item) => turn(item),
    (item) => item === 0,
  );

  expect(values).toEqual(ITEMS.slice(0, 8));
});
