// The `history` subcommand lists the last releases, newest first.

import type { ListedRelease } from '../../adapters/history/history-store.ts';
import { isPromotedOrPassed } from '../../base/model/outcome.ts';
import { toLogSafeJson } from '../../base/util/workflow-commands.ts';
import { toSafeLinkUrl, toSafeSingleLine } from '../../report/escape.ts';
import { toPlainText } from '../../report/inline.ts';
import { describeSearchScope } from '../../report/searched.ts';
import { readReleaseHistory } from '../bootstrap/read-history.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { isJsonOutput, printOutcome } from './print.ts';
import type { CliContext } from './subcommand.ts';

const MAX_CELL_LENGTH = 60;

const formatDeploymentName = ({ namespace, deployment }: ListedRelease): string => `${namespace}/${deployment}`;

const listReleaseCells = (release: ListedRelease): readonly string[] => {
  const { finishedAt, version, isRollback, status, reasonCode, actor, runUrl } = release;
  const texts = [
    finishedAt.slice(0, 16).replace('T', ' '),
    formatDeploymentName(release),
    isRollback ? `rollback to ${version}` : version,
    status,
    reasonCode,
    actor ?? '',
  ];
  return [...texts.map((text) => toSafeSingleLine(text, MAX_CELL_LENGTH) || '-'), toSafeLinkUrl(runUrl ?? '') ?? '-'];
};

/** The full reason of a release that was not promoted is too long for a column, so it gets its own line. */
export const formatReleaseHistory = (releases: readonly ListedRelease[]): string => {
  const header = ['ENDED (UTC)', 'DEPLOYMENT', 'VERSION', 'OUTCOME', 'REASON', 'BY', 'LINK'];
  const rows = [header, ...releases.map(listReleaseCells)];
  const widths = header.map((_, column) => Math.max(...rows.map((cells) => cells[column]?.length ?? 0)));
  const formatRow = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  const lines = [formatRow(header)];
  for (const release of releases) {
    lines.push(formatRow(listReleaseCells(release)));
    if (!isPromotedOrPassed(release.status)) lines.push(`  ${toSafeSingleLine(release.reason)}`);
  }
  return lines.join('\n');
};

export const runHistorySubcommand = async (cli: CliContext): Promise<number> => {
  const history = await readReleaseHistory(cli.run);
  if (!history.ok) {
    printOutcome(cli, { outcome: history.problem, failedPods: [] });
    return EXIT_CODES.rejected;
  }
  const { releases, searchScope } = history.value;
  if (isJsonOutput(cli)) cli.terminal.writeStdout(toLogSafeJson({ releases }, 2));
  else if (releases.length > 0) cli.terminal.writeStdout(formatReleaseHistory(releases));
  if (releases.length === 0)
    cli.terminal.writeStderr(`No release is recorded. ${toPlainText(describeSearchScope(searchScope))}`);
  return EXIT_CODES.ok;
};
