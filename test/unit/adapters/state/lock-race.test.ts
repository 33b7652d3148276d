import { describe, expect, test } from 'vitest';
import { createStateStore } from '../../../../src/adapters/state/state-store.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import type { StateStore } from '../../../../src/base/ports/state-store.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import {
  createSimulationRandom,
  createTimeSimulation,
  type SimulatedMachine,
  type TimeSimulation,
} from '../cluster/simulation.ts';
import { LOCK_LEASE_REF, SAVED_HTTP_ROUTE_KIND, STATE_CONFIG_MAP_REF } from './store-fixture.ts';

const { signal } = new AbortController();
const RUNNER_COUNT = 4;
const TOKEN_ANNOTATION = 'canary-rollout.github.io/token';

interface RaceSimulation {
  readonly time: TimeSimulation;
  readonly cluster: FakeCluster;
  readonly random: () => number;
  /** Maps each fencing token to the id of its run. */
  readonly owners: Map<string, string>;
  readonly faults: string[];
  holdings: number;
  takeovers: number;
}

const isChanceHit = (world: RaceSimulation, probability: number): boolean => world.random() < probability;
const drawIntegerBelow = (world: RaceSimulation, limit: number): number => Math.floor(world.random() * limit);

/**
 * Wraps the cluster in a network that delays requests and responses, sometimes by up to 40s, and loses some responses.
 */
const createUnreliableCluster = (world: RaceSimulation): Cluster => {
  const waitForNetwork = (): Promise<void> =>
    world.time.sleep(isChanceHit(world, 0.02) ? drawIntegerBelow(world, 40_000) : 1 + drawIntegerBelow(world, 150));
  return {
    ...world.cluster,
    read: async (ref, abortSignal) => {
      await waitForNetwork();
      const response = await world.cluster.read(ref, abortSignal);
      await waitForNetwork();
      return isChanceHit(world, 0.02) ? { kind: 'unreachable', message: 'lost' } : response;
    },
    send: async (request, options) => {
      await waitForNetwork();
      const before = Object(world.cluster.get(STATE_CONFIG_MAP_REF)?.['data'])['state'];
      const response = await world.cluster.send(request, options);
      const after = world.cluster.get(STATE_CONFIG_MAP_REF);
      const state = Object(after?.['data'])['state'];
      const writer = state === undefined ? null : JSON.parse(state).holder.id;
      const owner = world.owners.get(after?.metadata.annotations?.[TOKEN_ANNOTATION] ?? '');
      if (state !== before && state !== undefined && writer !== owner) {
        world.faults.push(`${world.time.now()}: ${writer} saved while ${owner} had the state`);
      }
      await waitForNetwork();
      return isChanceHit(world, 0.05) ? { kind: 'unreachable', message: 'lost' } : response;
    },
  };
};

/** Simulates a runner that starts one run after another. Runs may finish, be killed or be suspended for a while. */
const runRunnerForever = async (
  world: RaceSimulation,
  machine: SimulatedMachine,
  name: string,
  stores: Map<string, StateStore>,
): Promise<void> => {
  const clock = world.time.clock(machine);
  for (let run = 0; ; run += 1) {
    const id = `${name}-${run}`;
    const store = createStateStore({
      cluster: createUnreliableCluster(world),
      namespace: 'shop',
      deployment: 'checkout',
      clock,
      randomToken: () => {
        const token = `token-of-${id}-${world.owners.size}`;
        world.owners.set(token, id);
        return token;
      },
      routeKinds: [SAVED_HTTP_ROUTE_KIND],
    });
    stores.set(name, store);
    const acquisition = await store.acquire({ id, runUrl: null }, signal);
    if (acquisition.kind === 'acquired') {
      world.takeovers += 1;
      await holdLockForAWhile(world, machine, store);
    }
    await clock.sleepUntil(clock.now() + drawIntegerBelow(world, 8000), signal);
  }
};

const holdLockForAWhile = async (
  world: RaceSimulation,
  machine: SimulatedMachine,
  store: StateStore,
): Promise<void> => {
  const clock = world.time.clock(machine);
  for (let ticks = drawIntegerBelow(world, 8); ticks > 0; ticks -= 1) {
    await store.save(buildTestRollout(), signal);
    await clock.sleepUntil(clock.now() + 10_000, signal);
    if (isChanceHit(world, 0.1)) machine.pausedUntil = world.time.now() + drawIntegerBelow(world, 90_000);
    const renewed = await store.renew(signal);
    if (renewed.kind === 'lost') return;
  }
  // Half of the runs are killed instead of releasing the lock, so the next run finds their Lease.
  if (isChanceHit(world, 0.5)) await store.release(isChanceHit(world, 0.5), signal);
};

const runLockRace = async (seed: number, deletesLease: boolean): Promise<RaceSimulation> => {
  const world: RaceSimulation = {
    time: createTimeSimulation(),
    cluster: createFakeCluster(),
    random: createSimulationRandom(seed),
    owners: new Map(),
    faults: [],
    holdings: 0,
    takeovers: 0,
  };
  const stores = new Map<string, StateStore>();
  const machines = Array.from(
    { length: RUNNER_COUNT },
    (): SimulatedMachine => ({ offset: drawIntegerBelow(world, 1e9), pausedUntil: 0 }),
  );
  for (const [index, machine] of machines.entries()) void runRunnerForever(world, machine, `run-${index}`, stores);
  const deleteLease = async (): Promise<void> => {
    for (;;) {
      await world.time.sleep(20_000 + drawIntegerBelow(world, 60_000));
      world.cluster.remove(LOCK_LEASE_REF);
    }
  };
  if (deletesLease) void deleteLease();
  await world.time.run(600_000, () => {
    const believedHolders = machines.filter((machine, index) => {
      const until = stores.get(`run-${index}`)?.heldUntil() ?? null;
      return until !== null && world.time.now() + machine.offset < until;
    });
    if (believedHolders.length === 1) world.holdings += 1;
    if (believedHolders.length > 1 && !deletesLease)
      world.faults.push(`${world.time.now()}: ${believedHolders.length} runs are sure of the lock`);
  });
  return world;
};

const FIRST_SEED = 4100;
const SEEDS = Array.from({ length: 6 }, (_, index) => FIRST_SEED + index);

describe('competing runs with slow networks, lost responses, pauses and clocks that differ by days', () => {
  test.each(SEEDS)(
    'two runs never both believe they hold the lock, and never overwrite each other’s state (seed %i)',
    async (seed) => {
      const world = await runLockRace(seed, false);

      expect(world.faults).toEqual([]);
      expect(world.takeovers).toBeGreaterThan(3);
      expect(world.holdings).toBeGreaterThan(50);
    },
  );

  test.each(SEEDS)(
    'runs never overwrite each other’s state, even if the Lease keeps being deleted (seed %i)',
    async (seed) => {
      const world = await runLockRace(seed, true);

      expect(world.faults).toEqual([]);
      expect(world.takeovers).toBeGreaterThan(3);
    },
  );
});
