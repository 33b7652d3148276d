import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import type { HistorySource, PageSettings } from '../../config/fleet/settings.ts';
import { quoteUserValue } from '../../config/text/words.ts';
import { createConfigFinding, getInputPosition } from '../../findings/position.ts';
import type { GitHubClient, GitHubProblem } from '../../github/client.ts';
import { describeGitHubProblem } from '../../github/client.ts';
import { ALL_CLUSTERS } from '../../github/clusters/groups.ts';
import type { RunContext } from '../../github/context.ts';
import { getJsonString } from '../../github/json.ts';
import { formatReportTargetName } from '../../github/report-target.ts';
import { type CommitStatus, fetchCommitStatuses, parseCommitStatusName } from '../../github/status.ts';
import { isInterimStatusText } from '../../github/status-text.ts';
import { computeShortHash } from '../../kube/objects/fencing-tokens.ts';
import type { RolloutEntry, RunOutcome } from '../../model/outcome.ts';
import { REASONS } from '../../model/reason.ts';
import { buildInvalidConfigRejection } from '../../model/rejection.ts';
import type { ControlSpec } from '../../model/spec.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { getClusterReleaseStatus, RELEASE_STATUS_DISPLAY, toReportSubject } from '../../report/clusters.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { inlineTextToPlain } from '../../report/inline.ts';
import {
  describeRolloutPhase,
  formatStepCell,
  formatVersionChangeCell,
  isRolloutOrphaned,
} from '../../report/overview.ts';
import { renderStatusPage } from '../../report/page/render.ts';
import {
  type OpenRolloutSummary,
  type PastRolloutSummary,
  parseStatusPageSnapshot,
  type StatusPageHistory,
  type StatusPageSnapshot,
} from '../../report/page/snapshot.ts';
import { getOutcomeReason } from '../../report/result.ts';
import { formatShortImageVersion, getNewVersionTrafficShare } from '../../report/subject.ts';
import { mapInBatches } from '../../util/batches.ts';
import { getErrorMessage } from '../../util/format.ts';
import { asArray } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { type Deployment, isDeploymentRolledOut, parseDeployment } from '../../workloads/deployment/read/shape.ts';
import { readWorkspaceFile } from '../files/workspace-file.ts';
import { createStableWorkloadFinder } from '../records/find-stable.ts';

const SNAPSHOT_FILE = /^cluster-[0-9a-f]{10}\.json$/;
const MAX_SNAPSHOT_KIB = 16 * 1024;

const getSnapshotFileName = ({ cluster, scope }: StatusPageSnapshot): string =>
  `cluster-${computeShortHash(`${cluster} ${scope}`)}.json`;

const findNearestExistingAncestor = (path: string): string =>
  existsSync(path) ? path : findNearestExistingAncestor(dirname(path));

/**
 * Creates a folder in the workspace and returns its path. Throws if that fails, or if a symlink in the checkout points
 * outside the workspace.
 */
const createWorkspaceFolder = (workspace: string, folder: string): string => {
  const path = join(workspace, folder);
  const resolvedPath = relative(realpathSync(workspace), realpathSync(findNearestExistingAncestor(path)));
  if (resolvedPath.split(sep)[0] === '..' || isAbsolute(resolvedPath)) throw new Error('it is outside the workspace');
  mkdirSync(path, { recursive: true });
  return path;
};

/**
 * Writes through a temporary file and a rename. This replaces a symlink instead of following it, and a concurrent step
 * never reads a partial file.
 */
const writeFileAtomically = (folder: string, name: string, text: string): void => {
  const tempPath = join(folder, `.${computeShortHash(text)}.tmp`);
  rmSync(tempPath, { force: true });
  writeFileSync(tempPath, text, { flag: 'wx' });
  renameSync(tempPath, join(folder, name));
};

const readClusterSnapshots = (
  folder: string,
): { readonly snapshots: readonly StatusPageSnapshot[]; readonly problems: readonly string[] } => {
  const files = readdirSync(folder)
    .filter((name) => SNAPSHOT_FILE.test(name))
    .map((name) => {
      const file = readWorkspaceFile(folder, name, MAX_SNAPSHOT_KIB);
      return { name, snapshot: file.kind === 'read' ? parseStatusPageSnapshot(file.text) : null };
    });
  return {
    snapshots: files.flatMap(({ snapshot }) => snapshot ?? []),
    problems: files
      .filter(({ snapshot }) => snapshot === null)
      .map(({ name }) => `A cluster is missing: ${name} cannot be read. Use one version of the action in all steps.`),
  };
};

interface StatusPageOptions extends SnapshotSource, PageSettings {
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  /** The clusters that the status page shows as missing until a workflow step adds their snapshot. */
  readonly expectedClusters: readonly string[];
  readonly info: (text: string) => void;
  readonly warn: (text: string) => void;
}

/**
 * The rollout history is only reused for a minute, because a job may write the status page both before and after a
 * release.
 */
const HISTORY_CACHE_TTL_MS = 60_000;

const getCachedOrFreshHistory = async (
  { client, context, history, now }: StatusPageOptions,
  existingSnapshots: readonly StatusPageSnapshot[],
): Promise<StatusPageHistory> => {
  const { repository, runUrl } = context;
  const currentRepository =
    repository === null ? [] : [{ owner: repository.owner, repo: repository.name, branch: null }];
  const key = JSON.stringify([runUrl, history]);
  const cachedHistory = existingSnapshots.find(
    (snapshot) => snapshot.history.key === key && now - snapshot.at < HISTORY_CACHE_TTL_MS,
  )?.history;
  return cachedHistory?.problems.length === 0
    ? cachedHistory
    : { key, ...(await fetchRolloutHistory(client, history ?? currentRepository)) };
};

const catchPageWriteErrors = <Value>(folder: string, operation: () => Value): Result<Value, RunOutcome> => {
  try {
    return ok(operation());
  } catch (error) {
    const reason = getErrorMessage(error);
    const message = `Cannot write the status page to ${quoteUserValue(folder)}: ${reason}. Choose another folder`;
    return problem(
      buildInvalidConfigRejection([createConfigFinding('invalid-input', getInputPosition('page'), message)]),
    );
  }
};

/**
 * Saves this cluster's snapshot in the page folder, and renders the status page from all snapshots there. Returns the
 * step's outcome, which becomes a rejection if writing fails.
 */
export const writeStatusPage = async (options: StatusPageOptions, outcome: RunOutcome): Promise<RunOutcome> => {
  const folderResult = catchPageWriteErrors(options.folder, () => {
    const path = createWorkspaceFolder(options.context.workspace ?? '.', options.folder);
    return { path, ...readClusterSnapshots(path) };
  });
  if (!folderResult.ok) return folderResult.problem;
  const { path, snapshots, problems } = folderResult.value;
  const history = await getCachedOrFreshHistory(options, snapshots);
  const snapshot = await collectClusterSnapshot(options, outcome, {
    history,
    openElsewhere: snapshots.flatMap(({ open }) => open ?? []),
  });
  for (const text of [...problems, ...history.problems, ...(snapshot.open === null ? [] : snapshot.problems)])
    options.warn(text);
  const writeResult = catchPageWriteErrors(options.folder, () => {
    writeFileAtomically(path, getSnapshotFileName(snapshot), JSON.stringify(snapshot));
    writeFileAtomically(
      path,
      'index.html',
      renderStatusPage({ ...readClusterSnapshots(path), history, expected: options.expectedClusters }),
    );
  });
  if (!writeResult.ok) return writeResult.problem;
  options.info(`Status page written to ${options.folder}/index.html`);
  return outcome;
};

interface SnapshotSource {
  /** The cluster connection, or null if the cluster was not reached. */
  readonly cluster: Cluster | null;
  readonly name: string;
  readonly spec: Pick<ControlSpec, 'namespace' | 'deployment'>;
  readonly now: Ms;
}

type DeploymentRef = Pick<OpenRolloutSummary, 'namespace' | 'deployment'>;

const toOpenRolloutRow = (entry: RolloutEntry, now: Ms): OpenRolloutSummary => {
  const { namespace, deployment, rollout, runUrl } = entry;
  const isOrphaned = rollout !== null && isRolloutOrphaned(entry);
  const share = rollout === null ? null : getNewVersionTrafficShare(rollout);
  return {
    namespace,
    deployment,
    standing: (rollout === null || isOrphaned ? null : getClusterReleaseStatus(toReportSubject(rollout))) ?? 'halted',
    text: `${isOrphaned ? 'orphaned; last status: ' : ''}${inlineTextToPlain(describeRolloutPhase(entry, now))}`,
    runUrl,
    versions: inlineTextToPlain(formatVersionChangeCell(rollout)),
    percent: share === null ? null : share / 100,
    step: inlineTextToPlain(formatStepCell(rollout)),
    savedAt: rollout?.savedAt ?? null,
  };
};

const describeStablePodState = (stable: Deployment): string => {
  if (stable.replicas === 0) return ' (no pods)';
  // Stable is a ReplicaSet if it has no strategy. A ReplicaSet has no pods of another version, so only its ready count
  // matters.
  const isFullyRolledOut =
    Object.keys(stable.strategy).length === 0 ? stable.status.ready >= stable.replicas : isDeploymentRolledOut(stable);
  return isFullyRolledOut ? '' : ' (not fully rolled out)';
};

const CLUSTER_READ_TIMEOUT_MS = 60_000;

const readStableVersions = async (
  cluster: Cluster,
  names: readonly DeploymentRef[],
): Promise<StatusPageSnapshot['stable']> => {
  const findStable = createStableWorkloadFinder(cluster, AbortSignal.timeout(CLUSTER_READ_TIMEOUT_MS));
  const uniqueRefs = [...new Map(names.map((ref) => [formatReportTargetName(ref), ref])).values()];
  const versions = await mapInBatches(
    uniqueRefs,
    async ({ namespace, deployment }): Promise<StatusPageSnapshot['stable']> => {
      const result = await findStable(namespace, deployment);
      if (result.kind !== 'ok') return result.kind === 'missing' ? [] : [{ namespace, deployment, version: null }];
      const stable = parseDeployment(result.value);
      const tags = stable.containers
        .filter(({ list }) => list === 'containers')
        .map(({ image }) => formatShortImageVersion(image));
      return [{ namespace, deployment, version: `${tags.join(', ')}${describeStablePodState(stable)}` }];
    },
  );
  return versions.flat();
};

/**
 * Collects the open rollouts that `status` found in this cluster, and stable's version for each Deployment on the
 * status page.
 */
const collectClusterSnapshot = async (
  { cluster, name, spec, now }: SnapshotSource,
  outcome: RunOutcome,
  { history, openElsewhere }: { readonly history: StatusPageHistory; readonly openElsewhere: readonly DeploymentRef[] },
): Promise<StatusPageSnapshot> => {
  const namespace = spec.namespace ?? cluster?.defaultNamespace ?? 'default';
  const scope = namespace === '*' ? 'all namespaces' : [namespace, spec.deployment ?? []].flat().join('/');
  const base = { schemaVersion: 1, cluster: name, scope, at: now, history } as const;
  // The generic text for the reason code is used, because the actual error includes the API server's address and the
  // status page may be public.
  if (outcome.kind !== 'accepted' || cluster === null)
    return {
      ...base,
      open: null,
      stable: [],
      problems: [`${name} was not read. ${REASONS[getOutcomeReason(outcome).code]}`],
    };
  const open = outcome.rollouts.map((entry) => toOpenRolloutRow(entry, now));
  const isInScope = (ref: DeploymentRef): boolean =>
    ['*', ref.namespace].includes(namespace) && [null, ref.deployment].includes(spec.deployment);
  const stable = await readStableVersions(cluster, [...open, ...openElsewhere, ...history.rollouts].filter(isInScope));
  const unreadableMessage = `Some versions in ${name} could not be read. Check that the ServiceAccount can \`get\` \`deployments\`.`;
  return { ...base, open, stable, problems: stable.some(({ version }) => version === null) ? [unreadableMessage] : [] };
};

/**
 * The history is limited because each commit or pull request costs one GitHub API request. Releases share the same
 * limit of 1,000 requests an hour.
 */
const MAX_HISTORY_COMMITS = 30;
const MAX_HISTORY_PULL_REQUESTS = 10;

/**
 * Keeps only the final commit statuses of each workflow run. For example, a run reports "rolling back" and then "rolled
 * back", and only the latter is an outcome.
 */
const selectFinalCommitStatuses = (newestFirst: readonly CommitStatus[]): readonly CommitStatus[] =>
  [...Map.groupBy(newestFirst, ({ context }) => context).values()].flatMap((contextStatuses) =>
    contextStatuses.filter(({ standing, text, runUrl }, index) => {
      if (RELEASE_STATUS_DISPLAY[standing].state === 'pending' || isInterimStatusText(text)) return false;
      const newerStatus = contextStatuses[index - 1];
      return newerStatus?.standing !== standing || newerStatus.runUrl !== runUrl;
    }),
  );

const toPastRollouts = (
  statuses: readonly CommitStatus[],
  commit: string,
  title: string,
): readonly PastRolloutSummary[] =>
  selectFinalCommitStatuses(statuses).flatMap(({ context, standing, text, runUrl, at }) => {
    const [target, time] = [parseCommitStatusName(context), Date.parse(at ?? '')];
    if (target?.namespace == null || target.cluster === ALL_CLUSTERS || Number.isNaN(time)) return [];
    const { namespace, deployment, cluster = '' } = target;
    return [{ namespace, deployment, cluster, standing, text, runUrl, at: time, commit, title }];
  });

const formatCommitTitle = (text: string | null): string => toSafeSingleLine(text?.split('\n')[0] ?? '', 100);

const fetchRepositoryHistory = async (
  client: GitHubClient,
  { owner, repo, branch }: HistorySource,
): Promise<Pick<StatusPageHistory, 'rollouts' | 'problems'>> => {
  const problems = new Set<string>();
  const recordProblem = (problem: GitHubProblem, permission: string): readonly never[] => {
    problems.add(
      `Past rollouts of ${owner}/${repo} are missing: ${describeGitHubProblem(problem, `${permission}: read`)}`,
    );
    return [];
  };
  const pullsQuery = { state: 'all', sort: 'updated', direction: 'desc', per_page: MAX_HISTORY_PULL_REQUESTS };
  const [commits, pulls] = await Promise.all([
    client.call('GET /repos/{owner}/{repo}/commits', {
      owner,
      repo,
      per_page: MAX_HISTORY_COMMITS,
      ...(branch === null ? {} : { sha: branch }),
    }),
    client.call('GET /repos/{owner}/{repo}/pulls', { owner, repo, ...pullsQuery }),
  ]);
  const titles = new Map<string | null, string>();
  for (const commit of commits.ok ? asArray(commits.value) : recordProblem(commits.problem, 'contents'))
    titles.set(getJsonString(commit, 'sha'), formatCommitTitle(getJsonString(commit, 'commit', 'message')));
  for (const pullRequest of pulls.ok ? asArray(pulls.value) : recordProblem(pulls.problem, 'pull-requests'))
    titles.set(getJsonString(pullRequest, 'head', 'sha'), formatCommitTitle(getJsonString(pullRequest, 'title')));
  const responses = await mapInBatches(
    [...titles.keys()].filter((sha) => sha !== null),
    async (sha) => ({ sha, read: await fetchCommitStatuses(client, { owner, repo, sha }, 'all') }),
    ({ read }) => !read.ok && read.problem.kind !== 'not-found',
  );
  const rollouts = responses.flatMap(({ sha, read }) =>
    read.ok ? toPastRollouts(read.value, sha, titles.get(sha) ?? '') : recordProblem(read.problem, 'statuses'),
  );
  return { rollouts, problems: [...problems] };
};

/**
 * Reads past rollouts from their GitHub commit statuses, because a finished rollout leaves no history in the cluster.
 */
const fetchRolloutHistory = async (
  client: GitHubClient | null,
  sources: readonly HistorySource[],
): Promise<Omit<StatusPageHistory, 'key'>> => {
  if (sources.length === 0) return { rollouts: [], reach: null, problems: [] };
  const names = sources.map(({ owner, repo, branch }) => `${owner}/${repo}${branch === null ? '' : `@${branch}`}`);
  const reach = `the last ${MAX_HISTORY_COMMITS} commits and ${MAX_HISTORY_PULL_REQUESTS} pull requests of ${names.join(', ')}`;
  if (client === null)
    return { rollouts: [], reach, problems: ['Past rollouts are missing: they need `github-token`.'] };
  const histories = await mapInBatches(sources, (source) => fetchRepositoryHistory(client, source));
  return {
    rollouts: histories.flatMap(({ rollouts }) => rollouts),
    reach,
    problems: histories.flatMap(({ problems }) => problems),
  };
};
