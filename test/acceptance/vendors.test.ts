import { describe, expect, test } from 'vitest';
import { RETRY_AFTER_MS, type StandIn, startStandIn } from '../sandbox/stores/index.ts';
import { AWS_KEYS, STORE_KEY, storeInputs, usageOf } from '../sandbox/stores/usages.ts';
import { expectFinding } from './findings.ts';
import { BAD, expectRejected, type Inputs, inShop, type Release, type Shop } from './shop.ts';

const [BUCKET_MS, DELAY_MS] = [10_000, 20_000];
const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface Scene {
  readonly shop: Shop;
  readonly store: StandIn;
  release(inputs?: Inputs): Promise<Release>;
  /** Of the canary's first request. */
  firstAt(): number;
}

const withStore = (body: (scene: Scene) => Promise<void>, name = 'datadog') =>
  inShop({ prometheus: { scrapeIntervalMs: 3_600_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    const store = await startStandIn(name, shop, DELAY_MS);
    // An ALB reports once a minute.
    const bucketMs = name === 'cloudwatch' ? 60_000 : BUCKET_MS;
    await wait(bucketMs + DELAY_MS + 1_000);
    // Less patience than the store is late.
    const usual = {
      ...storeInputs(name, store.url, `bucket: ${bucketMs / 1000}s\ndelay: 20s`),
      interval: '15s',
      'no-data-timeout': '15s',
    };
    const release = (inputs = {}) => shop.release({ ...usual, ...inputs }, { timeoutMs: 1_200_000, env: AWS_KEYS });
    let first: number | undefined;
    const firstAt = (): number => {
      first ??= shop.traffic.records.find(({ pod }) => pod?.includes('canary'))?.at;
      return first ?? Number.POSITIVE_INFINITY;
    };
    await body({ shop, store, release, firstAt }).finally(store.stop);
  });

const endOf = ({ outputs }: Release): string => `${outputs['status']} ${outputs['reason-code']}`;
const { requests, failures, query } = usageOf('datadog');
const ERRORS = { name: 'errors', requests, failures };
const LATENCY = { name: 'latency', query, max: 200 };

describe.concurrent('with a store that is late', () => {
  test(
    'a good release takes the time and the requests that its plan says',
    withStore(async ({ shop, store, release }) => {
      const inputs = { weights: '30, 50', metrics: JSON.stringify([ERRORS, LATENCY]) };
      const { summary } = await release({ ...inputs, command: 'plan' });
      const before = store.asked.length;
      const run = await release(inputs);

      expect(endOf(run), run.stdout).toBe('promoted completed');
      expect(summary).toContain("15s (35s to 45s with the provider's delay)");
      for (const { startedAt, endedAt } of run.result.steps) {
        expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeGreaterThan(35_000);
        expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeLessThan(47_000);
      }
      expect(store.asked.length - before).toBeLessThanOrEqual(
        Number(/1 request every 10s: about (\d+)/.exec(summary)?.[1]),
      );
      expect(run.everything).not.toMatch(new RegExp(`not analysed|${STORE_KEY}`));
      await shop.until('the end of the canary', () => shop.remains().length === 0);
    }),
  );

  test(
    "a bad one is found in ALB's target groups, and the report says what it has not counted",
    withStore(async ({ release }) => {
      const run = await release({ image: BAD });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.summary).toContain('these numbers do not include');
      expect(run.summary).toMatch(/At least \d+ user requests failed/);
    }, 'cloudwatch'),
  );

  test(
    'failures in the last seconds of a step keep the weight from rising',
    withStore(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) =>
        hit.pod.includes('canary') && hit.at > firstAt() + 26_000 ? { ...hit, code: 500 } : hit;
      const run = await release({ weights: '50, 80', interval: '30s' });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps.map(({ weight }) => weight)).toEqual([50]);
    }),
  );

  test(
    'what failed while a step waited for the store is evidence in the next',
    withStore(async ({ store, release, firstAt }) => {
      const isBetween = (at: number): boolean => at > firstAt() + 27_000 && at < firstAt() + 34_000;
      store.control.shown = (hit) => (hit.pod.includes('canary') && isBetween(hit.at) ? { ...hit, code: 500 } : hit);
      const run = await release({ weights: '50, 60' });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps).toHaveLength(2);
    }),
  );

  test(
    'what a cohort failed is no evidence at the first weight, however late it is told',
    withStore(async ({ shop, store, release, firstAt }) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout', outrankedBy: 'preview-checkout' });
      const fails = (at: number): boolean => at < firstAt() + 30_000 && at % 1_000 < 300;
      store.control.shown = (hit) => (hit.pod.includes('canary') && fails(hit.at) ? { ...hit, code: 500 } : hit);
      const run = await release({ match: 'header x-plan=beta', 'match-for': '30s', weights: '20' });

      expect(endOf(run), run.stdout).toBe('promoted completed');
      expect(run.result.harm.canaryFailures).toBeGreaterThan(150);
    }),
  );

  test(
    'a total failure of a cohort is waited for, and nobody else meets it',
    withStore(async ({ shop, store, release }) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout', outrankedBy: 'preview-checkout' });
      store.control.shown = (hit) => (hit.pod.includes('canary') ? { ...hit, code: 500 } : hit);
      const run = await release({ match: 'header x-plan=beta', 'match-for': '10s', weights: '20' });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([[0, 'failed']]);
    }),
  );

  test(
    'zeros for what never arrived pass no step',
    withStore(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) => (hit.at > firstAt() + 15_000 ? null : hit);
      const run = await release({ interval: '30s' });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-no-data');
      expect(run.outputs['reason']).toContain('no canary data for the end of this step');
    }, 'newrelic'),
  );

  test(
    'a store that stops is noticed long before the step ends',
    withStore(async ({ store, release, firstAt }) => {
      store.control.shown = (hit) => (hit.at > firstAt() + 5_000 ? null : hit);
      const run = await release({ interval: '15m', metrics: JSON.stringify([LATENCY]) });

      expect(run.outputs['reason']).toContain('the metrics provider has no data after');
      expect(Date.now() - firstAt()).toBeLessThan(150_000);
    }),
  );

  test(
    'a stable that fails after its update does not get all traffic',
    withStore(async ({ shop, store, release }) => {
      const old = new Set(shop.traffic.records.map(({ pod }) => pod));
      store.control.shown = (hit) => (old.has(hit.pod) || hit.pod.includes('canary') ? hit : { ...hit, code: 500 });

      expect(endOf(await release())).toBe('halted promote-failed');
    }),
  );

  test(
    'a job that resumes needs the store, and counts each request once',
    withStore(async ({ shop, release }) => {
      expect((await release({ weights: '40, 50', until: '40' })).outputs['status']).toBe('paused');
      await wait(30_000);
      expect((await shop.release({ command: 'resume' })).outputs['reason']).toContain('need `store`');
      const run = await release({ command: 'resume' });

      expect(endOf(run), run.stdout).toBe('promoted completed');
      expect(run.result.harm.canaryRequests).toBe(
        shop.traffic.records.filter(({ pod }) => pod?.includes('canary')).length,
      );
    }),
  );

  test(
    'pods that are read beside it end a bad release before the store knows of it',
    withStore(async ({ release, firstAt }) => {
      const run = await release({
        image: BAD,
        scrape: ':8080/metrics',
        metrics: JSON.stringify([{ preset: 'auto' }, ERRORS]),
      });

      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(Date.now() - firstAt()).toBeLessThan(DELAY_MS);
    }),
  );

  test(
    'a timeout that the waits would exceed, and a wrong key, are refused before the start',
    withStore(async ({ shop, store, release }) => {
      const short = await release({ timeout: '40s' });
      expectRejected(shop, short, 'invalid-config');
      expectFinding(short, 'timeout-too-short-for-provider', 'error', '45s');

      store.control.trouble = 'refused';
      expectRejected(shop, await release(), 'metrics-unreachable');
    }),
  );

  test(
    'the failures of the canary before are neither evidence nor harm',
    withStore(async ({ release }) => {
      await release({ image: BAD });
      await wait(5_000);
      const run = await release({ weights: '40, 50', until: '40' });

      expect(run.outputs['status'], run.stdout).toBe('paused');
      expect(run.result.harm.canaryFailures).toBe(0);
    }),
  );

  test(
    'who promotes early still waits for its first word on the canary',
    withStore(async ({ shop, release, firstAt }) => {
      const running = release({ image: BAD, interval: '5s' });
      await wait(10_000);
      expect(firstAt()).toBeLessThan(Date.now());
      const promoted = await shop.release({ command: 'promote' }, { timeoutMs: 120_000 });

      expect(promoted.outputs['status']).toBe('accepted');
      expect(endOf(await running)).toBe('rolled-back metric-failed');
    }),
  );

  test(
    'a rate limit delays the verdict, and loses no count',
    withStore(async ({ shop, store, release, firstAt }) => {
      store.control.shown = (hit) =>
        hit.pod.includes('canary') && hit.at < firstAt() + 15_000 ? { ...hit, code: 500 } : hit;
      const running = release({ 'no-data-timeout': '5m' });
      await wait(10_000);
      store.control.trouble = 'limited';
      await wait(BUCKET_MS);
      store.control.trouble = null;
      const asked = store.asked.length;

      const run = await running;
      expect(endOf(run), run.stdout).toBe('rolled-back metric-failed');
      expect(run.result.harm.canaryFailures).toBe(
        shop.traffic.records.filter(({ pod, at }) => pod?.includes('canary') && at < firstAt() + 15_000).length,
      );
      expect((store.asked[asked] ?? 0) - (store.asked[asked - 1] ?? 0)).toBeGreaterThanOrEqual(RETRY_AFTER_MS);
    }),
  );
});
