// Tests the analysis of the canary with all traffic, before the point of no return.
import { expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

test.each(['fails-at-full-load', 'fails-at-full-load-traefik', 'hangs-at-full-load'])(
  'rolls back %s, and leaves stable as it was',
  (name) =>
    runWithRealisticApp(getScenario(name), 2, async ({ sandbox, release }) => {
      const readStableSpec = () => sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.['spec'];
      const before = structuredClone(readStableSpec());
      const outcome = await release();

      expect(parseResultWithLastWeight(outcome), outcome.run.stdout).toMatchObject({
        status: 'rolled-back',
        reasonCode: 'metric-failed',
      });
      expect(outcome.run.summary.split('\n')[0]).toContain('at 100%');
      expect(outcome.run.summary).toContain('❌ | **100%**');
      expect(readStableSpec()).toEqual(before);
    }),
);

test('does not report a number of harmed requests for a hang at full load that no counter shows', async () => {
  const { run } = await runAppScenario(getScenario('hangs-at-full-load', { exporter: 'pods' }), 1);

  expect(run.outputs['status']).toBe('rolled-back');
  expect(run.summary).toMatch(/Impact.*unknown/);
});

test.each(['1m', '20m'])('healthy steps of %s do not hide a slowdown at full load', async (interval) => {
  const scenario = getScenario('3x-slower-at-full-load', {
    exporter: 'istio',
    inputs: { interval, weights: '50, 80' },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1)).reasonCode).toBe('metric-failed');
});

test('promotes a good release if an incident begins with the full load', async () => {
  let hasBegun = false;
  const scenario = getScenario('equal', {
    change: (_, { newShare, random }) => {
      hasBegun ||= newShare > 0.9;
      return hasBegun && random() < 0.2 ? { code: 503 } : null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1))).toMatchObject({
    status: 'promoted',
    warnings: expect.arrayContaining([expect.stringContaining('`rollback`')]),
  });
});

test.each([
  [100, 'returns with the weight', 'rolled-back', true],
  [100, 'does not return', 'promoted', false],
  [40, 'does not return', 'promoted', false],
])('an outage at full load that lasts %is and %s ends as %s', async (seconds, _, status, followsWeight) => {
  let beganAt: number | null = null;
  const scenario = getScenario('equal', {
    exporter: 'traefik',
    change: (_, { newShare, age, random }) => {
      if (newShare > 0.9 && (followsWeight || beganAt === null)) beganAt = age;
      return beganAt !== null && age - beganAt < seconds && random() < 0.3 ? { code: 500 } : null;
    },
  });

  const outcome = await runAppScenario(scenario, 1);

  expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe(status);
});

test.each([
  ['most requests hang', 0.8, 1],
  ['most requests hang, and stable needs 150s to recover', 0.8, 150],
])('rolls back if %s at full load', async (_, share, recoverySeconds) => {
  let overloadedAt = Number.NEGATIVE_INFINITY;
  const scenario = getScenario('equal', {
    rps: 25,
    change: (_, { newShare, age, random }) => {
      if (newShare > 0.9) overloadedAt = age;
      return age - overloadedAt < recoverySeconds && random() < share ? { code: STATUS_HANGS } : null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1)).reasonCode).toBe('metric-failed');
});

test('rolls back an overload that takes 30s to return after a recheck', async () => {
  let overloadedAt = Number.NEGATIVE_INFINITY;
  let relievedAt = Number.NEGATIVE_INFINITY;
  const scenario = getScenario('equal', {
    exporter: 'traefik',
    rps: 25,
    change: (_, { newShare, age, random }) => {
      if (newShare <= 0.9 && Number.isFinite(overloadedAt)) relievedAt = age;
      if (newShare > 0.9 && age - relievedAt >= 30) overloadedAt = age;
      return age - overloadedAt < 40 && random() < 0.3 ? { code: 500 } : null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1)).reasonCode).toBe('metric-failed');
});

test('promotes a good release if most users leave at full load', async () => {
  let haveUsersLeft = false;
  const scenario = getScenario('equal', {
    exporter: 'traefik',
    rpsFactor: () => (haveUsersLeft ? 0.2 : 1),
    change: (_, { newShare }) => {
      haveUsersLeft ||= newShare > 0.9;
      return null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1))).toMatchObject({
    status: 'promoted',
    warnings: [expect.stringContaining('continued at weight 0')],
  });
});

test('a good release with 30s scrapes takes at most 120s beyond its steps, on average', async () => {
  const overheads: number[] = [];
  // The time depends on when each pod is scraped, which the seed decides.
  for (const seed of [2, 4, 6, 8, 10]) {
    const outcome = await runAppScenario(getScenario('equal', { errorRate: 0, rps: 20 }), seed);
    expect(parseResultWithLastWeight(outcome).status).toBe('promoted');
    overheads.push(outcome.seconds - 5 * 60);
  }

  expect(overheads.reduce((sum, seconds) => sum + seconds) / overheads.length).toBeLessThanOrEqual(120);
});
