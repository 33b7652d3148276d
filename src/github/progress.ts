import type { Reporter } from '../ports/reporter.ts';
import { isJob } from '../rollout/model/checks.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { GitHubClient } from './client.ts';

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
export const throttled = (reporter: Reporter, client: Pick<GitHubClient, 'isLow'>): Reporter => {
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
