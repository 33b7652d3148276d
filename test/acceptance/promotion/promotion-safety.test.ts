import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  buildCommandInputs,
  buildNumberedRun,
  evictAppPods,
  LIFECYCLE_SHOP_OPTIONS,
  LONG_TIMEOUT,
  listLiveAppPods,
  runUntilHalted,
  TWO_STEP_INPUTS,
  waitForAllTrafficOnCanary,
  waitMs,
} from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  deployToStable,
  expectStatus,
  injectCanaryErrors,
  listRecentVersions,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

/** This is one second of traffic, because the watch reports lost pods immediately. */
const MAX_LOST_REQUESTS = 50;

const patchStable = (shop: Shop, patch: object): void =>
  patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), patch);

describe('a version that loses all its pods past the point of no return', () => {
  test.each(['traefik.io/gateway-controller', 'gateway.envoyproxy.io/gatewayclass-controller'])(
    'moves traffic off a canary that loses its pods while stable is being updated (%s)',
    (controller) =>
      inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
        const metadata = { annotations: { 'sandbox/controller': controller } };
        patchClusterObject(shop.cluster, shop.object('HTTPRoute', 'checkout'), { metadata });
        const run = startShopRelease(shop, TWO_STEP_INPUTS, LONG_TIMEOUT);
        await waitForAllTrafficOnCanary(shop);
        shop.cluster.pace.startDelayMs = 90_000;
        await shop.until('the update of stable', () => readShopStableImage(shop) === GOOD_IMAGE, 60_000);
        await waitMs(5_000);
        evictAppPods(shop, 'checkout-canary', 90_000);
        const release = await run.ended;

        expectStatus(release, 'promoted', 'completed', 0);
        expect(release.result.warnings.filter((text) => text.includes('no ready pod'))).toHaveLength(1);
        expect(shop.traffic.report().lost).toBeLessThan(MAX_LOST_REQUESTS);
      })(),
  );

  test(
    'while `resume` waits for the deploy step, traffic moves to whichever version has pods',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until: 'promotion', 'ready-timeout': '15m' }, LONG_TIMEOUT);
      const resume = startShopRelease(shop, buildCommandInputs('resume'), LONG_TIMEOUT);
      await waitMs(20_000);
      evictAppPods(shop, 'checkout-canary', 30_000);
      await waitMs(60_000);
      const [weightsAfterCanaryEviction, lost] = [readRouteWeights(shop), shop.traffic.report().lost];
      evictAppPods(shop, 'checkout', 30_000);
      await waitMs(10_000);
      const weightsAfterStableEviction = readRouteWeights(shop);
      await waitMs(30_000);
      shop.cluster.pace.startDelayMs = 100;
      await deployToStable(shop, GOOD_IMAGE);

      expectStatus(await resume.ended, 'promoted', 'completed', 0);
      expect([weightsAfterCanaryEviction, weightsAfterStableEviction]).toEqual([
        [100, 0],
        [0, 100],
      ]);
      expect(lost).toBeLessThan(MAX_LOST_REQUESTS);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a sweep moves traffic off a canary without pods, and leaves the rollout to its deploy step',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until: 'promotion' }, LONG_TIMEOUT);
      evictAppPods(shop, 'checkout-canary', 3_600_000);
      await waitMs(10_000);
      await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT);
      await waitMs(2_000);

      expect([listRecentVersions(shop), readSavedState(shop)?.phase]).toEqual([['1.4.1'], 'left']);
      shop.cluster.pace.startDelayMs = 100;
      await deployToStable(shop, GOOD_IMAGE);
      expectStatus(await shop.release(buildCommandInputs('resume'), LONG_TIMEOUT), 'promoted', 'completed', 0);
    }),
  );

  test(
    'a sweep moves traffic off a halted canary without pods, and the rollout stays halted',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await runUntilHalted(shop);
      evictAppPods(shop, 'checkout-canary', 3_600_000);
      await waitMs(10_000);
      const sweep = await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT);
      await waitMs(2_000);

      expectStatus(sweep, 'accepted', 'sweep-failed', 1);
      expect([listRecentVersions(shop), readSavedState(shop)?.phase]).toEqual([['1.4.1'], 'halted']);
      expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'aborted', 'aborted-by-user', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );
});

describe.each([
  [2, 'promoted', () => {}],
  [3, 'rolled-back', injectCanaryErrors],
])('load that triples with minReplicas %i, in a %s release', (minReplicas, status, changeCanary) => {
  const HPA = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'checkout', namespace: 'shop' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
      minReplicas,
      maxReplicas: 20,
    },
  };
  const BLUE_GREEN = {
    strategy: 'blue-green',
    weights: '5',
    interval: '10s',
    'keep-stable': '1m',
    metrics: ERRORS_METRIC,
  };
  const findHpa = (shop: Shop, name: string) =>
    shop.cluster.get('autoscaling/v2', 'HorizontalPodAutoscaler', 'shop', name);
  const countReadyStablePods = (shop: Shop) =>
    (shop.object('Deployment', 'checkout').status as { readyReplicas?: number }).readyReplicas;

  const scaleCanaryHpa = (shop: Shop, pods: number): void => {
    const copy = findHpa(shop, 'checkout-canary');
    if (copy === null) throw new Error('the canary has no autoscaler');
    patchClusterObject(shop.cluster, copy, { metadata: { annotations: { 'sandbox/desired': `${pods}` } } });
  };

  test(
    'scales stable up for the higher load before traffic returns to it',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      shop.cluster.apply([HPA]);
      const run = startShopRelease(shop, BLUE_GREEN, LONG_TIMEOUT);
      await waitForAllTrafficOnCanary(shop);
      scaleCanaryHpa(shop, 6);
      await waitMs(15_000);
      scaleCanaryHpa(shop, 10);
      await waitMs(15_000);
      changeCanary(shop);
      await shop.until('traffic to return to stable', () => readRouteWeights(shop)[1] !== 100, 900_000);
      const pods = countReadyStablePods(shop);

      expect([(await run.ended).outputs['status'], pods]).toEqual([status, 10]);
      expect(findHpa(shop, 'checkout')?.spec).toEqual(HPA.spec);
      expect(findHpa(shop, 'checkout')?.metadata.annotations ?? {}).toEqual({});
    }),
  );
});

describe('a tag that is pushed again', () => {
  test(
    'rolls back if the tag is pushed again between two jobs',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, weights: '20', until: '20' }, LONG_TIMEOUT);
      shop.cluster.movedImages.set(GOOD_IMAGE, 'another build');

      expectStatus(await shop.release(buildCommandInputs('resume'), LONG_TIMEOUT), 'rolled-back', 'image-moved', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );

  test(
    'halts before stable serves a re-pushed tag, even if every canary pod has the new build by then',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until: 'promotion' }, LONG_TIMEOUT);
      shop.cluster.movedImages.set(GOOD_IMAGE, 'another build');
      evictAppPods(shop, 'checkout-canary', 100);
      await deployToStable(shop, GOOD_IMAGE);

      expectStatus(await shop.release(buildCommandInputs('resume'), LONG_TIMEOUT), 'halted', 'image-moved', 1);
    }),
  );
});

describe('a stable that can no longer be updated', () => {
  const CHANGES: Record<string, (shop: Shop) => void> = {
    paused: (shop) => patchStable(shop, { spec: { paused: true } }),
    replaced: (shop) => shop.cluster.apply(buildShopObjects().slice(0, 1)),
  };

  test.each(
    sampleCombinations(Object.keys(CHANGES), ['100', 'last-step'], (name, promoteAt) => [name, promoteAt] as const),
  )('rolls back if stable is %s during a step, with `promote-at: %s`', (changeName, promoteAt) =>
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const run = startShopRelease(shop, { ...TWO_STEP_INPUTS, 'promote-at': promoteAt }, LONG_TIMEOUT);
      await run.waitForLogLine(HOLDING_WEIGHT);
      CHANGES[changeName]?.(shop);

      expectStatus(await run.ended, 'rolled-back', 'stable-changed', 1);
      expect([readShopStableImage(shop), shop.traffic.report().lost]).toEqual([STABLE_IMAGE, 0]);
      await expectCleanedUp(shop);
    })(),
  );

  test(
    "rolls back if the API server rejects the dry run of stable's update",
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const run = startShopRelease(shop, TWO_STEP_INPUTS, LONG_TIMEOUT);
      await run.waitForLogLine(HOLDING_WEIGHT);
      shop.cluster.faults.push({
        matches: ({ name, verb, body }) =>
          verb === 'patch' && name === 'checkout' && JSON.stringify(body).includes(GOOD_IMAGE),
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'admission webhook denied the request' },
      });

      expectStatus(await run.ended, 'rolled-back', 'stable-changed', 1);
      await expectCleanedUp(shop);
    }),
  );
});

describe('a `kubectl rollout restart` of stable', () => {
  const restartStable = (shop: Shop): void =>
    patchStable(shop, {
      spec: { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': `${Date.now()}` } } } },
    });

  test(
    'does not treat a restart of stable during a step as a new version',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const run = startShopRelease(shop, TWO_STEP_INPUTS, LONG_TIMEOUT);
      await run.waitForLogLine(HOLDING_WEIGHT);
      restartStable(shop);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
    }),
  );

  test(
    'does not treat a restart of stable during a pod template update as a new version',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(TWO_STEP_INPUTS, LONG_TIMEOUT);
      const run = startShopRelease(shop, { ...TWO_STEP_INPUTS, command: 'rollback', image: '' }, LONG_TIMEOUT);
      await shop.until('the update of stable', () => readShopStableImage(shop) === STABLE_IMAGE, 600_000);
      restartStable(shop);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
      expect(listLiveAppPods(shop, 'checkout')).toHaveLength(3);
    }),
  );
});

test(
  'halts without blaming the canary if the token expires during a step, and a re-run finishes',
  inShop({ ...LIFECYCLE_SHOP_OPTIONS, rps: 10, post: true }, async (shop) => {
    const token = shop.cluster.token('deployer', [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }]);
    const run = startShopRelease(
      shop,
      { ...TWO_STEP_INPUTS, interval: '30s', kubeconfig: shop.cluster.kubeconfig(token) },
      buildNumberedRun(42),
    );
    await run.waitForLogLine(HOLDING_WEIGHT);
    shop.cluster.revokeToken(token);
    const release = await run.ended;

    expectStatus(release, 'halted', 'cluster-unreachable', 1);
    expect(release.outputs['final-weight']).toBe('20');
    expectStatus(await shop.release(TWO_STEP_INPUTS, buildNumberedRun(42, { attempt: 2 })), 'promoted', 'completed', 0);
    await expectCleanedUp(shop);
  }),
);
