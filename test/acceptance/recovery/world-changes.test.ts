import { describe, expect, test } from 'vitest';
import {
  ARGO_CD_REVERTED,
  DEPLOYMENT_DELETED,
  HOLDING_WEIGHT,
  NO_STABLE_PODS,
  ROUTE_MISSING,
} from '../harness/log-lines.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { cloneSpec, expectCleanedUp, inShop, onFirstMatchingLine, STABLE_IMAGE } from '../harness/shop.ts';

const API_VERSION_BY_KIND = {
  Deployment: 'apps/v1',
  Service: 'v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
} as const;

const deleteShopObject = (shop: Shop, kind: keyof typeof API_VERSION_BY_KIND, name: string): void =>
  shop.cluster.delete(API_VERSION_BY_KIND[kind], kind, 'shop', name);

const readRouteBackends = (shop: Shop): readonly unknown[] =>
  (cloneSpec(shop.object('HTTPRoute', 'checkout')) as { rules: { backendRefs: unknown[] }[] }).rules[0]?.backendRefs ??
  [];

/** Reverts the route to its state in Git, as Argo CD does when it finds drift. */
const revertRouteAsArgoCd = async (shop: Shop): Promise<number> => {
  const path = '/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/checkout?fieldManager=argocd-controller';
  const response = await fetch(new URL(path, shop.cluster.url), {
    method: 'PATCH',
    headers: {
      authorization: `Bearer ${shop.cluster.adminToken}`,
      'content-type': 'application/merge-patch+json',
    },
    body: JSON.stringify({ spec: { rules: [{ backendRefs: [{ name: 'checkout', port: 80 }] }] } }),
  });
  return response.status;
};

/**
 * Three reads are allowed: the poll in progress, the poll that sees the change, and the read that the reaction makes.
 */
const MAX_POLLS_TO_DETECT = 3;

interface DetectionResult {
  readonly release: ReleaseRun;
  /** The number of route reads between the change and the log line that reports it. */
  readonly routeReads: number;
}

const countRoutePolls = (shop: Shop): number =>
  shop.cluster.calls.filter(({ verb, resource }) => verb === 'get' && resource === 'httproutes').length;

/** Runs a release, applies an external change during a step, and counts the polls until the change is logged. */
const runWithChangeDuringStep = async (
  shop: Shop,
  change: () => void,
  detectionLine: RegExp,
): Promise<DetectionResult> => {
  const reads = { before: 0, after: Number.POSITIVE_INFINITY };
  const onHolding = onFirstMatchingLine(HOLDING_WEIGHT, () => {
    reads.before = countRoutePolls(shop);
    change();
  });
  const onDetected = onFirstMatchingLine(detectionLine, () => {
    reads.after = countRoutePolls(shop);
  });
  const onLine = (line: string): void => {
    onHolding(line);
    onDetected(line);
  };
  const release = await shop.release({ interval: '60s' }, { onLine });
  return { release, routeReads: reads.after - reads.before };
};

const expectRolledBack = (release: ReleaseRun, code: string, reason: string): void => {
  expect(release.outputs, release.stdout).toMatchObject({
    status: 'rolled-back',
    'reason-code': code,
    'final-weight': '0',
  });
  expect(release.outputs['reason']).toContain(reason);
};

const expectStableRestored = (shop: Shop): void => {
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image: STABLE_IMAGE }] } },
  });
  expect(readRouteBackends(shop)).toHaveLength(1);
};

describe.concurrent('a GitOps tool that reverts the route', () => {
  test(
    "detects Argo CD's revert of the route at the next poll of a step, and does not undo it",
    inShop({ rps: 50 }, async (shop) => {
      const { release, routeReads } = await runWithChangeDuringStep(
        shop,
        () => void revertRouteAsArgoCd(shop),
        ARGO_CD_REVERTED,
      );

      expectRolledBack(release, 'route-changed', 'The route was changed by Argo CD');
      expect(routeReads).toBeLessThanOrEqual(MAX_POLLS_TO_DETECT);
      expect(shop.traffic.report().lostBy).toEqual({});
      expectStableRestored(shop);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('an object that is deleted during a step', () => {
  test(
    'rolls back at the next poll if the canary Deployment is deleted',
    inShop({ rps: 50 }, async (shop) => {
      const { release, routeReads } = await runWithChangeDuringStep(
        shop,
        () => deleteShopObject(shop, 'Deployment', 'checkout-canary'),
        DEPLOYMENT_DELETED,
      );

      expectRolledBack(release, 'canary-not-ready', 'Deployment checkout-canary was deleted');
      expect(routeReads).toBeLessThanOrEqual(MAX_POLLS_TO_DETECT);
      expectStableRestored(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back at the next poll if the canary Service is deleted',
    inShop({ rps: 50 }, async (shop) => {
      const { release, routeReads } = await runWithChangeDuringStep(
        shop,
        () => deleteShopObject(shop, 'Service', 'checkout-canary'),
        /has no endpoints/,
      );

      expectRolledBack(release, 'canary-not-ready', 'Service checkout-canary has no endpoints');
      expect(routeReads).toBeLessThanOrEqual(MAX_POLLS_TO_DETECT);
      expectStableRestored(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back and cleans up at the next poll if the route is deleted',
    inShop({ rps: 50 }, async (shop) => {
      const { release, routeReads } = await runWithChangeDuringStep(
        shop,
        () => deleteShopObject(shop, 'HTTPRoute', 'checkout'),
        ROUTE_MISSING,
      );

      expectRolledBack(release, 'route-changed', 'HTTPRoute shop/checkout does not exist');
      expect(routeReads).toBeLessThanOrEqual(MAX_POLLS_TO_DETECT);
      await expectCleanedUp(shop);
    }),
  );

  test(
    "halts and keeps the weights if stable's Service is deleted",
    inShop({ rps: 50 }, async (shop) => {
      const { release, routeReads } = await runWithChangeDuringStep(
        shop,
        () => deleteShopObject(shop, 'Service', 'checkout'),
        NO_STABLE_PODS,
      );

      expect(release.outputs, release.stdout).toMatchObject({ status: 'halted', 'reason-code': 'stable-changed' });
      expect(release.outputs['reason']).toContain('Service checkout no longer selects any stable pod');
      expect(routeReads).toBeLessThanOrEqual(MAX_POLLS_TO_DETECT);
      expect(readRouteBackends(shop)).toMatchObject([{ weight: 50 }, { name: 'checkout-canary', weight: 50 }]);
    }),
  );
});
