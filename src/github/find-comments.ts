import { listOf } from '../util/shape.ts';
import { ok, type Result } from '../util/units.ts';
import type { GitHubClient, GitHubProblem } from './client.ts';
import { numberAt, textAt } from './json.ts';
import { type Signature, signatureIn } from './signature.ts';

/** GitHub gives at most 100 in an answer; more pages than this have never been one pull request's. */
const PAGE = 100;
const PAGES = 50;

/** The pull request that is commented on. */
export interface Place {
  readonly owner: string;
  readonly repo: string;
  readonly issue_number: number;
}

export interface Found {
  readonly id: number;
  readonly url: string | null;
  readonly signature: Signature | null;
}

export type FindComments = (place: Place, marker: string) => Promise<Result<readonly Found[], GitHubProblem>>;

/**
 * By marker and author: anybody can write the marker, and a token that may write comments may edit everybody's. The
 * workflow's own token cannot ask who it is, and writes as a bot; any other token can.
 */
export const commentFinder = (client: GitHubClient): FindComments => {
  let login: string | null | 'unknown' = 'unknown';
  const isOurs = async (comment: unknown): Promise<boolean> => {
    if (textAt(comment, 'user', 'type') === 'Bot') return true;
    if (login === 'unknown') login = await ownLogin(client);
    return login !== null && login === textAt(comment, 'user', 'login');
  };
  return async (place, marker) => {
    const found: Found[] = [];
    for (let page = 1; page <= PAGES; page += 1) {
      const answer = await client.call('GET /repos/{owner}/{repo}/issues/{issue_number}/comments', {
        ...place,
        per_page: PAGE,
        page,
      });
      if (!answer.ok) return answer;
      const comments = listOf(answer.value);
      for (const candidate of comments.filter((each) => textAt(each, 'body')?.startsWith(marker) === true)) {
        const one = (await isOurs(candidate)) ? foundOf(candidate) : null;
        if (one !== null) found.push(one);
      }
      if (comments.length < PAGE) break;
    }
    return ok(found);
  };
};

const ownLogin = async (client: GitHubClient): Promise<string | null> => {
  const answer = await client.call('GET /user', {});
  return answer.ok ? textAt(answer.value, 'login') : null;
};

export const foundOf = (comment: unknown): Found | null => {
  const id = numberAt(comment, 'id');
  const signature = signatureIn(textAt(comment, 'body') ?? '');
  return id === null ? null : { id, url: textAt(comment, 'html_url'), signature };
};
