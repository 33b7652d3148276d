import { describe, expect, test } from 'vitest';
import { createUnreachable } from '../../../../../src/adapters/providers/prometheus/response.ts';
import type { BoundQuery, Sample } from '../../../../../src/base/model/sample.ts';
import {
  type AppSeries,
  buildQueries,
  createStoreProvider,
  listAllSeries,
  listLastTimes,
  START,
  scrapeApp,
  signal,
} from './scraped-app.ts';

const HOUR_MS = 3_600_000;
const buildPod = (pod: string, rest: Partial<AppSeries> = {}): AppSeries => ({
  labels: { pod, code: '200' },
  rps: 10,
  ...rest,
});
const getRangeMs = (query: string): number => Number(/\[(\d+)ms\]$/.exec(query)?.[1] ?? 0);

describe('a poll of known pods', () => {
  const startPolling = async (app: readonly AppSeries[]) => {
    const store = scrapeApp(app, 0);
    const { provider, queries } = createStoreProvider(() => store);
    const poll = async (ms: number, podNames = ['stable-1']) => {
      queries.length = 0;
      const samples = await provider.sample(buildQueries('stable', podNames), START + ms - 65_000, START + ms, signal);
      return { samples, ranges: queries.map(getRangeMs) };
    };
    return { first: await poll(451_000), poll };
  };

  test('sends no query before a scrape is due, and returns the same scrapes', async () => {
    const { first, poll } = await startPolling([buildPod('stable-1')]);
    const { samples, ranges } = await poll(456_000);

    expect(ranges).toEqual([]);
    expect(listLastTimes(samples)).toEqual(listLastTimes(first.samples));
  });

  test('reads a due scrape with three short queries, and returns the earlier scrapes with it', async () => {
    const { poll } = await startPolling([buildPod('stable-1')]);
    const { samples, ranges } = await poll(465_000);

    expect(ranges).toEqual([30_000, 30_000, 30_000]);
    expect(new Set(listLastTimes(samples))).toEqual(new Set([465_000]));
    expect(listAllSeries(samples[0])[0]?.points).toHaveLength(25);
  });

  test('is sent at any time while a pod has no scrape', async () => {
    const { poll } = await startPolling([buildPod('stable-1'), buildPod('stable-2', { from: 460_000 })]);

    expect((await poll(456_000, ['stable-1', 'stable-2'])).ranges).toHaveLength(3);
  });
});

test.each([
  ['r_total{a="b"}', 'r_total{a="b", code=~"5.."}', 1],
  ['r_total{code!=""}', 'r_total{code=~"5.."}', 1],
  ['r_total{code=~"[25].."}', 'r_total{code="500"}', 1],
  ['r_total{code!="500"}', 'r_total{code=~"5.."}', 2],
  ['r_total{a="b"}', 'r_total{code=~"5.."}', 2],
  ['d_sum', 'r_total{code="500"}', 2],
])('requests %s with failures %s need %i queries', async (requests, failures, count) => {
  const store = scrapeApp(
    ['200', '500'].map((code) => ({ labels: { pod: 'a', a: 'b', code }, rps: 1 })),
    0,
  );
  const { provider, queries } = createStoreProvider(() => store);
  const query = { ...buildQueries('stable')[0], requests, failures } as BoundQuery;
  const [sample] = await provider.sample([query], START + 60_000, START + 120_000, signal);

  expect(queries.filter((text) => getRangeMs(text) > 0)).toHaveLength(count);
  expect(sample).toMatchObject({ kind: 'counters', failures: [{ id: expect.stringContaining('"500"') }] });
});

describe('the first poll after a pause of twelve hours', () => {
  const END = START + 13 * HOUR_MS;
  const errorQueries = [buildQueries('stable'), buildQueries('canary')].flatMap((queries) => queries.slice(0, 1));
  const listFirstTimes = (samples: readonly Sample[]): readonly number[] => [
    ...new Set(samples.flatMap(listAllSeries).map(({ points }) => points[0]?.[0] ?? 0)),
  ];
  const resume = async (stablePods: number, failsBefore = 0) => {
    const pods = Array.from({ length: stablePods }, (_, index) => buildPod(`stable-${index}`));
    const store = scrapeApp([...pods, buildPod('canary-1')], 0, 13 * HOUR_MS);
    const { provider, queries } = createStoreProvider((query, at) =>
      at < failsBefore && query.includes('stable') ? createUnreachable('no response within 10s') : store,
    );
    return { samples: await provider.sample(errorQueries, START + HOUR_MS, END, signal), queries };
  };

  test("reads all of a small service's gap", async () => {
    const [firstAt = Infinity, ...others] = listFirstTimes((await resume(3)).samples);

    expect(firstAt).toBeLessThan(START + HOUR_MS);
    expect(others).toEqual([]);
  });

  test("reads the end of a large service's gap in bounded requests, from the same time for both versions", async () => {
    const { samples, queries } = await resume(250);
    const [firstAt = 0, ...others] = listFirstTimes(samples);

    expect(queries.filter((query) => getRangeMs(query) > 0)).toHaveLength(10);
    expect(Math.max(...queries.map(getRangeMs))).toBeLessThan(3 * HOUR_MS);
    expect(firstAt).toBeGreaterThan(START + HOUR_MS);
    expect(others).toEqual([]);
  });

  test("returns both versions' last ten minutes if stable's gap cannot be read", async () =>
    expect(listFirstTimes((await resume(3, END)).samples)).toEqual([END - 585_000]));
});
