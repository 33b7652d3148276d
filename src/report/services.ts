// Renders the pull request comment that the services of a monorepo share.
import {
  findWorstReleaseStatus,
  RELEASE_STATUS_DISPLAY,
  type ReleaseStatusRow,
  renderSharedStatusComment,
} from './clusters.ts';
import { type InlineText, inlineText } from './inline.ts';
import { formatTruncatedNameList } from './numbers.ts';

export interface ServicesReport {
  readonly namespaces: readonly string[];
  readonly cluster: string;
  readonly commit: string;
  readonly rows: readonly ReleaseStatusRow[];
}

/** Builds a headline such as `🔴 production: cart rolled back · 1 of 3 services done, 1 not started`. */
export const buildServicesHeadline = ({ cluster, rows }: ServicesReport): InlineText => {
  const worst = findWorstReleaseStatus(rows);
  const { sign, words } = RELEASE_STATUS_DISPLAY[worst];
  const listNamesWithStatus = (status: ReleaseStatusRow['releaseStatus']): readonly string[] =>
    rows.filter((row) => row.releaseStatus === status).map(({ name }) => name);
  const names = formatTruncatedNameList(listNamesWithStatus(worst));
  if (rows.length === 1) return inlineText`${sign} ${cluster}: ${names} ${words}`;
  if (worst === 'done') return inlineText`${sign} ${cluster}: all ${rows.length} services done`;
  const doneText = `${listNamesWithStatus('done').length} of ${rows.length} services done`;
  if (worst === 'not-started')
    return inlineText`${RELEASE_STATUS_DISPLAY.running.sign} ${cluster}: ${doneText} · ${names} ${words}`;
  const notStartedCount = listNamesWithStatus('not-started').length;
  return inlineText`${sign} ${cluster}: ${names} ${words} · ${doneText}${notStartedCount === 0 ? '' : `, ${notStartedCount} not started`}`;
};

const MIXED_OUTCOME_ADVICE =
  'Services that are done keep the new version. Use the `rollback` command to revert them. The report of each run has its metrics and next steps.';

export const renderServicesComment = (report: ServicesReport): string =>
  renderSharedStatusComment({
    ...report,
    headline: buildServicesHeadline(report),
    subject: report.namespaces.join(', '),
    nameColumnTitle: 'Service',
    mixedResultAdvice: MIXED_OUTCOME_ADVICE,
  });
