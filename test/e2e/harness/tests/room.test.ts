import { expect, test } from 'vitest';
import { runSuitesInParallel } from '../parallel-suites.ts';
import type { E2eSuite } from '../suite.ts';

const buildSuite = (name: string, releases?: number): E2eSuite => ({
  name,
  title: name,
  runsAlone: false,
  ...(releases !== undefined && { releases }),
  run: async () => {},
});

/** Starts suites that each run until the test calls `end` with their name. */
const startManualSuites = (suites: readonly E2eSuite[], maxReleases: number) => {
  const running = new Map<string, () => void>();
  const allFinished = runSuitesInParallel(
    suites,
    maxReleases,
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
  return { all: allFinished, end, names: () => [...running.keys()] };
};

test('starts an e2e suite as soon as it fits, and lets smaller suites overtake it until then', async () => {
  const {
    all: allFinished,
    end,
    names,
  } = startManualSuites([buildSuite('large', 3), buildSuite('middle', 2), buildSuite('small'), buildSuite('last')], 4);

  expect(names()).toEqual(['large', 'small']);
  await end('small');
  expect(names()).toEqual(['large', 'last']);
  await end('large');
  expect(names()).toEqual(['last', 'middle']);
  await end('last');
  await end('middle');
  await allFinished;
});

test('runs an e2e suite alone if it needs more than the total capacity', async () => {
  const { all: allFinished, end, names } = startManualSuites([buildSuite('huge', 9), buildSuite('small')], 4);

  expect(names()).toEqual(['huge']);
  await end('huge');
  expect(names()).toEqual(['small']);
  await end('small');
  await allFinished;
});
