import { expect, test } from 'vitest';
import { runBeside } from '../room.ts';
import type { Suite } from '../suite.ts';

const suite = (name: string, releases?: number): Suite => ({
  name,
  title: name,
  alone: false,
  ...(releases !== undefined && { releases }),
  run: async () => {},
});

/** Every suite runs until it is told to end. */
const begin = (suites: readonly Suite[], room: number) => {
  const running = new Map<string, () => void>();
  const all = runBeside(
    suites,
    room,
    ({ name }) =>
      new Promise((resolve) => {
        running.set(name, () => {
          running.delete(name);
          resolve();
        });
      }),
  );
  const end = async (name: string): Promise<void> => {
    running.get(name)?.();
    await new Promise(setImmediate);
  };
  return { all, end, names: () => [...running.keys()] };
};

test('a suite begins as soon as there is room for it, and a smaller one passes it meanwhile', async () => {
  const { all, end, names } = begin([suite('large', 3), suite('middle', 2), suite('small'), suite('last')], 4);

  expect(names()).toEqual(['large', 'small']);
  await end('small');
  expect(names()).toEqual(['large', 'last']);
  await end('large');
  expect(names()).toEqual(['last', 'middle']);
  await end('last');
  await end('middle');
  await all;
});

test('a suite that needs more than there is has all of it', async () => {
  const { all, end, names } = begin([suite('huge', 9), suite('small')], 4);

  expect(names()).toEqual(['huge']);
  await end('huge');
  expect(names()).toEqual(['small']);
  await end('small');
  await all;
});
