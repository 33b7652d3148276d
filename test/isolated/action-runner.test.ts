import { EventEmitter } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { readRunContext } from '../../src/adapters/github/context.ts';
import { createCoalescingWriter } from '../../src/adapters/github/latest-only.ts';
import { createJobSummaryReporter, resolvePodLogsMode } from '../../src/adapters/github/reporters.ts';
import { buildWholeInputPosition, createConfigFinding } from '../../src/base/findings/position.ts';
import type { RunOutcome } from '../../src/base/model/outcome.ts';
import { printOutcomeAnnotations } from '../../src/front-ends/action/runner/annotations.ts';
import { readInputsFromEnvironment } from '../../src/front-ends/action/runner/inputs.ts';
import { createActionLog, ignoreStreamErrors, tryWriteRunnerFile } from '../../src/front-ends/action/runner/log.ts';
import { onCancelSignal } from '../../src/front-ends/action/runner/signals.ts';
import { readActionInputs } from '../../src/front-ends/action/runner/toolkit.ts';
import { formatWorkflowCommand, toSafeLogLine } from '../../src/front-ends/action/runner/workflow-commands.ts';
import { promotedRollout, REPORT_FIXTURES } from '../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../fakes/rollout.ts';
import { buildTestRunContext } from '../unit/adapters/github/server.ts';

afterEach(() => {
  vi.unstubAllEnvs();
});

const readContextForEvent = (payload: unknown, environment: Record<string, string> = {}) => {
  const path = join(mkdtempSync(join(tmpdir(), 'event-')), 'event.json');
  writeFileSync(path, JSON.stringify(payload));
  return readRunContext({
    GITHUB_EVENT_PATH: path,
    GITHUB_REPOSITORY: 'acme/shop',
    GITHUB_SHA: 'merge',
    GITHUB_SERVER_URL: 'https://ghes.example.invalid',
    GITHUB_RUN_ID: '812',
    GITHUB_RUN_ATTEMPT: '2',
    ...environment,
  });
};

test('ignores EPIPE on the output stream', () => {
  const output = new EventEmitter();

  ignoreStreamErrors([output]);

  expect(() => output.emit('error', new Error('write EPIPE'))).not.toThrow();
});

test('warns if a runner file, such as GITHUB_OUTPUT, cannot be written', () => {
  const warnings: string[] = [];

  tryWriteRunnerFile({ warning: (text) => warnings.push(text) }, 'outputs', () => {
    throw new Error('ENOSPC');
  });

  expect(warnings).toEqual([expect.stringMatching(/outputs.*ENOSPC/)]);
});

describe('action inputs', () => {
  test('reads inputs by their hyphenated names, trims them, and omits empty ones', () => {
    const environment = { 'INPUT_FAIL-ON-ROLLBACK': ' false\n', INPUT_IMAGE: '', INPUT_WEIGHTS: '5, 10' };
    const [names, values] = [
      ['fail-on-rollback', 'image', 'weights'],
      { 'fail-on-rollback': 'false', weights: '5, 10' },
    ];
    for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);

    // The entry bundle masks secrets in the inputs that it reads, so it must read the same values as the Actions
    // toolkit.
    expect(readInputsFromEnvironment({ ...environment, input_image: 'a', PATH: '/bin' }, names)).toEqual({
      values,
      unknown: [],
    });
    expect(readActionInputs(names)).toEqual(values);
  });

  test('reports an input that the action does not define as unknown', () => {
    expect(readInputsFromEnvironment({ INPUT_WEIGHT: '5' }, ['weights']).unknown).toEqual(['weight']);
  });
});

describe('the run context', () => {
  const buildHead = (repository: string | null) => ({
    sha: 'head',
    repo: repository === null ? null : { full_name: repository },
  });

  test('uses the head commit of a pull request, not the merge commit', () => {
    const context = readContextForEvent({
      pull_request: { number: 7, head: buildHead('acme/shop') },
      repository: { private: true },
    });

    expect(context).toMatchObject({
      sha: 'head',
      pullRequest: 7,
      codeOrigin: 'same',
      isPrivate: true,
      runUrl: 'https://ghes.example.invalid/acme/shop/actions/runs/812/attempts/2',
    });
  });

  test.each([
    ['a fork’s pull request', { pull_request: { number: 7, head: buildHead('mallory/shop') } }, 'fork'],
    ['a deleted fork’s pull request', { pull_request: { number: 7, head: buildHead(null) } }, 'fork'],
    [
      'a fork’s workflow run',
      { workflow_run: { head_sha: 'h', head_repository: { full_name: 'mallory/shop' } } },
      'fork',
    ],
    [
      'a workflow run from the same repository',
      { workflow_run: { head_sha: 'h', head_repository: { full_name: 'Acme/shop' } } },
      'same',
    ],
    ['a comment on a pull request', { comment: {}, issue: { number: 7, pull_request: {} } }, 'unknown'],
    ['a comment on an issue', { comment: {}, issue: { number: 7 } }, 'same'],
    ['a push', { ref: 'refs/heads/main' }, 'same'],
  ])('detects whether an event comes from a fork: %s', (_, payload, origin) => {
    expect(readContextForEvent(payload).codeOrigin).toBe(origin);
  });

  test('uses GITHUB_SHA for a push, and tolerates a missing event file', () => {
    expect(readContextForEvent({})).toMatchObject({ sha: 'merge', pullRequest: null, isPrivate: null });
    expect(readRunContext({ GITHUB_EVENT_PATH: '/does/not/exist' })).toMatchObject({ sha: null, repository: null });
  });

  test('reads the pull request number from the branch name of a merge queue', () => {
    const head_ref = `refs/heads/gh-readonly-queue/release/1.x/pr-42-${'a1'.repeat(20)}`;

    expect(readContextForEvent({ merge_group: { head_sha: 'queued', head_ref } })).toMatchObject({
      sha: 'queued',
      pullRequest: 42,
      codeOrigin: 'same',
    });
    expect(readContextForEvent({ ref: head_ref }).pullRequest).toBe(42);
    expect(readContextForEvent({ ref: 'refs/heads/pr-42-fix' }).pullRequest).toBeNull();
  });

  test("reads a comment's author, body and pull request, but only from an `issue_comment` event", () => {
    const comment = { id: 11, body: '/canary abort', user: { login: 'mona', id: 1, type: 'User' } };
    const payload = { action: 'created', issue: { number: 7, pull_request: {} }, comment, sender: comment.user };

    expect(readContextForEvent(payload, { GITHUB_EVENT_NAME: 'issue_comment' }).comment).toEqual({
      action: 'created',
      sender: comment.user,
      isOnPullRequest: true,
      comment: {
        id: 11,
        body: '/canary abort',
        author: comment.user,
        createdAt: null,
        updatedAt: null,
        isByApp: false,
        issue: 7,
      },
    });
    expect(readContextForEvent(payload, { GITHUB_EVENT_NAME: 'discussion_comment' }).comment).toBeNull();
    expect(readContextForEvent({}, { GITHUB_EVENT_NAME: 'issue_comment' }).comment).toBeNull();
  });

  test.each([
    [
      'acme/shop/.github/workflows/chatops.yml@refs/heads/main',
      'https://ghes.example.invalid/acme/shop/actions/workflows/chatops.yml',
    ],
    [
      'acme/shop/.github/workflows/a b(1).yml@refs/heads/main',
      'https://ghes.example.invalid/acme/shop/actions/workflows/a%20b(1).yml',
    ],
    ['dynamic/pages/build', null],
    ['', null],
  ])("derives the workflow's URL from GITHUB_WORKFLOW_REF %j", (ref, url) => {
    expect(readContextForEvent({}, { GITHUB_WORKFLOW_REF: ref }).workflowUrl).toBe(url);
  });

  test('turns pod logs off by default unless the repository is known to be private', () => {
    expect(resolvePodLogsMode('auto', buildTestRunContext({ isPrivate: true }))).toBe('summary');
    expect(resolvePodLogsMode('auto', buildTestRunContext({ isPrivate: false }))).toBe('off');
    expect(resolvePodLogsMode('auto', buildTestRunContext({ isPrivate: null }))).toBe('off');
    expect(resolvePodLogsMode('comment', buildTestRunContext({ isPrivate: false }))).toBe('comment');
  });
});

describe('the action log', () => {
  const captureLog = (writeLog: (log: ReturnType<typeof createActionLog>) => void): readonly string[] => {
    const lines: string[] = [];
    writeLog(createActionLog((line) => lines.push(line)));
    return lines;
  };
  const buildEntry = (group: string, text: string) => ({
    at: toEpochMs('10:02:05'),
    group,
    level: 'info' as const,
    text,
  });

  test('folds log lines into groups, and prints the headline outside them', () => {
    const lines = captureLog((log) => {
      log.entry(buildEntry('prepare', 'a'));
      log.entry(buildEntry('step 1', 'b'));
      log.entry(buildEntry('step 1', 'c'));
      log.headline('🟢 done');
    });

    expect(lines).toEqual([
      '::group::prepare',
      '10:02:05  a',
      '::endgroup::',
      '::group::step 1',
      '10:02:05  b',
      '10:02:05  c',
      '::endgroup::',
      '🟢 done',
    ]);
  });

  test('escapes log text that would act as a workflow command', () => {
    expect(toSafeLogLine('  ::error::x')).toBe('  : :error::x');
    expect(toSafeLogLine('a ##[error]x')).toBe('a # #[error]x');
    expect(toSafeLogLine('a\r::error::x')).toBe('a ::error::x');
    expect(toSafeLogLine('10:02:05  x')).toBe('10:02:05  x');
    expect(captureLog((log) => log.headline('::set-output name=a::b'))).toEqual([': :set-output name=a::b']);
    expect(captureLog((log) => log.entry(buildEntry('g\n::error::x', 'b')))[0]).toBe('::group::g ::error::x');
  });

  test('keeps the indentation of a log block, and escapes workflow commands in it', () => {
    expect(captureLog((log) => log.block('the plan', 'rules:\n  - a\n\n  ::error::x'))).toEqual([
      '::group::the plan',
      'rules:',
      '  - a',
      '',
      '  : :error::x',
      '::endgroup::',
    ]);
  });

  test('annotates the first ten warnings, and prints the rest as plain lines', () => {
    const lines = captureLog((log) => Array.from({ length: 12 }, (_, index) => log.warning(`w${index}`)));

    expect(lines.filter((line) => line.startsWith('::warning::'))).toHaveLength(10);
    expect(lines.at(-1)).toBe('warning: w11');
  });

  test('still annotates an error after ten warnings', () => {
    const lines = captureLog((log) => [...Array.from({ length: 10 }, () => log.warning('w')), log.error('e')]);

    expect(lines.at(-1)).toBe('::error::e');
  });
});

describe('workflow annotations', () => {
  const captureAnnotations = (outcome: RunOutcome, failsStep = true): readonly string[] => {
    const lines: string[] = [];
    printOutcomeAnnotations(outcome, { now: toEpochMs('10:20:00'), failsStep }, (line) => lines.push(line));
    return lines;
  };

  test("annotates a config error at its file and line, and an input error with the input's name", () => {
    const lines = captureAnnotations(REPORT_FIXTURES['rejected-by-config']?.situation as RunOutcome);

    expect(lines[0]).toBe(
      '::error title=weights::weights: `10, 5`: weights must rise; did you mean `5, 10`? [invalid-steps]',
    );
    expect(lines[1]).toMatch(
      /^::error file=\.github\/canary\.yml,line=14,col=9,title=\.github\/canary\.yml%3A14%3A9::\.github\/canary\.yml:14:9: unknown key/,
    );
  });

  test('prints at most ten annotations, and the last one counts the omitted findings', () => {
    const issue = createConfigFinding('invalid-steps', buildWholeInputPosition('a'), 'm');
    const reason = { code: 'invalid-config', text: 't', metric: null } as const;
    const issues = Array.from({ length: 30 }, () => issue);
    const lines = captureAnnotations({ kind: 'rejected', reason, findings: issues, subject: null });

    expect(lines).toHaveLength(10);
    expect(lines[9]).toMatch(/^::error::\D*21\D*$/);
  });

  test('escapes the title and message of an annotation', () => {
    expect(formatWorkflowCommand('error', 'a%\n::b', { title: 'x:y,z\r' })).toBe(
      '::error title=x%3Ay%2Cz%0D::a%25%0A::b',
    );
  });

  test('annotates the reason of a rejection that has no findings', () => {
    expect(captureAnnotations(REPORT_FIXTURES['lock-held']?.situation as RunOutcome)).toEqual([
      '::error::another rollout has held the lock since 10:01 UTC (run 811). Wait for that run, or set `lock-wait`',
    ]);
  });

  test('adds the next step to an annotation, and refers to the job summary for snippets', () => {
    const finding = { rule: 'rbac-missing', severity: 'error', code: 'forbidden', where: 'w', message: 'm.' } as const;
    const reason = { code: 'forbidden', text: 'm', metric: null } as const;
    const findings = [
      { ...finding, advice: 'Apply this:', snippet: { language: 'yaml' as const, text: 'kind: Role' } },
      { ...finding, advice: 'Ask.' },
      { ...finding, advice: null },
    ];

    expect(captureAnnotations({ kind: 'rejected', reason, findings, subject: null })).toEqual([
      '::error title=w::m [rbac-missing] → Apply this: see the job summary',
      '::error title=w::m [rbac-missing] → Ask',
      '::error title=w::m [rbac-missing] → Grant this RBAC permission to the user or ServiceAccount of the kubeconfig, and run again',
    ]);
  });

  test('annotates a rollback as an error, or as a warning if it does not fail the job', () => {
    const rolledBack = REPORT_FIXTURES['rolled-back-counted']?.situation as RunOutcome;

    expect(captureAnnotations(rolledBack)).toEqual([
      expect.stringMatching(
        /^::error::🔴 checkout: 1\.4\.2 rolled back at 20%25 .*error rate too high \(errors\)\. Find the cause/,
      ),
    ]);
    expect(captureAnnotations(rolledBack, false)[0]).toMatch(/^::warning::/);
    expect(captureAnnotations({ kind: 'finished', rollout: promotedRollout })).toEqual([]);
  });
});

describe('the job summary', () => {
  test('overwrites the job summary on each report, and saves a copy for later steps', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'summary-'));
    const summaryPath = join(folder, 'summary.md');
    writeFileSync(summaryPath, '');
    vi.stubEnv('GITHUB_STEP_SUMMARY', summaryPath);
    const reporter = createJobSummaryReporter({
      context: buildTestRunContext({ summaryPath, tempFolder: folder }),
      showsPodLogs: false,
      now: () => 0,
      warn: () => {},
    });

    await reporter.report(buildTestRollout(), []);
    await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);

    expect(readFileSync(summaryPath, 'utf8').match(/^### /gm)).toHaveLength(1);
    expect(readFileSync(summaryPath, 'utf8')).toMatch(/^### 🟢 checkout/);
    expect(readFileSync(reporter.path() ?? '', 'utf8')).toBe(readFileSync(summaryPath, 'utf8'));
  });

  test('warns only once if the job summary cannot be written', async () => {
    const warnings: string[] = [];
    vi.stubEnv('GITHUB_STEP_SUMMARY', '/does/not/exist/summary.md');
    const reporter = createJobSummaryReporter({
      context: buildTestRunContext({ summaryPath: '/does/not/exist/summary.md' }),
      showsPodLogs: false,
      now: () => 0,
      warn: (text) => warnings.push(text),
    });

    await reporter.report(buildTestRollout(), []);
    await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);

    expect(warnings).toHaveLength(1);
  });
});

describe('the coalescing writer and the signal handler', () => {
  test('the coalescing writer keeps writing after a failed write', async () => {
    const writtenValues: number[] = [];
    const submit = createCoalescingWriter<number>(async (value) => {
      if (value === 1) throw new Error('no');
      writtenValues.push(value);
    });

    await expect(submit(1)).rejects.toThrow('no');
    await submit(2);

    expect(writtenValues).toEqual([2]);
  });

  test('passes a cancel signal to the handler, and removes the listener when stopped', () => {
    const receivedSignals: string[] = [];
    const listenersBefore = process.listenerCount('SIGHUP');
    const stop = onCancelSignal((signal) => receivedSignals.push(signal));
    process.emit('SIGHUP', 'SIGHUP');
    stop();

    expect(receivedSignals).toEqual(['SIGHUP']);
    expect(process.listenerCount('SIGHUP')).toBe(listenersBefore);
  });
});
