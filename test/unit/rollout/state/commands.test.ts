import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { ABORT, BY, COMMAND, ID, listen, running, turns } from '../../kube/client/listening.ts';
import { annotate, kubectlAnnotate, STATE, withWatch } from './store-fixture.ts';

const { signal } = new AbortController();

const refused = (cluster: FakeCluster): Cluster => withWatch(cluster, async function* () {});

describe('commands', () => {
  test('come by a watch of the one name, without a request each', async () => {
    const { cluster, store, asked } = await running();
    const ear = listen(store);
    await turns(1);
    const before = asked.filter((verb) => verb === 'read').length;

    annotate(cluster, { [COMMAND]: 'abort@r-812-1' });
    await turns(1);
    const heard = await ear.stop();

    expect(heard).toMatchObject([{ name: 'abort', rolloutId: 'r-812-1', by: null }]);
    expect([before, asked.filter((verb) => verb === 'watch').length]).toEqual([0, 1]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', refused],
  ])('given by hand one after the other act each, %s', async (_how, watching) => {
    const { cluster, store } = await running(watching);
    const ear = listen(store, true);
    await turns(3);

    for (const name of ['pause', 'resume', 'pause', 'pause']) {
      annotate(cluster, { [COMMAND]: name });
      await turns(6);
    }

    expect((await ear.stop()).map(({ name }) => name)).toEqual(['pause', 'resume', 'pause', 'pause']);
    expect(cluster.get(STATE)?.metadata.annotations).not.toHaveProperty([COMMAND]);
  });

  test('that stand there unacknowledged come once', async () => {
    const { cluster, store } = await running(refused);
    annotate(cluster, { [COMMAND]: 'pause' });
    const ear = listen(store);

    await turns(20);

    expect(await ear.stop()).toHaveLength(1);
  });

  test('equal to one before, with another id, are another', async () => {
    const { cluster, store } = await running();
    const ear = listen(store);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: '1' });
    await turns(2);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: '2' });
    await turns(2);

    const heard = await ear.stop();

    expect(heard.map(({ by, id }) => [by, id])).toEqual([
      ['mona', '1'],
      ['mona', '2'],
    ]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', refused],
  ])('that kubectl repeats before the first was acknowledged are heard each, %s', async (_how, watching) => {
    const { cluster, store } = await running(watching);
    const ear = listen(store);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    await turns(6);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    const [first] = ear.heard;

    if (first !== undefined) await store.acknowledge(first, signal);
    await turns(6);
    const heard = await ear.stop();

    expect(heard.map(({ name }) => name)).toEqual(['resume', 'resume']);
    expect(new Set(heard.map(({ id }) => id)).size).toBe(2);
  });

  test('that kubectl writes over one of a job are not that job any more', async () => {
    const { cluster, store } = await running();
    const ear = listen(store);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: 'job-7' });
    await turns(4);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    await turns(4);

    const [job, person] = await ear.stop();

    expect(job).toMatchObject({ name: 'pause', by: 'mona', id: 'job-7' });
    expect(person).toMatchObject({ name: 'resume', by: null });
    expect(person?.id).not.toBe('job-7');
  });

  test('are heard once when the answer to the write that notes them is lost', async () => {
    const { cluster, store } = await running();
    const ear = listen(store);
    await turns(2);
    let isLost = true;
    cluster.interfere((verb) => {
      if (verb !== 'patch' || !isLost) return undefined;
      isLost = false;
      return { kind: 'unreachable', message: 'reset' };
    });
    annotate(cluster, { [COMMAND]: 'resume' });
    await turns(20);

    expect(await ear.stop()).toHaveLength(1);
  });

  test('are heard where the ConfigMap can be read and not written', async () => {
    const { cluster, store } = await running();
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'forbidden', message: 'no' } : undefined));
    const ear = listen(store);
    annotate(cluster, { [COMMAND]: 'abort' });
    await turns(20);

    expect(await ear.stop()).toEqual([ABORT]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', refused],
  ])('that are given again right after they were acknowledged act again, %s', async (_how, watching) => {
    const { cluster, store } = await running(watching);
    annotate(cluster, { [COMMAND]: 'pause' });
    const heard: string[] = [];

    for await (const command of store.commands(AbortSignal.timeout(5000))) {
      heard.push(command.name);
      await store.acknowledge(command, signal);
      if (heard.length === 3) break;
      annotate(cluster, { [COMMAND]: 'pause' });
    }

    expect(heard).toEqual(['pause', 'pause', 'pause']);
  });

  test('are not heard twice by a read that was under way when one was acknowledged', async () => {
    let meanwhile: (() => Promise<unknown>) | null = null;
    const slow = (all: FakeCluster): Cluster => ({
      ...refused(all),
      read: async (ref, over) => {
        const found = await all.read(ref, over);
        const act = meanwhile;
        meanwhile = null;
        await act?.();
        return found;
      },
    });
    const { cluster, store } = await running(slow);
    annotate(cluster, { [COMMAND]: 'resume' });
    const ear = listen(store);
    await turns(4);

    // Acknowledged after the API server answered the next look, before the answer arrives.
    const [first = ABORT] = ear.heard;
    meanwhile = () => store.acknowledge(first, signal);
    await turns(12);

    expect(await ear.stop()).toHaveLength(1);
    expect(cluster.get(STATE)?.metadata.annotations).not.toHaveProperty([COMMAND]);
  });

  test('are not heard twice by a watch that was opened before one was acknowledged', async () => {
    const gate = { open: (): void => undefined };
    let opened = 0;
    const { cluster, store } = await running((all) =>
      withWatch(all, async function* (ref, over) {
        opened += 1;
        if (opened > 1) yield* all.watch(ref, over);
        const object = all.get(STATE);
        await new Promise<void>((resolve) => {
          gate.open = resolve;
        });
        if (object !== null) yield { type: 'ADDED', object };
      }),
    );
    annotate(cluster, { [COMMAND]: 'resume' });
    const ear = listen(store);

    // Found at a takeover, acted on and acknowledged before the watch says anything.
    const found = await store.pending(signal);
    if (found.kind === 'ok' && found.value !== null) await store.acknowledge(found.value, signal);
    gate.open();
    await turns(2);
    annotate(cluster, { [COMMAND]: 'pause' });
    await turns(4);

    expect((await ear.stop()).map(({ name }) => name)).toEqual(['pause']);
  });

  test.each([
    'abort; rm -rf /',
    'rollback',
    'ABORT',
    'abort@',
    `abort@${'x'.repeat(64)}`,
    `${' '.repeat(300)}abort`,
    'abort@a b',
    '',
  ])('that nobody knows are left alone: %j', async (text) => {
    const { cluster, store } = await running();
    annotate(cluster, { [COMMAND]: text });
    const ear = listen(store);

    await turns(4);

    expect(await ear.stop()).toEqual([]);
    expect(await store.pending(signal)).toEqual({ kind: 'ok', value: null });
    expect(cluster.get(STATE)?.metadata.annotations?.[COMMAND]).toBe(text);
  });

  test('have bounded, harmless texts of who sent them', async () => {
    const { cluster, store } = await running();
    annotate(cluster, { [COMMAND]: 'abort', [BY]: `mona\n::error::\u2028\u202e${'x'.repeat(999)}`, [ID]: ' \t ' });

    const found = await store.pending(signal);

    const command = found.kind === 'ok' ? found.value : null;
    expect(command?.by).toMatch(/^mona ::error:: {2}x{180,190}$/);
    expect(command?.id).toMatch(/^by-hand-\d+$/);
    expect(await store.acknowledge(command ?? ABORT, signal)).toEqual({ kind: 'saved' });
    expect(Object.keys(cluster.get(STATE)?.metadata.annotations ?? {})).not.toContain(BY);
  });
});
