import { beforeAll, expect, test } from 'vitest';
import { release, WAYS } from '../bench/waits/release.ts';
import { virtual } from '../virtual-world.ts';

/**
 * Each limit includes 5 s in which the sandbox's gateway settles; `npx node test/bench/waits.ts --stages` breaks down
 * the rest. With frequent scrapes, the overhead depends on when Prometheus discovers the new pods. `laterMs` is a start
 * time at which it does so quickly, with about 200 ms of margin on either side.
 */
const MAX_OVERHEADS = [
  { way: WAYS.counted, laterMs: 4_400, seconds: 17.5 },
  { way: WAYS.query, laterMs: 1_700, seconds: 16 },
  { way: WAYS.slowWindow, laterMs: 0, seconds: 125 },
  { way: WAYS.slowPlain, laterMs: 0, seconds: 77 },
] as const;

/** The first release is not timed, because the virtual clock keeps running while modules are loaded from disk. */
beforeAll(async () => void (await release(WAYS.query, 0)));

test.each(MAX_OVERHEADS)(
  'five steps of 10 s ($way.name) have at most $seconds s of overhead',
  async ({ way, laterMs, seconds }) => {
    // Scrape times depend on the pod's name and on the clock, and both depend on how long the warm-up release took.
    await virtual.restart(1);
    const { run, beyondMs, lost } = await release(way, laterMs);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
    expect(lost).toBe(0);
    expect(beyondMs / 1000).toBeLessThanOrEqual(seconds);
  },
);
