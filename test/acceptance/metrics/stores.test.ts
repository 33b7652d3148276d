// Releases through stores that are not a plain Prometheus, and measures what a release asks of its store.
import { describe, expect, test } from 'vitest';
import { runAppScenario, runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import type { StoreKind } from '../../sandbox/prometheus/stores.ts';
import { buildCommandInputs, LONG_TIMEOUT, listLiveAppPods, waitMs } from '../harness/lifecycle.ts';
import { inShop } from '../harness/shop.ts';

const GOOD: Scenario = { name: 'good', expect: 'promoted', rps: 20, historyMs: 360_000 };

describe('a store whose scrapes are not whole', () => {
  const scenario: Scenario = {
    ...GOOD,
    ...{ rps: 40, errorRate: 0.01, exporter: 'spring', inputs: { weights: '10, 50' } },
    routes: [{ name: '/api', share: 1, ms: 40 }],
  };

  // Parts of scrapes rolled each of these releases back.
  test.each<[StoreKind, NonNullable<Scenario['exporter']>, number]>([
    ['remote-write', 'pods', 3],
    ['remote-write', 'spring', 8],
    ['remote-write', 'pods', 12],
    ['thanos', 'spring', 5],
  ])('promotes a good version behind %s (%s, seed %i)', async (store, exporter, seed) => {
    const { run } = await runAppScenario({ ...scenario, exporter, prometheus: { store } }, seed);

    expect(run.outputs, run.summary).toMatchObject({ status: 'promoted', analysed: 'true' });
  });

  test('promotes a good version whose successes arrive 5 s after its failures', () =>
    runWithRealisticApp(scenario, 1, async ({ sandbox, release }) => {
      const { samples } = sandbox.prometheus;
      const listSeries = samples.values.bind(samples);
      const values = () =>
        listSeries().map(({ labels, points }) => {
          const visibleUntil = Date.now() - (labels['status'] === '200' ? 5_000 : 0);
          return { labels, points: points.filter(([at]) => at <= visibleUntil) };
        });
      Object.assign(samples, { values });
      const { run } = await release();

      expect(run.outputs, run.summary).toMatchObject({ status: 'promoted', analysed: 'true' });
    }));
});

// The limits include pre-flight's search for every source, which a longer release would dilute.
test.each([
  ['pods', 64],
  ['traefik', 57],
] as const)('a default release with the metrics of %s sends at most %i queries a minute', (exporter, limit) =>
  runWithRealisticApp({ ...GOOD, exporter }, 1, async ({ sandbox, release }) => {
    const { run, seconds } = await release();

    expect(run.outputs['status']).toBe('promoted');
    expect((60 * sandbox.prometheus.requests.length) / seconds).toBeLessThanOrEqual(limit);
  }),
);

describe('a store that refuses patterns for metric names', () => {
  const scenario: Scenario = {
    ...{ ...GOOD, exporter: 'none', inputs: { command: 'plan' }, prometheus: { needsExactNames: true } },
    listOwnSeries: ({ userRequests }) => [
      { labels: { __name__: 'checkout_http_requests_total', code: '200' }, value: userRequests },
    ],
  };

  test("is searched for the app's counter by its names", async () => {
    const { run } = await runAppScenario(scenario, 1);

    expect(run.outputs['status'], run.summary).toBe('planned');
    expect(run.summary).toContain('checkout_http_requests_total');
  });

  test('has its error shown if it does not list its names either', () =>
    runWithRealisticApp(scenario, 1, async ({ sandbox, release }) => {
      sandbox.prometheus.faults.push({ matches: (query) => query === '', answer: { kind: 'status', code: 403 } });
      const { run } = await release();

      expect(run.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'metric-invalid' });
      expect(run.summary).toContain('unsupported matchtype');
    }));
});

const BOUNDS = ['0.005', '0.01', '0.025', '0.05', '0.1', '0.25', '0.5', '1', '2.5', '5', '10', '+Inf'];
const USERS = { rps: 10, target: 'httproute/checkout' };

test(
  'a good release of 12 pods with 30 routes is resumed after a pause of 50 minutes',
  { timeout: 900_000 },
  inShop({ app: { replicas: 12 }, prometheus: { scrapeIntervalMs: 15_000 } }, async (shop) => {
    for (const { metadata } of listLiveAppPods(shop, 'checkout'))
      for (let route = 0; route < 30; route += 1)
        for (const le of BOUNDS) {
          const labels = { namespace: 'shop', pod: metadata.name, handler: `/api/r${route}`, code: '200', le };
          shop.prometheus.set({ __name__: 'http_request_duration_seconds_bucket', ...labels }, 12_345);
        }
    shop.traffic.start(USERS);
    await waitMs(75_000);
    const steps = { weights: '20, 50', interval: '30s', until: '20' };
    const first = await shop.release({ ...steps, metrics: '- preset: http', scrape: 'off' }, LONG_TIMEOUT);
    expect(first.outputs['status'], first.stdout).toBe('paused');
    shop.traffic.stop();
    await waitMs(50 * 60_000);
    shop.traffic.start(USERS);
    const resumed = await shop.release(buildCommandInputs('resume', { scrape: 'off' }), LONG_TIMEOUT);

    expect(resumed.outputs['status'], resumed.stdout).toBe('promoted');
  }),
);
