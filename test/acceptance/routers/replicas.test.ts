import { describe, expect, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { asActor, readShopStableImage } from '../harness/rollout-control.ts';
import type { Shop, ShopOptions } from '../harness/shop.ts';
import { BAD_IMAGE, expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

const REPLICAS_INPUTS = { route: 'replicas', weights: '25, 50' };

/** Returns the options for a shop whose pods take this long to exit. */
const buildSlowStoppingShop = (delay: string): ShopOptions => ({
  objects: buildShopObjects({ route: null, templateAnnotations: { 'sandbox/stop-delay': delay } }).slice(0, 2),
});

const abortAtFirstStep = async (shop: Shop) => {
  await shop.ready('shop', 'checkout');
  await shop.release({ ...REPLICAS_INPUTS, until: '25' });
  return shop.release(
    { command: 'abort', image: '', weights: '', interval: '', drain: '', route: '' },
    { ...asActor('mona'), timeoutMs: 600_000 },
  );
};

describe.concurrent('a rollback with `route: replicas`', () => {
  test(
    "reports traffic as returned only when the canary's pods are gone",
    inShop(buildSlowStoppingShop('30s'), async (shop) => {
      const release = await abortAtFirstStep(shop);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'aborted' });
      expect(release.summary).toMatch(/returned at .* \(3[01](\.\d)?s after the abort\), applied by the data plane/);
      expect(shop.cluster.list('v1', 'Pod', 'shop')).toHaveLength(3);
    }),
  );

  test(
    'reports the rollback as unconfirmed if canary pods are still terminating, and still cleans up',
    inShop(buildSlowStoppingShop('60m'), async (shop) => {
      const release = await abortAtFirstStep(shop);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'aborted' });
      expect(release.stdout).not.toContain('Canary drained');
      expect(release.summary).toContain('1 canary pod is still terminating after 5m');
      expect(release.summary).toContain('not confirmed yet');
      expect(release.summary).not.toContain('All traffic is on');
      expect(shop.cluster.list('apps/v1', 'Deployment', 'shop')).toHaveLength(1);
    }),
  );
});

describe.concurrent('a release with `route: replicas`', () => {
  /**
   * The Deployment and the Service share one label, as after `kubectl expose`. Only owner references distinguish
   * stable's pods from the canary's.
   */
  const EXPOSED_SHOP: ShopOptions = { objects: buildShopObjects({ route: null }) };

  const startServiceTraffic = async (shop: Shop): Promise<void> => {
    await shop.ready('shop', 'checkout');
    await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 200, target: 'service/checkout' });
    await shop.until('metrics of stable', () => shop.traffic.records.length > 240);
  };

  test.for([
    ['the metrics provider', {}],
    ['direct scraping', { prometheus: '', scrape: ':9102/metrics' }],
  ] as const)("tells stable's pods from the canary's despite identical labels, with metrics from %s", ([, source]) =>
    inShop(EXPOSED_SHOP, async (shop) => {
      await startServiceTraffic(shop);
      const release = await shop.release({ ...REPLICAS_INPUTS, ...source, image: BAD_IMAGE, metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'failed-metric': 'errors' });
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    })(),
  );

  test(
    '`route: replicas` does not warn that the return of traffic was not analysed',
    inShop(EXPOSED_SHOP, async (shop) => {
      await startServiceTraffic(shop);
      const metrics = '- name: requests\n  query: sum(http_requests_total{pod=~"{{pods}}"})\n  min: 1';
      const release = await shop.release({ ...REPLICAS_INPUTS, weights: '25', metrics });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(release.everything).not.toContain('was not analysed');
    }),
  );

  test(
    'a later job resumes a `route: replicas` release with identical labels from the saved state',
    inShop(EXPOSED_SHOP, async (shop) => {
      await startServiceTraffic(shop);
      const paused = await shop.release({ ...REPLICAS_INPUTS, until: '25', metrics: ERRORS_METRIC });
      expect(paused.outputs, paused.stdout).toMatchObject({ status: 'paused' });
      const release = await shop.release({ ...REPLICAS_INPUTS, command: 'resume', metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
