import { describe, expect, test } from 'vitest';
import { readReleasedSnapshot, restoreReleasedSnapshot } from '../../released/snapshot.ts';
import { HOLDING_TRICKLE, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  expectStatus,
  getRolloutEntries,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

/** Wraps a test body in a cluster that is restored from a released version's snapshot. */
const inRestoredSnapshot = (
  version: string,
  name: string,
  body: (shop: Shop) => Promise<void>,
): (() => Promise<void>) =>
  inShop({ objects: [] }, async (shop) => {
    shop.skipAuditCheck('counts', 'the snapshot has counts of requests that were sent when it was captured');
    await restoreReleasedSnapshot(shop, readReleasedSnapshot(version, name));
    const { rules, endpoints } = shop.cluster.dataPlane;
    const isServed = (service: string): boolean => (endpoints.get(`shop/${service}`)?.length ?? 0) > 0;
    await shop.until('both versions to serve', () => ['checkout', 'checkout-canary'].every(isServed));
    // The sandbox has no data plane for an Ingress.
    if (!name.startsWith('ingress')) {
      await shop.until('the gateway', () => rules.size > 0);
      shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
      await shop.measured();
    }
    await body(shop);
  });

const expectEndedOnImage = async (shop: Shop, image: string): Promise<void> => {
  expect(readShopStableImage(shop)).toBe(image);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

const runSweep = (shop: Shop): Promise<ReleaseRun> => runCommandJob(shop, 'sweep', { deployment: '' });

test.each(['8f64e29', 'bbafa646', 'db1b7385', '7fd7f4e3', '3782051f2', '1.2.0'])(
  'resumes and promotes a rollout with a preset that version %s paused',
  (version) =>
    inRestoredSnapshot(version, 'preset-paused-at-20', async (shop) => {
      const resumed = await runCommandJob(shop, 'resume');

      expectStatus(resumed, 'promoted', 'completed', 0);
      expect(resumed.result.steps.at(-1)?.metrics).toMatchObject([
        { name: 'http: failures', verdict: 'pass' },
        { name: 'http: latency', verdict: 'pass' },
      ]);
      await expectEndedOnImage(shop, GOOD_IMAGE);
    })(),
);

test.each(['7fd7f4e3', '3782051f2', '1.2.0'])(
  'resumes and promotes a rollout with threshold queries that version %s paused',
  (version) =>
    inRestoredSnapshot(version, 'queries-paused-at-20', async (shop) => {
      const resumed = await runCommandJob(shop, 'resume');

      expectStatus(resumed, 'promoted', 'completed', 0);
      const metrics = [
        { name: 'error rate', verdict: 'pass' },
        { name: 'p99', verdict: 'pass' },
      ];
      expect(resumed.result.steps).toMatchObject([
        { weight: 20, verdict: 'passed', metrics },
        { weight: 60, verdict: 'passed', metrics },
      ]);
      await expectEndedOnImage(shop, GOOD_IMAGE);
    })(),
);

test.each(['3782051f2', '1.2.0'])(
  'the next run continues the trickle in which the runner of version %s died',
  (version) =>
    inRestoredSnapshot(version, 'dead-in-trickle', async (shop) => {
      const id = readSavedState(shop)?.plan.target.rolloutId;
      const next = startShopRelease(shop, { weights: '20, 60', prometheus: shop.prometheus.url });
      await next.waitForLogLine(HOLDING_TRICKLE);
      await next.waitForLogLine(HOLDING_WEIGHT);
      await runCommandJob(shop, 'promote');
      const ended = await next.ended;

      expectStatus(ended, 'promoted', 'completed', 0);
      expect(ended.result.rollout?.id).toBe(id);
      await expectEndedOnImage(shop, GOOD_IMAGE);
    })(),
  DEAD_RUN_TIMEOUT_MS,
);

test.each([
  ['resume', 'promoted', GOOD_IMAGE],
  ['abort', 'aborted', STABLE_IMAGE],
])('`%s` ends a rollout with a header pattern that version 1.2.0 paused', (command, status, image) =>
  inRestoredSnapshot('1.2.0', 'header-pattern-paused-at-20', async (shop) => {
    await shop.ready('shop', 'preview-checkout');
    const ended = await runCommandJob(shop, command);

    expect(ended.outputs['status'], ended.stdout).toBe(status);
    expect(JSON.stringify(shop.cluster.list('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop'))).not.toContain(
      'x-user',
    );
    await expectEndedOnImage(shop, image);
  })(),
);

describe.concurrent.each(['f5f15e8', '8f64e29', 'bbafa646', 'db1b7385', '7fd7f4e3', '3782051f2', '1.2.0'])(
  'a rollout that version %s left in progress',
  (version) => {
    const inSnapshot = (name: string, body: (shop: Shop) => Promise<void>) => inRestoredSnapshot(version, name, body);

    test(
      "the next run continues an older version's rollout whose runner died",
      inSnapshot('dead-at-20', async (shop) => {
        const id = readSavedState(shop)?.plan.target.rolloutId;
        const next = startShopRelease(shop, { weights: '20, 60', prometheus: shop.prometheus.url });
        await next.waitForLogLine(HOLDING_WEIGHT);
        await runCommandJob(shop, 'promote');
        const ended = await next.ended;

        expectStatus(ended, 'promoted', 'completed', 0);
        expect(ended.result.rollout?.id).toBe(id);
        expect(ended.result.steps).toMatchObject([{ weight: 20, metrics: [{ name: 'errors' }] }]);
        await expectEndedOnImage(shop, GOOD_IMAGE);
      }),
      DEAD_RUN_TIMEOUT_MS,
    );

    test(
      "a sweep rolls back an older version's rollout whose runner died",
      inSnapshot('dead-at-20', async (shop) => {
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(getRolloutEntries(sweepRun)).toMatchObject([{ phase: 'rolled-back', weight: 0, failed: false }]);
        await expectEndedOnImage(shop, STABLE_IMAGE);
      }),
      DEAD_RUN_TIMEOUT_MS,
    );

    test(
      "a sweep promotes an older version's rollout whose runner died past the point of no return",
      inSnapshot('dead-while-promoting', async (shop) => {
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(getRolloutEntries(sweepRun)).toMatchObject([{ phase: 'promoted', weight: 100, failed: false }]);
        await expectEndedOnImage(shop, GOOD_IMAGE);
      }),
      DEAD_RUN_TIMEOUT_MS,
    );

    test(
      'resumes and promotes a rollout that an older version paused',
      inSnapshot('paused-at-20', async (shop) => {
        const resumed = await runCommandJob(shop, 'resume');

        expectStatus(resumed, 'promoted', 'completed', 0);
        expect(resumed.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
          [20, 'passed'],
          [60, 'passed'],
        ]);
        await expectEndedOnImage(shop, GOOD_IMAGE);
      }),
    );

    test(
      'aborts a rollout that an older version paused',
      inSnapshot('paused-at-20', async (shop) => {
        expectStatus(await runCommandJob(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
        await expectEndedOnImage(shop, STABLE_IMAGE);
      }),
    );

    test(
      "a sweep leaves an older version's `until: promotion` rollout paused, and `abort` ends it",
      inSnapshot('until-promotion', async (shop) => {
        expect(getRolloutEntries(await runSweep(shop))).toMatchObject([
          { phase: 'paused', weight: 100, failed: false },
        ]);
        expect(readRouteWeights(shop)).toEqual([0, 100]);
        expectStatus(await runCommandJob(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
        await expectEndedOnImage(shop, STABLE_IMAGE);
      }),
    );

    test(
      "promotes an older version's halted rollout once the tag points to the analysed image again",
      inSnapshot('halted-image-moved', async (shop) => {
        expectStatus(await runCommandJob(shop, 'promote'), 'promoted', 'completed', 0);
        await expectEndedOnImage(shop, GOOD_IMAGE);
      }),
    );

    test.each(['abort', 'resume'])(
      "`%s` ends an older version's ingress-nginx rollout at a weight of 0.5%",
      async (command) =>
        inSnapshot('ingress-paused-at-0.5', async (shop) => {
          const readIngressSpec = (): unknown =>
            cloneSpec(shop.cluster.get('networking.k8s.io/v1', 'Ingress', 'shop', 'checkout') as never);
          const before = readIngressSpec();
          const ended = await runCommandJob(shop, command);

          expect(ended.outputs['status'], ended.stdout).toBe(command === 'abort' ? 'aborted' : 'promoted');
          expect(shop.cluster.list('networking.k8s.io/v1', 'Ingress', 'shop')).toHaveLength(1);
          expect(readIngressSpec()).toEqual(before);
          await expectEndedOnImage(shop, command === 'abort' ? STABLE_IMAGE : GOOD_IMAGE);
        })(),
    );
  },
);
