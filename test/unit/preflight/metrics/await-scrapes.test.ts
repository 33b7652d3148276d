import { expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../../src/base/findings/finding.ts';
import { retryUntilNewPodsAreScraped } from '../../../../src/preflight/metrics/await-scrapes.ts';

const buildNoDataFinding = (expectedRecovery?: 'soon' | 'perhaps'): Finding => ({
  ...createFinding('query-no-data', { where: 'metric "x"', message: 'no data' }),
  ...(expectedRecovery === undefined ? {} : { expectedRecovery }),
});

/**
 * Runs the retry loop on a fake clock. `getFindingsAt` gets the elapsed time, and `podAgeMs` is the age of stable's
 * pods at the start.
 */
const runRetryUntilScraped = async (getFindingsAt: (at: number) => readonly Finding[], podAgeMs: number | null) => {
  const start = 1_000_000;
  let now = start;
  const logLines: string[] = [];
  const { findings } = await retryUntilNewPodsAreScraped(
    async (at) => ({ findings: getFindingsAt(at - start) }),
    {
      clock: {
        now: () => now,
        sleepUntil: async (at) => {
          now = at;
        },
      },
      log: ({ text }) => logLines.push(text),
      signal: new AbortController().signal,
    },
    podAgeMs === null ? null : start - podAgeMs,
  );
  return { waited: now - start, found: findings.length, said: logLines };
};

test('retries until the metrics provider has scraped stable a second time', async () => {
  const result = await runRetryUntilScraped((at) => (at < 28_000 ? [buildNoDataFinding('soon')] : []), 600_000);

  expect(result).toMatchObject({ waited: 30_000, found: 0, said: [expect.stringContaining('up to 150s')] });
});

test('retries for new pods without metrics until they must have been scraped', async () => {
  expect(
    await runRetryUntilScraped((at) => (at < 28_000 ? [buildNoDataFinding('perhaps')] : []), 10_000),
  ).toMatchObject({ found: 0 });
  expect(await runRetryUntilScraped(() => [buildNoDataFinding('perhaps')], 10_000)).toMatchObject({
    found: 1,
    waited: 80_000,
  });
});

test.each([
  ['the pods are old', [buildNoDataFinding('perhaps')], 600_000],
  ['the pods’ age is unknown', [buildNoDataFinding('perhaps')], null],
  ['waiting cannot fix the finding', [buildNoDataFinding()], 10_000],
  ['there is also a finding that waiting cannot fix', [buildNoDataFinding('soon'), buildNoDataFinding()], 10_000],
  ['there are no findings', [], 10_000],
])('does not wait for a scrape if %s', async (_, findings, podAgeMs) => {
  expect(await runRetryUntilScraped(() => findings, podAgeMs)).toMatchObject({
    waited: 0,
    said: [],
    found: findings.length,
  });
});
