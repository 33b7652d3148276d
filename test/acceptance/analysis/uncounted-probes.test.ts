// A busy app without a path label does not show whether it counts its probes.
import { describe, expect, test } from 'vitest';
import { readStepTable } from '../../audit/step-table.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const APP: Scenario = {
  name: 'uncounted probes',
  expect: 'limit',
  exporter: 'express',
  countsProbes: false,
  rps: 5,
  errorRate: 0.1,
};

// With these seeds, the canary's failures look like a regression if its successes are subtracted as probes.
test.each([13, 26])('promotes a version that fails as often as stable: seed %i', async (seed) =>
  expect((await runAppScenario(APP, seed)).run.outputs['status']).toBe('promoted'),
);

describe.each([true, false])('with countsProbes: %s', (countsProbes) => {
  test.each([
    ['fails', { code: 500 }],
    ['is slow for', { ms: 900 }],
  ])('rolls back a version that %s half of the requests', async (_name, fault) => {
    const change: Scenario['change'] = (_response, { isNew, random }) =>
      isNew && random() < 0.5 ? { ...fault, harmed: true } : null;

    const { run } = await runAppScenario({ ...APP, countsProbes, change }, 1);

    expect(run.outputs['reason-code']).toBe('metric-failed');
  });
});

test.each([true, false])(
  'reports the shares only once the canary has disproved its probes, with countsProbes: %s',
  async (countsProbes) => {
    const inputs = { weights: '1, 80', interval: '3m' };

    const { run } = await runAppScenario({ ...APP, countsProbes, inputs }, 1);

    const { observedShare } = JSON.parse(run.outputs['result'] ?? '').steps[1];
    expect(observedShare).toEqual(countsProbes ? null : expect.closeTo(80, -1));
  },
);

test.each([true, false])(
  "shows a slow canary's latency although probes outnumber its users, with countsProbes: %s",
  async (countsProbes) => {
    const change: Scenario['change'] = (_response, { isNew }) => (isNew ? { ms: 400, harmed: true } : null);
    const inputs = { weights: '3, 4', interval: '3m' };

    const { run } = await runAppScenario({ ...APP, errorRate: 0, countsProbes, change, inputs }, 1);

    expect(run.outputs['failed-metric']).toBe('http: latency');
    const p99 = readStepTable(run.summary).find(({ title }) => title === 'Latency p99');
    expect(Number.parseFloat(p99?.overall?.canary ?? '')).toBeGreaterThan(400);
    if (countsProbes) expect(run.summary).not.toContain('Latency p50');
  },
);
