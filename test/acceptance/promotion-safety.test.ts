import { describe, expect, test } from 'vitest';
import { change } from '../sandbox/engines/player.ts';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { evict, halt, LONG, onCanary, only, PLAN, pass, podsOf, runOf, SHOP } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, GOOD, inShop, type Shop, STABLE } from './shop.ts';
import {
  begin,
  deploy,
  expectStatus,
  imageOfStable,
  lastVersions,
  spoilCanary,
  stateOf,
  weightsOf,
} from './steering.ts';

/** This is one second of traffic, because the watch reports lost pods immediately. */
const MAX_LOST_REQUESTS = 50;

const patchStable = (shop: Shop, patch: object): void =>
  change(shop.cluster, shop.object('Deployment', 'checkout'), patch);

describe('a version that loses all its pods past the point of no return', () => {
  test(
    'moves traffic off a canary that loses its pods while stable is being updated',
    inShop(SHOP, async (shop) => {
      const run = begin(shop, PLAN, LONG);
      await onCanary(shop);
      shop.cluster.pace.startDelayMs = 90_000;
      await shop.until('the update of stable', () => imageOfStable(shop) === GOOD, 60_000);
      await pass(5_000);
      evict(shop, 'checkout-canary', 90_000);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.warnings.filter((text) => text.includes('no ready pod'))).toHaveLength(1);
      expect(shop.traffic.report().lost).toBeLessThan(MAX_LOST_REQUESTS);
    }),
  );

  test(
    'while `resume` waits for the deploy step, traffic moves to whichever version has pods',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until: 'promotion', 'ready-timeout': '15m' }, LONG);
      const resume = begin(shop, only('resume'), LONG);
      await pass(20_000);
      evict(shop, 'checkout-canary', 30_000);
      await pass(60_000);
      const [weightsAfterCanaryEviction, lost] = [weightsOf(shop), shop.traffic.report().lost];
      evict(shop, 'checkout', 30_000);
      await pass(10_000);
      const weightsAfterStableEviction = weightsOf(shop);
      await pass(30_000);
      shop.cluster.pace.startDelayMs = 100;
      await deploy(shop, GOOD);

      expectStatus(await resume.ended, 'promoted', 'completed', 0);
      expect([weightsAfterCanaryEviction, weightsAfterStableEviction]).toEqual([
        [100, 0],
        [0, 100],
      ]);
      expect(lost).toBeLessThan(MAX_LOST_REQUESTS);
      await expectClean(shop);
    }),
  );

  test(
    'a sweep moves traffic off a canary without pods, and leaves the rollout to its deploy step',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until: 'promotion' }, LONG);
      evict(shop, 'checkout-canary', 3_600_000);
      await pass(10_000);
      await shop.release(only('sweep'), LONG);
      await pass(2_000);

      expect([lastVersions(shop), stateOf(shop)?.phase]).toEqual([['1.4.1'], 'left']);
      shop.cluster.pace.startDelayMs = 100;
      await deploy(shop, GOOD);
      expectStatus(await shop.release(only('resume'), LONG), 'promoted', 'completed', 0);
    }),
  );

  test(
    'a sweep moves traffic off a halted canary without pods, and the rollout stays halted',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      evict(shop, 'checkout-canary', 3_600_000);
      await pass(10_000);
      const sweep = await shop.release(only('sweep'), LONG);
      await pass(2_000);

      expectStatus(sweep, 'accepted', 'sweep-failed', 1);
      expect([lastVersions(shop), stateOf(shop)?.phase]).toEqual([['1.4.1'], 'halted']);
      expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
  );
});

test(
  'rolls back when the only canary pod is evicted, and names the eviction as the reason',
  inShop(SHOP, async (shop) => {
    const run = begin(shop, { ...PLAN, interval: '10m' }, LONG);
    await run.said(HOLDING);
    await pass(30_000);
    shop.cluster.pace.stopDelayMs = 30_000;
    evict(shop, 'checkout-canary', 20_000);
    const release = await run.ended;

    expectStatus(release, 'rolled-back', 'canary-not-ready', 1);
    expect(release.outputs['reason']).toContain('EvictionByEvictionAPI');
    expect(shop.traffic.report().lost).toBeLessThan(MAX_LOST_REQUESTS);
  }),
);

describe.each([2, 3])('load that triples on the canary, with minReplicas %i', (minReplicas) => {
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
    change(shop.cluster, copy, { metadata: { annotations: { 'sandbox/desired': `${pods}` } } });
  };

  test.each([
    ['promoted', () => {}],
    ['rolled-back', spoilCanary],
  ])(
    'scales stable up for the higher load before traffic returns to it, when the release is %s',
    (status, changeCanary) =>
      inShop(SHOP, async (shop) => {
        shop.cluster.apply([HPA]);
        const run = begin(shop, BLUE_GREEN, LONG);
        await onCanary(shop);
        scaleCanaryHpa(shop, 6);
        await pass(15_000);
        scaleCanaryHpa(shop, 10);
        await pass(15_000);
        changeCanary(shop);
        await shop.until('the return', () => weightsOf(shop)[1] !== 100, 900_000);
        const pods = countReadyStablePods(shop);

        expect([(await run.ended).outputs['status'], pods]).toEqual([status, 10]);
        expect(findHpa(shop, 'checkout')?.spec).toEqual(HPA.spec);
        expect(findHpa(shop, 'checkout')?.metadata.annotations ?? {}).toEqual({});
      })(),
  );
});

describe('a tag that is pushed again', () => {
  test(
    'rolls back if the tag is pushed again between two jobs',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, weights: '20', until: '20' }, LONG);
      shop.cluster.movedImages.set(GOOD, 'another build');

      expectStatus(await shop.release(only('resume'), LONG), 'rolled-back', 'image-moved', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
  );

  test(
    'halts before stable serves a re-pushed tag, even if every canary pod has the new build by then',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until: 'promotion' }, LONG);
      shop.cluster.movedImages.set(GOOD, 'another build');
      evict(shop, 'checkout-canary', 100);
      await deploy(shop, GOOD);

      expectStatus(await shop.release(only('resume'), LONG), 'halted', 'image-moved', 1);
    }),
  );
});

describe('a stable that can no longer be updated', () => {
  const CHANGES: Record<string, (shop: Shop) => void> = {
    paused: (shop) => patchStable(shop, { spec: { paused: true } }),
    replaced: (shop) => shop.cluster.apply(shopObjects().slice(0, 1)),
  };

  test.each(
    Object.keys(CHANGES).flatMap((changeName) => ['100', 'last-step'].map((promoteAt) => [changeName, promoteAt])),
  )('rolls back if stable is %s during a step, with `promote-at: %s`', (changeName, promoteAt) =>
    inShop(SHOP, async (shop) => {
      const run = begin(shop, { ...PLAN, 'promote-at': promoteAt }, LONG);
      await run.said(HOLDING);
      CHANGES[changeName]?.(shop);

      expectStatus(await run.ended, 'rolled-back', 'stable-changed', 1);
      expect([imageOfStable(shop), shop.traffic.report().lost]).toEqual([STABLE, 0]);
      await expectClean(shop);
    })(),
  );

  test(
    "rolls back if the API server rejects the dry run of stable's update",
    inShop(SHOP, async (shop) => {
      const run = begin(shop, PLAN, LONG);
      await run.said(HOLDING);
      shop.cluster.faults.push({
        matches: ({ name, verb, body }) =>
          verb === 'patch' && name === 'checkout' && JSON.stringify(body).includes(GOOD),
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'admission webhook denied the request' },
      });

      expectStatus(await run.ended, 'rolled-back', 'stable-changed', 1);
      await expectClean(shop);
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
    inShop(SHOP, async (shop) => {
      const run = begin(shop, PLAN, LONG);
      await run.said(HOLDING);
      restartStable(shop);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
    }),
  );

  test(
    'does not treat a restart of stable during a pod template update as a new version',
    inShop(SHOP, async (shop) => {
      await shop.release(PLAN, LONG);
      const run = begin(shop, { ...PLAN, command: 'rollback', image: '' }, LONG);
      await shop.until('the update of stable', () => imageOfStable(shop) === STABLE, 600_000);
      restartStable(shop);

      expectStatus(await run.ended, 'promoted', 'completed', 0);
      expect(podsOf(shop, 'checkout')).toHaveLength(3);
    }),
  );
});

test(
  'halts without blaming the canary if the token expires during a step, and a re-run finishes',
  inShop({ ...SHOP, post: true }, async (shop) => {
    const token = shop.cluster.token('deployer', [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }]);
    const run = begin(shop, { ...PLAN, interval: '30s', kubeconfig: shop.cluster.kubeconfig(token) }, runOf(42));
    await run.said(HOLDING);
    shop.cluster.revokeToken(token);
    const release = await run.ended;

    expectStatus(release, 'halted', 'cluster-unreachable', 1);
    expect(release.outputs['final-weight']).toBe('20');
    expectStatus(await shop.release(PLAN, runOf(42, { attempt: 2 })), 'promoted', 'completed', 0);
    await expectClean(shop);
  }),
);
