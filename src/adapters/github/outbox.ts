import type { Reporter } from '../../base/ports/reporter.ts';
import type { Ms } from '../../base/util/units.ts';
import { type GitHubClient, type GitHubProblem, isTransientProblem } from './client.ts';
import type { UnnamedClusterHooks } from './report-target.ts';
import type { ReportSettings } from './reporters.ts';
import { definePostStepFile, type PostStepFile } from './step-files.ts';

/** A job's final GitHub reports, with all the data needed to send them again without access to the cluster. */
export interface UnsentReports {
  /** The time at which the job last tried to send the reports. */
  readonly lastTriedAt: Ms;
  /** GitHub's rate limit allows no request before this time. */
  readonly retryAt: Ms;
  readonly settings: ReportSettings;
  /** The hash that identifies the cluster in reports, for each namespace. */
  readonly clusterHashes: ReadonlyMap<string, string | null>;
  /** The reports of other rollouts that this job ended, for example with `command: sweep`. */
  readonly otherRolloutReports: readonly Parameters<Reporter['report']>[];
  readonly conclusion: Parameters<Reporter['conclude']> | null;
  /** Replies to a `/canary` comment that were not sent because of a rate limit. */
  readonly replies: readonly Parameters<GitHubClient['call']>[];
}

/** Keeps track of the final reports that did not reach GitHub. */
export interface GitHubOutbox extends Pick<UnnamedClusterHooks, 'clusterHash'> {
  /** The GitHub client for the pull request comment and the commit status. */
  readonly client: GitHubClient | null;
  /** The GitHub client for replies to a `/canary` comment. */
  readonly replyClient: GitHubClient | null;
  readonly reporter: Reporter;
  /** Returns the reports to retry, or null if there are none. Call it after the final report. */
  getUnsentReports(): UnsentReports | null;
}

interface OutboxOptions extends Pick<UnnamedClusterHooks, 'clusterHash'> {
  readonly client: GitHubClient | null;
  readonly settings: ReportSettings;
  /**
   * Called with the final reports before they are sent, so that they can be saved. A cancelled workflow step may be
   * killed while it waits for GitHub.
   */
  readonly onFinalReports: (unsent: UnsentReports) => void;
}

type OnProblem = (problem: GitHubProblem, request: Parameters<GitHubClient['call']>) => void;

export const withGitHubErrorListener = (client: GitHubClient, onProblem: OnProblem): GitHubClient => ({
  ...client,
  call: async (...request) => {
    const response = await client.call(...request);
    if (!response.ok) onProblem(response.problem, request);
    return response;
  },
});

export const trackUnsentReports = ({ client, settings, clusterHash, onFinalReports }: OutboxOptions): GitHubOutbox => {
  const clusterHashes = new Map<string, string | null>();
  const endedRollouts = new Map<string, Parameters<Reporter['report']>>();
  const replies: Parameters<GitHubClient['call']>[] = [];
  let conclusion: UnsentReports['conclusion'] = null;
  let [hasFailed, retryAt] = [false, 0];
  const collectReports = (): UnsentReports => ({
    lastTriedAt: Date.now(),
    retryAt,
    settings,
    clusterHashes,
    otherRolloutReports: [...endedRollouts.values()],
    conclusion,
    replies,
  });
  const onReportProblem: OnProblem = (problem) => {
    const isFinal = conclusion !== null || endedRollouts.size > 0;
    // After a 401 the reporters send nothing more to GitHub. The reports are kept for the action's post step, which may
    // get a new token.
    hasFailed ||= problem.kind === 'unauthorised' || (isFinal && isTransientProblem(problem));
    retryAt = problem.retryAt ?? retryAt;
  };
  const onReplyProblem: OnProblem = (problem, request) => {
    // Only a rate-limited reply is retried. After any other failure, the reply may already have been posted.
    if (problem.kind === 'rate-limited') replies.push(request);
    retryAt = problem.retryAt ?? retryAt;
  };
  return {
    client: client && withGitHubErrorListener(client, onReportProblem),
    replyClient: client && withGitHubErrorListener(client, onReplyProblem),
    clusterHash: async (namespace) => {
      const clusterId = await clusterHash(namespace);
      clusterHashes.set(namespace, clusterId);
      return clusterId;
    },
    reporter: {
      name: 'state for the post step',
      report: async (rollout, journal) => {
        if (rollout.record.finishedAt !== null) endedRollouts.set(rollout.plan.target.rolloutId, [rollout, journal]);
      },
      conclude: async (outcome, journal, pods) => {
        if (outcome.kind === 'finished') endedRollouts.delete(outcome.rollout.plan.target.rolloutId);
        conclusion = [outcome, journal, pods];
        const reportsToGitHub =
          client !== null && (settings.commentMode !== 'false' || settings.commitStatusMode !== 'false');
        if (reportsToGitHub && outcome.kind === 'finished') onFinalReports(collectReports());
      },
    },
    getUnsentReports: () => {
      if (hasFailed) return collectReports();
      if (replies.length > 0) return { ...collectReports(), otherRolloutReports: [], conclusion: null };
      return null;
    },
  };
};

export const unsentReportsFile: PostStepFile<UnsentReports> = definePostStepFile('unsent');
