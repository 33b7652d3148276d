// Tests the analysis of the canary with all traffic, before the point of no return.
// test/bench/tests/verdicts.test.ts has the verdicts that need no cluster.
import { expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

test('rolls back a hang at full load, leaves stable as it was, and reports no harm that no counter shows', () =>
  runWithRealisticApp(getScenario('hangs-at-full-load', { exporter: 'pods' }), 1, async ({ sandbox, release }) => {
    const readStableSpec = () => sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.['spec'];
    const before = structuredClone(readStableSpec());
    const outcome = await release();

    expect(parseResultWithLastWeight(outcome), outcome.run.stdout).toMatchObject({
      status: 'rolled-back',
      reasonCode: 'metric-failed',
    });
    expect(outcome.run.summary.split('\n')[0]).toContain('at 100%');
    expect(outcome.run.summary).toContain('❌ | **100%**');
    expect(outcome.run.summary).toMatch(/Impact.*unknown/);
    expect(readStableSpec()).toEqual(before);
  }));

test('promotes a good release if an incident begins with the full load', async () => {
  let hasBegun = false;
  const scenario = getScenario('equal', {
    inputs: { weights: '50' },
    change: (_, { newShare, random }) => {
      hasBegun ||= newShare > 0.9;
      return hasBegun && random() < 0.2 ? { code: 503 } : null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1))).toMatchObject({
    status: 'promoted',
    warnings: expect.arrayContaining([expect.stringContaining('`rollback`')]),
  });
});

test('a good release with 30s scrapes takes at most 120s beyond its steps, on average', async () => {
  const overheads: number[] = [];
  // The time depends on when each pod is scraped, which the seed decides.
  for (const seed of [2, 4, 6, 8, 10]) {
    const outcome = await runAppScenario(getScenario('equal', { errorRate: 0, rps: 20 }), seed);
    expect(parseResultWithLastWeight(outcome).status).toBe('promoted');
    overheads.push(outcome.seconds - 5 * 60);
  }

  expect(overheads.reduce((sum, seconds) => sum + seconds) / overheads.length).toBeLessThanOrEqual(120);
});

test('long healthy steps do not hide a slowdown at full load', async () => {
  const scenario = getScenario('3x-slower-at-full-load', {
    exporter: 'istio',
    inputs: { interval: '20m', weights: '50, 80' },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1)).reasonCode).toBe('metric-failed');
});
