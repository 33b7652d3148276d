import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../../src/base/ports/cluster.ts';
import type { FakeCluster } from '../../../fakes/cluster.ts';
import {
  ANONYMOUS_ABORT_COMMAND,
  listenForCommands,
  setUpRunningRollout,
  TEST_COMMAND_ANNOTATION,
  TEST_COMMAND_BY_ANNOTATION,
  TEST_COMMAND_ID_ANNOTATION,
  waitEventLoopTurns,
} from '../cluster/command-listener.ts';
import { annotateLikeKubectl, annotateStateConfigMap, STATE_CONFIG_MAP_REF, withCustomWatch } from './store-fixture.ts';

const { signal } = new AbortController();

const withoutWatchEvents = (cluster: FakeCluster): Cluster => withCustomWatch(cluster, async function* () {});

describe('receiving commands from the state ConfigMap', () => {
  test('receives commands through a single watch, without polling', async () => {
    const { cluster, store, asked } = await setUpRunningRollout();
    const listener = listenForCommands(store);
    await waitEventLoopTurns(1);
    const before = asked.filter((verb) => verb === 'read').length;

    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort@r-812-1' });
    await waitEventLoopTurns(1);
    const received = await listener.stop();

    expect(received).toMatchObject([{ name: 'abort', rolloutId: 'r-812-1', sender: null }]);
    expect([before, asked.filter((verb) => verb === 'watch').length]).toEqual([0, 1]);
  });

  test.each([
    ['through a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by polling', withoutWatchEvents],
  ])('delivers each of several commands annotated in a row, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await setUpRunningRollout(wrapCluster);
    const listener = listenForCommands(store, true);
    await waitEventLoopTurns(3);

    for (const name of ['pause', 'resume', 'pause', 'pause']) {
      annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: name });
      await waitEventLoopTurns(6);
    }

    expect((await listener.stop()).map(({ name }) => name)).toEqual(['pause', 'resume', 'pause', 'pause']);
    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations).not.toHaveProperty([TEST_COMMAND_ANNOTATION]);
  });

  test('delivers an unacknowledged command only once', async () => {
    const { cluster, store } = await setUpRunningRollout(withoutWatchEvents);
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'pause' });
    const listener = listenForCommands(store);

    await waitEventLoopTurns(20);

    expect(await listener.stop()).toHaveLength(1);
  });

  test('treats the same command with a different id as a new command', async () => {
    const { cluster, store } = await setUpRunningRollout();
    const listener = listenForCommands(store);
    annotateStateConfigMap(cluster, {
      [TEST_COMMAND_ANNOTATION]: 'pause',
      [TEST_COMMAND_BY_ANNOTATION]: 'mona',
      [TEST_COMMAND_ID_ANNOTATION]: '1',
    });
    await waitEventLoopTurns(2);
    annotateStateConfigMap(cluster, {
      [TEST_COMMAND_ANNOTATION]: 'pause',
      [TEST_COMMAND_BY_ANNOTATION]: 'mona',
      [TEST_COMMAND_ID_ANNOTATION]: '2',
    });
    await waitEventLoopTurns(2);

    const received = await listener.stop();

    expect(received.map(({ sender, id }) => [sender, id])).toEqual([
      ['mona', '1'],
      ['mona', '2'],
    ]);
  });

  test.each([
    ['through a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by polling', withoutWatchEvents],
  ])('delivers a command twice if kubectl repeats it before the acknowledgement, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await setUpRunningRollout(wrapCluster);
    const listener = listenForCommands(store);
    annotateLikeKubectl(cluster, TEST_COMMAND_ANNOTATION, 'resume');
    await waitEventLoopTurns(6);
    annotateLikeKubectl(cluster, TEST_COMMAND_ANNOTATION, 'resume');
    const [first] = listener.heard;

    if (first !== undefined) await store.acknowledge(first, signal);
    await waitEventLoopTurns(6);
    const received = await listener.stop();

    expect(received.map(({ name }) => name)).toEqual(['resume', 'resume']);
    expect(new Set(received.map(({ id }) => id)).size).toBe(2);
  });

  test('does not attribute a command to a job once kubectl has overwritten the job’s command', async () => {
    const { cluster, store } = await setUpRunningRollout();
    const listener = listenForCommands(store);
    annotateStateConfigMap(cluster, {
      [TEST_COMMAND_ANNOTATION]: 'pause',
      [TEST_COMMAND_BY_ANNOTATION]: 'mona',
      [TEST_COMMAND_ID_ANNOTATION]: 'job-7',
    });
    await waitEventLoopTurns(4);
    annotateLikeKubectl(cluster, TEST_COMMAND_ANNOTATION, 'resume');
    await waitEventLoopTurns(4);

    const [job, person] = await listener.stop();

    expect(job).toMatchObject({ name: 'pause', sender: 'mona', id: 'job-7' });
    expect(person).toMatchObject({ name: 'resume', sender: null });
    expect(person?.id).not.toBe('job-7');
  });

  test('delivers a command once even if the patch that assigns its id fails', async () => {
    const { cluster, store } = await setUpRunningRollout();
    const listener = listenForCommands(store);
    await waitEventLoopTurns(2);
    let isLost = true;
    cluster.interfere((verb) => {
      if (verb !== 'patch' || !isLost) return undefined;
      isLost = false;
      return { kind: 'unreachable', message: 'reset' };
    });
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'resume' });
    await waitEventLoopTurns(20);

    expect(await listener.stop()).toHaveLength(1);
  });

  test('delivers commands if the ConfigMap can be read but not patched', async () => {
    const { cluster, store } = await setUpRunningRollout();
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'forbidden', message: 'no' } : undefined));
    const listener = listenForCommands(store);
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });
    await waitEventLoopTurns(20);

    expect(await listener.stop()).toEqual([ANONYMOUS_ABORT_COMMAND]);
  });

  test.each([
    ['through a watch', (cluster: FakeCluster): Cluster => cluster],
    ['by polling', withoutWatchEvents],
  ])('delivers a command that is repeated right after its acknowledgement, %s', async (_how, wrapCluster) => {
    const { cluster, store } = await setUpRunningRollout(wrapCluster);
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'pause' });
    const received: string[] = [];

    for await (const command of store.watchCommands(AbortSignal.timeout(5000))) {
      received.push(command.name);
      await store.acknowledge(command, signal);
      if (received.length === 3) break;
      annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'pause' });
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
    const { cluster, store } = await setUpRunningRollout(withSlowReads);
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'resume' });
    const listener = listenForCommands(store);
    await waitEventLoopTurns(4);

    // The command is acknowledged after the API server has served the next read, but before that response arrives.
    const [first = ANONYMOUS_ABORT_COMMAND] = listener.heard;
    duringNextRead = () => store.acknowledge(first, signal);
    await waitEventLoopTurns(12);

    expect(await listener.stop()).toHaveLength(1);
    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations).not.toHaveProperty([TEST_COMMAND_ANNOTATION]);
  });

  test('does not deliver a command again from a watch that was opened before its acknowledgement', async () => {
    const gate = { open: (): void => undefined };
    let watchCount = 0;
    const { cluster, store } = await setUpRunningRollout((fullCluster) =>
      withCustomWatch(fullCluster, async function* (ref, abortSignal) {
        watchCount += 1;
        if (watchCount > 1) yield* fullCluster.watch(ref, abortSignal);
        const object = fullCluster.get(STATE_CONFIG_MAP_REF);
        await new Promise<void>((resolve) => {
          gate.open = resolve;
        });
        if (object !== null) yield { type: 'ADDED', object };
      }),
    );
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'resume' });
    const listener = listenForCommands(store);

    // A takeover finds, handles and acknowledges the command before the watch sends any event.
    const pendingCommand = await store.takePendingCommand(signal);
    if (pendingCommand.kind === 'ok' && pendingCommand.value !== null)
      await store.acknowledge(pendingCommand.value, signal);
    gate.open();
    await waitEventLoopTurns(2);
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'pause' });
    await waitEventLoopTurns(4);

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
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: text });
    const listener = listenForCommands(store);

    await waitEventLoopTurns(4);

    expect(await listener.stop()).toEqual([]);
    expect(await store.takePendingCommand(signal)).toEqual({ kind: 'ok', value: null });
    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations?.[TEST_COMMAND_ANNOTATION]).toBe(text);
  });

  test('sanitises and truncates the sender of a command', async () => {
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, {
      [TEST_COMMAND_ANNOTATION]: 'abort',
      [TEST_COMMAND_BY_ANNOTATION]: `mona\n::error::\u2028\u202e${'x'.repeat(999)}`,
      [TEST_COMMAND_ID_ANNOTATION]: ' \t ',
    });

    const pendingCommand = await store.takePendingCommand(signal);

    const command = pendingCommand.kind === 'ok' ? pendingCommand.value : null;
    expect(command?.sender).toMatch(/^mona ::error:: {2}x{180,190}$/);
    expect(command?.id).toMatch(/^by-hand-\d+$/);
    expect(await store.acknowledge(command ?? ANONYMOUS_ABORT_COMMAND, signal)).toEqual({ kind: 'saved' });
    expect(Object.keys(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations ?? {})).not.toContain(
      TEST_COMMAND_BY_ANNOTATION,
    );
  });
});
