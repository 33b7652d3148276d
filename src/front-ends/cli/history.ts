// The `history` subcommand lists the last releases, newest first.

import { type ListedRelease, MAX_HISTORY_LENGTH } from '../../adapters/history/history-store.ts';
import type { SearchScope } from '../../base/model/outcome.ts';
import { isPromotedOrPassed } from '../../base/model/outcome.ts';
import { toLogSafeJson } from '../../base/util/workflow-commands.ts';
import { toSafeLinkUrl, toSafeSingleLine } from '../../report/escape.ts';
import { toPlainText } from '../../report/inline.ts';
import { describeSearchScope } from '../../report/searched.ts';
import { formatTextTable } from '../../report/text-layout.ts';
import { readReleaseHistory } from '../bootstrap/read-history.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { mergeSearchScopes, warnOfUnreadableApp } from './other-apps.ts';
import { isJsonOutput, printOutcome } from './print.ts';
import type { CliContext } from './subcommand.ts';

const HEADER = ['ENDED (UTC)', 'DEPLOYMENT', 'VERSION', 'OUTCOME', 'REASON', 'BY', 'LINK'];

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
  const cells = [...texts.map((text) => toSafeSingleLine(text) || '-'), toSafeLinkUrl(runUrl ?? '') ?? '-'];
  // The full reason is too long for a column, so it has no header and gets its own line.
  if (!isPromotedOrPassed(status)) cells.push(toSafeSingleLine(release.reason));
  return cells;
};

const printReleaseTable = ({ terminal }: CliContext, releases: readonly ListedRelease[]): void => {
  const rows = releases.map(listReleaseCells);
  const width = terminal.getWidth('stdout');
  // Scripts read the columns of a release from one line, so a pipe has no limit.
  terminal.writeStdout(formatTextTable([HEADER, ...rows], Number.isFinite(width) ? width : null));
};

export const runHistorySubcommand = async (cli: CliContext): Promise<number> => {
  const history = await readReleaseHistory(cli.run);
  if (!history.ok) {
    printOutcome(cli, { outcome: history.problem, failedPods: [] });
    return EXIT_CODES.rejected;
  }
  const releases = [...history.value.releases];
  const otherScopes: SearchScope[] = [];
  for (const app of await cli.listOtherApps()) {
    const other = await readReleaseHistory(app);
    if (other.ok) {
      releases.push(...other.value.releases);
      otherScopes.push(other.value.searchScope);
    } else warnOfUnreadableApp(app, other.problem);
  }
  releases.sort((a, b) => b.finishedAt.localeCompare(a.finishedAt)).splice(MAX_HISTORY_LENGTH);
  const searchScope = mergeSearchScopes(history.value.searchScope, otherScopes);
  if (isJsonOutput(cli)) cli.terminal.writeStdout(toLogSafeJson({ releases }, 2));
  else if (releases.length > 0) printReleaseTable(cli, releases);
  if (releases.length === 0)
    cli.terminal.writeMessage(`No release is recorded. ${toPlainText(describeSearchScope(searchScope))}`);
  return EXIT_CODES.ok;
};
