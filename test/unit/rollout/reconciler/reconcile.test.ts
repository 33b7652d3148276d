import { describe, expect, test } from 'vitest';
import type { JournalEntry } from '../../../../src/model/journal.ts';
import type { Plan } from '../../../../src/model/plan.ts';
import type { Rollout, VersionStatus } from '../../../../src/model/rollout.ts';
import type { TrafficRouter } from '../../../../src/ports/traffic-router.ts';
import type { Workload } from '../../../../src/ports/workload.ts';
import { reopenSavedRollout } from '../../../../src/rollout/machine/reopen.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import type { ReconcileContext } from '../../../../src/rollout/reconciler/context.ts';
import { runReconcileLoop } from '../../../../src/rollout/reconciler/reconcile.ts';
import { asRecord } from '../../../../src/util/shape.ts';
import { problem } from '../../../../src/util/units.ts';
import { fakeClock } from '../../../fakes/clock.ts';
import { type FakeCluster, fakeCluster } from '../../../fakes/cluster.ts';
import {
  aContext,
  aPlan,
  aRoute,
  aService,
  aStore,
  CANARY_SERVICE,
  MARKS,
  ROUTE,
  router,
  STABLE_SERVICE,
  workload,
} from './adapters.ts';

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

/** Both arms are up, always. */
const ready: Workload = { ...workload, observe: () => ({ stable: arm('template-1'), canary: arm('template-2') }) };

const quick: Plan = aPlan({ metrics: [], steps: aPlan().steps.slice(0, 2) });

interface Driven {
  readonly rollout: Rollout;
  readonly cluster: FakeCluster;
  readonly journal: readonly JournalEntry[];
}

/** `each` may interfere after every turn. */
const run = async (
  change: Partial<ReconcileContext> = {},
  each: (rollout: Rollout, cluster: FakeCluster) => void = () => undefined,
  { saved, prepare }: { readonly saved?: Rollout; readonly prepare?: (cluster: FakeCluster) => void } = {},
): Promise<Driven> => {
  const cluster = fakeCluster({
    objects: [aRoute(0, {}), aService('checkout', 'checkout'), aService('checkout-canary', 'checkout-canary')],
  });
  prepare?.(cluster);
  const journal: JournalEntry[] = [];
  const context = aContext(cluster, { workload: ready, log: (entry) => journal.push(entry), ...change });
  let rollout = saved ?? createInitialRollout(quick, context.clock.now());
  for await (const next of runReconcileLoop(context, rollout)) {
    rollout = next;
    each(next, cluster);
  }
  return { rollout, cluster, journal };
};

const weights = ({ cluster }: Driven): readonly unknown[] =>
  cluster.writes.flatMap(({ request }) => {
    if (request.ref.kind !== 'Split' || !Array.isArray(request.body)) return [];
    return request.body.flatMap((operation) =>
      operation?.path === '/spec/weight' && operation?.op === 'add' ? [operation.value] : [],
    );
  });

const weightOf = (cluster: FakeCluster): unknown => asRecord(cluster.get(ROUTE)?.['spec'])['weight'];

describe('the loop', () => {
  test('carries a release to its promotion', async () => {
    const driven = await run();

    expect(driven.rollout.phase).toBe('promoted');
    expect(weights(driven)).toEqual([500, 2_000, 10_000, 8_000, 0]);
    expect(driven.cluster.get(ROUTE)?.metadata.annotations).toEqual({});
  });

  test('points the canary Service at stable, and halts, when the route cannot be read any more', async () => {
    let isBroken = false;
    const broken: TrafficRouter = {
      ...router,
      listUnreadableRoutes: () => (isBroken ? [ROUTE] : []),
      current: (...args) => (isBroken ? problem('it cannot be read') : router.current(...args)),
      plan: (...args) => (isBroken ? problem('it cannot be read') : router.plan(...args)),
      planRollback: (...args) => (isBroken ? [] : router.planRollback(...args)),
    };

    const driven = await run({ router: broken }, ({ stage, step }) => {
      if (stage.name === 'bake' && step === 1) isBroken = true;
    });

    expect(driven.rollout).toMatchObject({ phase: 'halted', stage: { name: 'restore-route' } });
    expect(driven.cluster.get(CANARY_SERVICE)?.['spec']).toEqual(driven.cluster.get(STABLE_SERVICE)?.['spec']);
    expect(weights(driven)).toEqual([500, 2_000]);
  });

  test('halts when the version of the route is served no more, also after another run took over', async () => {
    const lose = (cluster: FakeCluster): void => {
      cluster.discover = async (types) => ({ kind: 'ok', value: types.map(() => ['example.com/v2']) });
      cluster.interfere((_verb, { kind }) => (kind === 'Split' ? { kind: 'missing', message: '404' } : undefined));
    };
    const shifted: Rollout[] = [];

    const driven = await run({}, (rollout, cluster) => {
      if (rollout.stage.name !== 'bake' || rollout.step !== 1 || shifted.length > 0) return;
      shifted.push(rollout);
      lose(cluster);
    });
    const [saved = driven.rollout] = shifted;
    const why = { code: 'cancelled', text: 'the run ended', metric: null } as const;
    const prepare = (cluster: FakeCluster): void => {
      cluster.put(CANARY_SERVICE, aService('checkout-canary', 'checkout-canary', MARKS));
      lose(cluster);
    };
    const resumed = await run({}, undefined, { saved: reopenSavedRollout(saved, why, saved.startedAt), prepare });

    for (const { rollout, cluster } of [driven, resumed]) {
      expect(rollout.phase).toBe('halted');
      expect(cluster.get(CANARY_SERVICE)?.['spec']).toEqual(cluster.get(STABLE_SERVICE)?.['spec']);
    }
  });

  test('returns the traffic when it is cancelled', async () => {
    const stop = new AbortController();

    const driven = await run({ cancelled: stop.signal }, ({ stage, step }) => {
      if (stage.name === 'bake' && step === 1) stop.abort();
    });

    expect(driven.rollout).toMatchObject({ phase: 'rolled-back', reason: { code: 'cancelled' } });
    expect(weights(driven)).toEqual([500, 2_000, 0]);
  });

  test('does not overwrite weights that somebody changed after the last look of a step', async () => {
    const driven = await run({}, ({ stage, step }, cluster) => {
      if (stage.name === 'shift' && step === 1 && weightOf(cluster) === 500) cluster.put(ROUTE, aRoute(3_300));
    });

    expect(driven.rollout).toMatchObject({ phase: 'rolled-back', reason: { code: 'route-changed' } });
    expect(weights(driven)).toEqual([500, 0]);
  });

  test('takes a weight of its own whose answer was lost for no change by others', async () => {
    let lost = 0;
    const driven = await run({}, ({ stage, step }, cluster) => {
      cluster.interfere((verb, { kind }) => {
        if (stage.name !== 'shift' || step !== 1 || verb !== 'patch' || kind !== 'Split' || lost > 0) return undefined;
        lost += 1;
        cluster.put(ROUTE, aRoute(2_000));
        return { kind: 'unreachable', message: 'connection reset' };
      });
    });

    expect(lost).toBe(1);
    expect(driven.rollout.phase).toBe('promoted');
  });

  test('sets the weight again that was changed while no run drove the rollout', async () => {
    const held: Rollout[] = [];
    await run({}, (rollout) => {
      if (rollout.stage.name === 'bake' && rollout.step === 0 && held.length === 0) held.push(rollout);
    });
    const [saved] = held;
    if (saved === undefined) throw new Error('no weight was held');

    const resumed = await run({}, undefined, {
      saved: reopenSavedRollout(saved, null, saved.startedAt),
      prepare: (cluster) => cluster.put(ROUTE, aRoute(0)),
    });

    expect(resumed.rollout.phase).toBe('promoted');
    expect(weights(resumed)).toEqual([500, 2_000, 10_000, 8_000, 0]);
  });

  test('touches no weight when it was cancelled before it began', async () => {
    const driven = await run({ cancelled: AbortSignal.abort() });

    expect(driven.rollout.phase).toBe('rolled-back');
    expect(weights(driven)).toEqual([]);
  });

  test('writes nothing more when the lock is lost', async () => {
    let isLost = false;
    const store = aStore({
      save: async () => (isLost ? { kind: 'lost', how: 'run 9 took the lock' } : { kind: 'saved' }),
    });

    const driven = await run({ store }, ({ stage }) => {
      isLost = stage.name === 'bake';
    });

    expect(driven.rollout).toMatchObject({ phase: 'halted', reason: { code: 'lock-lost' } });
    expect(weights(driven)).toEqual([500]);
  });

  test('asks whose rollout it is before it calls one failed that its machine slept through', async () => {
    const clock = fakeClock();
    let sleptUntil = 0;
    const store = aStore({
      heldUntil: () => (sleptUntil > 0 ? sleptUntil - 60_000 : Number.POSITIVE_INFINITY),
      renew: async () => (sleptUntil > 0 ? { kind: 'lost', how: 'run 9 took the lock' } : { kind: 'saved' }),
    });

    const driven = await run({ store, clock }, ({ stage, step }) => {
      if (stage.name !== 'shift' || step !== 1 || sleptUntil > 0) return;
      clock.advance(120_000);
      sleptUntil = clock.now();
    });

    expect(driven.rollout).toMatchObject({ phase: 'halted', reason: { code: 'lock-lost' } });
    expect(weights(driven)).toEqual([500]);
  });

  test('is not disturbed by a store that throws while the lease is renewed', async () => {
    const store = aStore({ renew: () => Promise.reject(new Error('aborted')) });

    expect((await run({ store })).rollout.phase).toBe('promoted');
  });

  test('takes an adapter that throws for a failed write, and says so', async () => {
    let left = 1;
    const breaking: Workload = {
      ...ready,
      plan: (...given) => {
        left -= 1;
        if (left === 0) throw new Error('a defect');
        return ready.plan(...given);
      },
    };

    const driven = await run({ workload: breaking });

    expect(driven.rollout.phase).toBe('promoted');
    expect(driven.journal.map(({ text }) => text)).toContain('Could not apply a change: a defect');
  });

  test('saves what a forward write needs before it sends it', async () => {
    const order: string[] = [];
    const store = aStore({
      save: async ({ stage }) => {
        order.push(`save ${stage.name}`);
        return { kind: 'saved' };
      },
    });

    await run({ store }, (_, cluster) => {
      cluster.interfere((verb, ref) => {
        if (verb === 'patch' && ref.kind === 'Split') order.push('patch');
        return undefined;
      });
    });

    const shift = order.indexOf('save shift');
    expect(order.slice(shift, shift + 2)).toEqual(['save shift', 'patch']);
  });
});
