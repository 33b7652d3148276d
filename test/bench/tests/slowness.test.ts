import { expect, test } from 'vitest';
import { getScenario } from '../../acceptance/harness/realistic-scenarios.ts';
import { runAnalysedRelease } from '../analysis/app/release.ts';

test.each([
  ['2x-slower-with-a-small-fix', 'traefik: latency'],
  ['fixes-a-fast-failing-route', undefined],
])('without a route label, %s fails the metric %s', async (name, metric) => {
  const { reason } = await runAnalysedRelease(getScenario(name, { exporter: 'traefik' }), 1);

  expect(reason?.metric).toBe(metric);
});

test('holds the weight while a small fix might explain a slowdown', async () => {
  const outcome = await runAnalysedRelease(getScenario('2x-slower-with-a-small-fix'), 4);

  expect(outcome).toMatchObject({ weight: 5, reason: { metric: 'traefik: latency' } });
});

test("advises `ignore-first` if the old version's fresh pods were not slow", async () => {
  const { reason } = await runAnalysedRelease(getScenario('2x-slower-second-release'), 1);

  expect(reason?.text).toContain('`ignore-first`');
});
