import type { Rollout } from '../base/model/rollout.ts';
import { COMMENT_SIZE_LIMIT } from './document.ts';
import { truncateWithEllipsis } from './escape.ts';
import {
  buildWorkflowRunLink,
  EMPTY_INLINE_TEXT,
  type InlineText,
  inlineCode,
  inlineText,
  toMarkdown,
} from './inline.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { formatTruncatedNameList } from './numbers.ts';
import { getOutcomeStatus } from './result.ts';
import { ROLLBACK_DOCS_HINT } from './rollback.ts';
import { type ReportSubject, wasRolloutAborted } from './subject.ts';

/**
 * The icon and label of each release status in a cluster, worst first. `state` is the matching GitHub commit status.
 */
export const RELEASE_STATUS_DISPLAY = {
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

export type ClusterReleaseStatus = keyof typeof RELEASE_STATUS_DISPLAY;

export const RELEASE_STATUSES_WORST_FIRST = Object.keys(RELEASE_STATUS_DISPLAY) as readonly ClusterReleaseStatus[];

export const toReportSubject = (rollout: Rollout): ReportSubject => ({
  kind: rollout.record.finishedAt === null ? 'running' : 'finished',
  rollout,
});

/**
 * Returns the status of the release in one cluster. Returns null for `command: plan` and for commands such as `pause`,
 * which have no release status.
 */
export const getClusterReleaseStatus = (subject: ReportSubject): ClusterReleaseStatus | null => {
  if (subject.kind === 'running') {
    const { phase, promotion, control } = subject.rollout;
    // A cluster that was cancelled because another one failed is shown as aborted, so that it does not look like the
    // cause.
    if (phase === 'rolling-back' || promotion.isUndoing)
      return wasRolloutAborted(subject.rollout) ? 'aborted' : 'rolling-back';
    return control.waits.length > 0 ? 'waiting' : 'running';
  }
  const status = getOutcomeStatus(subject);
  if (status === 'planned' || status === 'accepted') return null;
  if (status === 'promoted' || status === 'passed' || status === 'unchanged') return 'done';
  return status === 'paused' ? 'waiting' : status;
};

/** One table row, for a cluster or for a service of a monorepo. */
export interface ReleaseStatusRow {
  readonly name: string;
  /** The wave number, starting at 1. Null if the row belongs to no wave of the `clusters` input. */
  readonly wave: number | null;
  readonly releaseStatus: ClusterReleaseStatus;
  /** The status description. It is untrusted text and must be escaped. */
  readonly text: string;
  readonly runUrl: string | null;
}

export interface ClustersReport {
  readonly namespace: string;
  readonly deployment: string;
  readonly commit: string;
  readonly rows: readonly ReleaseStatusRow[];
}

export const findWorstReleaseStatus = (rows: readonly ReleaseStatusRow[]): ClusterReleaseStatus =>
  RELEASE_STATUSES_WORST_FIRST.find((status) => rows.some((row) => row.releaseStatus === status)) ?? 'not-started';

/** Builds a headline such as `🔴 checkout: rolled back in us-east · done in 1 of 3 clusters, 1 not started`. */
export const buildClustersHeadline = ({ deployment, rows }: ClustersReport): InlineText => {
  const worst = findWorstReleaseStatus(rows);
  const { sign, words } = RELEASE_STATUS_DISPLAY[worst];
  const listNamesWithStatus = (status: ClusterReleaseStatus): readonly string[] =>
    rows.filter((row) => row.releaseStatus === status).map(({ name }) => name);
  if (worst === 'done' && rows.length > 1)
    return inlineText`${sign} ${deployment}: done in all ${rows.length} clusters`;
  const clusterNames = formatTruncatedNameList(listNamesWithStatus(worst));
  if (rows.length === 1) return inlineText`${sign} ${deployment}: ${words} in ${clusterNames}`;
  const doneText = `done in ${listNamesWithStatus('done').length} of ${rows.length} clusters`;
  if (worst === 'not-started')
    return inlineText`${RELEASE_STATUS_DISPLAY.running.sign} ${deployment}: ${doneText} · ${words} in ${clusterNames}`;
  const notStartedCount = listNamesWithStatus('not-started').length;
  return inlineText`${sign} ${deployment}: ${words} in ${clusterNames} · ${doneText}${notStartedCount === 0 ? '' : `, ${notStartedCount} not started`}`;
};

const renderReleaseStatusTable = (
  column: string,
  rows: readonly ReleaseStatusRow[],
  hasFullDetails: (row: ReleaseStatusRow) => boolean,
): string => {
  const columns: TableColumn<ReleaseStatusRow>[] = [
    { title: '', renderCell: (row) => inlineText`${RELEASE_STATUS_DISPLAY[row.releaseStatus].sign}` },
    {
      title: 'Wave',
      isShown: rows.some(({ wave }) => wave !== null && wave > 1),
      renderCell: (row) => inlineText`${row.wave ?? ''}`,
    },
    { title: column, renderCell: (row) => inlineCode(row.name) },
    {
      title: 'Status',
      renderCell: (row) =>
        inlineText`${hasFullDetails(row) ? truncateWithEllipsis(row.text, 140) : RELEASE_STATUS_DISPLAY[row.releaseStatus].words}`,
    },
    {
      title: 'Report',
      renderCell: (row) => (hasFullDetails(row) ? buildWorkflowRunLink(row.runUrl ?? '') : null) ?? EMPTY_INLINE_TEXT,
    },
  ];
  return renderMarkdownTable(columns, rows);
};

const isFailedReleaseRow = ({ releaseStatus }: ReleaseStatusRow): boolean =>
  ['failure', 'error'].includes(RELEASE_STATUS_DISPLAY[releaseStatus].state);

const MIXED_OUTCOME_ADVICE =
  'Clusters that are done keep the new version. Use the `rollback` command to revert them. The report of each run has its metrics and next steps.';

interface SharedCommentContent {
  readonly headline: InlineText;
  readonly subject: string;
  readonly commit: string;
  readonly nameColumnTitle: string;
  readonly rows: readonly ReleaseStatusRow[];
  /** The advice that is shown if the release succeeded in some clusters or services and failed in others. */
  readonly mixedResultAdvice: string;
}

/**
 * Renders a pull request comment that several jobs share, without the hidden HTML comment that identifies it. The text
 * depends only on the table rows and not on the time, so every job renders the same text. If it is too long, rows lose
 * their descriptions, but no row is dropped.
 */
export const renderSharedStatusComment = ({
  headline,
  subject,
  commit,
  nameColumnTitle,
  rows,
  mixedResultAdvice,
}: SharedCommentContent): string => {
  const isMixed = rows.some(isFailedReleaseRow) && rows.some(({ releaseStatus }) => releaseStatus === 'done');
  const renderWithDetails = (hasFullDetails: (row: ReleaseStatusRow) => boolean): string => {
    const blocks = [
      `### ${toMarkdown(headline)}`,
      toMarkdown(inlineText`${inlineCode(subject)} · commit ${inlineCode(commit.slice(0, 7))}`),
      renderReleaseStatusTable(nameColumnTitle, rows, hasFullDetails),
    ];
    if (isMixed) blocks.push(mixedResultAdvice);
    if (rows.some(({ releaseStatus }) => releaseStatus === 'rolled-back')) blocks.push(ROLLBACK_DOCS_HINT);
    return `${blocks.join('\n\n')}\n`;
  };
  const fittingText = [() => true, isFailedReleaseRow]
    .map(renderWithDetails)
    .find((text) => text.length <= COMMENT_SIZE_LIMIT.maximum);
  return fittingText ?? renderWithDetails(() => false);
};

export const renderClustersComment = (report: ClustersReport): string =>
  renderSharedStatusComment({
    ...report,
    headline: buildClustersHeadline(report),
    subject: `${report.namespace}/${report.deployment}`,
    nameColumnTitle: 'Cluster',
    mixedResultAdvice: MIXED_OUTCOME_ADVICE,
  });
