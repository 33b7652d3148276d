// Releases the realistic application while either of two Prometheus replicas may answer each query.
import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { HOLDING_TRICKLE, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const UNAUDITED = { counts: 'two replicas can put the observed share several points off (docs/decisions, metrics)' };

// With these seeds, counters from different replicas look like a slowdown, a hang or a high error rate.
test.each([
  ['equal', 2],
  ['equal-traefik', 5],
  ['equal-own-queries', 8],
  ['500-for-5%', 1],
])('with two Prometheus replicas, %s ends as expected', async (name, seed) => {
  const scenario = getScenario(`two-replicas/${name}`);

  expect(parseResultWithLastWeight(await runAppScenario(scenario, seed, UNAUDITED)).status).toBe(scenario.expect);
});

// With this seed, the canary's first requests come from one replica while the other has no series of failures yet.
test('with two Prometheus replicas, a version that fails every request stays in the trickle', async () => {
  const scenario = { ...getScenario('500-for-all-300rps-query'), hasTwoPrometheusReplicas: true };

  const outcome = await runAppScenario(scenario, 2, UNAUDITED);

  expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
  // The trickle sends 0.6 requests/s. If the first scrape comes early, the second decides, after up to 60 s.
  expect(outcome.harmed).toBeLessThanOrEqual(36);
  expect(outcome.run.stdout).toMatch(HOLDING_TRICKLE);
  expect(outcome.run.stdout).not.toMatch(HOLDING_WEIGHT);
});
