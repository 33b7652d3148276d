import { beforeAll, expect, test } from 'vitest';
import { BENCH_METRICS_SETUPS, runTimedGoodRelease } from '../../bench/waits/release.ts';
import { chooseCaseCount } from '../../case-sampling.ts';

/**
 * Each limit includes the check at full load, and 5 s in which the sandbox's gateway settles.
 * `npx node test/bench/waits.ts --stages` breaks down
 * the rest. With frequent scrapes, the overhead depends on when Prometheus discovers the new pods. `laterMs` is a start
 * time at which it does so quickly, with about 200 ms of margin on either side.
 */
const MAX_OVERHEADS = [
  { way: BENCH_METRICS_SETUPS.counted, laterMs: 4_400, seconds: 22 },
  { way: BENCH_METRICS_SETUPS.query, laterMs: 1_700, seconds: 20 },
  { way: BENCH_METRICS_SETUPS.slowWindow, laterMs: 0, seconds: 146 },
  { way: BENCH_METRICS_SETUPS.slowPlain, laterMs: 0, seconds: 77 },
] as const;

/** The first release is not timed, because the virtual clock keeps running while modules are loaded from disk. */
beforeAll(async () => void (await runTimedGoodRelease(BENCH_METRICS_SETUPS.query, 0)));

test.each(MAX_OVERHEADS.slice(0, chooseCaseCount(1, MAX_OVERHEADS.length)))(
  'five steps of 10 s ($way.name) have at most $seconds s of overhead',
  async ({ way, laterMs, seconds }) => {
    const { run, beyondMs, lost } = await runTimedGoodRelease(way, laterMs);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
    expect(lost).toBe(0);
    expect(beyondMs / 1000).toBeLessThanOrEqual(seconds);
  },
);
