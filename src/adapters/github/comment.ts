import type { RunOutcome } from '../../base/model/outcome.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import { asArray } from '../../base/util/shape.ts';
import { type Ms, ok, type Result } from '../../base/util/units.ts';
import { type ReportOptions, renderPullRequestComment } from '../../report/comment.ts';
import { escapeCommentMarkerText } from '../../report/escape.ts';
import type { OtherClusterReport } from '../../report/other-cluster.ts';
import type { ReportSubject } from '../../report/subject.ts';
import { createErrorTracker, type GitHubClient, type GitHubProblem } from './client.ts';
import type { RunContext } from './context.ts';
import { getJsonNumber, getJsonString } from './json.ts';
import { createCoalescingWriter } from './latest-only.ts';
import {
  findRunContextForReport,
  formatReportTargetName,
  type ReportTarget,
  resolveReportTarget,
  type UnnamedClusterHooks,
} from './report-target.ts';
import {
  type CommentSignature,
  createCommentSignature,
  findOtherClusterComment,
  formatCommentSignatureLines,
  parseCommentSignature,
  selectCommentToEdit,
} from './signature.ts';

export interface CommentReporterOptions extends UnnamedClusterHooks {
  readonly client: GitHubClient;
  readonly context: RunContext;
  readonly target: ReportTarget;
  /** True if the user set `comment: true`, so that a missing pull request causes a warning. */
  readonly isRequired: boolean;
  readonly showsPodLogs: boolean;
  readonly now: () => Ms;
  readonly warn: (update: string) => void;
}

export interface CommentReporter extends Reporter {
  /** Returns the URL of the comment, or null if none has been written. */
  url(): string | null;
}

interface CommentUpdate {
  readonly target: ReportTarget;
  readonly render: (others: readonly OtherClusterReport[]) => string;
  /** True if the update only reports that another run holds the lock. It must not overwrite that run's comment. */
  readonly mustNotOverwrite: boolean;
  /**
   * True if the release was rejected and changed nothing. If the cluster cannot be identified, a rejection does not add
   * a second pull request comment about the same Deployment.
   */
  readonly isRejection: boolean;
  readonly isFinalUpdate: boolean;
}

/**
 * Keeps one comment for each pull request, Deployment and cluster. The comment is edited as the rollout progresses,
 * because edits send no notifications.
 */
export const createCommentReporter = (options: CommentReporterOptions): CommentReporter => {
  const writers = new Map<string, CommentWriter>();
  let lastWriter: CommentWriter | null = null;
  const getWriter = (context: RunContext, target: ReportTarget): CommentWriter => {
    const key = `${context.pullRequest}/${context.sha}/${buildCommentMarker(target)}`;
    const writer = writers.get(key) ?? createCommentWriter({ ...options, context });
    writers.set(key, writer);
    return writer;
  };
  const updateComment = async (
    subject: ReportSubject,
    extras: Pick<ReportOptions, 'journal' | 'pods'>,
  ): Promise<void> => {
    const place = findRunContextForReport(subject, options.context);
    if (place === null) return;
    const target = resolveReportTarget(subject, options.target);
    lastWriter = getWriter(place, target);
    const { showsPodLogs } = options;
    const [now, cluster] = [options.now(), options.target.cluster ?? null];
    await lastWriter.submit({
      target,
      render: (otherClusters) =>
        renderPullRequestComment(subject, {
          ...extras,
          now,
          showsPodLogs,
          cluster,
          otherClusters,
          actionUrl: options.context.actionFilesUrl,
        }),
      mustNotOverwrite: isLockHeld(subject),
      isRejection: subject.kind === 'rejected',
      isFinalUpdate: subject.kind !== 'running',
    });
  };
  return {
    name: 'comment',
    report: (rollout, journal) => updateComment({ kind: 'running', rollout }, { journal, pods: [] }),
    conclude: (outcome, journal, pods) => updateComment(outcome, { journal, pods }),
    url: () => lastWriter?.url() ?? null,
  };
};

interface CommentWriter {
  readonly submit: (update: CommentUpdate) => Promise<void>;
  readonly url: () => string | null;
}

const createCommentWriter = (options: CommentReporterOptions): CommentWriter => {
  const { client, context, isRequired, warn } = options;
  const errors = createErrorTracker('comment on the pull request', 'pull-requests: write', warn);
  const locateComment = createCommentLocator(options);
  let place: PullRequestRef | null = null;
  let hasNoPullRequest = false;
  let comment: ExistingComment | null = null;
  let lastWrittenText = '';
  const write = async (update: CommentUpdate): Promise<void> => {
    const reportText = update.render([]);
    if (errors.isAccessDenied() || hasNoPullRequest || reportText === lastWrittenText) return;
    const pullRequestResult = place === null ? await findPullRequestToComment(client, context) : ok(place);
    if (!pullRequestResult.ok) return errors.recordProblem(pullRequestResult.problem);
    place = pullRequestResult.value;
    hasNoPullRequest = place === null;
    if (place === null) {
      if (isRequired) errors.warnOnce(NO_PULL_REQUEST_WARNING);
      return;
    }
    const location = await locateComment(place, update, comment);
    if (!location.ok) return errors.recordProblem(location.problem);
    const { existingComment, otherClusterComment, signatureLines, mayWrite } = location.value;
    if (!mayWrite) return;
    const deployment = formatReportTargetName(update.target);
    const otherClusters: readonly OtherClusterReport[] =
      otherClusterComment === null ? [] : [{ kind: 'comment', deployment, url: otherClusterComment.url }];
    const body = [
      buildCommentMarker(update.target),
      ...signatureLines,
      otherClusters.length === 0 ? reportText : update.render(otherClusters),
    ].join('\n');
    const saveResult = await upsertComment(client, place, existingComment, body);
    if (!saveResult.ok) return errors.recordProblem(saveResult.problem);
    comment = saveResult.value;
    lastWrittenText = reportText;
    for (const otherCluster of otherClusters) await options.onOtherCluster(otherCluster);
  };
  return { submit: createCoalescingWriter(write), url: () => comment?.url ?? null };
};

export const NO_PULL_REQUEST_WARNING = '`comment: true` is set, but no pull request contains this commit.';

export const findPullRequestToComment = async (
  client: GitHubClient,
  context: RunContext,
): Promise<Result<PullRequestRef | null, GitHubProblem>> => {
  const pull = await findPullRequestNumber(client, context);
  if (!pull.ok) return pull;
  const { repository } = context;
  if (repository === null || pull.value === null) return ok(null);
  return ok({ owner: repository.owner, repo: repository.name, issue_number: pull.value });
};

/**
 * Builds the hidden marker that identifies a Deployment's comment. `@` separates the cluster name, because neither
 * Kubernetes names nor escaped marker text can contain it.
 */
export const buildCommentMarker = ({ namespace, deployment, cluster }: ReportTarget): string => {
  const name =
    cluster === undefined
      ? ''
      : `@${cluster.replace(/\W/g, (character) => `.${character.charCodeAt(0).toString(16)}.`)}`;
  return `<!-- canary-rollout:${escapeCommentMarkerText(`${namespace ?? ''}/${deployment}`)}${name} -->`;
};

export const isLockHeld = (subject: ReportSubject | RunOutcome): boolean =>
  subject.kind === 'rejected' && subject.reason.code === 'lock-held';

interface CommentLocation {
  /** The comment to edit. Null if a new comment must be created. */
  readonly existingComment: ExistingComment | null;
  /** Another cluster's comment about the same Deployment. Null if none is known. */
  readonly otherClusterComment: ExistingComment | null;
  /**
   * The hidden lines that identify the cluster and the run that wrote the pull request comment. They follow the
   * comment's first line, which identifies the Deployment.
   */
  readonly signatureLines: readonly string[];
  readonly mayWrite: boolean;
}

type LocateComment = (
  place: PullRequestRef,
  update: CommentUpdate,
  lastComment: ExistingComment | null,
) => Promise<Result<CommentLocation, GitHubProblem>>;

/**
 * The number of initial updates for which a run looks up its pull request comment again, as it does for the final
 * update. The lookups detect that two jobs that started together chose the same comment to edit.
 */
const INITIAL_LOOKUP_COUNT = 2;

/**
 * Creates the function that finds which pull request comment to edit. If the cluster has a `cluster-name`, or cannot be
 * identified at all, the comment is looked up only once. Otherwise it is looked up before the first two writes and the
 * last one. A lookup before every write would use up the repository's GitHub rate limit.
 */
const createCommentLocator = ({ client, context, clusterHash }: CommentReporterOptions): LocateComment => {
  const findComments = createCommentFinder(client);
  /**
   * Finds the pull request comments that were written for this cluster before `cluster-name` was set. They are reused,
   * because they would otherwise be mistaken for current reports.
   */
  const findCommentsWithoutClusterName = async (
    place: PullRequestRef,
    target: ReportTarget,
  ): Promise<readonly ExistingComment[]> => {
    const { cluster, ...unnamedTarget } = target;
    const listResult = cluster === undefined ? null : await findComments(place, buildCommentMarker(unnamedTarget));
    if (listResult?.ok !== true || listResult.value.length === 0) return [];
    const ownSignature = await buildCommentSignatureForRun(clusterHash, target, context);
    return listResult.value.filter(({ signature }) => signature === null || signature.cluster === ownSignature.cluster);
  };
  let lookupCount = 0;
  let otherClusterComment: ExistingComment | null = null;
  return async (place, update, lastComment) => {
    const { target, mustNotOverwrite, isRejection, isFinalUpdate } = update;
    const ownSignature =
      target.cluster === undefined ? await buildCommentSignatureForRun(clusterHash, target, context) : null;
    const isClusterIdentified = ownSignature !== null && ownSignature.cluster !== null;
    const signatureLines = ownSignature === null ? [] : formatCommentSignatureLines(ownSignature);
    const reuseComment = (comment: ExistingComment): CommentLocation => ({
      existingComment: comment,
      otherClusterComment,
      signatureLines,
      mayWrite: !mustNotOverwrite,
    });
    if (lastComment !== null && (!isClusterIdentified || (lookupCount >= INITIAL_LOOKUP_COUNT && !isFinalUpdate)))
      return ok(reuseComment(lastComment));
    const listResult = await findComments(place, buildCommentMarker(target));
    if (!listResult.ok) return lastComment === null ? listResult : ok(reuseComment(lastComment));
    lookupCount += 1;
    const comments =
      listResult.value.length > 0 ? listResult.value : await findCommentsWithoutClusterName(place, target);
    // GitHub may not list a comment that was just written, so the response to the last write is the fallback.
    const currentComment =
      lastComment === null ? null : (comments.find(({ id }) => id === lastComment.id) ?? lastComment);
    const existingComment =
      ownSignature === null ? (comments[0] ?? null) : selectCommentToEdit(comments, ownSignature, currentComment);
    const isRedundantRejection = isRejection && !isClusterIdentified && existingComment === null && comments.length > 0;
    const mayWrite = !isRedundantRejection && !(mustNotOverwrite && existingComment !== null);
    otherClusterComment = ownSignature === null ? null : findOtherClusterComment(comments, ownSignature);
    return ok({ existingComment, otherClusterComment, signatureLines, mayWrite });
  };
};

const buildCommentSignatureForRun = async (
  clusterMark: CommentReporterOptions['clusterHash'],
  { namespace }: ReportTarget,
  context: RunContext,
): Promise<CommentSignature> =>
  createCommentSignature(namespace === null ? null : await clusterMark(namespace), context);

/** Edits the existing comment. Creates a new one if there is none, or if it was deleted. */
export const upsertComment = async (
  client: GitHubClient,
  { owner, repo, issue_number }: PullRequestRef,
  existing: ExistingComment | null,
  body: string,
): Promise<Result<ExistingComment | null, GitHubProblem>> => {
  if (existing !== null) {
    const route = 'PATCH /repos/{owner}/{repo}/issues/comments/{comment_id}';
    const editResult = await client.call(route, { owner, repo, comment_id: existing.id, body });
    if (editResult.ok) return ok(parseExistingComment(editResult.value) ?? existing);
    if (editResult.problem.kind !== 'not-found') return editResult;
  }
  const route = 'POST /repos/{owner}/{repo}/issues/{issue_number}/comments';
  const createResult = await client.call(route, { owner, repo, issue_number, body });
  return createResult.ok ? ok(parseExistingComment(createResult.value)) : createResult;
};

/** GitHub returns at most 100 comments on a page. No pull request is expected to exceed `MAX_PAGES` pages. */
const PAGE_SIZE = 100;
const MAX_PAGES = 50;

/** Identifies the pull request to comment on, with the parameter names of the GitHub API. */
export interface PullRequestRef {
  readonly owner: string;
  readonly repo: string;
  readonly issue_number: number;
}

export interface ExistingComment {
  readonly id: number;
  readonly url: string | null;
  readonly signature: CommentSignature | null;
}

type FindComments = (
  place: PullRequestRef,
  marker: string,
) => Promise<Result<readonly ExistingComment[], GitHubProblem>>;

/**
 * Creates the function that finds this action's comments on a pull request, by their hidden marker and their author.
 * The marker alone is not enough, because anyone can paste it into a comment.
 *
 * The author must be the token's user or a bot. Any bot is accepted, because `GITHUB_TOKEN` writes as a bot and cannot
 * query its own login.
 */
export const createCommentFinder = (client: GitHubClient): FindComments => {
  let login: string | null | 'unknown' = 'unknown';
  const isWrittenByAction = async (comment: unknown): Promise<boolean> => {
    if (getJsonString(comment, 'user', 'type') === 'Bot') return true;
    if (login === 'unknown') login = await fetchTokenLogin(client);
    return login !== null && login === getJsonString(comment, 'user', 'login');
  };
  return async (place, marker) => {
    const ownComments: ExistingComment[] = [];
    for (let page = 1; page <= MAX_PAGES; page += 1) {
      const response = await client.call('GET /repos/{owner}/{repo}/issues/{issue_number}/comments', {
        ...place,
        per_page: PAGE_SIZE,
        page,
      });
      if (!response.ok) return response;
      const comments = asArray(response.value);
      for (const candidate of comments.filter(
        (comment) => getJsonString(comment, 'body')?.startsWith(marker) === true,
      )) {
        const ownComment = (await isWrittenByAction(candidate)) ? parseExistingComment(candidate) : null;
        if (ownComment !== null) ownComments.push(ownComment);
      }
      if (comments.length < PAGE_SIZE) break;
    }
    return ok(ownComments);
  };
};

const fetchTokenLogin = async (client: GitHubClient): Promise<string | null> => {
  const response = await client.call('GET /user', {});
  return response.ok ? getJsonString(response.value, 'login') : null;
};

const parseExistingComment = (comment: unknown): ExistingComment | null => {
  const id = getJsonNumber(comment, 'id');
  const signature = parseCommentSignature(getJsonString(comment, 'body') ?? '');
  return id === null ? null : { id, url: getJsonString(comment, 'html_url'), signature };
};

/**
 * Returns the number of the event's pull request, or else of a pull request that contains the commit. The newest open
 * one is preferred, then the most recently merged one. Returns null if there is neither.
 */
const findPullRequestNumber = async (
  client: GitHubClient,
  context: RunContext,
): Promise<Result<number | null, GitHubProblem>> => {
  if (context.pullRequest !== null) return ok(context.pullRequest);
  const { repository, sha } = context;
  if (repository === null || sha === null) return ok(null);
  const response = await client.call('GET /repos/{owner}/{repo}/commits/{commit_sha}/pulls', {
    owner: repository.owner,
    repo: repository.name,
    commit_sha: sha,
    per_page: 100,
  });
  if (!response.ok) return isUnknownCommitError(response.problem) ? ok(null) : response;
  return ok(selectPullRequest(asArray(response.value)));
};

/**
 * Adds the pull request that contains the run's commit to the context. `/canary` comments on that pull request can then
 * control the rollout. If the lookup fails, the pull request stays unknown, and comments cannot control the rollout.
 */
export const fetchPullRequestIntoRunContext = async (
  client: GitHubClient | null,
  context: RunContext,
): Promise<RunContext> => {
  if (client === null || context.pullRequest !== null) return context;
  const pullRequest = await findPullRequestNumber(client, context);
  return pullRequest.ok ? { ...context, pullRequest: pullRequest.value } : context;
};

/** GitHub returns 422 for an unknown commit, or 409 if the repository is empty. */
const isUnknownCommitError = ({ status }: GitHubProblem): boolean => status === 422 || status === 409;

const selectPullRequest = (pulls: readonly unknown[]): number | null => {
  const openPulls = pulls.filter((pull) => getJsonString(pull, 'state') === 'open');
  const mergedPulls = pulls.filter((pull) => getJsonString(pull, 'merged_at') !== null);
  return findNewestPullRequest(openPulls, 'created_at') ?? findNewestPullRequest(mergedPulls, 'merged_at');
};

/** ISO 8601 timestamps sort correctly as strings. */
const findNewestPullRequest = (pulls: readonly unknown[], timeField: string): number | null => {
  const newestFirst = [...pulls].sort((a, b) =>
    (getJsonString(b, timeField) ?? '').localeCompare(getJsonString(a, timeField) ?? ''),
  );
  return getJsonNumber(newestFirst[0], 'number');
};
