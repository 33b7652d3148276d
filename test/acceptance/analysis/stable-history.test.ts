// Tests the releases for which stable's requests of the same minute are too few, or are not a healthy reference.
import { expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const getHeadline = (summary: string): string => summary.split('\n').find((line) => line.startsWith('###')) ?? '';

test.each(['500-for-8%-beside-a-sick-pod', '2x-slower-beside-a-slow-pod'])(
  'rolls back %s, and names that pod',
  async (name) => {
    const outcome = await runAppScenario(getScenario(name), 1);

    expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
    expect(outcome.run.summary).toMatch(/pod checkout-(?!canary)\w+-\w+/);
  },
);

test('blames the latency, and not an overload, if a stable pod turns slow as the release begins', async () => {
  const change: Change = ({ ms }, { isNew, pod, age }) => {
    if (isNew) return { ms: 2.5 * ms };
    return pod === 1 && age > 950 ? { ms: 8 * ms } : null;
  };
  const { run } = await runAppScenario(getScenario('equal', { rps: 20, change }), 1);

  expect(run.outputs['status'], run.stdout).toBe('rolled-back');
  expect(getHeadline(run.summary)).toContain('latency too high');
});

test("advises `sticky` if each version answers 404 for the other's files", async () => {
  const { run } = await runAppScenario(getScenario('hashed-assets'), 1);

  expect(run.outputs['status']).toBe('rolled-back');
  expect(run.summary).toContain('sticky: true');
  expect(run.summary).not.toContain('client-errors: false');
});

test.each([
  ['breaks-stable', /⚠️.*stable's errors/],
  ['route-vanishes', /⚠️.*route/],
  ['equal-0.2rps', /⚠️.*(few|little)/],
  ['equal', /^[^⚠]*$/],
])('the headline of the promoted release %s matches %s', async (name, pattern) => {
  const { run } = await runAppScenario(getScenario(name), 1);

  expect(run.outputs['status']).toBe('promoted');
  expect(getHeadline(run.summary)).toMatch(pattern);
});

test('rolls back a version whose requests queue up only at the last weights', async () => {
  const change: Change = ({ ms }, { isNew, newShare, random }) =>
    isNew && random() < newShare - 0.4 ? { ms: ms + 700 * random() } : null;
  const routes = [{ name: '/api', share: 1, ms: 180 }];
  const inputs = { weights: '10, 25, 50, 80', interval: '30s' };
  const { run } = await runAppScenario(getScenario('equal', { rps: 10, routes, spread: 0.1, inputs, change }), 1);

  expect(run.outputs['status'], run.stdout).toBe('rolled-back');
});
