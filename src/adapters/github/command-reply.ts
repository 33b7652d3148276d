import { withoutFullStop } from '../../base/findings/sentence.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { Phase } from '../../base/model/rollout.ts';
import type { Ms } from '../../base/util/units.ts';
import { renderPullRequestComment } from '../../report/comment.ts';
import {
  type InlineText,
  inlineCode,
  inlineLink,
  inlineMessage,
  inlineText,
  joinInline,
  toMarkdown,
} from '../../report/inline.ts';
import { createErrorTracker, type GitHubClient } from './client.ts';
import type { RunContext } from './context.ts';

/** Reacts and replies to the `/canary` comment that triggered this run. Replies never affect the rollout. */
export interface CommandThread {
  /**
   * Adds the "eyes" reaction once the comment is verified. Does not wait for GitHub, so that an abort is not delayed.
   */
  acknowledge(): void;
  /** Reports the command's outcome with a reaction, and with a reply if it needs an explanation. Never throws. */
  conclude(outcome: RunOutcome): Promise<void>;
}

export interface CommandThreadOptions {
  /** The GitHub client. Null if there is no token, in which case no reply is posted. */
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  readonly command: string;
  /**
   * The cluster name to show in the reply, because the job of each cluster posts its own reply. Unset if the cluster
   * has no name.
   */
  readonly cluster?: string;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

/**
 * These are the GitHub API's names for reactions: https://docs.github.com/en/rest/reactions/reactions#about-reactions
 */
type Reaction = 'eyes' | '+1' | '-1' | 'rocket' | 'confused';

const NO_OP_THREAD: CommandThread = { acknowledge: () => {}, conclude: () => Promise.resolve() };

/** Replies are posted only if a person's comment triggered the run. A reply to a bot could start a loop of replies. */
export const createCommentCommandResponder = ({
  client,
  context,
  command,
  cluster,
  now,
  warn,
}: CommandThreadOptions): CommandThread => {
  const { repository, comment: event } = context;
  if (client === null || repository === null || event === null || event.action === 'deleted') return NO_OP_THREAD;
  const { id, issue, author } = event.comment;
  if (id === null || issue === null || author.type !== 'User') return NO_OP_THREAD;
  const errors = createErrorTracker('reply to the comment', 'pull-requests: write', warn);
  const repoParameters = { owner: repository.owner, repo: repository.name };
  const sendRequest = async (route: string, parameters: Readonly<Record<string, unknown>>): Promise<void> => {
    if (errors.isAccessDenied()) return;
    const response = await client.call(route, { ...repoParameters, ...parameters });
    if (!response.ok && response.problem.kind !== 'not-found') errors.recordProblem(response.problem);
  };
  const addReaction = (content: Reaction): Promise<void> =>
    sendRequest('POST /repos/{owner}/{repo}/issues/comments/{comment_id}/reactions', { comment_id: id, content });
  let firstReaction: Promise<void> = Promise.resolve();
  return {
    acknowledge: () => {
      firstReaction = addReaction('eyes');
    },
    conclude: async (outcome) => {
      const body = buildReplyComment(outcome, { command, context, cluster: cluster ?? null }, now());
      await firstReaction;
      await addReaction(selectReactionEmoji(outcome, command));
      if (body !== null) {
        await sendRequest('POST /repos/{owner}/{repo}/issues/{issue_number}/comments', { issue_number: issue, body });
      }
    },
  };
};

const SUCCESS_PHASES_BY_COMMAND: Readonly<Record<string, readonly Phase[]>> = {
  pause: ['left'],
  resume: ['promoted', 'passed', 'left'],
  promote: ['promoted', 'passed', 'left'],
  abort: ['rolled-back'],
};

const selectReactionEmoji = (outcome: RunOutcome, command: string): Reaction => {
  if (outcome.kind === 'rejected') return '-1';
  if (outcome.kind !== 'finished') return '+1';
  return SUCCESS_PHASES_BY_COMMAND[command]?.includes(outcome.rollout.phase) === true ? 'rocket' : 'confused';
};

interface CommandRequest {
  readonly command: string;
  readonly context: RunContext;
  readonly cluster: string | null;
}

/**
 * Builds the reply to a `/canary` comment, or returns null. Only `status` and refused commands get a reply, because the
 * rollout's pull request comment shows all other outcomes. A reply must not begin with `/canary`, or it could trigger
 * the workflow in a loop.
 */
const buildReplyComment = (outcome: RunOutcome, request: CommandRequest, now: Ms): string | null => {
  if (outcome.kind === 'rejected') return toMarkdown(formatRefusalReply(outcome.reason.text, request));
  if (outcome.kind !== 'accepted' || request.command !== 'status') return null;
  return renderPullRequestComment(outcome, {
    now,
    journal: [],
    pods: [],
    showsPodLogs: false,
    cluster: request.cluster,
    actionUrl: request.context.actionFilesUrl,
  });
};

/** The reply does not begin with a slash, so that no workflow takes it for a command. */
const formatRefusalReply = (why: string, { command, context, cluster }: CommandRequest): InlineText => {
  const { comment, runUrl, workflowUrl } = context;
  const clusterSuffix = cluster === null ? '' : ` in ${cluster}`;
  const authorLogin = comment?.comment.author.login ?? '';
  const details = runUrl === null ? inlineText`` : inlineText` (${inlineLink('details', runUrl)})`;
  return inlineText`👎 ${inlineCode(`/canary ${command}`)} by ${inlineCode(authorLogin)} was refused${clusterSuffix}: ${withWorkflowLink(why, workflowUrl)}.${details}`;
};

/** Turns the current workflow's URL in a message into a link. Any other URL stays plain text. */
const withWorkflowLink = (text: string, url: string | null): InlineText => {
  const sentence = withoutFullStop(text);
  if (url === null || !sentence.includes(url)) return inlineMessage(sentence);
  return joinInline(
    sentence
      .split(url)
      .flatMap((part, index) =>
        index === 0 ? [inlineMessage(part)] : [inlineLink('this workflow', url), inlineMessage(part)],
      ),
    '',
  );
};
