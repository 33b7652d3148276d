// Tests what a promotion measures about the service, and what the next release makes of it.
import { expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const measureProfile = (name: string) =>
  runWithRealisticApp(getScenario(name), 1, async ({ sandbox, release }) => {
    await release();
    const { annotations } = sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.metadata ?? {};
    return JSON.parse(annotations?.['canary-rollout.github.io/last-release'] ?? '{}').profile;
  });

test('a promotion stores the share of requests that took the route', async () => {
  const { routedShare, warmUpMs } = await measureProfile('equal-bypass-50%');

  expect(routedShare).toBeCloseTo(0.5, 1);
  expect(warmUpMs).toBe(0);
});

test('a promotion stores how long the pods were slow', async () => {
  expect((await measureProfile('traefik/cold-90s')).warmUpMs).toBeGreaterThan(30_000);
});

test('a slow version harms fewer requests once the service is known to need no warm-up', async () => {
  const first = await runAppScenario(getScenario('2x-slower'), 1);
  const second = await runAppScenario(getScenario('2x-slower-second-release'), 1);

  expect(parseResultWithLastWeight(second).status).toBe('rolled-back');
  expect(second.harmed).toBeLessThan(first.harmed / 2);
});

test('promotes a version that is the first to need a warm-up', async () => {
  const outcome = await runAppScenario(getScenario('adds-cold-90s-second-release'), 1);

  expect(parseResultWithLastWeight(outcome).status).toBe('promoted');
});
