// Tests that an excuse for a good version is narrow, and that it ends.
import { describe, expect, test } from 'vitest';
import type { Change } from '../../sandbox/app/faults.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const release = async (name: string) => {
  const outcome = await runAppScenario(getScenario(name), 1);
  return { ...outcome, ...parseResultWithLastWeight(outcome), headline: outcome.run.summary.split('\n')[0] };
};

describe('a warm-up', () => {
  test('does not excuse a route on which the control was not slow', async () => {
    const { status, reason } = await release('jit-warm-up-and-a-slow-route');

    expect([status, reason]).toEqual(['rolled-back', expect.stringContaining('`/checkout`')]);
  });

  test('does not excuse a cache that never hits, which harms half as many requests as with 1.1.0', async () => {
    const { status, harmed } = await release('cache-never-hits');

    expect(status).toBe('rolled-back');
    expect(harmed).toBeLessThan(500);
  });

  test('does not excuse a canary that gets slower', async () => {
    const { status, harmed } = await release('cache-never-hits-and-gets-slower');

    expect(status).toBe('rolled-back');
    expect(harmed).toBeLessThan(500);
  });

  test('does not excuse a canary that stays slow at an age at which the old version has become faster', async () => {
    const { run } = await release('never-warms-up-5rps');

    expect(run.outputs, run.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
  });
});

test('a canary that fails every request is not promoted because stable had too few for a comparison', async () => {
  expect((await release('500-for-all-0.1rps-at-95%')).status).toBe('rolled-back');
});

test.each(['hangs-40%-after-a-release-with-bypass', '500-for-20%-0.5rps-after-start-errors'])(
  "the last release's profile does not excuse %s",
  async (name) => {
    expect((await release(name)).status).toBe('rolled-back');
  },
);

describe('with all traffic on the new version', () => {
  test.each(['blue-green-short-incident', 'keep-stable-short-incident'])(
    '%s is promoted, because the incident does not return with the weight',
    async (name) => {
      const { status, run, headline } = await release(name);

      expect([status, headline], run.stdout).toEqual(['promoted', expect.not.stringContaining('⚠️')]);
      expect(run.stdout.match(/Rechecking at weight 0/g)).toHaveLength(1);
    },
  );

  test('a problem near the end of a short step at 100% gets longer to return than it first took', async () => {
    const change: Change = (_, { seconds, random }) =>
      seconds > 110 && seconds < 130 && random() < 0.8 ? { code: 503 } : null;
    const inputs = { weights: '50', 'keep-stable': '90s' };
    const { run } = await runAppScenario(getScenario('keep-stable-short-incident', { inputs, change }), 1);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
    expect(run.stdout).toMatch(/Rechecking at weight 0[\s\S]*the problem to return at full load/);
  });

  test.each([
    'keep-stable-token-expires',
    'blue-green-fails-after-4min-of-full-load',
    'blue-green-fails-every-4min',
    'keep-stable-hangs-at-full-load',
  ])('%s is rolled back, because its fault returns with the weight', async (name) => {
    const { status, run } = await release(name);

    expect(status, run.stdout).toBe('rolled-back');
  });
});
