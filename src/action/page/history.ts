import type { HistorySource } from '../../config/fleet/settings.ts';
import { problemText } from '../../github/api-errors.ts';
import type { GitHubClient, GitHubProblem } from '../../github/client.ts';
import { ALL_CLUSTERS } from '../../github/clusters/rows.ts';
import { textAt } from '../../github/json.ts';
import { type CommitStatusRead, readStatuses } from '../../github/read-statuses.ts';
import { targetIn } from '../../github/status-context.ts';
import { STANDINGS } from '../../report/clusters.ts';
import { plain } from '../../report/escape.ts';
import type { History, Past } from '../../report/page/snapshot.ts';
import { inBatches } from '../../util/batches.ts';
import { listOf } from '../../util/shape.ts';

/** Each costs a request, of the 1000 an hour that the releases need too. */
const COMMITS = 30;
const PULLS = 10;

/** A run says that it goes back, and then that it went; only its last word is the end. */
const endsAmong = (newestFirst: readonly CommitStatusRead[]): readonly CommitStatusRead[] =>
  [...Map.groupBy(newestFirst, ({ context }) => context).values()].flatMap((own) =>
    own.filter(({ standing, text, runUrl }, index) => {
      if (STANDINGS[standing].state === 'pending' || /^(?:rolling|going back|nothing to do)\b/.test(text)) return false;
      const next = own[index - 1];
      return next?.standing !== standing || next.runUrl !== runUrl;
    }),
  );

const pastOf = (statuses: readonly CommitStatusRead[], commit: string, title: string): readonly Past[] =>
  endsAmong(statuses).flatMap(({ context, standing, text, runUrl, at }) => {
    const [target, time] = [targetIn(context), Date.parse(at ?? '')];
    if (target?.namespace == null || target.cluster === ALL_CLUSTERS || Number.isNaN(time)) return [];
    const { namespace, deployment, cluster = '' } = target;
    return [{ namespace, deployment, cluster, standing, text, runUrl, at: time, commit, title }];
  });

const titleOf = (text: string | null): string => plain(text?.split('\n')[0] ?? '', 100);

const ofRepository = async (
  client: GitHubClient,
  { owner, repo, branch }: HistorySource,
): Promise<Pick<History, 'rollouts' | 'problems'>> => {
  const problems = new Set<string>();
  const missed = (problem: GitHubProblem, right: string): readonly never[] => {
    problems.add(`Past rollouts of ${owner}/${repo} are missing: ${problemText(problem, `${right}: read`)}`);
    return [];
  };
  const newest = { state: 'all', sort: 'updated', direction: 'desc', per_page: PULLS };
  const [commits, pulls] = await Promise.all([
    client.call('GET /repos/{owner}/{repo}/commits', {
      owner,
      repo,
      per_page: COMMITS,
      ...(branch === null ? {} : { sha: branch }),
    }),
    client.call('GET /repos/{owner}/{repo}/pulls', { owner, repo, ...newest }),
  ]);
  const titles = new Map<string | null, string>();
  for (const one of commits.ok ? listOf(commits.value) : missed(commits.problem, 'contents'))
    titles.set(textAt(one, 'sha'), titleOf(textAt(one, 'commit', 'message')));
  for (const one of pulls.ok ? listOf(pulls.value) : missed(pulls.problem, 'pull-requests'))
    titles.set(textAt(one, 'head', 'sha'), titleOf(textAt(one, 'title')));
  const answers = await inBatches(
    [...titles.keys()].filter((sha) => sha !== null),
    async (sha) => ({ sha, read: await readStatuses(client, { owner, repo, sha }, 'all') }),
    ({ read }) => !read.ok && read.problem.kind !== 'not-found',
  );
  const rollouts = answers.flatMap(({ sha, read }) =>
    read.ok ? pastOf(read.value, sha, titles.get(sha) ?? '') : missed(read.problem, 'statuses'),
  );
  return { rollouts, problems: [...problems] };
};

/** A rollout leaves nothing in the cluster. What is known of past ones is what they said in their commit statuses. */
export const readHistory = async (
  client: GitHubClient | null,
  sources: readonly HistorySource[],
): Promise<Omit<History, 'key'>> => {
  if (sources.length === 0) return { rollouts: [], reach: null, problems: [] };
  const names = sources.map(({ owner, repo, branch }) => `${owner}/${repo}${branch === null ? '' : `@${branch}`}`);
  const reach = `the last ${COMMITS} commits and ${PULLS} pull requests of ${names.join(', ')}`;
  if (client === null)
    return { rollouts: [], reach, problems: ['Past rollouts are missing: they need `github-token`.'] };
  const all = await inBatches(sources, (source) => ofRepository(client, source));
  return {
    rollouts: all.flatMap(({ rollouts }) => rollouts),
    reach,
    problems: all.flatMap(({ problems }) => problems),
  };
};
