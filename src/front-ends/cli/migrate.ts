import { renderMigrationLog } from '../../migrate/print/report.ts';
import { markdownToPlainText } from '../../report/plain-text.ts';
import { runMigrateCommand, toMigrationOutcome } from '../bootstrap/migrate.ts';
import { getCliExitCode } from './outcome-exit-code.ts';
import { isJsonOutput, printOutcome } from './print.ts';
import type { CliContext } from './subcommand.ts';

export const runMigrateSubcommand = async (cli: CliContext): Promise<number> => {
  const translation = await runMigrateCommand(cli.run);
  const outcome = toMigrationOutcome(translation);
  if (translation.ok) {
    const print = isJsonOutput(cli) ? cli.terminal.writeStderr : cli.terminal.writeStdout;
    const width = cli.terminal.getWidth(isJsonOutput(cli) ? 'stderr' : 'stdout');
    print(markdownToPlainText(renderMigrationLog(translation.value), width));
  }
  if (!translation.ok || isJsonOutput(cli)) printOutcome(cli, { outcome, failedPods: [] });
  return getCliExitCode(outcome, true);
};
