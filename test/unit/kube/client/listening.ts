import { setImmediate as turn } from 'node:timers/promises';
import type { RolloutCommand } from '../../../../src/model/command.ts';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import type { StateStore } from '../../../../src/ports/state-store.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { aRollout } from '../../../fakes/rollout.ts';
import { ours, setUp } from '../../rollout/state/store-fixture.ts';

const { signal } = new AbortController();
export const COMMAND = 'canary-rollout.github.io/command';
export const BY = `${COMMAND}-by`;
export const ID = `${COMMAND}-id`;
export const ABORT: RolloutCommand = { name: 'abort', rolloutId: null, by: null, id: null, raw: 'abort' };

/** Sets up a run that holds the lock and has saved a rollout. Records the verb of every later API request. */
export const running = async (wrapCluster: (cluster: FakeCluster) => Cluster = (cluster) => cluster) => {
  const { cluster, clock, store } = setUp();
  const holderStore = store({ cluster: wrapCluster(cluster) });
  await holderStore.acquire(ours, signal);
  await holderStore.save(aRollout(), signal);
  const requestVerbs: string[] = [];
  cluster.interfere((verb) => void requestVerbs.push(verb));
  return { cluster, clock, store: holderStore, other: store(), asked: requestVerbs };
};

/** Collects the state store's commands until `stop` is called. `heard` holds the commands received so far. */
export const listen = (store: StateStore, shouldAcknowledge = false) => {
  const controller = new AbortController();
  const receivedCommands: RolloutCommand[] = [];
  const done = (async () => {
    for await (const command of store.commands(controller.signal)) {
      receivedCommands.push(command);
      if (shouldAcknowledge) await store.acknowledge(command, signal);
    }
  })();
  const stop = async (): Promise<readonly RolloutCommand[]> => {
    controller.abort();
    await done;
    return receivedCommands;
  };
  return { heard: receivedCommands, stop };
};

/** Yields to the event loop `count` times, so that other tasks can run. Each sleep on the fake clock takes one turn. */
export const turns = async (count: number): Promise<void> => {
  for (let index = 0; index < count; index += 1) await turn();
};
