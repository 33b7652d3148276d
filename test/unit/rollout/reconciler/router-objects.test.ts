import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import { getCachedObject, type KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { WriteIntent } from '../../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import { buildPlannedWrites, dryRunPlannedWrites } from '../../../../src/preflight/dry-run.ts';
import { buildPlanDetails } from '../../../../src/preflight/plan-details.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import { EMPTY_CACHE, listPollRefs, readObjectsIntoCache } from '../../../../src/rollout/reconciler/observe.ts';
import { checkRouterObjectNamesFree } from '../../../../src/rollout/reconciler/router-objects.ts';
import { executeWriteIntent } from '../../../../src/rollout/reconciler/write.ts';
import { formatWatchdogRole } from '../../../../src/rollout/watchdog/index.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { ok, problem } from '../../../../src/util/units.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';
import { aContext, aRoute, aService, guard, MARKS, ROUTE, signal, workload } from './adapters.ts';
import { aMade, MADE, making, makingPlan } from './making.ts';

const createClusterWithRoute = (...siblingRoutes: readonly KubeObject[]): FakeCluster =>
  fakeCluster({
    objects: [
      aRoute(0),
      aService('checkout', 'checkout'),
      aService('checkout-canary', 'checkout-canary', MARKS),
      ...siblingRoutes,
    ],
  });

const runWriteIntent = (
  cluster: FakeCluster,
  intent: WriteIntent,
  fencingGuard = guard,
  committedAt: number | null = null,
) =>
  executeWriteIntent(
    aContext(cluster, { router: making, guard: fencingGuard }),
    { ...createInitialRollout(makingPlan(), 0), committedAt },
    intent,
    EMPTY_CACHE,
    { signal: signal(), remember: () => undefined },
  );

const SHIFT_INTENT: WriteIntent = { kind: 'traffic', want: toWeightOnlyTraffic(500) };
const listSentWrites = (cluster: FakeCluster) =>
  cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);
const buildUnmanagedSibling = (): KubeObject => {
  const { labels: _, ...metadata } = aMade(0, {}).metadata;
  return { ...aMade(0, {}), metadata };
};

describe('a sibling route that a router creates', () => {
  test('creates a sibling route with both fencing tokens, the managed-by label and the requested weight', async () => {
    const cluster = createClusterWithRoute();

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['create ok', 'patch ok']);
    expect(cluster.get(MADE)).toMatchObject({
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' }, annotations: MARKS },
      spec: { weight: 500 },
    });
  });

  test('only patches the weight if the sibling route already exists, as after a lost runner', async () => {
    const cluster = createClusterWithRoute(aMade(0));

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['patch ok']);
  });

  test('fails with `object-exists` if another client creates the sibling route first', async () => {
    const cluster = createClusterWithRoute();
    cluster.interfere((verb) => {
      if (verb === 'create') cluster.put(MADE, buildUnmanagedSibling());
      return undefined;
    });

    const outcome = await runWriteIntent(cluster, SHIFT_INTENT);

    expect(outcome).toMatchObject({ kind: 'refused', code: 'object-exists', final: true });
    expect(listSentWrites(cluster)).toEqual(['create conflict']);
    expect(cluster.get(MADE)?.metadata.annotations).toEqual({});
  });

  test('rolls back by setting the sibling route’s weight to 0', async () => {
    const cluster = createClusterWithRoute(aMade(500));

    expect(await runWriteIntent(cluster, { kind: 'way-back' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)?.['spec']).toEqual({ weight: 0 });
  });

  test('deletes the sibling route when the route is restored, and does nothing the second time', async () => {
    const cluster = createClusterWithRoute(aMade(0));

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)).toBeNull();
    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(listSentWrites(cluster)).toEqual(['delete ok']);
  });

  test('does not delete a sibling route of another rollout', async () => {
    const cluster = createClusterWithRoute(aMade(0, {}));

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
    expect(cluster.get(MADE)).not.toBeNull();
  });

  test('treats a sibling route that is already gone as deleted', async () => {
    const cluster = createClusterWithRoute(aMade(0));
    cluster.interfere((verb) => {
      if (verb === 'delete') cluster.remove(MADE);
      return undefined;
    });

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toEqual({ kind: 'done', notes: [] });
  });
});

describe('fencing tokens on a sibling route', () => {
  const nextRunGuard = createFencingGuard('shop', 'checkout', 'token-2', 'r1');
  const getSiblingAnnotations = (cluster: FakeCluster) => cluster.get(MADE)?.metadata.annotations;

  test('the next run takes over the sibling route’s fencing token', async () => {
    const cluster = createClusterWithRoute(aMade(500));

    expect(await runWriteIntent(cluster, { kind: 'claim' }, nextRunGuard)).toEqual({ kind: 'done', notes: [] });
    expect(getSiblingAnnotations(cluster)).toEqual({ ...MARKS, [nextRunGuard.holder.key]: 'token-2' });
  });

  test('a takeover after the point of no return does not restore the sibling route’s rollback token', async () => {
    const cluster = createClusterWithRoute(aMade(10_000));

    await runWriteIntent(cluster, { kind: 'commit' });
    await runWriteIntent(cluster, { kind: 'hold' }, nextRunGuard);

    expect(getSiblingAnnotations(cluster)).toEqual({ [nextRunGuard.holder.key]: 'token-2' });
  });

  test('a sibling route created after the point of no return gets no rollback token', async () => {
    const cluster = createClusterWithRoute();

    expect(await runWriteIntent(cluster, SHIFT_INTENT, guard, 1_000)).toEqual({ kind: 'done', notes: [] });
    expect(getSiblingAnnotations(cluster)).toEqual({ [guard.holder.key]: 'token-1' });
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

const readTrafficUnlessClassIsSet: TrafficRouter['current'] = (cache) =>
  asRecord(getCachedObject(cache, MADE)?.['spec'])['className'] === undefined
    ? ok(toWeightOnlyTraffic(0))
    : problem('the copy has class other');

describe('pre-flight checks of a sibling route', () => {
  const createClusterAndCache = async (...siblingRoutes: readonly KubeObject[]) => {
    const cluster = createClusterWithRoute(...siblingRoutes);
    const read = await readObjectsIntoCache(cluster, [ROUTE, MADE], signal());
    if (read.kind === 'failed') throw new Error(read.what);
    return { cluster, seen: read.cache };
  };
  const { target } = makingPlan();

  test('reports nothing if the sibling route’s name is free', async () => {
    expect(checkRouterObjectNamesFree((await createClusterAndCache()).seen, target)).toEqual([]);
  });

  test.each([
    ['is not ours', buildUnmanagedSibling(), 'is not managed by this action', 'Rename it'],
    [
      'an earlier rollout left',
      aMade(0),
      'was left behind by another rollout',
      'delete splits.example.com checkout-canary',
    ],
    [
      'is on its way out',
      { ...aMade(0), metadata: { ...aMade(0).metadata, deletionTimestamp: '2026-03-01T10:00:00Z' } },
      'is still being deleted',
      'Re-run the job',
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
    const input = { cluster, router: making, workload, watchdog: null, guard, seen, plan: makingPlan() };

    expect(buildPlannedWrites(input).requests.map(({ verb, ref }) => `${verb} ${ref.name}`)).toEqual([
      'create checkout-canary',
    ]);
    expect(await dryRunPlannedWrites(input, signal())).toEqual([]);
    expect(cluster.get(MADE)).toBeNull();
  });

  test.each([
    ['as it is asked for', undefined, []],
    ['of another class, which the API server gives it', 'other', ['route-unsupported']],
  ])('the dry run checks the class of a sibling route that is created %s', async (_, className, codes) => {
    const { cluster, seen } = await createClusterAndCache();
    const router = { ...making, current: readTrafficUnlessClassIsSet };
    const input = { cluster: withDefaultClassName(cluster, className), router, workload, watchdog: null, guard, seen };

    const findings = await dryRunPlannedWrites({ ...input, plan: makingPlan() }, signal());

    expect(findings.map(({ code }) => code)).toEqual(codes);
    expect(findings.every(({ message, severity }) => severity === 'error' && /has class other/.test(message))).toBe(
      true,
    );
  });

  test('the plan lists the sibling route as created and deleted', async () => {
    const { cluster, seen } = await createClusterAndCache();
    const ready = {
      kind: 'ready' as const,
      plan: makingPlan(),
      findings: [],
      router: making,
      seen,
      permissions: [],
    };

    const details = await buildPlanDetails(ready, {
      cluster,
      workload,
      watchdog: null,
      source: null,
      now: 0,
      signal: signal(),
    });

    expect(details.touches).toContainEqual({
      object: 'Split shop/checkout-canary',
      action: 'create',
      fields: ['spec.weight'],
    });
    expect(details.touches).toContainEqual({ object: 'Split shop/checkout-canary', action: 'delete', fields: [] });
  });
});

test('a light poll reads the sibling route, and the watchdog’s Role names it', () => {
  const plan = makingPlan();
  const watchdog = { image: 'kubectl:1', serviceAccount: 'canary', afterMs: 60_000 };

  const refs = listPollRefs({ router: making, workload, guard }, plan, 'light');

  expect(refs).toContainEqual(MADE);
  expect(formatWatchdogRole({ ...plan, watchdog })).toContain('resourceNames: ["checkout-canary"]');
});
