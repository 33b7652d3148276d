import { describe, expect, test } from 'vitest';
import {
  type MockMetricsProvider,
  PROVIDER_RETRY_AFTER_MS,
  startMockMetricsProvider,
} from '../../sandbox/stores/index.ts';
import { AWS_KEYS, buildProviderInputs, getProviderExample, PROVIDER_API_KEY } from '../../sandbox/stores/usages.ts';
import { expectFinding } from '../harness/findings.ts';
import { BAD_IMAGE, expectRejected, inShop, type ReleaseRun, type Shop, type StepInputs } from '../harness/shop.ts';

const [BUCKET_MS, DELAY_MS] = [10_000, 20_000];
const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface ProviderSetup {
  readonly shop: Shop;
  readonly store: MockMetricsProvider;
  release(inputs?: StepInputs): Promise<ReleaseRun>;
  /** Returns the time of the canary's first request. */
  firstAt(): number;
}

const inShopWithDelayedProvider = (body: (setup: ProviderSetup) => Promise<void>, name = 'datadog') =>
  inShop({ prometheus: { scrapeIntervalMs: 3_600_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    const store = await startMockMetricsProvider(name, shop, DELAY_MS);
    // An ALB reports once a minute.
    const bucketMs = name === 'cloudwatch' ? 60_000 : BUCKET_MS;
    await waitMs(bucketMs + DELAY_MS + 1_000);
    // `no-data-timeout` is shorter than the provider's delay.
    const defaultInputs = {
      ...buildProviderInputs(name, store.url, `bucket: ${bucketMs / 1000}s\ndelay: 20s`),
      interval: '15s',
      'no-data-timeout': '15s',
    };
    const release = (inputs = {}) =>
      shop.release({ ...defaultInputs, ...inputs }, { timeoutMs: 1_200_000, env: AWS_KEYS });
    let firstCanaryTime: number | undefined;
    const getFirstCanaryRequestTime = (): number => {
      firstCanaryTime ??= shop.traffic.records.find(({ pod }) => pod?.includes('canary'))?.at;
      return firstCanaryTime ?? Number.POSITIVE_INFINITY;
    };
    await body({ shop, store, release, firstAt: getFirstCanaryRequestTime }).finally(store.stop);
  });

const formatOutcome = ({ outputs }: ReleaseRun): string => `${outputs['status']} ${outputs['reason-code']}`;
const { requests, failures, query } = getProviderExample('datadog');
const ERROR_METRIC = { name: 'errors', requests, failures };
const LATENCY_METRIC = { name: 'latency', query, max: 200 };

describe.concurrent('a metrics provider with delayed data', () => {
  test(
    'with delayed metrics, a good release takes the time and the queries that `plan` estimates',
    inShopWithDelayedProvider(async ({ shop, store, release }) => {
      const inputs = { weights: '30, 50', metrics: JSON.stringify([ERROR_METRIC, LATENCY_METRIC]) };
      const { summary } = await release({ ...inputs, command: 'plan' });
      const queryCount = store.asked.length;
      const run = await release(inputs);

      expect(formatOutcome(run), run.stdout).toBe('promoted completed');
      expect(summary).toContain("15s (35s to 45s with the provider's delay)");
      for (const { startedAt, endedAt } of run.result.steps) {
        expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeGreaterThan(35_000);
        expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeLessThan(47_000);
      }
      expect(store.asked.length - queryCount).toBeLessThanOrEqual(
        Number(/1 request every 10s: about (\d+)/.exec(summary)?.[1]),
      );
      expect(run.everything).not.toMatch(new RegExp(`not analysed|${PROVIDER_API_KEY}`));
      await shop.until('the deletion of the canary', () => shop.listLeftovers().length === 0);
    }),
  );

  test(
    "rolls back on an ALB's CloudWatch metrics, and reports the failure count as a lower bound",
    inShopWithDelayedProvider(async ({ release }) => {
      const run = await release({ image: BAD_IMAGE });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.summary).toContain('these numbers do not include');
      expect(run.summary).toMatch(/At least \d+ user requests failed/);
    }, 'cloudwatch'),
  );

  test(
    "failures in a step's last seconds keep the weight from rising, despite the provider's delay",
    inShopWithDelayedProvider(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) =>
        hit.pod.includes('canary') && hit.at > firstAt() + 26_000 ? { ...hit, code: 500 } : hit;
      const run = await release({ weights: '50, 80', interval: '30s' });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps.map(({ weight }) => weight)).toEqual([50]);
    }),
  );

  test(
    "failures during a step's wait for delayed data count as evidence in the next step",
    inShopWithDelayedProvider(async ({ store, release, firstAt }) => {
      const isBetween = (at: number): boolean => at > firstAt() + 27_000 && at < firstAt() + 34_000;
      store.control.shown = (hit) => (hit.pod.includes('canary') && isBetween(hit.at) ? { ...hit, code: 500 } : hit);
      const run = await release({ weights: '50, 60' });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps).toHaveLength(2);
    }),
  );

  test(
    "a cohort's failures are not evidence at the first weight, even if their data arrives late",
    inShopWithDelayedProvider(async ({ shop, store, release, firstAt }) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout', outrankedBy: 'preview-checkout' });
      const fails = (at: number): boolean => at < firstAt() + 30_000 && at % 1_000 < 300;
      store.control.shown = (hit) => (hit.pod.includes('canary') && fails(hit.at) ? { ...hit, code: 500 } : hit);
      const run = await release({ match: 'header x-plan=beta', 'match-for': '30s', weights: '20' });

      expect(formatOutcome(run), run.stdout).toBe('promoted completed');
      expect(run.result.harm.canaryFailures).toBeGreaterThan(150);
    }),
  );

  test(
    "waits for a cohort's delayed data, and rolls back its total failure before the first weight",
    inShopWithDelayedProvider(async ({ shop, store, release }) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout', outrankedBy: 'preview-checkout' });
      store.control.shown = (hit) => (hit.pod.includes('canary') ? { ...hit, code: 500 } : hit);
      const run = await release({ match: 'header x-plan=beta', 'match-for': '10s', weights: '20' });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([[0, 'failed']]);
    }),
  );

  test(
    'does not pass a step on the zeros that a provider returns for missing data',
    inShopWithDelayedProvider(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) => (hit.at > firstAt() + 15_000 ? null : hit);
      const run = await release({ interval: '30s' });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-no-data');
      expect(run.outputs['reason']).toContain('no canary data for the end of this step');
    }, 'newrelic'),
  );

  test(
    "notices that the provider's data has stopped long before the step ends",
    inShopWithDelayedProvider(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) => (hit.at > firstAt() + 5_000 ? null : hit);
      const run = await release({ interval: '15m', metrics: JSON.stringify([LATENCY_METRIC]) });

      expect(run.outputs['reason']).toContain('the metrics provider has no data after');
      expect(Date.now() - firstAt()).toBeLessThan(150_000);
    }),
  );

  test(
    'halts if delayed data shows that stable fails after its update',
    inShopWithDelayedProvider(async ({ shop, store, release }) => {
      const oldPods = new Set(shop.traffic.records.map(({ pod }) => pod));
      store.control.shown = (hit) => (oldPods.has(hit.pod) || hit.pod.includes('canary') ? hit : { ...hit, code: 500 });

      expect(formatOutcome(await release())).toBe('halted promote-failed');
    }),
  );

  test(
    '`resume` needs `store` again, and counts each request once',
    inShopWithDelayedProvider(async ({ shop, release }) => {
      expect((await release({ weights: '40, 50', until: '40' })).outputs['status']).toBe('paused');
      await waitMs(30_000);
      expect((await shop.release({ command: 'resume' })).outputs['reason']).toContain('need `store`');
      const run = await release({ command: 'resume' });

      expect(formatOutcome(run), run.stdout).toBe('promoted completed');
      expect(run.result.harm.canaryRequests).toBe(
        shop.traffic.records.filter(({ pod }) => pod?.includes('canary')).length,
      );
    }),
  );

  test(
    "direct scraping rolls back a bad release before the provider's delayed data arrives",
    inShopWithDelayedProvider(async ({ release, firstAt }) => {
      const run = await release({
        image: BAD_IMAGE,
        scrape: ':8080/metrics',
        metrics: JSON.stringify([{ preset: 'auto' }, ERROR_METRIC]),
      });

      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(Date.now() - firstAt()).toBeLessThan(DELAY_MS);
    }),
  );

  test(
    "rejects a `timeout` that is too short for the provider's delay, and a wrong API key",
    inShopWithDelayedProvider(async ({ shop, store, release }) => {
      const shortTimeoutRun = await release({ timeout: '40s' });
      expectRejected(shop, shortTimeoutRun, 'invalid-config');
      expectFinding(shortTimeoutRun, 'timeout-too-short-for-provider', 'error', '45s');

      store.control.trouble = 'refused';
      expectRejected(shop, await release(), 'metrics-unreachable');
    }),
  );

  test(
    "does not count the previous canary's delayed failures as evidence or harm",
    inShopWithDelayedProvider(async ({ release }) => {
      await release({ image: BAD_IMAGE });
      await waitMs(5_000);
      const run = await release({ weights: '40, 50', until: '40' });

      expect(run.outputs['status'], run.stdout).toBe('paused');
      expect(run.result.harm.canaryFailures).toBe(0);
    }),
  );

  test(
    "an early `promote` still waits for the provider's first data about the canary",
    inShopWithDelayedProvider(async ({ shop, release, firstAt }) => {
      const running = release({ image: BAD_IMAGE, interval: '5s' });
      await waitMs(10_000);
      expect(firstAt()).toBeLessThan(Date.now());
      const promoted = await shop.release({ command: 'promote' }, { timeoutMs: 120_000 });

      expect(promoted.outputs['status']).toBe('accepted');
      expect(formatOutcome(await running)).toBe('rolled-back metric-failed');
    }),
  );

  test(
    "a provider's rate limit delays the verdict, but loses no counts",
    inShopWithDelayedProvider(async ({ shop, store, release, firstAt }) => {
      store.control.shown = (hit) =>
        hit.pod.includes('canary') && hit.at < firstAt() + 15_000 ? { ...hit, code: 500 } : hit;
      const running = release({ 'no-data-timeout': '5m' });
      await waitMs(10_000);
      store.control.trouble = 'limited';
      await waitMs(BUCKET_MS);
      store.control.trouble = null;
      const queryCount = store.asked.length;

      const run = await running;
      expect(formatOutcome(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.harm.canaryFailures).toBe(
        shop.traffic.records.filter(({ pod, at }) => pod?.includes('canary') && at < firstAt() + 15_000).length,
      );
      expect((store.asked[queryCount] ?? 0) - (store.asked[queryCount - 1] ?? 0)).toBeGreaterThanOrEqual(
        PROVIDER_RETRY_AFTER_MS,
      );
    }),
  );
});
