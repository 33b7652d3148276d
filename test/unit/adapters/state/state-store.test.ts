import { describe, expect, test } from 'vitest';
import { MAX_STATE_BYTES } from '../../../../src/adapters/state/saved-rollout.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';
import {
  createStateStoreFixture,
  firstRunHolder,
  LOCK_LEASE_REF,
  matchLockLostTo,
  STATE_CONFIG_MAP_REF,
  secondRunHolder,
} from './store-fixture.ts';

const { signal } = new AbortController();

const editSavedState = (cluster: FakeCluster, change: (state: Record<string, unknown>) => unknown): void => {
  const object = cluster.get(STATE_CONFIG_MAP_REF);
  const data = Object(object?.['data']);
  const state: unknown = change(JSON.parse(data.state));
  if (object !== null) cluster.put(STATE_CONFIG_MAP_REF, { ...object, data: { state: JSON.stringify(state) } });
};

const setUpSavedState = async () => {
  const { store, cluster } = createStateStoreFixture();
  const first = store();
  await first.acquire(firstRunHolder, signal);
  await first.save(buildTestRollout(), signal);
  return { store, cluster, first };
};

describe('the saved state', () => {
  test('loads the state as it was saved, without open effects and cursors', async () => {
    const { store } = createStateStoreFixture();
    const rollout = updateRollout(buildTestRollout(), {
      effects: { pending: [{ id: 1, since: 0, kind: 'wake', at: 5 }] as const },
    });
    const first = store();
    await first.acquire(firstRunHolder, signal);

    const saved = await first.save(rollout, signal);
    const loaded = await store().load(signal);

    expect(saved).toEqual({ kind: 'saved' });
    const metrics = rollout.analysis.metrics.map((metric) => ({ ...metric, cursors: {} }));
    expect(loaded).toMatchObject({
      kind: 'open',
      saved: { kind: 'rollout', rollout: updateRollout(rollout, { effects: { pending: [] }, analysis: { metrics } }) },
      lock: { kind: 'held', holder: 'run-1', runUrl: firstRunHolder.runUrl },
    });
  });

  test('labels the state ConfigMap as managed by the action, and annotates it with the run’s URL', async () => {
    const { cluster } = await setUpSavedState();

    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.labels).toEqual({
      'app.kubernetes.io/managed-by': 'canary-rollout',
    });
    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations?.['canary-rollout.github.io/run-url']).toBe(
      firstRunHolder.runUrl,
    );
  });

  test('keeps the last save even if the previous save is slower', async () => {
    const { cluster, store } = createStateStoreFixture();
    const delaysMs = [50, 0];
    const send: Cluster['send'] = async (...args) => {
      const [request] = args;
      if (request.ref.kind === 'ConfigMap' && request.verb === 'patch')
        await new Promise((resolve) => setTimeout(resolve, delaysMs.shift() ?? 0));
      return cluster.send(...args);
    };
    const first = store({ cluster: { ...cluster, send } });
    await first.acquire(firstRunHolder, signal);
    const rollout = buildTestRollout();
    await Promise.all([
      first.save(updateRollout(rollout, { effects: { revision: 7 } }), signal),
      first.save(updateRollout(rollout, { effects: { revision: 8 } }), signal),
    ]);

    expect(await store().load(signal)).toMatchObject({ saved: { rollout: { effects: { revision: 8 } } } });
  });

  test('loads no state if there is no ConfigMap', async () => {
    expect(await createStateStoreFixture().store().load(signal)).toEqual({ kind: 'none', lock: null });
  });

  test('does not send a state that exceeds the size limit', async () => {
    const { store, cluster } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    const before = cluster.writes.length;

    const saved = await first.save(
      { ...buildTestRollout(), plan: buildTestPlan({ originalRoutes: 'x'.repeat(MAX_STATE_BYTES) }) },
      signal,
    );

    expect(saved).toMatchObject({ kind: 'failed', problem: { kind: 'invalid' }, isTooLarge: true });
    expect(cluster.writes.length).toBe(before);
  });

  test.each<[string, (state: Record<string, unknown>) => unknown, RegExp]>([
    ['of a newer version', (state) => ({ ...state, schemaVersion: 99 }), /newer version/],
    ['without a version', ({ schemaVersion: _version, ...state }) => state, /schemaVersion/],
    ['without a plan', ({ plan: _plan, ...state }) => state, /plan/],
    ['of another namespace', (state) => withTarget(state, { namespace: 'kube-system' }), /kube-system/],
    ['of another Deployment', (state) => withTarget(state, { deployment: 'billing' }), /billing/],
    ['with a name that is a path', (state) => withTarget(state, { canaryDeployment: '../../x' }), /canaryDeployment/],
    ['with a route of an unknown kind', (state) => withTarget(state, { routes: [SECRET_REF] }), /Secret shop\/y/],
    [
      'with a weight above 100%',
      (state) => ({
        ...state,
        traffic: { ...Object(state['traffic']), desired: { canary: 10_001, headerRouting: null, mirror: 0 } },
      }),
      /traffic\.desired\.canary/,
    ],
    ['in a step that is not planned', (state) => ({ ...state, step: 99 }), /step/],
    ['that is a list', () => [], /is invalid/],
    ['that is a string', () => 'promoted', /not a JSON object/],
  ])('reports a state %s as unreadable, with the reason', async (_name, change, why) => {
    const { store, cluster } = await setUpSavedState();
    editSavedState(cluster, change);

    const loaded = await store().load(signal);

    expect(loaded).toMatchObject({ kind: 'open', saved: { kind: 'unreadable', why: expect.stringMatching(why) } });
  });
});

const SECRET_REF = { apiVersion: 'v1', kind: 'Secret', plural: 'secrets', namespace: 'shop', name: 'y' };

const withTarget = (state: Record<string, unknown>, changes: Record<string, unknown>): unknown => {
  const plan = Object(state['plan']);
  return { ...state, plan: { ...plan, target: { ...plan.target, ...changes } } };
};

describe('the lock', () => {
  test('does not acquire a lock that is being renewed, and reports its holder and step', async () => {
    const { store, clock, cluster } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    await first.save(buildTestRollout(), signal);
    cluster.interfere((verb, ref) => {
      // The holder renews the Lease every 10s.
      if (verb === 'read' && ref.kind === 'Lease' && clock.now() % 10_000 === 0) bumpLeaseVersion(cluster);
      return undefined;
    });

    const second = await store().acquire(secondRunHolder, signal);

    expect(second).toMatchObject({
      kind: 'held',
      holder: 'run-1',
      runUrl: firstRunHolder.runUrl,
      holderStep: expect.any(String),
    });
  });

  test('takes over a lock after it has been unchanged for its full duration on the local clock', async () => {
    const { store, clock } = createStateStoreFixture();
    await store().acquire(firstRunHolder, signal);
    const start = clock.now();

    const second = await store().acquire(secondRunHolder, signal);

    expect(second).toEqual({ kind: 'acquired', token: 'token-2', rollout: null });
    expect(clock.now() - start).toBe(30_000);
  });

  test('lets the same holder reacquire the lock immediately, with a new token', async () => {
    const { store, clock } = createStateStoreFixture();
    await store().acquire(firstRunHolder, signal);
    const start = clock.now();

    const again = await store().acquire(firstRunHolder, signal);

    expect(again).toEqual({ kind: 'acquired', token: 'token-2', rollout: null });
    expect(clock.now()).toBe(start);
  });

  test('acquires a released lock immediately, with the state that was kept', async () => {
    const { store, clock } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    await first.save(buildTestRollout(), signal);
    await first.release(true, signal);
    const start = clock.now();

    const second = await store().acquire(secondRunHolder, signal);

    expect(second).toMatchObject({ kind: 'acquired', rollout: { kind: 'rollout' } });
    expect(clock.now()).toBe(start);
  });

  test('gives an expired lock to only one of two competing runs', async () => {
    const { store } = createStateStoreFixture();
    await store().acquire(firstRunHolder, signal);

    const results = await Promise.all([
      store().acquire(secondRunHolder, signal),
      store().acquire({ id: 'run-3', runUrl: null }, signal),
    ]);

    expect(results.map(({ kind }) => kind).sort()).toEqual(['acquired', 'held']);
  });

  test('rejects every renewal, save and release by a run whose lock was taken over', async () => {
    const { store, cluster, first } = await setUpSavedState();
    await store().acquire(secondRunHolder, signal);
    const before = cluster.get(STATE_CONFIG_MAP_REF);

    const results = [
      await first.renew(signal),
      await first.save({ ...buildTestRollout(), phase: 'promoted' }, signal),
      await first.release(false, signal),
      await first.release(true, signal),
    ];

    expect(results).toEqual(Array.from({ length: 4 }, () => matchLockLostTo('run-2')));
    expect(cluster.get(STATE_CONFIG_MAP_REF)).toEqual(before);
  });

  test('does not let a run that lost the lock create the state', async () => {
    const { store, cluster } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    const second = store();
    await second.acquire(secondRunHolder, signal);

    const staleSave = await first.save(buildTestRollout(), signal);

    expect(staleSave).toEqual(matchLockLostTo('run-2'));
    expect(cluster.get(STATE_CONFIG_MAP_REF)).toBeNull();
  });

  test('acquires the lock even if the response to creating the Lease was lost', async () => {
    const { store, cluster } = createStateStoreFixture();
    cluster.interfere((verb, ref, request) => {
      if (verb !== 'create' || ref.kind !== 'Lease' || request === null) return undefined;
      cluster.interfere(null);
      cluster.put(LOCK_LEASE_REF, request.body as unknown as KubeObject);
      return { kind: 'unreachable', message: 'socket hang up' };
    });

    expect(await store().acquire(firstRunHolder, signal)).toMatchObject({ kind: 'acquired' });
  });

  describe('acquiring the lock while the state cannot be read', () => {
    const unreachable = { kind: 'unreachable', message: '503' } as const;

    test('acquires the lock if reading the state fails only briefly', async () => {
      const { store, cluster } = createStateStoreFixture();
      let reads = 0;
      cluster.interfere((verb, ref) => {
        if (verb !== 'read' || ref.kind !== 'ConfigMap') return undefined;
        reads += 1;
        return reads <= 2 ? unreachable : undefined;
      });

      expect(await store().acquire(firstRunHolder, signal)).toMatchObject({ kind: 'acquired' });
    });

    test('deletes a new Lease if the state cannot be read, so that no run waits for it to expire', async () => {
      const { store, cluster } = createStateStoreFixture();
      cluster.interfere((_verb, ref) => (ref.kind === 'ConfigMap' ? unreachable : undefined));

      expect(await store().acquire(firstRunHolder, signal)).toMatchObject({ kind: 'failed', problem: unreachable });
      expect(cluster.get(LOCK_LEASE_REF)).toBeNull();
    });

    test('releases but keeps an existing rollout’s Lease if the state cannot be read', async () => {
      const { store, cluster } = createStateStoreFixture();
      const first = store();
      await first.acquire(secondRunHolder, signal);
      await first.save(buildTestRollout(), signal);
      await first.release(true, signal);
      cluster.interfere((_verb, ref) => (ref.kind === 'ConfigMap' ? unreachable : undefined));

      expect(await store().acquire(firstRunHolder, signal)).toMatchObject({ kind: 'failed' });
      expect(cluster.get(LOCK_LEASE_REF)?.['spec']).not.toHaveProperty('holderIdentity');
    });
  });

  test('loses the lock if the Lease is deleted before any state was saved', async () => {
    const { store, cluster } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    cluster.remove(LOCK_LEASE_REF);

    expect(await first.renew(signal)).toMatchObject({ kind: 'lost', how: expect.stringContaining('deleted') });
  });

  test('updates the Lease’s `renewTime` on renewal', async () => {
    const { store, cluster, clock } = createStateStoreFixture();
    const first = store();
    await first.acquire(firstRunHolder, signal);
    clock.advance(10_000);

    expect(await first.renew(signal)).toEqual({ kind: 'saved' });
    expect(cluster.get(LOCK_LEASE_REF)?.['spec']).toMatchObject({ renewTime: '2026-03-01T10:00:10.000000Z' });
  });

  test('fails to acquire the lock if creating the Lease is forbidden', async () => {
    const { store, cluster } = createStateStoreFixture();
    cluster.interfere((verb) => (verb === 'create' ? { kind: 'forbidden', message: 'no' } : undefined));

    expect(await store().acquire(firstRunHolder, signal)).toEqual({
      kind: 'failed',
      problem: { kind: 'forbidden', message: 'no' },
    });
  });
});

const bumpLeaseVersion = (cluster: FakeCluster): void => {
  const lease = cluster.get(LOCK_LEASE_REF);
  if (lease !== null) cluster.put(LOCK_LEASE_REF, lease);
};

describe('releasing the lock at the end of a rollout', () => {
  test('deletes both the state ConfigMap and the Lease at the end', async () => {
    const { cluster, first } = await setUpSavedState();

    const released = await first.release(false, signal);

    expect(released).toEqual({ kind: 'saved' });
    expect([cluster.get(STATE_CONFIG_MAP_REF), cluster.get(LOCK_LEASE_REF)]).toEqual([null, null]);
  });

  test('deletes the state and the Lease with uid and resourceVersion preconditions', async () => {
    const { cluster, first } = await setUpSavedState();

    await first.release(false, signal);

    const deletes = cluster.writes.filter(({ request }) => request.verb === 'delete');
    expect(deletes).toHaveLength(2);
    for (const { request } of deletes) {
      expect(request.body).toMatchObject({
        preconditions: { uid: expect.stringMatching(/^uid-/), resourceVersion: expect.stringMatching(/^\d+$/) },
      });
    }
  });
});
