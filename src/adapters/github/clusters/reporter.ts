import type { RunOutcome } from '../../../base/model/outcome.ts';
import type { Reporter } from '../../../base/ports/reporter.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import {
  type ClusterReleaseStatus,
  findWorstReleaseStatus,
  getClusterReleaseStatus,
  RELEASE_STATUS_DISPLAY,
  toReportSubject,
} from '../../../report/clusters.ts';
import { withDocsLinks } from '../../../report/docs-links.ts';
import { formatCommitStatusDescription } from '../../../report/headline.ts';
import { findReportedRollout, type ReportSubject } from '../../../report/subject.ts';
import { createErrorTracker, type GitHubClient, type GitHubProblem } from '../client.ts';
import {
  createCommentFinder,
  type ExistingComment,
  findPullRequestToComment,
  isLockHeld,
  NO_PULL_REQUEST_WARNING,
  type PullRequestRef,
  upsertComment,
} from '../comment.ts';
import { type RunContext, resolvePullRequestHead } from '../context.ts';
import { createCoalescingWriter } from '../latest-only.ts';
import { findRunContextForReport, type ReportTarget, resolveReportTarget } from '../report-target.ts';
import {
  appendReleaseStatusToRunUrl,
  buildCommitStatusName,
  type CommitRef,
  type CommitStatus,
  fetchCommitStatuses,
  parseCommitStatus,
} from '../status.ts';
import { toDescription, withoutDeploymentPrefix } from '../status-text.ts';
import {
  type CombinedReport,
  createReleaseGroup,
  findLatestCommitStatus,
  type ReleaseGroup,
  type ReleaseGroupLists,
} from './groups.ts';

interface ThrottledWriter<Value> {
  /** Writes the value immediately, and discards any pending value. */
  writeNow(value: Value): void;
  /** Writes the value after the throttling delay, unless a newer value has replaced it by then. */
  writeSoon(value: Value): void;
  /** Resolves when no write is in progress. */
  waitUntilIdle(): Promise<void>;
}

const createThrottledWriter = <Value>(write: (value: Value) => Promise<void>, pauseMs: Ms): ThrottledWriter<Value> => {
  const submit = createCoalescingWriter(write);
  let currentWrite = Promise.resolve();
  let pendingWrite: { value: Value; readonly timer: NodeJS.Timeout } | null = null;
  const writeNow = (value: Value): void => {
    clearTimeout(pendingWrite?.timer);
    pendingWrite = null;
    currentWrite = submit(value);
    // Nothing awaits this write until `waitUntilIdle` is called. The empty handler prevents an unhandled rejection in
    // the meantime, which would end the process.
    currentWrite.catch(() => undefined);
  };
  return {
    writeNow,
    writeSoon: (value) => {
      pendingWrite ??= {
        value,
        timer: setTimeout(() => pendingWrite !== null && writeNow(pendingWrite.value), pauseMs).unref(),
      };
      pendingWrite.value = value;
    },
    waitUntilIdle: () => currentWrite,
  };
};

export interface CombinedReporterOptions extends Omit<WriterOptions, 'onCommented'>, ReleaseGroupLists {
  readonly context: RunContext;
  readonly target: ReportTarget;
  /** The reporter for this cluster's own comment, which is the fallback if the shared report cannot be written. */
  readonly fallbackReporter: Reporter | null;
  readonly shouldReport: (outcome: RunOutcome) => boolean;
  readonly now: () => Ms;
}

export interface CombinedReporter extends Reporter {
  url(): string | null;
  /**
   * Wraps a reporter so that it skips the releases that appear in the pull request comment shared by several clusters
   * or services.
   */
  unlessShared(reporter: Reporter): Reporter;
}

interface GroupMembership {
  readonly group: ReleaseGroup;
  readonly cluster: string;
  /** The name of this release's own commit status. */
  readonly statusContext: string;
  readonly releaseStatus: ClusterReleaseStatus;
}

/**
 * Finds the group of clusters or services with which a release shares a pull request comment, or returns null. The
 * `clusters` and `services` lists come from the saved rollout, or from this run's inputs if there is no rollout.
 */
const findMembership = (subject: ReportSubject, options: CombinedReporterOptions): GroupMembership | null => {
  const { namespace, deployment, cluster } = resolveReportTarget(subject, options.target);
  if (namespace === null || deployment === '' || cluster === undefined) return null;
  const member = { namespace, deployment, cluster };
  const group = createReleaseGroup(member, findReportedRollout(subject)?.plan.run ?? options);
  const releaseStatus = group === null ? null : getClusterReleaseStatus(subject);
  return group === null || releaseStatus === null
    ? null
    : { group, cluster, statusContext: buildCommitStatusName(member), releaseStatus };
};

/**
 * Each job updates the shared pull request comment at this interval, multiplied by the number of parallel jobs. An
 * update costs four GitHub API requests, and a repository's workflows share 1,000 an hour. Any number of jobs together
 * therefore use at most about half of that limit.
 */
const UPDATE_INTERVAL_PER_JOB_MS: Ms = 30_000;

interface RowWriter {
  readonly writer: ThrottledWriter<RowUpdate>;
  readonly releaseStatus: ClusterReleaseStatus;
}

/**
 * Creates the reporter for this cluster's or service's row in the shared comment. It also sets the combined commit
 * status, which shows the worst row.
 */
export const createGroupReporter = (options: CombinedReporterOptions): CombinedReporter => {
  const rows = new Map<string, RowWriter>();
  let url: string | null = null;
  const onCommentWritten = (commentUrl: string | null): void => {
    url = commentUrl;
  };
  const updateRow = (subject: ReportSubject, writeOwnComment: RowUpdate['writeOwnComment']): void => {
    const [membership, place] = [findMembership(subject, options), findRunContextForReport(subject, options.context)];
    if (membership === null || place === null) return;
    const { group, cluster, statusContext, releaseStatus } = membership;
    const key = JSON.stringify([place.sha, group.statusContext, statusContext]);
    const previousRow = rows.get(key);
    const turns =
      previousRow?.writer ??
      createThrottledWriter(
        createSharedCommentRowWriter({ ...options, onCommented: onCommentWritten }, place, group),
        UPDATE_INTERVAL_PER_JOB_MS * group.parallelJobs,
      );
    rows.set(key, { writer: turns, releaseStatus });
    const line = formatCommitStatusDescription(subject, options.now(), cluster);
    const mustNotOverwrite = isLockHeld(subject);
    const statusUpdate = { statusContext, releaseStatus, line, runUrl: place.runUrl, mustNotOverwrite };
    const isFinalUpdate = subject.kind !== 'running';
    turns[isFinalUpdate || releaseStatus !== previousRow?.releaseStatus ? 'writeNow' : 'writeSoon']({
      statusUpdate,
      isFinalUpdate,
      writeOwnComment,
    });
  };
  return {
    name: 'report of all clusters',
    report: async (rollout, journal) =>
      updateRow(toReportSubject(rollout), async () => options.fallbackReporter?.report(rollout, journal)),
    conclude: async (outcome, ...rest) => {
      if (options.shouldReport(outcome))
        updateRow(outcome, async () => options.fallbackReporter?.conclude(outcome, ...rest));
      // Waits until this run has written all of its rows in the shared comment. A run also writes rows for other
      // rollouts that it ended with `sweep` or superseded.
      await Promise.all([...rows.values()].map(({ writer }) => writer.waitUntilIdle()));
    },
    url: () => url,
    unlessShared: (reporter) =>
      withoutReleaseGroupReports((subject) => findMembership(subject, options) !== null, reporter),
  };
};

const withoutReleaseGroupReports = (isShared: (subject: ReportSubject) => boolean, reporter: Reporter): Reporter => ({
  ...reporter,
  report: async (rollout, journal) =>
    isShared(toReportSubject(rollout)) ? undefined : reporter.report(rollout, journal),
  conclude: async (outcome, ...rest) => (isShared(outcome) ? undefined : reporter.conclude(outcome, ...rest)),
});

type CommentWriteResult = Promise<Result<ExistingComment | null, GitHubProblem>>;

/** Writes the shared comment. `isLast` is true for this run's final write. */
type WriteSharedComment = (text: string, isLast: boolean) => CommentWriteResult;

/**
 * Writes one comment that many jobs share. Jobs that start together may each create a comment, so each lists the
 * comments afterwards and keeps only the oldest. GitHub may not list a new comment immediately, so each job checks
 * again before its final write.
 */
const createSharedCommentWriter = (client: GitHubClient, place: PullRequestRef, marker: string): WriteSharedComment => {
  const findComments = createCommentFinder(client);
  const { owner, repo } = place;
  let comment: ExistingComment | null = null;
  const keepOldestComment = async (): CommentWriteResult => {
    const comments = await findComments(place, marker);
    if (!comments.ok) return comment === null ? comments : ok(comment);
    const [first = comment, ...duplicates] = comments.value.toSorted((a, b) => a.id - b.id);
    for (const { id } of duplicates)
      await client.call('DELETE /repos/{owner}/{repo}/issues/comments/{comment_id}', { owner, repo, comment_id: id });
    return ok(first);
  };
  return async (text, isLast) => {
    const body = `${marker}\n${text}`;
    const existingComment = comment === null || isLast ? await keepOldestComment() : ok(comment);
    if (!existingComment.ok) return existingComment;
    const writeResult = await upsertComment(client, place, existingComment.value, body);
    if (!writeResult.ok) return writeResult;
    comment = writeResult.value;
    if (comment?.id === existingComment.value?.id) return writeResult;
    const oldestComment = await keepOldestComment();
    if (!oldestComment.ok || oldestComment.value?.id === comment?.id) return writeResult;
    comment = oldestComment.value;
    return upsertComment(client, place, comment, body);
  };
};

interface WriterOptions {
  readonly client: GitHubClient;
  readonly commentMode: 'auto' | 'true' | 'false';
  readonly warn: (text: string) => void;
  readonly onCommented: (url: string | null) => void;
}

interface RowUpdate {
  readonly statusUpdate: StatusUpdate;
  /** True if the rollout has ended, or this workflow run no longer controls it. */
  readonly isFinalUpdate: boolean;
  /**
   * Writes a separate pull request comment for this cluster, so that the outcome is still reported if its row in the
   * shared comment cannot be written.
   */
  readonly writeOwnComment: () => Promise<void>;
}

type WriteGroupComment = (context: RunContext, text: string, isLast: boolean) => Promise<void>;

const createGroupCommentWriter = (
  { client, commentMode, warn, onCommented }: WriterOptions,
  group: ReleaseGroup,
): WriteGroupComment => {
  const errors = createErrorTracker('comment on the pull request', 'pull-requests: write', warn);
  let write: WriteSharedComment | null = null;
  let isCommentSkipped = commentMode === 'false';
  return async (context, text, isLast) => {
    if (isCommentSkipped || errors.isAccessDenied()) return;
    if (write === null) {
      const place = await findPullRequestToComment(client, context);
      if (!place.ok) return errors.recordProblem(place.problem);
      isCommentSkipped = place.value === null;
      if (place.value === null) return commentMode === 'true' ? errors.warnOnce(NO_PULL_REQUEST_WARNING) : undefined;
      write = createSharedCommentWriter(client, place.value, group.buildMarker(context.sha ?? ''));
    }
    const writeResult = await write(text, isLast);
    return writeResult.ok ? onCommented(writeResult.value?.url ?? null) : errors.recordProblem(writeResult.problem);
  };
};

const STALE_REPORT_WARNING =
  'The combined report may be out of date, because other jobs kept updating while this job wrote it. The commit status of each job is current.';

/**
 * Creates the function that updates one cluster's or service's commit status, and its row in the shared pull request
 * comment.
 */
const createSharedCommentRowWriter = (
  options: WriterOptions,
  place: RunContext,
  group: ReleaseGroup,
): ((update: RowUpdate) => Promise<void>) => {
  const { client, warn } = options;
  const errors = createErrorTracker(`update the report of all ${group.kind}`, 'statuses: write', warn);
  const write = createGroupCommentWriter(options, group);
  let context = place;
  let lastWrittenLine = '';
  return async ({ statusUpdate, isFinalUpdate, writeOwnComment }) => {
    if (errors.isAccessDenied()) return writeOwnComment();
    if (statusUpdate.line === lastWrittenLine) return;
    context = await resolvePullRequestHead(client, context);
    const { repository, sha } = context;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const comment: GroupReportTarget['writeComment'] = (text) =>
      write(context, withDocsLinks(text, context.actionFilesUrl), isFinalUpdate);
    const publishResult = await publishGroupReport({ client, commit, group, writeComment: comment }, statusUpdate);
    lastWrittenLine = publishResult.ok && publishResult.value ? statusUpdate.line : '';
    if (publishResult.ok)
      return isFinalUpdate && !publishResult.value ? errors.warnOnce(STALE_REPORT_WARNING) : undefined;
    errors.recordProblem(publishResult.problem);
    if (isFinalUpdate || errors.isAccessDenied()) await writeOwnComment();
  };
};

/** A commit status to post, either for one cluster or service or for the whole group. */
interface StatusUpdate {
  readonly statusContext: string;
  readonly releaseStatus: ClusterReleaseStatus;
  readonly line: string;
  readonly runUrl: string | null;
  /** True if the status only reports that another run holds the lock. It must not overwrite that run's status. */
  readonly mustNotOverwrite?: boolean;
}

interface GroupReportTarget {
  readonly client: GitHubClient;
  readonly commit: CommitRef;
  readonly group: ReleaseGroup;
  /** Writes the shared comment. It handles its own errors, because the commit statuses do not depend on the comment. */
  readonly writeComment: (text: string) => Promise<void>;
}

type GitHubResult<Value> = Promise<Result<Value, GitHubProblem>>;

const postCommitStatus = async (
  { client, commit }: GroupReportTarget,
  statusUpdate: StatusUpdate,
): GitHubResult<CommitStatus> => {
  const response = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
    ...commit,
    context: statusUpdate.statusContext,
    state: RELEASE_STATUS_DISPLAY[statusUpdate.releaseStatus].state,
    description: toDescription(statusUpdate.line),
    ...(statusUpdate.runUrl === null
      ? {}
      : { target_url: appendReleaseStatusToRunUrl(statusUpdate.runUrl, statusUpdate.releaseStatus) }),
  });
  return response.ok ? ok(parseCommitStatus(response.value)) : response;
};

/**
 * Builds the commit status that summarises all clusters or services. It has the state of the worst release among them,
 * and links to that release's workflow run.
 */
const buildOverallCommitStatus = (
  { statusContext }: ReleaseGroup,
  { rows, line }: CombinedReport,
  runUrl: string | null,
): StatusUpdate => {
  const releaseStatus = findWorstReleaseStatus(rows);
  return {
    statusContext,
    releaseStatus,
    line,
    runUrl: rows.find((row) => row.releaseStatus === releaseStatus)?.runUrl ?? runUrl,
  };
};

const isCommitStatusUpToDate = (status: CommitStatus | undefined, { releaseStatus, line }: StatusUpdate): boolean =>
  status?.releaseStatus === releaseStatus && status.text === withoutDeploymentPrefix(line);

/**
 * The maximum number of times that a job renders the shared pull request comment for one update. It only renders again
 * if another job changed its commit status in the meantime.
 */
const MAX_RENDER_ROUNDS = 10;

/**
 * Publishes this job's row in the pull request comment that several clusters or services share. Returns false if other
 * jobs kept changing their rows.
 *
 * GitHub has no conditional write for comments, so concurrent jobs could overwrite each other's rows. Each job
 * therefore stores its row in its own commit status, and renders the comment from all statuses. It then reads the
 * statuses again and repeats if they changed, so the last writer shows the newest rows.
 */
const publishGroupReport = async (target: GroupReportTarget, statusUpdate: StatusUpdate): GitHubResult<boolean> => {
  const { client, commit, group } = target;
  if (statusUpdate.mustNotOverwrite === true) {
    const existingStatuses = await fetchCommitStatuses(client, commit, 'latest');
    if (!existingStatuses.ok) return existingStatuses;
    if (findLatestCommitStatus(existingStatuses.value, statusUpdate.statusContext) !== undefined) return ok(true);
  }
  const ownStatus = await postCommitStatus(target, statusUpdate);
  if (!ownStatus.ok) return ownStatus;
  // GitHub may not return a status that was just written, so this job's own statuses are added to each read.
  const writtenStatuses = [ownStatus.value];
  let lastRenderedText = '';
  for (let round = 0; round < MAX_RENDER_ROUNDS; round += 1) {
    const fetchedStatuses = await fetchCommitStatuses(client, commit, 'latest');
    if (!fetchedStatuses.ok) return fetchedStatuses;
    const statuses = [...writtenStatuses, ...fetchedStatuses.value];
    const report = group.render(commit.sha, statuses);
    const text = report.commentBody;
    if (text === lastRenderedText) return ok(true);
    const combinedStatus = buildOverallCommitStatus(group, report, statusUpdate.runUrl);
    const hasStatusChanged = !isCommitStatusUpToDate(
      findLatestCommitStatus(statuses, group.statusContext),
      combinedStatus,
    );
    const [postResult] = await Promise.all([
      hasStatusChanged ? postCommitStatus(target, combinedStatus) : null,
      target.writeComment(text),
    ]);
    if (postResult?.ok === false) return postResult;
    if (postResult !== null) writtenStatuses.push(postResult.value);
    lastRenderedText = text;
  }
  return ok(false);
};
