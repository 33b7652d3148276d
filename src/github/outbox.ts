import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { getState, saveState } from '@actions/core';
import type { Reporter } from '../ports/reporter.ts';
import type { Ms } from '../util/units.ts';
import { type GitHubClient, type GitHubProblem, isTransient } from './client.ts';
import type { ClusterSnapshot } from './report-target.ts';
import type { ReportSettings } from './reporters.ts';

/** A job's final reports, with all that is needed to write them again without the cluster. */
export interface Unsent {
  /** When the job last tried. */
  readonly at: Ms;
  /** GitHub's rate limit allows no request before this time. */
  readonly retryAt: Ms;
  readonly settings: ReportSettings;
  /** By namespace. */
  readonly clusterMarks: ReadonlyMap<string, string | null>;
  /** Rollouts that the job ended besides its own, as a sweep does. */
  readonly ended: readonly Parameters<Reporter['report']>[];
  readonly conclusion: Parameters<Reporter['conclude']> | null;
  /** Answers to a `/canary` comment that a rate limit kept back. */
  readonly replies: readonly Parameters<GitHubClient['call']>[];
}

/** Keeps track of the final reports that did not reach GitHub. */
export interface Outbox extends Pick<ClusterSnapshot, 'clusterMark'> {
  /** For the comment and the commit status. */
  readonly client: GitHubClient | null;
  /** For answers to a `/canary` comment. */
  readonly replyClient: GitHubClient | null;
  readonly reporter: Reporter;
  /** After the last report; null: there is nothing to retry. */
  unsent(): Unsent | null;
}

interface OutboxOptions extends Pick<ClusterSnapshot, 'clusterMark'> {
  readonly client: GitHubClient | null;
  readonly settings: ReportSettings;
  /** Gets the final reports before they are sent: a cancelled step may be killed while it waits for GitHub. */
  readonly sending: (unsent: Unsent) => void;
}

type OnProblem = (problem: GitHubProblem, request: Parameters<GitHubClient['call']>) => void;

export const watched = (client: GitHubClient, onProblem: OnProblem): GitHubClient => ({
  ...client,
  call: async (...request) => {
    const answer = await client.call(...request);
    if (!answer.ok) onProblem(answer.problem, request);
    return answer;
  },
});

export const createOutbox = ({ client, settings, clusterMark, sending }: OutboxOptions): Outbox => {
  const clusterMarks = new Map<string, string | null>();
  const ended = new Map<string, Parameters<Reporter['report']>>();
  const replies: Parameters<GitHubClient['call']>[] = [];
  let conclusion: Unsent['conclusion'] = null;
  let [hasFailed, retryAt] = [false, 0];
  const all = (): Unsent => ({
    at: Date.now(),
    retryAt,
    settings,
    clusterMarks,
    ended: [...ended.values()],
    conclusion,
    replies,
  });
  const onReport: OnProblem = (problem) => {
    const isFinal = conclusion !== null || ended.size > 0;
    // After a 401 the reporters send nothing more. The post step may be given a new token.
    hasFailed ||= problem.kind === 'unauthorised' || (isFinal && isTransient(problem));
    retryAt = problem.retryAt ?? retryAt;
  };
  const onReply: OnProblem = (problem, request) => {
    // After any other failure the reply may have been posted.
    if (problem.kind === 'rate-limited') replies.push(request);
    retryAt = problem.retryAt ?? retryAt;
  };
  return {
    client: client && watched(client, onReport),
    replyClient: client && watched(client, onReply),
    clusterMark: async (namespace) => {
      const mark = await clusterMark(namespace);
      clusterMarks.set(namespace, mark);
      return mark;
    },
    reporter: {
      name: 'state for the post step',
      report: async (rollout, journal) => {
        if (rollout.finishedAt !== null) ended.set(rollout.plan.target.rolloutId, [rollout, journal]);
      },
      conclude: async (outcome, journal, pods) => {
        if (outcome.kind === 'finished') ended.delete(outcome.rollout.plan.target.rolloutId);
        conclusion = [outcome, journal, pods];
        const isWanted = client !== null && (settings.comment !== 'false' || settings.commitStatus !== 'false');
        if (isWanted && outcome.kind === 'finished') sending(all());
      },
    },
    unsent: () => (hasFailed ? all() : replies.length === 0 ? null : { ...all(), ended: [], conclusion: null }),
  };
};

const KEY = 'unsent';

/** The state reaches the post step as an environment variable, which is too small for a report: it holds a file's path. */
export const saveUnsent = (unsent: Unsent | null, folder: string | null): void => {
  const path = join(folder ?? tmpdir(), `canary-rollout-unsent-${randomUUID()}`);
  if (unsent !== null) writeFileSync(path, serialize(unsent), { mode: 0o600 });
  saveState(KEY, unsent === null ? '' : path);
};

/** Throws when a later step has removed the file. */
export const loadUnsent = (): Unsent | null => {
  const path = getState(KEY);
  return path === '' ? null : (deserialize(readFileSync(path)) as Unsent);
};
