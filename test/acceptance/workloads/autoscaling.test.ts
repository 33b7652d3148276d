import { describe, expect, test } from 'vitest';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, filterApiCalls, getPatchOperations, inShop, onFirstMatchingLine } from '../harness/shop.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;
const HPA = ['autoscaling/v2', 'HorizontalPodAutoscaler', 'shop'] as const;
const SCALED_OBJECT = ['keda.sh/v1alpha1', 'ScaledObject', 'shop'] as const;

const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' };

const buildHpa = (spec: object = {}, annotations: Record<string, string> = {}): object => ({
  apiVersion: HPA[0],
  kind: HPA[1],
  metadata: { name: 'checkout', namespace: 'shop', annotations: { team: 'shop', ...annotations } },
  spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 10, ...spec },
});

const buildScaledObject = (annotations: Record<string, string> = {}): object => ({
  apiVersion: SCALED_OBJECT[0],
  kind: SCALED_OBJECT[1],
  metadata: { name: 'checkout', namespace: 'shop', annotations: { team: 'shop', ...annotations } },
  spec: { scaleTargetRef: { name: 'checkout' }, triggers: [] },
});

const findHpa = (shop: Shop, name = 'checkout') => shop.cluster.get(...HPA, name);

/** Copies the autoscaler's user-owned fields: spec, labels and annotations. */
const snapshotAutoscaler = (shop: Shop, [apiVersion, kind]: typeof HPA | typeof SCALED_OBJECT = HPA): unknown => {
  const object = shop.cluster.get(apiVersion, kind, 'shop', 'checkout');
  return structuredClone([object?.spec, object?.metadata.labels, object?.metadata.annotations]);
};

/** Sets the replica count that the HPA's metrics call for. */
const setDesiredReplicas = (shop: Shop, pods: number): void => {
  const object = structuredClone(findHpa(shop));
  if (object === null) throw new Error('no autoscaler');
  object.metadata.annotations = { ...object.metadata.annotations, 'sandbox/desired': `${pods}` };
  shop.cluster.apply([object]);
};

const readReplicas = (shop: Shop, name = 'checkout'): number =>
  (shop.object('Deployment', name).spec as unknown as { replicas: number }).replicas;

/** Records every replica count that stable gets, from any writer. */
const recordStableSizes = (shop: Shop): Set<number> => {
  const sizes = new Set<number>();
  shop.cluster.context.store.listeners.add(({ object, type }) => {
    if (object.kind === 'Deployment' && object.metadata.name === 'checkout' && type !== 'DELETED')
      sizes.add((object.spec as unknown as { replicas: number }).replicas);
  });
  return sizes;
};

/** Returns the values that the rollout patched at this path of the named object. */
const listPatchedValues = (shop: Shop, name: string, path: string, resource = 'horizontalpodautoscalers'): unknown[] =>
  filterApiCalls(shop.cluster.writes(), 'patch', resource)
    .filter((call: AuditEntry) => call.name === name)
    .flatMap(getPatchOperations)
    .filter((operation) => operation.op !== 'test' && operation.path === path)
    .map(({ value }) => value);

const expectNoLostRequests = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

/**
 * Asserts that the HPA is as it was before the rollout, apart from the test's own annotation, and that the canary's HPA
 * is gone.
 */
const expectHpaRestored = (shop: Shop, before: unknown): void => {
  const [spec, labels, annotations] = snapshotAutoscaler(shop) as [unknown, unknown, Record<string, string>];
  const { 'sandbox/desired': _desired, ...rest } = annotations;
  expect([spec, labels, rest]).toEqual(before);
  expect(findHpa(shop, 'checkout-canary')).toBeNull();
};

describe.concurrent('a stable with an HPA', () => {
  test(
    "raises the HPA's `minReplicas` so that low load cannot shrink stable, and then restores it",
    inShop({ rps: 100 }, async (shop) => {
      shop.cluster.apply([buildHpa()]);
      const before = snapshotAutoscaler(shop);
      const sizes = recordStableSizes(shop);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => setDesiredReplicas(shop, 1));
      const release = await shop.release({ weights: '20, 60', interval: '2s', metrics: ERRORS_METRIC }, { onLine });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(listPatchedValues(shop, 'checkout', '/spec/minReplicas')).toEqual([3, 2]);
      // 60% of three pods needs two, and the promotion needs all three. The single pod for 20% needs no patch.
      expect(listPatchedValues(shop, 'checkout-canary', '/spec/minReplicas')).toEqual([2, 3]);
      expectHpaRestored(shop, before);
      // The HPA scales stable down only after `minReplicas` is restored.
      await shop.until('the autoscaler', () => readReplicas(shop) === 2);
      expect([...sizes].sort()).toEqual([2, 3]);
      expect(release.everything).not.toContain('was scaled down');
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    "does not scale down a canary that its own HPA scaled up, and keeps each step's minimum",
    inShop({ rps: 50 }, async (shop) => {
      shop.cluster.apply([buildHpa()]);
      const canarySizes: number[] = [];
      shop.cluster.context.store.listeners.add(({ object, type }) => {
        if (object.metadata.name !== 'checkout-canary' || type === 'DELETED') return;
        if (object.kind === 'Deployment') canarySizes.push((object.spec as unknown as { replicas: number }).replicas);
      });
      const grow = onFirstMatchingLine(HOLDING_WEIGHT, () => {
        const copy = structuredClone(findHpa(shop, 'checkout-canary'));
        if (copy === null) return;
        copy.metadata.annotations = { ...copy.metadata.annotations, 'sandbox/desired': '5' };
        shop.cluster.apply([copy]);
      });
      const release = await shop.release({ weights: '20, 60', interval: '2s' }, { onLine: grow });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(Math.max(...canarySizes)).toBe(5);
      expect(canarySizes.indexOf(5)).toBeGreaterThan(0);
      expect(canarySizes.slice(canarySizes.indexOf(5)).every((size) => size === 5)).toBe(true);
      expect(listPatchedValues(shop, 'checkout-canary', '/spec/minReplicas')).toEqual([2, 5]);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'scales the canary up when load scales stable up during a step',
    inShop({ rps: 50 }, async (shop) => {
      shop.cluster.apply([buildHpa()]);
      const before = snapshotAutoscaler(shop);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => setDesiredReplicas(shop, 6));
      const release = await shop.release({ interval: '8s' }, { onLine });

      expectStatus(release, 'promoted', 'completed', 0);
      // The canary first needs half of three pods, then half of six. The promotion needs nine: stable's six plus the
      // canary's three.
      expect(listPatchedValues(shop, 'checkout-canary', '/spec/minReplicas')).toEqual([2, 3, 5, 9]);
      expectHpaRestored(shop, before);
      expect(readReplicas(shop)).toBe(6);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a sweep restores the HPA that a dead run changed',
    inShop({ rps: 50 }, async (shop) => {
      shop.cluster.apply([buildHpa()]);
      const before = snapshotAutoscaler(shop);
      const run = startShopRelease(shop, { interval: '60s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      await run.die();
      expect(findHpa(shop)?.spec).toMatchObject({ minReplicas: 3 });
      const sweep = await runCommandJob(shop, 'sweep', { deployment: '', namespace: 'shop' });

      expectStatus(sweep, 'accepted', 'swept', 0);
      expectHpaRestored(shop, before);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'keeps a `minReplicas` that a user sets during the rollout, and warns about it',
    inShop({ rps: 20 }, async (shop) => {
      shop.cluster.apply([buildHpa()]);
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => shop.cluster.apply([buildHpaWithMinReplicas(shop, 4)]));
      const release = await shop.release({ interval: '3s' }, { onLine });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(findHpa(shop)?.spec).toMatchObject({ minReplicas: 4, maxReplicas: 10 });
      expect(release.result.warnings.join('\n')).toMatch(/minReplicas of .* was changed to/);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('a stable with a KEDA ScaledObject', () => {
  test(
    'pauses KEDA for the duration of the rollout',
    inShop({ rps: 50 }, async (shop) => {
      shop.cluster.apply([buildScaledObject()]);
      const before = snapshotAutoscaler(shop, SCALED_OBJECT);
      const run = startShopRelease(shop, { interval: '2s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      const annotationsDuringRollout = shop.cluster.get(...SCALED_OBJECT, 'checkout')?.metadata.annotations;
      const release = await run.ended;

      expect(annotationsDuringRollout).toMatchObject({ team: 'shop', 'autoscaling.keda.sh/paused': 'true' });
      expectStatus(release, 'promoted', 'completed', 0);
      expect(snapshotAutoscaler(shop, SCALED_OBJECT)).toEqual(before);
      expectFinding(release, 'autoscaler-frozen', 'warning', 'ScaledObject');
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );
});

const buildHpaWithMinReplicas = (shop: Shop, minReplicas: number): object => {
  const object = structuredClone(findHpa(shop));
  if (object === null) throw new Error('no autoscaler');
  return { ...object, spec: { ...(object.spec as object), minReplicas } };
};
