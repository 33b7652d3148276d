// Tests the releases for which stable's requests of the same minute are too few, or are not a healthy reference.
import { expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const getHeadline = (summary: string): string => summary.split('\n').find((line) => line.startsWith('###')) ?? '';

test('rolls back a slow version beside a slow stable pod, and names that pod', async () => {
  const outcome = await runAppScenario(getScenario('2x-slower-beside-a-slow-pod'), 1);

  expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
  expect(outcome.run.summary).toMatch(/pod checkout-(?!canary)\w+-\w+/);
});

test("advises no input that is rejected if each version answers 404 for the other's files", async () => {
  const { run } = await runAppScenario(getScenario('hashed-assets'), 1);

  expect(run.outputs['status']).toBe('rolled-back');
  expect(run.summary).toMatch(/What to do next.*CDN/);
  expect(run.summary).not.toMatch(/sticky: true|client-errors: false/);

  const sticky = await runAppScenario(getScenario('hashed-assets', { inputs: { sticky: 'true' } }), 1);
  expect(sticky.run.outputs['status']).toBe('rejected');
});

test.each([
  ['route-vanishes', /⚠️.*route/],
  ['equal-0.2rps', /⚠️.*(few|little)/],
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
