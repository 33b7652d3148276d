// Runs the CLI subcommands that can change a rollout.
import { confirm } from '@clack/prompts';
import type { Ids } from '../frontend/compose.ts';
import { execute, newIds } from '../frontend/execute.ts';
import { reasonOf, statusOf } from '../report/result.ts';
import { EXIT, exitCodeOf } from './exit-codes.ts';
import { withValues } from './invocation.ts';
import { liveView } from './live.ts';
import { keepReport, printOutcome, reportText } from './print.ts';
import type { Cli } from './subcommand.ts';

export const runCommand = async (cli: Cli, ids: Ids = newIds()): Promise<number> => {
  const { watch, stop } = liveView(cli);
  const { reporting, ended, asked: spec } = await execute({ ...cli.run, watch }, ids).finally(stop);
  const hasRun = reporting.journal.entries().length > 0;
  if (hasRun) cli.terminal.err('');
  printOutcome(cli, ended, reporting);
  if (hasRun) await keepReport(cli, ended, reporting);
  await reporting.waits.during(() =>
    reporting.reports.conclude(ended.outcome, reporting.journal.entries(), ended.pods),
  );
  // For the `abort` subcommand, an aborted rollout is a success.
  return exitCodeOf(ended.outcome, spec?.command !== 'abort' && (spec?.failOnRollback ?? true));
};

export const confirmAndRun = async (cli: Cli): Promise<number> => {
  const { run, terminal, name } = cli;
  if (cli.options['yes'] === true) return runCommand(cli);
  if (!terminal.isInteractive) {
    terminal.err(`Error: There is no terminal to confirm the release. Add --yes, or use \`${name} plan\``, 'red');
    return EXIT.rejected;
  }
  const ids = newIds();
  const { ended, reporting } = await execute(withValues(run, { command: 'plan' }), ids);
  // `plan` is rejected if another rollout is open, but `run` can still proceed. It waits for that rollout, resumes it
  // or rolls it back.
  if (statusOf(ended.outcome) !== 'planned' && reasonOf(ended.outcome).code !== 'lock-held') {
    printOutcome(cli, ended, reporting);
    return exitCodeOf(ended.outcome, true);
  }
  terminal.err(reportText(cli, ended, reporting));
  const confirmation = await confirm({
    message: 'Start the rollout?',
    initialValue: false,
    output: process.stderr,
    signal: run.cancelled,
  });
  if (confirmation === true) return runCommand(cli, ids);
  terminal.err('Nothing was changed');
  return confirmation === false ? EXIT.rejected : EXIT.interrupted;
};
