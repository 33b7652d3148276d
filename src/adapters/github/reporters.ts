import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { summary } from '@actions/core';
import { isJobCheck } from '../../base/model/checks.ts';
import { findLostAccess } from '../../base/model/lost-access.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { Spec } from '../../base/model/spec.ts';
import { hasStageFlag } from '../../base/model/stages.ts';
import type { Reporter } from '../../base/ports/reporter.ts';
import type { Ms } from '../../base/util/units.ts';
import { type ReportOptions, renderJobSummary } from '../../report/comment.ts';
import { formatOtherClusterWarning, type OtherClusterReport } from '../../report/other-cluster.ts';
import type { ReportSubject } from '../../report/subject.ts';
import type { GitHubClient } from './client.ts';
import { createGroupReporter } from './clusters/reporter.ts';
import { type CommentReporter, createCommentReporter } from './comment.ts';
import type { RunContext } from './context.ts';
import { createCoalescingWriter } from './latest-only.ts';
import type { ReportTarget, UnnamedClusterHooks } from './report-target.ts';
import { createCommitStatusReporter } from './status.ts';

/**
 * Builds a key that changes when an approval is awaited, a user gives a command, or the rollout loses its canary pods
 * or its cluster access, pauses, rolls back or ends. A change of this key is always reported to GitHub, even if little
 * of the rate limit is left.
 */
const buildRolloutMilestoneKey = ({ phase, control, record, analysis }: Rollout): string =>
  JSON.stringify([
    ['preparing', 'progressing', 'promoting', 'passing'].includes(phase) || phase,
    control.commands.length,
    control.paused,
    control.approval,
    analysis.disruptions,
    findLostAccess(record)?.firstAt,
  ]);

/**
 * Builds a key that changes as the rollout progresses, for example to its next step. A change of this key is reported
 * only while enough of the GitHub rate limit is left.
 */
const buildRolloutProgressKey = ({ phase, step, control, checks: { workflows = [] } }: Rollout): string =>
  JSON.stringify([
    phase,
    step,
    control.waits.map(({ kind }) => kind),
    workflows.filter((workflow) => workflow.run !== null || isJobCheck(workflow)).length,
  ]);

/**
 * True if the rollout's state is not worth a GitHub write, because a more informative state follows within seconds.
 * This is the case while a new canary weight is taking effect, and while a workflow check has no run to link to yet.
 */
const isRolloutStateShortLived = ({ phase, stage, checks: { workflows = [] } }: Rollout): boolean =>
  (phase === 'progressing' && !hasStageFlag(stage, 'holdsStep')) ||
  workflows.some((workflow) => workflow.state === 'asked' && workflow.why === null && !isJobCheck(workflow));

/**
 * Limits a reporter to about one GitHub write for each canary weight. All jobs of a repository share 1,000 requests an
 * hour, and every write counts against that limit. Source: github/docs@0414037, rate-limits-for-the-rest-api.md.
 */
const withReportThrottling = (reporter: Reporter, client: Pick<GitHubClient, 'isLow'>): Reporter => {
  const lastReported = new Map<string, { readonly decisions: string; readonly progress: string }>();
  return {
    ...reporter,
    report: async (rollout, journal) => {
      const key = `${rollout.plan.run.id} ${rollout.plan.target.rolloutId}`;
      const [last, decisions, progress] = [
        lastReported.get(key),
        buildRolloutMilestoneKey(rollout),
        buildRolloutProgressKey(rollout),
      ];
      const isNewMilestone = decisions !== last?.decisions;
      if (!isNewMilestone && (progress === last.progress || isRolloutStateShortLived(rollout) || client.isLow()))
        return;
      lastReported.set(key, { decisions, progress });
      await reporter.report(rollout, journal);
    },
  };
};

/**
 * Controls whether the pull request comment or the commit status is written. With `auto`, it is written if there is a
 * token and a pull request or commit to write to. With `true`, a missing pull request also causes a warning.
 */
export type ReportMode = 'auto' | 'true' | 'false';

export interface ReportSettings {
  readonly target: ReportTarget;
  readonly clusters?: RunInfo['clusters'];
  readonly services?: RunInfo['services'];
  readonly commentMode: ReportMode;
  readonly commitStatusMode: ReportMode;
  readonly podLogs: Spec['podLogs'];
  /**
   * True if the run executes a command such as `pause` or `abort` instead of a release. The command's own result must
   * not overwrite the rollout's pull request comment and commit status.
   */
  readonly isControlCommand?: boolean;
}

export interface Reporters {
  readonly all: readonly Reporter[];
  readonly commentUrl: () => string | null;
  readonly reportPath: () => string | null;
}

interface ReporterOptions {
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  readonly settings: ReportSettings;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
  /** Returns the hash that identifies the cluster. If unset, unnamed clusters cannot be distinguished. */
  readonly clusterHash?: UnnamedClusterHooks['clusterHash'];
}

/**
 * Builds the reporters for the job summary, the comment and the commit status. Without a token, the last two are
 * skipped with one warning.
 */
export const buildGitHubReporters = (options: ReporterOptions): Reporters => {
  const { client, context, settings, now, warn, clusterHash = getNullClusterId } = options;
  const otherClusters: OtherClusterReport[] = [];
  const podLogs = resolvePodLogsMode(settings.podLogs, context);
  const showsPodLogs = podLogs !== 'off';
  const summary = createJobSummaryReporter({ ...settings.target, context, showsPodLogs, now, warn, otherClusters });
  const summaryOnly = { all: [summary], commentUrl: () => null, reportPath: summary.path };
  const wantsComment = settings.commentMode !== 'false';
  const wantsStatus = settings.commitStatusMode !== 'false';
  if (!wantsComment && !wantsStatus) return summaryOnly;
  if (client === null || context.repository === null) {
    warn('`github-token` is not set, so the pull request comment and the commit status are skipped.');
    return summaryOnly;
  }
  const commonOptions = {
    client,
    context,
    target: settings.target,
    now,
    warn,
    clusterHash,
    onOtherCluster: createClusterConflictWarner(otherClusters, summary, warn),
  };
  const comment = wantsComment
    ? createCommentReporter({
        ...commonOptions,
        isRequired: settings.commentMode === 'true',
        showsPodLogs: podLogs === 'comment',
      })
    : null;
  const status = wantsStatus ? createCommitStatusReporter(commonOptions) : null;
  const { all, commentUrl } = combineCommentAndStatusReporters({ ...options, client }, comment, status);
  return { all: [summary, ...all], commentUrl, reportPath: summary.path };
};

/**
 * Selects the reporters for the pull request comment and the commit status. A release to several clusters or of several
 * services gets one shared comment and an overall status, unless commit statuses are disabled.
 */
const combineCommentAndStatusReporters = (
  options: ReporterOptions & { readonly client: GitHubClient },
  comment: CommentReporter | null,
  status: Reporter | null,
): Omit<Reporters, 'reportPath'> => {
  const { settings, context } = options;
  const shouldReport = (outcome: RunOutcome): boolean =>
    settings.isControlCommand === true ? outcome.kind === 'finished' : !isRefusedCommentCommand(outcome, context);
  const ownReporters = [comment, status].flatMap((reporter) =>
    reporter === null ? [] : [withReportThrottling(withFinalReportFilter(reporter, shouldReport), options.client)],
  );
  if (status === null) return { all: ownReporters, commentUrl: () => comment?.url() ?? null };
  const combinedReporter = createGroupReporter({ ...options, ...settings, fallbackReporter: comment, shouldReport });
  return {
    all: [...ownReporters.map(combinedReporter.unlessShared), withReportThrottling(combinedReporter, options.client)],
    commentUrl: () => comment?.url() ?? combinedReporter.url(),
  };
};

/** Warns about each other cluster that reports on the same Deployment, once in the log and once in the job summary. */
const createClusterConflictWarner =
  (
    otherClusters: OtherClusterReport[],
    summary: SummaryReporter,
    warn: (text: string) => void,
  ): UnnamedClusterHooks['onOtherCluster'] =>
  async (other) => {
    if (otherClusters.some(({ kind, deployment }) => kind === other.kind && deployment === other.deployment)) return;
    otherClusters.push(other);
    warn(formatOtherClusterWarning(other));
    await summary.rewrite();
  };

const getNullClusterId = (): Promise<null> => Promise.resolve(null);

const withFinalReportFilter = (reporter: Reporter, isNews: (outcome: RunOutcome) => boolean): Reporter => ({
  name: reporter.name,
  report: reporter.report,
  conclude: async (outcome, journal, pods) => {
    if (isNews(outcome)) await reporter.conclude(outcome, journal, pods);
  },
});

/** A refused `/canary` comment must not cause the action to update its report on the pull request or the commit. */
const isRefusedCommentCommand = (outcome: RunOutcome, { comment }: RunContext): boolean =>
  comment !== null &&
  outcome.kind === 'rejected' &&
  (outcome.reason.code === 'command-refused' || outcome.reason.code === 'untrusted-event');

/**
 * Pod logs may contain user secrets. With `pod-logs: auto`, they are shown only if the repository is known to be
 * private.
 */
export const resolvePodLogsMode = (podLogs: Spec['podLogs'], context: RunContext): 'summary' | 'comment' | 'off' => {
  if (podLogs !== 'auto') return podLogs;
  return context.isPrivate === true ? 'summary' : 'off';
};

interface SummaryOptions {
  readonly context: RunContext;
  readonly showsPodLogs: boolean;
  /** The cluster's name in reports. Unset if the cluster has no name. */
  readonly cluster?: string;
  /** The other clusters that have been found to report on the same Deployment. */
  readonly otherClusters?: readonly OtherClusterReport[];
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

interface SummaryReporter extends Reporter {
  /** Returns the path of the report file, or null if it has not been written yet. */
  path(): string | null;
  /** Writes the last summary again, including any other clusters found since then. */
  rewrite(): Promise<void>;
}

interface SummaryFile extends Pick<SummaryReporter, 'path'> {
  write(text: string): Promise<void>;
}

/** Writes the report to the step's job summary, replacing its contents, and to a file that later steps can use. */
export const createJobSummaryWriter = ({ context, warn }: Pick<SummaryOptions, 'context' | 'warn'>): SummaryFile => {
  let path: string | null = null;
  let hasWarned = false;
  // `summary` from @actions/core is a singleton that caches its buffer and its file path, so each job summary writer
  // gets its own copy.
  const jobSummary = Object.create(summary) as typeof summary;
  const write = async (text: string): Promise<void> => {
    try {
      if (context.summaryPath !== null) await jobSummary.emptyBuffer().addRaw(text).write({ overwrite: true });
      // Each report gets its own folder, because two steps of a job may run in parallel.
      path ??= join(await mkdtemp(join(context.tempFolder ?? tmpdir(), 'canary-rollout-')), 'report.md');
      await writeFile(path, text);
    } catch (error) {
      if (!hasWarned)
        warn(`Could not write the job summary: ${error instanceof Error ? error.message : 'unknown error'}`);
      hasWarned = true;
    }
  };
  return { write, path: () => path };
};

export const createJobSummaryReporter = (options: SummaryOptions): SummaryReporter => {
  const { write, path } = createJobSummaryWriter(options);
  const submit = createCoalescingWriter(write);
  const { showsPodLogs, cluster = null, otherClusters = [] } = options;
  let rewrite = (): Promise<void> => Promise.resolve();
  const updateSummary = (subject: ReportSubject, extras: Pick<ReportOptions, 'journal' | 'pods'>): Promise<void> => {
    const now = options.now();
    rewrite = () =>
      submit(
        renderJobSummary(subject, {
          ...extras,
          now,
          showsPodLogs,
          cluster,
          otherClusters,
          actionUrl: options.context.actionFilesUrl,
        }),
      );
    return rewrite();
  };
  return {
    name: 'summary',
    report: (rollout, journal) => updateSummary({ kind: 'running', rollout }, { journal, pods: [] }),
    conclude: (outcome, journal, pods) => updateSummary(outcome, { journal, pods }),
    path,
    rewrite: () => rewrite(),
  };
};
