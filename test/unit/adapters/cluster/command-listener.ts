import { setImmediate as turn } from 'node:timers/promises';
import type { RolloutCommand } from '../../../../src/base/model/command.ts';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import type { StateStore } from '../../../../src/base/ports/state-store.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';
import { createStateStoreFixture, firstRunHolder } from '../state/store-fixture.ts';

const { signal } = new AbortController();
export const TEST_COMMAND_ANNOTATION = 'canary-rollout.github.io/command';
export const TEST_COMMAND_BY_ANNOTATION = `${TEST_COMMAND_ANNOTATION}-by`;
export const TEST_COMMAND_ID_ANNOTATION = `${TEST_COMMAND_ANNOTATION}-id`;
export const ANONYMOUS_ABORT_COMMAND: RolloutCommand = {
  name: 'abort',
  rolloutId: null,
  sender: null,
  id: null,
  annotationValue: 'abort',
};

/** Sets up a run that holds the lock and has saved a rollout. Records the verb of every later API request. */
export const setUpRunningRollout = async (wrapCluster: (cluster: FakeCluster) => Cluster = (cluster) => cluster) => {
  const { cluster, clock, store } = createStateStoreFixture();
  const holderStore = store({ cluster: wrapCluster(cluster) });
  await holderStore.acquire(firstRunHolder, signal);
  await holderStore.save(buildTestRollout(), signal);
  const requestVerbs: string[] = [];
  cluster.interfere((verb) => void requestVerbs.push(verb));
  return { cluster, clock, store: holderStore, other: store(), asked: requestVerbs };
};

/** Collects the state store's commands until `stop` is called. `heard` holds the commands received so far. */
export const listenForCommands = (store: StateStore, shouldAcknowledge = false) => {
  const controller = new AbortController();
  const receivedCommands: RolloutCommand[] = [];
  const done = (async () => {
    for await (const command of store.watchCommands(controller.signal)) {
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
export const waitEventLoopTurns = async (count: number): Promise<void> => {
  for (let index = 0; index < count; index += 1) await turn();
};
