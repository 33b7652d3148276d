// The `history` subcommand lists the last releases, newest first.

import type { ListedRelease } from '../../adapters/history/history-store.ts';
import { isPromotedOrPassed } from '../../base/model/outcome.ts';
import { toLogSafeJson } from '../../base/util/workflow-commands.ts';
import { toSafeLinkUrl, toSafeSingleLine } from '../../report/escape.ts';
import { toPlainText } from '../../report/inline.ts';
import { describeSearchScope } from '../../report/searched.ts';
import { formatTextTable } from '../../report/text-layout.ts';
import { readReleaseHistory } from '../bootstrap/read-history.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { isJsonOutput, printOutcome } from './print.ts';
import type { CliContext } from './subcommand.ts';
import { rewordMessageForCli } from './wording.ts';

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

const printReleaseTable = ({ terminal, programName }: CliContext, releases: readonly ListedRelease[]): void => {
  const rows = releases.map((release) =>
    listReleaseCells({ ...release, reason: rewordMessageForCli(release.reason, programName) }),
  );
  terminal.writeStdout(formatTextTable([HEADER, ...rows], terminal.getWidth('stdout')));
};

export const runHistorySubcommand = async (cli: CliContext): Promise<number> => {
  const history = await readReleaseHistory(cli.run);
  if (!history.ok) {
    printOutcome(cli, { outcome: history.problem, failedPods: [] });
    return EXIT_CODES.rejected;
  }
  const { releases, searchScope } = history.value;
  if (isJsonOutput(cli)) cli.terminal.writeStdout(toLogSafeJson({ releases }, 2));
  else if (releases.length > 0) printReleaseTable(cli, releases);
  if (releases.length === 0)
    cli.terminal.writeMessage(`No release is recorded. ${toPlainText(describeSearchScope(searchScope))}`);
  return EXIT_CODES.ok;
};
