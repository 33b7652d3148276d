import { type ControllerStatus, STANDINGS, WORST_FIRST } from '../report/clusters.ts';
import { listOf } from '../util/shape.ts';
import { ok, type Result } from '../util/units.ts';
import type { GitHubClient, GitHubProblem } from './client.ts';
import { field, numberAt, textAt } from './json.ts';
import type { Commit } from './status-context.ts';
import { withoutSubject } from './status-text.ts';

/** A commit status, read back. Whoever may write to the repository may have written it. */
export interface CommitStatusRead {
  /** Rises with each that is written. */
  readonly id: number;
  readonly context: string;
  readonly standing: ControllerStatus;
  readonly text: string;
  readonly runUrl: string | null;
  /** ISO 8601. */
  readonly at: string | null;
}

/** Four states tell too little, and a status has no other place: what is behind `#` changes nothing of where the link leads. */
export const withStatus = (runUrl: string, standing: ControllerStatus): string => `${runUrl}#${standing}`;

/** Of a status that does not name it. */
const standingBy = (state: string | null, text: string): ControllerStatus => {
  if (state === 'success') return 'done';
  if (state === 'error') return 'halted';
  if (state !== 'failure') return 'running';
  if (/^(?:nothing was touched|refused):/.test(text)) return 'rejected';
  return /^\S+(?: \+\d+)? aborted /.test(text) ? 'aborted' : 'rolled-back';
};

export const statusSeen = (status: unknown): CommitStatusRead => {
  const [runUrl = null, word] = textAt(status, 'target_url')?.split('#') ?? [];
  const state = textAt(status, 'state');
  const text = withoutSubject(textAt(status, 'description') ?? '');
  return {
    id: numberAt(status, 'id') ?? 0,
    context: textAt(status, 'context') ?? '',
    standing: WORST_FIRST.find((one) => one === word && STANDINGS[one].state === state) ?? standingBy(state, text),
    text,
    runUrl,
    at: textAt(status, 'created_at'),
  };
};

const PAGE = 100;
const PAGES = 30;

// @octokit/openapi 23.0.2: repos/get-combined-status-for-ref, repos/list-commit-statuses-for-ref
const ROUTES = {
  latest: 'GET /repos/{owner}/{repo}/commits/{ref}/status',
  all: 'GET /repos/{owner}/{repo}/commits/{ref}/statuses',
} as const;

/** The `latest` of each name, or `all` that were ever written, the newest first. */
export const readStatuses = async (
  client: GitHubClient,
  { owner, repo, sha }: Commit,
  which: keyof typeof ROUTES,
): Promise<Result<readonly CommitStatusRead[], GitHubProblem>> => {
  const found: CommitStatusRead[] = [];
  for (let page = 1; page <= PAGES; page += 1) {
    const answer = await client.call(ROUTES[which], { owner, repo, ref: sha, per_page: PAGE, page });
    if (!answer.ok) return answer;
    const statuses = listOf(which === 'all' ? answer.value : field(answer.value, 'statuses'));
    found.push(...statuses.map(statusSeen));
    if (statuses.length < PAGE) break;
  }
  return ok(found);
};
