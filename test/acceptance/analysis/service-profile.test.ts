// Tests what a promotion measures about the service, and what the next release makes of it.
import { expect, test } from 'vitest';
import { type AppSandbox, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { CONTROL_START_LINE, getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const measureProfile = (name: string) =>
  runWithRealisticApp(getScenario(name), 1, async ({ sandbox, release }) => {
    await release();
    const { annotations } = sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.metadata ?? {};
    return JSON.parse(annotations?.['canary-rollout.github.io/last-release'] ?? '{}').profile;
  });

test('a promotion stores the share of requests that took the route', async () => {
  expect(await measureProfile('equal-bypass-50%')).toEqual({ routedShare: expect.closeTo(0.5, 1) });
});

test('a promotion stores the warm-up that a control has measured', async () => {
  const { warmUp } = await measureProfile('jit-warm-up');

  // The scenario's first requests take three times as long.
  expect(warmUp.extraLatency[0]).toBeCloseTo(2, 0);
});

test('the next release needs no control for the same warm-up', async () => {
  const outcome = await runAppScenario(getScenario('jit-warm-up-second-release'), 1);

  expect(parseResultWithLastWeight(outcome).status).toBe('promoted');
  expect(outcome.run.stdout).not.toMatch(CONTROL_START_LINE);
});

test('rolls back a slow version although version 1.0.0 stored a long warm-up', () => {
  const annotations = { 'canary-rollout.github.io/last-release': JSON.stringify({ profile: { warmUpMs: 240_000 } }) };
  const release = async (app: AppSandbox) =>
    expect(parseResultWithLastWeight(await app.release()).status).toBe('rolled-back');
  return runWithRealisticApp(getScenario('2x-slower'), 1, release, annotations);
});
