import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../../../src/base/model/sample.ts';
import { buildScrapeTargetSelectors } from '../../../../../src/base/promql/scrape-targets.ts';
import { appendSample } from '../../../../sandbox/prometheus/samples.ts';
import { POD_MEASURED_QUERY, SCRAPE_START_TIME, scrapeSignal } from '../pods.ts';
import { buildSamplesFromExposition, createInMemoryPrometheus } from '../stores.ts';

const QUERY = 'sum(rate(errors_total{pod=~"{{pods}}", kind="fatal"}[{{window}}])) or vector(0)';
const fillPlaceholders = (text: string): string => text.replaceAll('{{pods}}', 'c-.*').replaceAll('{{window}}', '4m');
const BOUND_QUERY = {
  ...POD_MEASURED_QUERY,
  query: fillPlaceholders(QUERY),
  scrapeTimeSelectors: buildScrapeTargetSelectors(QUERY).map(fillPlaceholders),
} as BoundQuery;

describe('a query whose selector has no series', () => {
  test.each([
    ['other series of its metric', 'errors_total{pod="c-1",kind="mild"} 1', 60_000],
    ['`up`', 'up{pod="c-1"} 1', 60_000],
    ['the version’s own pods only', 'up{pod="other"} 1', null],
  ])('takes the scrape interval from %s', async (_, exposition, interval) => {
    const { scrapeIntervalMs } = await createInMemoryPrometheus(buildSamplesFromExposition(exposition)).source.check(
      [BOUND_QUERY],
      scrapeSignal,
    );

    expect(scrapeIntervalMs).toBe(interval);
  });

  test.each([
    [0, 'no-data'],
    [1, 'no-data'],
    [2, 'value'],
  ])('after %i scrapes of the new version, a query with `or vector(0)` returns %s', async (scrapes, kind) => {
    const samples = buildSamplesFromExposition('');
    for (let index = 1; index <= scrapes; index += 1)
      appendSample(samples, { __name__: 'up', pod: 'c-1' }, SCRAPE_START_TIME - 5_000 + index * 1_000, 1);

    const query = { ...BOUND_QUERY, needsScrapedTarget: true } as BoundQuery;

    expect(
      await createInMemoryPrometheus(samples).source.sample([query], 0, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([{ kind }]);
  });
});
