import type { Reporter } from '../../base/ports/reporter.ts';
import { upgradeStatusText } from '../../base/stored/upgrade/commit-statuses.ts';
import { asArray } from '../../base/util/shape.ts';
import { type Ms, ok, type Result } from '../../base/util/units.ts';
import {
  type ClusterReleaseStatus,
  RELEASE_STATUS_DISPLAY,
  RELEASE_STATUSES_WORST_FIRST,
  toReportSubject,
} from '../../report/clusters.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { formatCommitStatusDescription } from '../../report/headline.ts';
import { getOutcomeStatus } from '../../report/result.ts';
import type { ReportSubject } from '../../report/subject.ts';
import { createErrorTracker, type GitHubClient, type GitHubProblem } from './client.ts';
import { type RunContext, resolvePullRequestHead } from './context.ts';
import { getJsonField, getJsonNumber, getJsonString } from './json.ts';
import { createCoalescingWriter } from './latest-only.ts';
import {
  findRunContextForReport,
  formatReportTargetName,
  type ReportTarget,
  resolveReportTarget,
  type UnnamedClusterHooks,
} from './report-target.ts';
import { parseFailedStatus, toDescription, withoutDeploymentPrefix } from './status-text.ts';

export interface StatusReporterOptions extends UnnamedClusterHooks {
  readonly client: GitHubClient;
  readonly context: RunContext;
  readonly target: ReportTarget;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

type CommitState = 'pending' | 'success' | 'failure' | 'error';

interface StatusUpdate {
  readonly runContext: RunContext;
  readonly target: ReportTarget;
  readonly status: { readonly state: CommitState; readonly description: string };
  readonly isFinalUpdate: boolean;
}

/**
 * Creates the reporter that publishes the report's headline as a commit status. For a pull request, the status is set
 * on the head commit.
 */
export const createCommitStatusReporter = (options: StatusReporterOptions): Reporter => {
  const { client, warn } = options;
  const errors = createErrorTracker('set the commit status', 'statuses: write', warn);
  const claimStatusName = createCommitStatusNameChooser(options);
  let resolvedContext: RunContext | null = null;
  let lastWrittenKey = '';
  const write = async ({ runContext, target, status, isFinalUpdate }: StatusUpdate): Promise<void> => {
    const key = JSON.stringify([runContext.sha, buildCommitStatusName(target), status]);
    if (errors.isAccessDenied() || key === lastWrittenKey) return;
    if (runContext === options.context) resolvedContext ??= await resolvePullRequestHead(client, runContext);
    const { repository, sha, runUrl } = (runContext === options.context ? resolvedContext : null) ?? runContext;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const { context, clusterHash, takenName } = await claimStatusName(commit, target, isFinalUpdate);
    const response = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
      ...commit,
      ...status,
      context,
      ...(runUrl === null ? {} : { target_url: appendClusterIdToUrl(runUrl, clusterHash) }),
    });
    if (!response.ok) return errors.recordProblem(response.problem);
    lastWrittenKey = key;
    if (takenName !== null)
      await options.onOtherCluster({
        kind: 'status',
        deployment: formatReportTargetName(target),
        taken: takenName,
        own: context,
      });
  };
  const getSubmitter = createWriterPerCommitStatus(write);
  const updateStatus = async (subject: ReportSubject): Promise<void> => {
    const state = toCommitState(subject);
    const runContext = findRunContextForReport(subject, options.context);
    if (state === null || runContext === null) return;
    const target = resolveReportTarget(subject, options.target);
    const description = toDescription(formatCommitStatusDescription(subject, options.now(), options.target.cluster));
    const isFinalUpdate = subject.kind !== 'running';
    await getSubmitter(`${runContext.sha} ${buildCommitStatusName(target)}`)({
      runContext,
      target,
      status: { state, description },
      isFinalUpdate,
    });
  };
  return {
    name: 'commit status',
    // This run may end another run's rollout, with `command: sweep` or by superseding it. That rollout's final commit
    // status is set by `report`, because `conclude` only receives this run's own outcome.
    report: (rollout) => updateStatus(toReportSubject(rollout)),
    conclude: (outcome) => updateStatus(outcome),
  };
};

type SubmitUpdate = (update: StatusUpdate) => Promise<void>;

/**
 * Coalesces updates separately for each commit and status name, so that a new rollout does not discard the final status
 * of the rollout that it replaces.
 */
const createWriterPerCommitStatus = (write: SubmitUpdate): ((statusKey: string) => SubmitUpdate) => {
  const submitters = new Map<string, SubmitUpdate>();
  return (statusKey) => {
    const submit = submitters.get(statusKey) ?? createCoalescingWriter(write);
    submitters.set(statusKey, submit);
    return submit;
  };
};

/**
 * Maps a run's outcome to a GitHub commit state, or to null if the run should set no commit status. The `plan` command
 * sets none, because it releases nothing. A run that could not get the rollout lock sets none, because it would
 * overwrite the lock holder's status.
 */
const toCommitState = (subject: ReportSubject): CommitState | null => {
  if (subject.kind === 'running') return 'pending';
  if (subject.kind === 'rejected' && subject.reason.code === 'lock-held') return null;
  switch (getOutcomeStatus(subject)) {
    case 'promoted':
    case 'passed':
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
export interface CommitStatus {
  /** GitHub's id for the status. A newer status has a higher id. */
  readonly id: number;
  readonly context: string;
  readonly releaseStatus: ClusterReleaseStatus;
  readonly text: string;
  readonly runUrl: string | null;
  /** The time at which the status was created, in ISO 8601. */
  readonly createdAt: string | null;
}

/**
 * Stores the release's exact status in the fragment of the commit status's URL, where it does not change the link's
 * target. GitHub's four commit states are too coarse, and a commit status has no other field for this value.
 */
export const appendReleaseStatusToRunUrl = (runUrl: string, releaseStatus: ClusterReleaseStatus): string =>
  `${runUrl}#${releaseStatus}`;

/**
 * Infers the release's status from the state and the description, for a commit status whose URL has no status fragment.
 */
const inferReleaseStatusFromCommitState = (state: string | null, text: string): ClusterReleaseStatus => {
  if (state === 'success') return 'done';
  if (state === 'error') return 'halted';
  return state === 'failure' ? parseFailedStatus(text) : 'running';
};

export const parseCommitStatus = (status: unknown): CommitStatus => {
  const [runUrl = null, fragment] = getJsonString(status, 'target_url')?.split('#') ?? [];
  const state = getJsonString(status, 'state');
  const text = upgradeStatusText(withoutDeploymentPrefix(getJsonString(status, 'description') ?? ''));
  return {
    id: getJsonNumber(status, 'id') ?? 0,
    context: getJsonString(status, 'context') ?? '',
    releaseStatus:
      RELEASE_STATUSES_WORST_FIRST.find(
        (candidate) => candidate === fragment && RELEASE_STATUS_DISPLAY[candidate].state === state,
      ) ?? inferReleaseStatusFromCommitState(state, text),
    text,
    runUrl,
    createdAt: getJsonString(status, 'created_at'),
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
export const fetchCommitStatuses = async (
  client: GitHubClient,
  { owner, repo, sha }: CommitRef,
  scope: keyof typeof STATUS_LIST_ROUTES,
): Promise<Result<readonly CommitStatus[], GitHubProblem>> => {
  const allStatuses: CommitStatus[] = [];
  for (let page = 1; page <= MAX_PAGES; page += 1) {
    const response = await client.call(STATUS_LIST_ROUTES[scope], { owner, repo, ref: sha, per_page: PAGE_SIZE, page });
    if (!response.ok) return response;
    const statuses = asArray(scope === 'all' ? response.value : getJsonField(response.value, 'statuses'));
    allStatuses.push(...statuses.map(parseCommitStatus));
    if (statuses.length < PAGE_SIZE) break;
  }
  return ok(allStatuses);
};

/**
 * The length to which a commit status name (`context`) is truncated. It stays below GitHub's limit of 255 characters.
 */
const MAX_STATUS_NAME_LENGTH = 200;

/**
 * Builds a commit status name with the cluster in parentheses at the end, as in the names of GitHub's matrix jobs.
 * Kubernetes names cannot contain parentheses, so the cluster cannot be confused with the Deployment's name.
 */
const formatStatusNameWithCluster = (target: ReportTarget, cluster: string | null): string => {
  const name = ['canary-rollout', target.namespace, target.deployment].filter((part) => part !== null).join('/');
  const clusterSuffix = cluster === null ? '' : ` (${toSafeSingleLine(cluster, 80)})`;
  return `${toSafeSingleLine(name, MAX_STATUS_NAME_LENGTH - clusterSuffix.length)}${clusterSuffix}`;
};

/** Builds the name (`context`) of the commit status, such as `canary-rollout/shop/checkout (eu-west)`. */
export const buildCommitStatusName = (target: ReportTarget): string =>
  formatStatusNameWithCluster(target, target.cluster ?? null);

/**
 * Reads the namespace, Deployment and cluster from a commit status name. Returns null if the status is not from this
 * action, or has no namespace.
 */
export const parseCommitStatusName = (context: string): ReportTarget | null => {
  const [, namespace, deployment, cluster] =
    /^canary-rollout\/([a-z0-9-]+)\/([a-z0-9][a-z0-9.…-]*)(?: \((.+)\))?$/.exec(context) ?? [];
  if (namespace === undefined || deployment === undefined) return null;
  return { namespace, deployment, ...(cluster === undefined ? {} : { cluster }) };
};

/**
 * Stores the cluster's hash in the fragment of the commit status's URL, where it does not change the link's target. A
 * commit status has no other field for the hash.
 */
const appendClusterIdToUrl = (runUrl: string, clusterId: string | null): string =>
  clusterId === null ? runUrl : `${runUrl}#cluster-${clusterId}`;

interface StatusNameClaim {
  readonly context: string;
  /** The cluster hash to add to the status URL. Null if the cluster has a name or cannot be identified. */
  readonly clusterHash: string | null;
  /** The default commit status name, if another cluster already uses it. Null if this cluster uses the default name. */
  readonly takenName: string | null;
}

export interface CommitRef {
  readonly owner: string;
  readonly repo: string;
  readonly sha: string;
}

/**
 * A run checks this many times whether another cluster uses its commit status name, and again before its final update.
 * One check is not enough, because two jobs that started together may both have found the name unused.
 */
const INITIAL_LOOKUP_COUNT = 2;

/**
 * Creates the function that chooses this cluster's commit status name. Two clusters without a `cluster-name` would
 * otherwise overwrite each other's status for the same Deployment. A run that finds another cluster's hash on the
 * status switches to a name of its own, and keeps it.
 *
 * To save GitHub API requests, only the first two updates and the final one (`isLast`) check for another cluster.
 */
const createCommitStatusNameChooser = (
  options: Pick<UnnamedClusterHooks, 'clusterHash'> & { readonly client: GitHubClient },
): ((commit: CommitRef, target: ReportTarget, isLast: boolean) => Promise<StatusNameClaim>) => {
  const claims = new Map<string, { readonly claim: StatusNameClaim; readonly lookupCount: number }>();
  return async (commit, target, isLast) => {
    const context = buildCommitStatusName(target);
    const key = `${commit.sha} ${context}`;
    const { claim, lookupCount } = claims.get(key) ?? { claim: null, lookupCount: 0 };
    if (claim !== null && (claim.takenName !== null || (lookupCount >= INITIAL_LOOKUP_COUNT && !isLast))) return claim;
    const isNamed = target.cluster !== undefined || target.namespace === null;
    const clusterHash = isNamed ? null : await options.clusterHash(target.namespace);
    if (clusterHash === null) return { context, clusterHash, takenName: null };
    const isTaken = await isStatusOwnedByOtherCluster(options.client, commit, context, clusterHash);
    const newClaim = isTaken
      ? { context: formatStatusNameWithCluster(target, `cluster ${clusterHash}`), clusterHash, takenName: context }
      : { context, clusterHash, takenName: null };
    claims.set(key, { claim: newClaim, lookupCount: lookupCount + 1 });
    return newClaim;
  };
};

/**
 * True if the latest commit status with this name has another cluster's hash in its URL. Returns false if the read
 * fails. The read needs no permission beyond `statuses: write`:
 * https://docs.github.com/en/rest/commits/statuses#get-the-combined-status-for-a-specific-reference
 */
const isStatusOwnedByOtherCluster = async (
  client: GitHubClient,
  { owner, repo, sha }: CommitRef,
  context: string,
  clusterId: string,
): Promise<boolean> => {
  // GitHub's combined status endpoint returns the latest commit status of each name.
  const route = 'GET /repos/{owner}/{repo}/commits/{ref}/status';
  const response = await client.call(route, { owner, repo, ref: sha, per_page: 100 });
  const statuses = response.ok ? asArray(getJsonField(response.value, 'statuses')) : [];
  const latest = statuses.find((status) => getJsonString(status, 'context') === context);
  const ownerClusterId = /#cluster-([0-9a-f]{10})$/.exec(getJsonString(latest, 'target_url') ?? '')?.[1];
  return ownerClusterId !== undefined && ownerClusterId !== clusterId;
};
