import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { authorizeCommandActor, getTriggeringActor } from '../../../../src/adapters/github/actor.ts';
import type { GitHubClient } from '../../../../src/adapters/github/client.ts';
import { createCommentCommandResponder } from '../../../../src/adapters/github/command-reply.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import type { RunOutcome } from '../../../../src/base/model/outcome.ts';
import { toRejectedOutcome } from '../../../../src/base/model/rejection.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import type { MockGitHub } from '../../../sandbox/github/index.ts';
import {
  buildCommentRunContext,
  createSandboxGitHubClient,
  postUserComment,
  resetSandboxGitHub,
  startWarmedUpGitHub,
} from './comment-fixtures.ts';
import { buildTestRunContext } from './server.ts';

const sandbox = {} as { github: MockGitHub };
beforeAll(async () => {
  sandbox.github = await startWarmedUpGitHub();
});
beforeEach(() => resetSandboxGitHub(sandbox.github));
afterEach(() => expect(sandbox.github.violations).toEqual([]));
afterAll(() => sandbox.github.stop());

const openTestThread = (
  context: RunContext,
  command = 'abort',
  client: GitHubClient | null = createSandboxGitHubClient(sandbox.github),
) => {
  const warnings: string[] = [];
  const thread = createCommentCommandResponder({
    client,
    context,
    command,
    now: () => toEpochMs('10:31:00'),
    warn: (text) => warnings.push(text),
  });
  return { thread, warnings };
};
const listReactions = () => sandbox.github.reactions.map(({ content }) => content);
const listBotReplies = () =>
  sandbox.github.comments.filter(({ author }) => author.endsWith('[bot]')).map(({ body }) => body);
const buildFinishedOutcome = (phase: Rollout['phase']): RunOutcome => ({
  kind: 'finished',
  rollout: buildTestRollout({ phase }),
});
const handedOverOutcome: RunOutcome = {
  kind: 'accepted',
  reason: { code: 'handed-over', text: 'the run that holds the lock has it', metric: null },
  rollouts: [],
  failed: false,
};

describe('the actor of a command', () => {
  test('takes the actor of the current run attempt, not of the first attempt', () => {
    expect(getTriggeringActor(buildTestRunContext({ actor: 'mona', triggeringActor: 'hubot' }))).toBe('hubot');
    expect(getTriggeringActor(buildTestRunContext({ actor: 'mona', triggeringActor: null }))).toBe('mona');
    expect(getTriggeringActor(buildTestRunContext({ actor: null, triggeringActor: null }))).toBeNull();
  });

  test.each(['workflow_dispatch', 'schedule', 'push', 'workflow_run', ''])(
    'trusts the actor of a %j event without a permission check',
    async (event) => {
      expect(await authorizeCommandActor(buildTestRunContext({ event }), null, 'abort')).toEqual({
        ok: true,
        value: { login: 'mona', comment: null },
      });
    },
  );

  test.each([
    'issues',
    'discussion_comment',
    'pull_request_review',
    'pull_request_review_comment',
    'watch',
    'gollum',
    'new_event',
  ])('refuses a command on the event %s, which anyone can trigger', async (event) => {
    expect(
      await authorizeCommandActor(buildTestRunContext({ event }), createSandboxGitHubClient(sandbox.github), 'status'),
    ).toEqual({
      ok: false,
      problem: { code: 'untrusted-event', text: expect.stringContaining(`\`${event}\``), metric: null },
    });
  });

  test.each(['fork', 'unknown'] as const)(
    'refuses a command from a pull request whose origin is %s',
    async (codeOrigin) => {
      const context = buildTestRunContext({ event: 'pull_request_target', codeOrigin });

      expect(await authorizeCommandActor(context, createSandboxGitHubClient(sandbox.github), 'abort')).toMatchObject({
        ok: false,
        problem: { code: 'untrusted-event' },
      });
    },
  );

  test('verifies the author of a comment command, even if the pull request may be from a fork', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort');

    expect(
      await authorizeCommandActor(buildCommentRunContext(comment), createSandboxGitHubClient(sandbox.github), 'abort'),
    ).toMatchObject({
      ok: true,
      value: { login: 'mona', comment: { commandId: `comment-${comment.id}`, pullRequest: 7 } },
    });
  });

  test('refuses `/canary rollback` in a comment, and replies with a link to the workflow', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary rollback'));
    const authorization = await authorizeCommandActor(context, createSandboxGitHubClient(sandbox.github), 'rollback');

    expect(authorization).toEqual({
      ok: false,
      problem: { code: 'command-refused', text: expect.stringContaining(context.workflowUrl ?? '-'), metric: null },
    });
    if (authorization.ok) return;
    await openTestThread(context, 'rollback').thread.conclude(
      toRejectedOutcome(authorization.problem.code, authorization.problem.text),
    );
    expect(listBotReplies()).toEqual([
      expect.stringContaining(
        'manually: [this workflow](https://example.invalid/acme/shop/actions/workflows/chatops.yml).',
      ),
    ]);
  });

  test('refuses `/canary rollback` from a user without write access, and names the role', async () => {
    sandbox.github.roles['mona'] = 'read';
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary rollback'));

    expect(await authorizeCommandActor(context, createSandboxGitHubClient(sandbox.github), 'rollback')).toMatchObject({
      ok: false,
      problem: { text: expect.stringContaining('role `read`') },
    });
  });
});

describe('the reply to a comment command', () => {
  test('reacts with `eyes` at once, and with `+1` when the command is handed over', async () => {
    const { thread, warnings } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')),
    );
    thread.acknowledge();
    await thread.conclude(handedOverOutcome);

    expect(listReactions()).toEqual(['eyes', '+1']);
    expect(listBotReplies()).toEqual([]);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['abort', 'rolled-back', 'rocket'],
    ['abort', 'halted', 'confused'],
    ['promote', 'promoted', 'rocket'],
    ['promote', 'rolled-back', 'confused'],
    ['resume', 'promoted', 'rocket'],
    ['resume', 'left', 'rocket'],
    ['pause', 'left', 'rocket'],
    ['pause', 'rolled-back', 'confused'],
  ] as const)('reacts to `/canary %s` that ends in phase %s with `%s`', async (command, phase, reaction) => {
    const { thread } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, `/canary ${command}`)),
      command,
    );
    await thread.conclude(buildFinishedOutcome(phase));

    expect(listReactions()).toEqual([reaction]);
    expect(listBotReplies()).toEqual([]);
  });

  test('replies to `/canary status` with a comment, even if no rollout is open', async () => {
    const { thread } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, '/canary status')),
      'status',
    );
    const reason = { code: 'no-rollout', text: 'No rollout is open.', metric: null } as const;
    await thread.conclude({ kind: 'accepted', reason, rollouts: [], failed: false });

    expect(listReactions()).toEqual(['+1']);
    expect(listBotReplies()).toEqual([expect.stringMatching(/no rollout is open/i)]);
  });

  test('replies to a refused command with `-1` and one short comment that gives the reason', async () => {
    const { thread } = openTestThread(buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')));
    await thread.conclude(toRejectedOutcome('command-refused', 'mona has the role `read`; it takes `write` or more.'));

    expect(listReactions()).toEqual(['-1']);
    expect(listBotReplies()).toEqual([
      '👎 `/canary abort` by `mona` was refused: mona has the role `read`; it takes `write` or more. ([details](https://example.invalid/acme/shop/actions/runs/812/attempts/1))',
    ]);
  });

  test('escapes HTML, mentions, links and commands in a reply', async () => {
    const { thread } = openTestThread(buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')));
    await thread.conclude(
      toRejectedOutcome('command-refused', '</details><img src=x> @everyone [a](https://evil.example)\n/canary abort'),
    );

    const [body = ''] = listBotReplies();
    expect(body).not.toMatch(/<img|<\/details>|@everyone|\]\(https:\/\/evil|\n/);
    expect(body).not.toMatch(/^\/canary/m);
  });

  test('warns once and stops trying if GitHub returns 403 for a reaction', async () => {
    sandbox.github.faults.push({
      answer: { kind: 'status', code: 403, message: 'Resource not accessible by integration' },
    });
    const { thread, warnings } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')),
    );
    thread.acknowledge();
    await thread.conclude(toRejectedOutcome('command-refused', 'no'));

    expect(warnings).toEqual([expect.stringMatching(/comment.*pull-requests: write/)]);
    expect(sandbox.github.requests).toHaveLength(1);
  });

  test("still replies on the pull request if the command's comment was deleted", async () => {
    const { thread, warnings } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')),
    );
    sandbox.github.comments.length = 0;
    await thread.conclude(toRejectedOutcome('command-refused', 'the comment is not there any more'));

    expect(listBotReplies()).toHaveLength(1);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['a bot', (github: MockGitHub) => buildCommentRunContext(postUserComment(github, '/canary abort', 'helper[bot]'))],
    [
      'a deleted comment',
      (github: MockGitHub) => buildCommentRunContext(postUserComment(github, '/canary abort'), { action: 'deleted' }),
    ],
    ['a command from a workflow job', () => buildTestRunContext({ event: 'workflow_dispatch' })],
  ] as const)('sends no reaction or reply to %s', async (_, buildContext) => {
    const { thread } = openTestThread(buildContext(sandbox.github));
    thread.acknowledge();
    await thread.conclude(toRejectedOutcome('untrusted-event', 'no'));

    expect(sandbox.github.requests).toEqual([]);
  });

  test('sends no reaction or reply without a token, and does not warn', async () => {
    const { thread, warnings } = openTestThread(
      buildCommentRunContext(postUserComment(sandbox.github, '/canary abort')),
      'abort',
      null,
    );
    thread.acknowledge();
    await thread.conclude(handedOverOutcome);

    expect([sandbox.github.requests, warnings]).toEqual([[], []]);
  });
});
