// Tests the recheck, in which the weight goes to 0 to see whether a finding follows it.
import { describe, expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import {
  getCanaryWeight,
  getScenario,
  parseResultWithLastWeight,
  signalAfterLogLine,
} from '../harness/realistic-scenarios.ts';

const RECHECK_LINE = /Rechecking at weight 0/;
const countRechecks = (log: string): number => log.split('\n').filter((line) => RECHECK_LINE.test(line)).length;

const signalDuringRecheck = () => signalAfterLogLine(RECHECK_LINE, 5_000);

describe('a finding that may have another cause', () => {
  test.each([
    ['404-for-all', 'rolled-back', 1],
    ['traefik/overloads-errors', 'rolled-back', 2],
    ['bot-404-sticks', 'promoted', 1],
    ['both-slow-down', 'promoted', 1],
  ])('%s ends as %s after %i rechecks', async (name, status, rechecks) => {
    const outcome = await runAppScenario(getScenario(name), 1);

    expect(parseResultWithLastWeight(outcome).status).toBe(status);
    expect(countRechecks(outcome.run.stdout)).toBe(rechecks);
  });

  test('rolls back plain errors without a recheck', async () => {
    const outcome = await runAppScenario(getScenario('500-for-5%'), 1);

    expect(parseResultWithLastWeight(outcome).status).toBe('rolled-back');
    expect(countRechecks(outcome.run.stdout)).toBe(0);
  });

  test('still rolls back a fault that appears after a dismissed finding', async () => {
    const scenario = getScenario('bot-404-sticks', {
      change: (_, { isNew, newShare, random }) => (isNew && newShare >= 0.5 && random() < 0.3 ? { code: 404 } : null),
    });
    const outcome = await runAppScenario(scenario, 1);

    expect(parseResultWithLastWeight(outcome)).toMatchObject({ status: 'rolled-back', weight: 50 });
    expect(countRechecks(outcome.run.stdout)).toBe(2);
  });

  test('rolls back a fault that a bot had hidden, once the bot has gone', async () => {
    const scenario = getScenario('equal', {
      client: { rps: 5, from: 10, seconds: 160, sticks: true, route: '/products', code: 404, ms: 5 },
      change: ({ route }, { isNew, random }) =>
        isNew && route === '/products' && random() < 0.15 ? { code: 404 } : null,
    });

    expect(parseResultWithLastWeight(await runAppScenario(scenario, 1)).status).toBe('rolled-back');
  });

  const bot = { rps: 5, from: 10, seconds: 3600, sticks: true, route: '/search', code: 404, ms: 5 };
  test.each<[string, Partial<Scenario>]>([
    ['a bot that leaves during a later step', { client: { ...bot, seconds: 200 } }],
    ['a bot that causes two findings', { client: { ...bot, ms: 900 } }],
    ['a bot with more requests than the weight explains', { client: { ...bot, rps: 15 } }],
    [
      'short incidents, minutes apart',
      {
        rps: 20,
        inputs: { weights: '20, 50', interval: '6m' },
        change: (_, { seconds, random }) =>
          seconds % 510 >= 90 && seconds % 510 < 135 && random() < 0.2 ? { code: 503 } : null,
      },
    ],
  ])('promotes a good release beside %s', async (_, overrides) => {
    const outcome = await runAppScenario(getScenario('equal', overrides), 2);

    expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe('promoted');
  });

  test.each([
    ['404-for-all', 'rolled-back'],
    ['both-slow-down', 'promoted'],
  ])('with `route: replicas`, %s ends as %s after a recheck', async (name, status) => {
    const scenario = getScenario(name, { replicas: 4, inputs: { route: 'replicas', weights: '20, 33, 50' } });
    const outcome = await runAppScenario(scenario, 1);

    expect(parseResultWithLastWeight(outcome).status, outcome.run.stdout).toBe(status);
    expect(countRechecks(outcome.run.stdout)).toBeGreaterThan(0);
  });
});

test('rolls back an overload from which the dependency needs 90s to recover', async () => {
  let overloadedAt = Number.NEGATIVE_INFINITY;
  const scenario = getScenario('equal', {
    exporter: 'traefik',
    change: (_, { newShare, age, random }) => {
      if (newShare >= 0.2) overloadedAt = age;
      return age - overloadedAt < 90 && random() < 0.3 ? { code: 500 } : null;
    },
  });

  expect(parseResultWithLastWeight(await runAppScenario(scenario, 1))).toMatchObject({
    status: 'rolled-back',
    weight: 20,
  });
});

test.each([
  ['hangs-50%', 100, { reasonCode: 'metric-failed', weight: 20 }],
  ['bot-404-sticks', 100, { status: 'promoted' }],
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

describe('a finding while the canary scales up', () => {
  test.each([
    ['the next step', '20, 80'],
    ['the promotion', '20'],
  ])('for %s repeats the weight that showed it', (_, weights) => {
    const scenario = getScenario('equal', {
      startSeconds: 150,
      inputs: { weights },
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
});

describe('an interrupted recheck', () => {
  test('is rolled back by a cancellation', () =>
    runWithRealisticApp(getScenario('bot-404-sticks'), 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const outcome = await app.release({ drain: '1s' }, { onLine, cancel: signal });

      expect(outcome.run.outputs).toMatchObject({ 'reason-code': 'cancelled' });
      expect(getCanaryWeight(app)).toBe(0);
    }));

  test('stays at weight 0 with `on-cancel: keep`, and the report names the finding', () =>
    runWithRealisticApp(getScenario('404-for-all'), 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const { run } = await app.release({ 'on-cancel': 'keep' }, { onLine, cancel: signal });

      expect([run.outputs['status'], getCanaryWeight(app)]).toEqual(['paused', 0]);
      expect(run.summary).toMatch(/recheck.*404/);
    }));

  test.each([
    ['404-for-all', 'rolled-back'],
    ['bot-404-sticks', 'promoted'],
  ])('leaves users on stable if the runner dies, and a re-run ends %s as %s', (name, status) =>
    runWithRealisticApp(getScenario(name), 1, async (app) => {
      const { signal, onLine } = signalDuringRecheck();
      const killed = await app.release({}, { onLine, die: signal });
      expect([killed.run.signal, getCanaryWeight(app)]).toEqual(['SIGKILL', 0]);

      expect(parseResultWithLastWeight(await app.release()).status).toBe(status);
    }),
  );
});
