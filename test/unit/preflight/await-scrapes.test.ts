import { expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/findings/finding.ts';
import { retryUntilScraped } from '../../../src/preflight/validate-metrics.ts';

const missing = (passes?: 'soon' | 'perhaps'): Finding => ({
  ...createFinding('query-no-data', 'metric "x"', 'no data'),
  ...(passes === undefined ? {} : { passes }),
});

/** What is answered at each time, with pods that are so old at the start. */
const waiting = async (answer: (at: number) => readonly Finding[], age: number | null) => {
  const start = 1_000_000;
  let now = start;
  const said: string[] = [];
  const { findings } = await retryUntilScraped(
    async (at) => ({ findings: answer(at - start) }),
    {
      clock: {
        now: () => now,
        sleepUntil: async (at) => {
          now = at;
        },
      },
      log: ({ text }) => said.push(text),
      signal: new AbortController().signal,
    },
    age === null ? null : start - age,
  );
  return { waited: now - start, found: findings.length, said };
};

test('a store that read stable once is asked until it read it again', async () => {
  const found = await waiting((at) => (at < 28_000 ? [missing('soon')] : []), 600_000);

  expect(found).toMatchObject({ waited: 30_000, found: 0, said: [expect.stringContaining('up to 150s')] });
});

test('a store that has nothing of new pods is asked until it must have', async () => {
  expect(await waiting((at) => (at < 28_000 ? [missing('perhaps')] : []), 10_000)).toMatchObject({ found: 0 });
  expect(await waiting(() => [missing('perhaps')], 10_000)).toMatchObject({ found: 1, waited: 80_000 });
});

test.each([
  ['the pods are old', [missing('perhaps')], 600_000],
  ['their age is not known', [missing('perhaps')], null],
  ['time does not mend it', [missing()], 10_000],
  ['something else is wrong too', [missing('soon'), missing()], 10_000],
  ['nothing is wrong', [], 10_000],
])('nothing is waited for where %s', async (_, findings, age) => {
  expect(await waiting(() => findings, age)).toMatchObject({ waited: 0, said: [], found: findings.length });
});
