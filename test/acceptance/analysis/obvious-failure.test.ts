// Runs full releases with the quick start's inputs at 12 requests/s, after an incident on stable or right after another
// release.
import { describe, expect, test } from 'vitest';
import { buildAfterIncidentScenario, INCIDENTS } from '../../sandbox/app/incidents.ts';
import { type AppReleaseResult, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const parseResult = ({ run }: AppReleaseResult) => JSON.parse(run.outputs['result'] ?? 'null');

const waitSeconds = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

// Odd seeds are scraped every 15s. At 30s, a single scrape already holds 18 requests.
// test/bench/analysis/app/incidents.ts measures the other cases.
describe('a release after an incident on stable', () => {
  test.each([
    ['50% for 2m', 'traefik', 2],
    ['flapping for 12m', 'pods', 1],
    ['50% until the release', 'traefik', 1],
    ['20%, ongoing', 'traefik', 1],
  ] as const)(
    'after an incident of %s, a total failure costs at most 25 requests: %s, seed %i',
    (name, exporter, seed) =>
      runWithRealisticApp(buildAfterIncidentScenario(INCIDENTS[name], 1, { exporter }), seed, async ({ release }) => {
        const { foresight } = parseResult(await release({ command: 'plan' }));
        const outcome = await release();

        expect(parseResult(outcome)).toMatchObject({ status: 'rolled-back', reasonCode: 'metric-failed' });
        expect(outcome.harmed).toBeLessThanOrEqual(25);
        expect(foresight.metrics[0].totalFailure.requests).toBeLessThanOrEqual(25);
      }),
  );
});

test('a step with too little traffic is not shown as passed in the log, the summary or the result', async () => {
  const outcome = await runAppScenario(
    buildAfterIncidentScenario(INCIDENTS.none, 0, { rps: 0.5, inputs: { weights: '1, 80' } }),
    1,
  );
  const [quietStep, busyStep] = parseResult(outcome).steps;
  const rows = outcome.run.summary.split('\n').filter((line) => /^\| (✅|⚪)/.test(line));

  expect([quietStep.notAnalysed, busyStep.notAnalysed]).toEqual([true, undefined]);
  expect(rows).toEqual([expect.stringMatching(/^\| ⚪.*not analysed/), expect.stringMatching(/^\| ✅/)]);
  expect(outcome.run.stdout.match(/Step (passed|ended)/g)).toEqual(['Step ended', 'Step passed']);
  expect(outcome.run.stdout).not.toContain('All steps passed');
});

test('a release right after another counts only its own requests and failures', () => {
  const fault = { errorRate: 0.5 };
  const change: Scenario['change'] = (_response, { isNew, random }) =>
    isNew && random() < fault.errorRate ? { code: 500, harmed: true } : null;

  return runWithRealisticApp(
    { ...buildAfterIncidentScenario(INCIDENTS.none, 0), errorRate: 0, exporter: 'traefik', change },
    2,
    async (app) => {
      const first = await app.release({ weights: '50' });
      await waitSeconds(25);
      fault.errorRate = 1;
      const second = await app.release();
      await waitSeconds(25);
      fault.errorRate = 0;
      const third = await app.release({ weights: '5, 50' });

      expect([first, second, third].map((outcome) => parseResult(outcome).status)).toEqual([
        'rolled-back',
        'rolled-back',
        'promoted',
      ]);
      expect(second.harmed, second.run.stdout).toBeLessThanOrEqual(25);
      expect(parseResult(second).harm).toEqual({ canaryRequests: second.harmed, canaryFailures: second.harmed });
      expect(parseResult(third).steps[0].metrics[0].requests.canary).toBeGreaterThanOrEqual(20);
      expect(parseResult(third).harm.canaryFailures).toBe(0);
      expect(third.run.stdout).not.toContain('Counters decreased');
    },
  );
});
