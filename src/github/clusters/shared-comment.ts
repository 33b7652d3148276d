import { ok, type Result } from '../../util/units.ts';
import type { GitHubClient, GitHubProblem } from '../client.ts';
import { put } from '../comment.ts';
import { commentFinder, type Found, type Place } from '../find-comments.ts';

type Written = Promise<Result<Found | null, GitHubProblem>>;

/** `isLast`: nothing of this run comes after it. */
export type WriteShared = (text: string, isLast: boolean) => Written;

/**
 * One comment that many jobs write. Those that begin together each find none and make one, so whoever made one looks again:
 * the oldest stays. GitHub may not list what was written a moment ago, so each looks once more before its last word.
 */
export const sharedComment = (client: GitHubClient, place: Place, marker: string): WriteShared => {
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
