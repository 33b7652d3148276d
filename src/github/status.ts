import type { Reporter } from '../ports/reporter.ts';
import { type ControllerStatus, STANDINGS, situationOf, WORST_FIRST } from '../report/clusters.ts';
import { plain } from '../report/escape.ts';
import { statusDescription } from '../report/headline.ts';
import { statusOf } from '../report/result.ts';
import type { Situation } from '../report/subject.ts';
import { listOf } from '../util/shape.ts';
import { type Ms, ok, type Result } from '../util/units.ts';
import { createTrouble, type GitHubClient, type GitHubProblem } from './client.ts';
import { type RunContext, resolveContext } from './context.ts';
import { field, numberAt, textAt } from './json.ts';
import { latestOnly } from './latest-only.ts';
import { type ClusterSnapshot, nameOf, placeOf, type ReportTarget, targetOf } from './report-target.ts';
import { failureIn, statusText, withoutSubject } from './status-text.ts';

export interface StatusOptions extends ClusterSnapshot {
  readonly client: GitHubClient;
  readonly context: RunContext;
  readonly target: ReportTarget;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

type CommitState = 'pending' | 'success' | 'failure' | 'error';

interface StatusUpdate {
  readonly place: RunContext;
  readonly target: ReportTarget;
  readonly status: { readonly state: CommitState; readonly description: string };
  /** True for this run's final update of the commit status. */
  readonly isLast: boolean;
}

/**
 * Creates the reporter that publishes the report's headline as a commit status. For a pull request, the status is set
 * on the head commit.
 */
export const createStatusReporter = (options: StatusOptions): Reporter => {
  const { client, warn } = options;
  const errors = createTrouble('set the commit status', 'statuses: write', warn);
  const claimStatusName = createStatusNameClaimer(options);
  let resolvedContext: RunContext | null = null;
  let lastWrittenKey = '';
  const write = async ({ place, target, status, isLast }: StatusUpdate): Promise<void> => {
    const key = JSON.stringify([place.sha, contextOf(target), status]);
    if (errors.isHopeless() || key === lastWrittenKey) return;
    if (place === options.context) resolvedContext ??= await resolveContext(client, place);
    const { repository, sha, runUrl } = (place === options.context ? resolvedContext : null) ?? place;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const { context, mark, taken } = await claimStatusName(commit, target, isLast);
    const response = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
      ...commit,
      ...status,
      context,
      ...(runUrl === null ? {} : { target_url: withClusterIdFragment(runUrl, mark) }),
    });
    if (!response.ok) return errors.meet(response.problem);
    lastWrittenKey = key;
    if (taken !== null) await options.met({ kind: 'status', deployment: nameOf(target), taken, own: context });
  };
  const getSubmitter = createWriterPerStatus(write);
  const updateStatus = async (subject: Situation): Promise<void> => {
    const state = toCommitState(subject);
    const place = placeOf(subject, options.context);
    if (state === null || place === null) return;
    const target = targetOf(subject, options.target);
    const description = statusText(statusDescription(subject, options.now(), options.target.cluster));
    const isLast = subject.kind !== 'running';
    await getSubmitter(`${place.sha} ${contextOf(target)}`)({ place, target, status: { state, description }, isLast });
  };
  return {
    name: 'commit status',
    // A rollout that a sweep or another release ends gets its final status only from this call, because the run
    // concludes with a different outcome.
    report: (rollout) => updateStatus(situationOf(rollout)),
    conclude: (outcome) => updateStatus(outcome),
  };
};

type SubmitUpdate = (update: StatusUpdate) => Promise<void>;

/**
 * Coalesces updates separately for each commit and status name, so that a new rollout does not discard the final status
 * of the rollout that it replaces.
 */
const createWriterPerStatus = (write: SubmitUpdate): ((statusKey: string) => SubmitUpdate) => {
  const submitters = new Map<string, SubmitUpdate>();
  return (statusKey) => {
    const submit = submitters.get(statusKey) ?? latestOnly(write);
    submitters.set(statusKey, submit);
    return submit;
  };
};

/**
 * Returns null if the run should set no commit status. A plan releases nothing, and a run that found the lock held
 * would overwrite the status of the lock's holder.
 */
const toCommitState = (subject: Situation): CommitState | null => {
  if (subject.kind === 'running') return 'pending';
  if (subject.kind === 'rejected' && subject.reason.code === 'lock-held') return null;
  switch (statusOf(subject)) {
    case 'promoted':
    case 'unchanged':
      return 'success';
    case 'paused':
      return 'pending';
    case 'rolled-back':
    case 'aborted':
    case 'rejected':
      return 'failure';
    case 'halted':
      return 'error';
    case 'planned':
    case 'accepted':
      return null;
  }
};

/** A commit status as read from GitHub. Any user with write access to the repository may have written it. */
export interface CommitStatusRead {
  /** GitHub's id for the status. A newer status has a higher id. */
  readonly id: number;
  readonly context: string;
  readonly standing: ControllerStatus;
  readonly text: string;
  readonly runUrl: string | null;
  /** The time at which the status was created, in ISO 8601. */
  readonly at: string | null;
}

/**
 * Stores the release's exact status in the URL fragment, which does not change the link's target. GitHub's four commit
 * states are too coarse, and a status has no other field for it.
 */
export const withStatus = (runUrl: string, standing: ControllerStatus): string => `${runUrl}#${standing}`;

/**
 * Infers the release's status from the state and the description, for a commit status whose URL has no status fragment.
 */
const inferStatusFromCommitState = (state: string | null, text: string): ControllerStatus => {
  if (state === 'success') return 'done';
  if (state === 'error') return 'halted';
  return state === 'failure' ? failureIn(text) : 'running';
};

export const statusSeen = (status: unknown): CommitStatusRead => {
  const [runUrl = null, fragment] = textAt(status, 'target_url')?.split('#') ?? [];
  const state = textAt(status, 'state');
  const text = withoutSubject(textAt(status, 'description') ?? '');
  return {
    id: numberAt(status, 'id') ?? 0,
    context: textAt(status, 'context') ?? '',
    standing:
      WORST_FIRST.find((candidate) => candidate === fragment && STANDINGS[candidate].state === state) ??
      inferStatusFromCommitState(state, text),
    text,
    runUrl,
    at: textAt(status, 'created_at'),
  };
};

const PAGE_SIZE = 100;
const MAX_PAGES = 30;

// Source: repos/get-combined-status-for-ref and repos/list-commit-statuses-for-ref in @octokit/openapi 23.0.2.
const STATUS_LIST_ROUTES = {
  latest: 'GET /repos/{owner}/{repo}/commits/{ref}/status',
  all: 'GET /repos/{owner}/{repo}/commits/{ref}/statuses',
} as const;

/**
 * Fetches a commit's statuses. `latest` returns the newest status of each name, and `all` returns the whole history,
 * newest first.
 */
export const readStatuses = async (
  client: GitHubClient,
  { owner, repo, sha }: Commit,
  scope: keyof typeof STATUS_LIST_ROUTES,
): Promise<Result<readonly CommitStatusRead[], GitHubProblem>> => {
  const allStatuses: CommitStatusRead[] = [];
  for (let page = 1; page <= MAX_PAGES; page += 1) {
    const response = await client.call(STATUS_LIST_ROUTES[scope], { owner, repo, ref: sha, per_page: PAGE_SIZE, page });
    if (!response.ok) return response;
    const statuses = listOf(scope === 'all' ? response.value : field(response.value, 'statuses'));
    allStatuses.push(...statuses.map(statusSeen));
    if (statuses.length < PAGE_SIZE) break;
  }
  return ok(allStatuses);
};

/** GitHub rejects a commit status whose name (`context`) has more than 255 characters. */
const MAX_STATUS_NAME_LENGTH = 200;

/**
 * The cluster follows in parentheses, as in the names of GitHub's matrix jobs. Kubernetes names cannot contain
 * parentheses, so the name is unambiguous.
 */
const formatStatusNameWithCluster = (target: ReportTarget, cluster: string | null): string => {
  const name = ['canary-rollout', target.namespace, target.deployment].filter((part) => part !== null).join('/');
  const clusterSuffix = cluster === null ? '' : ` (${plain(cluster, 80)})`;
  return `${plain(name, MAX_STATUS_NAME_LENGTH - clusterSuffix.length)}${clusterSuffix}`;
};

/** Builds the name (`context`) of the commit status, such as `canary-rollout/shop/checkout (eu-west)`. */
export const contextOf = (target: ReportTarget): string => formatStatusNameWithCluster(target, target.cluster ?? null);

/**
 * Reads the namespace, Deployment and cluster from a commit status name. Returns null if the status is not from this
 * action, or has no namespace.
 */
export const targetIn = (context: string): ReportTarget | null => {
  const [, namespace, deployment, cluster] =
    /^canary-rollout\/([a-z0-9-]+)\/([a-z0-9][a-z0-9.…-]*)(?: \((.+)\))?$/.exec(context) ?? [];
  if (namespace === undefined || deployment === undefined) return null;
  return { namespace, deployment, ...(cluster === undefined ? {} : { cluster }) };
};

/**
 * Stores the cluster's hash in the URL fragment, which does not change the link's target. A commit status has no other
 * field for it.
 */
const withClusterIdFragment = (runUrl: string, clusterId: string | null): string =>
  clusterId === null ? runUrl : `${runUrl}#cluster-${clusterId}`;

interface StatusNameClaim {
  readonly context: string;
  /** The cluster hash to add to the status URL. Null if the cluster has a name or cannot be identified. */
  readonly mark: string | null;
  /** The default status name, if another cluster already uses it. Null if this cluster uses the default name. */
  readonly taken: string | null;
}

export interface Commit {
  readonly owner: string;
  readonly repo: string;
  readonly sha: string;
}

/**
 * A run checks the owner of its status name this many times, and again before its final update. Two jobs that started
 * together may have claimed the same name.
 */
const INITIAL_LOOKUP_COUNT = 2;

/**
 * Two unnamed clusters with the same Deployment would share one commit status, and overwrite each other's result. A run
 * that finds another cluster's hash on the status switches to a name of its own, and keeps it.
 *
 * The owner is not checked before every update, because all releases of a repository share the GitHub rate limit.
 * `isLast` is true for the run's final update.
 */
const createStatusNameClaimer = (
  options: Pick<ClusterSnapshot, 'clusterMark'> & { readonly client: GitHubClient },
): ((commit: Commit, target: ReportTarget, isLast: boolean) => Promise<StatusNameClaim>) => {
  const claims = new Map<string, { readonly claimed: StatusNameClaim; readonly looks: number }>();
  return async (commit, target, isLast) => {
    const context = contextOf(target);
    const key = `${commit.sha} ${context}`;
    const { claimed, looks } = claims.get(key) ?? { claimed: null, looks: 0 };
    if (claimed !== null && (claimed.taken !== null || (looks >= INITIAL_LOOKUP_COUNT && !isLast))) return claimed;
    const isNamed = target.cluster !== undefined || target.namespace === null;
    const mark = isNamed ? null : await options.clusterMark(target.namespace);
    if (mark === null) return { context, mark, taken: null };
    const isTaken = await isStatusOwnedByOtherCluster(options.client, commit, context, mark);
    const newClaim = isTaken
      ? { context: formatStatusNameWithCluster(target, `cluster ${mark}`), mark, taken: context }
      : { context, mark, taken: null };
    claims.set(key, { claimed: newClaim, looks: looks + 1 });
    return newClaim;
  };
};

/**
 * Reading commit statuses needs no permission beyond `statuses: write`. If the read fails, the status is assumed to
 * have no other owner.
 * https://docs.github.com/en/rest/commits/statuses#get-the-combined-status-for-a-specific-reference
 */
const isStatusOwnedByOtherCluster = async (
  client: GitHubClient,
  { owner, repo, sha }: Commit,
  context: string,
  clusterId: string,
): Promise<boolean> => {
  // This endpoint returns the latest status of each name.
  const route = 'GET /repos/{owner}/{repo}/commits/{ref}/status';
  const response = await client.call(route, { owner, repo, ref: sha, per_page: 100 });
  const statuses = response.ok ? listOf(field(response.value, 'statuses')) : [];
  const latest = statuses.find((status) => textAt(status, 'context') === context);
  const ownerClusterId = /#cluster-([0-9a-f]{10})$/.exec(textAt(latest, 'target_url') ?? '')?.[1];
  return ownerClusterId !== undefined && ownerClusterId !== clusterId;
};
