import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  findCommentRolloutMismatch,
  parseCommentCommand,
  type VerifiedComment,
  verifyCommentCommand,
} from '../../../../src/adapters/github/chatops.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import type { RecordedCommand } from '../../../../src/base/model/command.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';
import type { MockGitHub } from '../../../sandbox/github/index.ts';
import {
  buildCommentRunContext,
  COMMENT_CREATED_AT,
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

const verifyComment = (context: RunContext, command = 'abort') =>
  verifyCommentCommand(context, createSandboxGitHubClient(sandbox.github), command);
const buildRefusalMatcher = (code: string, pattern: RegExp) => ({
  ok: false,
  problem: { code, text: expect.stringMatching(pattern), metric: null },
});

describe('parseCommentCommand', () => {
  test.each([
    ['/canary abort', 'abort', null],
    ['/canary abort  \t', 'abort', null],
    ['/canary promote 5f3a9c', 'promote', '5f3a9c'],
    ['/canary pause\r\nbecause of the errors', 'pause', null],
    ['/canary nonsense', 'nonsense', null],
  ])('parses the comment %j as a command', (body, name, rolloutId) => {
    expect(parseCommentCommand(body)).toEqual({ name, rolloutId });
  });

  test.each([
    '',
    ' /canary abort',
    '\n/canary abort',
    '> /canary abort',
    'please /canary abort',
    '/canary  abort',
    '/Canary abort',
    '/canary ABORT',
    '/canary abort now please',
    '/canary abort; id',
    '/canary abort $(id)',
    '/canary abort `id`',
    `/canary abort ${'x'.repeat(64)}`,
    '/canary abort\u200b',
    '/canary аbort',
    '/canaryabort',
    '/canary',
  ])('does not parse the comment %j as a command', (body) => {
    expect(parseCommentCommand(body)).toBeNull();
  });
});

describe('verifyCommentCommand', () => {
  test('verifies a comment by a user with write access, and returns its id, time and pull request', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort 5f3a9c\nit is on fire');

    expect(await verifyComment(buildCommentRunContext(comment))).toEqual({
      ok: true,
      value: {
        author: 'mona',
        commandId: `comment-${comment.id}`,
        createdAt: COMMENT_CREATED_AT,
        repository: 'acme/checkout',
        pullRequest: 7,
        rolloutId: '5f3a9c',
      },
    });
    expect(sandbox.github.requests.map(({ path }) => path).sort()).toEqual([
      '/repos/acme/checkout/collaborators/mona/permission',
      `/repos/acme/checkout/issues/comments/${comment.id}`,
    ]);
  });

  test.each(['admin', 'maintain', 'write'])('accepts a comment command from a user with the role %s', async (role) => {
    sandbox.github.roles['mona'] = role;

    expect(
      await verifyComment(buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'))),
    ).toHaveProperty('ok', true);
  });

  test.each(['triage', 'read', 'none'])(
    'refuses a comment command from a user with the role %s, whatever the event claims',
    async (role) => {
      sandbox.github.roles['mona'] = role;
      const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));

      expect(await verifyComment(context)).toEqual(
        buildRefusalMatcher('command-refused', new RegExp(`role \`${role}\``)),
      );
    },
  );

  test("refuses a comment whose command differs from the workflow's `command` input", async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary pause'));

    expect(await verifyComment(context, 'promote')).toEqual(
      buildRefusalMatcher('command-refused', /asks for `pause`.*command: promote/),
    );
    expect(sandbox.github.requests).toEqual([]);
  });

  test.each(['/canary abrot', '/canary sweep', '/canary run', '/canary plan'])(
    'refuses the comment %j, and lists the available commands',
    async (body) => {
      const context = buildCommentRunContext(postUserComment(sandbox.github, body));

      expect(await verifyComment(context, 'sweep')).toEqual(
        buildRefusalMatcher('command-refused', /unknown command .* status, pause, resume, promote, abort, rollback/),
      );
    },
  );

  test('refuses a comment whose first line has more than the command', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort & rm -rf /'));

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /first line/));
  });

  test.each([
    ['edited', /only new comments/],
    ['deleted', /only new comments/],
  ] as const)('refuses a comment event whose action is `%s`', async (action, pattern) => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'), { action });

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('untrusted-event', pattern));
  });

  test('refuses a comment command on an issue', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'), { isIssue: true });

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('untrusted-event', /pull request/));
  });

  test("refuses a bot's comment command, even if the bot is an admin", async () => {
    sandbox.github.roles['helper[bot]'] = 'admin';
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort', 'helper[bot]'));

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('untrusted-event', /bots/));
    expect(sandbox.github.requests).toEqual([]);
  });

  test('refuses a comment that an app wrote on behalf of a user', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));
    const event = context.comment;
    const appEvent = event === null ? null : { ...event, comment: { ...event.comment, isByApp: true } };

    expect(await verifyComment({ ...context, comment: appEvent })).toEqual(
      buildRefusalMatcher('untrusted-event', /apps/),
    );
  });

  test("refuses a comment event whose sender is not the comment's author", async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));
    const event = context.comment;
    const sender = { login: 'eve', id: 2, type: 'User' };

    expect(await verifyComment({ ...context, comment: event === null ? null : { ...event, sender } })).toEqual(
      buildRefusalMatcher('untrusted-event', /not the author/),
    );
  });

  test('refuses a comment that was edited after the event', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort');
    const context = buildCommentRunContext(comment);
    comment.body = '/canary promote';
    comment.updatedAt = '2026-03-01T10:30:09Z';

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /was changed/));
  });

  test('refuses a comment that was edited within the second in which it was created', async () => {
    const comment = postUserComment(sandbox.github, 'hello');
    comment.body = '/canary abort';
    const context = buildCommentRunContext(comment);
    comment.body = 'hello';

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /was changed/));
  });

  test('accepts an unedited comment whose two timestamps are a second apart', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort');
    comment.updatedAt = '2026-03-01T10:30:01Z';

    expect(await verifyComment(buildCommentRunContext(comment))).toMatchObject({ ok: true });
  });

  test('refuses a comment that was edited before the event was created', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort');
    comment.updatedAt = '2026-03-01T10:30:09Z';

    expect(await verifyComment(buildCommentRunContext(comment))).toEqual(
      buildRefusalMatcher('command-refused', /was edited/),
    );
  });

  test('refuses a comment that was deleted after the event', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));
    sandbox.github.comments.length = 0;

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /was deleted/));
  });

  test('refuses a comment that is on a different pull request than the event claims', async () => {
    const comment = postUserComment(sandbox.github, '/canary abort');
    const context = buildCommentRunContext({ ...comment, issue: 8 });

    expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /was changed/));
  });

  test.each(['/permission', '/comments/'])(
    'refuses a comment command if GitHub returns 502 for %s',
    async (pathPart) => {
      const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));
      sandbox.github.faults.push({
        matches: ({ path }) => path.includes(pathPart),
        answer: { kind: 'status', code: 502 },
      });

      expect(await verifyComment(context)).toEqual(buildRefusalMatcher('command-refused', /by order of the sandbox/));
    },
  );

  test("refuses a comment whose author's login has passed to a different user", async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));
    const client = createSandboxGitHubClient(sandbox.github);
    const clientWithReassignedLogin = {
      isLow: () => false,
      call: async (...[route, parameters]: Parameters<typeof client.call>) =>
        client.call(route, route.includes('permission') ? { ...parameters, username: 'admina' } : parameters),
    };
    sandbox.github.roles['admina'] = 'admin';

    expect(await verifyCommentCommand(context, clientWithReassignedLogin, 'abort')).toEqual(
      buildRefusalMatcher('command-refused', /different user/),
    );
  });

  test('refuses a comment command without a token, or if the event has no comment', async () => {
    const context = buildCommentRunContext(postUserComment(sandbox.github, '/canary abort'));

    expect(await verifyCommentCommand(context, null, 'abort')).toEqual(
      buildRefusalMatcher('command-refused', /github-token/),
    );
    expect(await verifyComment({ ...context, comment: null })).toEqual(
      buildRefusalMatcher('untrusted-event', /not a comment/),
    );
    expect(await verifyComment(buildTestRunContext())).toEqual(buildRefusalMatcher('untrusted-event', /not a comment/));
  });
});

describe('findCommentRolloutMismatch', () => {
  const verifiedComment: VerifiedComment = {
    author: 'mona',
    commandId: 'comment-1001',
    createdAt: COMMENT_CREATED_AT,
    repository: 'Acme/shop',
    pullRequest: 7,
    rolloutId: null,
  };
  const rollout = buildTestRollout({ record: { startedAt: COMMENT_CREATED_AT - 1 } });
  const run = rollout.plan.run;
  const recordedCommand: RecordedCommand = {
    name: 'pause',
    rolloutId: null,
    sender: 'mona',
    id: 'comment-1001',
    annotationValue: 'pause',
    at: COMMENT_CREATED_AT,
    rejection: null,
    isAcknowledged: true,
  };

  test('matches a verified comment to the rollout of its pull request', () => {
    expect(findCommentRolloutMismatch(verifiedComment, rollout)).toBeNull();
    expect(
      findCommentRolloutMismatch({ ...verifiedComment, rolloutId: rollout.plan.target.rolloutId }, rollout),
    ).toBeNull();
    expect(
      findCommentRolloutMismatch(
        verifiedComment,
        updateRollout(rollout, {
          control: {
            commands: [
              { ...recordedCommand, id: null },
              { ...recordedCommand, id: 'comment-1000' },
            ],
          },
        }),
      ),
    ).toBeNull();
  });

  test.each([
    [
      'of another pull request',
      { plan: buildTestPlan({ run: { ...run, pullRequest: 8 } }) },
      /pull request acme\/shop#8/,
    ],
    ['of another repository', { plan: buildTestPlan({ run: { ...run, repository: 'acme/cart' } }) }, /acme\/cart#7/],
    ['without a repository', { plan: buildTestPlan({ run: { ...run, repository: null } }) }, /only comments there/],
    ['without a pull request', { plan: buildTestPlan({ run: { ...run, pullRequest: null } }) }, /has no pull request/],
    ['that began later', { record: { startedAt: COMMENT_CREATED_AT + 1 } }, /older than the rollout/],
    ['that began in the same second', { record: { startedAt: COMMENT_CREATED_AT } }, /older than the rollout/],
    ['that has already processed it', { control: { commands: [recordedCommand] } }, /already processed/],
    [
      'that has already refused it',
      { control: { commands: [{ ...recordedCommand, rejection: 'no' }] } },
      /already processed/,
    ],
  ])('does not match a verified comment to a rollout %s', (_, changes, pattern) => {
    expect(findCommentRolloutMismatch(verifiedComment, updateRollout(rollout, changes))).toMatch(pattern);
  });

  test('does not match a comment that names a different rollout id', () => {
    expect(findCommentRolloutMismatch({ ...verifiedComment, rolloutId: 'r-1' }, rollout)).toBe(
      'the open rollout is `r-812-1`, not `r-1`',
    );
  });
});
