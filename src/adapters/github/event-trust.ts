import { type GitHubUser, parseGitHubUser } from './comment-event.ts';
import { getJsonBoolean, getJsonField, getJsonString } from './json.ts';

/** Describes who triggered the workflow run, and whether that sender is known to have write access. */
export type EventSender =
  /** Only a user or a token with write access to the repository can trigger this event. */
  | { readonly kind: 'writer' }
  /** Users without write access can trigger this event too, so its sender must be verified. */
  | {
      readonly kind: 'anybody';
      readonly eventDescription: string;
      readonly user: GitHubUser;
      /** True if a fork's pull request may have triggered the run, although the event does not show it. */
      readonly mayBeFork: boolean;
      /**
       * True if the run that triggered this one was itself triggered by `workflow_run`. The event that started such a
       * chain of runs is unknown, because GitHub reports only the previous run.
       */
      readonly isNestedWorkflowRun: boolean;
    };

/**
 * Only a sender with write access can trigger these events. Sources:
 * https://docs.github.com/en/actions/reference/workflows-and-actions/events-that-trigger-workflows and
 * https://docs.github.com/en/organizations/managing-user-access-to-your-organizations-repositories/managing-repository-roles/repository-roles-for-an-organization
 */
const WRITE_ACCESS_EVENTS: ReadonlySet<string> = new Set([
  'create',
  'delete',
  'merge_group',
  'push',
  'release',
  'repository_dispatch',
  'schedule',
  'workflow_dispatch',
]);

/**
 * These `pull_request` actions prove that the sender has write access. Others do not: the `triage` role can label,
 * assign, close and request reviews, and any author can edit and close.
 */
const WRITE_ACCESS_PULL_ACTIONS: ReadonlySet<string> = new Set(['auto_merge_enabled', 'enqueued', 'synchronize']);

/**
 * If one of these events started the upstream run, a `workflow_run` payload does not reliably show whether a fork's
 * pull request caused it. `workflow_run` itself is listed because any event may have started a chain of runs.
 */
const EVENTS_THAT_HIDE_FORKS: ReadonlySet<string> = new Set([
  'issue_comment',
  'pull_request_review',
  'pull_request_review_comment',
  'pull_request_target',
  'workflow_run',
]);

/**
 * The login of GitHub's merge queue. It is trusted, because it pushes only pull requests that a user with merge
 * permission has queued. No user can have this login, because of its brackets. Source:
 * https://docs.github.com/en/pull-requests/collaborating-with-pull-requests/incorporating-changes-from-a-pull-request/merging-a-pull-request-with-a-merge-queue
 */
const MERGE_QUEUE_LOGIN = 'github-merge-queue[bot]';

const TRUSTED_SENDER: EventSender = { kind: 'writer' };

const buildUnverifiedSender = (eventDescription: string, person: unknown): EventSender => ({
  kind: 'anybody',
  eventDescription,
  user: parseGitHubUser(person),
  mayBeFork: false,
  isNestedWorkflowRun: false,
});

/**
 * Decides whether the event's sender is trusted or must be verified. An empty event name is trusted, because the
 * process is then not on a GitHub runner and only its own credentials limit it.
 */
export const classifyEventSender = (event: string, payload: unknown): EventSender => {
  if (event === '' || WRITE_ACCESS_EVENTS.has(event)) return TRUSTED_SENDER;
  const sender = getJsonField(payload, 'sender');
  switch (event) {
    case 'workflow_run':
      return classifyUpstreamRunSender(getJsonField(payload, 'workflow_run'));
    case 'pull_request':
    case 'pull_request_target': {
      const action = getJsonString(payload, 'action') ?? '';
      const isMerge = action === 'closed' && getJsonBoolean(payload, 'pull_request', 'merged') === true;
      return isMerge || WRITE_ACCESS_PULL_ACTIONS.has(action)
        ? TRUSTED_SENDER
        : buildUnverifiedSender(`\`${event}\` (${action})`, sender);
    }
    case 'deployment':
    case 'deployment_status': {
      // A user who creates a GitHub deployment must have push access, and is therefore trusted. GitHub Apps also deploy
      // previews of anyone's pull request, so an App is trusted only for a production environment.
      const isProduction = getJsonBoolean(payload, 'deployment', 'production_environment') === true;
      return isProduction || getJsonString(sender, 'type') === 'User'
        ? TRUSTED_SENDER
        : buildUnverifiedSender(`\`${event}\``, sender);
    }
    default:
      return buildUnverifiedSender(`\`${event}\``, sender);
  }
};

/**
 * Classifies the sender of the upstream run that triggered this `workflow_run`. That run's `actor` is the user who
 * caused the original event, and stays the same on a re-run. In a longer chain of runs, GitHub passes `actor` from run
 * to run, but reports nothing else about the original event.
 */
const classifyUpstreamRunSender = (run: unknown): EventSender => {
  const event = getJsonString(run, 'event') ?? 'workflow_run';
  const user = parseGitHubUser(getJsonField(run, 'actor'));
  if (WRITE_ACCESS_EVENTS.has(event) || user.login === MERGE_QUEUE_LOGIN) return TRUSTED_SENDER;
  const isNestedWorkflowRun = event === 'workflow_run';
  const eventDescription = isNestedWorkflowRun
    ? 'the event that started this chain of runs'
    : `\`${event}\`, which started the previous run`;
  return { kind: 'anybody', eventDescription, user, mayBeFork: EVENTS_THAT_HIDE_FORKS.has(event), isNestedWorkflowRun };
};
