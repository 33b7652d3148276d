// Releases an app whose worker processes share a metrics port, so that each scrape shows only one of them.
import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { CONTROL_START_LINE, getScenario } from '../harness/realistic-scenarios.ts';

const APP = { workers: 3, rps: 20, replicas: 2, scrapeSeconds: 15, routes: [{ name: '/api', share: 1, ms: 40 }] };
const UNAUDITED = { counts: 'the counts of such an app are unreliable (docs/decisions, analysis)' };

const release = async (name: string, seed: number, overrides: Partial<Scenario> = {}) => {
  const scenario = getScenario(name, { ...APP, ...overrides });
  const inputs = { ...scenario.inputs, weights: '20, 50' };
  return (await runAppScenario({ ...scenario, inputs }, seed, UNAUDITED)).run;
};

const warnsOfCounters = ({ summary }: { summary: string }): boolean => /^.*⚠️.*counters/.test(summary);

// In most releases, the first scrapes miss the worker that serves the trickle.
test.each([1, 2, 3, 4])('a good version is promoted without a control (seed %i)', async (seed) => {
  const run = await release('equal', seed);

  expect([run.outputs['status'], warnsOfCounters(run)], run.stdout).toEqual(['promoted', false]);
  expect(run.stdout).not.toMatch(CONTROL_START_LINE);
});

test('a good version is promoted on own counters', async () => {
  const run = await release('hangs-all-300rps-own-counters', 1, { change: () => null, countsProbes: true });

  expect([run.outputs['status'], warnsOfCounters(run)], run.stdout).toEqual(['promoted', false]);
});

test.each([
  ['500-for-all', 'metric-failed'],
  ['hangs-all', 'metric-no-data'],
])('%s is rolled back as %s', async (name, reasonCode) => {
  expect((await release(name, 1)).outputs).toMatchObject({ status: 'rolled-back', 'reason-code': reasonCode });
});

test('a canary that hangs stays in the trickle if only its own counters decrease', async () => {
  // Frequent scrapes make the counters decrease before the verdict.
  const app = { workers: 1, newWorkers: 3, countsProbes: true, scrapeSeconds: 5 };
  const run = await release('hangs-all-300rps-own-counters', 1, app);

  expect(run.stdout).toContain('Counters decreased');
  expect(run.outputs['status'], run.stdout).toBe('rolled-back');
  expect(run.stdout).not.toContain('Setting canary weight to 20%');
});

test.each<[string, Partial<Scenario>]>([
  ['hangs-all-300rps-own-counters', { countsProbes: true }],
  ['hangs-all', { exporter: 'express' }],
])('%s passes on its probes with %j, and the headline warns', async (name, overrides) => {
  const run = await release(name, 1, overrides);

  expect([run.outputs['status'], warnsOfCounters(run)], run.summary).toEqual(['promoted', true]);
});
