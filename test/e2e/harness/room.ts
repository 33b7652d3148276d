import type { Suite } from './suite.ts';

/**
 * Runs suites side by side, in order, each as soon as there is room for the releases that it has under way at a time. One that
 * needs less may pass one that still waits.
 */
export const runBeside = async (
  suites: readonly Suite[],
  room: number,
  run: (suite: Suite) => Promise<void>,
): Promise<void> => {
  const waiting = [...suites];
  const running = new Set<Promise<void>>();
  let free = room;
  const start = (suite: Suite, releases: number): void => {
    free -= releases;
    const done = run(suite).finally(() => {
      free += releases;
      running.delete(done);
    });
    running.add(done);
  };
  while (waiting.length > 0) {
    // A suite that needs more than there is has all of it.
    const needs = ({ releases = 1 }: Suite): number => Math.min(releases, room);
    const index = waiting.findIndex((suite) => needs(suite) <= free);
    const [next] = index < 0 ? [] : waiting.splice(index, 1);
    if (next === undefined) await Promise.race(running);
    else start(next, needs(next));
  }
  await Promise.all(running);
};
