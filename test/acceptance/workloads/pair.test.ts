import { describe, expect, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import type { Shop, ShopOptions, StepInputs } from '../harness/shop.ts';
import {
  BAD_IMAGE,
  cloneSpec,
  expectCleanedUp,
  filterApiCalls,
  GOOD_IMAGE,
  inShop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

interface ObjectShape {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly replicas: number; readonly template: { readonly spec: object } };
}

const buildTrackLabels = (value: string) => ({ app: 'checkout', track: value });
const buildTrackDeployment = (deployment: ObjectShape, name: string, value: string, replicas: number): object => ({
  ...deployment,
  metadata: { ...deployment.metadata, name, labels: buildTrackLabels(value) },
  spec: {
    ...deployment.spec,
    replicas,
    selector: { matchLabels: buildTrackLabels(value) },
    template: { ...deployment.spec.template, metadata: { labels: buildTrackLabels(value) } },
  },
});

/** Builds two Deployments that the user maintains side by side: `checkout`, and `checkout-b` with `pods` replicas. */
const buildDeploymentPair = (
  selector: Readonly<Record<string, string>>,
  pods: number,
  route: string | null,
): ShopOptions => {
  const [deployment, service, ...rest] = buildShopObjects({ route }) as [ObjectShape, ObjectShape, ...object[]];
  return {
    objects: [
      buildTrackDeployment(deployment, 'checkout', 'primary', 3),
      buildTrackDeployment(deployment, 'checkout-b', 'canary', pods),
      { ...service, spec: { ...service.spec, selector } },
      ...rest,
    ],
  };
};
const PAIR_BEHIND_SERVICE = buildDeploymentPair({ app: 'checkout' }, 1, null);
const PAIR_WITH_ROUTE = buildDeploymentPair(buildTrackLabels('primary'), 1, 'checkout');

const PAIR_INPUTS = { 'canary-deployment': 'checkout-b' } as const;
const REPLICAS_INPUTS: StepInputs = { ...PAIR_INPUTS, route: 'replicas', weights: '25, 50', metrics: ERRORS_METRIC };
const ROUTE_INPUTS: StepInputs = { ...PAIR_INPUTS, metrics: ERRORS_METRIC };

const startPairTraffic = async (shop: Shop, endpoints: number, target: string): Promise<unknown> => {
  await shop.ready('shop', 'checkout');
  await shop.ready('shop', 'checkout-b');
  await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === endpoints);
  if (target.startsWith('httproute')) await shop.until('the gateway', () => shop.cluster.dataPlane.rules.size > 0);
  shop.traffic.start({ rps: 200, target });
  await shop.until('metrics of stable', () => shop.traffic.records.length > 240);
  return cloneSpec(shop.object('Deployment', 'checkout-b'));
};
const startServiceTraffic = (shop: Shop): Promise<unknown> => startPairTraffic(shop, 4, 'service/checkout');
const startRouteTraffic = (shop: Shop): Promise<unknown> => startPairTraffic(shop, 3, 'httproute/checkout');

/**
 * Asserts that `checkout-b` is unchanged apart from `image`, that no Deployment was created or deleted, and that no
 * request was lost.
 */
const expectPairRestored = async (shop: Shop, before: unknown, image = STABLE_IMAGE): Promise<void> => {
  const spec = JSON.parse(JSON.stringify(before).replaceAll(STABLE_IMAGE, image)) as unknown;
  expect(cloneSpec(shop.object('Deployment', 'checkout-b'))).toEqual(spec);
  expect(filterApiCalls(shop.cluster.calls, 'delete', 'deployments')).toEqual([]);
  expect(filterApiCalls(shop.cluster.calls, 'create', 'deployments')).toEqual([]);
  await shop.ready('shop', 'checkout-b');
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

describe.concurrent.each([
  {
    where: 'behind one Service',
    objects: PAIR_BEHIND_SERVICE,
    open: startServiceTraffic,
    inputs: REPLICAS_INPUTS,
    weights: [25, 50],
  },
  { where: 'with a route', objects: PAIR_WITH_ROUTE, open: startRouteTraffic, inputs: ROUTE_INPUTS, weights: [50] },
])('`canary-deployment` $where', ({ objects, open, inputs, weights }) => {
  test(
    "promotes, and leaves the user's canary Deployment on the new version",
    inShop(objects, async (shop) => {
      const before = await open(shop);
      const listRoutes = () => shop.cluster.list('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop').map(cloneSpec);
      const routes = listRoutes();
      const release = await shop.release(inputs);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual(weights);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(listRoutes()).toEqual(routes);
      await expectPairRestored(shop, before, GOOD_IMAGE);
    }),
  );

  test(
    "rolls back a bad version, and restores the user's canary Deployment",
    inShop(objects, async (shop) => {
      const before = await open(shop);
      const release = await shop.release({ ...inputs, image: BAD_IMAGE });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectPairRestored(shop, before);
    }),
  );

  test(
    "a sweep restores the user's canary Deployment after the runner dies",
    inShop(objects, async (shop) => {
      const before = await open(shop);
      const run = startShopRelease(shop, { ...inputs, interval: '60s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await run.die();
      await runCommandJob(shop, 'sweep', { deployment: '' });

      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectPairRestored(shop, before);
    }),
    180_000,
  );
});

describe.concurrent('`canary-deployment` with a router', () => {
  test(
    "rolls back if another writer changes the canary Deployment's image, and keeps that image",
    inShop(PAIR_WITH_ROUTE, async (shop) => {
      await startRouteTraffic(shop);
      const run = startShopRelease(shop, { ...ROUTE_INPUTS, interval: '60s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      const otherImage = 'registry.example/checkout:1.4.3';
      const patch = { spec: { template: { spec: { containers: [{ name: 'checkout', image: otherImage }] } } } };
      await fetch(new URL('/apis/apps/v1/namespaces/shop/deployments/checkout-b', shop.cluster.url), {
        method: 'PATCH',
        headers: {
          authorization: `Bearer ${shop.cluster.adminToken}`,
          'content-type': 'application/merge-patch+json',
        },
        body: JSON.stringify(patch),
      });
      const release = await run.ended;

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(release.result.reason).toContain('The image of Deployment checkout-b was changed');
      expect(JSON.stringify(shop.object('Deployment', 'checkout-b').spec)).toContain(otherImage);
      await expectCleanedUp(shop);
    }),
  );
});
