import { describe, expect, test } from 'vitest';
import { createMonotonicClock } from '../../../../src/adapters/system/clock.ts';
import type { Clock } from '../../../../src/base/ports/clock.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import {
  createStateStoreFixture,
  firstRunHolder,
  LOCK_LEASE_REF,
  matchLockLostTo,
  STATE_CONFIG_MAP_REF,
  secondRunHolder,
} from './store-fixture.ts';

const { signal } = new AbortController();

const setUpRunWithLock = async () => {
  const world = createStateStoreFixture();
  const first = world.store();
  await first.acquire(firstRunHolder, signal);
  await first.save(buildTestRollout(), signal);
  return { ...world, first };
};

const getHolderIdentity = ({ cluster }: Pick<ReturnType<typeof createStateStoreFixture>, 'cluster'>): unknown =>
  Object(cluster.get(LOCK_LEASE_REF)?.['spec'])['holderIdentity'];

describe('a Lease that was deleted manually', () => {
  test('recreates a deleted Lease at the next renewal by the state’s owner', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);

    expect(await world.first.renew(signal)).toEqual({ kind: 'saved' });
    expect(getHolderIdentity(world)).toBe('run-1');
    expect(await world.first.save(buildTestRollout(), signal)).toEqual({ kind: 'saved' });
  });

  test('does not let another run take a recreated Lease', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    await world.first.renew(signal);
    world.cluster.interfere((verb, ref) => {
      // The first run keeps renewing the Lease while the second one watches it.
      if (verb === 'read' && ref.kind === 'Lease' && world.clock.now() % 5000 === 0) {
        const lease = world.cluster.get(LOCK_LEASE_REF);
        if (lease !== null) world.cluster.put(LOCK_LEASE_REF, lease);
      }
      return undefined;
    });

    expect(await world.store().acquire(secondRunHolder, signal)).toMatchObject({ kind: 'held', holder: 'run-1' });
  });

  test('loses the lock if another run acquired it after the Lease was deleted', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    await world.store().acquire(secondRunHolder, signal);

    expect(await world.first.renew(signal)).toEqual(matchLockLostTo('run-2'));
    expect(getHolderIdentity(world)).toBe('run-2');
  });

  test('loses the lock if another run acquired the deleted Lease and has already finished', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    const second = world.store();
    await second.acquire(secondRunHolder, signal);
    await second.release(false, signal);

    expect(await world.first.renew(signal)).toMatchObject({ kind: 'lost', how: expect.stringContaining('deleted') });
    expect(world.cluster.get(LOCK_LEASE_REF)).toBeNull();
  });

  test('loses the lock if another run has left its own token on the state', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    const second = world.store();
    await second.acquire(secondRunHolder, signal);
    await second.release(true, signal);
    world.cluster.remove(LOCK_LEASE_REF);

    expect(await world.first.renew(signal)).toMatchObject({ kind: 'lost' });
    expect(world.cluster.get(LOCK_LEASE_REF)).toBeNull();
  });

  test('loses the lock if another run recreates the deleted Lease first', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    world.cluster.interfere((verb, ref, request) => {
      if (verb !== 'create' || ref.kind !== 'Lease' || request === null) return undefined;
      world.cluster.interfere(null);
      // The other run's create request arrives first.
      const { metadata } = request.body as unknown as { metadata: { name: string; annotations: object } };
      const annotations = { ...metadata.annotations, 'canary-rollout.github.io/run-url': 'https://ci.example/2' };
      world.cluster.put(LOCK_LEASE_REF, {
        apiVersion: LOCK_LEASE_REF.apiVersion,
        kind: LOCK_LEASE_REF.kind,
        metadata: { ...metadata, annotations },
        spec: { holderIdentity: 'x' },
      });
      return undefined;
    });

    expect(await world.first.renew(signal)).toEqual(matchLockLostTo('https://ci.example/2'));
  });

  test('keeps the lock if the response to recreating the Lease was lost', async () => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);
    world.cluster.interfere((verb, ref, request) => {
      if (verb !== 'create' || ref.kind !== 'Lease' || request === null) return undefined;
      world.cluster.interfere(null);
      void world.cluster.send(request, { dryRun: false, signal });
      return { kind: 'unreachable', message: 'socket hang up' };
    });

    const first = await world.first.renew(signal);
    const second = await world.first.renew(signal);

    expect([first.kind, second.kind]).toEqual(['failed', 'saved']);
  });

  test.each([true, false])('releases the lock although the Lease was deleted (state kept: %s)', async (keepsState) => {
    const world = await setUpRunWithLock();
    world.cluster.remove(LOCK_LEASE_REF);

    expect(await world.first.release(keepsState, signal)).toEqual({ kind: 'saved' });
    expect(world.cluster.get(STATE_CONFIG_MAP_REF) === null).toBe(!keepsState);
    expect(getHolderIdentity(world)).toBeUndefined();
  });
});

describe('heldUntil', () => {
  test('heldUntil is null before the lock is acquired, and 30s ahead afterwards', async () => {
    const { store, clock } = createStateStoreFixture();
    const first = store();
    const before = first.heldUntil();
    const sentAt = clock.now();
    await first.acquire(firstRunHolder, signal);

    expect([before, first.heldUntil()]).toEqual([null, sentAt + 30_000]);
  });

  test('heldUntil counts from when the renewal was sent, not from its response', async () => {
    const { first, clock, cluster } = await setUpRunWithLock();
    clock.advance(10_000);
    const sentAt = clock.now();
    cluster.interfere((verb) => void (verb === 'patch' && clock.advance(8000)));

    await first.renew(signal);

    expect(first.heldUntil()).toBe(sentAt + 30_000);
  });

  test('a failed renewal does not extend heldUntil', async () => {
    const { first, clock, cluster } = await setUpRunWithLock();
    const before = first.heldUntil();
    clock.advance(10_000);
    cluster.interfere(() => ({ kind: 'unreachable', message: 'no answer in time' }));

    const renewed = await first.renew(signal);

    expect(renewed.kind).toBe('failed');
    expect(first.heldUntil()).toBe(before);
  });

  test.each(['renew', 'save'] as const)('heldUntil is null once a %s finds the lock lost', async (operation) => {
    const { first, store } = await setUpRunWithLock();
    await store().acquire(secondRunHolder, signal);

    const result = operation === 'renew' ? await first.renew(signal) : await first.save(buildTestRollout(), signal);

    expect(result).toEqual(matchLockLostTo('run-2'));
    expect(first.heldUntil()).toBeNull();
  });

  test.each([true, false])('heldUntil is null after the lock is released (state kept: %s)', async (keepsState) => {
    const { first } = await setUpRunWithLock();

    await first.release(keepsState, signal);

    expect(first.heldUntil()).toBeNull();
  });

  test('heldUntil is null after a release whose response was lost', async () => {
    const { first, cluster } = await setUpRunWithLock();
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'unreachable', message: 'socket hang up' } : undefined));

    expect((await first.release(true, signal)).kind).toBe('failed');
    expect(first.heldUntil()).toBeNull();
  });
});

describe('a run that was suspended for longer than the Lease lasts', () => {
  test('a suspended run reads the Lease first, and writes nothing if another run took it', async () => {
    const { first, store, clock, cluster } = await setUpRunWithLock();
    clock.advance(31_000);
    await store().acquire(secondRunHolder, signal);
    const calls: string[] = [];
    cluster.interfere((verb, ref) => void calls.push(`${verb} ${ref.kind}`));

    expect(await first.renew(signal)).toEqual(matchLockLostTo('run-2'));
    expect(calls).toEqual(['read Lease']);
  });

  test('a suspended run keeps the lock if no other run took it', async () => {
    const { first, clock } = await setUpRunWithLock();
    clock.advance(3_600_000);

    expect(await first.renew(signal)).toEqual({ kind: 'saved' });
    expect(first.heldUntil()).toBe(clock.now() + 30_000);
  });
});

describe('a run that waits for a Lease to expire', () => {
  test('does not treat a Lease as expired because the local clock jumped', async () => {
    const { store, clock, cluster } = await setUpRunWithLock();
    const start = clock.now();
    let reads = 0;
    cluster.interfere((verb, ref) => {
      if (verb !== 'read' || ref.kind !== 'Lease') return undefined;
      reads += 1;
      if (reads === 3) clock.advance(3_600_000);
      // The holder is alive, and renews the Lease.
      const lease = cluster.get(LOCK_LEASE_REF);
      if (reads === 12 && lease !== null) cluster.put(LOCK_LEASE_REF, lease);
      return undefined;
    });

    expect(await store().acquire(secondRunHolder, signal)).toMatchObject({ kind: 'held', holder: 'run-1' });
    expect(clock.now() - start).toBeLessThan(3_600_000 + 30_000);
  });

  test('waits the full Lease duration instead of comparing `renewTime` with its own clock', async () => {
    const { store, clock, cluster } = await setUpRunWithLock();
    const lease = cluster.get(LOCK_LEASE_REF);
    const spec = { ...Object(lease?.['spec']), renewTime: '2001-01-01T00:00:00.000000Z' };
    if (lease !== null) cluster.put(LOCK_LEASE_REF, { ...lease, spec });
    const start = clock.now();

    const acquisition = await store().acquire(secondRunHolder, signal);

    expect(acquisition.kind).toBe('acquired');
    expect(clock.now() - start).toBe(30_000);
  });
});

describe('the clock of a suspended machine', () => {
  test('advances the clock across a suspension, so that the lock counts as possibly lost', async () => {
    const wall = { now: 1000 };
    const steady = { now: 1000 };
    const clock: Clock = createMonotonicClock(
      () => wall.now,
      () => steady.now,
    );
    const { store } = createStateStoreFixture();
    const first = store({ clock });
    await first.acquire(firstRunHolder, signal);
    // A suspended machine's monotonic clock stands still, but its wall clock is corrected.
    wall.now += 45_000;

    expect(clock.now()).toBeGreaterThanOrEqual(first.heldUntil() ?? 0);
  });
});
