// Checks claims of a report that only a whole release can contradict.
import { expect, test } from 'vitest';
import { readStepTable } from '../../audit/step-table.ts';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { signalAfterLogLine } from '../harness/realistic-scenarios.ts';

const buildScenario = (changes: Partial<Scenario>): Scenario => ({
  name: 'claims',
  expect: 'limit',
  rps: 20,
  replicas: 2,
  routes: [{ name: '/api', share: 1, ms: 40 }],
  inputs: { weights: '20' },
  ...changes,
});

const findLine = (summary: string, label: string): string =>
  summary.split('\n').find((line) => line.includes(label)) ?? '';

test('a run that is cancelled during a recheck does not call the canary healthy', () => {
  const change: Scenario['change'] = (_, { isNew, newShare, random }) =>
    isNew && newShare > 0.9 && random() < 0.3 ? { code: 500 } : null;
  return runWithRealisticApp(buildScenario({ change }), 1, async ({ release }) => {
    const { signal, onLine } = signalAfterLogLine(/Rechecking at weight 0/, 3_000);

    const { run } = await release({ 'on-cancel': 'keep' }, { onLine, cancel: signal });

    expect(run.outputs['status']).toBe('paused');
    expect(run.summary).not.toContain('healthy');
  });
});

test('gives no time for the return of traffic if the proxy ignores a weight of 0', () => {
  const change: Scenario['change'] = (_, { isNew, random }) => (isNew && random() < 0.3 ? { code: 500 } : null);
  return runWithRealisticApp(buildScenario({ change }), 1, async ({ sandbox, release }) => {
    const { rules } = sandbox.cluster.dataPlane;
    const applyRules = rules.set.bind(rules);
    rules.set = (route, next) =>
      next.some(({ backends }) => backends.some(({ weight }) => weight === 0)) ? rules : applyRules(route, next);

    const { run } = await release();

    expect(run.outputs['status']).toBe('rolled-back');
    expect(findLine(run.summary, 'Traffic now')).toMatch(/\d+ more requests/);
    expect(findLine(run.summary, 'Traffic now')).not.toMatch(/\d\d:\d\d/);
  });
});

test('shows the means of a slowdown that stays within one bucket, and the delay that users had', () => {
  const scenario = buildScenario({
    exporter: 'traefik',
    routes: [{ name: '/api', share: 1, ms: 15 }],
    change: ({ ms }, { isNew }) => (isNew ? { ms: 4 * ms, harmed: true } : null),
  });
  return runWithRealisticApp(scenario, 1, async ({ release }) => {
    const { run } = await release();

    const { canary = '', stable = '' } =
      readStepTable(run.summary).find(({ title }) => title === 'Latency, mean')?.steps[0] ?? {};
    expect(Number.parseFloat(canary)).toBeGreaterThan(2 * Number.parseFloat(stable));
    expect(findLine(run.summary, 'Impact')).toMatch(/\d+ ms longer/);
  });
});

test('shows no latency for a service whose only requests are probes', () =>
  runWithRealisticApp(buildScenario({ rps: 0, exporter: 'express', probeSeconds: 7 }), 1, async ({ release }) => {
    const { run } = await release({ metrics: '- preset: auto\n  on-no-data: ignore' });

    expect(run.summary).not.toMatch(/(canary|·) (under )?[\d.]+\sms/);
  }));

test('says that `resume` analysed the time without a run', () =>
  runWithRealisticApp(buildScenario({}), 1, async ({ release }) => {
    await release({ weights: '20, 50', until: '20' });
    await new Promise((resolve) => setTimeout(resolve, 120_000));

    const { run } = await release({ command: 'resume', image: '' });

    expect(run.outputs['status']).toBe('promoted');
    expect(findLine(run.summary, 'Analysed afterwards')).toContain('error rate, latency');
    expect(run.summary).not.toContain('were not analysed');
  }));
