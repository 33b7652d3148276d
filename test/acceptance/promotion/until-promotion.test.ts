import { describe, expect, test } from 'vitest';
import { buildCommandInputs, buildNumberedRun, NEXT_IMAGE } from '../harness/lifecycle.ts';
import {
  deployToStable,
  expectStatus,
  readLockHolder,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

const UNDER_ARGO_CD = {
  app: { annotations: { 'argocd.argoproj.io/tracking-id': 'shop-prod:apps/Deployment:shop/checkout' } },
  rps: 20,
};
const UNTIL_PROMOTION = { until: 'promotion', 'ready-timeout': '20s' };
const WITHOUT_RUN_ORDER = { env: { GITHUB_RUN_NUMBER: '' } };

describe('`until: promotion` on a Deployment that Argo CD manages', () => {
  test(
    '`promote` skips the remaining steps, and still leaves stable to the commit',
    inShop(UNDER_ARGO_CD, async (shop) => {
      const run = startShopRelease(shop, { ...UNTIL_PROMOTION, weights: '20, 50', interval: '30s' });
      await shop.until('the first weight', () => readRouteWeights(shop)[1] === 20);
      await runCommandJob(shop, 'promote');

      expectStatus(await run.ended, 'paused', 'paused', 0);
      expectStatus(await runCommandJob(shop, 'resume'), 'halted', 'stable-not-updated', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );

  test(
    '`promote` is refused at the gate, and waits for the commit after a halt',
    inShop(UNDER_ARGO_CD, async (shop) => {
      await shop.release(UNTIL_PROMOTION);

      expectStatus(await runCommandJob(shop, 'promote'), 'rejected', 'command-refused', 1);
      await runCommandJob(shop, 'resume');
      expectStatus(await runCommandJob(shop, 'promote'), 'halted', 'stable-not-updated', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await deployToStable(shop, GOOD_IMAGE);
      const promoted = await runCommandJob(shop, 'promote');
      expectStatus(promoted, 'promoted', 'completed', 0);
      expect(promoted.result.warnings.filter((text) => !text.startsWith('No metrics'))).toEqual([]);
    }),
  );

  test(
    '`on-cancel: keep` pauses at the weight, and `resume` cannot replace the gate with a weight',
    inShop({ ...UNDER_ARGO_CD, post: true }, async (shop) => {
      const run = startShopRelease(shop, {
        ...UNTIL_PROMOTION,
        weights: '20, 50',
        interval: '30s',
        'on-cancel': 'keep',
      });
      await run.waitForLogLine(/Canary weight is 20%/);
      const cancelled = await run.cancel();

      expectStatus(cancelled, 'paused', 'cancelled', 0);
      expect(cancelled.post?.code).toBe(0);
      expect([readRouteWeights(shop), readLockHolder(shop), readSavedState(shop)?.phase]).toEqual([
        [80, 20],
        '',
        'left',
      ]);
      expectStatus(await runCommandJob(shop, 'resume', { until: '50' }), 'rejected', 'command-refused', 1);
    }),
  );

  test(
    '`resume` names the fields that the commit changed beside the image, without their values',
    inShop(UNDER_ARGO_CD, async (shop) => {
      await shop.release(UNTIL_PROMOTION);
      const stable = structuredClone(shop.object('Deployment', 'checkout'));
      const { containers } = (stable.spec as { template: { spec: { containers: object[] } } }).template.spec;
      containers[0] = { ...containers[0], image: GOOD_IMAGE, env: [{ name: 'TOKEN', value: 'a-new-token' }] };
      shop.cluster.apply([stable]);
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.result.warnings.filter((text) => text.includes('env of container'))).toHaveLength(1);
      expect(resume.everything).not.toContain('a-new-token');
    }),
  );

  test(
    'a stable that was rejected gets no traffic from any number of newer releases',
    inShop(UNDER_ARGO_CD, async (shop) => {
      await shop.release(UNTIL_PROMOTION, buildNumberedRun(42));
      shop.cluster.movedImages.set(GOOD_IMAGE, 'another build');
      await deployToStable(shop, GOOD_IMAGE);
      expectStatus(await shop.release(buildCommandInputs('resume'), buildNumberedRun(42)), 'halted', 'image-moved', 1);

      for (const number of [43, 44]) {
        const newer = await shop.release({ ...UNTIL_PROMOTION, image: NEXT_IMAGE }, buildNumberedRun(number));
        expectStatus(newer, 'halted', 'stable-not-updated', 1);
        expect(readRouteWeights(shop)).toEqual([0, 100]);
      }
    }),
  );
});

test.for([
  ['20', 20],
  ['promotion', 100],
] as const)('a retried job without a run order stays at `until: %s`', ([until, weight]) =>
  inShop({ rps: 20 }, async (shop) => {
    const inputs = { until, weights: '20, 50' };
    await shop.release(inputs, WITHOUT_RUN_ORDER);

    expectStatus(await shop.release(inputs, WITHOUT_RUN_ORDER), 'paused', 'paused', 0);
    expect([readRouteWeights(shop)[1], readShopStableImage(shop)]).toEqual([weight, STABLE_IMAGE]);
  })(),
);
