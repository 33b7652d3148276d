import { describe, expect, test } from 'vitest';
import { formatWatchdogRole } from '../../../../../src/adapters/watchdog/role.ts';
import { readObjects } from '../../../../../src/base/calls/read-objects.ts';
import { createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import type { WriteIntent } from '../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { TrafficRouter } from '../../../../../src/base/ports/traffic-router.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { ok, problem } from '../../../../../src/base/util/units.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { listObjectsToPoll } from '../../../../../src/core/rollout/reconciler/observe.ts';
import { checkRouterObjectNamesFree } from '../../../../../src/core/rollout/reconciler/router-objects.ts';
import { executeWriteIntent } from '../../../../../src/core/rollout/reconciler/write.ts';
import { buildPlannedWrites, dryRunPlannedWrites } from '../../../../../src/preflight/dry-run.ts';
import { buildPlanDetails } from '../../../../../src/preflight/plan-details.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  createMockReconcileContext,
  createUnabortedSignal,
  mockWorkload,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from './adapters.ts';
import {
  buildSiblingRoutePlan,
  buildSiblingSplitRoute,
  mockSiblingRouter,
  SIBLING_ROUTE_REF,
} from './sibling-router.ts';

const createClusterWithRoute = (...siblingRoutes: readonly KubeObject[]): FakeCluster =>
  createFakeCluster({
    objects: [
      buildSplitRoute(0),
      buildServiceSelectingApp('checkout', 'checkout'),
      buildServiceSelectingApp('checkout-canary', 'checkout-canary', OWN_FENCING_ANNOTATIONS),
      ...siblingRoutes,
    ],
  });

const runWriteIntent = (
  cluster: FakeCluster,
  intent: WriteIntent,
  fencingGuard = reconcilerFencingGuard,
  committedAt: number | null = null,
) =>
  executeWriteIntent(
    createMockReconcileContext(cluster, { router: mockSiblingRouter, guard: fencingGuard }),
    updateRollout(createInitialRollout(buildSiblingRoutePlan(), 0), { promotion: { committedAt } }),
    intent,
    ObjectCache.EMPTY,
    { signal: createUnabortedSignal(), updateCache: () => undefined },
  );

const SHIFT_INTENT: WriteIntent = { kind: 'traffic', desired: toTrafficSplit(500) };
const listSentWrites = (cluster: FakeCluster) =>
  cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);
const buildUnmanagedSibling = (): KubeObject => {
  const { labels: _, ...metadata } = buildSiblingSplitRoute(0, {}).metadata;
  return { ...buildSiblingSplitRoute(0, {}), metadata };
};

describe('a sibling route that a router creates', () => {
  test('creates a sibling route with both fencing tokens, the managed-by label and the requested weight', async () => {
    const cluster = createClusterWithRoute();

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['create ok', 'patch ok']);
    expect(cluster.get(SIBLING_ROUTE_REF)).toMatchObject({
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' }, annotations: OWN_FENCING_ANNOTATIONS },
      spec: { weight: 500 },
    });
  });

  test('only patches the weight if the sibling route already exists, as after a lost runner', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0));

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['patch ok']);
  });

  test('fails with `object-exists` if another client creates the sibling route first', async () => {
    const cluster = createClusterWithRoute();
    cluster.interfere((verb) => {
      if (verb === 'create') cluster.put(SIBLING_ROUTE_REF, buildUnmanagedSibling());
      return undefined;
    });

    const outcome = await runWriteIntent(cluster, SHIFT_INTENT);

    expect(outcome).toMatchObject({ kind: 'refused', code: 'object-exists', final: true });
    expect(listSentWrites(cluster)).toEqual(['create conflict']);
    expect(cluster.get(SIBLING_ROUTE_REF)?.metadata.annotations).toEqual({});
  });

  test('rolls back by setting the sibling route’s weight to 0', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(500));

    expect(await runWriteIntent(cluster, { kind: 'rollback' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(SIBLING_ROUTE_REF)?.['spec']).toEqual({ weight: 0 });
  });

  test('deletes the sibling route when the route is restored, and does nothing the second time', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0));

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(SIBLING_ROUTE_REF)).toBeNull();
    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['delete ok']);
  });

  test('does not delete a sibling route of another rollout', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, {}));

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(SIBLING_ROUTE_REF)).not.toBeNull();
  });

  test('treats a sibling route that is already gone as deleted', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0));
    cluster.interfere((verb) => {
      if (verb === 'delete') cluster.remove(SIBLING_ROUTE_REF);
      return undefined;
    });

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
  });
});

describe('fencing tokens on a sibling route', () => {
  const nextRunGuard = createFencingGuard('shop', 'checkout', 'token-2', 'r1');
  const getSiblingAnnotations = (cluster: FakeCluster) => cluster.get(SIBLING_ROUTE_REF)?.metadata.annotations;

  test('the next run takes over the sibling route’s fencing token', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(500));

    expect(await runWriteIntent(cluster, { kind: 'claim' }, nextRunGuard)).toEqual({ kind: 'done', notes: [] });
    expect(getSiblingAnnotations(cluster)).toEqual({
      ...OWN_FENCING_ANNOTATIONS,
      [nextRunGuard.holder.key]: 'token-2',
    });
  });

  test('a takeover after the point of no return does not restore the sibling route’s rollback token', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(10_000));

    await runWriteIntent(cluster, { kind: 'commit' });
    await runWriteIntent(cluster, { kind: 'hold' }, nextRunGuard);

    expect(getSiblingAnnotations(cluster)).toEqual({ [nextRunGuard.holder.key]: 'token-2' });
  });

  test('a sibling route created after the point of no return gets no rollback token', async () => {
    const cluster = createClusterWithRoute();

    expect(await runWriteIntent(cluster, SHIFT_INTENT, reconcilerFencingGuard, 1_000)).toEqual({
      kind: 'done',
      notes: [],
    });
    expect(getSiblingAnnotations(cluster)).toEqual({ [reconcilerFencingGuard.holder.key]: 'token-1' });
  });

  test('writes no fencing tokens on an unmanaged object of the same name', async () => {
    const cluster = createClusterWithRoute(buildUnmanagedSibling());

    expect(await runWriteIntent(cluster, { kind: 'claim' })).toEqual({ kind: 'done', notes: [] });
    expect(getSiblingAnnotations(cluster)).toEqual({});
  });
});

/** Wraps the cluster so that it defaults `spec.className` on created objects, as an API server may. */
const withDefaultClassName = (cluster: FakeCluster, className: string | undefined): FakeCluster => ({
  ...cluster,
  send: async (request, options) => {
    const response = await cluster.send(request, options);
    if (response.kind !== 'ok' || request.verb !== 'create') return response;
    return { kind: 'ok', value: { ...response.value, spec: { ...asRecord(response.value['spec']), className } } };
  },
});

const readTrafficUnlessClassIsSet: TrafficRouter['readTraffic'] = (cache) =>
  asRecord(cache.get(SIBLING_ROUTE_REF)?.['spec'])['className'] === undefined
    ? ok(toTrafficSplit(0))
    : problem('the copy has class other');

describe('pre-flight checks of a sibling route', () => {
  const createClusterAndCache = async (...siblingRoutes: readonly KubeObject[]) => {
    const cluster = createClusterWithRoute(...siblingRoutes);
    const read = await readObjects(cluster, [SPLIT_ROUTE_REF, SIBLING_ROUTE_REF], createUnabortedSignal());
    if (read.kind === 'failed') throw new Error(read.what);
    return { cluster, seen: read.cache };
  };
  const { target } = buildSiblingRoutePlan();

  test('reports nothing if the sibling route’s name is free', async () => {
    expect(checkRouterObjectNamesFree((await createClusterAndCache()).seen, target)).toEqual([]);
  });

  test.each([
    ['the action does not manage', buildUnmanagedSibling(), 'is not managed by this action', 'Rename it'],
    [
      'an earlier rollout left',
      buildSiblingSplitRoute(0),
      'was left behind by another rollout',
      'delete splits.example.com checkout-canary',
    ],
    [
      'is being deleted',
      {
        ...buildSiblingSplitRoute(0),
        metadata: { ...buildSiblingSplitRoute(0).metadata, deletionTimestamp: '2026-03-01T10:00:00Z' },
      },
      'is still being deleted',
      'Run again',
    ],
  ])(
    'rejects an existing object with the sibling route’s name that %s, and gives advice',
    async (_, object, message, advice) => {
      const [finding] = checkRouterObjectNamesFree((await createClusterAndCache(object)).seen, target);

      expect(finding).toMatchObject({ severity: 'error', code: 'object-exists', where: 'Split shop/checkout-canary' });
      expect(finding?.message).toContain(message);
      expect(finding?.advice).toContain(advice);
    },
  );

  test('dry-runs the sibling route’s creation, and skips the writes that need it to exist', async () => {
    const { cluster, seen } = await createClusterAndCache();
    const input = {
      cluster,
      router: mockSiblingRouter,
      workload: mockWorkload,
      watchdog: null,
      guard: reconcilerFencingGuard,
      cache: seen,
      plan: buildSiblingRoutePlan(),
    };

    expect(buildPlannedWrites(input).requests.map(({ verb, ref }) => `${verb} ${ref.name}`)).toEqual([
      'create checkout-canary',
    ]);
    expect(await dryRunPlannedWrites(input, createUnabortedSignal())).toEqual([]);
    expect(cluster.get(SIBLING_ROUTE_REF)).toBeNull();
  });

  test.each([
    ['as requested', undefined, []],
    ['with a default class from the API server', 'other', ['route-unsupported']],
  ])('the dry run checks the class of a sibling route that is created %s', async (_, className, codes) => {
    const { cluster, seen } = await createClusterAndCache();
    const router = { ...mockSiblingRouter, readTraffic: readTrafficUnlessClassIsSet };
    const input = {
      cluster: withDefaultClassName(cluster, className),
      router,
      workload: mockWorkload,
      watchdog: null,
      guard: reconcilerFencingGuard,
      cache: seen,
    };

    const findings = await dryRunPlannedWrites({ ...input, plan: buildSiblingRoutePlan() }, createUnabortedSignal());

    expect(findings.map(({ code }) => code)).toEqual(codes);
    expect(findings.every(({ message, severity }) => severity === 'error' && /has class other/.test(message))).toBe(
      true,
    );
  });

  test('the plan lists the sibling route as created and deleted', async () => {
    const { cluster, seen } = await createClusterAndCache();
    const ready = {
      kind: 'ready' as const,
      plan: buildSiblingRoutePlan(),
      findings: [],
      router: mockSiblingRouter,
      cache: seen,
      permissions: [],
    };

    const details = await buildPlanDetails(ready, {
      cluster,
      workload: mockWorkload,
      watchdog: null,
      provider: null,
      now: 0,
      signal: createUnabortedSignal(),
    });

    expect(details.writtenObjects).toContainEqual({
      object: 'Split shop/checkout-canary',
      action: 'create',
      writtenPaths: ['spec.weight'],
    });
    expect(details.writtenObjects).toContainEqual({
      object: 'Split shop/checkout-canary',
      action: 'delete',
      writtenPaths: [],
    });
  });
});

test('a light poll reads the sibling route, and the watchdog’s Role names it', () => {
  const plan = buildSiblingRoutePlan();
  const watchdog = { image: 'kubectl:1', serviceAccount: 'canary', afterMs: 60_000 };

  const refs = listObjectsToPoll(
    { router: mockSiblingRouter, workload: mockWorkload, guard: reconcilerFencingGuard },
    plan,
    'light',
  );

  expect(refs).toContainEqual(SIBLING_ROUTE_REF);
  expect(formatWatchdogRole({ ...plan, watchdog })).toContain('resourceNames: ["checkout-canary"]');
});
