import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { summary } from '@actions/core';
import type { Reporter } from '../ports/reporter.ts';
import { type Extras, renderSummary } from '../report/comment.ts';
import { type OtherCluster, otherClusterWarning } from '../report/other-cluster.ts';
import type { Situation } from '../report/subject.ts';
import { isJob } from '../rollout/model/checks.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import type { GitHubClient } from './client.ts';
import { createClustersReporter } from './clusters/reporter.ts';
import { type CommentReporter, createCommentReporter } from './comment.ts';
import type { RunContext } from './context.ts';
import { latestOnly } from './latest-only.ts';
import type { ClusterSnapshot, ReportTarget } from './report-target.ts';
import { createStatusReporter } from './status.ts';

/** A person is waited for or has acted, or the rollout has turned back or ended. Always reported. */
const decisionsOf = ({ phase, asked, paused, approval }: Rollout): string =>
  JSON.stringify([['preparing', 'progressing', 'promoting'].includes(phase) || phase, asked.length, paused, approval]);

/** Reported while the rate limit has room. */
const progressOf = ({ phase, step, waits, workflows = [] }: Rollout): string =>
  JSON.stringify([
    phase,
    step,
    waits.map(({ kind }) => kind),
    workflows.filter((one) => one.run !== null || isJob(one)).length,
  ]);

/** The next snapshot is seconds away and says more: the new weight is in force, or the check has a run to link to. */
const isTransitional = ({ phase, stage, workflows = [] }: Rollout): boolean =>
  (phase === 'progressing' && stage.name !== 'bake') ||
  workflows.some((one) => one.state === 'asked' && one.why === null && !isJob(one));

/**
 * Limits a reporter to about one write for each weight. All jobs of a repository share 1,000 requests an hour, and
 * writes are never free: github/docs@0414037, rate-limits-for-the-rest-api.md.
 */
const throttled = (reporter: Reporter, client: Pick<GitHubClient, 'isLow'>): Reporter => {
  const reported = new Map<string, { readonly decisions: string; readonly progress: string }>();
  return {
    ...reporter,
    report: async (rollout, journal) => {
      const key = `${rollout.plan.run.id} ${rollout.plan.target.rolloutId}`;
      const [last, decisions, progress] = [reported.get(key), decisionsOf(rollout), progressOf(rollout)];
      const isDue = decisions !== last?.decisions;
      if (!isDue && (progress === last.progress || isTransitional(rollout) || client.isLow())) return;
      reported.set(key, { decisions, progress });
      await reporter.report(rollout, journal);
    },
  };
};

/** `auto`: where there is a token and something to write to. `true`: a warning when there is not. */
export type Wanted = 'auto' | 'true' | 'false';

export interface ReportSettings {
  readonly target: ReportTarget;
  readonly clusters?: Run['clusters'];
  readonly services?: Run['services'];
  readonly comment: Wanted;
  readonly commitStatus: Wanted;
  readonly podLogs: Spec['podLogs'];
  /**
   * Whether the run steers a rollout instead of beginning one: what comes of the command itself is no news for the pull
   * request and its commit, and must not replace what the rollout says there.
   */
  readonly steers?: boolean;
}

export interface Reporters {
  readonly all: readonly Reporter[];
  readonly commentUrl: () => string | null;
  readonly reportPath: () => string | null;
}

interface Parts {
  readonly client: GitHubClient | null;
  readonly context: RunContext;
  readonly settings: ReportSettings;
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
  /** Absent: clusters without a name cannot be told apart. */
  readonly clusterMark?: ClusterSnapshot['clusterMark'];
}

/** `client` null: there is no token; comment and status are left out with one warning. */
export const buildReporters = (parts: Parts): Reporters => {
  const { client, context, settings, now, warn, clusterMark = unknownCluster } = parts;
  const others: OtherCluster[] = [];
  const podLogs = podLogsIn(settings.podLogs, context);
  const podLines = podLogs !== 'off';
  const summary = createSummaryReporter({ ...settings.target, context, podLines, now, warn, others });
  const without = { all: [summary], commentUrl: () => null, reportPath: summary.path };
  const wantsComment = settings.comment !== 'false';
  const wantsStatus = settings.commitStatus !== 'false';
  if (!wantsComment && !wantsStatus) return without;
  if (client === null || context.repository === null) {
    warn('`github-token` is not set, so the pull request comment and the commit status are skipped.');
    return without;
  }
  const shared = {
    client,
    context,
    target: settings.target,
    now,
    warn,
    clusterMark,
    met: sharedClusterWarner(others, summary, warn),
  };
  const comment = wantsComment
    ? createCommentReporter({ ...shared, isRequired: settings.comment === 'true', podLines: podLogs === 'comment' })
    : null;
  const status = wantsStatus ? createStatusReporter(shared) : null;
  const { all, commentUrl } = onGitHub({ ...parts, client }, comment, status);
  return { all: [summary, ...all], commentUrl, reportPath: summary.path };
};

/** A release of several clusters or services is reported together, in place of the comment and the status of each. */
const onGitHub = (
  parts: Parts & { readonly client: GitHubClient },
  comment: CommentReporter | null,
  status: Reporter | null,
): Omit<Reporters, 'reportPath'> => {
  const { settings, context } = parts;
  const isNews = (outcome: Outcome): boolean =>
    settings.steers === true ? outcome.kind === 'finished' : !isRefusedComment(outcome, context);
  const own = [comment, status].flatMap((one) =>
    one === null ? [] : [throttled(withNews(one, isNews), parts.client)],
  );
  if (status === null) return { all: own, commentUrl: () => comment?.url() ?? null };
  const clusters = createClustersReporter({ ...parts, ...settings, own: comment, isNews });
  return {
    all: [...own.map(clusters.unlessShared), throttled(clusters, parts.client)],
    commentUrl: () => comment?.url() ?? clusters.url(),
  };
};

/** Each is reported once, in the log and in the summary. */
const sharedClusterWarner =
  (others: OtherCluster[], summary: SummaryReporter, warn: (text: string) => void): ClusterSnapshot['met'] =>
  async (other) => {
    if (others.some(({ kind, deployment }) => kind === other.kind && deployment === other.deployment)) return;
    others.push(other);
    warn(otherClusterWarning(other));
    await summary.again();
  };

const unknownCluster = (): Promise<null> => Promise.resolve(null);

const withNews = (reporter: Reporter, isNews: (outcome: Outcome) => boolean): Reporter => ({
  name: reporter.name,
  report: reporter.report,
  conclude: async (outcome, journal, pods) => {
    if (isNews(outcome)) await reporter.conclude(outcome, journal, pods);
  },
});

/** A comment that may not steer must not write on the pull request and its commit in our name. */
const isRefusedComment = (outcome: Outcome, { comment }: RunContext): boolean =>
  comment !== null &&
  outcome.kind === 'rejected' &&
  (outcome.reason.code === 'command-refused' || outcome.reason.code === 'untrusted-event');

/** Logs may hold secrets of users: unless asked for, they are shown only where the repository is known to be private. */
export const podLogsIn = (podLogs: Spec['podLogs'], context: RunContext): 'summary' | 'comment' | 'off' => {
  if (podLogs !== 'auto') return podLogs;
  return context.isPrivate === true ? 'summary' : 'off';
};

interface SummaryOptions {
  readonly context: RunContext;
  readonly podLines: boolean;
  /** What the run calls the cluster; absent: nothing. */
  readonly cluster?: string;
  /** Reports of other clusters on the same Deployment, as far as they were met. */
  readonly others?: readonly OtherCluster[];
  readonly now: () => Ms;
  readonly warn: (text: string) => void;
}

interface SummaryReporter extends Reporter {
  /** Where the report lies as a file; null before it is written. */
  path(): string | null;
  /** The same once more, with what was found since. */
  again(): Promise<void>;
}

interface SummaryFile extends Pick<SummaryReporter, 'path'> {
  write(text: string): Promise<void>;
}

/** The job summary (the step's own file, replaced as a whole) and the same text as a file that later steps can use. */
export const createSummaryFile = ({ context, warn }: Pick<SummaryOptions, 'context' | 'warn'>): SummaryFile => {
  let path: string | null = null;
  let said = false;
  // The toolkit's `summary` is a singleton that caches its buffer and its path: each writer gets its own.
  const jobSummary = Object.create(summary) as typeof summary;
  const write = async (text: string): Promise<void> => {
    try {
      if (context.summaryPath !== null) await jobSummary.emptyBuffer().addRaw(text).write({ overwrite: true });
      // A folder of its own: two steps of a job may run side by side.
      path ??= join(await mkdtemp(join(context.temporary ?? tmpdir(), 'canary-rollout-')), 'report.md');
      await writeFile(path, text);
    } catch (error) {
      if (!said) warn(`Could not write the job summary: ${error instanceof Error ? error.message : 'unknown error'}`);
      said = true;
    }
  };
  return { write, path: () => path };
};

export const createSummaryReporter = (options: SummaryOptions): SummaryReporter => {
  const { write, path } = createSummaryFile(options);
  const submit = latestOnly(write);
  const { podLines, cluster = null, others = [] } = options;
  let again = (): Promise<void> => Promise.resolve();
  const show = (situation: Situation, extras: Pick<Extras, 'journal' | 'pods'>): Promise<void> => {
    const now = options.now();
    again = () =>
      submit(
        renderSummary(situation, { ...extras, now, podLines, cluster, others, actionUrl: options.context.actionUrl }),
      );
    return again();
  };
  return {
    name: 'summary',
    report: (rollout, journal) => show({ kind: 'running', rollout }, { journal, pods: [] }),
    conclude: (outcome, journal, pods) => show(outcome, { journal, pods }),
    path,
    again: () => again(),
  };
};
