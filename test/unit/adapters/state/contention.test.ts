import { describe, expect, test } from 'vitest';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import {
  createStateStoreFixture,
  firstRunHolder,
  LOCK_LEASE_REF,
  STATE_CONFIG_MAP_REF,
  secondRunHolder,
} from './store-fixture.ts';

const { signal } = new AbortController();

const setUpSavedState = async () => {
  const { store, cluster } = createStateStoreFixture();
  const first = store();
  await first.acquire(firstRunHolder, signal);
  await first.save(buildTestRollout(), signal);
  return { store, cluster, first };
};

describe('releasing the lock and the state', () => {
  test.each([
    ['Lease', 'conflict', 1, 'saved'],
    ['Lease', 'conflict', 99, 'failed'],
    ['Lease', 'missing', 99, 'saved'],
    ['Lease', 'forbidden', 1, 'failed'],
    ['ConfigMap', 'conflict', 1, 'saved'],
    ['ConfigMap', 'conflict', 99, 'failed'],
  ] as const)(
    'deleting the %s with the response %s, up to %i times, counts as %s',
    async (object, kind, times, expected) => {
      const { cluster, first } = await setUpSavedState();
      let attempts = 0;
      cluster.interfere((verb, ref) => {
        if (verb !== 'delete' || ref.kind !== object) return undefined;
        attempts += 1;
        return attempts <= times ? { kind, message: '' } : undefined;
      });

      expect((await first.release(false, signal)).kind).toBe(expected);
    },
  );

  test.each([
    ['read', [LOCK_LEASE_REF, STATE_CONFIG_MAP_REF]],
    ['delete', [LOCK_LEASE_REF]],
  ])('keeps the objects that another run claims just before the request to %s the state', async (when, refs) => {
    const { cluster, first } = await setUpSavedState();
    cluster.interfere((verb, { kind }) => {
      if (verb !== when || kind !== 'ConfigMap') return undefined;
      for (const ref of refs)
        cluster.put(ref, JSON.parse(JSON.stringify(cluster.get(ref)).replaceAll('token-1', 'token-2')));
      return undefined;
    });

    expect((await first.release(false, signal)).kind).toBe('lost');
    expect(refs.map((ref) => cluster.get(ref))).not.toContain(null);
  });
});

describe('writing the state', () => {
  test('writes nothing without the lock', async () => {
    const { store, cluster } = createStateStoreFixture();

    expect((await store().save(buildTestRollout(), signal)).kind).toBe('lost');
    expect(cluster.writes).toEqual([]);
  });

  test.each(['Lease', 'ConfigMap'])('does not take over if every patch of the %s conflicts', async (kind) => {
    const { store, cluster, first } = await setUpSavedState();
    await first.release(true, signal);
    cluster.interfere((verb, ref) =>
      verb === 'patch' && ref.kind === kind ? { kind: 'conflict', message: '' } : undefined,
    );

    expect(await store().acquire(secondRunHolder, signal)).toMatchObject({
      kind: 'failed',
      problem: { kind: 'conflict' },
    });
    expect(await store().load(signal)).toMatchObject({ kind: 'open', lock: null });
  });
});

describe('a reservation', () => {
  const setUpReservation = async () => {
    const fixture = await setUpSavedState();
    const cart = fixture.first.openOther('cart');
    await cart.acquire(firstRunHolder, signal);
    await cart.saveReservation('checkout', signal);
    return { ...fixture, cart };
  };

  test("has no effect if its owner's rollout does not include the Deployment", async () => {
    const { cart } = await setUpReservation();

    expect((await cart.load(signal)).kind).toBe('none');
  });

  test.each([LOCK_LEASE_REF, STATE_CONFIG_MAP_REF])(
    "holds if its owner's $kind cannot be read",
    async ({ kind, name }) => {
      const { cart, cluster } = await setUpReservation();
      cluster.interfere((_, ref) =>
        ref.kind === kind && 'name' in ref && ref.name === name ? { kind: 'forbidden', message: '' } : undefined,
      );

      expect(await cart.load(signal)).toMatchObject({ saved: { kind: 'reserved', owner: 'checkout' } });
    },
  );

  test("holds if its owner's state cannot be parsed", async () => {
    const { cart, cluster, first } = await setUpReservation();
    await first.release(true, signal);
    cluster.put(STATE_CONFIG_MAP_REF, { ...Object(cluster.get(STATE_CONFIG_MAP_REF)), data: {} });

    expect(await cart.load(signal)).toMatchObject({ saved: { kind: 'reserved', owner: 'checkout' } });
  });
});
