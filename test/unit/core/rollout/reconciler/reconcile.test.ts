import { describe, expect, test } from 'vitest';
import type { JournalEntry } from '../../../../../src/base/model/journal.ts';
import type { VersionStatus } from '../../../../../src/base/model/observation.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { TrafficRouter } from '../../../../../src/base/ports/traffic-router.ts';
import type { Workload } from '../../../../../src/base/ports/workload.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { problem } from '../../../../../src/base/util/units.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import type { ReconcileContext } from '../../../../../src/core/rollout/reconciler/context.ts';
import { runReconcileLoop } from '../../../../../src/core/rollout/reconciler/reconcile.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster, type FakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  CANARY_SERVICE_REF,
  createMockReconcileContext,
  createMockStateStore,
  mockSplitRouter,
  mockWorkload,
  OWN_FENCING_ANNOTATIONS,
  SPLIT_ROUTE_REF,
  STABLE_SERVICE_REF,
} from './adapters.ts';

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

/** A mock workload whose stable and canary are always ready. */
const alwaysReadyWorkload: Workload = {
  ...mockWorkload,
  observe: () => ({
    stable: { ...buildReadyStatus('template-1'), hasNewVersion: true },
    canary: buildReadyStatus('template-2'),
  }),
};

const twoStepPlan: Plan = buildSplitRoutePlan({ metrics: [], steps: buildSplitRoutePlan().steps.slice(0, 2) });

interface LoopResult {
  readonly rollout: Rollout;
  readonly cluster: FakeCluster;
  readonly journal: readonly JournalEntry[];
}

/** Runs the reconcile loop to its end. `afterEachTurn` may change the cluster after every turn. */
const runLoopToEnd = async (
  change: Partial<ReconcileContext> = {},
  afterEachTurn: (rollout: Rollout, cluster: FakeCluster) => void = () => undefined,
  { saved, prepare }: { readonly saved?: Rollout; readonly prepare?: (cluster: FakeCluster) => void } = {},
): Promise<LoopResult> => {
  const cluster = createFakeCluster({
    objects: [
      buildSplitRoute(0, {}),
      buildServiceSelectingApp('checkout', 'checkout'),
      buildServiceSelectingApp('checkout-canary', 'checkout-canary'),
    ],
  });
  prepare?.(cluster);
  const journal: JournalEntry[] = [];
  const context = createMockReconcileContext(cluster, {
    workload: alwaysReadyWorkload,
    log: (entry) => journal.push(entry),
    ...change,
  });
  let rollout = saved ?? createInitialRollout(twoStepPlan, context.clock.now());
  for await (const next of runReconcileLoop(context, rollout)) {
    rollout = next;
    afterEachTurn(next, cluster);
  }
  return { rollout, cluster, journal };
};

const listWrittenWeights = ({ cluster }: LoopResult): readonly unknown[] =>
  cluster.writes.flatMap(({ request }) => {
    if (request.ref.kind !== 'Split' || !Array.isArray(request.body)) return [];
    return request.body.flatMap((operation) =>
      operation?.path === '/spec/weight' && operation?.op === 'add' ? [operation.value] : [],
    );
  });

const readRouteWeight = (cluster: FakeCluster): unknown => asRecord(cluster.get(SPLIT_ROUTE_REF)?.['spec'])['weight'];

describe('runReconcileLoop', () => {
  test('promotes a healthy release, and removes its annotations from the route', async () => {
    const result = await runLoopToEnd();

    expect(result.rollout.phase).toBe('promoted');
    expect(listWrittenWeights(result)).toEqual([500, 2_000, 10_000, 8_000, 0]);
    expect(result.cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations).toEqual({});
  });

  test('points the canary Service at stable, and halts, if the route becomes unreadable', async () => {
    let isBroken = false;
    const broken: TrafficRouter = {
      ...mockSplitRouter,
      listUnreadableRoutes: () => (isBroken ? [SPLIT_ROUTE_REF] : []),
      readTraffic: (...args) => (isBroken ? problem('it cannot be read') : mockSplitRouter.readTraffic(...args)),
      planTraffic: (...args) => (isBroken ? problem('it cannot be read') : mockSplitRouter.planTraffic(...args)),
      planRollback: (...args) => (isBroken ? [] : mockSplitRouter.planRollback(...args)),
    };

    const result = await runLoopToEnd({ router: broken }, ({ stage, step }) => {
      if (stage.name === 'bake' && step === 1) isBroken = true;
    });

    expect(result.rollout).toMatchObject({ phase: 'halted', stage: { name: 'restore-route' } });
    expect(result.cluster.get(CANARY_SERVICE_REF)?.['spec']).toEqual(result.cluster.get(STABLE_SERVICE_REF)?.['spec']);
    expect(listWrittenWeights(result)).toEqual([500, 2_000]);
  });

  test('halts if the route’s API version is no longer served, also after a takeover', async () => {
    const stopServingRouteVersion = (cluster: FakeCluster): void => {
      cluster.discover = async (types) => ({ kind: 'ok', value: types.map(() => ['example.com/v2']) });
      cluster.interfere((_verb, { kind }) => (kind === 'Split' ? { kind: 'missing', message: '404' } : undefined));
    };
    const shifted: Rollout[] = [];

    const result = await runLoopToEnd({}, (rollout, cluster) => {
      if (rollout.stage.name !== 'bake' || rollout.step !== 1 || shifted.length > 0) return;
      shifted.push(rollout);
      stopServingRouteVersion(cluster);
    });
    const [saved = result.rollout] = shifted;
    const cancelReason = { code: 'cancelled', text: 'the run ended', metric: null } as const;
    const prepare = (cluster: FakeCluster): void => {
      cluster.put(
        CANARY_SERVICE_REF,
        buildServiceSelectingApp('checkout-canary', 'checkout-canary', OWN_FENCING_ANNOTATIONS),
      );
      stopServingRouteVersion(cluster);
    };
    const resumed = await runLoopToEnd({}, undefined, {
      saved: reopenSavedRollout(saved, cancelReason, saved.record.startedAt),
      prepare,
    });

    for (const { rollout, cluster } of [result, resumed]) {
      expect(rollout.phase).toBe('halted');
      expect(cluster.get(CANARY_SERVICE_REF)?.['spec']).toEqual(cluster.get(STABLE_SERVICE_REF)?.['spec']);
    }
  });

  test('rolls back to weight 0 when the run is cancelled', async () => {
    const stop = new AbortController();

    const result = await runLoopToEnd({ cancelSignal: stop.signal }, ({ stage, step }) => {
      if (stage.name === 'bake' && step === 1) stop.abort();
    });

    expect(result.rollout).toMatchObject({ phase: 'rolled-back', reason: { code: 'cancelled' } });
    expect(listWrittenWeights(result)).toEqual([500, 2_000, 0]);
  });

  test('rolls back instead of raising a weight that another client changed after the step’s last poll', async () => {
    const result = await runLoopToEnd({}, ({ stage, step }, cluster) => {
      if (stage.name === 'shift' && step === 1 && readRouteWeight(cluster) === 500)
        cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(3_300));
    });

    expect(result.rollout).toMatchObject({ phase: 'rolled-back', reason: { code: 'route-changed' } });
    expect(listWrittenWeights(result)).toEqual([500, 0]);
  });

  test('does not mistake its own write with a lost response for another client’s change', async () => {
    let lostResponses = 0;
    const result = await runLoopToEnd({}, ({ stage, step }, cluster) => {
      cluster.interfere((verb, { kind }) => {
        if (stage.name !== 'shift' || step !== 1 || verb !== 'patch' || kind !== 'Split' || lostResponses > 0)
          return undefined;
        lostResponses += 1;
        cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(2_000));
        return { kind: 'unreachable', message: 'connection reset' };
      });
    });

    expect(lostResponses).toBe(1);
    expect(result.rollout.phase).toBe('promoted');
  });

  test('sets the weight again if it was changed while no run was active', async () => {
    const bakingStates: Rollout[] = [];
    await runLoopToEnd({}, (rollout) => {
      if (rollout.stage.name === 'bake' && rollout.step === 0 && bakingStates.length === 0) bakingStates.push(rollout);
    });
    const [saved] = bakingStates;
    if (saved === undefined) throw new Error('no weight was held');

    const resumed = await runLoopToEnd({}, undefined, {
      saved: reopenSavedRollout(saved, null, saved.record.startedAt),
      prepare: (cluster) => cluster.put(SPLIT_ROUTE_REF, buildSplitRoute(0)),
    });

    expect(resumed.rollout.phase).toBe('promoted');
    expect(listWrittenWeights(resumed)).toEqual([500, 2_000, 10_000, 8_000, 0]);
  });

  test('writes no weight if the run was cancelled before it began', async () => {
    const result = await runLoopToEnd({ cancelSignal: AbortSignal.abort() });

    expect(result.rollout.phase).toBe('rolled-back');
    expect(listWrittenWeights(result)).toEqual([]);
  });

  test('stops writing when the lock is lost', async () => {
    let isLost = false;
    const store = createMockStateStore({
      save: async () => (isLost ? { kind: 'lost', how: 'run 9 took the lock' } : { kind: 'saved' }),
    });

    const result = await runLoopToEnd({ store }, ({ stage }) => {
      isLost = stage.name === 'bake';
    });

    expect(result.rollout).toMatchObject({ phase: 'halted', reason: { code: 'lock-lost' } });
    expect(listWrittenWeights(result)).toEqual([500]);
  });

  test('checks the lock before failing a rollout whose runner was suspended', async () => {
    const clock = createFakeClock();
    let sleptUntil = 0;
    const store = createMockStateStore({
      heldUntil: () => (sleptUntil > 0 ? sleptUntil - 60_000 : Number.POSITIVE_INFINITY),
      renew: async () => (sleptUntil > 0 ? { kind: 'lost', how: 'run 9 took the lock' } : { kind: 'saved' }),
    });

    const result = await runLoopToEnd({ store, clock }, ({ stage, step }) => {
      if (stage.name !== 'shift' || step !== 1 || sleptUntil > 0) return;
      clock.advance(120_000);
      sleptUntil = clock.now();
    });

    expect(result.rollout).toMatchObject({ phase: 'halted', reason: { code: 'lock-lost' } });
    expect(listWrittenWeights(result)).toEqual([500]);
  });

  test('continues the rollout if the state store throws while renewing the Lease', async () => {
    const store = createMockStateStore({ renew: () => Promise.reject(new Error('aborted')) });

    expect((await runLoopToEnd({ store })).rollout.phase).toBe('promoted');
  });

  test('logs an adapter’s exception as a failed write, and retries', async () => {
    let callsUntilThrow = 1;
    const throwingWorkload: Workload = {
      ...alwaysReadyWorkload,
      planStage: (...args) => {
        callsUntilThrow -= 1;
        if (callsUntilThrow === 0) throw new Error('a defect');
        return alwaysReadyWorkload.planStage(...args);
      },
    };

    const result = await runLoopToEnd({ workload: throwingWorkload });

    expect(result.rollout.phase).toBe('promoted');
    expect(result.journal.map(({ text }) => text)).toContain('Could not apply a change: a defect');
  });

  test('saves the stage before it sends a forward write', async () => {
    const order: string[] = [];
    const store = createMockStateStore({
      save: async ({ stage }) => {
        order.push(`save ${stage.name}`);
        return { kind: 'saved' };
      },
    });

    await runLoopToEnd({ store }, (_, cluster) => {
      cluster.interfere((verb, ref) => {
        if (verb === 'patch' && ref.kind === 'Split') order.push('patch');
        return undefined;
      });
    });

    const shift = order.indexOf('save shift');
    expect(order.slice(shift, shift + 2)).toEqual(['save shift', 'patch']);
  });
});
