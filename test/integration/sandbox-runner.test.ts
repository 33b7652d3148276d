import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../sandbox/github/events.ts';
import { parseFileCommands } from '../sandbox/runner/commands.ts';
import type { ActionBundleOptions, RunResult } from '../sandbox/runner/index.ts';
import { runActionBundle } from '../sandbox/runner/index.ts';

const FIXTURES = join(import.meta.dirname, '../sandbox/tests/fixtures');
const GITHUB = {
  url: 'http://127.0.0.1:9',
  serverUrl: 'http://127.0.0.1:9',
  token: 'ghs_token',
  repository: 'acme/checkout',
};

const runStubAction = (script: string, options: Partial<ActionBundleOptions> = {}): Promise<RunResult> =>
  runActionBundle({
    bundle: join(FIXTURES, 'stub.mjs'),
    actionFile: join(FIXTURES, 'action.yml'),
    inputs: { script, 'with space': 'yes' },
    github: GITHUB,
    event: buildPullRequestEvent({ number: 7, headSha: 'abc' }),
    ...options,
  });

describe("the sandbox's GitHub runner", () => {
  test('passes inputs, defaults and the event to an action, and reads its outputs, state and summary', async () => {
    const result = await runStubAction('');

    expect(result.stdout).toContain('status=auto space=yes');
    expect(result.stdout).toContain('event=7 pull_request');
    expect(result).toMatchObject({
      code: 0,
      outputs: { status: 'promoted', long: 'one\ntwo' },
      state: { rollout: 'r-1' },
      summary: '# done\n',
    });
  });

  test('processes workflow commands, and hides them from the log', async () => {
    const { annotations, shown, masks } = await runStubAction('');

    expect(annotations).toEqual([
      { level: 'error', message: 'first\nsecond', properties: { file: 'a.yml', line: '3', title: 'A: b' } },
    ]);
    expect(masks).toContain('s3cret');
    expect(shown.join('\n')).not.toContain('::');
  });

  test('runs the post step with the state of the main step', async () => {
    const { post } = await runStubAction('fail');

    expect(post?.stdout).toBe('post of r-1');
  });

  test('reports where a masked secret leaks, and masks it in the log', async () => {
    const { leaks, shown } = await runStubAction('leak');

    expect(leaks).toEqual(['the word is s3cret', 'output word']);
    expect(shown).toContain('the word is ***');
  });

  test('treats the lines between `stop-commands` and its token as plain text', async () => {
    const { annotations, shown } = await runStubAction('stop');

    expect(shown).toContain('::error::not a command');
    expect(annotations.map(({ message }) => message)).toEqual(['first\nsecond', 'again']);
  });

  // Windows kills a process on any signal, so the step could not handle it.
  test.runIf(process.platform !== 'win32')('cancels a step with SIGINT, and still runs the post step', async () => {
    const cancel = new AbortController();
    const result = await runStubAction('wait', {
      cancel: cancel.signal,
      onLine: (line) => line === 'waiting' && cancel.abort(),
    });

    expect(result.stdout).toContain('interrupted');
    expect([result.code, result.post?.code]).toEqual([1, 0]);
  });

  test('skips the post step when the runner dies', async () => {
    const die = new AbortController();
    const result = await runStubAction('wait', {
      die: die.signal,
      onLine: (line) => line === 'waiting' && die.abort(),
    });

    expect(result).toMatchObject({ code: null, signal: 'SIGKILL', post: null });
  });

  test('kills a step that exceeds its timeout', async () => {
    const { timedOut, signal } = await runStubAction('wait', { timeoutMs: 500 });

    expect([timedOut, signal]).toEqual([true, 'SIGKILL']);
  });

  test('throws on a malformed output or state file', () => {
    expect(() => parseFileCommands('status')).toThrow("Invalid format 'status'");
    expect(() => parseFileCommands('a<<END\nb')).toThrow('Matching delimiter not found');
  });
});
