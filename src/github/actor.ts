import { plain } from '../report/escape.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { type Proof, provenCommand } from './chatops.ts';
import type { GitHubClient } from './client.ts';
import type { RunContext } from './context.ts';
import type { Cause } from './event-trust.ts';
import { lackOf, permissionOf } from './permission.ts';

export interface Actor {
  /** `Command.by`: a login. */
  readonly by: string | null;
  /** null: a job asks, started by somebody who may write to the repository. */
  readonly comment: Proof | null;
}

/**
 * Events that can give commands: those that take permissions in the repository, or whose sender can be proven to have them.
 * Comments, reviews, issues, stars, forks and wiki pages anybody can cause, and they run with secrets.
 */
const OWN_EVENTS: ReadonlySet<string> = new Set([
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

/** They do what is due anyway, or nothing: a net must not depend on who happened to start it. */
const MOVES_NOTHING: ReadonlySet<string> = new Set(['status', 'sweep']);

/** The login of whoever started this attempt: on a re-run that is not the actor, whose permissions the run still has. */
export const actorOf = (context: RunContext): string | null => context.triggeringActor ?? context.actor;

/**
 * Who gives the command that this run passes on, and whether it may come from there: a comment is proven, any other
 * event must be caused by somebody who may write. An event without a name is a machine that is no GitHub runner.
 */
export const findActor = async (
  context: RunContext,
  github: GitHubClient | null,
  command: string,
): Promise<{ readonly ok: Actor } | { readonly refused: Reason }> => {
  if (context.event === 'issue_comment') {
    const proven = await provenCommand(context, github, command);
    if (!('ok' in proven)) return proven;
    return command === 'rollback'
      ? { refused: rollbackByHand(context) }
      : { ok: { by: proven.ok.by, comment: proven.ok } };
  }
  if (context.event !== '' && !OWN_EVENTS.has(context.event)) {
    return {
      refused: untrusted(
        `anyone can trigger the event \`${plain(context.event, 60)}\`, and only pull request comments can be verified`,
      ),
    };
  }
  if (context.origin !== 'same') return { refused: untrusted('the event comes from a fork') };
  const { cause } = context;
  const isFree = cause.kind === 'writer' || MOVES_NOTHING.has(command) || isEndedByApp(context, command);
  const lack = isFree ? null : await strangerIn(context, github, cause);
  return lack === null
    ? { ok: { by: actorOf(context), comment: null } }
    : { refused: untrusted(`${lack}. ${otherWays(command)}`) };
};

/**
 * Apps close pull requests that are out of date, and merge others whose release then fails its tests: nobody is there to
 * give the command again. It returns the traffic, so that whoever made the app do it gains nothing.
 */
const isEndedByApp = ({ event, cause }: RunContext, command: string): boolean =>
  command === 'abort' &&
  cause.kind === 'anybody' &&
  cause.person.type === 'Bot' &&
  (event.startsWith('pull_request') || cause.isLongChain);

const otherWays = (command: string): string =>
  `Run the workflow manually${command === 'rollback' ? '' : `, or comment \`/canary ${command}\` on the pull request`}`;

const FORK_TEXT = 'the event comes from a fork, and pull requests from forks cannot control a release';

/** What anybody may write where anybody may read, and its workflow runs with secrets. */
const WRITTEN: ReadonlySet<string> = new Set([
  'discussion',
  'discussion_comment',
  'issue_comment',
  'issues',
  'pull_request_review',
  'pull_request_review_comment',
]);

/**
 * Why this run must not begin a release; null: it may. What runs on another run does not always say whether a fork's pull
 * request is behind it: then it takes somebody who may write. An app at the beginning of a long chain is let through,
 * because apps that merge push to the repository in their own name.
 */
export const mayNotRelease = async (context: RunContext, github: GitHubClient | null): Promise<Reason | null> => {
  const { origin, cause } = context;
  if (origin !== 'same') return untrusted(FORK_TEXT);
  if (cause.kind === 'writer') return null;
  if (WRITTEN.has(context.event)) return strangersRelease(context, github, cause);
  if (!cause.hidesFork || context.event !== 'workflow_run') return null;
  if (cause.isLongChain && cause.person.type === 'Bot') return null;
  const lack = await strangerIn(context, github, cause);
  return lack === null
    ? null
    : untrusted(
        `a pull request from a fork may have triggered this run: ${lack}. Start the release manually or with a push`,
      );
};

/** Among those who may read a private repository its workflow chooses; an app is there because somebody installed it. */
const strangersRelease = async (
  context: RunContext,
  github: GitHubClient | null,
  cause: Extract<Cause, { kind: 'anybody' }>,
): Promise<Reason | null> => {
  if (context.isPrivate === true || cause.person.type === 'Bot') return null;
  const lack = await strangerIn(context, github, cause);
  return lack === null ? null : untrusted(`${lack}. Start the release manually or with a push`);
};

/** Why whoever caused the event does not count as one who may write, as a sentence without its end; null: they may. */
const strangerIn = async (
  { repository }: RunContext,
  github: GitHubClient | null,
  { what, person }: Extract<Cause, { kind: 'anybody' }>,
): Promise<string | null> => {
  const { login, id, type } = person;
  const can = `users without write access to this repository can trigger ${plain(what, 120)}`;
  if (repository === null || login === null || id === null) return `${can}, and the event does not name its sender`;
  if (type !== 'User') return `${can}, and ${plain(login, 60)} is an app, which can act for anyone`;
  if (github === null) return `${can}, and the sender cannot be verified without \`github-token\``;
  const lack = lackOf(await permissionOf(github, repository, { login, id }), login);
  return lack === null ? null : `${can}, and ${lack}`;
};

const rollbackByHand = ({ workflowUrl }: RunContext): Reason => ({
  code: 'command-refused',
  text: `a comment cannot roll back a finished rollout. Run the rollback workflow manually${workflowUrl === null ? '' : `: ${workflowUrl}`}`,
  metric: null,
});

const untrusted = (text: string): Reason => ({ code: 'untrusted-event', text, metric: null });
