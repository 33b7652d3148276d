// Runs the CLI subcommands that can change a rollout.
import { confirm } from '@clack/prompts';
import type { RunIds } from '../bootstrap/compose.ts';
import { executeActionOrCliCommand, generateRunIds } from '../bootstrap/execute.ts';
import { getOutcomeReason, getOutcomeStatus } from '../report/result.ts';
import { EXIT_CODES, getCliExitCode } from './exit-codes.ts';
import { withInputValues } from './invocation.ts';
import { createLiveView } from './live.ts';
import { formatTerminalReport, printOutcome, saveFullReport } from './print.ts';
import type { CliContext } from './subcommand.ts';

export const runRolloutSubcommand = async (cli: CliContext, ids: RunIds = generateRunIds()): Promise<number> => {
  const { watch, stop } = createLiveView(cli);
  const { reporting, result, spec } = await executeActionOrCliCommand({ ...cli.run, watch }, ids).finally(stop);
  const hasRun = reporting.journal.entries().length > 0;
  if (hasRun) cli.terminal.err('');
  printOutcome(cli, result, reporting);
  if (hasRun) await saveFullReport(cli, result, reporting);
  await reporting.timeouts.withShortTimeouts(() =>
    reporting.reports.conclude(result.outcome, reporting.journal.entries(), result.pods),
  );
  // For the `abort` subcommand, an aborted rollout is a success.
  return getCliExitCode(result.outcome, spec?.command !== 'abort' && (spec?.failOnRollback ?? true));
};

export const confirmAndRunRelease = async (cli: CliContext): Promise<number> => {
  const { run, terminal, name } = cli;
  if (cli.options['yes'] === true) return runRolloutSubcommand(cli);
  if (!terminal.isInteractive) {
    terminal.err(`Error: There is no terminal to confirm the release. Add --yes, or use \`${name} plan\``, 'red');
    return EXIT_CODES.rejected;
  }
  const ids = generateRunIds();
  const { result, reporting } = await executeActionOrCliCommand(withInputValues(run, { command: 'plan' }), ids);
  // `plan` is rejected if another rollout is open, but `run` can still proceed. It waits for that rollout, resumes it
  // or rolls it back.
  if (getOutcomeStatus(result.outcome) !== 'planned' && getOutcomeReason(result.outcome).code !== 'lock-held') {
    printOutcome(cli, result, reporting);
    return getCliExitCode(result.outcome, true);
  }
  terminal.err(formatTerminalReport(cli, result, reporting));
  const confirmation = await confirm({
    message: 'Start the rollout?',
    initialValue: false,
    output: process.stderr,
    signal: run.cancelled,
  });
  if (confirmation === true) return runRolloutSubcommand(cli, ids);
  terminal.err('Nothing was changed');
  return confirmation === false ? EXIT_CODES.rejected : EXIT_CODES.interrupted;
};
