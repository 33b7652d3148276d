import { type Author, authorOf } from './comment-event.ts';
import { field, flagAt, textAt } from './json.ts';

/** Who caused the event that a run began with. */
export type Cause =
  /** Somebody who may write to the repository, or a token that may: nobody else can. */
  | { readonly kind: 'writer' }
  /** Others can too. Whoever it was has to be proven. */
  | {
      readonly kind: 'anybody';
      /** The event, in words. */
      readonly what: string;
      readonly person: Author;
      /** A fork's pull request may be behind it, and the event does not tell. */
      readonly hidesFork: boolean;
      /** Of a chain of runs only the last link is reported. */
      readonly isLongChain: boolean;
    };

/**
 * What takes the right to write, whoever the sender is: https://docs.github.com/en/actions/reference/workflows-and-actions/events-that-trigger-workflows
 * and, for who may do it, https://docs.github.com/en/organizations/managing-user-access-to-your-organizations-repositories/managing-repository-roles/repository-roles-for-an-organization
 */
const WRITERS: ReadonlySet<string> = new Set([
  'create',
  'delete',
  'merge_group',
  'push',
  'release',
  'repository_dispatch',
  'schedule',
  'workflow_dispatch',
]);

/** The role `triage` labels, assigns, closes and asks for reviews; an author without a role edits and closes. */
const WRITERS_ON_PULLS: ReadonlySet<string> = new Set(['auto_merge_enabled', 'enqueued', 'synchronize']);

/** Events about a pull request whose run does not say reliably whose branch that is; `workflow_run` hides any event. */
const HIDE_FORKS: ReadonlySet<string> = new Set([
  'issue_comment',
  'pull_request_review',
  'pull_request_review_comment',
  'pull_request_target',
  'workflow_run',
]);

/**
 * GitHub's own pushes what somebody who may merge has put into it ("Merge when ready"); no person's name has brackets:
 * https://docs.github.com/en/pull-requests/collaborating-with-pull-requests/incorporating-changes-from-a-pull-request/merging-a-pull-request-with-a-merge-queue
 */
const MERGE_QUEUE = 'github-merge-queue[bot]';

const WRITER: Cause = { kind: 'writer' };

const anybody = (what: string, person: unknown): Cause => ({
  kind: 'anybody',
  what,
  person: authorOf(person),
  hidesFork: false,
  isLongChain: false,
});

/** `payload`: of the event, as GitHub sent it. No name is no GitHub runner: whoever has its secrets may do what they allow. */
export const causeOf = (event: string, payload: unknown): Cause => {
  if (event === '' || WRITERS.has(event)) return WRITER;
  const sender = field(payload, 'sender');
  switch (event) {
    case 'workflow_run':
      return causeOfRun(field(payload, 'workflow_run'));
    case 'pull_request':
    case 'pull_request_target': {
      const action = textAt(payload, 'action') ?? '';
      const isMerge = action === 'closed' && flagAt(payload, 'pull_request', 'merged') === true;
      return isMerge || WRITERS_ON_PULLS.has(action) ? WRITER : anybody(`\`${event}\` (${action})`, sender);
    }
    case 'deployment':
    case 'deployment_status': {
      // People need the right to push for it. Apps also deploy previews of anybody's pull request.
      const isProduction = flagAt(payload, 'deployment', 'production_environment') === true;
      return isProduction || textAt(sender, 'type') === 'User' ? WRITER : anybody(`\`${event}\``, sender);
    }
    default:
      return anybody(`\`${event}\``, sender);
  }
};

/**
 * Of the run that began this one. `actor` caused its event and stays the same when somebody else runs it again; it is
 * handed on from run to run, which is all that is known of a chain of several.
 */
const causeOfRun = (run: unknown): Cause => {
  const event = textAt(run, 'event') ?? 'workflow_run';
  const person = authorOf(field(run, 'actor'));
  if (WRITERS.has(event) || person.login === MERGE_QUEUE) return WRITER;
  const isLongChain = event === 'workflow_run';
  const what = isLongChain
    ? 'the event that started this chain of runs'
    : `\`${event}\`, which started the previous run`;
  return {
    kind: 'anybody',
    what,
    person,
    hidesFork: HIDE_FORKS.has(event),
    isLongChain,
  };
};
