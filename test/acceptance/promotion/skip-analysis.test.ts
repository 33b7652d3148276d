import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, listRecentVersions, readShopStableImage } from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  inShop,
  listWritesSince,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

/** The inputs of a slow release, which stay in the workflow when `skip-analysis` is added. */
const SLOW_RELEASE_INPUTS = {
  weights: '5, 20, 50',
  interval: '10m',
  metrics: ERRORS_METRIC,
  checks: '/healthz',
  until: '20',
};
const FAST_ROLLBACK_INPUTS = { ...SLOW_RELEASE_INPUTS, command: 'rollback', image: '', 'skip-analysis': 'true' };
const UNREADY_IMAGE = `${STABLE_IMAGE}-crash`;

/** Replaces every stable pod with a pod that crashes. */
const makeStableUnready = async (shop: Shop): Promise<void> => {
  const stable = JSON.parse(JSON.stringify(shop.object('Deployment', 'checkout')).replace(STABLE_IMAGE, UNREADY_IMAGE));
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%' } };
  shop.cluster.apply([{ ...stable, spec: { ...(stable.spec as object), strategy } }]);
  await shop.until('the old pods to go', () =>
    shop.cluster.list('v1', 'Pod', 'shop').every(({ spec }) => JSON.stringify(spec).includes(UNREADY_IMAGE)),
  );
  shop.cluster.apply([{ ...shop.object('Deployment', 'checkout'), spec: stable.spec }]);
};

describe.concurrent('skip-analysis', () => {
  test(
    'rolls back a promoted release in one step once the pods are ready, and loses no request',
    inShop({ rps: 50 }, async (shop) => {
      await shop.release();
      const writeCount = shop.cluster.writes().length;
      const rollback = await shop.release(FAST_ROLLBACK_INPUTS);

      expectStatus(rollback, 'promoted', 'completed', 0);
      expect(rollback.result.warnings).toEqual([]);
      expect(rollback.stdout).not.toContain('metrics-not-configured');
      const weights = listWritesSince(shop, writeCount).map(findPatchedCanaryWeight);
      expect(weights.find((weight) => Number(weight) > 0)).toBe(100);
      expect(rollback.result.steps).toMatchObject([{ weight: 100, metrics: [] }]);
      expect([readShopStableImage(shop), listRecentVersions(shop)]).toEqual([STABLE_IMAGE, ['1.4.1']]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back without a router, by a rolling update',
    inShop({}, async (shop) => {
      await shop.release();
      expectStatus(await shop.release({ ...FAST_ROLLBACK_INPUTS, route: 'replicas' }), 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`skip-analysis` rolls back an unready stable, for which a rollback with steps can place no canary',
    inShop({}, async (shop) => {
      await makeStableUnready(shop);
      const analysed = { command: 'rollback', image: '', 'require-analysis': 'true' };
      expectStatus(await shop.release(analysed), 'rejected', 'stable-not-healthy', 1);
      expectStatus(await shop.release(FAST_ROLLBACK_INPUTS), 'promoted', 'completed', 0);
      expect(shop.object('Deployment', 'checkout')['status']).toMatchObject({ readyReplicas: 3 });
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`skip-analysis` releases a hotfix while stable is not ready, and warns',
    inShop({}, async (shop) => {
      await makeStableUnready(shop);

      expectStatus(await shop.release({}, { timeoutMs: 600_000 }), 'rejected', 'stable-not-healthy', 1);
      const hotfix = await shop.release({ ...SLOW_RELEASE_INPUTS, 'skip-analysis': 'true' });
      expectStatus(hotfix, 'promoted', 'completed', 0);
      expectFinding(hotfix, 'analysis-skipped', 'warning');
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      await expectCleanedUp(shop);
    }),
  );
});
