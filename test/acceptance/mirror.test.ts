import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { AT_WEIGHT_0 } from './log-lines.ts';
import { BAD, expectClean, GOOD, inShop, type Shop, STABLE, specOf } from './shop.ts';
import { begin, expectStatus, give, imageOfStable } from './steering.ts';

const MIRROR = {
  mirror: '50%',
  allow: 'repeated-requests',
  weights: '50',
  interval: '10s',
  metrics: ERRORS_METRIC,
} as const;

const inMirrored = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 200 }, async (shop) => {
    const found = shop.object('HTTPRoute', 'checkout');
    // A gateway that copies requests, as Istio's does.
    const annotations = { 'sandbox/controller': 'istio.io/gateway-controller' };
    shop.cluster.apply([
      {
        ...found,
        spec: { ...(found.spec as object), hostnames: ['shop.example'] },
        metadata: { ...found.metadata, annotations },
      },
    ]);
    await shop.until('the gateway', () =>
      JSON.stringify(shop.object('HTTPRoute', 'checkout')).includes('istio.io/gateway-controller","'),
    );
    const route = specOf(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectClean(shop);
  });

describe.concurrent('copies of requests', () => {
  test(
    'show a bad version before any user has met it',
    inMirrored(async (shop) => {
      const release = await shop.release({ ...MIRROR, image: BAD });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(Object.keys(shop.traffic.report().versions)).toEqual(['1.4.1']);
      expect(shop.traffic.report().versions['1.4.1']?.failures).toBe(0);
      expect(release.result.harm).toMatchObject({ canaryRequests: 0, canaryFailures: 0 });
      expect(release.report).toMatch(/The canary never had traffic/);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
  );

  test(
    'let a good version go on to its users, and are no harm to them',
    inMirrored(async (shop) => {
      const release = await shop.release({ ...MIRROR, image: GOOD });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
        [0, 'passed'],
        [50, 'passed'],
      ]);
      expect(release.report).toMatch(/copies of 50/);
      expect(imageOfStable(shop)).toBe(GOOD);
    }),
  );

  test(
    'end when the release is aborted',
    inMirrored(async (shop) => {
      const run = begin(shop, { ...MIRROR, interval: '60s' });
      await run.said(AT_WEIGHT_0);
      await give(shop, 'abort');

      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
  );

  test(
    'are not made unless somebody says that requests may come twice',
    inMirrored(async (shop) => {
      const release = await shop.release({ ...MIRROR, allow: '' });

      expectStatus(release, 'rejected', 'route-unsupported', 1);
      expectFinding(release, 'mirror-repeated-requests', 'error');
      expect(release.stdout).toContain('allow: repeated-requests');
    }),
  );
});
