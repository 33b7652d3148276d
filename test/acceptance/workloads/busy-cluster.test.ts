// Releases on a cluster that evicts pods, scales stable and gets images late.

import { describe, expect, test } from 'vitest';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildManifest } from '../../sandbox/manifests.ts';
import { servePodApp } from '../../sandbox/pod-app.ts';
import { evictAppPods, LONG_TIMEOUT, listLiveAppPods, waitMs } from '../harness/lifecycle.ts';
import { CLUSTER_BLAMED, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readRouteWeights, startShopRelease } from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

const WITHOUT_USERS = { prometheus: { scrapeIntervalMs: 3_000 } } as const;
const WITH_USERS = { ...WITHOUT_USERS, rps: 20 } as const;
const INPUTS = { weights: '25', interval: '30s', metrics: '- preset: auto' } as const;

const isClusterBlamed = ({ summary }: ReleaseRun) => CLUSTER_BLAMED.test(summary);
const start = (shop: Shop, inputs: StepInputs = {}) => startShopRelease(shop, { ...INPUTS, ...inputs }, LONG_TIMEOUT);
const listCanaryPods = ({ cluster }: Shop) =>
  cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => metadata.name.includes('canary'));

/** Deletes the canary's pods without a `DisruptionTarget` condition, as a drain does before Kubernetes 1.26. */
const deleteCanaryPods = (shop: Shop) => {
  shop.cluster.pace.startDelayMs = 5_000;
  for (const { metadata } of listCanaryPods(shop)) shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
};

describe('a canary whose only pod is evicted', () => {
  test(
    'has weight 0 until its new pod is ready, repeats the step and is promoted',
    inShop(WITH_USERS, async (shop) => {
      const running = start(shop);
      await running.waitForLogLine(HOLDING_WEIGHT);
      await waitMs(20_000);
      const evictedAt = Date.now();
      evictAppPods(shop, 'checkout-canary', 40_000);
      await waitMs(1_000);
      expect(readRouteWeights(shop)).toEqual([100, 0]);
      shop.cluster.pace.startDelayMs = 100;
      const release = await running.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(Date.parse(release.result.steps[0]?.endedAt ?? '') - evictedAt).toBeGreaterThan(70_000);
      expect(release.result.warnings).toEqual([expect.stringContaining('EvictionByEvictionAPI')]);
      expect(shop.traffic.report().lost).toBeLessThan(5);
      await expectCleanedUp(shop);
    }),
  );

  test.for<[string, StepInputs, RegExp]>([
    ['with `route: replicas`', { route: 'replicas' }, HOLDING_WEIGHT],
    ['in the `match` step', { match: 'header x-plan=beta', 'match-for': '10s', metrics: '' }, HOLDING_WEIGHT],
    ['under `load`, before it has users', { load: '/api/orders', metrics: '' }, /under load/],
    ['at full load', {}, /at full load/],
  ])('is promoted %s', ([, inputs, moment]) =>
    inShop(WITH_USERS, async (shop) => {
      if ('load' in inputs) servePodApp(shop);
      const running = start(shop, inputs);
      await running.waitForLogLine(moment);
      await waitMs(1_000);
      deleteCanaryPods(shop);
      const release = await running.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings).toContainEqual(expect.stringContaining('deleted'));
    })(),
  );

  test(
    'is still rolled back for its own errors',
    inShop(WITH_USERS, async (shop) => {
      const running = start(shop, { image: BAD_IMAGE });
      await running.waitForLogLine(/Holding this trickle/);
      evictAppPods(shop, 'checkout-canary', 5_000);
      const release = await running.ended;

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(isClusterBlamed(release)).toBe(false);
    }),
  );

  test(
    'is rolled back with the cluster as the cause if no new pod starts within `ready-timeout`',
    inShop(WITHOUT_USERS, async (shop) => {
      const running = start(shop, { metrics: '', 'ready-timeout': '2m' });
      await running.waitForLogLine(HOLDING_WEIGHT);
      evictAppPods(shop, 'checkout-canary', 3_600_000);
      const release = await running.ended;

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(isClusterBlamed(release)).toBe(true);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'is rolled back at the fourth eviction',
    inShop(WITHOUT_USERS, async (shop) => {
      let evictions = 0;
      const onLine = (line: string) => {
        if (!HOLDING_WEIGHT.test(line)) return;
        evictions += 1;
        evictAppPods(shop, 'checkout-canary', 2_000);
      };
      const release = await shop.release({ interval: '30s' }, { ...LONG_TIMEOUT, onLine });

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(evictions).toBe(4);
    }),
  );

  test(
    'is promoted by the next run if the runner is lost during the wait',
    inShop(WITHOUT_USERS, async (shop) => {
      const running = start(shop, { metrics: '' });
      await running.waitForLogLine(HOLDING_WEIGHT);
      evictAppPods(shop, 'checkout-canary', 20_000);
      await waitMs(3_000);
      await running.die();
      await waitMs(120_000);

      expectStatus(await start(shop, { metrics: '' }).ended, 'promoted', 'completed', 0);
    }),
  );
});

describe('an image that the registry lacks', () => {
  test.for([
    [60, '5m'],
    [120, '10m'],
  ] as const)('is released if it arrives after %is, with `ready-timeout: %s`', ([seconds, timeout]) =>
    inShop(WITHOUT_USERS, async (shop) => {
      shop.cluster.goneImages.add(GOOD_IMAGE);
      const ended = shop.release({ 'ready-timeout': timeout }, LONG_TIMEOUT);
      await waitMs(seconds * 1_000);
      shop.cluster.goneImages.clear();

      expectStatus(await ended, 'promoted', 'completed', 0);
    })(),
  );

  test(
    "fails as the version's fault after a minute and a half",
    inShop(WITHOUT_USERS, async (shop) => {
      shop.cluster.goneImages.add(GOOD_IMAGE);
      const startedAt = Date.now();
      const release = await shop.release({}, LONG_TIMEOUT);

      expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
      expect(Date.now() - startedAt).toBeLessThan(100_000);
      expect(isClusterBlamed(release)).toBe(false);
    }),
  );
});

test(
  'a canary pod that is stuck in ContainerCreating is reported with its last warning Event',
  inShop(WITHOUT_USERS, async (shop) => {
    shop.cluster.pace.startDelayMs = 3_600_000;
    const ended = shop.release({ 'ready-timeout': '1m' }, LONG_TIMEOUT);
    await shop.until('the canary pods', () => listCanaryPods(shop).length === 2);
    const { name, uid } = listCanaryPods(shop)[1]?.metadata ?? {};
    const warning = { type: 'Warning', reason: 'FailedCreatePodSandBox', message: 'no free IP address' };
    shop.cluster.apply([
      buildManifest('v1', 'Event', 'stuck', { ...warning, involvedObject: { kind: 'Pod', name, uid } }),
    ]);
    const release = await ended;

    expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
    expect(release.result.reason).toContain('FailedCreatePodSandBox: no free IP address');
    expect(isClusterBlamed(release)).toBe(true);
  }),
);

describe('a stable that is never at rest', () => {
  test.for([
    [GOOD_IMAGE, 'promoted'],
    [STABLE_IMAGE, 'unchanged'],
  ] as const)('with 7 of 8 pods ready, the release of %s ends as %s', ([image, status]) =>
    inShop({ app: { replicas: 8 }, ...WITHOUT_USERS }, async (shop) => {
      shop.cluster.pace.startDelayMs = 3_600_000;
      shop.cluster.delete('v1', 'Pod', 'shop', listLiveAppPods(shop, 'checkout')[0]?.metadata.name ?? '');
      await waitMs(1_000);
      shop.cluster.pace.startDelayMs = 100;

      expect((await shop.release({ image })).outputs['status']).toBe(status);
    })(),
  );

  test(
    'is waited for if it has doubled, and its new pods need three minutes',
    inShop(WITHOUT_USERS, async (shop) => {
      shop.cluster.pace.startDelayMs = 180_000;
      patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { replicas: 6 } });
      await waitMs(1_000);
      shop.cluster.pace.startDelayMs = 100;
      const release = await shop.release({}, LONG_TIMEOUT);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.shown.join('\n')).toMatch(/has 3 of 6 pods ready.*Waiting up to 300s/);
    }),
  );
});
