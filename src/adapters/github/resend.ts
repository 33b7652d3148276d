import { setTimeout as sleep } from 'node:timers/promises';
import { formatTime } from '../../base/util/format.ts';
import { asArray } from '../../base/util/shape.ts';
import { type Ms, ok } from '../../base/util/units.ts';
import {
  CREATE_STATUS_ROUTE,
  createGitHubClient,
  describeGitHubProblem,
  type GitHubClient,
  type GitHubProblem,
  isTransientProblem,
} from './client.ts';
import { isReleaseGroupStatusOrComment } from './clusters/groups.ts';
import type { RunContext } from './context.ts';
import { getJsonField, getJsonString } from './json.ts';
import { type UnsentReports, withGitHubErrorListener } from './outbox.ts';
import { buildGitHubReporters } from './reporters.ts';
import { createGitHubTimeouts } from './time-budget.ts';

export interface ResendOptions {
  readonly token: string;
  readonly context: RunContext;
  readonly log: { headline(text: string): void; warning(text: string): void };
  readonly cancelSignal: AbortSignal;
}

/**
 * The longest time that a job waits to resend its reports to GitHub. A waiting job blocks its concurrency group, and
 * the next release in that group may be an urgent fix.
 */
const MAX_RESEND_WAIT_MS: Ms = 10 * 60_000;
/** The delay before each attempt to resend the reports. */
const RETRY_DELAYS_MS: readonly Ms[] = [0, 5_000, 20_000];

/**
 * Resends the final commit status, comment and replies that did not reach GitHub. If that fails too, it logs a warning.
 */
export const resendUnsentReports = async (unsent: UnsentReports, options: ResendOptions): Promise<void> => {
  const { log, cancelSignal } = options;
  const giveUpAt = Date.now() + MAX_RESEND_WAIT_MS;
  const replies = [...unsent.replies];
  let lastProblem: GitHubProblem = { kind: 'rate-limited', status: null, message: '', retryAt: unsent.retryAt };
  for (const pauseMs of RETRY_DELAYS_MS) {
    const nextAttemptAt = Math.max(Date.now() + pauseMs, lastProblem.retryAt ?? 0);
    if (nextAttemptAt > giveUpAt || !isTransientProblem(lastProblem)) break;
    log.headline(`canary-rollout: the final report did not reach GitHub; retrying at ${formatTime(nextAttemptAt)}`);
    await sleep(Math.max(0, nextAttemptAt - Date.now()), undefined, { signal: cancelSignal }).catch(() => undefined);
    if (cancelSignal.aborted) break;
    const problem = await trySendReports(unsent, replies, options);
    if (problem === null) return log.headline('canary-rollout: the final report was sent');
    lastProblem = problem;
  }
  log.warning(
    `The final report was not sent: ${describeGitHubProblem(lastProblem, 'statuses: write, pull-requests: write')}. The commit status and the comment may be out of date. The job summary has the result.`,
  );
};

/**
 * Makes one attempt to send the unsent reports to GitHub, and removes the sent replies from `replies`. Returns null if
 * nothing failed.
 */
const trySendReports = async (
  { lastTriedAt, settings, clusterHashes, otherRolloutReports, conclusion }: UnsentReports,
  replies: Parameters<GitHubClient['call']>[],
  { token, context }: ResendOptions,
): Promise<GitHubProblem | null> => {
  const problems: GitHubProblem[] = [];
  const timeouts = createGitHubTimeouts();
  const client = withGitHubErrorListener(
    createGitHubClient({ token, apiUrl: context.apiUrl, timeouts }),
    (problem, [route]) => {
      // A failed read or a 404 alone is no reason to send the reports again. The reporters tolerate some failed reads,
      // and recreate a pull request comment that was deleted.
      const isWriteLost = !route.startsWith('GET ') && problem.kind !== 'not-found';
      if (isWriteLost || isTransientProblem(problem) || problem.kind === 'unauthorised') problems.push(problem);
    },
  );
  const { all } = buildGitHubReporters({
    client: withoutSupersededWrites(client, lastTriedAt),
    context,
    settings,
    now: () => lastTriedAt,
    warn: () => undefined,
    clusterHash: async (namespace) => clusterHashes.get(namespace) ?? null,
  });
  await timeouts.withShortTimeouts(async () => {
    for (const reporter of all.filter(({ name }) => name !== 'summary')) {
      for (const report of otherRolloutReports) await reporter.report(...report);
      if (conclusion !== null) await reporter.conclude(...conclusion);
    }
    for (const reply of replies.splice(0)) {
      const response = await client.call(...reply);
      if (!response.ok && response.problem.kind === 'rate-limited') replies.push(reply);
    }
  });
  return problems.findLast(isTransientProblem) ?? problems.at(-1) ?? null;
};

/**
 * Wraps the GitHub client so that a resent report is skipped if a later step or job has reported since `reportedAt`.
 * Post steps run in reverse order, so an earlier step's "paused" would otherwise overwrite a later step's "promoted".
 * Combined reports of several clusters or services are exempt, because they are rendered from the current commit
 * statuses.
 */
const withoutSupersededWrites = (client: GitHubClient, reportedAt: Ms): GitHubClient => {
  const writtenKeys = new Set<unknown>();
  const isNewerThanReport = (value: unknown, timeField: string): boolean =>
    Date.parse(getJsonString(value, timeField) ?? '') > reportedAt;
  const writeStatusUnlessSuperseded: GitHubClient['call'] = async (route, parameters) => {
    const { owner, repo, sha: ref, context, state } = parameters;
    const current = await client.call('GET /repos/{owner}/{repo}/commits/{ref}/status', {
      owner,
      repo,
      ref,
      per_page: 100,
    });
    if (!current.ok && isTransientProblem(current.problem)) return current;
    const latest = asArray(current.ok ? getJsonField(current.value, 'statuses') : []).find(
      (status) => getJsonString(status, 'context') === context,
    );
    // A newer commit status is kept, unless it is `pending` and the resent one is final. That `pending` status may only
    // be an old report that another post step has resent.
    if (
      isNewerThanReport(latest, 'created_at') &&
      (state === 'pending' || getJsonString(latest, 'state') !== 'pending')
    )
      return ok(latest);
    writtenKeys.add(`${ref} ${context}`);
    return client.call(route, parameters);
  };
  const editCommentUnlessSuperseded: GitHubClient['call'] = async (route, parameters) => {
    const { body: _body, ...commentParameters } = parameters;
    const current = await client.call(route.replace('PATCH', 'GET'), commentParameters);
    if (current.ok ? isNewerThanReport(current.value, 'updated_at') : isTransientProblem(current.problem))
      return current;
    writtenKeys.add(parameters['comment_id']);
    return client.call(route, parameters);
  };
  return {
    ...client,
    call: (route, parameters) => {
      const { sha, context, comment_id: id, body } = parameters;
      const isCombinedWrite = isReleaseGroupStatusOrComment(String(context), String(body));
      if (isCombinedWrite || writtenKeys.has(id) || writtenKeys.has(`${sha} ${context}`))
        return client.call(route, parameters);
      if (route === CREATE_STATUS_ROUTE) return writeStatusUnlessSuperseded(route, parameters);
      return (route.startsWith('PATCH ') ? editCommentUnlessSuperseded : client.call)(route, parameters);
    },
  };
};
