// Tests the trickle with which the first step of a busy service begins. `npm run bench:releases` has the medians.
import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { type AppSandbox, runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { HOLDING_TRICKLE } from '../harness/log-lines.ts';
import {
  CONTROL_START_LINE,
  getCanaryWeight,
  getScenario,
  parseResultWithLastWeight,
  signalAfterLogLine,
} from '../harness/realistic-scenarios.ts';

/** Each route of the app adds series to every poll, and so time to a test. */
const BUSY_APP = { rps: 200, routes: [{ name: '/api', share: 1, ms: 40 }], inputs: { weights: '5' } };
const RESUME = { command: 'resume', image: '', weights: '', interval: '', metrics: '' };

const getBusyScenario = (name: string, { inputs, ...overrides }: Partial<Scenario> = {}): Scenario => {
  const scenario = getScenario(name);
  return { ...scenario, ...BUSY_APP, ...overrides, inputs: { ...scenario.inputs, ...BUSY_APP.inputs, ...inputs } };
};

const listSetWeights = (log: string): readonly number[] =>
  [...log.matchAll(/Setting canary weight to ([\d.]+)%/g)].map(([, weight]) => Number(weight));

describe('a broken version', () => {
  test.each([
    ['500-for-all', 30],
    ['500-for-all-300rps-own-counters', 30],
    ['500-for-all-300rps-query', 30],
    ['404-for-all', 30],
    ['hangs-all', 60],
    ['hangs-all-300rps-own-counters', 60],
    ['hangs-all-300rps-query', 60],
    ['hangs-all-probes-not-counted', 120],
  ])('%s never gets the first weight, and harms at most %i requests', async (name, maxHarmed) => {
    const outcome = await runAppScenario(getBusyScenario(name), 1);
    const result = parseResultWithLastWeight(outcome);

    expect(result, outcome.run.stdout).toMatchObject({ status: 'rolled-back', steps: [{ weight: 5 }] });
    expect(Math.max(...listSetWeights(outcome.run.stdout))).toBeLessThan(0.5);
    expect(outcome.harmed).toBeLessThanOrEqual(maxHarmed);
    expect(outcome.run.summary.split('\n')[0]).toMatch(/rolled back at 0\.\d+%/);
  });

  test('would get as few requests right after a release that left stable without traffic', () =>
    runWithRealisticApp(getBusyScenario('equal', { rps: 100 }), 1, async ({ release }) => {
      const first = await release({ 'keep-stable': '5m' });
      // The next job needs this long to start.
      await waitMs(30_000);
      const second = await release({ image: 'registry.example/checkout:1.4.3' });

      expect(first.run.outputs['status']).toBe('promoted');
      expect(listSetWeights(second.run.stdout)[0], second.run.stdout).toBeLessThan(1);
    }));

  test('never gets the first weight on own counters if it fails some requests and hangs on the rest', async () => {
    const change: Scenario['change'] = (_, { isNew, random }) =>
      isNew ? { code: random() < 0.1 ? 500 : STATUS_HANGS } : null;
    const { run } = await runAppScenario(getBusyScenario('hangs-all-300rps-own-counters', { change }), 1);

    expect([run.outputs['status'], listSetWeights(run.stdout).length], run.stdout).toEqual(['rolled-back', 1]);
  });

  test('never gets the first weight because the probes of several canary pods succeed', async () => {
    const scenario = getBusyScenario('hangs-all-300rps-own-counters', { replicas: 80, countsProbes: true });
    const { run } = await runAppScenario(scenario, 1);

    expect([run.outputs['status'], listSetWeights(run.stdout).includes(5)], run.stdout).toEqual(['rolled-back', false]);
  });

  test("harms no more requests with several canary pods if a router's metrics count them", async () => {
    const { harmed } = await runAppScenario(getBusyScenario('500-for-all', { replicas: 80, exporter: 'istio' }), 1);

    expect(harmed).toBeLessThanOrEqual(30);
  });

  test('gets the first weight at once with `trickle: false`', async () => {
    const { run, harmed } = await runAppScenario(getBusyScenario('500-for-all', { inputs: { trickle: 'false' } }), 1);

    expect([run.outputs['status'], listSetWeights(run.stdout)]).toEqual(['rolled-back', [5]]);
    expect(harmed).toBeGreaterThan(100);
  });

  test('is still stopped at the first weight if it only fails under load', async () => {
    const change: Scenario['change'] = (_, { isNew, newShare }) => (isNew && newShare > 0.02 ? { code: 500 } : null);
    const { run } = await runAppScenario(getBusyScenario('equal', { change }), 1);

    expect([run.outputs['status'], listSetWeights(run.stdout).at(-1)]).toEqual(['rolled-back', 5]);
  });
});

describe('a good version', () => {
  test('takes no longer, and holds its first weight for at least half of the interval', async () => {
    const inputs = { weights: '5, 50' };
    const withTrickle = await runAppScenario(getBusyScenario('equal', { inputs }), 1);
    const without = await runAppScenario(getBusyScenario('equal', { inputs: { ...inputs, trickle: 'false' } }), 1);
    const { status, steps } = parseResultWithLastWeight(withTrickle);

    expect(status).toBe('promoted');
    expect(steps.map(({ weight }: { weight: number }) => weight)).toEqual([5, 50]);
    expect(listSetWeights(withTrickle.run.stdout).slice(1)).toEqual([5, 50]);
    expect(steps[0].metrics[0].requests.canary).toBeGreaterThan(0.05 * BUSY_APP.rps * 15);
    // The later waits for a scrape may fall differently.
    expect(withTrickle.seconds - without.seconds).toBeLessThanOrEqual(15);
  });

  test('is not taken for a hang on own counters because its first requests fail', async () => {
    const { run } = await runAppScenario(
      getBusyScenario('fails-first-6-requests-100rps-own-counters', { inputs: { weights: '5, 10', until: '5' } }),
      1,
    );

    expect([run.outputs['status'], listSetWeights(run.stdout).slice(1)], run.stdout).toEqual(['paused', [5]]);
  });

  test('is not rolled back because its trickle lasts longer than `no-data-timeout`', async () => {
    const { run } = await runAppScenario(getBusyScenario('equal', { inputs: { 'no-data-timeout': '30s' } }), 2);

    expect([run.outputs['status'], listSetWeights(run.stdout).length], run.stdout).toEqual(['promoted', 2]);
  });

  test.each(['fails-first-3-requests-300rps', 'fails-first-3-requests-300rps-query', 'cold-first-10-requests'])(
    '%s is promoted, although its first requests are all of the trickle',
    async (name) => {
      const { run } = await runAppScenario(getBusyScenario(name, { inputs: { weights: '5, 10' } }), 1);

      expect(run.outputs['status'], run.stdout).toBe('promoted');
    },
  );

  test('is promoted without a control behind a router that applies a confirmed weight 15 s late', () =>
    runWithRealisticApp(getBusyScenario('equal'), 1, async ({ sandbox, release }) => {
      Object.assign(sandbox.cluster.pace, { routeApplyDelayMs: 15_000 });
      const { run } = await release();

      expect(run.outputs['status'], run.stdout).toBe('promoted');
      expect(run.stdout).not.toMatch(CONTROL_START_LINE);
    }));

  test('is promoted if so many requests bypass the route that the trickle stays silent', async () => {
    const { run } = await runAppScenario(getBusyScenario('equal', { bypass: 0.9, inputs: { weights: '5, 80' } }), 1);

    expect(run.outputs['status'], run.stdout).toBe('promoted');
  });
});

test.each<[string, Partial<Scenario>, boolean]>([
  ['a busy service', {}, true],
  ['a service whose first weight sends hardly more', { rps: 20 }, false],
  ['`trickle: false`', { inputs: { trickle: 'false' } }, false],
  ['`ignore-first`', { inputs: { 'ignore-first': '30s' } }, false],
  ['`on-no-data: ignore`', { inputs: { metrics: '- { preset: auto, on-no-data: ignore }' } }, false],
  ['`mode: dry-run`', { inputs: { mode: 'dry-run' } }, false],
  ['`route: replicas`', { inputs: { route: 'replicas', weights: '25' } }, false],
])('the plan for %s names a trickle only if it has one', (_, overrides, hasTrickle) =>
  runWithRealisticApp(getBusyScenario('equal', overrides), 1, async ({ release }) => {
    const { run } = await release({ command: 'plan' });

    expect([run.code, run.summary.includes('Trickle: step 1 begins at 0.')], run.stdout).toEqual([0, hasTrickle]);
  }),
);

test.each([
  ['http', true],
  ['tcp', false],
])('the plan for a %s rule has a trickle only if the rule splits requests', (protocol, hasTrickle) =>
  runWithRealisticApp(getBusyScenario('equal'), 1, async ({ sandbox: { cluster }, release }) => {
    cluster.apply([
      {
        apiVersion: 'networking.istio.io/v1',
        kind: 'VirtualService',
        metadata: { name: 'checkout', namespace: 'shop' },
        spec: { hosts: ['checkout'], [protocol]: [{ route: [{ destination: { host: 'checkout' } }] }] },
      },
    ]);
    const route = 'virtualservice/checkout';
    const { run } = await release({ command: 'plan', route, kubeconfig: cluster.kubeconfig() });

    expect([run.code, run.summary.includes('Trickle:')], run.stdout).toEqual([0, hasTrickle]);
  }),
);

describe('a run that is interrupted in the trickle', () => {
  const interrupt = (app: AppSandbox, how: 'die' | 'cancel', inputs = {}) => {
    const { signal, onLine } = signalAfterLogLine(HOLDING_TRICKLE, 2_000);
    return app.release(inputs, { onLine, [how]: signal });
  };

  test('is rolled back by a cancellation', () =>
    runWithRealisticApp(getBusyScenario('equal'), 1, async (app) => {
      const { run } = await interrupt(app, 'cancel', { drain: '1s' });

      expect([run.outputs['reason-code'], getCanaryWeight(app)]).toEqual(['cancelled', 0]);
    }));

  test.each([
    ['500-for-all', 'rolled-back', false],
    ['hangs-all', 'rolled-back', false],
    ['equal', 'promoted', true],
  ])('lets a re-run end %s as %s after the runner was killed', (name, status, getsFirstWeight) =>
    runWithRealisticApp(getBusyScenario(name), 1, async (app) => {
      expect((await interrupt(app, 'die')).run.signal).toBe('SIGKILL');
      const { run } = await app.release();

      expect([run.outputs['status'], listSetWeights(run.stdout).includes(5)], run.stdout).toEqual([
        status,
        getsFirstWeight,
      ]);
    }),
  );

  test("reports the trickle's weight with `on-cancel: keep`, and resumes in the trickle", () =>
    runWithRealisticApp(getBusyScenario('500-for-all'), 1, async (app) => {
      const paused = await interrupt(app, 'cancel', { 'on-cancel': 'keep' });
      const { run } = await app.release(RESUME);

      expect(paused.run.outputs['status']).toBe('paused');
      expect(Number(paused.run.outputs['final-weight'])).toBeLessThan(0.5);
      expect([run.outputs['status'], listSetWeights(run.stdout).includes(5)], run.stdout).toEqual([
        'rolled-back',
        false,
      ]);
    }));

  test('is promoted by `promote`', () =>
    runWithRealisticApp(getBusyScenario('equal'), 1, async (app) => {
      const { signal, onLine } = signalAfterLogLine(HOLDING_TRICKLE, 0);
      const command = once(signal, 'abort').then(() => app.release({ command: 'promote', image: '' }));
      const { run } = await app.release({}, { onLine });

      expect([(await command).run.code, run.outputs['status']], run.stdout).toEqual([0, 'promoted']);
    }));
});

test('`until` with the first weight ends the job at that weight, and not in its trickle', () =>
  runWithRealisticApp(
    getBusyScenario('equal', { inputs: { weights: '5, 50', until: '5' } }),
    1,
    async ({ release }) => {
      const { run } = await release();

      expect(run.outputs).toMatchObject({ status: 'paused', 'final-weight': '5' });
    },
  ));
