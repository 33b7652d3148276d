// Releases an app whose worker processes share a metrics port, so that each scrape shows only one of them.

import { describe, expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { getScenario } from '../harness/realistic-scenarios.ts';

const APP = {
  rps: 20,
  replicas: 2,
  scrapeSeconds: 15,
  historyMs: 360_000,
  routes: [{ name: '/api', share: 1, ms: 40 }],
};
const UNAUDITED = { counts: 'counters that workers share count only a part of the requests' };

const release = async (name: string, overrides: Partial<Scenario>, seed = 1) => {
  const scenario = getScenario(name, { ...APP, ...overrides });
  const inputs = { ...scenario.inputs, weights: '20, 50' };
  const { run } = await runAppScenario(
    { ...scenario, inputs },
    seed,
    scenario.routerExporter && scenario.workers ? {} : UNAUDITED,
  );
  const result = JSON.parse(run.outputs['result'] ?? 'null');
  const metricNames = result.steps.flatMap(({ metrics }: { metrics: { name: string }[] }) =>
    metrics.map(({ name }) => name),
  );
  return { ...run, result, metricNames };
};

describe("with shared counters in stable's history", () => {
  test.each(['equal', 'hangs-all-300rps-own-counters'])('%s is rejected without another source', async (name) => {
    const { result } = await release(name, { workers: 3 });

    expect(result.status).toBe('rejected');
    expect(result.findings).toContainEqual(
      expect.objectContaining({ rule: 'counter-several-workers', severity: 'error' }),
    );
  });

  test.each([{ allow: 'counter-several-workers' }, { metrics: '' }])('%j releases without them', async (inputs) => {
    const run = await release('equal', { workers: 3, inputs });

    expect(run.outputs, run.summary).toMatchObject({ status: 'promoted', analysed: 'false' });
    expect(run.metricNames).not.toContain('http: failures');
  });

  test.each([
    ['equal', '', 'promoted'],
    ['equal', '- preset: http', 'promoted'],
    ['hangs-all', '', 'rolled-back'],
    ['hangs-all', '- preset: http', 'rolled-back'],
    ['500-for-all', '- preset: auto', 'rolled-back'],
  ])('the router decides %s with the metrics %j', async (name, metrics, status) => {
    const run = await release(name, { workers: 4, routerExporter: 'traefik', inputs: { metrics } });

    expect(run.outputs['status'], run.summary).toBe(status);
    expect(run.metricNames).toContain('traefik: failures');
    expect(run.metricNames).not.toContain('http: failures');
  });
});

describe('with a release that adds workers', () => {
  test.each([1, 2, 3, 4])('a good version is promoted (seed %i)', async (seed) => {
    const run = await release('equal', { newWorkers: 4, rps: 60 }, seed);

    expect(run.outputs['status'], run.summary).toBe('promoted');
  });

  test.each([1, 2])('a good version is promoted on the counts of its router (seed %i)', async (seed) => {
    const run = await release(
      'equal',
      { newWorkers: 4, routerExporter: 'traefik', inputs: { metrics: '- preset: http' } },
      seed,
    );

    expect(run.outputs, run.summary).toMatchObject({ status: 'promoted', analysed: 'true' });
  });

  test('a version that fails every request is rolled back', async () => {
    const run = await release('500-for-all', { newWorkers: 4 });

    expect(run.outputs, run.summary).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
  });

  test('a version that hangs stays in the trickle', async () => {
    // Frequent scrapes make the counters decrease before the verdict.
    const run = await release('hangs-all-300rps-own-counters', { newWorkers: 3, countsProbes: true, scrapeSeconds: 5 });

    expect(run.outputs['status'], run.stdout).toBe('rolled-back');
    expect(run.stdout).not.toContain('Setting canary weight to 20%');
  });
});

test('shared counters that a young stable hides from pre-flight do not promote a hang', async () => {
  const run = await release('hangs-all', { workers: 3, exporter: 'express', historyMs: 20_000 });

  expect(run.outputs['status'], run.summary).toMatch(/^(rolled-back|rejected)$/);
});

test('a good version that adds workers is promoted if its first two scrapes reach different workers', async () => {
  const routes = [{ name: '/api', share: 1, ms: 40 }];
  const run = await release('equal', { newWorkers: 4, rps: 60, replicas: 2, errorRate: 0.002, routes }, 1);

  expect(run.outputs['status'], run.summary).toBe('promoted');
});
