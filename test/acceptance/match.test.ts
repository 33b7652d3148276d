import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { AT_WEIGHT_0, COHORT_OVER, SETTING_WEIGHT_20 } from './log-lines.ts';
import { expectClean, expectRejected, GOOD, inShop, type Shop, STABLE, specOf } from './shop.ts';
import { begin, expectStatus, give, imageOfStable } from './steering.ts';
import { withWatchdog } from './watchdog-account.ts';

const MATCH = {
  match: 'header x-plan=beta',
  'match-for': '20s',
  weights: '20',
  interval: '10s',
  metrics: ERRORS_METRIC,
};
const COHORT = { rps: 50, target: 'httproute/checkout', outrankedBy: 'preview-checkout' };

/** How often the pods whose names begin so fail from now on. */
const fail = (shop: Shop, prefix: string, rate: number): void =>
  shop.cluster.apply(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.name.startsWith(prefix))
      .map((pod) => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, 'farm/error-rate': String(rate) } },
      })),
  );

const onNew = (shop: Shop) => shop.traffic.records.filter(({ version }) => version === '1.4.2');

const withCohort = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 50 }, async (shop) => {
    const route = specOf(shop.object('HTTPRoute', 'checkout'));
    shop.traffic.start(COHORT);
    await body(shop);
    expect(onNew(shop).length).toBeGreaterThan(0);
    expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectClean(shop);
  });

describe.concurrent('a cohort', () => {
  test(
    'that fails more often than the others is shown, and is no evidence at the weights after it',
    withCohort(async (shop) => {
      const run = begin(shop, MATCH);
      await run.said(AT_WEIGHT_0);
      fail(shop, 'checkout-canary', 0.15);
      await run.said(SETTING_WEIGHT_20);
      fail(shop, 'checkout-canary', 0);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      const [cohort, first] = release.result.steps;
      expect(cohort).toMatchObject({ weight: 0, verdict: 'passed', observedShare: expect.closeTo(50, -1) });
      expect(cohort?.metrics[0]).toMatchObject({ verdict: 'ignored', canary: expect.closeTo(0.15, 1), stable: 0 });
      expect(first).toMatchObject({ observedShare: expect.closeTo(20, -1), metrics: [{ verdict: 'pass', canary: 0 }] });
      expect(release.result.harm.canaryFailures).toBe(onNew(shop).filter(({ code }) => code === 500).length);
      expect(release.report).toMatch(/not analysed, because a cohort/);
      expect(imageOfStable(shop)).toBe(GOOD);
    }),
  );

  test(
    'goes back within seconds of a total failure, however long all went well before',
    withCohort(async (shop) => {
      const run = begin(shop, { ...MATCH, 'match-for': '1h' });
      await shop.until('many good answers', () => onNew(shop).length > 1_000, 30_000);
      fail(shop, 'checkout-canary', 1);
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.report).toMatch(/rolled back on the cohort.*a total failure/s);
      expect(onNew(shop).filter(({ code }) => code === 500).length).toBeLessThan(6 * COHORT.rps);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
  );

  test(
    'is not taken off the new version for an outage of both',
    withCohort(async (shop) => {
      const run = begin(shop, MATCH);
      await run.said(AT_WEIGHT_0);
      fail(shop, 'checkout', 0.9);
      await run.said(COHORT_OVER);
      fail(shop, 'checkout', 0);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
      expect((await run.ended).result.steps[0]?.metrics[0]?.canary).toBeGreaterThan(0.8);
    }),
  );

  test(
    'keeps the new version after `until: 0`, until another job aborts',
    withCohort(async (shop) => {
      expectStatus(await shop.release({ ...MATCH, until: '0' }), 'paused', 'paused', 0);
      const before = onNew(shop).length;
      await shop.until('more of the cohort', () => onNew(shop).length > before + 50);

      expect((await give(shop, 'abort')).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    'spares nobody the judgement: `promote` goes on to the first weight',
    withCohort(async (shop) => {
      const run = begin(shop, { ...MATCH, 'match-for': '1h' });
      await run.said(AT_WEIGHT_0);
      fail(shop, 'checkout-canary', 0.3);
      await give(shop, 'promote');
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([0, 20]);
    }),
  );

  test(
    'is returned by the orders of the watchdog, and who goes on judges the canary again',
    withCohort(async (shop) => {
      await shop.release({ ...MATCH, until: '0', ...withWatchdog(shop) });
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      const [resource, name, , patch] = JSON.parse(JSON.stringify(job)).spec.template.spec.containers[0].args.slice(-4);
      expect([resource, name]).toEqual(['services', 'checkout-canary']);
      const service = shop.object('Service', name);
      shop.cluster.apply([{ ...service, spec: { ...(service.spec as object), selector: JSON.parse(patch)[1].value } }]);
      await shop.until('everybody on stable', () =>
        shop.traffic.records.slice(-100).every(({ version }) => version === '1.4.1'),
      );
      fail(shop, 'checkout-canary', 0.3);

      expectStatus(await give(shop, 'resume'), 'rolled-back', 'metric-failed', 1);
    }),
  );

  test(
    'of which nobody comes is warned of, and the weights judge',
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release(MATCH);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.join()).toMatch(/received no request with header x-plan: beta/);
    }),
  );

  test.each([
    [{ preview: 'header x-canary' }, 'invalid-config', /`match` and `preview` cannot be combined/],
    [{ match: '' }, 'invalid-config', /`match-for` requires `match`/],
    [{ 'match-for': '6h' }, 'invalid-config', /but `timeout` is/],
    [{ route: 'replicas' }, 'route-unsupported', /cannot match requests by header x-plan.*Supported routers: /s],
  ])('is refused with %j', (inputs, code, message) =>
    inShop({ rps: 50 }, async (shop) => {
      const release = await shop.release({ ...MATCH, ...inputs });

      expectRejected(shop, release, code);
      expect(release.stdout).toMatch(message);
    })(),
  );
});
