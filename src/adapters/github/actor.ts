import type { Reason } from '../../base/model/reason.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { type VerifiedComment, verifyCommentCommand } from './chatops.ts';
import type { GitHubClient } from './client.ts';
import type { RunContext } from './context.ts';
import type { EventSender } from './event-trust.ts';
import { describeMissingWriteAccess, fetchRepositoryAccess } from './permission.ts';

export interface Actor {
  /** The GitHub login of the user who gave the command. It is saved as `Command.sender`. */
  readonly login: string | null;
  /** The verified `/canary` comment that gave the command. Null if the command comes from any other workflow event. */
  readonly comment: VerifiedComment | null;
}

/**
 * The GitHub events that may run commands such as `abort`. Each requires repository permissions, or has a sender whose
 * permissions can be verified. Comment, review, issue, star, fork and wiki events are not listed, because anyone can
 * trigger them and their workflows run with secrets.
 */
const COMMAND_EVENTS: ReadonlySet<string> = new Set([
  'create',
  'delete',
  'deployment',
  'deployment_status',
  'merge_group',
  'pull_request',
  'pull_request_target',
  'push',
  'registry_package',
  'release',
  'repository_dispatch',
  'schedule',
  'workflow_dispatch',
  'workflow_run',
]);

/**
 * These commands do not require the event's sender to have write access. `status` changes nothing. `sweep` only
 * recovers rollouts that need it anyway, and that recovery must not depend on who triggered the workflow.
 */
const UNRESTRICTED_COMMANDS: ReadonlySet<string> = new Set(['status', 'sweep']);

/**
 * Returns the login of the user who started this attempt of the workflow run. A re-run may be started by another user,
 * but keeps the permissions of the original actor.
 */
export const getTriggeringActor = (context: RunContext): string | null => context.triggeringActor ?? context.actor;

/**
 * Identifies the user behind a command such as `abort`, or refuses the command. A `/canary` comment is verified through
 * the GitHub API. Other events need a sender with write access, except for `status`, `sweep` and some aborts by GitHub
 * Apps. An empty event name means that the process is not on a GitHub runner.
 */
export const authorizeCommandActor = async (
  context: RunContext,
  github: GitHubClient | null,
  command: string,
): Promise<Result<Actor, Reason>> => {
  if (context.event === 'issue_comment') {
    const verification = await verifyCommentCommand(context, github, command);
    if (!verification.ok) return verification;
    if (command === 'rollback') return problem(buildRollbackCommentRefusal(context));
    return ok({ login: verification.value.author, comment: verification.value });
  }
  if (context.event !== '' && !COMMAND_EVENTS.has(context.event)) {
    const text = `anyone can trigger the event \`${toSafeSingleLine(context.event, 60)}\`, and only pull request comments can be verified`;
    return problem(buildUntrustedEventReason(text));
  }
  if (context.codeOrigin !== 'same') return problem(buildUntrustedEventReason('the event comes from a fork'));
  const { sender } = context;
  const needsNoPermissionCheck =
    sender.kind === 'writer' || UNRESTRICTED_COMMANDS.has(command) || isAbortByGitHubApp(context, command);
  const denialReason = needsNoPermissionCheck ? null : await checkSenderWriteAccess(context, github, sender);
  if (denialReason !== null)
    return problem(buildUntrustedEventReason(`${denialReason}. ${suggestTrustedWorkflowTriggers(command)}`));
  return ok({ login: getTriggeringActor(context), comment: null });
};

/**
 * True if a GitHub App triggered an `abort` through a pull request event or a chain of several `workflow_run` events.
 * No permission check is needed then, because an abort only returns traffic to stable.
 *
 * Apps close outdated pull requests, and merge others whose release then fails its tests. If their abort were refused,
 * no person would be there to repeat it.
 */
const isAbortByGitHubApp = ({ event, sender }: RunContext, command: string): boolean =>
  command === 'abort' &&
  sender.kind === 'anybody' &&
  sender.user.type === 'Bot' &&
  (event.startsWith('pull_request') || sender.isNestedWorkflowRun);

const suggestTrustedWorkflowTriggers = (command: string): string =>
  `Run the workflow manually${command === 'rollback' ? '' : `, or comment \`/canary ${command}\` on the pull request`}`;

const FORK_REJECTION_TEXT = 'the event comes from a fork, and pull requests from forks cannot control a release';

/** Anyone with read access to the repository can trigger these events, and their workflows run with secrets. */
const PUBLIC_DISCUSSION_EVENTS: ReadonlySet<string> = new Set([
  'discussion',
  'discussion_comment',
  'issue_comment',
  'issues',
  'pull_request_review',
  'pull_request_review_comment',
]);

/**
 * Returns the reason why this workflow run must not start a release, or null if it may.
 *
 * The sender of a `workflow_run` event needs write access if a fork's pull request may have caused the event. A GitHub
 * App that started a chain of several `workflow_run` events is exempt, because apps that merge pull requests push under
 * their own name.
 */
export const findReleaseDenialReason = async (
  context: RunContext,
  github: GitHubClient | null,
): Promise<Reason | null> => {
  const { codeOrigin, sender } = context;
  if (codeOrigin !== 'same') return buildUntrustedEventReason(FORK_REJECTION_TEXT);
  if (sender.kind === 'writer') return null;
  if (PUBLIC_DISCUSSION_EVENTS.has(context.event)) return checkDiscussionEventSender(context, github, sender);
  if (!sender.mayBeFork || context.event !== 'workflow_run') return null;
  if (sender.isNestedWorkflowRun && sender.user.type === 'Bot') return null;
  const denialReason = await checkSenderWriteAccess(context, github, sender);
  return denialReason === null
    ? null
    : buildUntrustedEventReason(
        `a pull request from a fork may have triggered this run: ${denialReason}. Start the release manually or with a push`,
      );
};

/**
 * Checks whether the sender of a comment, review, issue or discussion event may start a release. In a private
 * repository any sender is accepted, and the workflow's own conditions must restrict them. A GitHub App is trusted,
 * because it had to be installed. Any other sender needs write access.
 */
const checkDiscussionEventSender = async (
  context: RunContext,
  github: GitHubClient | null,
  cause: Extract<EventSender, { kind: 'anybody' }>,
): Promise<Reason | null> => {
  if (context.isPrivate === true || cause.user.type === 'Bot') return null;
  const denialReason = await checkSenderWriteAccess(context, github, cause);
  return denialReason === null
    ? null
    : buildUntrustedEventReason(`${denialReason}. Start the release manually or with a push`);
};

/**
 * Returns the reason why the event's sender is not accepted as a user with write access, without a final period.
 * Returns null if the sender has write access.
 */
const checkSenderWriteAccess = async (
  { repository }: RunContext,
  github: GitHubClient | null,
  { eventDescription, user }: Extract<EventSender, { kind: 'anybody' }>,
): Promise<string | null> => {
  const { login, id, type } = user;
  const explanation = `users without write access to this repository can trigger ${toSafeSingleLine(eventDescription, 120)}`;
  if (repository === null || login === null || id === null)
    return `${explanation}, and the event does not name its sender`;
  if (type !== 'User') return `${explanation}, and ${toSafeSingleLine(login, 60)} is an app, which can act for anyone`;
  if (github === null) return `${explanation}, and the sender cannot be verified without \`github-token\``;
  const denialReason = describeMissingWriteAccess(
    await fetchRepositoryAccess(github, repository, { login, id }),
    login,
  );
  return denialReason === null ? null : `${explanation}, and ${denialReason}`;
};

const buildRollbackCommentRefusal = ({ workflowUrl }: RunContext): Reason => ({
  code: 'command-refused',
  text: `a comment cannot roll back a finished rollout. Run the rollback workflow manually${workflowUrl === null ? '' : `: ${workflowUrl}`}`,
  metric: null,
});

const buildUntrustedEventReason = (text: string): Reason => ({ code: 'untrusted-event', text, metric: null });
