import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { WatchEvent } from '../../../../src/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { annotate, STATE, withWatch } from '../../rollout/state/store-fixture.ts';
import { COMMAND, listen, running, turns } from './listening.ts';

const { signal } = new AbortController();

describe('a watch', () => {
  test('that is refused is replaced by a look every four seconds, and tried again after a minute', async () => {
    const { clock, store, cluster } = await running();
    const asked: [string, number][] = [];
    const start = clock.now();
    cluster.interfere((verb) => {
      asked.push([verb, clock.now() - start]);
      return verb === 'watch' ? { kind: 'forbidden', message: 'no' } : undefined;
    });
    const ear = listen(store);

    while (clock.now() < start + 90_000) await turn();
    await ear.stop();

    const inFirst = asked.filter(([, at]) => at < 60_000);
    expect(inFirst.filter(([verb]) => verb === 'read').map(([, at]) => at)).toEqual(
      Array.from({ length: 15 }, (_, index) => index * 4000),
    );
    expect(asked.filter(([verb]) => verb === 'watch').map(([, at]) => at)).toEqual([0, 60_000]);
  });

  test('that something on its way holds back is given up after two seconds', async () => {
    const { clock, store, cluster } = await running((all) => withWatch(all, (_ref, over) => silent(over)));
    const start = clock.now();
    annotate(cluster, { [COMMAND]: 'abort' });
    const ear = listen(store);

    while (ear.heard.length === 0) await turn();
    const heardAfter = clock.now() - start;
    await ear.stop();

    expect(heardAfter).toBe(2000);
  });

  test('whose connection died unnoticed misses a command for thirteen seconds at most', async () => {
    const first = async function* (all: FakeCluster, over: AbortSignal): AsyncGenerator<WatchEvent> {
      const object = all.get(STATE);
      if (object !== null) yield { type: 'ADDED', object };
      yield* silent(over);
    };
    let opened = 0;
    const { clock, store, cluster } = await running((all) =>
      withWatch(all, (ref, over) => {
        opened += 1;
        return opened === 1 ? first(all, over) : all.watch(ref, over);
      }),
    );
    const ear = listen(store);
    await turns(1);
    const start = clock.now();
    annotate(cluster, { [COMMAND]: 'abort' });

    while (ear.heard.length === 0) await turn();
    const heardAfter = clock.now() - start;
    await ear.stop();

    expect(heardAfter).toBeLessThanOrEqual(13_000);
    expect(opened).toBe(2);
  });

  test('that the server ends is opened again, and what stood there already is no news', async () => {
    let opened = 0;
    const { clock, store, cluster } = await running((all) =>
      withWatch(all, async function* () {
        opened += 1;
        const object = all.get(STATE);
        if (object !== null) yield { type: 'ADDED', object };
        await clock.sleepUntil(clock.now() + 240_000, signal);
      }),
    );
    annotate(cluster, { [COMMAND]: 'pause' });
    const ear = listen(store);

    while (opened < 4) await turn();

    expect(await ear.stop()).toHaveLength(1);
  });

  test('that is a little behind a read is not opened again', async () => {
    let opened = 0;
    const { clock, store, cluster } = await running((all) =>
      withWatch(all, (ref, over) => {
        opened += 1;
        return all.watch(ref, over);
      }),
    );
    const ear = listen(store);
    await turns(1);
    cluster.interfere((verb) => {
      // Saved just before the read that the silence asks for: its event is on its way.
      if (verb === 'read') annotate(cluster, { saved: String(clock.now()) });
      return undefined;
    });
    const start = clock.now();

    while (clock.now() < start + 120_000) await turn();
    await ear.stop();

    expect(opened).toBe(1);
  });

  test('that works costs at most six requests a minute', async () => {
    const { clock, store, asked } = await running();
    const start = clock.now();
    const ear = listen(store);

    while (clock.now() < start + 600_000) await turn();
    await ear.stop();

    expect(asked.length / 10).toBeLessThanOrEqual(6);
  });
});

const silent = async function* (over: AbortSignal): AsyncGenerator<WatchEvent> {
  await new Promise((resolve) => over.addEventListener('abort', resolve, { once: true }));
};
