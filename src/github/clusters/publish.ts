import {
  type ClustersReport,
  type ControllerStatus,
  clustersLine,
  renderClusters,
  STANDINGS,
  worstOf,
} from '../../report/clusters.ts';
import { toPlain } from '../../report/inline.ts';
import { ok, type Result } from '../../util/units.ts';
import type { GitHubClient, GitHubProblem } from '../client.ts';
import { type CommitStatusRead, readStatuses, statusSeen, withStatus } from '../read-statuses.ts';
import { type Commit, contextOf } from '../status-context.ts';
import { statusText, withoutSubject } from '../status-text.ts';
import { ALL_CLUSTERS, rowsOf, type Shared, statusIn } from './rows.ts';

/** What a job has to say of its cluster. */
export interface Word {
  readonly cluster: string;
  readonly standing: ControllerStatus;
  readonly line: string;
  readonly runUrl: string | null;
  /** Says only that another run is at work: must not replace what that run writes. */
  readonly isOnlyIfNew?: boolean;
}

export interface Board {
  readonly client: GitHubClient;
  readonly commit: Commit;
  readonly shared: Shared;
  /** Keeps its trouble to itself: the statuses do not depend on it. */
  readonly comment: (text: string) => Promise<void>;
}

type Answer<Value> = Promise<Result<Value, GitHubProblem>>;

const post = async ({ client, commit, shared }: Board, word: Word): Answer<CommitStatusRead> => {
  const answer = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
    ...commit,
    context: contextOf({ ...shared, cluster: word.cluster }),
    state: STANDINGS[word.standing].state,
    description: statusText(word.line),
    ...(word.runUrl === null ? {} : { target_url: withStatus(word.runUrl, word.standing) }),
  });
  return answer.ok ? ok(statusSeen(answer.value)) : answer;
};

/** It leads to the run of the worst. */
const wordOfAll = (report: ClustersReport, runUrl: string | null): Word => {
  const standing = worstOf(report.rows);
  const worst = report.rows.find((row) => row.standing === standing);
  return { cluster: ALL_CLUSTERS, standing, line: toPlain(clustersLine(report)), runUrl: worst?.runUrl ?? runUrl };
};

const isSaid = (status: CommitStatusRead | undefined, { standing, line }: Word): boolean =>
  status?.standing === standing && status.text === withoutSubject(line);

/** A further round is needed only when another cluster had news during the one before. */
const ROUNDS = 10;

/**
 * GitHub has no conditional write of a comment, so no row is kept there. Each cluster has a commit status that only its job
 * writes; the comment and the status of all are drawn from those. Whoever drew them reads the rows again, and draws again if
 * they changed: so the last to write has drawn the newest rows. false: they never stood still.
 */
export const publish = async (board: Board, word: Word): Answer<boolean> => {
  const { client, commit, shared } = board;
  if (word.isOnlyIfNew === true) {
    const before = await readStatuses(client, commit, 'latest');
    if (!before.ok) return before;
    if (statusIn(before.value, shared, word.cluster) !== undefined) return ok(true);
  }
  const own = await post(board, word);
  if (!own.ok) return own;
  // A read may not show yet what was written a moment ago.
  const written = [own.value];
  let drawn = '';
  for (let round = 0; round < ROUNDS; round += 1) {
    const read = await readStatuses(client, commit, 'latest');
    if (!read.ok) return read;
    const statuses = [...written, ...read.value];
    const report = { ...shared, commit: commit.sha, rows: rowsOf(shared, statuses) };
    const text = renderClusters(report);
    if (text === drawn) return ok(true);
    const all = wordOfAll(report, word.runUrl);
    const isNews = !isSaid(statusIn(statuses, shared, ALL_CLUSTERS), all);
    const [posted] = await Promise.all([isNews ? post(board, all) : null, board.comment(text)]);
    if (posted?.ok === false) return posted;
    if (posted !== null) written.push(posted.value);
    drawn = text;
  }
  return ok(false);
};
