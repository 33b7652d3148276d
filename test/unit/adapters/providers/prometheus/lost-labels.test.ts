import { describe, expect, test } from 'vitest';
import { createMetricsProvider } from '../../../../../src/adapters/providers/index.ts';
import {
  buildAppPodListRef,
  buildPodCounterQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

const APP_SCRAPE_SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;
const SELECTORS = { requests: 'r', failures: 'r{code=~"5.."}' };

const sampleCanary = async (stable: string, canary: string, selectors = SELECTORS) => {
  const fixture = createPodScrapeFixture([buildScrapedPod('s-1'), buildScrapedPod('c-1', { app: 'canary' })]);
  fixture.pages.set('s-1', stable).set('c-1', canary);
  const source = createMetricsProvider({ prometheus: null, podScrape: APP_SCRAPE_SPEC, routerScrape: null }, fixture);
  const queries = [
    buildPodCounterQuery(selectors),
    buildPodCounterQuery({ ...selectors, version: 'canary', podList: buildAppPodListRef('canary') }),
  ];
  return (await source?.sample(queries, SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal))?.at(-1);
};

describe("a canary whose counters have different labels than stable's", () => {
  test("returns an error if the canary's series lack the label that `failures` filters on", async () => {
    expect(await sampleCanary('r{code="200"} 90\n', 'r{status_code="200"} 4\nr{status_code="500"} 5\n')).toMatchObject({
      kind: 'error',
      code: 'metric-invalid',
      message: "the canary's series are missing the label `code`, which `failures` filters on",
    });
  });

  test.each([
    ['the canary has the status label and no failures', 'r{code="200"} 90\n', 'r{code="200"} 4\n', SELECTORS],
    ['only failure series have the status label', 'r 90\nr{code="500"} 1\n', 'r 4\n', SELECTORS],
    ['`failures` uses a negative matcher', 'r{code="200"} 9\n', 'r 4\n', { ...SELECTORS, failures: 'r{code!="200"}' }],
    ['`failures` is a separate counter', 'r{code="200"} 9\n', 'r 4\n', { ...SELECTORS, failures: 'f{code="5"}' }],
  ])("accepts the canary's counters if %s", async (_, stable, canary, selectors) => {
    expect(await sampleCanary(stable, canary, selectors)).toMatchObject({ kind: 'counters' });
  });
});
