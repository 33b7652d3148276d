import { setTimeout as sleep } from 'node:timers/promises';
import { formatTime } from '../util/format.ts';
import { listOf } from '../util/shape.ts';
import { type Ms, ok } from '../util/units.ts';
import { createClient, type GitHubClient, type GitHubProblem, isTransient, problemText, STATUS } from './client.ts';
import { isCombined } from './clusters/groups.ts';
import type { RunContext } from './context.ts';
import { field, textAt } from './json.ts';
import { type Unsent, watched } from './outbox.ts';
import { buildReporters } from './reporters.ts';
import { createWaits } from './time-budget.ts';

export interface Resending {
  readonly token: string;
  readonly context: RunContext;
  readonly log: { headline(text: string): void; warning(text: string): void };
  readonly cancelled: AbortSignal;
}

/** A waiting job holds its concurrency group, and the next release may be the fix. */
const LONGEST_WAIT_MS: Ms = 10 * 60_000;
/** Before each attempt. */
const PAUSES_MS: readonly Ms[] = [0, 5_000, 20_000];

/** Writes the final commit status, comment and replies that the job could not. What still fails is a warning. */
export const resend = async (unsent: Unsent, resending: Resending): Promise<void> => {
  const { log, cancelled } = resending;
  const giveUpAt = Date.now() + LONGEST_WAIT_MS;
  const replies = [...unsent.replies];
  let last: GitHubProblem = { kind: 'rate-limited', status: null, message: '', retryAt: unsent.retryAt };
  for (const pauseMs of PAUSES_MS) {
    const at = Math.max(Date.now() + pauseMs, last.retryAt ?? 0);
    if (at > giveUpAt || !isTransient(last)) break;
    log.headline(`canary-rollout: the final report did not reach GitHub; retrying at ${formatTime(at)}`);
    await sleep(Math.max(0, at - Date.now()), undefined, { signal: cancelled }).catch(() => undefined);
    if (cancelled.aborted) break;
    const problem = await attempt(unsent, replies, resending);
    if (problem === null) return log.headline('canary-rollout: the final report was sent');
    last = problem;
  }
  log.warning(
    `The final report was not sent: ${problemText(last, 'statuses: write, pull-requests: write')}. The commit status and the comment may be out of date. The job summary has the result.`,
  );
};

/** Takes the replies that were sent off the list. null: nothing failed. */
const attempt = async (
  { at, settings, clusterMarks, ended, conclusion }: Unsent,
  replies: Parameters<GitHubClient['call']>[],
  { token, context }: Resending,
): Promise<GitHubProblem | null> => {
  const problems: GitHubProblem[] = [];
  const waits = createWaits();
  const client = watched(createClient({ token, apiUrl: context.apiUrl, waits }), (problem, [route]) => {
    // The reporters do without some reads, and replace a comment that was deleted.
    const isLost = !route.startsWith('GET ') && problem.kind !== 'not-found';
    if (isLost || isTransient(problem) || problem.kind === 'unauthorised') problems.push(problem);
  });
  const { all } = buildReporters({
    client: unlessSuperseded(client, at),
    context,
    settings,
    now: () => at,
    warn: () => undefined,
    clusterMark: async (namespace) => clusterMarks.get(namespace) ?? null,
  });
  await waits.during(async () => {
    for (const reporter of all.filter(({ name }) => name !== 'summary')) {
      for (const report of ended) await reporter.report(...report);
      if (conclusion !== null) await reporter.conclude(...conclusion);
    }
    for (const reply of replies.splice(0)) {
      const answer = await client.call(...reply);
      if (!answer.ok && answer.problem.kind === 'rate-limited') replies.push(reply);
    }
  });
  return problems.findLast(isTransient) ?? problems.at(-1) ?? null;
};

/**
 * Skips a write where a later step or job has reported since `at`: post steps run in reverse order, so "paused" would
 * replace "promoted". Reports of all clusters or services are exempt, because they are drawn from the statuses as they are now.
 */
const unlessSuperseded = (client: GitHubClient, at: Ms): GitHubClient => {
  const own = new Set<unknown>();
  const isLater = (value: unknown, time: string): boolean => Date.parse(textAt(value, time) ?? '') > at;
  const status: GitHubClient['call'] = async (route, parameters) => {
    const { owner, repo, sha: ref, context, state } = parameters;
    const read = await client.call('GET /repos/{owner}/{repo}/commits/{ref}/status', {
      owner,
      repo,
      ref,
      per_page: 100,
    });
    if (!read.ok && isTransient(read.problem)) return read;
    const latest = listOf(read.ok ? field(read.value, 'statuses') : []).find(
      (one) => textAt(one, 'context') === context,
    );
    // A result replaces a later `pending`: that may be another post step's retry.
    if (isLater(latest, 'created_at') && (state === 'pending' || textAt(latest, 'state') !== 'pending'))
      return ok(latest);
    own.add(`${ref} ${context}`);
    return client.call(route, parameters);
  };
  const comment: GitHubClient['call'] = async (route, parameters) => {
    const { body: _body, ...which } = parameters;
    const read = await client.call(route.replace('PATCH', 'GET'), which);
    if (read.ok ? isLater(read.value, 'updated_at') : isTransient(read.problem)) return read;
    own.add(parameters['comment_id']);
    return client.call(route, parameters);
  };
  return {
    ...client,
    call: (route, parameters) => {
      const { sha, context, comment_id: id, body } = parameters;
      const isOfAll = isCombined(String(context), String(body));
      if (isOfAll || own.has(id) || own.has(`${sha} ${context}`)) return client.call(route, parameters);
      if (route === STATUS) return status(route, parameters);
      return (route.startsWith('PATCH ') ? comment : client.call)(route, parameters);
    },
  };
};
