import { HISTORY_ROUTES, toCommitStatusBody } from './history.ts';
import { buildPagedResponse } from './paged.ts';
import {
  ACTIONS_BOT_LOGIN,
  createReaction,
  getCollaboratorPermission,
  NOT_FOUND_RESPONSE,
  PERMISSION_PATH,
  REACTIONS_PATH,
  toUserBody,
} from './people.ts';
import type {
  Comment,
  GitHubApiRoute,
  GitHubResponse,
  GitHubState,
  PullRequest,
  RouteRequest,
  StoredCommitStatus,
} from './state.ts';
import { WORKFLOW_ROUTES } from './workflows.ts';

const MAX_COMMENT_LENGTH = 65_536;

const buildValidationFailure = (resource: string, field: string, message: string): GitHubResponse => ({
  code: 422,
  body: {
    message: 'Validation Failed',
    errors: [{ resource, code: 'custom', field, message }],
    documentation_url: 'https://docs.github.com/rest',
  },
});

const readStringField = (body: unknown, field: string): string | null => {
  const value = typeof body === 'object' && body !== null ? (body as Record<string, unknown>)[field] : undefined;
  return typeof value === 'string' ? value : null;
};

const COMMENTS_PATH = '/repos/{owner}/{repo}/issues/{issue_number}/comments';
const COMMENT_PATH = '/repos/{owner}/{repo}/issues/comments/{comment_id}';
const STATUSES_PATH = '/repos/{owner}/{repo}/statuses/{sha}';
const PULLS_PATH = '/repos/{owner}/{repo}/pulls';
const COMMIT_PULLS_PATH = '/repos/{owner}/{repo}/commits/{commit_sha}/pulls';
const PULL_PATH = '/repos/{owner}/{repo}/pulls/{pull_number}';
const REPOSITORY_PATH = '/repos/{owner}/{repo}';
const USER_PATH = '/user';

/** GitHub's timestamps have no fractional seconds. */
export const formatGitHubTimestamp = (at: number): string => new Date(at).toISOString().replace(/\.\d+/, '');

const toCommentResponseBody = ({ contract, state, url }: RouteRequest, comment: Comment): object => {
  const example = contract.example(COMMENT_PATH, 'GET');
  const root = url.origin;
  return {
    ...example,
    id: comment.id,
    body: comment.body,
    user: toUserBody(example['user'], comment.author),
    created_at: comment.createdAt,
    updated_at: comment.updatedAt,
    html_url: `${root}/${state.repository}/pull/${comment.issue}#issuecomment-${comment.id}`,
    issue_url: `${root}/repos/${state.repository}/issues/${comment.issue}`,
  };
};

const listComments = (request: RouteRequest): GitHubResponse => {
  const issue = Number(request.parameters[2]);
  const issueComments = request.state.comments.filter((comment) => comment.issue === issue);
  return buildPagedResponse(
    request,
    issueComments.map((comment) => toCommentResponseBody(request, comment)),
  );
};

/** Stores a new comment, and gives it an id that no comment has had before. */
export const storeComment = (
  { comments, deleted }: GitHubState,
  newComment: Pick<Comment, 'issue' | 'body' | 'author'> & { readonly at?: number },
): Comment => {
  const { at = Date.now(), ...rest } = newComment;
  const createdAt = formatGitHubTimestamp(at);
  const id = Math.max(1000, ...[...comments, ...deleted].map((comment) => comment.id)) + 1;
  const comment: Comment = { id, ...rest, edits: 0, createdAt, updatedAt: createdAt };
  comments.push(comment);
  return comment;
};

const createComment = (request: RouteRequest): GitHubResponse => {
  const issue = Number(request.parameters[2]);
  const text = readStringField(request.body, 'body');
  if (!request.state.pulls.some(({ number }) => number === issue)) return NOT_FOUND_RESPONSE;
  if (text === null || text === '') return buildValidationFailure('IssueComment', 'body', "body can't be blank");
  if (text.length > MAX_COMMENT_LENGTH)
    return buildValidationFailure(
      'IssueComment',
      'body',
      `body is too long (maximum is ${MAX_COMMENT_LENGTH} characters)`,
    );
  const comment = storeComment(request.state, { issue, body: text, author: ACTIONS_BOT_LOGIN });
  return {
    code: 201,
    body: toCommentResponseBody(request, comment),
    headers: { location: `${request.url.origin}/comments/${comment.id}` },
  };
};

const editComment = (request: RouteRequest): GitHubResponse => {
  const comment = request.state.comments.find(({ id }) => id === Number(request.parameters[2]));
  const text = readStringField(request.body, 'body');
  if (comment === undefined) return NOT_FOUND_RESPONSE;
  if (text === null || text === '') return buildValidationFailure('IssueComment', 'body', "body can't be blank");
  if (text.length > MAX_COMMENT_LENGTH)
    return buildValidationFailure(
      'IssueComment',
      'body',
      `body is too long (maximum is ${MAX_COMMENT_LENGTH} characters)`,
    );
  comment.body = text;
  comment.edits += 1;
  comment.updatedAt = formatGitHubTimestamp(Date.now());
  return { code: 200, body: toCommentResponseBody(request, comment) };
};

const deleteComment = ({ state, parameters }: RouteRequest): GitHubResponse => {
  const index = state.comments.findIndex(({ id }) => id === Number(parameters[2]));
  if (index < 0) return NOT_FOUND_RESPONSE;
  state.deleted.push(...state.comments.splice(index, 1));
  return { code: 204, body: null };
};

const createCommitStatus = ({ state, contract, parameters, body }: RouteRequest): GitHubResponse => {
  const status: StoredCommitStatus = {
    id: state.statuses.length + 1,
    createdAt: formatGitHubTimestamp(Date.now()),
    sha: parameters[2] ?? '',
    state: readStringField(body, 'state') ?? '',
    context: readStringField(body, 'context') ?? 'default',
    description: readStringField(body, 'description') ?? '',
    targetUrl: readStringField(body, 'target_url') ?? '',
  };
  if (status.description.length > 140)
    return buildValidationFailure('Status', 'description', 'description is too long (maximum is 140 characters)');
  // GitHub rejects 4-byte Unicode in a status description: https://github.com/ouzi-dev/commit-status-updater/issues/527
  if (/[\u{10000}-\u{10ffff}]/u.test(status.description))
    return buildValidationFailure('Status', 'description', "description doesn't accept 4-byte Unicode");
  state.statuses.push(status);
  return { code: 201, body: toCommitStatusBody(contract.example(STATUSES_PATH, 'POST'), status) };
};

const toPullResponseBody = ({ contract, state }: RouteRequest, template: string, pull: PullRequest): object => {
  const example = contract.example(template, 'GET');
  const head = example['head'] as Record<string, unknown>;
  const base = example['base'] as Record<string, unknown>;
  const owner = pull.isFork ? 'stranger' : (state.repository.split('/')[0] ?? '');
  const name = state.repository.split('/')[1] ?? '';
  const repository = { ...(head['repo'] as object), full_name: `${owner}/${name}`, fork: pull.isFork ?? false };
  return {
    ...example,
    // The OpenAPI example lacks a field of its teams, so the list is left empty.
    requested_teams: [],
    number: pull.number,
    ...(pull.title !== undefined && { title: pull.title }),
    state: pull.state ?? 'open',
    merged_at: pull.state === 'closed' ? '2026-11-20T10:00:00Z' : null,
    ...(template === PULL_PATH && { merged: pull.state === 'closed' }),
    head: { ...head, sha: pull.headSha, repo: repository },
    base: { ...base, ref: pull.base ?? 'main', repo: { ...(base['repo'] as object), full_name: state.repository } },
  };
};

const listPullsOfCommit = (request: RouteRequest): GitHubResponse => {
  const sha = request.parameters[2] ?? '';
  const commitPulls = request.state.pulls.filter((pull) => pull.headSha === sha || pull.commits?.includes(sha));
  return buildPagedResponse(
    request,
    commitPulls.map((pull) => toPullResponseBody(request, COMMIT_PULLS_PATH, pull)),
  );
};

const getPullRequest = (request: RouteRequest): GitHubResponse => {
  const pull = request.state.pulls.find(({ number }) => number === Number(request.parameters[2]));
  return pull === undefined ? NOT_FOUND_RESPONSE : { code: 200, body: toPullResponseBody(request, PULL_PATH, pull) };
};

const readRepository = ({ contract, state }: RouteRequest): GitHubResponse => {
  const {
    source: _source,
    parent: _parent,
    template_repository: _template,
    ...example
  } = contract.example(REPOSITORY_PATH, 'GET');
  return {
    code: 200,
    body: {
      ...example,
      name: state.repository.split('/')[1] ?? '',
      full_name: state.repository,
      private: state.isPrivate,
      visibility: state.isPrivate ? 'private' : 'public',
      default_branch: 'main',
      language: null,
    },
  };
};

/** A workflow's token does not belong to a user, so `GET /user` gets 403. */
const rejectUserRequest = (): GitHubResponse => ({
  code: 403,
  body: { message: 'Resource not accessible by integration', documentation_url: 'https://docs.github.com/rest' },
});

export const GITHUB_API_ROUTES: readonly (readonly [string, string, GitHubApiRoute['handle']])[] = [
  ['GET', COMMENTS_PATH, listComments],
  ['POST', COMMENTS_PATH, createComment],
  [
    'GET',
    COMMENT_PATH,
    (request) => {
      const comment = request.state.comments.find(({ id }) => id === Number(request.parameters[2]));
      return comment === undefined ? NOT_FOUND_RESPONSE : { code: 200, body: toCommentResponseBody(request, comment) };
    },
  ],
  ['PATCH', COMMENT_PATH, editComment],
  ['POST', REACTIONS_PATH, createReaction],
  ['GET', PERMISSION_PATH, getCollaboratorPermission],
  ['POST', STATUSES_PATH, createCommitStatus],
  ['DELETE', COMMENT_PATH, deleteComment],
  [
    'GET',
    PULLS_PATH,
    (request) =>
      buildPagedResponse(
        request,
        request.state.pulls.map((pull) => toPullResponseBody(request, COMMIT_PULLS_PATH, pull)),
      ),
  ],
  ...HISTORY_ROUTES,
  ['GET', COMMIT_PULLS_PATH, listPullsOfCommit],
  ['GET', PULL_PATH, getPullRequest],
  ['GET', REPOSITORY_PATH, readRepository],
  ['GET', USER_PATH, rejectUserRequest],
  ...WORKFLOW_ROUTES,
];

export const findGitHubApiRoute = (method: string, path: string): GitHubApiRoute | null => {
  for (const [routeMethod, template, handle] of GITHUB_API_ROUTES) {
    const pattern = new RegExp(`^${template.replaceAll(/\{[^}]+\}/g, '([^/]+)')}$`);
    const match = routeMethod === method ? pattern.exec(path) : null;
    if (match !== null) return { method, template, handle, parameters: match.slice(1).map(decodeURIComponent) };
  }
  return null;
};
