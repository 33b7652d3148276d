import type { Reporter } from '../ports/reporter.ts';
import { type Extras, renderComment } from '../report/comment.ts';
import { markerText } from '../report/escape.ts';
import type { OtherCluster } from '../report/other-cluster.ts';
import type { Situation } from '../report/subject.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import { listOf } from '../util/shape.ts';
import { type Ms, ok, type Result } from '../util/units.ts';
import { createTrouble, type GitHubClient, type GitHubProblem } from './client.ts';
import type { RunContext } from './context.ts';
import { numberAt, textAt } from './json.ts';
import { latestOnly } from './latest-only.ts';
import { type ClusterSnapshot, nameOf, placeOf, type ReportTarget, targetOf } from './report-target.ts';
import { othersAmong, ownAmong, type Signature, signatureIn, signatureLines, signatureOf } from './signature.ts';

export interface CommentOptions extends ClusterSnapshot {
  readonly client: GitHubClient;
  readonly context: RunContext;
  readonly target: ReportTarget;
  /** `required`: the user asked for it, so that having no pull request is worth a warning. */
  readonly isRequired: boolean;
  readonly podLines: boolean;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

export interface CommentReporter extends Reporter {
  /** Of the comment that was written; null before, or without one. */
  url(): string | null;
}

interface Text {
  readonly target: ReportTarget;
  readonly render: (others: readonly OtherCluster[]) => string;
  /** Says only that another run is at work: must not replace what that run writes. */
  readonly isOnlyIfNew: boolean;
  /** Nothing was touched: no reason to speak beside a verdict. */
  readonly isRejection: boolean;
  /** Nothing of this run comes after it. */
  readonly isLast: boolean;
}

/** One comment for a pull request, a Deployment and a cluster, edited as the rollout goes on: an edit notifies nobody. */
export const createCommentReporter = (options: CommentOptions): CommentReporter => {
  const writers = new Map<string, Writer>();
  let last: Writer | null = null;
  const writerOn = (context: RunContext, target: ReportTarget): Writer => {
    const key = `${context.pullRequest}/${context.sha}/${markerOf(target)}`;
    const writer = writers.get(key) ?? createWriter({ ...options, context });
    writers.set(key, writer);
    return writer;
  };
  const show = async (situation: Situation, extras: Pick<Extras, 'journal' | 'pods'>): Promise<void> => {
    const place = placeOf(situation, options.context);
    if (place === null) return;
    const target = targetOf(situation, options.target);
    last = writerOn(place, target);
    const { podLines } = options;
    const [now, cluster] = [options.now(), options.target.cluster ?? null];
    await last.submit({
      target,
      render: (others) =>
        renderComment(situation, { ...extras, now, podLines, cluster, others, actionUrl: options.context.actionUrl }),
      isOnlyIfNew: isLockHeld(situation),
      isRejection: situation.kind === 'rejected',
      isLast: situation.kind !== 'running',
    });
  };
  return {
    name: 'comment',
    report: (rollout, journal) => show({ kind: 'running', rollout }, { journal, pods: [] }),
    conclude: (outcome, journal, pods) => show(outcome, { journal, pods }),
    url: () => last?.url() ?? null,
  };
};

interface Writer {
  readonly submit: (text: Text) => Promise<void>;
  readonly url: () => string | null;
}

const createWriter = (options: CommentOptions): Writer => {
  const { client, context, isRequired, warn } = options;
  const trouble = createTrouble('comment on the pull request', 'pull-requests: write', warn);
  const locate = createLocator(options);
  let place: Place | null = null;
  let isElsewhere = false;
  let comment: Found | null = null;
  let written = '';
  const write = async (text: Text): Promise<void> => {
    const alone = text.render([]);
    if (trouble.isHopeless() || isElsewhere || alone === written) return;
    const where = place === null ? await findPlace(client, context) : ok(place);
    if (!where.ok) return trouble.meet(where.problem);
    place = where.value;
    isElsewhere = place === null;
    if (place === null) {
      if (isRequired) trouble.say(NO_PULL_REQUEST);
      return;
    }
    const located = await locate(place, text, comment);
    if (!located.ok) return trouble.meet(located.problem);
    const { existing, other, signature, mayWrite } = located.value;
    if (!mayWrite) return;
    const deployment = nameOf(text.target);
    const others: readonly OtherCluster[] = other === null ? [] : [{ kind: 'comment', deployment, url: other.url }];
    const body = [markerOf(text.target), ...signature, others.length === 0 ? alone : text.render(others)].join('\n');
    const saved = await put(client, place, existing, body);
    if (!saved.ok) return trouble.meet(saved.problem);
    comment = saved.value;
    written = alone;
    for (const one of others) await options.met(one);
  };
  return { submit: latestOnly(write), url: () => comment?.url ?? null };
};

export const NO_PULL_REQUEST = '`comment: true` is set, but no pull request contains this commit.';

export const findPlace = async (
  client: GitHubClient,
  context: RunContext,
): Promise<Result<Place | null, GitHubProblem>> => {
  const pull = await findPullRequest(client, context);
  if (!pull.ok) return pull;
  const { repository } = context;
  if (repository === null || pull.value === null) return ok(null);
  return ok({ owner: repository.owner, repo: repository.name, issue_number: pull.value });
};

/** `@` is in no name of Kubernetes, and `markerText` leaves none: what stands behind it is the cluster's name. */
export const markerOf = ({ namespace, deployment, cluster }: ReportTarget): string => {
  const name =
    cluster === undefined ? '' : `@${cluster.replace(/\W/g, (found) => `.${found.charCodeAt(0).toString(16)}.`)}`;
  return `<!-- canary-rollout:${markerText(`${namespace ?? ''}/${deployment}`)}${name} -->`;
};

export const isLockHeld = (situation: Situation | Outcome): boolean =>
  situation.kind === 'rejected' && situation.reason.code === 'lock-held';

interface Located {
  /** null: a new comment is to be written. */
  readonly existing: Found | null;
  /** With which another cluster reports on the same Deployment; null: none is known of. */
  readonly other: Found | null;
  /** Hidden lines below the marker. */
  readonly signature: readonly string[];
  readonly mayWrite: boolean;
}

type Locate = (place: Place, text: Text, last: Found | null) => Promise<Result<Located, GitHubProblem>>;

/** Of a run before its last word: two jobs that began together may have taken the same comment. */
const LOOKS = 2;

/**
 * Where clusters have names, or cannot be told apart, the comment is looked for once. Else at the first edits and before the
 * last one: not before each, because all releases of a repository share GitHub's limit of requests.
 */
const createLocator = ({ client, context, clusterMark }: CommentOptions): Locate => {
  const find = commentFinder(client);
  /** What this cluster said before it had a name would stay there for ever, and be taken for today's. */
  const unnamed = async (place: Place, target: ReportTarget): Promise<readonly Found[]> => {
    const { cluster, ...before } = target;
    const listed = cluster === undefined ? null : await find(place, markerOf(before));
    if (listed?.ok !== true || listed.value.length === 0) return [];
    const mine = await sign(clusterMark, target, context);
    return listed.value.filter(({ signature }) => signature === null || signature.cluster === mine.cluster);
  };
  let looks = 0;
  let other: Found | null = null;
  return async (place, text, last) => {
    const { target, isOnlyIfNew, isRejection, isLast } = text;
    const mine = target.cluster === undefined ? await sign(clusterMark, target, context) : null;
    const isTold = mine !== null && mine.cluster !== null;
    const signature = mine === null ? [] : signatureLines(mine);
    const again = (comment: Found): Located => ({ existing: comment, other, signature, mayWrite: !isOnlyIfNew });
    if (last !== null && (!isTold || (looks >= LOOKS && !isLast))) return ok(again(last));
    const listed = await find(place, markerOf(target));
    if (!listed.ok) return last === null ? listed : ok(again(last));
    looks += 1;
    const found = listed.value.length > 0 ? listed.value : await unnamed(place, target);
    // GitHub may not list what was written a moment ago.
    const kept = last === null ? null : (found.find(({ id }) => id === last.id) ?? last);
    const existing = mine === null ? (found[0] ?? null) : ownAmong(found, mine, kept);
    const isBeside = isRejection && !isTold && existing === null && found.length > 0;
    const mayWrite = !isBeside && !(isOnlyIfNew && existing !== null);
    other = mine === null ? null : othersAmong(found, mine);
    return ok({ existing, other, signature, mayWrite });
  };
};

const sign = async (
  clusterMark: CommentOptions['clusterMark'],
  { namespace }: ReportTarget,
  context: RunContext,
): Promise<Signature> => signatureOf(namespace === null ? null : await clusterMark(namespace), context);

/** Edits, or writes a new one; also when somebody deleted the one that was there. */
export const put = async (
  client: GitHubClient,
  { owner, repo, issue_number }: Place,
  existing: Found | null,
  body: string,
): Promise<Result<Found | null, GitHubProblem>> => {
  if (existing !== null) {
    const route = 'PATCH /repos/{owner}/{repo}/issues/comments/{comment_id}';
    const edited = await client.call(route, { owner, repo, comment_id: existing.id, body });
    if (edited.ok) return ok(foundOf(edited.value) ?? existing);
    if (edited.problem.kind !== 'not-found') return edited;
  }
  const route = 'POST /repos/{owner}/{repo}/issues/{issue_number}/comments';
  const created = await client.call(route, { owner, repo, issue_number, body });
  return created.ok ? ok(foundOf(created.value)) : created;
};

/** GitHub gives at most 100 in an answer; more pages than this have never been one pull request's. */
const PAGE = 100;
const PAGES = 50;

/** The pull request that is commented on. */
export interface Place {
  readonly owner: string;
  readonly repo: string;
  readonly issue_number: number;
}

export interface Found {
  readonly id: number;
  readonly url: string | null;
  readonly signature: Signature | null;
}

type FindComments = (place: Place, marker: string) => Promise<Result<readonly Found[], GitHubProblem>>;

/**
 * By marker and author: anybody can write the marker, and a token that may write comments may edit everybody's. The
 * workflow's own token cannot ask who it is, and writes as a bot; any other token can.
 */
export const commentFinder = (client: GitHubClient): FindComments => {
  let login: string | null | 'unknown' = 'unknown';
  const isOurs = async (comment: unknown): Promise<boolean> => {
    if (textAt(comment, 'user', 'type') === 'Bot') return true;
    if (login === 'unknown') login = await ownLogin(client);
    return login !== null && login === textAt(comment, 'user', 'login');
  };
  return async (place, marker) => {
    const found: Found[] = [];
    for (let page = 1; page <= PAGES; page += 1) {
      const answer = await client.call('GET /repos/{owner}/{repo}/issues/{issue_number}/comments', {
        ...place,
        per_page: PAGE,
        page,
      });
      if (!answer.ok) return answer;
      const comments = listOf(answer.value);
      for (const candidate of comments.filter((each) => textAt(each, 'body')?.startsWith(marker) === true)) {
        const one = (await isOurs(candidate)) ? foundOf(candidate) : null;
        if (one !== null) found.push(one);
      }
      if (comments.length < PAGE) break;
    }
    return ok(found);
  };
};

const ownLogin = async (client: GitHubClient): Promise<string | null> => {
  const answer = await client.call('GET /user', {});
  return answer.ok ? textAt(answer.value, 'login') : null;
};

const foundOf = (comment: unknown): Found | null => {
  const id = numberAt(comment, 'id');
  const signature = signatureIn(textAt(comment, 'body') ?? '');
  return id === null ? null : { id, url: textAt(comment, 'html_url'), signature };
};

/**
 * The pull request to comment on: the event's, else one that has the commit: open before merged, the newest first. A
 * closed one is nobody's concern any more. null: there is none.
 */
const findPullRequest = async (
  client: GitHubClient,
  context: RunContext,
): Promise<Result<number | null, GitHubProblem>> => {
  if (context.pullRequest !== null) return ok(context.pullRequest);
  const { repository, sha } = context;
  if (repository === null || sha === null) return ok(null);
  const answer = await client.call('GET /repos/{owner}/{repo}/commits/{commit_sha}/pulls', {
    owner: repository.owner,
    repo: repository.name,
    commit_sha: sha,
    per_page: 100,
  });
  if (!answer.ok) return isUnknownCommit(answer.problem) ? ok(null) : answer;
  return ok(best(listOf(answer.value)));
};

/**
 * With the pull request that a run for a commit belongs to: the rollout keeps it, and comments there may steer it. GitHub
 * that does not answer leaves it unknown, and the rollout is steered by jobs alone.
 */
export const withPullRequest = async (client: GitHubClient | null, context: RunContext): Promise<RunContext> => {
  if (client === null || context.pullRequest !== null) return context;
  const found = await findPullRequest(client, context);
  return found.ok ? { ...context, pullRequest: found.value } : context;
};

/** GitHub answers 422 (and 409 in an empty repository) for a commit that it does not have. */
const isUnknownCommit = ({ status }: GitHubProblem): boolean => status === 422 || status === 409;

const best = (pulls: readonly unknown[]): number | null => {
  const open = pulls.filter((pull) => textAt(pull, 'state') === 'open');
  const merged = pulls.filter((pull) => textAt(pull, 'merged_at') !== null);
  return newest(open, 'created_at') ?? newest(merged, 'merged_at');
};

/** ISO times compare as text. */
const newest = (pulls: readonly unknown[], time: string): number | null => {
  const sorted = [...pulls].sort((a, b) => (textAt(b, time) ?? '').localeCompare(textAt(a, time) ?? ''));
  return numberAt(sorted[0], 'number');
};
