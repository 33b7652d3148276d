import type { E2eSuite } from './suite.ts';

/**
 * Runs suites in parallel, with a limit on the number of concurrent releases. Suites start in order, but a smaller one
 * may overtake one that is waiting for capacity.
 */
export const runSuitesInParallel = async (
  suites: readonly E2eSuite[],
  maxReleases: number,
  run: (suite: E2eSuite) => Promise<void>,
): Promise<void> => {
  const waiting = [...suites];
  const running = new Set<Promise<void>>();
  let freeSlots = maxReleases;
  const startSuite = (suite: E2eSuite, releases: number): void => {
    freeSlots -= releases;
    const done = run(suite).finally(() => {
      freeSlots += releases;
      running.delete(done);
    });
    running.add(done);
  };
  while (waiting.length > 0) {
    // A suite that needs more than the total capacity gets all of it.
    const countSlotsNeeded = ({ releases = 1 }: E2eSuite): number => Math.min(releases, maxReleases);
    const index = waiting.findIndex((suite) => countSlotsNeeded(suite) <= freeSlots);
    const [next] = index < 0 ? [] : waiting.splice(index, 1);
    if (next === undefined) await Promise.race(running);
    else startSuite(next, countSlotsNeeded(next));
  }
  await Promise.all(running);
};
