import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { AcquireLockResult } from '../../../../../src/base/ports/state-store.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { takeOverRollout } from '../../../../../src/core/rollout/reconciler/takeover.ts';
import { createFakeClock } from '../../../../fakes/clock.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import {
  buildServiceSelectingApp,
  buildSplitRoute,
  buildSplitRoutePlan,
  createMockReconcileContext,
  createMockStateStore,
  mockSplitRouter,
  OWN_FENCING_ANNOTATIONS,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from './adapters.ts';

const cancelReason = { code: 'cancelled', text: 'the run ended', metric: null } as const;

const runTakeover = async (rollout: Rollout | null, failedPatches = 0) => {
  const cluster = createFakeCluster({
    objects: [
      buildSplitRoute(500, { ...OWN_FENCING_ANNOTATIONS, [reconcilerFencingGuard.holder.key]: 'token-0' }),
      buildServiceSelectingApp('checkout', 'checkout'),
    ],
  });
  let patches = 0;
  cluster.interfere((verb) => {
    patches += verb === 'patch' ? 1 : 0;
    return verb === 'patch' && patches <= failedPatches
      ? { kind: 'unreachable', message: 'no route to host' }
      : undefined;
  });
  const released: boolean[] = [];
  const acquired: AcquireLockResult = {
    kind: 'acquired',
    token: 'token-1',
    rollout: rollout === null ? null : { kind: 'rollout', rollout },
  };
  const store = createMockStateStore({
    acquire: async () => acquired,
    release: async (keepState) => {
      released.push(keepState);
      return { kind: 'saved' };
    },
  });
  const input = { store, holder: { id: 'h', runUrl: null }, clock: createFakeClock(), routers: [mockSplitRouter] };
  const taken = await takeOverRollout(
    input,
    () => ({ stopReason: cancelReason }),
    () => createMockReconcileContext(cluster, { store }),
  );
  return { taken, cluster, released };
};

const buildOpenRollout = (): Rollout => ({
  ...createInitialRollout(
    { ...buildSplitRoutePlan(), target: { ...buildSplitRoutePlan().target, router: 'split' } },
    0,
  ),
  step: 0,
});

describe('takeOverRollout', () => {
  test('a takeover writes the new fencing token, and starts with the rollback', async () => {
    const { taken, cluster } = await runTakeover(buildOpenRollout());

    expect(taken).toMatchObject({ kind: 'taken', rollout: { phase: 'rolling-back', stage: { name: 'way-back' } } });
    expect(cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations).toEqual(OWN_FENCING_ANNOTATIONS);
  });

  test('a takeover retries a failed patch', async () => {
    const { taken } = await runTakeover(buildOpenRollout(), 2);

    expect(taken.kind).toBe('taken');
  });

  test('a takeover that cannot claim the route releases the lock and keeps the state', async () => {
    const { taken, released } = await runTakeover(buildOpenRollout(), 100);

    expect(taken).toMatchObject({ kind: 'failed', why: expect.stringContaining('no route to host') });
    expect(released).toEqual([true]);
  });

  test('a takeover without a saved rollout releases the lock and keeps no state', async () => {
    const { taken, released } = await runTakeover(null);

    expect(taken).toEqual({ kind: 'none' });
    expect(released).toEqual([false]);
  });
});
