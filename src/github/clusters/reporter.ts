import type { Reporter } from '../../ports/reporter.ts';
import { type ControllerStatus, STANDINGS, situationOf, statusOfRelease, worstOf } from '../../report/clusters.ts';
import { withDocsLinks } from '../../report/docs-links.ts';
import { statusDescription } from '../../report/headline.ts';
import { rolloutOf, type Situation } from '../../report/subject.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import { type Ms, ok, type Result } from '../../util/units.ts';
import { createTrouble, type GitHubClient, type GitHubProblem } from '../client.ts';
import { commentFinder, type Found, findPlace, isLockHeld, NO_PULL_REQUEST, type Place, put } from '../comment.ts';
import { type RunContext, resolveContext } from '../context.ts';
import { latestOnly } from '../latest-only.ts';
import { placeOf, type ReportTarget, targetOf } from '../report-target.ts';
import { type Commit, type CommitStatusRead, contextOf, readStatuses, statusSeen, withStatus } from '../status.ts';
import { statusText, withoutSubject } from '../status-text.ts';
import { type Drawn, type Group, groupOf, type Lists, statusIn } from './groups.ts';

interface Paced<Value> {
  /** Written at once, in place of whatever waits. */
  now(value: Value): void;
  /** Written after the pause, unless something newer has come by then. */
  soon(value: Value): void;
  /** Until nothing is being written. */
  idle(): Promise<void>;
}

const paced = <Value>(write: (value: Value) => Promise<void>, pauseMs: Ms): Paced<Value> => {
  const submit = latestOnly(write);
  let busy = Promise.resolve();
  let waiting: { value: Value; readonly timer: NodeJS.Timeout } | null = null;
  const now = (value: Value): void => {
    clearTimeout(waiting?.timer);
    waiting = null;
    busy = submit(value);
    // Nobody waits for it yet, and what is thrown unheard ends the process.
    busy.catch(() => undefined);
  };
  return {
    now,
    soon: (value) => {
      waiting ??= { value, timer: setTimeout(() => waiting !== null && now(waiting.value), pauseMs).unref() };
      waiting.value = value;
    },
    idle: () => busy,
  };
};

export interface ClustersOptions extends Omit<WriterOptions, 'commented'>, Lists {
  readonly context: RunContext;
  readonly target: ReportTarget;
  /** The comment that the cluster would have by itself. */
  readonly own: Reporter | null;
  readonly isNews: (outcome: Outcome) => boolean;
  readonly now: () => Ms;
}

export interface ClustersReporter extends Reporter {
  url(): string | null;
  /** A reporter for all that is not reported here. */
  unlessShared(reporter: Reporter): Reporter;
}

interface Part {
  readonly group: Group;
  readonly cluster: string;
  /** The name of its own commit status. */
  readonly context: string;
  readonly standing: ControllerStatus;
}

/** null: it reports by itself. A rollout has saved its own lists; before there is one, this run's inputs apply. */
const partOf = (situation: Situation, options: ClustersOptions): Part | null => {
  const { namespace, deployment, cluster } = targetOf(situation, options.target);
  if (namespace === null || deployment === '' || cluster === undefined) return null;
  const member = { namespace, deployment, cluster };
  const group = groupOf(member, rolloutOf(situation)?.plan.run ?? options);
  const standing = group === null ? null : statusOfRelease(situation);
  return group === null || standing === null ? null : { group, cluster, context: contextOf(member), standing };
};

/**
 * For each parallel job. A row costs four requests, and the workflows of a repository have 1000 an hour together: so
 * the progress of a group takes about half of them at most, however large it is.
 */
const PAUSE_MS: Ms = 30_000;

interface Row {
  readonly turns: Paced<Turn>;
  readonly standing: ControllerStatus;
}

/** A row for this cluster or service in the shared comment, and the commit status that is as bad as the worst. */
export const createClustersReporter = (options: ClustersOptions): ClustersReporter => {
  const rows = new Map<string, Row>();
  let url: string | null = null;
  const commented = (found: string | null): void => {
    url = found;
  };
  const show = (situation: Situation, alone: Turn['alone']): void => {
    const [part, place] = [partOf(situation, options), placeOf(situation, options.context)];
    if (part === null || place === null) return;
    const { group, cluster, context, standing } = part;
    const key = JSON.stringify([place.sha, group.context, context]);
    const before = rows.get(key);
    const turns =
      before?.turns ?? paced(createWriter({ ...options, commented }, place, group), PAUSE_MS * group.parallel);
    rows.set(key, { turns, standing });
    const line = statusDescription(situation, options.now(), cluster);
    const word = { context, standing, line, runUrl: place.runUrl, isOnlyIfNew: isLockHeld(situation) };
    const isLast = situation.kind !== 'running';
    turns[isLast || standing !== before?.standing ? 'now' : 'soon']({ word, isLast, alone });
  };
  return {
    name: 'report of all clusters',
    report: async (rollout, journal) => show(situationOf(rollout), async () => options.own?.report(rollout, journal)),
    conclude: async (outcome, ...more) => {
      if (options.isNews(outcome)) show(outcome, async () => options.own?.conclude(outcome, ...more));
      // Also for rollouts that the outcome is not about: those of a sweep, or one that this release replaced.
      await Promise.all([...rows.values()].map(({ turns }) => turns.idle()));
    },
    url: () => url,
    unlessShared: (reporter) => unless((situation) => partOf(situation, options) !== null, reporter),
  };
};

const unless = (isShared: (situation: Situation) => boolean, reporter: Reporter): Reporter => ({
  ...reporter,
  report: async (rollout, journal) => (isShared(situationOf(rollout)) ? undefined : reporter.report(rollout, journal)),
  conclude: async (outcome, ...more) => (isShared(outcome) ? undefined : reporter.conclude(outcome, ...more)),
});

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

interface WriterOptions {
  readonly client: GitHubClient;
  readonly comment: 'auto' | 'true' | 'false';
  readonly warn: (text: string) => void;
  readonly commented: (url: string | null) => void;
}

interface Turn {
  readonly word: Word;
  /** The rollout, or this run's part in it, is over. */
  readonly isLast: boolean;
  /** Writes the cluster's own comment: a verdict that found no row must stand somewhere. */
  readonly alone: () => Promise<void>;
}

type Comment = (context: RunContext, text: string, isLast: boolean) => Promise<void>;

const createComment = ({ client, comment, warn, commented }: WriterOptions, group: Group): Comment => {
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
      write = sharedComment(client, place.value, group.marker(context.sha ?? ''));
    }
    const written = await write(text, isLast);
    return written.ok ? commented(written.value?.url ?? null) : trouble.meet(written.problem);
  };
};

const RESTLESS =
  'The combined report may be out of date, because other jobs kept updating while this job wrote it. The commit status of each job is current.';

/** For one row on one commit. */
const createWriter = (options: WriterOptions, place: RunContext, group: Group): ((turn: Turn) => Promise<void>) => {
  const { client, warn } = options;
  const trouble = createTrouble(`update the report of all ${group.kind}`, 'statuses: write', warn);
  const write = createComment(options, group);
  let context = place;
  let written = '';
  return async ({ word, isLast, alone }) => {
    if (trouble.isHopeless()) return alone();
    if (word.line === written) return;
    context = await resolveContext(client, context);
    const { repository, sha } = context;
    if (repository === null || sha === null) return;
    const commit = { owner: repository.owner, repo: repository.name, sha };
    const comment: Board['comment'] = (text) => write(context, withDocsLinks(text, context.actionUrl), isLast);
    const published = await publish({ client, commit, group, comment }, word);
    written = published.ok && published.value ? word.line : '';
    if (published.ok) return isLast && !published.value ? trouble.say(RESTLESS) : undefined;
    trouble.meet(published.problem);
    if (isLast || trouble.isHopeless()) await alone();
  };
};

/** A commit status to write. */
interface Word {
  readonly context: string;
  readonly standing: ControllerStatus;
  readonly line: string;
  readonly runUrl: string | null;
  /** Says only that another run is at work: must not replace what that run writes. */
  readonly isOnlyIfNew?: boolean;
}

interface Board {
  readonly client: GitHubClient;
  readonly commit: Commit;
  readonly group: Group;
  /** Keeps its trouble to itself: the statuses do not depend on it. */
  readonly comment: (text: string) => Promise<void>;
}

type Answer<Value> = Promise<Result<Value, GitHubProblem>>;

const post = async ({ client, commit }: Board, word: Word): Answer<CommitStatusRead> => {
  const answer = await client.call('POST /repos/{owner}/{repo}/statuses/{sha}', {
    ...commit,
    context: word.context,
    state: STANDINGS[word.standing].state,
    description: statusText(word.line),
    ...(word.runUrl === null ? {} : { target_url: withStatus(word.runUrl, word.standing) }),
  });
  return answer.ok ? ok(statusSeen(answer.value)) : answer;
};

/** It leads to the run of the worst. */
const wordOfAll = ({ context }: Group, { rows, line }: Drawn, runUrl: string | null): Word => {
  const standing = worstOf(rows);
  return { context, standing, line, runUrl: rows.find((row) => row.standing === standing)?.runUrl ?? runUrl };
};

const isSaid = (status: CommitStatusRead | undefined, { standing, line }: Word): boolean =>
  status?.standing === standing && status.text === withoutSubject(line);

/** A further round is needed only when another job had news during the one before. */
const ROUNDS = 10;

/**
 * GitHub has no conditional write of a comment, so no row is kept there. Each row has a commit status that only its job
 * writes; the comment and the status of all are drawn from those. Whoever drew them reads the rows again, and draws again if
 * they changed: so the last to write has drawn the newest rows. false: they never stood still.
 */
const publish = async (board: Board, word: Word): Answer<boolean> => {
  const { client, commit, group } = board;
  if (word.isOnlyIfNew === true) {
    const before = await readStatuses(client, commit, 'latest');
    if (!before.ok) return before;
    if (statusIn(before.value, word.context) !== undefined) return ok(true);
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
    const report = group.draw(commit.sha, statuses);
    const text = report.comment;
    if (text === drawn) return ok(true);
    const all = wordOfAll(group, report, word.runUrl);
    const isNews = !isSaid(statusIn(statuses, group.context), all);
    const [posted] = await Promise.all([isNews ? post(board, all) : null, board.comment(text)]);
    if (posted?.ok === false) return posted;
    if (posted !== null) written.push(posted.value);
    drawn = text;
  }
  return ok(false);
};
