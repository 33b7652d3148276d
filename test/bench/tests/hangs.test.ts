// Each seed is a release that once ended wrongly, because the service's total was measured over too short a time.
import { expect, test } from 'vitest';
import { getScenario } from '../../acceptance/harness/realistic-scenarios.ts';
import { runAnalysedRelease } from '../analysis/app/release.ts';

test('falling traffic that bypasses the route is not taken for hangs just after the weight rose', async () => {
  const { reason } = await runAnalysedRelease(getScenario('equal-traffic-falls', { exporter: 'traefik' }), 17);

  expect(reason).toBeNull();
});

test("hangs are caught by 20% if the canary is scraped before some of stable's pods", async () => {
  const outcome = await runAnalysedRelease(getScenario('hangs-50%'), 8);

  expect(outcome).toMatchObject({ reason: { cause: 'unanswered' }, weight: 20 });
});

test('one recheck tells hangs from requests that bypass the route', async () => {
  const outcome = await runAnalysedRelease(getScenario('express/hangs-50%'), 2);

  expect(outcome).toMatchObject({ reason: { cause: 'unanswered' }, weight: 50, rechecks: 1 });
});
