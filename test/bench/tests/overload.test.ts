import { expect, test } from 'vitest';
import { getScenario } from '../../acceptance/realistic-scenarios.ts';
import { runAnalysedRelease } from '../judgement/app/release.ts';

test.each([1, 4])('a stray failure on a quiet stable is no incident on both versions (seed %i)', async (seed) => {
  const outcome = await runAnalysedRelease(getScenario('500-for-10%-2rps'), seed);

  expect(outcome).toMatchObject({ rechecks: 0, reason: { code: 'metric-failed' } });
});
