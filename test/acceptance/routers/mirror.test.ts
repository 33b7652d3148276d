import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, readShopStableImage } from '../harness/rollout-control.ts';
import { BAD_IMAGE, cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const MIRROR_INPUTS = {
  mirror: '50%',
  allow: 'repeated-requests',
  weights: '50',
  interval: '10s',
  metrics: ERRORS_METRIC,
} as const;

const inShopWithMirroring = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 200 }, async (shop) => {
    const httpRoute = shop.object('HTTPRoute', 'checkout');
    // Istio's gateway controller supports request mirroring.
    const annotations = { 'sandbox/controller': 'istio.io/gateway-controller' };
    shop.cluster.apply([
      {
        ...httpRoute,
        spec: { ...(httpRoute.spec as object), hostnames: ['shop.example'] },
        metadata: { ...httpRoute.metadata, annotations },
      },
    ]);
    await shop.until('the gateway', () =>
      JSON.stringify(shop.object('HTTPRoute', 'checkout')).includes('istio.io/gateway-controller","'),
    );
    const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectCleanedUp(shop);
  });

describe.concurrent('traffic mirroring', () => {
  test(
    'mirroring rolls back a bad version before any user reaches it',
    inShopWithMirroring(async (shop) => {
      const release = await shop.release({ ...MIRROR_INPUTS, image: BAD_IMAGE });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(Object.keys(shop.traffic.report().versions)).toEqual(['1.4.1']);
      expect(shop.traffic.report().versions['1.4.1']?.failures).toBe(0);
      expect(release.result.harm).toMatchObject({ canaryRequests: 0, canaryFailures: 0 });
      expect(release.report).toMatch(/The canary never had traffic/);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );

  test(
    'a good version passes the mirror step, and then gets user traffic',
    inShopWithMirroring(async (shop) => {
      const release = await shop.release({ ...MIRROR_INPUTS, image: GOOD_IMAGE });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
        [0, 'passed'],
        [50, 'passed'],
      ]);
      expect(release.report).toMatch(/copies of 50/);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    }),
  );

  test(
    'rejects `mirror` without `allow: repeated-requests`',
    inShopWithMirroring(async (shop) => {
      const release = await shop.release({ ...MIRROR_INPUTS, allow: '' });

      expectStatus(release, 'rejected', 'route-unsupported', 1);
      expectFinding(release, 'mirror-repeated-requests', 'error');
      expect(release.stdout).toContain('allow: repeated-requests');
    }),
  );
});
