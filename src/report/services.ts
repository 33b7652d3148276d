// Renders the pull request comment that the services of a monorepo share.
import { firstNames, type Row, renderRows, STANDINGS, worstOf } from './clusters.ts';
import { type Inline, say } from './inline.ts';

export interface ServicesReport {
  readonly namespaces: readonly string[];
  readonly cluster: string;
  readonly commit: string;
  readonly rows: readonly Row[];
}

/** Builds a headline such as `🔴 production: cart rolled back · 1 of 3 services done, 1 not started`. */
export const servicesLine = ({ cluster, rows }: ServicesReport): Inline => {
  const worst = worstOf(rows);
  const { sign, words } = STANDINGS[worst];
  const listNamesWithStatus = (status: Row['standing']): readonly string[] =>
    rows.filter((row) => row.standing === status).map(({ name }) => name);
  const names = firstNames(listNamesWithStatus(worst));
  if (rows.length === 1) return say`${sign} ${cluster}: ${names} ${words}`;
  if (worst === 'done') return say`${sign} ${cluster}: all ${rows.length} services done`;
  const doneText = `${listNamesWithStatus('done').length} of ${rows.length} services done`;
  if (worst === 'not-started') return say`${STANDINGS.running.sign} ${cluster}: ${doneText} · ${names} ${words}`;
  const notStartedCount = listNamesWithStatus('not-started').length;
  return say`${sign} ${cluster}: ${names} ${words} · ${doneText}${notStartedCount === 0 ? '' : `, ${notStartedCount} not started`}`;
};

const MIXED_OUTCOME_ADVICE =
  'Services that are done keep the new version. Use `command: rollback` to revert them. The report of each run has its metrics and next steps.';

export const renderServices = (report: ServicesReport): string =>
  renderRows({
    ...report,
    headline: servicesLine(report),
    subject: report.namespaces.join(', '),
    column: 'Service',
    mixed: MIXED_OUTCOME_ADVICE,
  });
