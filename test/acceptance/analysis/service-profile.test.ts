// Tests that the next release reads what a promotion has stored about the service.
// test/bench/tests/verdicts.test.ts checks the measured values.
import { expect, test } from 'vitest';
import { type AppSandbox, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { CONTROL_START_LINE, getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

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
