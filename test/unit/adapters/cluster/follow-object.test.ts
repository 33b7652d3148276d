import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { WatchEvent } from '../../../../src/base/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { annotateStateConfigMap, STATE_CONFIG_MAP_REF, withCustomWatch } from '../state/store-fixture.ts';
import {
  listenForCommands,
  setUpRunningRollout,
  TEST_COMMAND_ANNOTATION,
  waitEventLoopTurns,
} from './command-listener.ts';

const { signal } = new AbortController();

describe("the watch on the rollout's state", () => {
  test('polls every four seconds if the watch is forbidden, and retries the watch after a minute', async () => {
    const { clock, store, cluster } = await setUpRunningRollout();
    const requests: [string, number][] = [];
    const start = clock.now();
    cluster.interfere((verb) => {
      requests.push([verb, clock.now() - start]);
      return verb === 'watch' ? { kind: 'forbidden', message: 'no' } : undefined;
    });
    const listener = listenForCommands(store);

    while (clock.now() < start + 90_000) await turn();
    await listener.stop();

    const firstMinute = requests.filter(([, at]) => at < 60_000);
    expect(firstMinute.filter(([verb]) => verb === 'read').map(([, at]) => at)).toEqual(
      Array.from({ length: 15 }, (_, index) => index * 4000),
    );
    expect(requests.filter(([verb]) => verb === 'watch').map(([, at]) => at)).toEqual([0, 60_000]);
  });

  test('falls back to a read after two seconds if the watch delivers no first event', async () => {
    const { clock, store, cluster } = await setUpRunningRollout((fakeCluster) =>
      withCustomWatch(fakeCluster, (_ref, watchSignal) => watchWithoutEvents(watchSignal)),
    );
    const start = clock.now();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });
    const listener = listenForCommands(store);

    while (listener.heard.length === 0) await turn();
    const delayMs = clock.now() - start;
    await listener.stop();

    expect(delayMs).toBe(2000);
  });

  test('receives a command within 13 seconds if the watch connection dies silently', async () => {
    const watchThatGoesSilent = async function* (
      fakeCluster: FakeCluster,
      watchSignal: AbortSignal,
    ): AsyncGenerator<WatchEvent> {
      const object = fakeCluster.get(STATE_CONFIG_MAP_REF);
      if (object !== null) yield { type: 'ADDED', object };
      yield* watchWithoutEvents(watchSignal);
    };
    let watchCount = 0;
    const { clock, store, cluster } = await setUpRunningRollout((fakeCluster) =>
      withCustomWatch(fakeCluster, (ref, watchSignal) => {
        watchCount += 1;
        return watchCount === 1 ? watchThatGoesSilent(fakeCluster, watchSignal) : fakeCluster.watch(ref, watchSignal);
      }),
    );
    const listener = listenForCommands(store);
    await waitEventLoopTurns(1);
    const start = clock.now();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });

    while (listener.heard.length === 0) await turn();
    const delayMs = clock.now() - start;
    await listener.stop();

    expect(delayMs).toBeLessThanOrEqual(13_000);
    expect(watchCount).toBe(2);
  });

  test('reopens a watch that the server ends, without delivering the same command twice', async () => {
    let watchCount = 0;
    const { clock, store, cluster } = await setUpRunningRollout((fakeCluster) =>
      withCustomWatch(fakeCluster, async function* () {
        watchCount += 1;
        const object = fakeCluster.get(STATE_CONFIG_MAP_REF);
        if (object !== null) yield { type: 'ADDED', object };
        await clock.sleepUntil(clock.now() + 240_000, signal);
      }),
    );
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'pause' });
    const listener = listenForCommands(store);

    while (watchCount < 4) await turn();

    expect(await listener.stop()).toHaveLength(1);
  });

  test('does not reopen a watch that lags slightly behind a read', async () => {
    let watchCount = 0;
    const { clock, store, cluster } = await setUpRunningRollout((fakeCluster) =>
      withCustomWatch(fakeCluster, (ref, watchSignal) => {
        watchCount += 1;
        return fakeCluster.watch(ref, watchSignal);
      }),
    );
    const listener = listenForCommands(store);
    await waitEventLoopTurns(1);
    cluster.interfere((verb) => {
      // The state changes just before the read that checks an idle watch, so its watch event is still in flight.
      if (verb === 'read') annotateStateConfigMap(cluster, { saved: String(clock.now()) });
      return undefined;
    });
    const start = clock.now();

    while (clock.now() < start + 120_000) await turn();
    await listener.stop();

    expect(watchCount).toBe(1);
  });

  test('a healthy watch costs at most six API requests a minute', async () => {
    const { clock, store, asked } = await setUpRunningRollout();
    const start = clock.now();
    const listener = listenForCommands(store);

    while (clock.now() < start + 600_000) await turn();
    await listener.stop();

    expect(asked.length / 10).toBeLessThanOrEqual(6);
  });
});

const watchWithoutEvents = async function* (watchSignal: AbortSignal): AsyncGenerator<WatchEvent> {
  await new Promise((resolve) => watchSignal.addEventListener('abort', resolve, { once: true }));
};
