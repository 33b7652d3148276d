import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, filterApiCalls, inShop, listWeightOperations } from '../harness/shop.ts';

/** A second HTTPRoute to stable's pods. */
const ADMIN_ROUTE = {
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'HTTPRoute',
  metadata: { name: 'admin', namespace: 'shop' },
  spec: {
    parentRefs: [{ name: 'web' }],
    hostnames: ['admin.example'],
    rules: [{ backendRefs: [{ name: 'checkout', port: 80 }] }],
  },
};

describe.concurrent('several routes to one Service', () => {
  const inShopWithTwoRoutes = (body: (shop: Shop) => Promise<void>) =>
    inShop({}, async (shop) => {
      shop.cluster.apply([ADMIN_ROUTE]);
      shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
      await shop.measured();
      await body(shop);
    });

  test(
    'writes every weight to both routes, in order, if both are named',
    inShopWithTwoRoutes(async (shop) => {
      const release = await shop.release({ route: 'httproute/checkout\nhttproute/admin', metrics: ERRORS_METRIC });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.outputs['reason']).toBe('The new version serves all traffic');
      expect(listPatchedWeights(shop, 'admin')).toEqual(listPatchedWeights(shop, 'checkout'));
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back and cleans up if one of two routes is deleted during a step',
    inShopWithTwoRoutes(async (shop) => {
      const run = startShopRelease(shop, { route: 'httproute/checkout\nhttproute/admin', interval: '30s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await fetch(new URL('/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/admin', shop.cluster.url), {
        method: 'DELETE',
        headers: { authorization: `Bearer ${shop.cluster.adminToken}` },
      });
      const release = await run.ended;

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'route-changed' });
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});

const listPatchedWeights = (shop: Shop, route: string): unknown[] =>
  filterApiCalls(shop.cluster.writes(), 'patch', 'httproutes')
    .filter(({ name }) => name === route)
    .flatMap((call) => listWeightOperations(call).map(({ value }) => value));
