import { describe, expect, test } from 'vitest';
import { readObjects } from '../../../../../src/base/calls/read-objects.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import type { WriteIntent } from '../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { withoutFencingTokenTests } from '../../../../../src/core/rollout/reconciler/fencing.ts';
import { executeWriteIntent } from '../../../../../src/core/rollout/reconciler/write.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  CANARY_SERVICE_REF,
  createMockReconcileContext,
  createUnabortedSignal,
  mockSplitRouter,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
  STABLE_SERVICE_REF,
} from './adapters.ts';

const createClusterAtWeight = (weight: number, annotations = OWN_FENCING_ANNOTATIONS): FakeCluster =>
  createFakeCluster({
    objects: [
      buildSplitRoute(weight, annotations),
      buildServiceSelectingApp('checkout', 'checkout'),
      buildServiceSelectingApp('checkout-canary', 'checkout-canary', annotations),
    ],
  });

const SHIFT_INTENT: WriteIntent = { kind: 'traffic', desired: toTrafficSplit(500) };
const ROLLBACK_INTENT: WriteIntent = { kind: 'rollback' };

const runWriteIntent = (cluster: FakeCluster, intent: WriteIntent, cache: ObjectCache = ObjectCache.EMPTY) =>
  executeWriteIntent(
    createMockReconcileContext(cluster),
    createInitialRollout(buildSplitRoutePlan(), 0),
    intent,
    cache,
    {
      signal: createUnabortedSignal(),
      updateCache: () => undefined,
    },
  );

const readCurrentCache = async (cluster: FakeCluster): Promise<ObjectCache> => {
  const read = await readObjects(
    cluster,
    [SPLIT_ROUTE_REF, CANARY_SERVICE_REF, STABLE_SERVICE_REF],
    createUnabortedSignal(),
  );
  if (read.kind === 'failed') throw new Error(read.what);
  return read.cache;
};

const getRouteSpec = (cluster: FakeCluster): unknown => cluster.get(SPLIT_ROUTE_REF)?.['spec'];
const countWrites = (cluster: FakeCluster): number => cluster.writes.length;

test('reports the rollback as rejected while a route is unreadable, so that the last resort follows', async () => {
  const cluster = createClusterAtWeight(0);
  const context = createMockReconcileContext(cluster, {
    router: { ...mockSplitRouter, listUnreadableRoutes: () => [SPLIT_ROUTE_REF] },
  });
  const options = { signal: createUnabortedSignal(), updateCache: () => undefined };

  const outcome = await executeWriteIntent(
    context,
    createInitialRollout(buildSplitRoutePlan(), 0),
    ROLLBACK_INTENT,
    ObjectCache.EMPTY,
    options,
  );

  expect(outcome).toMatchObject({
    kind: 'refused',
    final: false,
    reason: expect.stringContaining('Split shop/checkout'),
  });
});

describe('a forward write', () => {
  test('plans a forward write from a fresh read', async () => {
    const cluster = createClusterAtWeight(0);

    const outcome = await runWriteIntent(cluster, SHIFT_INTENT);

    expect(outcome).toEqual({ kind: 'done', notes: [] });
    expect(getRouteSpec(cluster)).toEqual({ weight: 500 });
  });

  test('does not retry a forward write after a conflict once a cancel or a lost lock has come', async () => {
    const cluster = createClusterAtWeight(0);
    let checks = 0;
    cluster.interfere((verb) => {
      if (verb !== 'patch') return undefined;
      cluster.interfere(null);
      return { kind: 'conflict', message: 'somebody was faster' };
    });
    const shouldContinue = (): boolean => {
      checks += 1;
      return checks === 1;
    };

    const outcome = await executeWriteIntent(
      createMockReconcileContext(cluster),
      createInitialRollout(buildSplitRoutePlan(), 0),
      SHIFT_INTENT,
      ObjectCache.EMPTY,
      {
        signal: createUnabortedSignal(),
        updateCache: () => undefined,
        shouldContinue,
      },
    );

    expect(outcome).toMatchObject({ kind: 'failed', code: 'cancelled' });
    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test('sends nothing if the route already has the weight', async () => {
    const cluster = createClusterAtWeight(500);

    await runWriteIntent(cluster, SHIFT_INTENT);

    expect(countWrites(cluster)).toBe(0);
  });

  test('rereads and retries a forward write after a conflict', async () => {
    const cluster = createClusterAtWeight(0);
    let conflicts = 0;
    cluster.interfere((verb) => {
      conflicts += verb === 'patch' ? 1 : 0;
      return verb === 'patch' && conflicts < 3 ? { kind: 'conflict', message: 'changed' } : undefined;
    });

    expect((await runWriteIntent(cluster, SHIFT_INTENT)).kind).toBe('done');
    expect(countWrites(cluster)).toBe(3);
  });

  test('gives up a forward write after five conflicts, but allows a later attempt', async () => {
    const cluster = createClusterAtWeight(0, {
      ...OWN_FENCING_ANNOTATIONS,
      [reconcilerFencingGuard.holder.key]: 'another run',
    });

    const outcome = await runWriteIntent(cluster, SHIFT_INTENT);

    expect(outcome).toMatchObject({ kind: 'refused', final: false });
    expect(countWrites(cluster)).toBe(5);
    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test.each([
    [
      { kind: 'forbidden', message: 'no' },
      { kind: 'refused', code: 'forbidden', final: true },
    ],
    [
      { kind: 'invalid', message: 'no', causes: [] },
      { kind: 'refused', code: 'refused-by-cluster', final: true },
    ],
    [
      { kind: 'unreachable', message: 'no' },
      { kind: 'failed', code: 'cluster-unreachable' },
    ],
    [
      { kind: 'throttled', message: 'no', retryAfterMs: 1 },
      { kind: 'failed', code: 'cluster-unreachable' },
    ],
  ] as const)('maps the API error %o to the write outcome %o', async (problem, outcome) => {
    const cluster = createClusterAtWeight(0);
    cluster.interfere((verb) => (verb === 'patch' ? problem : undefined));

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toMatchObject(outcome);
  });
});

describe('the rollback patch', () => {
  test('sends the rollback patch from the cache, without reading first', async () => {
    const cluster = createClusterAtWeight(500);
    const cache = await readCurrentCache(cluster);
    const verbs: string[] = [];
    cluster.interfere((verb) => {
      verbs.push(verb);
      return undefined;
    });

    await runWriteIntent(cluster, ROLLBACK_INTENT, cache);

    expect(verbs).toEqual(['patch']);
    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test('reads the route before the rollback if the cache is empty', async () => {
    const cluster = createClusterAtWeight(500);

    expect((await runWriteIntent(cluster, ROLLBACK_INTENT)).kind).toBe('done');
    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test('rereads the route before concluding that there is no traffic to roll back', async () => {
    const cluster = createClusterAtWeight(0);
    const staleCache = await readCurrentCache(cluster);
    cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(500));

    expect((await runWriteIntent(cluster, ROLLBACK_INTENT, staleCache)).kind).toBe('done');
    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test('rolls back even if another run holds the fencing token', async () => {
    const cluster = createClusterAtWeight(500, {
      ...OWN_FENCING_ANNOTATIONS,
      [reconcilerFencingGuard.holder.key]: 'another run',
    });

    await runWriteIntent(cluster, ROLLBACK_INTENT);

    expect(getRouteSpec(cluster)).toEqual({ weight: 0 });
  });

  test('rejects the rollback permanently if the rollback token is gone', async () => {
    const cluster = createClusterAtWeight(500, {
      [reconcilerFencingGuard.holder.key]: reconcilerFencingGuard.holder.value,
    });

    expect(await runWriteIntent(cluster, ROLLBACK_INTENT)).toMatchObject({
      kind: 'refused',
      code: 'lock-lost',
      final: true,
    });
    expect(getRouteSpec(cluster)).toEqual({ weight: 500 });
  });

  test('allows a forbidden rollback patch to be retried', async () => {
    const cluster = createClusterAtWeight(500);
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'forbidden', message: 'no' } : undefined));

    expect(await runWriteIntent(cluster, ROLLBACK_INTENT)).toMatchObject({
      kind: 'refused',
      code: 'forbidden',
      final: false,
    });
  });

  test('points the canary Service at stable’s pods as a last resort', async () => {
    const cluster = createClusterAtWeight(500);

    await runWriteIntent(cluster, { kind: 'last-resort' });

    expect(cluster.get(CANARY_SERVICE_REF)?.['spec']).toEqual({ selector: { app: 'checkout' } });
  });
});

describe('fencing tokens', () => {
  const getRouteAnnotations = (cluster: FakeCluster) => cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations ?? {};

  test('writes the fencing tokens on claim, and removes them on unclaim', async () => {
    const cluster = createClusterAtWeight(0, {});
    await runWriteIntent(cluster, { kind: 'claim' });
    expect(getRouteAnnotations(cluster)).toEqual(OWN_FENCING_ANNOTATIONS);

    await runWriteIntent(cluster, { kind: 'unclaim' });
    expect(getRouteAnnotations(cluster)).toEqual({});
  });

  test('removes the rollback token at the point of no return, from the canary Service first', async () => {
    const cluster = createClusterAtWeight(0);

    await runWriteIntent(cluster, { kind: 'commit' });

    expect(getRouteAnnotations(cluster)).toEqual({
      [reconcilerFencingGuard.holder.key]: reconcilerFencingGuard.holder.value,
    });
    expect(cluster.writes.map(({ request }) => request.ref.kind)).toEqual(['Service', 'Split']);
  });

  test('keeps the rollback token if a run that lost its lock tries to commit', async () => {
    const takenOver = { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'another run' };
    const cluster = createClusterAtWeight(0, takenOver);

    const outcome = await runWriteIntent(cluster, { kind: 'commit' });

    expect(outcome).toMatchObject({ kind: 'refused', final: false });
    expect(getRouteAnnotations(cluster)).toEqual(takenOver);
  });

  test('does not remove another rollout’s rollback token', async () => {
    const otherRolloutAnnotations = { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.rollbackToken.key]: 'r2' };
    const cluster = createClusterAtWeight(0, otherRolloutAnnotations);

    await runWriteIntent(cluster, { kind: 'commit' });

    expect(getRouteAnnotations(cluster)).toEqual(otherRolloutAnnotations);
  });

  test('does not restore the rollback token in a takeover after the point of no return', async () => {
    const cluster = createClusterAtWeight(0, {});

    await runWriteIntent(cluster, { kind: 'hold' });

    expect(getRouteAnnotations(cluster)).toEqual({
      [reconcilerFencingGuard.holder.key]: reconcilerFencingGuard.holder.value,
    });
  });

  test('drops the fencing token tests from a dry run, because the tokens do not exist yet', () => {
    const planned = mockSplitRouter.planTraffic(
      new ObjectCache({ objects: new Map(), lists: new Map() }),
      buildSplitRoutePlan().target,
      toTrafficSplit(500),
      reconcilerFencingGuard,
      null,
    );
    const [request] = planned.ok ? planned.value : [];
    if (request === undefined) throw new Error('nothing planned');

    expect(withoutFencingTokenTests(request, { guard: reconcilerFencingGuard }).body).toEqual([
      { op: 'add', path: '/spec/weight', value: 500 },
    ]);
  });
});
