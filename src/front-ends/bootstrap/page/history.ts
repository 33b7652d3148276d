// Fetches the status page's past rollouts from GitHub.

import { describeGitHubProblem, type GitHubClient, type GitHubProblem } from '../../../adapters/github/client.ts';
import { ALL_CLUSTERS } from '../../../adapters/github/clusters/groups.ts';
import { getJsonString } from '../../../adapters/github/json.ts';
import { type CommitStatus, fetchCommitStatuses, parseCommitStatusName } from '../../../adapters/github/status.ts';
import { isRollingBackOrNoOpDescription } from '../../../adapters/github/status-text.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asArray } from '../../../base/util/shape.ts';
import type { HistorySource } from '../../../config/fleet/settings.ts';
import { RELEASE_STATUS_DISPLAY } from '../../../report/clusters.ts';
import { toSafeSingleLine } from '../../../report/escape.ts';
import type { PastRolloutSummary, StatusPageHistory } from '../../../report/page/snapshot.ts';

/**
 * The status page's history is limited, because each commit or pull request costs one GitHub API request. Releases draw
 * on the same quota of 1,000 requests an hour.
 */
const MAX_HISTORY_COMMITS = 30;
const MAX_HISTORY_PULL_REQUESTS = 10;

/**
 * Keeps only the final commit statuses of each workflow run. For example, a run reports "rolling back" and then "rolled
 * back", and only the latter is an outcome.
 */
const selectFinalCommitStatuses = (newestFirst: readonly CommitStatus[]): readonly CommitStatus[] =>
  [...Map.groupBy(newestFirst, ({ context }) => context).values()].flatMap((contextStatuses) =>
    contextStatuses.filter(({ releaseStatus, text, runUrl }, index) => {
      if (RELEASE_STATUS_DISPLAY[releaseStatus].state === 'pending' || isRollingBackOrNoOpDescription(text))
        return false;
      const newerStatus = contextStatuses[index - 1];
      return newerStatus?.releaseStatus !== releaseStatus || newerStatus.runUrl !== runUrl;
    }),
  );

const commitStatusesToPastRollouts = (
  statuses: readonly CommitStatus[],
  commit: string,
  title: string,
): readonly PastRolloutSummary[] => {
  const rollouts: PastRolloutSummary[] = [];
  for (const { context, releaseStatus, text, runUrl, createdAt } of selectFinalCommitStatuses(statuses)) {
    const target = parseCommitStatusName(context);
    const time = Date.parse(createdAt ?? '');
    if (target?.namespace == null || target.cluster === ALL_CLUSTERS || Number.isNaN(time)) continue;
    const { namespace, deployment, cluster = '' } = target;
    rollouts.push({ namespace, deployment, cluster, standing: releaseStatus, text, runUrl, at: time, commit, title });
  }
  return rollouts;
};

const formatCommitTitle = (text: string | null): string => toSafeSingleLine(text?.split('\n')[0] ?? '', 100);

const fetchRepositoryHistory = async (
  client: GitHubClient,
  { owner, repo, branch }: HistorySource,
): Promise<Pick<StatusPageHistory, 'rollouts' | 'problems'>> => {
  const problems = new Set<string>();
  const recordProblem = (problem: GitHubProblem, permission: string): void => {
    problems.add(
      `Past rollouts of ${owner}/${repo} are missing: ${describeGitHubProblem(problem, `${permission}: read`)}`,
    );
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
  if (commits.ok) {
    for (const commit of asArray(commits.value))
      titles.set(getJsonString(commit, 'sha'), formatCommitTitle(getJsonString(commit, 'commit', 'message')));
  } else {
    recordProblem(commits.problem, 'contents');
  }
  if (pulls.ok) {
    for (const pullRequest of asArray(pulls.value))
      titles.set(getJsonString(pullRequest, 'head', 'sha'), formatCommitTitle(getJsonString(pullRequest, 'title')));
  } else {
    recordProblem(pulls.problem, 'pull-requests');
  }

  const responses = await mapConcurrently(
    [...titles.keys()].filter((sha) => sha !== null),
    async (sha) => ({ sha, read: await fetchCommitStatuses(client, { owner, repo, sha }, 'all') }),
    ({ read }) => !read.ok && read.problem.kind !== 'not-found',
  );
  const rollouts: PastRolloutSummary[] = [];
  for (const { sha, read } of responses) {
    if (read.ok) rollouts.push(...commitStatusesToPastRollouts(read.value, sha, titles.get(sha) ?? ''));
    else recordProblem(read.problem, 'statuses');
  }
  return { rollouts, problems: [...problems] };
};

/**
 * Reads past rollouts from their GitHub commit statuses, because a finished rollout leaves no history in the cluster.
 */
export const fetchRolloutHistory = async (
  client: GitHubClient | null,
  sources: readonly HistorySource[],
): Promise<Omit<StatusPageHistory, 'key'>> => {
  if (sources.length === 0) return { rollouts: [], reach: null, problems: [] };
  const names = sources.map(({ owner, repo, branch }) => `${owner}/${repo}${branch === null ? '' : `@${branch}`}`);
  const reach = `the last ${MAX_HISTORY_COMMITS} commits and ${MAX_HISTORY_PULL_REQUESTS} pull requests of ${names.join(', ')}`;
  if (client === null)
    return { rollouts: [], reach, problems: ['Past rollouts are missing: they need `github-token`.'] };
  const histories = await mapConcurrently(sources, (source) => fetchRepositoryHistory(client, source));
  return {
    rollouts: histories.flatMap(({ rollouts }) => rollouts),
    reach,
    problems: histories.flatMap(({ problems }) => problems),
  };
};
