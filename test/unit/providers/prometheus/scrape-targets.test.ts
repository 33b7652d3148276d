import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../../src/model/sample.ts';
import { buildScrapeTargetSelectors } from '../../../../src/promql/scrape-targets.ts';
import { append } from '../../../sandbox/prometheus/samples.ts';
import { measured, NOW, signal } from '../pods.ts';
import { samplesOf, storeWith } from '../stores.ts';

const QUERY = 'sum(rate(errors_total{pod=~"{{pods}}", kind="fatal"}[{{window}}])) or vector(0)';
const bind = (text: string): string => text.replaceAll('{{pods}}', 'c-.*').replaceAll('{{window}}', '4m');
const BOUND = { ...measured, query: bind(QUERY), targets: buildScrapeTargetSelectors(QUERY).map(bind) } as BoundQuery;

describe('a query whose selector has no series', () => {
  test.each([
    ['other series of its metric', 'errors_total{pod="c-1",kind="mild"} 1', 60_000],
    ['`up`', 'up{pod="c-1"} 1', 60_000],
    ['no series of other pods', 'up{pod="other"} 1', null],
  ])('takes the scrape interval from %s', async (_, page, interval) => {
    const { scrapeIntervalMs } = await storeWith(samplesOf(page)).source.check([BOUND], signal);

    expect(scrapeIntervalMs).toBe(interval);
  });

  test.each([
    [0, 'no-data'],
    [1, 'no-data'],
    [2, 'value'],
  ])('gives, after %i scrapes of a new version, %s', async (scrapes, kind) => {
    const samples = samplesOf('');
    for (let index = 1; index <= scrapes; index += 1)
      append(samples, { __name__: 'up', pod: 'c-1' }, NOW - 5_000 + index * 1_000, 1);

    const query = { ...BOUND, needsTarget: true } as BoundQuery;

    expect(await storeWith(samples).source.sample([query], 0, NOW, signal)).toMatchObject([{ kind }]);
  });
});
