import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { AcquireLockResult, SavedRollout } from '../../../../../src/base/ports/state-store.ts';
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

const runTakeover = async (saved: SavedRollout | null, failedPatches = 0) => {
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
  const acquired: AcquireLockResult = { kind: 'acquired', token: 'token-1', rollout: saved };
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

const buildSavedRollout = (change: Partial<Rollout> = {}): SavedRollout => {
  const plan = { ...buildSplitRoutePlan(), target: { ...buildSplitRoutePlan().target, router: 'split' } };
  return { kind: 'rollout', rollout: { ...createInitialRollout(plan, 0), step: 0, ...change } };
};

describe('takeOverRollout', () => {
  test('a takeover writes the new fencing token, and starts with the rollback', async () => {
    const { taken, cluster } = await runTakeover(buildSavedRollout());

    expect(taken).toMatchObject({ kind: 'taken', rollout: { phase: 'rolling-back', stage: { name: 'way-back' } } });
    expect(cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations).toEqual(OWN_FENCING_ANNOTATIONS);
  });

  test('a takeover retries a failed patch', async () => {
    const { taken } = await runTakeover(buildSavedRollout(), 2);

    expect(taken.kind).toBe('taken');
  });

  test('a takeover that cannot claim the route releases the lock and keeps the state', async () => {
    const { taken, released } = await runTakeover(buildSavedRollout(), 100);

    expect(taken).toMatchObject({ kind: 'failed', why: expect.stringContaining('no route to host') });
    expect(released).toEqual([true]);
  });

  test.each<[string, SavedRollout, object]>([
    ['is reserved by another release', { kind: 'reserved', owner: 'cart' }, { kind: 'held' }],
    ['is unreadable', { kind: 'unreadable', why: 'not JSON' }, { kind: 'failed', canRetry: false }],
    ['has ended', buildSavedRollout({ phase: 'promoted' }), { kind: 'failed', canRetry: false }],
  ])('a takeover keeps a state that %s, and does not claim the route', async (_, saved, expected) => {
    const { taken, cluster, released } = await runTakeover(saved);

    expect(taken).toMatchObject(expected);
    expect(released).toEqual([true]);
    expect(cluster.get(SPLIT_ROUTE_REF)?.metadata.annotations?.[reconcilerFencingGuard.holder.key]).toBe('token-0');
  });

  test('a takeover without a saved rollout releases the lock and keeps no state', async () => {
    const { taken, released } = await runTakeover(null);

    expect(taken).toEqual({ kind: 'none' });
    expect(released).toEqual([false]);
  });
});
