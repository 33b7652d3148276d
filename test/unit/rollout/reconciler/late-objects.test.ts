import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../src/kube/objects/fencing-tokens.ts';
import { createObjectRef, DEPLOYMENT, type KubeObject } from '../../../../src/kube/objects/objects.ts';
import type { StageName, VersionStatus, WorkloadStage, WriteIntent } from '../../../../src/model/rollout.ts';
import { toWeightOnlyTraffic } from '../../../../src/model/traffic.ts';
import type { StateWriteResult } from '../../../../src/ports/state-store.ts';
import { reopenSavedRollout } from '../../../../src/rollout/machine/reopen.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import { EMPTY_CACHE } from '../../../../src/rollout/reconciler/observe.ts';
import { runReconcileLoop } from '../../../../src/rollout/reconciler/reconcile.ts';
import { executeWriteIntent } from '../../../../src/rollout/reconciler/write.ts';
import { ok } from '../../../../src/util/units.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';
import { aContext, aRoute, aService, aStore, CANARY_SERVICE, guard, MARKS, signal, workload } from './adapters.ts';
import { aMade, MADE, making, makingPlan } from './making.ts';

// A run that lost its lock had sent a creation, which arrives when the next run (token-1) has claimed everything.

const before = createFencingGuard('shop', 'checkout', 'token-0', 'r1');
const LATE = { ...MARKS, [before.holder.key]: 'token-0' };

const aCluster = (...objects: readonly KubeObject[]): FakeCluster =>
  fakeCluster({
    objects: [
      aRoute(0),
      aService('checkout', 'checkout'),
      aService('checkout-canary', 'checkout-canary', MARKS),
      ...objects,
    ],
  });

const carryOut = (
  cluster: FakeCluster,
  intent: WriteIntent,
  {
    by = guard,
    committedAt = null,
    renew = { kind: 'saved' },
  }: { by?: typeof guard; committedAt?: number | null; renew?: StateWriteResult } = {},
) =>
  executeWriteIntent(
    aContext(cluster, { router: making, guard: by, store: aStore({ renew: async () => renew }) }),
    { ...createInitialRollout(makingPlan(), 0), committedAt },
    intent,
    EMPTY_CACHE,
    { signal: signal(), remember: () => undefined },
  );

const sent = (cluster: FakeCluster) => cluster.writes.map(({ request, result }) => `${request.verb} ${result}`);
const shift: WriteIntent = { kind: 'traffic', want: toWeightOnlyTraffic(500) };

describe('an object that came too late', () => {
  test('is removed when the route is restored', async () => {
    const cluster = aCluster(aMade(0, LATE));

    expect(await carryOut(cluster, { kind: 'restore-route' })).toMatchObject({ kind: 'done' });
    expect(sent(cluster)).toEqual(['patch ok', 'delete ok']);
    expect(cluster.get(MADE)).toBeNull();
  });

  test('is removed with the marks at the very end, where it came after the route was restored', async () => {
    const cluster = aCluster(aMade(0, LATE));

    expect(await carryOut(cluster, { kind: 'unclaim' })).toMatchObject({ kind: 'done' });
    expect(cluster.get(MADE)).toBeNull();
  });

  test('is weighed by the run that has the lock, and by its maker no more', async () => {
    const cluster = aCluster(aMade(0, LATE));

    expect(await carryOut(cluster, shift)).toMatchObject({ kind: 'done' });
    expect(cluster.get(MADE)).toMatchObject({ metadata: { annotations: MARKS }, spec: { weight: 500 } });
    expect(await carryOut(cluster, shift, { by: before, renew: LOST })).toMatchObject({ kind: 'refused' });
    expect(await carryOut(cluster, { kind: 'restore-route' }, { by: before, renew: LOST })).toBeDefined();
    expect(cluster.get(MADE)).toMatchObject({ metadata: { annotations: MARKS }, spec: { weight: 500 } });
  });

  test('opens no way back past the point of no return', async () => {
    const cluster = aCluster(aMade(0, LATE));

    expect(await carryOut(cluster, shift, { committedAt: 1 })).toMatchObject({ kind: 'done' });
    expect(cluster.get(MADE)?.metadata.annotations).toEqual({ [guard.holder.key]: 'token-1' });
  });

  test('of another rollout is left alone', async () => {
    const cluster = aCluster(aMade(0, { ...LATE, [guard.wayBack.key]: 'r0' }));

    expect(await carryOut(cluster, shift)).toMatchObject({ kind: 'refused', code: 'object-exists' });
    expect(sent(cluster)).toEqual([]);
  });

  test.each<StateWriteResult>([
    { kind: 'lost', how: 'another run took the lock' },
    { kind: 'failed', problem: { kind: 'unreachable', message: 'no route to host' } },
  ])('may be the successor of a run whose lock is $kind, which writes nothing', async (renew) => {
    const cluster = aCluster(aMade(0, LATE));

    for (const intent of [shift, { kind: 'restore-route' }, { kind: 'unclaim' }] as const)
      await carryOut(cluster, intent, { renew });
    expect(cluster.get(MADE)?.metadata.annotations).toEqual(LATE);
  });

  test('that somebody claims meanwhile is read again', async () => {
    const cluster = aCluster(aMade(0, LATE));
    cluster.interfere((verb) => {
      if (verb === 'patch') cluster.put(MADE, aMade(0, { ...LATE, [guard.holder.key]: 'token-2' }));
      return undefined;
    });

    expect(await carryOut(cluster, shift)).toMatchObject({ kind: 'refused' });
    expect(cluster.get(MADE)?.metadata.annotations).toMatchObject({ [guard.holder.key]: 'token-2' });
  });
});

const LOST: StateWriteResult = { kind: 'lost', how: 'another run took the lock' };

test('a canary Deployment and Service that came too late are claimed before the workload is planned', async () => {
  const deployment = createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary');
  const managed = { 'app.kubernetes.io/managed-by': 'canary-rollout' };
  const service = aService('checkout-canary', 'checkout-canary', LATE);
  const cluster = fakeCluster({
    objects: [
      aRoute(0),
      { ...service, metadata: { ...service.metadata, labels: managed } },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'checkout-canary', namespace: 'shop', labels: { ...managed, ...LATE } },
        spec: {},
      },
    ],
  });
  const holders: unknown[] = [];
  const planning = {
    ...workload,
    reads: () => [CANARY_SERVICE, deployment],
    plan: () => {
      holders.push(
        cluster.get(deployment)?.metadata.labels?.[guard.holder.key],
        cluster.get(CANARY_SERVICE)?.metadata.annotations?.[guard.holder.key],
      );
      return ok([]);
    },
  };
  const stage: WorkloadStage = { kind: 'remove-canary' };
  const rollout = createInitialRollout(makingPlan(), 0);
  const context = aContext(cluster, { router: making, workload: planning });

  await executeWriteIntent(context, rollout, { kind: 'workload', stage }, EMPTY_CACHE, {
    signal: signal(),
    remember: () => undefined,
  });

  expect(holders).toEqual(['token-1', 'token-1']);
});

describe('a run that takes over after its predecessor sent the creation', () => {
  const arm = (template: string): VersionStatus => ({
    uid: template,
    replicas: 3,
    ready: 3,
    endpoints: 3,
    rolledOut: true,
    template,
    images: [],
    imageIds: [],
    problem: null,
    lives: null,
  });
  const ready = { ...workload, observe: () => ({ stable: arm('template-1'), canary: null }) };
  const why = { code: 'cancelled', text: 'the run ended', metric: null } as const;

  /** Rolls back, while the creation arrives as soon as a stage has begun; null: never. */
  const rollBack = async (stage: StageName | null) => {
    const cluster = aCluster();
    const context = aContext(cluster, { router: making, workload: ready });
    const saved = createInitialRollout({ ...makingPlan(), metrics: [] }, context.clock.now());
    const stages: StageName[] = [];
    let last = reopenSavedRollout(saved, why, context.clock.now());
    for await (const next of runReconcileLoop(context, last)) {
      last = next;
      if (stages.includes(next.stage.name)) continue;
      stages.push(next.stage.name);
      if (next.stage.name === stage) cluster.put(MADE, aMade(0, LATE));
    }
    return { cluster, stages, phase: last.phase };
  };

  test('leaves nothing of it behind, whenever it arrives before the last write', async () => {
    const { stages } = await rollBack(null);

    expect(stages).toContain('restore-route');
    for (const stage of stages.slice(0, -1)) {
      const { cluster, phase } = await rollBack(stage);

      expect([stage, phase, cluster.get(MADE)]).toEqual([stage, 'rolled-back', null]);
    }
  });

  test('what arrives after its end has no weight, and nobody can give it one', async () => {
    const { cluster } = await rollBack(null);
    cluster.put(MADE, aMade(0, LATE));

    expect(
      await carryOut(cluster, shift, { by: createFencingGuard('shop', 'checkout', 'token-2', 'r2') }),
    ).toMatchObject({
      kind: 'refused',
      code: 'object-exists',
    });
    expect(cluster.get(MADE)).toMatchObject({ spec: { weight: 0 } });
  });
});
