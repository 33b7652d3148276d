import { field, numberAt, textAt } from './json.ts';

export interface Author {
  readonly login: string | null;
  readonly id: number | null;
  /** The GitHub account type: `User`, `Bot`, `Organization` or `Mannequin`. */
  readonly type: string | null;
}

/** A comment from an event payload or from the GitHub API. Its contents are untrusted and not yet verified. */
export interface CommentRead {
  readonly id: number | null;
  readonly body: string;
  readonly author: Author;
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
  readonly sender: Author;
  readonly isOnPullRequest: boolean;
  readonly comment: CommentRead;
}

/** Parses the payload of an `issue_comment` event. Returns null if the payload has no comment. */
export const commentEventOf = (payload: unknown): CommentEvent | null => {
  const comment = field(payload, 'comment');
  if (comment === null || field(payload, 'issue') === null) return null;
  return {
    action: textAt(payload, 'action'),
    sender: authorOf(field(payload, 'sender')),
    isOnPullRequest: field(payload, 'issue', 'pull_request') !== null,
    comment: { ...commentOf(comment), issue: numberAt(payload, 'issue', 'number') },
  };
};

/**
 * Parses the response of `GET /repos/{owner}/{repo}/issues/comments/{comment_id}`, which identifies the issue only by
 * its URL.
 */
export const commentOf = (comment: unknown): CommentRead => ({
  id: numberAt(comment, 'id'),
  body: textAt(comment, 'body') ?? '',
  author: authorOf(field(comment, 'user')),
  createdAt: textAt(comment, 'created_at'),
  updatedAt: textAt(comment, 'updated_at'),
  isByApp: field(comment, 'performed_via_github_app') !== null,
  issue: parseIssueNumberFromUrl(textAt(comment, 'issue_url')),
});

export const authorOf = (user: unknown): Author => ({
  login: textAt(user, 'login'),
  id: numberAt(user, 'id'),
  type: textAt(user, 'type'),
});

const parseIssueNumberFromUrl = (url: string | null): number | null => {
  const number = /\/issues\/([1-9]\d{0,14})$/.exec(url ?? '')?.[1];
  return number === undefined ? null : Number(number);
};
