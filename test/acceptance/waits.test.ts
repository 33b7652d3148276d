import { beforeAll, expect, test } from 'vitest';
import { release, WAYS } from '../bench/waits/release.ts';
import { virtual } from '../virtual-world.ts';

/**
 * Of each, 5 s are the time in which the sandbox's gateway settles; `npx node test/bench/waits.ts --stages` tells the rest. Where
 * scrapes are quick it depends on when the store finds the new pods: `laterMs` is a moment at which it does so soon, as it does
 * some 200 ms before and after.
 */
const MOST = [
  { way: WAYS.counted, laterMs: 4_400, seconds: 17.5 },
  { way: WAYS.query, laterMs: 1_700, seconds: 16 },
  { way: WAYS.slowWindow, laterMs: 0, seconds: 125 },
  { way: WAYS.slowPlain, laterMs: 0, seconds: 77 },
] as const;

/** While modules are loaded the clock runs on, for as long as the disk takes: the first release is timed by nobody. */
beforeAll(async () => void (await release(WAYS.query, 0)));

test.each(MOST)('five steps of 10 s, $way.name, take at most $seconds s more', async ({ way, laterMs, seconds }) => {
  // When a pod is scraped depends on its name and on the clock, and both on how long that first release took.
  await virtual.restart(1);
  const { run, beyondMs, lost } = await release(way, laterMs);

  expect(run.outputs['status'], run.stdout).toBe('promoted');
  expect(lost).toBe(0);
  expect(beyondMs / 1000).toBeLessThanOrEqual(seconds);
});
