import { markdownTable } from 'markdown-table';
import type { Rollout } from '../rollout/model/rollout.ts';
import { COMMENT_LIMIT } from './document.ts';
import { cut } from './escape.ts';
import { code, type Inline, NOTHING, runLink, say, toMarkdown } from './inline.ts';
import { statusOf } from './result.ts';
import { SEE_ROLLED_BACK } from './rollback.ts';
import { type Situation, wasAborted } from './subject.ts';

/**
 * The icon and label of each release status in a cluster, worst first. `state` is the matching GitHub commit status.
 */
export const STANDINGS = {
  halted: { sign: '⛔', words: 'halted', state: 'error' },
  'rolled-back': { sign: '🔴', words: 'rolled back', state: 'failure' },
  'rolling-back': { sign: '🔴', words: 'rolling back', state: 'failure' },
  rejected: { sign: '🚫', words: 'refused', state: 'failure' },
  aborted: { sign: '⏹️', words: 'aborted', state: 'failure' },
  waiting: { sign: '🟠', words: 'waiting', state: 'pending' },
  running: { sign: '🟡', words: 'in progress', state: 'pending' },
  'not-started': { sign: '⚪', words: 'not started', state: 'pending' },
  done: { sign: '🟢', words: 'done', state: 'success' },
} as const;

export type ControllerStatus = keyof typeof STANDINGS;

export const WORST_FIRST = Object.keys(STANDINGS) as readonly ControllerStatus[];

export const situationOf = (rollout: Rollout): Situation => ({
  kind: rollout.finishedAt === null ? 'running' : 'finished',
  rollout,
});

/** Returns null for a plan or a control command, because neither has a release status. */
export const statusOfRelease = (subject: Situation): ControllerStatus | null => {
  if (subject.kind === 'running') {
    const { phase, undoes, waits } = subject.rollout;
    // A cluster that was cancelled because another one failed is shown as aborted, so that it does not look like the
    // cause.
    if (phase === 'rolling-back' || undoes) return wasAborted(subject.rollout) ? 'aborted' : 'rolling-back';
    return waits.length > 0 ? 'waiting' : 'running';
  }
  const status = statusOf(subject);
  if (status === 'planned' || status === 'accepted') return null;
  if (status === 'promoted' || status === 'unchanged') return 'done';
  return status === 'paused' ? 'waiting' : status;
};

/** One table row, for a cluster or for a service of a monorepo. */
export interface Row {
  readonly name: string;
  /** The wave number, starting at 1. Null if the row belongs to no wave of the `clusters` input. */
  readonly wave: number | null;
  readonly standing: ControllerStatus;
  /** The status description. It is untrusted text and must be escaped. */
  readonly text: string;
  readonly runUrl: string | null;
}

export interface ClustersReport {
  readonly namespace: string;
  readonly deployment: string;
  readonly commit: string;
  readonly rows: readonly Row[];
}

export const worstOf = (rows: readonly Row[]): ControllerStatus =>
  WORST_FIRST.find((status) => rows.some((row) => row.standing === status)) ?? 'not-started';

const MAX_LISTED_NAMES = 3;

export const firstNames = (names: readonly string[]): string =>
  `${names.slice(0, MAX_LISTED_NAMES).join(', ')}${names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''}`;

/** Builds a headline such as `🔴 checkout: rolled back in us-east · done in 1 of 3 clusters, 1 not started`. */
export const clustersLine = ({ deployment, rows }: ClustersReport): Inline => {
  const worst = worstOf(rows);
  const { sign, words } = STANDINGS[worst];
  const listNamesWithStatus = (status: ControllerStatus): readonly string[] =>
    rows.filter((row) => row.standing === status).map(({ name }) => name);
  if (worst === 'done' && rows.length > 1) return say`${sign} ${deployment}: done in all ${rows.length} clusters`;
  const clusterNames = firstNames(listNamesWithStatus(worst));
  if (rows.length === 1) return say`${sign} ${deployment}: ${words} in ${clusterNames}`;
  const doneText = `done in ${listNamesWithStatus('done').length} of ${rows.length} clusters`;
  if (worst === 'not-started')
    return say`${STANDINGS.running.sign} ${deployment}: ${doneText} · ${words} in ${clusterNames}`;
  const notStartedCount = listNamesWithStatus('not-started').length;
  return say`${sign} ${deployment}: ${words} in ${clusterNames} · ${doneText}${notStartedCount === 0 ? '' : `, ${notStartedCount} not started`}`;
};

const renderReleaseStatusTable = (
  column: string,
  rows: readonly Row[],
  hasFullDetails: (row: Row) => boolean,
): string => {
  const hasWaves = rows.some(({ wave }) => wave !== null && wave > 1);
  const lines = rows.map((row) =>
    [
      say`${STANDINGS[row.standing].sign}`,
      ...(hasWaves ? [say`${row.wave ?? ''}`] : []),
      code(row.name),
      say`${hasFullDetails(row) ? cut(row.text, 140) : STANDINGS[row.standing].words}`,
      (hasFullDetails(row) ? runLink(row.runUrl ?? '') : null) ?? NOTHING,
    ].map(toMarkdown),
  );
  const header = ['', ...(hasWaves ? ['Wave'] : []), column, 'Status', 'Report'];
  return markdownTable([header, ...lines], { alignDelimiters: false });
};

const isFailedReleaseRow = ({ standing }: Row): boolean => ['failure', 'error'].includes(STANDINGS[standing].state);

const MIXED_OUTCOME_ADVICE =
  'Clusters that are done keep the new version. Use `command: rollback` to revert them. The report of each run has its metrics and next steps.';

interface SharedCommentContent {
  readonly headline: Inline;
  readonly subject: string;
  readonly commit: string;
  readonly column: string;
  readonly rows: readonly Row[];
  /** The advice that is shown if some rows are done and others failed. */
  readonly mixed: string;
}

/**
 * Renders a pull request comment that several jobs share, without its hidden marker. The text depends only on the rows
 * and not on the time, so every job renders the same text. If it is too long, rows lose their descriptions, but no row
 * is dropped.
 */
export const renderRows = ({ headline, subject, commit, column, rows, mixed }: SharedCommentContent): string => {
  const isMixed = rows.some(isFailedReleaseRow) && rows.some(({ standing }) => standing === 'done');
  const renderWithDetails = (hasFullDetails: (row: Row) => boolean): string =>
    `${[
      `### ${toMarkdown(headline)}`,
      toMarkdown(say`${code(subject)} · commit ${code(commit.slice(0, 7))}`),
      renderReleaseStatusTable(column, rows, hasFullDetails),
      ...(isMixed ? [mixed] : []),
      ...(rows.some(({ standing }) => standing === 'rolled-back') ? [SEE_ROLLED_BACK] : []),
    ].join('\n\n')}\n`;
  const fittingText = [() => true, isFailedReleaseRow]
    .map(renderWithDetails)
    .find((text) => text.length <= COMMENT_LIMIT.maximum);
  return fittingText ?? renderWithDetails(() => false);
};

export const renderClusters = (report: ClustersReport): string =>
  renderRows({
    ...report,
    headline: clustersLine(report),
    subject: `${report.namespace}/${report.deployment}`,
    column: 'Cluster',
    mixed: MIXED_OUTCOME_ADVICE,
  });
