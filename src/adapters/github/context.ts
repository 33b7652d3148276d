import { readFileSync } from 'node:fs';
import { computeShortHash } from '../../base/kube/fencing-tokens.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import { pickRunAttempt, type RunAttempt, type RunOrder } from '../../base/model/run-order.ts';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { getActionSourceUrl } from '../../report/docs-links.ts';
import type { GitHubClient } from './client.ts';
import { type CommentEvent, parseCommentEvent } from './comment-event.ts';
import { classifyEventSender, type EventSender } from './event-trust.ts';
import { getJsonBoolean, getJsonField, getJsonNumber, getJsonString } from './json.ts';

/**
 * Describes the GitHub workflow run: its trigger, and the commit and pull request that it reports on. Unknown values
 * are null.
 */
export interface RunContext extends RunAttempt {
  readonly repository: { readonly owner: string; readonly name: string } | null;
  readonly event: string;
  /** The commit to report on. For a pull request this is its head commit, never its merge commit. */
  readonly sha: string | null;
  readonly pullRequest: number | null;
  /**
   * Shows whether the code comes from a fork. It is `unknown` for a pull request comment, until
   * `resolvePullRequestHead` has queried GitHub.
   */
  readonly codeOrigin: 'same' | 'fork' | 'unknown';
  readonly isPrivate: boolean | null;
  readonly runId: string;
  readonly runUrl: string | null;
  readonly actor: string | null;
  /** The user who started this attempt. On a re-run, this may differ from `actor`. */
  readonly triggeringActor: string | null;
  /** The URL of the workflow's page, where it can be run manually. */
  readonly workflowUrl: string | null;
  /** The comment event. Null unless the run was triggered by a comment on an issue or a pull request. */
  readonly comment: CommentEvent | null;
  readonly sender: EventSender;
  /** The URL of the action's own files at the running ref, for links to the documentation. */
  readonly actionFilesUrl: string | null;
  readonly apiUrl: string;
  readonly workspace: string | null;
  readonly tempFolder: string | null;
  readonly summaryPath: string | null;
}

/**
 * Reads the run's context from the runner's variables. If `GITHUB_EVENT_PATH` is unreadable, the context has no event
 * payload and reports have less detail.
 */
export const readRunContext = (environment: EnvironmentVariables): RunContext => {
  const payload = readEventPayload(environment);
  const event = environment['GITHUB_EVENT_NAME'] ?? '';
  const [owner = '', name = ''] = (environment['GITHUB_REPOSITORY'] ?? '').split('/');
  return {
    repository: owner === '' || name === '' ? null : { owner, name },
    event,
    sha: readEventHeadSha(payload) ?? emptyToNull(environment['GITHUB_SHA']),
    pullRequest: readPullRequestNumber(payload),
    codeOrigin: detectForkOrigin(payload, environment['GITHUB_REPOSITORY'] ?? ''),
    isPrivate: getJsonBoolean(payload, 'repository', 'private'),
    runId: environment['GITHUB_RUN_ID'] ?? '',
    runUrl: buildRunUrl(environment),
    ...readWorkflowRunAttempt(environment, payload),
    actor: emptyToNull(environment['GITHUB_ACTOR']),
    triggeringActor: emptyToNull(environment['GITHUB_TRIGGERING_ACTOR']),
    workflowUrl: buildWorkflowUrl(environment),
    comment: event === 'issue_comment' ? parseCommentEvent(payload) : null,
    sender: classifyEventSender(event, payload),
    actionFilesUrl: getActionSourceUrl(environment),
    apiUrl: emptyToNull(environment['GITHUB_API_URL']) ?? 'https://api.github.com',
    workspace: emptyToNull(environment['GITHUB_WORKSPACE']),
    tempFolder: emptyToNull(environment['RUNNER_TEMP']),
    summaryPath: emptyToNull(environment['GITHUB_STEP_SUMMARY']),
  };
};

/** Selects the details of the workflow run that are saved in the rollout's plan. */
export const toSavedWorkflowRunInfo = (context: RunContext): RunInfo => ({
  id: context.runId,
  url: context.runUrl,
  commit: context.sha,
  repository: context.repository === null ? null : `${context.repository.owner}/${context.repository.name}`,
  actor: context.actor,
  pullRequest: context.pullRequest,
  ...(context.attempt !== undefined && { attempt: context.attempt }),
  ...pickRunAttempt(context),
});

const emptyToNull = (text: string | undefined): string | null => (text === undefined || text === '' ? null : text);

const readEventPayload = (environment: EnvironmentVariables): unknown => {
  const path = emptyToNull(environment['GITHUB_EVENT_PATH']);
  if (path === null) return null;
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return null;
  }
};

const buildRunUrl = (environment: EnvironmentVariables): string | null => {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository, GITHUB_RUN_ID: id } = environment;
  const attempt = environment['GITHUB_RUN_ATTEMPT'];
  if (!server || !repository || !id) return null;
  return `${server}/${repository}/actions/runs/${id}${attempt ? `/attempts/${attempt}` : ''}`;
};

/**
 * Builds the URL of the workflow's page from `GITHUB_WORKFLOW_REF`, which looks like
 * `acme/shop/.github/workflows/chatops.yml@refs/heads/main`.
 */
const buildWorkflowUrl = (environment: EnvironmentVariables): string | null => {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository, GITHUB_WORKFLOW_REF: ref } = environment;
  const file = /\/\.github\/workflows\/([^/@]+)@/.exec(ref ?? '')?.[1];
  if (!server || !repository || file === undefined) return null;
  return `${server}/${repository}/actions/workflows/${encodeURIComponent(file)}`;
};

/**
 * Returns the commit to report on for events such as `pull_request` and `workflow_run`, whose `GITHUB_SHA` may be
 * another commit. Returns null for other events.
 */
const readEventHeadSha = (payload: unknown): string | null =>
  getJsonString(payload, 'pull_request', 'head', 'sha') ??
  getJsonString(payload, 'workflow_run', 'head_sha') ??
  getJsonString(payload, 'merge_group', 'head_sha') ??
  getJsonString(payload, 'check_suite', 'head_sha') ??
  getJsonString(payload, 'check_run', 'head_sha') ??
  getJsonString(payload, 'deployment', 'sha');

const isPullRequestComment = (payload: unknown): boolean =>
  getJsonField(payload, 'comment') !== null && getJsonField(payload, 'issue', 'pull_request') !== null;

/**
 * A merge queue tests each pull request on a temporary branch, whose commit belongs to no pull request yet. Only the
 * branch name has the pull request's number:
 * https://docs.github.com/en/repositories/configuring-branches-and-merges-in-your-repository/configuring-pull-request-merges/managing-a-merge-queue
 */
const readMergeQueuePullRequest = (payload: unknown): number | null => {
  const ref = getJsonString(payload, 'merge_group', 'head_ref') ?? getJsonString(payload, 'ref') ?? '';
  const number = /^refs\/heads\/gh-readonly-queue\/.+\/pr-(\d{1,15})-[0-9a-f]{40,64}$/.exec(ref)?.[1];
  return number === undefined ? null : Number(number);
};

const readPullRequestNumber = (payload: unknown): number | null => {
  const pullNumber = getJsonNumber(payload, 'pull_request', 'number') ?? readMergeQueuePullRequest(payload);
  if (pullNumber !== null) return pullNumber;
  return getJsonField(payload, 'issue', 'pull_request') === null ? null : getJsonNumber(payload, 'issue', 'number');
};

/**
 * Detects whether the event's code comes from a fork. A head repository that is missing from the payload counts as a
 * deleted fork.
 */
const detectForkOrigin = (payload: unknown, repository: string): RunContext['codeOrigin'] => {
  if (getJsonField(payload, 'pull_request') !== null)
    return detectPullRequestOrigin(getJsonField(payload, 'pull_request'), repository);
  if (getJsonField(payload, 'workflow_run') !== null) {
    const head = getJsonString(payload, 'workflow_run', 'head_repository', 'full_name');
    return isSameRepository(head, repository) ? 'same' : 'fork';
  }
  return isPullRequestComment(payload) ? 'unknown' : 'same';
};

const detectPullRequestOrigin = (pull: unknown, repository: string): 'same' | 'fork' =>
  isSameRepository(getJsonString(pull, 'head', 'repo', 'full_name'), repository) ? 'same' : 'fork';

const isSameRepository = (a: string | null, b: string): boolean => a !== null && a.toLowerCase() === b.toLowerCase();

/**
 * Fetches the pull request's head commit and origin, which a comment event does not include. If GitHub does not
 * respond, the origin stays `unknown` and must be treated as a fork.
 */
export const resolvePullRequestHead = async (client: GitHubClient | null, context: RunContext): Promise<RunContext> => {
  const { repository, pullRequest } = context;
  if (context.codeOrigin !== 'unknown' || client === null || repository === null || pullRequest === null)
    return context;
  const response = await client.call('GET /repos/{owner}/{repo}/pulls/{pull_number}', {
    owner: repository.owner,
    repo: repository.name,
    pull_number: pullRequest,
  });
  if (!response.ok || getJsonString(response.value, 'head', 'sha') === null) return context;
  return {
    ...context,
    codeOrigin: detectPullRequestOrigin(response.value, `${repository.owner}/${repository.name}`),
    sha: getJsonString(response.value, 'head', 'sha'),
  };
};

// The functions below read a run's number, attempt and step from the event and from the runner's variables:
// https://docs.github.com/en/actions/reference/workflows-and-actions/variables

const parsePositiveInteger = (text: string | undefined): number | null =>
  /^[1-9]\d{0,14}$/.test(text ?? '') ? Number(text) : null;

const describeRunTrigger = (environment: EnvironmentVariables, payload: unknown): string => {
  const event = environment['GITHUB_EVENT_NAME'] ?? '';
  const ref = environment['GITHUB_REF'] ?? '';
  if (event === 'push') return `push ${ref.startsWith('refs/tags/') ? 'tag' : ref.replace(/^refs\/heads\//, '')}`;
  if (event === 'release') return `release ${getJsonString(payload, 'action') ?? ''}`;
  return event.startsWith('pull_request')
    ? `${event} ${getJsonNumber(payload, 'pull_request', 'number') ?? ''}`
    : event;
};

const readCurrentWorkflowRunNumber = (environment: EnvironmentVariables, payload: unknown): RunOrder | null => {
  const number = parsePositiveInteger(environment['GITHUB_RUN_NUMBER']);
  const workflowName = `${environment['GITHUB_REPOSITORY'] ?? ''}/${environment['GITHUB_WORKFLOW'] ?? ''}`;
  const workflow = environment['GITHUB_WORKFLOW_REF']?.replace(/@refs\/.*$/, '') || workflowName;
  return number === null ? null : { workflow, number, trigger: describeRunTrigger(environment, payload) };
};

/**
 * Reads the workflow and number of the run that triggered a `workflow_run` event. The event does not show whether
 * `head_branch` is a branch or a tag.
 */
const readUpstreamWorkflowRunNumber = (environment: EnvironmentVariables, run: unknown): RunOrder | null => {
  const [path, number, event] = [
    getJsonString(run, 'path'),
    getJsonNumber(run, 'run_number'),
    getJsonString(run, 'event'),
  ];
  if (path === null || number === null || event === null) return null;
  const trigger = event === 'push' ? `push ${getJsonString(run, 'head_branch') ?? ''}` : event;
  return { workflow: `${environment['GITHUB_REPOSITORY'] ?? ''}/${path.replace(/@.*$/, '')}`, number, trigger };
};

/**
 * Reads the workflow run's number, attempt and step. If the runner does not provide a run number, only a re-run's
 * attempt is known.
 */
export const readWorkflowRunAttempt = (environment: EnvironmentVariables, payload: unknown): RunAttempt => {
  const upstream = getJsonField(payload, 'workflow_run');
  const order =
    readUpstreamWorkflowRunNumber(environment, upstream) ?? readCurrentWorkflowRunNumber(environment, payload);
  // With a `workflow_run` trigger, re-running the upstream workflow starts this workflow again. Both kinds of re-run
  // are deliberate, so both count towards the attempt number.
  const attempt =
    (parsePositiveInteger(environment['GITHUB_RUN_ATTEMPT']) ?? 1) + (getJsonNumber(upstream, 'run_attempt') ?? 1) - 1;
  if (order === null) return attempt > 1 ? { attempt } : {};
  const step = computeShortHash(
    ['GITHUB_WORKFLOW', 'GITHUB_JOB', 'GITHUB_ACTION'].map((name) => environment[name]).join('/'),
  );
  return { order, attempt, step };
};
