import { plain } from '../report/escape.ts';
import { listOf } from '../util/shape.ts';
import type { GitHubClient } from './client.ts';
import { field, textAt } from './json.ts';
import type { ClusterSnapshot, ReportTarget } from './report-target.ts';

/** GitHub refuses a `context` of more than 255 characters. */
const LONGEST = 200;

/** No name of Kubernetes has a bracket: what stands in them is the cluster, as GitHub writes the jobs of a matrix. */
const inBrackets = (target: ReportTarget, cluster: string | null): string => {
  const name = ['canary-rollout', target.namespace, target.deployment].filter((part) => part !== null).join('/');
  const end = cluster === null ? '' : ` (${plain(cluster, 80)})`;
  return `${plain(name, LONGEST - end.length)}${end}`;
};

/** The name of the commit status. */
export const contextOf = (target: ReportTarget): string => inBrackets(target, target.cluster ?? null);

/** What the name of a status is about; null: it is none of ours, or names no namespace. */
export const targetIn = (context: string): ReportTarget | null => {
  const [, namespace, deployment, cluster] =
    /^canary-rollout\/([a-z0-9-]+)\/([a-z0-9][a-z0-9.…-]*)(?: \((.+)\))?$/.exec(context) ?? [];
  if (namespace === undefined || deployment === undefined) return null;
  return { namespace, deployment, ...(cluster === undefined ? {} : { cluster }) };
};

/** A status has no other place for it: the part behind `#` changes nothing of where the link leads. */
export const withMark = (runUrl: string, mark: string | null): string =>
  mark === null ? runUrl : `${runUrl}#cluster-${mark}`;

interface Claimed {
  readonly context: string;
  /** To be put on the status; null: the cluster has a name, or cannot be told from others. */
  readonly mark: string | null;
  /** The name that it would have, if another cluster did not have it; null: it has that one. */
  readonly taken: string | null;
}

export interface Commit {
  readonly owner: string;
  readonly repo: string;
  readonly sha: string;
}

/** Of a run before its last word: two jobs that began together may have taken the same name. */
const LOOKS = 2;

/**
 * Without names, the same Deployment in two clusters would have one status on a commit, and the last word would cover the
 * other. Whoever finds the status marked by another cluster takes one of its own, and keeps it. `isLast`: nothing of this run
 * comes after it. Not looked for each time, because all releases of a repository share GitHub's limit of requests.
 */
export const createClaims = (
  options: Pick<ClusterSnapshot, 'clusterMark'> & { readonly client: GitHubClient },
): ((commit: Commit, target: ReportTarget, isLast: boolean) => Promise<Claimed>) => {
  const known = new Map<string, { readonly claimed: Claimed; readonly looks: number }>();
  return async (commit, target, isLast) => {
    const context = contextOf(target);
    const key = `${commit.sha} ${context}`;
    const { claimed, looks } = known.get(key) ?? { claimed: null, looks: 0 };
    if (claimed !== null && (claimed.taken !== null || (looks >= LOOKS && !isLast))) return claimed;
    const isNamed = target.cluster !== undefined || target.namespace === null;
    const mark = isNamed ? null : await options.clusterMark(target.namespace);
    if (mark === null) return { context, mark, taken: null };
    const isTaken = await isOfOther(options.client, commit, context, mark);
    const found = isTaken
      ? { context: inBrackets(target, `cluster ${mark}`), mark, taken: context }
      : { context, mark, taken: null };
    known.set(key, { claimed: found, looks: looks + 1 });
    return found;
  };
};

/**
 * Reading needs no more than `statuses: write`; what cannot be read is written as if nobody else were there.
 * https://docs.github.com/en/rest/commits/statuses#get-the-combined-status-for-a-specific-reference
 */
const isOfOther = async (
  client: GitHubClient,
  { owner, repo, sha }: Commit,
  context: string,
  mark: string,
): Promise<boolean> => {
  // The latest status of each name.
  const route = 'GET /repos/{owner}/{repo}/commits/{ref}/status';
  const answer = await client.call(route, { owner, repo, ref: sha, per_page: 100 });
  const statuses = answer.ok ? listOf(field(answer.value, 'statuses')) : [];
  const latest = statuses.find((status) => textAt(status, 'context') === context);
  const other = /#cluster-([0-9a-f]{10})$/.exec(textAt(latest, 'target_url') ?? '')?.[1];
  return other !== undefined && other !== mark;
};
