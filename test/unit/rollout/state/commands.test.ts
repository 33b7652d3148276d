import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../../src/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import { ABORT, BY, COMMAND, ID, listen, running, turns } from '../../kube/client/listening.ts';
import { annotate, kubectlAnnotate, STATE, withWatch } from './store-fixture.ts';

const { signal } = new AbortController();

const withoutWatchEvents = (cluster: FakeCluster): Cluster => withWatch(cluster, async function* () {});

describe('receiving commands from the state ConfigMap', () => {
  test('receives commands through a single watch, without polling', async () => {
    const { cluster, store, asked } = await running();
    const listener = listen(store);
    await turns(1);
    const before = asked.filter((verb) => verb === 'read').length;

    annotate(cluster, { [COMMAND]: 'abort@r-812-1' });
    await turns(1);
    const received = await listener.stop();

    expect(received).toMatchObject([{ name: 'abort', rolloutId: 'r-812-1', by: null }]);
    expect([before, asked.filter((verb) => verb === 'watch').length]).toEqual([0, 1]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', withoutWatchEvents],
  ])('delivers each of several commands annotated in a row, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await running(wrapCluster);
    const listener = listen(store, true);
    await turns(3);

    for (const name of ['pause', 'resume', 'pause', 'pause']) {
      annotate(cluster, { [COMMAND]: name });
      await turns(6);
    }

    expect((await listener.stop()).map(({ name }) => name)).toEqual(['pause', 'resume', 'pause', 'pause']);
    expect(cluster.get(STATE)?.metadata.annotations).not.toHaveProperty([COMMAND]);
  });

  test('delivers an unacknowledged command only once', async () => {
    const { cluster, store } = await running(withoutWatchEvents);
    annotate(cluster, { [COMMAND]: 'pause' });
    const listener = listen(store);

    await turns(20);

    expect(await listener.stop()).toHaveLength(1);
  });

  test('treats the same command with a different id as a new command', async () => {
    const { cluster, store } = await running();
    const listener = listen(store);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: '1' });
    await turns(2);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: '2' });
    await turns(2);

    const received = await listener.stop();

    expect(received.map(({ by, id }) => [by, id])).toEqual([
      ['mona', '1'],
      ['mona', '2'],
    ]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', withoutWatchEvents],
  ])('delivers a command twice if kubectl repeats it before the acknowledgement, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await running(wrapCluster);
    const listener = listen(store);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    await turns(6);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    const [first] = listener.heard;

    if (first !== undefined) await store.acknowledge(first, signal);
    await turns(6);
    const received = await listener.stop();

    expect(received.map(({ name }) => name)).toEqual(['resume', 'resume']);
    expect(new Set(received.map(({ id }) => id)).size).toBe(2);
  });

  test('does not attribute a command to a job once kubectl has overwritten the job’s command', async () => {
    const { cluster, store } = await running();
    const listener = listen(store);
    annotate(cluster, { [COMMAND]: 'pause', [BY]: 'mona', [ID]: 'job-7' });
    await turns(4);
    kubectlAnnotate(cluster, COMMAND, 'resume');
    await turns(4);

    const [job, person] = await listener.stop();

    expect(job).toMatchObject({ name: 'pause', by: 'mona', id: 'job-7' });
    expect(person).toMatchObject({ name: 'resume', by: null });
    expect(person?.id).not.toBe('job-7');
  });

  test('delivers a command once even if the patch that assigns its id fails', async () => {
    const { cluster, store } = await running();
    const listener = listen(store);
    await turns(2);
    let isLost = true;
    cluster.interfere((verb) => {
      if (verb !== 'patch' || !isLost) return undefined;
      isLost = false;
      return { kind: 'unreachable', message: 'reset' };
    });
    annotate(cluster, { [COMMAND]: 'resume' });
    await turns(20);

    expect(await listener.stop()).toHaveLength(1);
  });

  test('delivers commands if the ConfigMap can be read but not patched', async () => {
    const { cluster, store } = await running();
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'forbidden', message: 'no' } : undefined));
    const listener = listen(store);
    annotate(cluster, { [COMMAND]: 'abort' });
    await turns(20);

    expect(await listener.stop()).toEqual([ABORT]);
  });

  test.each([
    ['by a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by reading', withoutWatchEvents],
  ])('delivers a command that is repeated right after its acknowledgement, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await running(wrapCluster);
    annotate(cluster, { [COMMAND]: 'pause' });
    const received: string[] = [];

    for await (const command of store.commands(AbortSignal.timeout(5000))) {
      received.push(command.name);
      await store.acknowledge(command, signal);
      if (received.length === 3) break;
      annotate(cluster, { [COMMAND]: 'pause' });
    }

    expect(received).toEqual(['pause', 'pause', 'pause']);
  });

  test('does not deliver a command again from a read that was in flight during its acknowledgement', async () => {
    let duringNextRead: (() => Promise<unknown>) | null = null;
    const withSlowReads = (fullCluster: FakeCluster): Cluster => ({
      ...withoutWatchEvents(fullCluster),
      read: async (ref, abortSignal) => {
        const response = await fullCluster.read(ref, abortSignal);
        const act = duringNextRead;
        duringNextRead = null;
        await act?.();
        return response;
      },
    });
    const { cluster, store } = await running(withSlowReads);
    annotate(cluster, { [COMMAND]: 'resume' });
    const listener = listen(store);
    await turns(4);

    // The command is acknowledged after the API server has served the next read, but before that response arrives.
    const [first = ABORT] = listener.heard;
    duringNextRead = () => store.acknowledge(first, signal);
    await turns(12);

    expect(await listener.stop()).toHaveLength(1);
    expect(cluster.get(STATE)?.metadata.annotations).not.toHaveProperty([COMMAND]);
  });

  test('does not deliver a command again from a watch that was opened before its acknowledgement', async () => {
    const gate = { open: (): void => undefined };
    let watchCount = 0;
    const { cluster, store } = await running((fullCluster) =>
      withWatch(fullCluster, async function* (ref, abortSignal) {
        watchCount += 1;
        if (watchCount > 1) yield* fullCluster.watch(ref, abortSignal);
        const object = fullCluster.get(STATE);
        await new Promise<void>((resolve) => {
          gate.open = resolve;
        });
        if (object !== null) yield { type: 'ADDED', object };
      }),
    );
    annotate(cluster, { [COMMAND]: 'resume' });
    const listener = listen(store);

    // A takeover finds, handles and acknowledges the command before the watch sends any event.
    const pendingCommand = await store.pending(signal);
    if (pendingCommand.kind === 'ok' && pendingCommand.value !== null)
      await store.acknowledge(pendingCommand.value, signal);
    gate.open();
    await turns(2);
    annotate(cluster, { [COMMAND]: 'pause' });
    await turns(4);

    expect((await listener.stop()).map(({ name }) => name)).toEqual(['pause']);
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
  ])('ignores an invalid command, and leaves its annotation in place: %j', async (text) => {
    const { cluster, store } = await running();
    annotate(cluster, { [COMMAND]: text });
    const listener = listen(store);

    await turns(4);

    expect(await listener.stop()).toEqual([]);
    expect(await store.pending(signal)).toEqual({ kind: 'ok', value: null });
    expect(cluster.get(STATE)?.metadata.annotations?.[COMMAND]).toBe(text);
  });

  test('sanitises and truncates the sender of a command', async () => {
    const { cluster, store } = await running();
    annotate(cluster, { [COMMAND]: 'abort', [BY]: `mona\n::error::\u2028\u202e${'x'.repeat(999)}`, [ID]: ' \t ' });

    const pendingCommand = await store.pending(signal);

    const command = pendingCommand.kind === 'ok' ? pendingCommand.value : null;
    expect(command?.by).toMatch(/^mona ::error:: {2}x{180,190}$/);
    expect(command?.id).toMatch(/^by-hand-\d+$/);
    expect(await store.acknowledge(command ?? ABORT, signal)).toEqual({ kind: 'saved' });
    expect(Object.keys(cluster.get(STATE)?.metadata.annotations ?? {})).not.toContain(BY);
  });
});
