// A busy app without a path label does not show whether it counts its probes.
// test/bench/tests/verdicts.test.ts has the verdicts that need no cluster.
import { expect, test } from 'vitest';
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

// With this seed, the canary's failures look like a regression if its successes are subtracted as probes.
test('promotes a version that fails as often as stable', async () =>
  expect((await runAppScenario(APP, 13)).run.outputs['status']).toBe('promoted'));

test('reports the shares once the canary has disproved its probes', async () => {
  const { run } = await runAppScenario({ ...APP, inputs: { weights: '1, 80', interval: '3m' } }, 1);

  expect(JSON.parse(run.outputs['result'] ?? '').steps[1].observedShare).toEqual(expect.closeTo(80, -1));
});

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
