import { createGitHubClient, type GitHubClient } from '../../../../src/adapters/github/client.ts';
import { parseCommentEvent } from '../../../../src/adapters/github/comment-event.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import { buildCommentEvent } from '../../../sandbox/github/events.ts';
import { type Comment, type MockGitHub, startMockGitHub } from '../../../sandbox/github/index.ts';
import { buildTestRunContext, createBackgroundTimeouts } from './server.ts';

export const COMMENT_CREATED_AT = Date.parse('2026-03-01T10:30:00Z');

/**
 * Starts the mock GitHub with pull request 7. A warm-up request loads GitHub's API description, which takes longer than
 * a client's timeout.
 */
export const startWarmedUpGitHub = async (): Promise<MockGitHub> => {
  const github = await startMockGitHub({ pulls: [{ number: 7, headSha: 'c0ffee' }] });
  await fetch(`${github.url}/repos/acme/checkout/pulls/7`, { headers: { authorization: `token ${github.token}` } });
  return github;
};

/** Resets the mock GitHub that the tests share. Afterwards only the user `mona` has write access. */
export const resetSandboxGitHub = (github: MockGitHub): void => {
  for (const list of [github.comments, github.reactions, github.requests, github.faults, github.violations])
    list.length = 0;
  for (const login of Object.keys(github.roles)) delete github.roles[login];
  github.roles['mona'] = 'write';
};

export const createSandboxGitHubClient = (github: MockGitHub): GitHubClient =>
  createGitHubClient({
    token: github.token,
    apiUrl: github.url,
    timeouts: createBackgroundTimeouts(20_000),
    retryMs: 1,
  });

export const postUserComment = (github: MockGitHub, body: string, author = 'mona'): Comment =>
  github.say({ issue: 7, body, author, at: COMMENT_CREATED_AT });

/** Builds the context of the workflow run that this comment triggers. */
export const buildCommentRunContext = (
  comment: Comment,
  changes: Parameters<typeof buildCommentEvent>[1] = {},
): RunContext =>
  buildTestRunContext({
    event: 'issue_comment',
    repository: { owner: 'acme', name: 'checkout' },
    pullRequest: comment.issue,
    codeOrigin: 'unknown',
    comment: parseCommentEvent(buildCommentEvent(comment, changes).payload),
  });
