import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { AT_WEIGHT_0, MATCH_STEP_OVER, SETTING_WEIGHT_20 } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import {
  cloneSpec,
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';
import { setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const MATCH_INPUTS = {
  match: 'header x-plan=beta',
  'match-for': '20s',
  weights: '20',
  interval: '10s',
  metrics: ERRORS_METRIC,
};
const MATCH_TRAFFIC = { rps: 50, target: 'httproute/checkout', outrankedBy: 'preview-checkout' };

/** Sets the error rate of the pods whose names start with the prefix. */
const setPodErrorRate = (shop: Shop, prefix: string, rate: number): void =>
  shop.cluster.apply(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.name.startsWith(prefix))
      .map((pod) => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, 'farm/error-rate': String(rate) } },
      })),
  );

const listNewVersionRequests = (shop: Shop) => shop.traffic.records.filter(({ version }) => version === '1.4.2');

const inShopWithMatchedUsers = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 50 }, async (shop) => {
    const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    shop.traffic.start(MATCH_TRAFFIC);
    await body(shop);
    expect(listNewVersionRequests(shop).length).toBeGreaterThan(0);
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectCleanedUp(shop);
  });

describe.concurrent('a cohort (`match`)', () => {
  test(
    "reports a cohort's higher error rate, but does not count it as evidence at later weights",
    inShopWithMatchedUsers(async (shop) => {
      shop.skipAuditCheck('harm', 'within a stated tolerance');
      const run = startShopRelease(shop, MATCH_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_0);
      // A pod's first scrape is not counted, because it may hold requests to the preview.
      await waitMs(1_000);
      setPodErrorRate(shop, 'checkout-canary', 0.15);
      await run.waitForLogLine(SETTING_WEIGHT_20);
      setPodErrorRate(shop, 'checkout-canary', 0);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      const [headerRouting, first] = release.result.steps;
      expect(headerRouting).toMatchObject({ weight: 0, verdict: 'passed', observedShare: expect.closeTo(50, -1) });
      expect(headerRouting?.metrics[0]).toMatchObject({
        verdict: 'ignored',
        canary: expect.closeTo(0.15, 1),
        stable: 0,
      });
      expect(first).toMatchObject({ observedShare: expect.closeTo(20, -1), metrics: [{ verdict: 'pass', canary: 0 }] });
      expect(release.result.harm.canaryFailures).toBe(
        listNewVersionRequests(shop).filter(({ code }) => code === 500).length,
      );
      expect(release.report).toMatch(/not analysed, because a cohort/);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    }),
  );

  test(
    'rolls back within seconds of a total failure on the cohort, even after a long healthy period',
    inShopWithMatchedUsers(async (shop) => {
      const run = startShopRelease(shop, { ...MATCH_INPUTS, 'match-for': '1h' });
      await shop.until('many successful responses', () => listNewVersionRequests(shop).length > 1_000, 30_000);
      setPodErrorRate(shop, 'checkout-canary', 1);
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.report).toMatch(/rolled back on the cohort.*a total failure/s);
      expect(listNewVersionRequests(shop).filter(({ code }) => code === 500).length).toBeLessThan(
        6 * MATCH_TRAFFIC.rps,
      );
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );

  test(
    'does not roll back the cohort for an outage of both versions',
    inShopWithMatchedUsers(async (shop) => {
      const run = startShopRelease(shop, MATCH_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_0);
      setPodErrorRate(shop, 'checkout', 0.9);
      await run.waitForLogLine(MATCH_STEP_OVER);
      setPodErrorRate(shop, 'checkout', 0);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
      expect((await run.ended).result.steps[0]?.metrics[0]?.canary).toBeGreaterThan(0.8);
    }),
  );

  test(
    'keeps the cohort on the new version after `until: 0`, until another job aborts',
    inShopWithMatchedUsers(async (shop) => {
      expectStatus(await shop.release({ ...MATCH_INPUTS, until: '0' }), 'paused', 'paused', 0);
      const before = listNewVersionRequests(shop).length;
      await shop.until('more requests from the cohort', () => listNewVersionRequests(shop).length > before + 50);

      expect((await runCommandJob(shop, 'abort')).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    '`promote` during the `match` step moves to the first weight, and does not skip the analysis',
    inShopWithMatchedUsers(async (shop) => {
      const run = startShopRelease(shop, { ...MATCH_INPUTS, 'match-for': '1h' });
      await run.waitForLogLine(AT_WEIGHT_0);
      setPodErrorRate(shop, 'checkout-canary', 0.3);
      await runCommandJob(shop, 'promote');
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([0, 20]);
    }),
  );

  test(
    "the watchdog's patch returns the cohort to stable, and `resume` analyses the canary again",
    inShopWithMatchedUsers(async (shop) => {
      await shop.release({ ...MATCH_INPUTS, until: '0', ...setUpWatchdogAccount(shop) });
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      const [resource, name, , patch] = JSON.parse(JSON.stringify(job)).spec.template.spec.containers[0].args.slice(-4);
      expect([resource, name]).toEqual(['services', 'checkout-canary']);
      const service = shop.object('Service', name);
      shop.cluster.apply([{ ...service, spec: { ...(service.spec as object), selector: JSON.parse(patch)[1].value } }]);
      await shop.until('all traffic on stable', () =>
        shop.traffic.records.slice(-100).every(({ version }) => version === '1.4.1'),
      );
      setPodErrorRate(shop, 'checkout-canary', 0.3);

      expectStatus(await runCommandJob(shop, 'resume'), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    'warns if no request matches the cohort, and continues with the weights',
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release(MATCH_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.join()).toMatch(/received no request with header x-plan: beta/);
    }),
  );

  test.each([
    [{ preview: 'header x-canary=always' }, 'invalid-config', /`match` and `preview` cannot be combined/],
    [{ match: '' }, 'invalid-config', /`match-for` requires `match`/],
    [{ 'match-for': '6h' }, 'invalid-config', /but `timeout` is/],
    [{ route: 'replicas' }, 'route-unsupported', /cannot match requests by header x-plan.*Supported routers: /s],
  ])('rejects a cohort release with %j', (inputs, code, message) =>
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release({ ...MATCH_INPUTS, ...inputs });

      expectRejected(shop, release, code);
      expect(release.stdout).toMatch(message);
    })(),
  );
});
