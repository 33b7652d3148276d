// Tests the recheck, in which the weight goes to 0 to see whether a finding follows it.
// test/bench/tests/verdicts.test.ts has the verdicts that need no cluster.
import { describe, expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import {
  getCanaryWeight,
  getScenario,
  parseResultWithLastWeight,
  signalAfterLogLine,
} from '../harness/realistic-scenarios.ts';

const RECHECK_LINE = /Rechecking at weight 0/;

/** A trickle would end this release before any recheck. */
const RECHECKED_RELEASE = getScenario('404-for-all', { inputs: { trickle: 'false' } });

const signalDuringRecheck = () => signalAfterLogLine(RECHECK_LINE, 5_000);

test('with `route: replicas`, a version that answers 404 is rolled back after a recheck', async () => {
  const scenario = getScenario('404-for-all', { replicas: 4, inputs: { route: 'replicas', weights: '20, 33, 50' } });
  const outcome = await runAppScenario(scenario, 1);

  expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('rolled-back');
  expect(outcome.run.stdout).toMatch(RECHECK_LINE);
});

test.each([
  ['hangs-50%', 100, { reasonCode: 'metric-failed', weight: 20 }],
  ['bot-404-sticks', 600, { reasonCode: 'metric-failed', reason: expect.stringContaining('got no data') }],
])('a recheck of %s waits for data if Prometheus is down for %is', (name, seconds, expected) =>
  runWithRealisticApp(getScenario(name), 1, async ({ sandbox: { prometheus }, release }) => {
    const { signal, onLine } = signalDuringRecheck();
    signal.addEventListener('abort', () => {
      prometheus.faults.push({ answer: { kind: 'status', code: 503 } });
      setTimeout(() => prometheus.faults.pop(), seconds * 1_000);
    });

    expect(parseResultWithLastWeight(await release({}, { onLine }))).toMatchObject(expected);
  }),
);

test('a finding while the canary scales up for the promotion repeats the weight that showed it', () => {
  const scenario = getScenario('equal', {
    startSeconds: 150,
    inputs: { weights: '20', trickle: 'false' },
    client: { rps: 8, from: 80, seconds: 3600, sticks: true, route: '/search', code: 404, ms: 5 },
  });
  return runWithRealisticApp(scenario, 1, async (app) => {
    const seenWeights = [0];
    const timer = setInterval(() => {
      if (getCanaryWeight(app) !== seenWeights.at(-1)) seenWeights.push(getCanaryWeight(app));
    }, 500);
    const outcome = await app.release();
    clearInterval(timer);

    expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('promoted');
    expect(seenWeights.slice(0, 4)).toEqual([0, 20, 0, 20]);
  });
});

describe('an interrupted recheck', () => {
  test('is rolled back by a cancellation', () =>
    runWithRealisticApp(RECHECKED_RELEASE, 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const outcome = await app.release({ drain: '1s' }, { onLine, cancel: signal });

      expect([outcome.run.outputs['reason-code'], getCanaryWeight(app)]).toEqual(['cancelled', 0]);
    }));

  test('stays at weight 0 with `on-cancel: keep`, and the report names the finding', () =>
    runWithRealisticApp(RECHECKED_RELEASE, 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const { run } = await app.release({ 'on-cancel': 'keep' }, { onLine, cancel: signal });

      expect([run.outputs['status'], getCanaryWeight(app)]).toEqual(['paused', 0]);
      expect(run.summary).toMatch(/recheck.*404/);
    }));

  test('leaves users on stable if the runner dies, and a re-run rolls back', () =>
    runWithRealisticApp(RECHECKED_RELEASE, 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const killed = await app.release({}, { onLine, die: signal });
      expect([killed.run.signal, getCanaryWeight(app)]).toEqual(['SIGKILL', 0]);

      expect(parseResultWithLastWeight(await app.release()).status).toBe('rolled-back');
    }));
});

test('promotes a good release beside short incidents, minutes apart', async () => {
  const scenario = getScenario('equal', {
    rps: 20,
    inputs: { weights: '20, 50', interval: '6m' },
    change: (_, { seconds, random }) =>
      seconds % 510 >= 90 && seconds % 510 < 135 && random() < 0.2 ? { code: 503 } : null,
  });

  expect((await runAppScenario(scenario, 2)).run.outputs['status']).toBe('promoted');
});
