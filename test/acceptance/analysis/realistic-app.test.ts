// Releases the realistic application with the quick start's inputs. `npm run bench:releases` runs every scenario with
// ten seeds.
import { describe, expect, test } from 'vitest';
import { type AppReleaseResult, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

/** Returns the part of the summary above the table of steps. */
const getSummaryAboveSteps = ({ run }: AppReleaseResult): string => run.summary.split('<details')[0] ?? '';

const buildPresetOverride = (key: string) => ({ inputs: { metrics: `- { preset: auto, ${key} }` } });

describe('preset keys that turn a signal off', () => {
  const ASKED_FOR = { harm: 'the team asked for it' } as const;

  test.each([
    ['client-errors: false', 'traefik/403-for-all'],
    ['unanswered: false', 'express/hangs-50%'],
    ['exclude-probes: false', 'express/no-users'],
  ])('the preset key %s lets %s be promoted', async (key, name) => {
    const scenario = getScenario(name, { inputs: { ...buildPresetOverride(key).inputs, weights: '50' } });

    expect(parseResultWithLastWeight(await runAppScenario(scenario, 1, ASKED_FOR))).toMatchObject({
      status: 'promoted',
    });
  });

  test('`overload: false` lets an overloaded canary pass every step', async () => {
    const { steps } = parseResultWithLastWeight(
      await runAppScenario(
        getScenario('traefik/overloads-errors', buildPresetOverride('overload: false')),
        1,
        ASKED_FOR,
      ),
    );

    expect(steps.map((step: { verdict: string }) => step.verdict)).toEqual(Array(5).fill('passed'));
  });

  test('`per-route: false` leaves a failing route to the overall error rate, which fails more requests', async () => {
    const name = 'route-2%-500-base-2%';
    const [withPerRoute, withoutPerRoute] = [
      await runAppScenario(getScenario(name), 2),
      await runAppScenario(getScenario(name, buildPresetOverride('per-route: false')), 2),
    ];

    expect(parseResultWithLastWeight(withPerRoute)).toMatchObject({
      status: 'rolled-back',
      reason: expect.stringContaining('`/checkout`'),
    });
    expect(withoutPerRoute.harmed).toBeGreaterThan(withPerRoute.harmed);
    expect(parseResultWithLastWeight(withoutPerRoute).reason).not.toContain('/checkout');
  });
});

test('without users, `on-no-data: ignore` promotes, and does not claim an analysis', async () => {
  const outcome = await runAppScenario(getScenario('express/no-users', buildPresetOverride('on-no-data: ignore')), 2);

  expect(parseResultWithLastWeight(outcome).status).toBe('promoted');
  expect(outcome.run.summary.split('\n')[0]).toContain('not analysed');
  expect(getSummaryAboveSteps(outcome)).not.toContain('sure');
});

test('an explicit `min-requests` applies to every step', async () => {
  const result = parseResultWithLastWeight(
    await runAppScenario(getScenario('traefik/equal-0.2rps', { inputs: { 'min-requests': '20' } }), 1),
  );

  expect(result).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-no-data', weight: 5 });
});

test("saves a preset's per-route counts, so that the job that resumes the rollout rolls back on them", () =>
  runWithRealisticApp(getScenario('pods/404-for-30%'), 1, async ({ release }) => {
    const paused = await release({ until: '5' });
    const resumed = parseResultWithLastWeight(
      await release({ command: 'resume', image: '', weights: '', interval: '', metrics: '' }),
    );

    expect(parseResultWithLastWeight(paused).status).toBe('paused');
    expect(resumed).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
    const [, analysedRequests] = /canary \S+ \(\d+\/(\d+)\)/.exec(resumed.reason) ?? [];
    let requestsSinceResume = 0;
    for (const { metrics } of resumed.steps.slice(1)) requestsSinceResume += metrics[0].requests.canary;
    expect(Number(analysedRequests)).toBeGreaterThan(requestsSinceResume);
  }));

describe('the harm in the report', () => {
  test("reports only this rollout's failed requests as harm", () =>
    runWithRealisticApp(getScenario('500-for-all', { rps: 20 }), 1, async ({ release }) => {
      for (const outcome of [await release(), await release()]) {
        const { harm } = parseResultWithLastWeight(outcome);

        expect(outcome.harmed).toBeGreaterThan(0);
        expect(harm).toMatchObject({ canaryRequests: outcome.harmed, canaryFailures: outcome.harmed });
        expect(harm.isLowerBound).toBeUndefined();
      }
    }));

  test('reports the harm of a hang as a lower bound, with an estimate of unanswered requests', async () => {
    const outcome = await runAppScenario(getScenario('hangs-all', { inputs: { trickle: 'false' } }), 1);
    const { harm } = parseResultWithLastWeight(outcome);

    expect(harm).toMatchObject({ canaryFailures: 0, isLowerBound: true });
    expect(harm.canaryUnanswered / outcome.harmed).toBeGreaterThan(0.8);
    expect(harm.canaryUnanswered / outcome.harmed).toBeLessThan(1.25);
  });
});

describe('anomalies that request counts cannot decide', () => {
  test.each<[string, RegExp, Record<string, string>]>([
    ['200-fast-and-empty', /much faster/, { weights: '50' }],
    ['retry-storm-sticks', /single client/, {}],
    ['renamed-metrics', /renamed/, { 'no-data-timeout': '2m' }],
  ])('the summary points out the anomaly in %s', async (name, remark, inputs) => {
    expect(getSummaryAboveSteps(await runAppScenario(getScenario(name, { inputs }), 2))).toMatch(remark);
  });
});

test.each([
  ['bound-500ms/450ms-to-550ms', 'rolled-back', 20],
  ['bound-500ms/3x-slower-below-it', 'promoted', 80],
])('%s ends as %s, at weight %i at the latest', async (name, status, weight) => {
  const result = parseResultWithLastWeight(await runAppScenario(getScenario(name), 2));

  expect(result.status).toBe(status);
  expect(result.weight).toBeLessThanOrEqual(weight);
});
