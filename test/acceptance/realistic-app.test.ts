// Whole releases of the realistic application with the quick start's inputs. `npm run bench:releases` plays every scenario with
// ten seeds.
import { describe, expect, test } from 'vitest';
import { type Played, play, withApp } from '../sandbox/app/release.ts';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { SCENARIOS, VARIANTS } from '../sandbox/app/scenarios.ts';

const scenarioOf = (name: string, more: Partial<Scenario> = {}): Scenario => {
  const found = [...SCENARIOS, ...VARIANTS].find((one) => one.name === name);
  if (found === undefined) throw new Error(`no scenario ${name}`);
  return { ...found, ...more };
};

const resultOf = ({ run }: Played) => {
  const result = JSON.parse(run.outputs['result'] ?? 'null');
  return { ...result, weight: result.steps.at(-1)?.weight };
};

/** What stands above the table of steps. */
const topOf = ({ run }: Played): string => run.summary.split('\n|')[0] ?? '';

const withKey = (key: string) => ({ inputs: { metrics: `- { preset: auto, ${key} }` } });

describe('a bad release is rolled back', () => {
  test.each([
    ['404-for-all', 2, 'metric-failed', 5],
    ['istio/403-for-all', 1, 'metric-failed', 5],
    ['traefik/404-for-30%', 2, 'metric-failed', 50],
    ['express/hangs-all', 2, 'metric-no-data', 10],
    ['root-probe/hangs-all', 1, 'metric-no-data', 10],
    ['traefik/hangs-all', 1, 'metric-failed', 10],
    ['istio/hangs-50%', 2, 'metric-failed', 10],
    ['express/hangs-50%', 1, 'metric-failed', 80],
    ['express/gets-no-user', 1, 'metric-no-data', 10],
    ['traefik/overloads-errors', 2, 'metric-failed', 50],
    ['traefik/3x-slower', 1, 'metric-failed', 20],
    ['bound-500ms/450ms-to-550ms', 2, 'metric-failed', 20],
    ['500-for-all-0.05rps', 2, 'metric-no-data', 80],
  ])('%s, seed %i: %s, at %i %% at the latest', async (name, seed, reasonCode, weight) => {
    const result = resultOf(await play(scenarioOf(name), seed));

    expect(result).toMatchObject({ status: 'rolled-back', reasonCode });
    expect(result.weight).toBeLessThanOrEqual(weight);
  });

  test.each(['route-2%-500-base-2%', 'route-2%-400', 'route-2%-10x-slower'])('%s names the route', async (name) => {
    const result = resultOf(await play(scenarioOf(name), 2));

    expect(result).toMatchObject({ status: 'rolled-back', reason: expect.stringContaining('`/checkout`') });
  });
});

describe('a good release is promoted', () => {
  test.each([
    ['shared-incident-20%', 2],
    ['express/shared-401-incident', 2],
    ['express/bot-404-and-bypass-30%', 2],
    ['istio/2ms-to-8ms', 2],
    ['traefik/95ms-to-110ms', 1],
    ['bound-500ms/3x-slower-below-it', 2],
    ['traefik/cold-90s', 1],
    ['cold-first-10-requests', 2],
    ['express/probe-503-while-starting', 1],
    ['express/equal-0.2rps', 2],
    ['traefik/equal-0.2rps', 1],
    ['new-slow-route', 2],
    ['other-buckets', 2],
  ])('%s, seed %i', async (name, seed) => {
    expect(resultOf(await play(scenarioOf(name), seed))).toMatchObject({ status: 'promoted' });
  });
});

describe('a key of the preset turns its signal off', () => {
  test.each([
    ['client-errors: false', 'traefik/403-for-all', {}],
    ['unanswered: false', 'express/hangs-50%', {}],
    ['exclude-probes: false', 'express/no-users', { weights: '50' }],
  ])('%s lets %s through', async (key, name, more) => {
    const scenario = scenarioOf(name, { inputs: { ...withKey(key).inputs, ...more } });

    expect(resultOf(await play(scenario, 1))).toMatchObject({ status: 'promoted' });
  });

  test('overload: false lets an overload pass every step', async () => {
    const { steps } = resultOf(await play(scenarioOf('traefik/overloads-errors', withKey('overload: false')), 1));

    expect(steps.map((step: { verdict: string }) => step.verdict)).toEqual(Array(5).fill('passed'));
  });

  test('per-route: false leaves one failing route to the total error rate, which takes longer', async () => {
    const name = 'route-2%-500-base-2%';
    const [on, off] = [await play(scenarioOf(name), 2), await play(scenarioOf(name, withKey('per-route: false')), 2)];

    expect(off.harmed).toBeGreaterThan(on.harmed);
    expect(resultOf(off).reason).not.toContain('/checkout');
  });
});

describe('without users', () => {
  const staging = scenarioOf('express/no-users');

  test('the plan says in its first line that it cannot succeed, and the run names the line that restores it', () =>
    withApp(staging, 2, async ({ release }) => {
      const [plan, run] = [await release({ command: 'plan' }), await release()];

      expect(plan.run.summary.split('\n')[0]).toContain('would be rolled back');
      expect(resultOf(run)).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-no-data' });
      expect(topOf(run)).toContain('`on-no-data: ignore`');
    }));

  test('`on-no-data: ignore` promotes, and does not claim an analysis', async () => {
    const played = await play({ ...staging, ...withKey('on-no-data: ignore') }, 2);

    expect(resultOf(played).status).toBe('promoted');
    expect(played.run.summary.split('\n')[0]).toContain('not analysed');
    expect(topOf(played)).not.toContain('sure');
  });
});

test('a `min-requests` of the user holds for every step', async () => {
  const result = resultOf(await play(scenarioOf('traefik/equal-0.2rps', { inputs: { 'min-requests': '20' } }), 1));

  expect(result).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-no-data', weight: 5 });
});

test('a preset’s counts by route are saved, and decide in the job that resumes the rollout', () =>
  withApp(scenarioOf('pods/404-for-30%'), 1, async ({ release }) => {
    const paused = await release({ until: '10' });
    const resumed = resultOf(await release({ command: 'resume', image: '', weights: '', interval: '', metrics: '' }));

    expect(resultOf(paused).status).toBe('paused');
    expect(resumed).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed', weight: 20 });
  }));

describe('the harm in the report', () => {
  test.each(['pods', 'express', 'traefik'] as const)('is that of this rollout alone, by %s', (exporter) =>
    withApp(scenarioOf('500-for-all', { exporter, rps: 20 }), 1, async ({ release }) => {
      for (const played of [await release(), await release()]) {
        const { harm } = resultOf(played);

        expect(played.harmed).toBeGreaterThan(0);
        expect(harm).toEqual({ canaryRequests: played.harmed, canaryFailures: played.harmed });
      }
    }),
  );

  test('of a hang is a lower bound, beside an estimate', async () => {
    const played = await play(scenarioOf('hangs-all'), 1);
    const { harm } = resultOf(played);

    expect(harm).toMatchObject({ canaryFailures: 0, isLowerBound: true });
    expect(harm.canaryUnanswered / played.harmed).toBeGreaterThan(0.8);
    expect(harm.canaryUnanswered / played.harmed).toBeLessThan(1.25);
  });
});

describe('what counts cannot decide is shown', () => {
  test.each([
    ['200-fast-and-empty', /much faster/],
    ['retry-storm-sticks', /single client/],
    ['renamed-metrics', /renamed/],
  ])('%s', async (name, remark) => {
    expect(topOf(await play(scenarioOf(name), 2))).toMatch(remark);
  });
});
