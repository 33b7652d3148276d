import { expect, test } from 'vitest';
import { getScenario } from '../../acceptance/harness/realistic-scenarios.ts';
import { runAnalysedRelease } from '../analysis/app/release.ts';

test.each([1, 4])('a stray failure on a quiet stable is no incident on both versions (seed %i)', async (seed) => {
  const outcome = await runAnalysedRelease(getScenario('500-for-10%-2rps'), seed);

  expect(outcome.reason?.code).toBe('metric-failed');
  expect(outcome.recheckedSymptoms).not.toContain('overload');
});

test('rolls back an overload that returns at full load, even if an idle stable pod is scraped last', async () => {
  let overloadedAt = Number.NEGATIVE_INFINITY;
  const scenario = getScenario('equal', {
    rps: 25,
    errorRate: 0,
    change: (_, { newShare, age, random }) => {
      if (newShare > 0.9) overloadedAt = age;
      return age - overloadedAt < 90 && random() < 0.3 ? { code: 500 } : null;
    },
  });

  expect(await runAnalysedRelease(scenario, 2)).toMatchObject({ rechecks: 2, reason: { code: 'metric-failed' } });
});

test.each([1, 2])('rolls back an overload that begins in the last step, at 3 requests/s (seed %i)', async (seed) => {
  const scenario = getScenario('equal', {
    rps: 3,
    change: (_, { newShare, random }) => (newShare > 0.7 && random() < 0.3 ? { code: 500 } : null),
  });

  expect(await runAnalysedRelease(scenario, seed)).toMatchObject({ reason: { code: 'metric-failed' } });
});
