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

type State = 'pending' | 'success' | 'failure' | 'error';

interface Statement {
  readonly place: RunContext;
  readonly target: ReportTarget;
  readonly status: { readonly state: State; readonly description: string };
  /** Nothing of this run comes after it. */
  readonly isLast: boolean;
}

/** The first line of the report as a commit status on the commit that people look at. */
export const createStatusReporter = (options: StatusOptions): Reporter => {
  const { client, warn } = options;
  const trouble = createTrouble('set the commit status', 'statuses: write', warn);
  const claim = createClaims(options);
  let resolved: RunContext | null = null;
  let written = '';
  const write = async ({ place, target, status, isLast }: Statement): Promise<void> => {
    const key = JSON.stringify([place.sha, contextOf(target), status]);
    if (trouble.isHopeless() || key === written) return;
    if (place === options.context) resolved ??= await resolveContext(client, place);
    const { repository, sha, runUrl } = (place === options.context ? resolved : null) ?? place;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const { context, mark, taken } = await claim(commit, target, isLast);
    const answer = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
      ...commit,
      ...status,
      context,
      ...(runUrl === null ? {} : { target_url: withMark(runUrl, mark) }),
    });
    if (!answer.ok) return trouble.meet(answer.problem);
    written = key;
    if (taken !== null) await options.met({ kind: 'status', deployment: nameOf(target), taken, own: context });
  };
  const submitOn = perPlace(write);
  const show = async (situation: Situation): Promise<void> => {
    const state = stateOf(situation);
    const place = placeOf(situation, options.context);
    if (state === null || place === null) return;
    const target = targetOf(situation, options.target);
    const description = statusText(statusDescription(situation, options.now(), options.target.cluster));
    const isLast = situation.kind !== 'running';
    await submitOn(`${place.sha} ${contextOf(target)}`)({ place, target, status: { state, description }, isLast });
  };
  return {
    name: 'commit status',
    // A rollout that a sweep or another release ends is reported by this alone: the run concludes something else.
    report: (rollout) => show(situationOf(rollout)),
    conclude: (outcome) => show(outcome),
  };
};

type Submit = (statement: Statement) => Promise<void>;

/** Of each place the last word counts: a rollout that replaces another must not swallow its end. */
const perPlace = (write: Submit): ((where: string) => Submit) => {
  const submits = new Map<string, Submit>();
  return (where) => {
    const submit = submits.get(where) ?? latestOnly(write);
    submits.set(where, submit);
    return submit;
  };
};

/**
 * null: no statement about the commit. A plan releases nothing, and a run that found the lock held would overwrite what
 * the run that holds it says.
 */
const stateOf = (situation: Situation): State | null => {
  if (situation.kind === 'running') return 'pending';
  if (situation.kind === 'rejected' && situation.reason.code === 'lock-held') return null;
  switch (statusOf(situation)) {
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

/** A commit status, read back. Whoever may write to the repository may have written it. */
export interface CommitStatusRead {
  /** Rises with each that is written. */
  readonly id: number;
  readonly context: string;
  readonly standing: ControllerStatus;
  readonly text: string;
  readonly runUrl: string | null;
  /** ISO 8601. */
  readonly at: string | null;
}

/** Four states tell too little, and a status has no other place: what is behind `#` changes nothing of where the link leads. */
export const withStatus = (runUrl: string, standing: ControllerStatus): string => `${runUrl}#${standing}`;

/** Of a status that does not name it. */
const standingBy = (state: string | null, text: string): ControllerStatus => {
  if (state === 'success') return 'done';
  if (state === 'error') return 'halted';
  return state === 'failure' ? failureIn(text) : 'running';
};

export const statusSeen = (status: unknown): CommitStatusRead => {
  const [runUrl = null, word] = textAt(status, 'target_url')?.split('#') ?? [];
  const state = textAt(status, 'state');
  const text = withoutSubject(textAt(status, 'description') ?? '');
  return {
    id: numberAt(status, 'id') ?? 0,
    context: textAt(status, 'context') ?? '',
    standing: WORST_FIRST.find((one) => one === word && STANDINGS[one].state === state) ?? standingBy(state, text),
    text,
    runUrl,
    at: textAt(status, 'created_at'),
  };
};

const PAGE = 100;
const PAGES = 30;

// @octokit/openapi 23.0.2: repos/get-combined-status-for-ref, repos/list-commit-statuses-for-ref
const ROUTES = {
  latest: 'GET /repos/{owner}/{repo}/commits/{ref}/status',
  all: 'GET /repos/{owner}/{repo}/commits/{ref}/statuses',
} as const;

/** The `latest` of each name, or `all` that were ever written, the newest first. */
export const readStatuses = async (
  client: GitHubClient,
  { owner, repo, sha }: Commit,
  which: keyof typeof ROUTES,
): Promise<Result<readonly CommitStatusRead[], GitHubProblem>> => {
  const found: CommitStatusRead[] = [];
  for (let page = 1; page <= PAGES; page += 1) {
    const answer = await client.call(ROUTES[which], { owner, repo, ref: sha, per_page: PAGE, page });
    if (!answer.ok) return answer;
    const statuses = listOf(which === 'all' ? answer.value : field(answer.value, 'statuses'));
    found.push(...statuses.map(statusSeen));
    if (statuses.length < PAGE) break;
  }
  return ok(found);
};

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
const withMark = (runUrl: string, mark: string | null): string =>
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
const createClaims = (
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
