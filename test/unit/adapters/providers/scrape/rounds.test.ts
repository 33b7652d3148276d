import { describe, expect, test } from 'vitest';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import type { HttpResult } from '../../../../../src/base/ports/http.ts';
import {
  buildAppPodListRef,
  buildPodCounterQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  formatRequestsTotal,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

const SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;

const createScraperWithPods = (count: number, exposition: string, app = 'stable') => {
  const names = Array.from({ length: count }, (_, index) => `s-${app}-${String(index).padStart(2, '0')}`);
  const fixture = createPodScrapeFixture(names.map((name) => buildScrapedPod(name, { app })));
  for (const name of names) fixture.pages.set(name, exposition);
  return { world: fixture, names, source: createAppPodScraper({ ...fixture, spec: SPEC }) };
};

const listScrapedPods = (requestLog: readonly string[]): readonly string[] =>
  requestLog.flatMap((request) => /^proxy http:(.*):9102/.exec(request)?.[1] ?? []);

describe('scrape rounds', () => {
  test('scrapes a pod at most once per second, however many queries there are', async () => {
    const { world, source } = createScraperWithPods(1, formatRequestsTotal(1));

    await source.sample(
      [buildPodCounterQuery(), buildPodCounterQuery({ metric: 'other' })],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );
    world.at(SCRAPE_START_TIME + 500);
    const [again] = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    expect(listScrapedPods(world.asked)).toHaveLength(1);
    expect(again).toMatchObject({ kind: 'counters', requests: [{ points: [[SCRAPE_START_TIME, 1]] }] });

    world.at(SCRAPE_START_TIME + 1_000);
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    expect(listScrapedPods(world.asked)).toHaveLength(2);
  });

  test('lists the pods at most every five seconds', async () => {
    const { world, source } = createScraperWithPods(1, formatRequestsTotal(1));

    for (let second = 0; second < 11; second += 1) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    }

    expect(world.asked.filter((request) => request === 'list')).toHaveLength(3);
  });

  test('keeps scraping the known pods while listing pods fails', async () => {
    const { world, source } = createScraperWithPods(1, formatRequestsTotal(1));
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.cluster.interfere((verb) => (verb === 'list' ? { kind: 'unreachable', message: 'gone' } : undefined));
    world.at(SCRAPE_START_TIME + 6_000);

    expect(
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([{ kind: 'counters' }]);
  });

  test('scrapes at most ten pods of a version per round, and rotates through all of them', async () => {
    const { world, source, names } = createScraperWithPods(25, formatRequestsTotal(1));
    const rounds: (readonly string[])[] = [];

    for (let second = 0; second < 5; second += 1) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      const before = listScrapedPods(world.asked).length;
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
      rounds.push(listScrapedPods(world.asked).slice(before));
    }

    expect(rounds.map((round) => new Set(round).size)).toEqual([10, 10, 10, 10, 10]);
    expect(new Set(rounds.slice(0, 3).flat())).toEqual(new Set(names));
    const turns = names.map((name) => rounds.flat().filter((podName) => podName === name).length);
    expect(turns).toEqual(names.map(() => 2));
  });

  test('scrapes new pods first', async () => {
    const { world, source } = createScraperWithPods(12, formatRequestsTotal(1));
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    const newPod = buildScrapedPod('s-late');
    world.cluster.put({ apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespace: 'shop', name: 's-late' }, newPod);
    world.pages.set('s-late', formatRequestsTotal(7));
    world.at(SCRAPE_START_TIME + 5_000);

    const [sample] = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(sample).toMatchObject({ requests: expect.arrayContaining([expect.objectContaining({ pod: 's-late' })]) });
  });

  test('reads about 1 MiB per second for each version, and still reaches every pod', async () => {
    const exposition = `${formatRequestsTotal(1)}${'# a long comment\n'.repeat(25_000)}`;
    const { world, source, names } = createScraperWithPods(6, exposition);
    const perSecond: number[] = [];

    for (let second = 0; second < 12; second += 1) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      const before = listScrapedPods(world.asked).length;
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
      perSecond.push(listScrapedPods(world.asked).length - before);
    }

    expect(exposition.length).toBeGreaterThan(400 * 1024);
    // The response size is unknown before the first round.
    const totalScrapes = perSecond.slice(1).reduce((sum, reads) => sum + reads, 0) + (perSecond[0] ?? 0);
    expect(totalScrapes * exposition.length).toBeLessThan(13 * 1024 * 1024);
    expect(new Set(listScrapedPods(world.asked))).toEqual(new Set(names));
  });

  test("keeps scraping the canary while stable's byte budget is used up", async () => {
    const exposition = `${formatRequestsTotal(1)}${'# a long comment\n'.repeat(60_000)}`;
    const stable = Array.from({ length: 10 }, (_, index) => buildScrapedPod(`s-${index}`));
    const fixture = createPodScrapeFixture([...stable, buildScrapedPod('s-canary', { app: 'canary' })]);
    for (const { metadata } of stable) fixture.pages.set(metadata.name, exposition);
    fixture.pages.set('s-canary', formatRequestsTotal(1));
    const source = createAppPodScraper({ ...fixture, spec: SPEC });
    const canary = buildPodCounterQuery({ version: 'canary', podList: buildAppPodListRef('canary') });
    const kinds: string[] = [];

    for (let second = 0; second < 5; second += 1) {
      fixture.at(SCRAPE_START_TIME + second * 1_000);
      const samples = await source.sample(
        [buildPodCounterQuery(), canary],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME,
        scrapeSignal,
      );
      kinds.push(samples[1]?.kind ?? '');
    }

    expect(kinds).toEqual(['counters', 'counters', 'counters', 'counters', 'counters']);
  });

  test('reports stale data if the byte budget allows no scrape in a round', async () => {
    const { world, source } = createScraperWithPods(
      1,
      `${formatRequestsTotal(1)}${'# a long comment\n'.repeat(120_000)}`,
    );
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.at(SCRAPE_START_TIME + 1_000);

    expect(await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toEqual([
      { metric: 'errors', version: 'stable', kind: 'no-data', why: 'stale' },
    ]);
  });

  test('charges oversized responses to the byte budget, and does not retry them through the proxy', async () => {
    const { world, names } = createScraperWithPods(3, formatRequestsTotal(1));
    const tooLarge: HttpResult = {
      kind: 'unreachable',
      message: 'the answer is larger than 2 MiB',
      cause: 'too-large',
    };
    const source = createAppPodScraper({ ...world, spec: SPEC });
    world.near.set('10.1.2.3:9102', { kind: 'answer', status: 200, body: formatRequestsTotal(1), retryAfterMs: null });
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.near.set('10.1.2.3:9102', tooLarge);
    world.asked.length = 0;

    for (let second = 5; second < 15; second += 1) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    }

    const scrapes = world.asked.filter((request) => request !== 'list');
    expect(scrapes.every((request) => request.startsWith('direct'))).toBe(true);
    // Only 5 of 30 possible scrapes run. The first round overdraws the budget by 5 MiB, and each later scrape waits for
    // it to refill.
    expect(scrapes).toHaveLength(names.length + 2);
  });

  test('does not start a scrape round while one is running, so responses stay in order', async () => {
    const { world, source } = createScraperWithPods(1, formatRequestsTotal(1));
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    const pendingResponses: (() => void)[] = [];
    const slowCluster = {
      ...world.cluster,
      podProxy: () =>
        new Promise<{ kind: 'ok'; value: { status: number; body: string } }>((resolve) => {
          pendingResponses.push(() =>
            resolve({ kind: 'ok', value: { status: 200, body: formatRequestsTotal(pendingResponses.length) } }),
          );
        }),
    };
    const slowScraper = createAppPodScraper({ ...world, cluster: slowCluster, spec: SPEC });
    const first = slowScraper.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    await new Promise((resolve) => setImmediate(resolve));
    world.at(SCRAPE_START_TIME + 1_000);
    const second = slowScraper.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    await new Promise((resolve) => setImmediate(resolve));
    for (const respond of pendingResponses) respond();

    expect(await first).toEqual(await second);
    expect(pendingResponses).toHaveLength(1);
  });
});
