import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { authorizeCommandActor, findReleaseDenialReason } from '../../../src/github/actor.ts';
import type { RunContext } from '../../../src/github/context.ts';
import { classifyEventSender } from '../../../src/github/event-trust.ts';
import { workflowRunEvent } from '../../sandbox/github/events.ts';
import type { GitHub } from '../../sandbox/github/index.ts';
import { userOf } from '../../sandbox/github/people.ts';
import { clientOf, empty, openGitHub } from './commented.ts';
import { aContext } from './server.ts';

const held = {} as { github: GitHub };
beforeAll(async () => {
  held.github = await openGitHub();
});
beforeEach(() => {
  empty(held.github);
  held.github.roles['tessa'] = 'triage';
});
afterEach(() => expect(held.github.violations).toEqual([]));
afterAll(() => held.github.stop());

const contextOf = (event: string, payload: unknown): RunContext =>
  aContext({ event, repository: { owner: 'acme', name: 'checkout' }, cause: classifyEventSender(event, payload) });

const chained = (event: string, actor: string): RunContext =>
  contextOf('workflow_run', workflowRunEvent({ event, actor }).payload);

const pull = (action: string, sender: string, merged = false): RunContext =>
  contextOf('pull_request', { action, pull_request: { number: 7, merged }, sender: userOf(sender) });

/** `ok`, or why not. */
const steers = async (context: RunContext, command = 'promote', client = clientOf(held.github)): Promise<string> => {
  const found = await authorizeCommandActor(context, client, command);
  if ('ok' in found) return 'ok';
  expect(found.refused.code).toBe('untrusted-event');
  return found.refused.text;
};

const releases = async (context: RunContext): Promise<string> =>
  (await findReleaseDenialReason(context, clientOf(held.github)))?.text ?? 'ok';

describe('a command by a run that another run began', () => {
  test.each(['push', 'workflow_dispatch', 'schedule', 'release', 'merge_group', 'repository_dispatch'])(
    'is obeyed where that began with `%s`, and nobody is asked',
    async (event) => {
      expect(await steers(chained(event, 'helper[bot]'))).toBe('ok');
      expect(await authorizeCommandActor(chained(event, 'mona'), null, 'promote')).toMatchObject({
        ok: { by: 'mona' },
      });
      expect(held.github.requests).toEqual([]);
    },
  );

  test.each(['issue_comment', 'issues', 'discussion_comment', 'watch', 'pull_request', 'pull_request_target', 'new'])(
    'is obeyed after `%s` if whoever caused that may write',
    async (event) => {
      expect(await steers(chained(event, 'mona'))).toBe('ok');
      expect(await steers(chained(event, 'tessa'))).toMatch(new RegExp(`\`${event}\`.*tessa.*\`triage\``));
      expect(await steers(chained(event, 'mallory'))).toMatch(/mallory.*`read`.*manually/);
    },
  );

  test('is proven by whoever began a chain of several runs', async () => {
    expect(await steers(chained('workflow_run', 'mona'))).toBe('ok');
    expect(await steers(chained('workflow_run', 'mallory'))).toMatch(/mallory.*`read`/);
  });

  test('is obeyed where GitHub’s merge queue began it, and an `abort` where another app did', async () => {
    expect(await steers(chained('workflow_run', 'github-merge-queue[bot]'))).toBe('ok');
    expect(await steers(chained('workflow_run', 'mergify[bot]'), 'abort')).toBe('ok');
    expect(await steers(chained('workflow_run', 'mergify[bot]'))).toMatch(/mergify\[bot\] is an app/);
  });

  test('is refused where an app, or nobody known, caused it', async () => {
    expect(await steers(chained('issue_comment', 'helper[bot]'))).toMatch(/helper\[bot\] is an app/);
    expect(await steers(contextOf('workflow_run', {}))).toMatch(/does not name its sender/);
    expect(await steers(contextOf('workflow_run', null))).toMatch(/does not name its sender/);
  });

  test('is refused where nobody can be asked who may write', async () => {
    expect(await authorizeCommandActor(chained('issue_comment', 'mona'), null, 'abort')).toMatchObject({
      refused: { code: 'untrusted-event', text: expect.stringContaining('`github-token`') },
    });
    held.github.faults.push({
      matches: ({ path }) => path.includes('/permission'),
      answer: { kind: 'status', code: 403 },
    });
    expect(await steers(chained('issue_comment', 'mona'))).toMatch(/could not verify that mona has write/);
  });

  test.each(['status', 'sweep'])(
    'is obeyed after anything where it is `%s`, which moves nothing by itself',
    async (command) => {
      expect(await steers(chained('issue_comment', 'mallory'), command)).toBe('ok');
    },
  );
});

describe('a command by an event of a pull request of this repository', () => {
  test.each(['synchronize', 'enqueued', 'auto_merge_enabled'])(
    'is obeyed for `%s`, which takes the right to write',
    async (action) => {
      expect(await steers(pull(action, 'helper[bot]'))).toBe('ok');
    },
  );

  test('is obeyed for a merge, by whomever', async () => {
    expect(await steers(pull('closed', 'github-merge-queue[bot]', true))).toBe('ok');
    expect(await steers(pull('closed', 'tessa'))).toMatch(/tessa.*`triage`/);
  });

  test('ends a rollout where an app closed the pull request, and does nothing else for an app', async () => {
    expect(await steers(pull('closed', 'renovate[bot]'), 'abort')).toBe('ok');
    expect(await steers(pull('closed', 'renovate[bot]'), 'promote')).toMatch(/renovate\[bot\] is an app/);
    expect(await steers(pull('closed', 'tessa'), 'abort')).toMatch(/tessa.*`triage`/);
    expect(await steers(chained('pull_request', 'renovate[bot]'), 'abort')).toMatch(/renovate\[bot\] is an app/);
  });

  test.each(['opened', 'labeled', 'review_requested', 'reopened', 'edited', 'assigned'])(
    'is obeyed for `%s` if whoever did it may write',
    async (action) => {
      expect(await steers(pull(action, 'mona'))).toBe('ok');
      expect(await steers(pull(action, 'tessa'))).toMatch(new RegExp(`\`pull_request\` \\(${action}\\).*tessa`));
    },
  );
});

describe('a command by a deployment', () => {
  const deployed = (sender: string, production: boolean): RunContext =>
    contextOf('deployment_status', {
      deployment: { production_environment: production, sha: 'c0ffee' },
      deployment_status: { state: 'success' },
      sender: userOf(sender),
    });

  test('is obeyed where a person made it, or it is one to production', async () => {
    expect(await steers(deployed('mona', false))).toBe('ok');
    expect(await steers(deployed('previews[bot]', true))).toBe('ok');
  });

  test('is refused where an app made a preview, which it does for anybody', async () => {
    expect(await steers(deployed('previews[bot]', false))).toMatch(/`deployment_status`.*previews\[bot\] is an app/);
  });
});

test('a command by a package is obeyed if whoever published it may write to the repository', async () => {
  const published = (sender: string): RunContext =>
    contextOf('registry_package', { action: 'published', sender: userOf(sender) });

  expect(await steers(published('mona'))).toBe('ok');
  expect(await steers(published('mallory'))).toMatch(/mallory.*`read`/);
});

describe('a release by a run that another run began', () => {
  test.each(['push', 'workflow_dispatch', 'schedule', 'release', 'pull_request', 'issues'])(
    'begins after `%s`, whoever caused it',
    async (event) => {
      expect(await releases(chained(event, 'mallory'))).toBe('ok');
      expect(held.github.requests).toEqual([]);
    },
  );

  test.each(['issue_comment', 'pull_request_target', 'pull_request_review', 'workflow_run'])(
    'begins after `%s`, which may hide a fork, if whoever caused it may write',
    async (event) => {
      expect(await releases(chained(event, 'mona'))).toBe('ok');
      expect(await releases(chained(event, 'mallory'))).toMatch(/fork.*mallory.*`read`/);
    },
  );

  test('begins at the end of a chain that an app began, which may have merged, and not after an app’s comment', async () => {
    expect(await releases(chained('workflow_run', 'mergify[bot]'))).toBe('ok');
    expect(await releases(chained('issue_comment', 'helper[bot]'))).toMatch(/helper\[bot\] is an app/);
  });

  test('never begins for a fork', async () => {
    expect(await releases({ ...chained('pull_request', 'mona'), origin: 'fork' })).toMatch(/comes from a fork/);
    expect(await releases({ ...chained('push', 'mona'), origin: 'unknown' })).toMatch(/comes from a fork/);
  });
});

describe('a release that begins with what somebody wrote', () => {
  const written = (event: string, sender: string, isPrivate: boolean | null = false): RunContext => ({
    ...contextOf(event, { action: 'created', sender: userOf(sender) }),
    isPrivate,
  });

  test.each(['issue_comment', 'pull_request_review', 'pull_request_review_comment', 'issues', 'discussion_comment'])(
    'takes the right to write where anybody can cause `%s`',
    async (event) => {
      expect(await releases(written(event, 'mona'))).toBe('ok');
      expect(await releases(written(event, 'mallory'))).toMatch(
        new RegExp(`\`${event}\`.*mallory.*\`read\`.*manually`),
      );
      expect(await releases(written(event, 'mallory', null))).toMatch(/mallory/);
    },
  );

  test('is left to the workflow in a private repository, and where an app wrote it', async () => {
    expect(await releases(written('issue_comment', 'mallory', true))).toBe('ok');
    expect(await releases(written('issue_comment', 'helper[bot]'))).toBe('ok');
    expect(held.github.requests).toEqual([]);
  });
});
