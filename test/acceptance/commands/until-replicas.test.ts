import { describe, expect, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { deployToStable, expectStatus, readShopStableImage, runCommandJob } from '../harness/rollout-control.ts';
import type { Shop, ShopOptions } from '../harness/shop.ts';
import {
  expectCleanedUp,
  filterApiCalls,
  GOOD_IMAGE,
  getPatchOperations,
  inShop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const [deployment, service] = buildShopObjects({ route: null }) as [{ readonly metadata: object }, object];
const annotations = { 'argocd.argoproj.io/tracking-id': 'checkout:apps/Deployment:shop/checkout' };
/** Argo CD manages stable, and there is no router in front of its Service. */
const GITOPS_SHOP: ShopOptions = {
  objects: [{ ...deployment, metadata: { ...deployment.metadata, annotations } }, service],
};
const REPLICAS_INPUTS = { route: 'replicas', weights: '25, 50' } as const;
const UNTIL_PROMOTION_INPUTS = { ...REPLICAS_INPUTS, until: 'promotion' } as const;

const inGitOpsShopWithTraffic = (body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop(GITOPS_SHOP, async (shop) => {
    await shop.ready('shop', 'checkout');
    await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 100, target: 'service/checkout' });
    await shop.measured();
    await body(shop);
  });

const expectStableNeverWritten = (shop: Shop): void => {
  const patches = filterApiCalls(shop.cluster.writes(), 'patch', 'deployments').filter(
    ({ name }) => name === 'checkout',
  );
  expect(
    patches.flatMap(getPatchOperations).filter(({ op, path }) => op !== 'test' && path.startsWith('/spec')),
  ).toEqual([]);
};

const runUntilPromotion = async (shop: Shop, inputs: Readonly<Record<string, string>> = {}): Promise<void> => {
  const release = await shop.release({ ...UNTIL_PROMOTION_INPUTS, ...inputs });
  expectStatus(release, 'paused', 'paused', 0);
  expect(release.outputs['final-weight']).toBe('50');
  expect(release.summary).not.toMatch(/serves all users|no traffic meanwhile/);
  expect(shop.object('Deployment', 'checkout-canary').spec).toMatchObject({ replicas: 3 });
  expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
};

describe.concurrent('`until: promotion` with `route: replicas`', () => {
  test(
    "keeps the canary's pods while a GitOps commit updates stable, and `resume` removes them",
    inGitOpsShopWithTraffic(async (shop) => {
      await runUntilPromotion(shop, { metrics: ERRORS_METRIC, interval: '2s' });
      await deployToStable(shop, GOOD_IMAGE);

      const resume = await runCommandJob(shop, 'resume');
      expectStatus(resume, 'promoted', 'completed', 0);
      expectStableNeverWritten(shop);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`abort` removes the canary if the GitOps commit never came',
    inGitOpsShopWithTraffic(async (shop) => {
      await runUntilPromotion(shop);

      expectStatus(await runCommandJob(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expectStableNeverWritten(shop);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`resume` with `until: promotion` pauses a rollout again at its last weight',
    inGitOpsShopWithTraffic(async (shop) => {
      expectStatus(await shop.release({ ...REPLICAS_INPUTS, until: '25', allow: 'drift' }), 'paused', 'paused', 0);
      const resume = await runCommandJob(shop, 'resume', { until: 'promotion' });

      expectStatus(resume, 'paused', 'paused', 0);
      expect(resume.outputs['final-weight']).toBe('50');
      expectStableNeverWritten(shop);
    }),
  );

  test(
    'suggests `until: verdict` if stable was updated while the rollout was paused at a weight',
    inGitOpsShopWithTraffic(async (shop) => {
      await shop.release({ ...REPLICAS_INPUTS, until: '50', allow: 'drift' });
      await deployToStable(shop, GOOD_IMAGE);
      const resume = await runCommandJob(shop, 'resume');

      expect(resume.outputs['reason-code']).toBe('stable-changed');
      expect(resume.result.reason).toContain('until: verdict');
    }),
  );
});
