import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { authorizeCommandActor, findReleaseDenialReason } from '../../../../src/adapters/github/actor.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import { classifyEventSender } from '../../../../src/adapters/github/event-trust.ts';
import { buildWorkflowRunEvent } from '../../../sandbox/github/events.ts';
import type { MockGitHub } from '../../../sandbox/github/index.ts';
import { buildGitHubUser } from '../../../sandbox/github/people.ts';
import { createSandboxGitHubClient, resetSandboxGitHub, startWarmedUpGitHub } from './comment-fixtures.ts';
import { buildTestRunContext } from './server.ts';

const sandbox = {} as { github: MockGitHub };
beforeAll(async () => {
  sandbox.github = await startWarmedUpGitHub();
});
beforeEach(() => {
  resetSandboxGitHub(sandbox.github);
  sandbox.github.roles['tessa'] = 'triage';
});
afterEach(() => expect(sandbox.github.violations).toEqual([]));
afterAll(() => sandbox.github.stop());

const buildEventContext = (event: string, payload: unknown): RunContext =>
  buildTestRunContext({
    event,
    repository: { owner: 'acme', name: 'checkout' },
    sender: classifyEventSender(event, payload),
  });

const buildWorkflowRunContext = (event: string, actor: string): RunContext =>
  buildEventContext('workflow_run', buildWorkflowRunEvent({ event, actor }).payload);

const buildPullRequestContext = (action: string, sender: string, merged = false): RunContext =>
  buildEventContext('pull_request', { action, pull_request: { number: 7, merged }, sender: buildGitHubUser(sender) });

/** Returns `ok` if the command is authorised, and otherwise the reason for the refusal. */
const authorizeCommand = async (
  context: RunContext,
  command = 'promote',
  client = createSandboxGitHubClient(sandbox.github),
): Promise<string> => {
  const result = await authorizeCommandActor(context, client, command);
  if (result.ok) return 'ok';
  expect(result.problem.code).toBe('untrusted-event');
  return result.problem.text;
};

const authorizeRelease = async (context: RunContext): Promise<string> =>
  (await findReleaseDenialReason(context, createSandboxGitHubClient(sandbox.github)))?.text ?? 'ok';

describe('a command from a `workflow_run` event', () => {
  test.each(['push', 'workflow_dispatch', 'schedule', 'release', 'merge_group', 'repository_dispatch'])(
    'allows a command in a run chained from `%s`, without a permission check',
    async (event) => {
      expect(await authorizeCommand(buildWorkflowRunContext(event, 'helper[bot]'))).toBe('ok');
      expect(await authorizeCommandActor(buildWorkflowRunContext(event, 'mona'), null, 'promote')).toMatchObject({
        ok: true,
        value: { login: 'mona' },
      });
      expect(sandbox.github.requests).toEqual([]);
    },
  );

  test.each(['issue_comment', 'issues', 'discussion_comment', 'watch', 'pull_request', 'pull_request_target', 'new'])(
    'allows a command in a run chained from `%s` only if the actor has write access',
    async (event) => {
      expect(await authorizeCommand(buildWorkflowRunContext(event, 'mona'))).toBe('ok');
      expect(await authorizeCommand(buildWorkflowRunContext(event, 'tessa'))).toMatch(
        new RegExp(`\`${event}\`.*tessa.*\`triage\``),
      );
      expect(await authorizeCommand(buildWorkflowRunContext(event, 'mallory'))).toMatch(/mallory.*`read`.*manually/);
    },
  );

  test("checks the original actor's write access in a chain of several workflow runs", async () => {
    expect(await authorizeCommand(buildWorkflowRunContext('workflow_run', 'mona'))).toBe('ok');
    expect(await authorizeCommand(buildWorkflowRunContext('workflow_run', 'mallory'))).toMatch(/mallory.*`read`/);
  });

  test('allows a command in a chain started by the merge queue, but only `abort` for other apps', async () => {
    expect(await authorizeCommand(buildWorkflowRunContext('workflow_run', 'github-merge-queue[bot]'))).toBe('ok');
    expect(await authorizeCommand(buildWorkflowRunContext('workflow_run', 'mergify[bot]'), 'abort')).toBe('ok');
    expect(await authorizeCommand(buildWorkflowRunContext('workflow_run', 'mergify[bot]'))).toMatch(
      /mergify\[bot\] is an app/,
    );
  });

  test("refuses a command in a chained run caused by an app's comment or an unknown sender", async () => {
    expect(await authorizeCommand(buildWorkflowRunContext('issue_comment', 'helper[bot]'))).toMatch(
      /helper\[bot\] is an app/,
    );
    expect(await authorizeCommand(buildEventContext('workflow_run', {}))).toMatch(/does not name its sender/);
    expect(await authorizeCommand(buildEventContext('workflow_run', null))).toMatch(/does not name its sender/);
  });

  test("refuses a command in a chained run if the actor's write access cannot be checked", async () => {
    expect(await authorizeCommandActor(buildWorkflowRunContext('issue_comment', 'mona'), null, 'abort')).toMatchObject({
      ok: false,
      problem: { code: 'untrusted-event', text: expect.stringContaining('`github-token`') },
    });
    sandbox.github.faults.push({
      matches: ({ path }) => path.includes('/permission'),
      answer: { kind: 'status', code: 403 },
    });
    expect(await authorizeCommand(buildWorkflowRunContext('issue_comment', 'mona'))).toMatch(
      /could not verify that mona has write/,
    );
  });

  test.each(['status', 'sweep'])(
    'allows `%s` in a chained run from any actor, because it starts nothing by itself',
    async (command) => {
      expect(await authorizeCommand(buildWorkflowRunContext('issue_comment', 'mallory'), command)).toBe('ok');
    },
  );
});

describe('a command from a same-repository `pull_request` event', () => {
  test.each(['synchronize', 'enqueued', 'auto_merge_enabled'])(
    'allows a command on the pull request action `%s`, which itself needs write access',
    async (action) => {
      expect(await authorizeCommand(buildPullRequestContext(action, 'helper[bot]'))).toBe('ok');
    },
  );

  test('allows a command on a merge by an app, but not on a close by a user with the triage role', async () => {
    expect(await authorizeCommand(buildPullRequestContext('closed', 'github-merge-queue[bot]', true))).toBe('ok');
    expect(await authorizeCommand(buildPullRequestContext('closed', 'tessa'))).toMatch(/tessa.*`triage`/);
  });

  test('allows only `abort` if an app closed the pull request without merging', async () => {
    expect(await authorizeCommand(buildPullRequestContext('closed', 'renovate[bot]'), 'abort')).toBe('ok');
    expect(await authorizeCommand(buildPullRequestContext('closed', 'renovate[bot]'), 'promote')).toMatch(
      /renovate\[bot\] is an app/,
    );
    expect(await authorizeCommand(buildPullRequestContext('closed', 'tessa'), 'abort')).toMatch(/tessa.*`triage`/);
    expect(await authorizeCommand(buildWorkflowRunContext('pull_request', 'renovate[bot]'), 'abort')).toMatch(
      /renovate\[bot\] is an app/,
    );
  });

  test.each(['opened', 'labeled', 'review_requested', 'reopened', 'edited', 'assigned'])(
    'allows a command on the pull request action `%s` only if the sender has write access',
    async (action) => {
      expect(await authorizeCommand(buildPullRequestContext(action, 'mona'))).toBe('ok');
      expect(await authorizeCommand(buildPullRequestContext(action, 'tessa'))).toMatch(
        new RegExp(`\`pull_request\` \\(${action}\\).*tessa`),
      );
    },
  );
});

describe('a command from a `deployment_status` event', () => {
  const buildDeploymentContext = (sender: string, production: boolean): RunContext =>
    buildEventContext('deployment_status', {
      deployment: { production_environment: production, sha: 'c0ffee' },
      deployment_status: { state: 'success' },
      sender: buildGitHubUser(sender),
    });

  test('allows a command on a deployment by a user with write access, or on a production deployment', async () => {
    expect(await authorizeCommand(buildDeploymentContext('mona', false))).toBe('ok');
    expect(await authorizeCommand(buildDeploymentContext('previews[bot]', true))).toBe('ok');
  });

  test("refuses a command on an app's preview deployment, which anyone can trigger", async () => {
    expect(await authorizeCommand(buildDeploymentContext('previews[bot]', false))).toMatch(
      /`deployment_status`.*previews\[bot\] is an app/,
    );
  });
});

test('allows a command on a `registry_package` event only if the publisher has write access', async () => {
  const buildPackageContext = (sender: string): RunContext =>
    buildEventContext('registry_package', { action: 'published', sender: buildGitHubUser(sender) });

  expect(await authorizeCommand(buildPackageContext('mona'))).toBe('ok');
  expect(await authorizeCommand(buildPackageContext('mallory'))).toMatch(/mallory.*`read`/);
});

describe('a release from a `workflow_run` event', () => {
  test.each(['push', 'workflow_dispatch', 'schedule', 'release', 'pull_request', 'issues'])(
    'allows a release in a run chained from `%s`, without checking the actor',
    async (event) => {
      expect(await authorizeRelease(buildWorkflowRunContext(event, 'mallory'))).toBe('ok');
      expect(sandbox.github.requests).toEqual([]);
    },
  );

  test.each(['issue_comment', 'pull_request_target', 'pull_request_review', 'workflow_run'])(
    'requires write access for a release chained from `%s`, which may hide a fork',
    async (event) => {
      expect(await authorizeRelease(buildWorkflowRunContext(event, 'mona'))).toBe('ok');
      expect(await authorizeRelease(buildWorkflowRunContext(event, 'mallory'))).toMatch(/fork.*mallory.*`read`/);
    },
  );

  test("allows a release at the end of a chain that an app started, but not after an app's comment", async () => {
    expect(await authorizeRelease(buildWorkflowRunContext('workflow_run', 'mergify[bot]'))).toBe('ok');
    expect(await authorizeRelease(buildWorkflowRunContext('issue_comment', 'helper[bot]'))).toMatch(
      /helper\[bot\] is an app/,
    );
  });

  test('never allows a release from a fork or from an unknown origin', async () => {
    expect(await authorizeRelease({ ...buildWorkflowRunContext('pull_request', 'mona'), codeOrigin: 'fork' })).toMatch(
      /comes from a fork/,
    );
    expect(await authorizeRelease({ ...buildWorkflowRunContext('push', 'mona'), codeOrigin: 'unknown' })).toMatch(
      /comes from a fork/,
    );
  });
});

describe('a release triggered by a comment, review or issue', () => {
  const buildUserTextContext = (event: string, sender: string, isPrivate: boolean | null = false): RunContext => ({
    ...buildEventContext(event, { action: 'created', sender: buildGitHubUser(sender) }),
    isPrivate,
  });

  test.each(['issue_comment', 'pull_request_review', 'pull_request_review_comment', 'issues', 'discussion_comment'])(
    'requires write access for a release on `%s` unless the repository is known to be private',
    async (event) => {
      expect(await authorizeRelease(buildUserTextContext(event, 'mona'))).toBe('ok');
      expect(await authorizeRelease(buildUserTextContext(event, 'mallory'))).toMatch(
        new RegExp(`\`${event}\`.*mallory.*\`read\`.*manually`),
      );
      expect(await authorizeRelease(buildUserTextContext(event, 'mallory', null))).toMatch(/mallory/);
    },
  );

  test('skips the permission check for a comment in a private repository, or by an app', async () => {
    expect(await authorizeRelease(buildUserTextContext('issue_comment', 'mallory', true))).toBe('ok');
    expect(await authorizeRelease(buildUserTextContext('issue_comment', 'helper[bot]'))).toBe('ok');
    expect(sandbox.github.requests).toEqual([]);
  });
});
