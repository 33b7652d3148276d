import { ROLLOUT_COMMANDS } from '../../base/model/command.ts';
import type { Reason, ReasonCode } from '../../base/model/reason.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { describeGitHubProblem, type GitHubClient } from './client.ts';
import { type CommentEvent, type IssueComment, parseIssueComment } from './comment-event.ts';
import type { RunContext } from './context.ts';
import { describeMissingWriteAccess, fetchRepositoryAccess } from './permission.ts';

/**
 * A `/canary` comment that may control a rollout. It was fetched again from GitHub, and its author has write access to
 * the repository.
 */
export interface VerifiedComment {
  /** The author's bare GitHub login, which is compared with the list of approvers. */
  readonly author: string;
  /**
   * The id of the comment's command, as `comment-ID`. It is saved with the rollout, so that each comment is processed
   * only once.
   */
  readonly commandId: string;
  readonly createdAt: Ms;
  /** The repository as `owner/name`. A pull request number is only unique within a repository. */
  readonly repository: string;
  readonly pullRequest: number;
  /**
   * The rollout id in a comment such as `/canary abort ROLLOUT-ID`. Null if the comment names no id, and so applies to
   * the rollout in progress.
   */
  readonly rolloutId: string | null;
}

type CommandRefusal = Result<never, Reason>;

/**
 * The commands that a `/canary` comment may contain. `rollback` is recognised only so that it can be refused with a
 * reply. A finished rollout has no saved state, so the comment cannot be matched to it.
 */
export const COMMENT_COMMANDS: readonly string[] = ['status', ...ROLLOUT_COMMANDS, 'rollback'];

const buildCommandRefusal = (code: ReasonCode, text: string): CommandRefusal => problem({ code, text, metric: null });
const refuseUntrustedEvent = (text: string): CommandRefusal => buildCommandRefusal('untrusted-event', text);
const refuseCommand = (text: string): CommandRefusal => buildCommandRefusal('command-refused', text);

/**
 * Refuses a `/canary` command whose author cannot be verified because of GitHub's rate limit. Even `abort` is refused,
 * because any commenter could otherwise end a release. The message suggests two ways to abort that need no GitHub API
 * request.
 */
const refuseDueToRateLimit = (why: string): CommandRefusal =>
  refuseCommand(
    `the comment and its author could not be verified: ${why}. To abort now, cancel the release's workflow run, or run \`command: abort\` from a \`workflow_dispatch\``,
  );

export interface CommentCommand {
  readonly name: string;
  readonly rolloutId: string | null;
}

/**
 * Parses a comment whose first line is exactly `/canary COMMAND` or `/canary COMMAND ROLLOUT-ID`. Returns null for any
 * other comment.
 */
export const parseCommentCommand = (body: string): CommentCommand | null => {
  const [line = ''] = body.split(/\r?\n/, 1);
  const match = /^\/canary ([a-z]{1,20})(?: ([A-Za-z0-9._-]{1,63}))?[ \t]*$/.exec(line);
  return match?.[1] === undefined ? null : { name: match[1], rolloutId: match[2] ?? null };
};

/**
 * Verifies that the comment that triggered this run contains `command`, and that its author has write access. The
 * workflow's `if:` and the event payload are not trusted, so both facts are checked through the GitHub API. If a check
 * cannot be made, the command is refused. `findCommentRolloutMismatch` then matches the comment to the rollout.
 */
export const verifyCommentCommand = async (
  context: RunContext,
  github: GitHubClient | null,
  command: string,
): Promise<Result<VerifiedComment, Reason>> => {
  const { repository, comment: event } = context;
  if (context.event !== 'issue_comment' || event === null) return refuseUntrustedEvent('the event is not a comment');
  const refusal = checkCommentEvent(event) ?? checkCommentCommand(event.comment.body, command);
  if (refusal !== null) return refusal;
  const { id, issue, author } = event.comment;
  if (repository === null || id === null || issue === null || author.login === null || author.id === null) {
    return refuseUntrustedEvent('the event does not say which comment it is about');
  }
  if (github === null) return refuseCommand('the author cannot be verified without `github-token`');
  const person = { login: author.login, id: author.id };
  const [createdAt, permission] = await Promise.all([
    refetchCommentCreationTime(github, repository, id, event.comment),
    fetchRepositoryAccess(github, repository, person),
  ]);
  if (!createdAt.ok) return createdAt;
  if (permission.kind === 'unknown' && permission.isRateLimited) return refuseDueToRateLimit(permission.why);
  const denialReason = describeMissingWriteAccess(permission, person.login);
  if (denialReason !== null) return refuseCommand(denialReason);
  return ok({
    author: person.login,
    commandId: `comment-${id}`,
    createdAt: createdAt.value,
    repository: `${repository.owner}/${repository.name}`,
    pullRequest: issue,
    rolloutId: parseCommentCommand(event.comment.body)?.rolloutId ?? null,
  });
};

/**
 * Fetches the comment again and returns its creation time. Refuses the command if the comment differs from the one in
 * the event payload.
 */
const refetchCommentCreationTime = async (
  github: GitHubClient,
  repository: NonNullable<RunContext['repository']>,
  id: number,
  eventComment: IssueComment,
): Promise<Result<Ms, Reason>> => {
  const response = await github.call('GET /repos/{owner}/{repo}/issues/comments/{comment_id}', {
    owner: repository.owner,
    repo: repository.name,
    comment_id: id,
  });
  if (!response.ok && response.problem.kind === 'not-found') return refuseCommand('the comment was deleted');
  if (!response.ok && response.problem.kind === 'rate-limited')
    return refuseDueToRateLimit(describeGitHubProblem(response.problem, ''));
  if (!response.ok) return refuseCommand(`the comment could not be fetched (${response.problem.message})`);
  const currentComment = parseIssueComment(response.value);
  if (!isCommentUnchanged(currentComment, eventComment))
    return refuseCommand('the comment was changed. Write a new one');
  const createdAt = Date.parse(currentComment.createdAt ?? '');
  return Number.isFinite(createdAt) ? ok(createdAt) : refuseCommand('GitHub does not say when the comment was written');
};

const checkCommentEvent = ({ action, sender, isOnPullRequest, comment }: CommentEvent): CommandRefusal | null => {
  if (action !== 'created') return refuseUntrustedEvent('only new comments are accepted, not edited or deleted ones');
  if (!isOnPullRequest) return refuseUntrustedEvent('the comment is not on a pull request');
  if (sender.type !== 'User' || comment.author.type !== 'User' || comment.isByApp) {
    return refuseUntrustedEvent('comments from bots and apps are not accepted');
  }
  if (sender.id === null || sender.id !== comment.author.id)
    return refuseUntrustedEvent('the sender of the event is not the author of the comment');
  return isCommentEdited(comment) ? refuseCommand('the comment was edited. Write a new one') : null;
};

const checkCommentCommand = (body: string, command: string): CommandRefusal | null => {
  const line = parseCommentCommand(body);
  if (line === null) {
    return refuseCommand('the first line must be `/canary COMMAND`, or `/canary COMMAND ROLLOUT-ID`, and nothing else');
  }
  if (!COMMENT_COMMANDS.includes(line.name)) {
    return refuseCommand(`unknown command \`${line.name}\`. Valid commands: ${COMMENT_COMMANDS.join(', ')}`);
  }
  if (line.name !== command) {
    return refuseCommand(
      `the comment asks for \`${line.name}\`, but the workflow passed \`command: ${toSafeSingleLine(command, 20)}\``,
    );
  }
  return null;
};

/** GitHub can date a new comment's update a second after its creation: https://github.com/palantir/policy-bot/issues/459 */
const MAX_CREATION_DELAY_MS = 2_000;

const isCommentEdited = ({ createdAt, updatedAt }: IssueComment): boolean => {
  const delayMs = Date.parse(updatedAt ?? '') - Date.parse(createdAt ?? '');
  return Number.isNaN(delayMs) || Math.abs(delayMs) > MAX_CREATION_DELAY_MS;
};

/** An edit within the first seconds is only visible in the comment's body. */
const isCommentUnchanged = (currentComment: IssueComment, eventComment: IssueComment): boolean =>
  !isCommentEdited(currentComment) &&
  !currentComment.isByApp &&
  currentComment.author.type === 'User' &&
  currentComment.createdAt === eventComment.createdAt &&
  currentComment.id === eventComment.id &&
  currentComment.issue === eventComment.issue &&
  currentComment.author.id === eventComment.author.id &&
  currentComment.body === eventComment.body;

/** Returns the reason why a verified comment cannot control this rollout, or null if it can. */
export const findCommentRolloutMismatch = (
  comment: VerifiedComment,
  { plan, record, control }: Rollout,
): string | null => {
  const { pullRequest, repository } = plan.run;
  if (pullRequest === null) return 'the rollout has no pull request. Run the workflow manually to control it';
  const isSamePullRequest =
    repository?.toLowerCase() === comment.repository.toLowerCase() && pullRequest === comment.pullRequest;
  if (!isSamePullRequest) {
    return `the rollout belongs to pull request ${toSafeSingleLine(repository ?? '', 140)}#${pullRequest}, and only comments there can control it`;
  }
  if (comment.rolloutId !== null && comment.rolloutId !== plan.target.rolloutId) {
    return `the open rollout is \`${plan.target.rolloutId}\`, not \`${comment.rolloutId}\``;
  }
  if (comment.createdAt <= record.startedAt) return 'the comment is older than the rollout. Write a new one';
  return control.commands.some(({ id }) => id === comment.commandId)
    ? 'this comment was already processed. Write a new one'
    : null;
};
