import { describe, expect, test } from 'vitest';
import {
  ANONYMOUS_ABORT_COMMAND,
  listenForCommands,
  setUpRunningRollout,
  TEST_COMMAND_ANNOTATION,
  TEST_COMMAND_BY_ANNOTATION,
  TEST_COMMAND_ID_ANNOTATION,
  waitEventLoopTurns,
} from '../cluster/command-listener.ts';
import {
  annotateStateConfigMap,
  createStateStoreFixture,
  STATE_CONFIG_MAP_REF,
  secondRunHolder,
} from './store-fixture.ts';

const { signal } = new AbortController();

describe('submitCommand', () => {
  test('delivers a submitted command with its sender, and removes its annotations afterwards', async () => {
    const { cluster, store, other } = await setUpRunningRollout();
    const listener = listenForCommands(store, true);
    await waitEventLoopTurns(2);

    const submitted = await other.submitCommand(
      { name: 'promote', rolloutId: 'r-812-1', sender: 'mona', id: 'job-7' },
      signal,
    );
    await waitEventLoopTurns(8);
    const received = await listener.stop();

    const command = { name: 'promote', rolloutId: 'r-812-1', sender: 'mona', id: 'job-7' };
    expect(submitted).toMatchObject({ kind: 'ok', value: command });
    expect(received).toMatchObject([command]);
    expect(
      Object.keys(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations ?? {}).filter((key) =>
        key.includes('command'),
      ),
    ).toEqual([]);
  });

  test('replaces a pending command completely, including its sender', async () => {
    const { store, other } = await setUpRunningRollout();
    await other.submitCommand({ name: 'resume', rolloutId: null, sender: 'mona', id: '1' }, signal);

    await other.submitCommand({ name: 'abort', rolloutId: null, sender: null, id: null }, signal);

    expect(await store.takePendingCommand(signal)).toMatchObject({
      kind: 'ok',
      value: { name: 'abort', sender: null },
    });
  });

  test('reports `missing` for a command if no rollout is open', async () => {
    const { store } = createStateStoreFixture();

    expect(
      await store().submitCommand({ name: 'abort', rolloutId: null, sender: null, id: null }, signal),
    ).toMatchObject({
      kind: 'missing',
    });
    expect(await store().takePendingCommand(signal)).toEqual({ kind: 'ok', value: null });
  });

  test('guards the command’s patch only by the ConfigMap’s uid', async () => {
    const { cluster, other } = await setUpRunningRollout();
    await other.submitCommand({ name: 'abort', rolloutId: null, sender: 'mona', id: '1' }, signal);

    const body = cluster.writes.at(-1)?.request.body;

    expect(Array.isArray(body) ? body.filter((operation) => Object(operation)['op'] === 'test') : null).toEqual([
      { op: 'test', path: '/metadata/uid', value: cluster.get(STATE_CONFIG_MAP_REF)?.metadata.uid },
    ]);
  });

  test('submits a command even if the ConfigMap has no annotations', async () => {
    const { cluster, store, other } = await setUpRunningRollout();
    const object = cluster.get(STATE_CONFIG_MAP_REF);
    const { annotations: _annotations, ...metadata } = object?.metadata ?? { name: '' };
    if (object !== null) cluster.put(STATE_CONFIG_MAP_REF, { ...object, metadata });

    await other.submitCommand({ name: 'abort', rolloutId: null, sender: null, id: null }, signal);

    expect(await store.takePendingCommand(signal)).toMatchObject({
      kind: 'ok',
      value: { name: 'abort', sender: null },
    });
  });

  test('truncates a long sender and id, and reads the same command back', async () => {
    const { store, other } = await setUpRunningRollout();

    const submitted = await other.submitCommand(
      { name: 'abort', rolloutId: null, sender: 'x'.repeat(500), id: 'y'.repeat(500) },
      signal,
    );

    const { annotationValue: _raw, ...command } = submitted.kind === 'ok' ? submitted.value : ANONYMOUS_ABORT_COMMAND;
    expect(await store.takePendingCommand(signal)).toMatchObject({ kind: 'ok', value: command });
    expect(await store.takePendingCommand(signal)).toEqual(await store.takePendingCommand(signal));
  });

  test.each([
    ['a conflict', { kind: 'conflict', message: 'changed' }, 'ok'],
    ['a 403', { kind: 'forbidden', message: 'no' }, 'forbidden'],
  ] as const)('retries a submitted command only after a conflict, given %s', async (_what, problem, kind) => {
    const { cluster, other } = await setUpRunningRollout();
    cluster.interfere((verb) => {
      if (verb !== 'patch') return undefined;
      cluster.interfere(null);
      return problem;
    });

    expect((await other.submitCommand({ name: 'abort', rolloutId: null, sender: null, id: null }, signal)).kind).toBe(
      kind,
    );
  });
});

describe('acknowledging a command', () => {
  test('acknowledging a job’s own command keeps the same command from a person pending', async () => {
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'resume' });

    await store.acknowledge(
      { name: 'resume', rolloutId: null, sender: 'mona', id: 'job-7', annotationValue: 'resume' },
      signal,
    );

    expect(await store.takePendingCommand(signal)).toMatchObject({
      kind: 'ok',
      value: { name: 'resume', sender: null },
    });
  });

  test('acknowledging a command keeps a different, newer command pending', async () => {
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });

    const done = await store.acknowledge(
      { ...ANONYMOUS_ABORT_COMMAND, name: 'pause', annotationValue: 'pause' },
      signal,
    );

    expect(done).toEqual({ kind: 'saved' });
    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations).toMatchObject({
      [TEST_COMMAND_ANNOTATION]: 'abort',
    });
  });

  test('acknowledging a command keeps one that arrived between the read and the patch', async () => {
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, {
      [TEST_COMMAND_ANNOTATION]: 'pause',
      [TEST_COMMAND_BY_ANNOTATION]: 'mona',
      [TEST_COMMAND_ID_ANNOTATION]: '1',
    });
    cluster.interfere((verb) => {
      if (verb !== 'patch') return undefined;
      cluster.interfere(null);
      annotateStateConfigMap(cluster, { [TEST_COMMAND_ID_ANNOTATION]: '2' });
      return undefined;
    });

    await store.acknowledge({ ...ANONYMOUS_ABORT_COMMAND, name: 'pause', id: '1', annotationValue: 'pause 1' }, signal);

    expect(cluster.get(STATE_CONFIG_MAP_REF)?.metadata.annotations).toMatchObject({
      [TEST_COMMAND_ANNOTATION]: 'pause',
      [TEST_COMMAND_BY_ANNOTATION]: 'mona',
      [TEST_COMMAND_ID_ANNOTATION]: '2',
    });
  });

  test('an acknowledgement reports a failed patch, and succeeds if the ConfigMap is gone', async () => {
    const { cluster, store } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });
    cluster.interfere((verb) => (verb === 'patch' ? { kind: 'unreachable', message: 'reset' } : undefined));
    const failed = await store.acknowledge(ANONYMOUS_ABORT_COMMAND, signal);
    cluster.interfere(null);
    cluster.remove(STATE_CONFIG_MAP_REF);
    const gone = await store.acknowledge(ANONYMOUS_ABORT_COMMAND, signal);

    expect(failed).toMatchObject({ kind: 'failed', problem: { kind: 'unreachable' } });
    expect(gone).toEqual({ kind: 'saved' });
  });

  test('a run that took over can acknowledge a pending command', async () => {
    const { cluster, other } = await setUpRunningRollout();
    annotateStateConfigMap(cluster, { [TEST_COMMAND_ANNOTATION]: 'abort' });
    await other.acquire(secondRunHolder, signal);

    await other.acknowledge(ANONYMOUS_ABORT_COMMAND, signal);

    expect(await other.takePendingCommand(signal)).toEqual({ kind: 'ok', value: null });
  });
});
