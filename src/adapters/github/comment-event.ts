import { getJsonField, getJsonNumber, getJsonString } from './json.ts';

export interface GitHubUser {
  readonly login: string | null;
  readonly id: number | null;
  /** The GitHub account type: `User`, `Bot`, `Organization` or `Mannequin`. */
  readonly type: string | null;
}

/** A comment from an event payload or from the GitHub API. Its contents are untrusted and not yet verified. */
export interface IssueComment {
  readonly id: number | null;
  readonly body: string;
  readonly author: GitHubUser;
  /** The creation time in ISO 8601. It equals `updatedAt` unless the comment was edited. */
  readonly createdAt: string | null;
  readonly updatedAt: string | null;
  /** True if a GitHub App wrote the comment, even on behalf of a user. */
  readonly isByApp: boolean;
  /** The number of the issue or pull request that has the comment. */
  readonly issue: number | null;
}

export interface CommentEvent {
  readonly action: string | null;
  readonly sender: GitHubUser;
  readonly isOnPullRequest: boolean;
  readonly comment: IssueComment;
}

/** Parses the payload of an `issue_comment` event. Returns null if the payload has no comment. */
export const parseCommentEvent = (payload: unknown): CommentEvent | null => {
  const comment = getJsonField(payload, 'comment');
  if (comment === null || getJsonField(payload, 'issue') === null) return null;
  return {
    action: getJsonString(payload, 'action'),
    sender: parseGitHubUser(getJsonField(payload, 'sender')),
    isOnPullRequest: getJsonField(payload, 'issue', 'pull_request') !== null,
    comment: { ...parseIssueComment(comment), issue: getJsonNumber(payload, 'issue', 'number') },
  };
};

/**
 * Parses the response of `GET /repos/{owner}/{repo}/issues/comments/{comment_id}`, which identifies the issue only by
 * its URL.
 */
export const parseIssueComment = (comment: unknown): IssueComment => ({
  id: getJsonNumber(comment, 'id'),
  body: getJsonString(comment, 'body') ?? '',
  author: parseGitHubUser(getJsonField(comment, 'user')),
  createdAt: getJsonString(comment, 'created_at'),
  updatedAt: getJsonString(comment, 'updated_at'),
  isByApp: getJsonField(comment, 'performed_via_github_app') !== null,
  issue: parseIssueNumberFromUrl(getJsonString(comment, 'issue_url')),
});

export const parseGitHubUser = (user: unknown): GitHubUser => ({
  login: getJsonString(user, 'login'),
  id: getJsonNumber(user, 'id'),
  type: getJsonString(user, 'type'),
});

const parseIssueNumberFromUrl = (url: string | null): number | null => {
  const number = /\/issues\/([1-9]\d{0,14})$/.exec(url ?? '')?.[1];
  return number === undefined ? null : Number(number);
};
