import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import { DEPLOYMENT, type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import type { VersionStatus } from '../../../../../src/base/model/observation.ts';
import type { WorkloadStage, WriteIntent } from '../../../../../src/base/model/rollout.ts';
import type { StageName } from '../../../../../src/base/model/stages.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import type { StateWriteResult } from '../../../../../src/base/ports/state-store.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { runReconcileLoop } from '../../../../../src/core/rollout/reconciler/reconcile.ts';
import { executeWriteIntent } from '../../../../../src/core/rollout/reconciler/write.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  CANARY_SERVICE_REF,
  createMockReconcileContext,
  createMockStateStore,
  createUnabortedSignal,
  mockWorkload,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
} from './adapters.ts';
import {
  buildSiblingRoutePlan,
  buildSiblingSplitRoute,
  mockSiblingRouter,
  SIBLING_ROUTE_REF,
} from './sibling-router.ts';

// In these tests, a run that lost its lock had sent a create request. It arrives after the next run (token-1) has
// claimed all objects.

const previousRunGuard = createFencingGuard('shop', 'checkout', 'token-0', 'r1');
const PREVIOUS_RUN_ANNOTATIONS = { ...OWN_FENCING_ANNOTATIONS, [previousRunGuard.holder.key]: 'token-0' };

const createClusterWithRoute = (...objects: readonly KubeObject[]): FakeCluster =>
  createFakeCluster({
    objects: [
      buildSplitRoute(0),
      buildServiceSelectingApp('checkout', 'checkout'),
      buildServiceSelectingApp('checkout-canary', 'checkout-canary', OWN_FENCING_ANNOTATIONS),
      ...objects,
    ],
  });

const runWriteIntent = (
  cluster: FakeCluster,
  intent: WriteIntent,
  {
    by = reconcilerFencingGuard,
    committedAt = null,
    renew = { kind: 'saved' },
  }: { by?: typeof reconcilerFencingGuard; committedAt?: number | null; renew?: StateWriteResult } = {},
) =>
  executeWriteIntent(
    createMockReconcileContext(cluster, {
      router: mockSiblingRouter,
      guard: by,
      store: createMockStateStore({ renew: async () => renew }),
    }),
    updateRollout(createInitialRollout(buildSiblingRoutePlan(), 0), { promotion: { committedAt } }),
    intent,
    ObjectCache.EMPTY,
    { signal: createUnabortedSignal(), updateCache: () => undefined },
  );

const listSentWrites = (cluster: FakeCluster) =>
  cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);
const SHIFT_INTENT: WriteIntent = { kind: 'traffic', desired: toTrafficSplit(500) };

describe('a route object that a lost run creates late', () => {
  test('deletes a late-created route object when the route is restored', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    expect(await runWriteIntent(cluster, { kind: 'restore-route' })).toMatchObject({ kind: 'done' });
    expect(listSentWrites(cluster)).toEqual(['patch ok', 'delete ok']);
    expect(cluster.get(SIBLING_ROUTE_REF)).toBeNull();
  });

  test('deletes a route object created after the route was restored, when the fencing tokens are removed', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    expect(await runWriteIntent(cluster, { kind: 'unclaim' })).toMatchObject({ kind: 'done' });
    expect(cluster.get(SIBLING_ROUTE_REF)).toBeNull();
  });

  test('lets only the lock holder set the weight of a late-created route object', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toMatchObject({ kind: 'done' });
    expect(cluster.get(SIBLING_ROUTE_REF)).toMatchObject({
      metadata: { annotations: OWN_FENCING_ANNOTATIONS },
      spec: { weight: 500 },
    });
    expect(await runWriteIntent(cluster, SHIFT_INTENT, { by: previousRunGuard, renew: LOCK_LOST })).toMatchObject({
      kind: 'refused',
    });
    expect(
      await runWriteIntent(cluster, { kind: 'restore-route' }, { by: previousRunGuard, renew: LOCK_LOST }),
    ).toBeDefined();
    expect(cluster.get(SIBLING_ROUTE_REF)).toMatchObject({
      metadata: { annotations: OWN_FENCING_ANNOTATIONS },
      spec: { weight: 500 },
    });
  });

  test('removes a late-created object’s rollback token after the point of no return', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    expect(await runWriteIntent(cluster, SHIFT_INTENT, { committedAt: 1 })).toMatchObject({ kind: 'done' });
    expect(cluster.get(SIBLING_ROUTE_REF)?.metadata.annotations).toEqual({
      [reconcilerFencingGuard.holder.key]: 'token-1',
    });
  });

  test('does not touch a late-created object of another rollout', async () => {
    const cluster = createClusterWithRoute(
      buildSiblingSplitRoute(0, { ...PREVIOUS_RUN_ANNOTATIONS, [reconcilerFencingGuard.rollbackToken.key]: 'r0' }),
    );

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toMatchObject({ kind: 'refused', code: 'object-exists' });
    expect(listSentWrites(cluster)).toEqual([]);
  });

  test.each<StateWriteResult>([
    { kind: 'lost', how: 'another run took the lock' },
    { kind: 'failed', problem: { kind: 'unreachable', message: 'no route to host' } },
  ])('does not claim another run’s object if renewing the lock returns $kind', async (renew) => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    for (const intent of [SHIFT_INTENT, { kind: 'restore-route' }, { kind: 'unclaim' }] as const)
      await runWriteIntent(cluster, intent, { renew });
    expect(cluster.get(SIBLING_ROUTE_REF)?.metadata.annotations).toEqual(PREVIOUS_RUN_ANNOTATIONS);
  });

  test('does not overwrite a late-created object that another run claims meanwhile', async () => {
    const cluster = createClusterWithRoute(buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));
    cluster.interfere((verb) => {
      if (verb === 'patch')
        cluster.put(
          SIBLING_ROUTE_REF,
          buildSiblingSplitRoute(0, { ...PREVIOUS_RUN_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-2' }),
        );
      return undefined;
    });

    expect(await runWriteIntent(cluster, SHIFT_INTENT)).toMatchObject({ kind: 'refused' });
    expect(cluster.get(SIBLING_ROUTE_REF)?.metadata.annotations).toMatchObject({
      [reconcilerFencingGuard.holder.key]: 'token-2',
    });
  });
});

const LOCK_LOST: StateWriteResult = { kind: 'lost', how: 'another run took the lock' };

test('claims a late-created canary Deployment and Service before planning workload changes', async () => {
  const deployment = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');
  const managed = { 'app.kubernetes.io/managed-by': 'canary-rollout' };
  const service = buildServiceSelectingApp('checkout-canary', 'checkout-canary', PREVIOUS_RUN_ANNOTATIONS);
  const cluster = createFakeCluster({
    objects: [
      buildSplitRoute(0),
      { ...service, metadata: { ...service.metadata, labels: managed } },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'checkout-canary', namespace: 'shop', labels: { ...managed, ...PREVIOUS_RUN_ANNOTATIONS } },
        spec: {},
      },
    ],
  });
  const holders: unknown[] = [];
  const recordingWorkload = {
    ...mockWorkload,
    listReads: () => [CANARY_SERVICE_REF, deployment],
    planStage: () => {
      holders.push(
        cluster.get(deployment)?.metadata.labels?.[reconcilerFencingGuard.holder.key],
        cluster.get(CANARY_SERVICE_REF)?.metadata.annotations?.[reconcilerFencingGuard.holder.key],
      );
      return ok([]);
    },
  };
  const stage: WorkloadStage = { kind: 'remove-canary' };
  const rollout = createInitialRollout(buildSiblingRoutePlan(), 0);
  const context = createMockReconcileContext(cluster, { router: mockSiblingRouter, workload: recordingWorkload });

  await executeWriteIntent(context, rollout, { kind: 'workload', stage }, ObjectCache.EMPTY, {
    signal: createUnabortedSignal(),
    updateCache: () => undefined,
  });

  expect(holders).toEqual(['token-1', 'token-1']);
});

describe('a run that takes over after the previous run sent a create request', () => {
  const buildReadyStatus = (templateHash: string): VersionStatus => ({
    uid: templateHash,
    replicas: 3,
    ready: 3,
    readyEndpoints: 3,
    rolledOut: true,
    templateHash,
    images: [],
    imageIds: [],
    problem: null,
    restartFingerprints: null,
  });
  const readyWorkload = { ...mockWorkload, observe: () => ({ stable: buildReadyStatus('template-1'), canary: null }) };
  const cancelReason = { code: 'cancelled', text: 'the run ended', metric: null } as const;

  /**
   * Runs a rollback, during which the late create request arrives at the start of `stage`. With null it never arrives.
   */
  const runRollback = async (stage: StageName | null) => {
    const cluster = createClusterWithRoute();
    const context = createMockReconcileContext(cluster, { router: mockSiblingRouter, workload: readyWorkload });
    const saved = createInitialRollout({ ...buildSiblingRoutePlan(), metrics: [] }, context.clock.now());
    const stages: StageName[] = [];
    let last = reopenSavedRollout(saved, cancelReason, context.clock.now());
    for await (const next of runReconcileLoop(context, last)) {
      last = next;
      if (stages.includes(next.stage.name)) continue;
      stages.push(next.stage.name);
      if (next.stage.name === stage)
        cluster.put(SIBLING_ROUTE_REF, buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));
    }
    return { cluster, stages, phase: last.phase };
  };

  test('deletes a late-created object at whichever stage before the last it arrives', async () => {
    const { stages } = await runRollback(null);

    expect(stages).toContain('restore-route');
    for (const stage of stages.slice(0, -1)) {
      const { cluster, phase } = await runRollback(stage);

      expect([stage, phase, cluster.get(SIBLING_ROUTE_REF)]).toEqual([stage, 'rolled-back', null]);
    }
  });

  test('an object created after the rollout ended stays at weight 0, and a later rollout rejects it', async () => {
    const { cluster } = await runRollback(null);
    cluster.put(SIBLING_ROUTE_REF, buildSiblingSplitRoute(0, PREVIOUS_RUN_ANNOTATIONS));

    expect(
      await runWriteIntent(cluster, SHIFT_INTENT, {
        by: createFencingGuard('shop', 'checkout', 'token-2', 'r2'),
      }),
    ).toMatchObject({
      kind: 'refused',
      code: 'object-exists',
    });
    expect(cluster.get(SIBLING_ROUTE_REF)).toMatchObject({ spec: { weight: 0 } });
  });
});
