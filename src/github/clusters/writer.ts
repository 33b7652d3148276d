import { markerText } from '../../report/escape.ts';
import { ok, type Result } from '../../util/units.ts';
import { createTrouble } from '../api-errors.ts';
import type { GitHubClient, GitHubProblem } from '../client.ts';
import { findPlace, NO_PULL_REQUEST, put } from '../comment.ts';
import { type RunContext, resolveContext } from '../context.ts';
import { commentFinder, type Found, type Place } from '../find-comments.ts';
import { publish, type Word } from './publish.ts';
import type { Shared } from './rows.ts';

type Written = Promise<Result<Found | null, GitHubProblem>>;

/** `isLast`: nothing of this run comes after it. */
type WriteShared = (text: string, isLast: boolean) => Written;

/**
 * One comment that many jobs write. Those that begin together each find none and make one, so whoever made one looks again:
 * the oldest stays. GitHub may not list what was written a moment ago, so each looks once more before its last word.
 */
const sharedComment = (client: GitHubClient, place: Place, marker: string): WriteShared => {
  const find = commentFinder(client);
  const { owner, repo } = place;
  let comment: Found | null = null;
  const oldest = async (): Written => {
    const found = await find(place, marker);
    if (!found.ok) return comment === null ? found : ok(comment);
    const [first = comment, ...later] = found.value.toSorted((one, other) => one.id - other.id);
    for (const { id } of later)
      await client.call('DELETE /repos/{owner}/{repo}/issues/comments/{comment_id}', { owner, repo, comment_id: id });
    return ok(first);
  };
  return async (text, isLast) => {
    const body = `${marker}\n${text}`;
    const before = comment === null || isLast ? await oldest() : ok(comment);
    if (!before.ok) return before;
    const written = await put(client, place, before.value, body);
    if (!written.ok) return written;
    comment = written.value;
    if (comment?.id === before.value?.id) return written;
    const kept = await oldest();
    if (!kept.ok || kept.value?.id === comment?.id) return written;
    comment = kept.value;
    return put(client, place, comment, body);
  };
};

export interface WriterOptions {
  readonly client: GitHubClient;
  readonly comment: 'auto' | 'true' | 'false';
  readonly warn: (text: string) => void;
  readonly commented: (url: string | null) => void;
}

export interface Turn {
  readonly word: Word;
  /** The rollout, or this run's part in it, is over. */
  readonly isLast: boolean;
  /** Writes the cluster's own comment: a verdict that found no row must stand somewhere. */
  readonly alone: () => Promise<void>;
}

export const SHARED_MARKER = '<!-- canary-rollout-clusters:';

/** Of a commit: the waves of two commits of one pull request may be under way together. */
const markerOf = ({ namespace, deployment }: Shared, sha: string): string =>
  `${SHARED_MARKER}${markerText(`${namespace}/${deployment}/${sha}`)} -->`;

type Comment = (context: RunContext, text: string, isLast: boolean) => Promise<void>;

const createComment = ({ client, comment, warn, commented }: WriterOptions, shared: Shared): Comment => {
  const trouble = createTrouble('comment on the pull request', 'pull-requests: write', warn);
  let write: WriteShared | null = null;
  let isUnwanted = comment === 'false';
  return async (context, text, isLast) => {
    if (isUnwanted || trouble.isHopeless()) return;
    if (write === null) {
      const place = await findPlace(client, context);
      if (!place.ok) return trouble.meet(place.problem);
      isUnwanted = place.value === null;
      if (place.value === null) return comment === 'true' ? trouble.say(NO_PULL_REQUEST) : undefined;
      write = sharedComment(client, place.value, markerOf(shared, context.sha ?? ''));
    }
    const written = await write(text, isLast);
    return written.ok ? commented(written.value?.url ?? null) : trouble.meet(written.problem);
  };
};

const RESTLESS =
  'Other clusters had news whenever this job wrote the report of all: it may be behind. The commit status of each is right.';

/** For one cluster's row on one commit. */
export const createWriter = (
  options: WriterOptions,
  place: RunContext,
  shared: Shared,
): ((turn: Turn) => Promise<void>) => {
  const { client, warn } = options;
  const trouble = createTrouble('report beside the other clusters', 'statuses: write', warn);
  const write = createComment(options, shared);
  let context = place;
  let written = '';
  return async ({ word, isLast, alone }) => {
    if (trouble.isHopeless()) return alone();
    if (word.line === written) return;
    context = await resolveContext(client, context);
    const { repository, sha } = context;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const published = await publish({ client, commit, shared, comment: (text) => write(context, text, isLast) }, word);
    written = published.ok && published.value ? word.line : '';
    if (published.ok) return isLast && !published.value ? trouble.say(RESTLESS) : undefined;
    trouble.meet(published.problem);
    if (isLast || trouble.isHopeless()) await alone();
  };
};
