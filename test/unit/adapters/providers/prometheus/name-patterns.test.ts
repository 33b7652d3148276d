import { expect, test } from 'vitest';
import { createProviderFromQueryRunner } from '../../../../../src/adapters/providers/prometheus/index.ts';
import { withNamePatternFallback } from '../../../../../src/adapters/providers/prometheus/name-patterns.ts';
import { createInvalidQueryProblem } from '../../../../../src/adapters/providers/prometheus/response.ts';
import type { BoundQuery } from '../../../../../src/base/model/sample.ts';
import { buildQueries, createStoreProvider, START, scrapeApp, signal } from './scraped-app.ts';

const NOW = START + 120_000;
const REFUSAL = createInvalidQueryProblem('=~ is an unsupported matchtype for the __name__ label');
const OTHER_NAMES = Array.from({ length: 300 }, (_, index) => `other_${index}_total`);
const NAMES = ['r_total', 'd_bucket', 'd_sum', 'run_googleapis_com:request_total', ...OTHER_NAMES];

const store = scrapeApp(
  ['stable-1', 'canary-1'].map((pod) => ({ labels: { pod }, rps: 1 })),
  0,
);
const createExactStore = () => createStoreProvider((query) => (query.includes('__name__=~') ? REFUSAL : store));

test.each([
  '{__name__=~".*_(total|sum)", pod="stable-1"}[5m]',
  '{__name__=~"missing|r_total"}[1m]',
  '{__name__=~"none"}[5m]',
])('%s has the same series as on a store that accepts the pattern', async (query) => {
  const { runQuery, queries } = createExactStore();
  const expected = await createStoreProvider(() => store).runQuery(query, NOW, signal);

  expect(await withNamePatternFallback(runQuery, async () => NAMES)(query, NOW, signal)).toEqual(expected);
  expect(queries.length).toBeLessThan(12);
  expect(queries.filter((text) => text.includes('googleapis') || encodeURIComponent(text).length > 8_000)).toEqual([]);
});

test("returns the store's error if it does not list its names", async () => {
  const runQuery = withNamePatternFallback(createExactStore().runQuery, async () => null);

  expect(await runQuery('{__name__=~"r_.*"}[5m]', NOW, signal)).toEqual(REFUSAL);
});

test("returns the store's error for a user's expression, whose sum cannot be split by name", async () => {
  const provider = createProviderFromQueryRunner(createExactStore().runQuery, undefined, undefined, async () => NAMES);
  const query = {
    ...buildQueries('stable')[0],
    kind: 'measured',
    query: 'sum({__name__=~"r_total|d_sum"})',
  } as BoundQuery;

  expect(await provider.sample([query], NOW, NOW, signal)).toMatchObject([{ kind: 'error', code: 'metric-invalid' }]);
});
