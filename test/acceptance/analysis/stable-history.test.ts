// Tests the releases for which stable's requests of the same minute are too few, or are not a healthy reference.
import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const getHeadline = (summary: string): string => summary.split('\n').find((line) => line.startsWith('###')) ?? '';

test.each([
  '500-for-30%-0.2rps',
  '500-for-10%-2rps',
  '401-for-10%-of-a-route',
  'extra-second-for-3%-traefik',
  'hangs-50%-sticky',
  'hangs-50%-traffic-rises',
])('rolls back %s', async (name) => {
  const outcome = await runAppScenario(getScenario(name), 1);

  expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('rolled-back');
});

test.each(['equal-beside-a-sick-pod', 'equal-beside-a-slow-pod', 'dependency-flaps'])('promotes %s', async (name) => {
  const outcome = await runAppScenario(getScenario(name), 1);

  expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('promoted');
});

test.each(['500-for-8%-beside-a-sick-pod', '2x-slower-beside-a-slow-pod'])(
  'rolls back %s, and names that pod',
  async (name) => {
    const outcome = await runAppScenario(getScenario(name), 1);

    expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
    expect(outcome.run.summary).toMatch(/pod checkout-(?!canary)\w+-\w+/);
  },
);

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
