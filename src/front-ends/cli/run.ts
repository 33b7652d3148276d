// Runs the CLI subcommands that can change a rollout.

import { confirm } from '@clack/prompts';
import { formatWarningText } from '../../base/findings/finding.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { JobResult, RunOutcome } from '../../base/model/outcome.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import { formatDuration } from '../../base/util/format.ts';
import { estimateMinRolloutDuration } from '../../core/rollout/plan.ts';
import { isRollbackRelease } from '../../core/rollout/run.ts';
import { getOutcomeReason, getOutcomeStatus } from '../../report/result.ts';
import type { RunIds } from '../bootstrap/compose.ts';
import { executeActionOrCliCommand, generateRunIds } from '../bootstrap/execute.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { withInputValues } from './invocation.ts';
import { createLiveView } from './live.ts';
import { describeOtherOpenRollouts, withOtherRolloutsAsAdvice } from './other-apps.ts';
import { getCliExitCode } from './outcome-exit-code.ts';
import { formatTerminalReport, isJsonOutput, printOutcome, saveFullReport } from './print.ts';
import type { CliContext } from './subcommand.ts';

/** The pre-flight warnings are already on the screen, from the plan or the log. The full report still has them. */
const withoutPreflightWarnings = (result: JobResult, journal: readonly JournalEntry[]): JobResult => {
  const { outcome } = result;
  if (outcome.kind !== 'finished') return result;
  const loggedTexts = journal.filter(({ group }) => group === 'Prepare').map(({ text }) => text);
  const warnings = outcome.rollout.record.warnings.filter((text) => !loggedTexts.includes(text));
  return { ...result, outcome: { ...outcome, rollout: updateRollout(outcome.rollout, { record: { warnings } }) } };
};

/** Keeps the log from repeating the warnings of a plan that the user has just confirmed. */
const withoutPlanWarningsInLog = (cli: CliContext, planOutcome: RunOutcome): CliContext => {
  const shownTexts = planOutcome.kind === 'planned' ? planOutcome.details.findings.map(formatWarningText) : [];
  const { log } = cli.run;
  const logEntry = (entry: JournalEntry): void => {
    if (entry.level !== 'warning' || !shownTexts.includes(entry.text)) log.entry(entry);
  };
  return { ...cli, run: { ...cli.run, log: { ...log, entry: logEntry } } };
};

/** `rollback` never asks, because a script in a pseudo-terminal would hang. The log prints this notice only once. */
const announceRollbackSteps = ({ run }: CliContext, { plan, phase }: Rollout): void => {
  const { command, 'skip-analysis': skipAnalysis = 'false' } = run.inputs.values;
  if (command !== 'rollback' || skipAnalysis.toLowerCase() !== 'false') return;
  if (phase !== 'preparing' || plan.controller !== undefined || !isRollbackRelease(plan.target)) return;
  run.log.warning(
    `This rollback goes through the canary steps, and takes at least ${formatDuration(estimateMinRolloutDuration(plan))}. In an incident, abort it and run it again with --skip-analysis`,
  );
};

export const runRolloutSubcommand = async (cli: CliContext, ids: RunIds = generateRunIds()): Promise<number> => {
  const liveView = createLiveView(cli);
  const onRolloutUpdate = (rollout: Rollout): void => {
    announceRollbackSteps(cli, rollout);
    liveView.onRolloutUpdate(rollout);
  };
  const execution = await executeActionOrCliCommand({ ...cli.run, onRolloutUpdate }, ids).finally(liveView.stop);
  const { reporting, spec } = execution;
  let { result } = execution;
  const isAppIdle = result.outcome.kind === 'rejected' && result.outcome.reason.code === 'no-rollout';
  if (isAppIdle) result = withOtherRolloutsAsAdvice(result, await describeOtherOpenRollouts(cli));
  cli.terminal.showProgress('Sending the reports');
  const hasRun = reporting.journal.entries().length > 0;
  if (hasRun) cli.terminal.writeStderr('');
  const sharesScreenWithLog = cli.terminal.isLive && !isJsonOutput(cli);
  printOutcome(
    cli,
    sharesScreenWithLog ? withoutPreflightWarnings(result, reporting.journal.entries()) : result,
    reporting,
  );
  if (hasRun) await saveFullReport(cli, result, reporting);
  await reporting.timeouts.withShortTimeouts(() =>
    reporting.reporterGroup.conclude(result.outcome, reporting.journal.entries(), result.failedPods),
  );
  if (!isAppIdle) for (const message of await describeOtherOpenRollouts(cli)) cli.run.log.warning(message);
  // For the `abort` subcommand, an aborted rollout is a success.
  return getCliExitCode(result.outcome, spec?.command !== 'abort' && (spec?.failOnRollback ?? true));
};

const runRelease = (cli: CliContext, ids?: RunIds): Promise<number> => {
  cli.terminal.showProgress('Checking and releasing the new version');
  return runRolloutSubcommand(cli, ids);
};

export const confirmAndRunRelease = async (cli: CliContext): Promise<number> => {
  const { run, terminal, programName } = cli;
  if (cli.options['yes'] === true) return runRelease(cli);
  if (!terminal.isInteractive) {
    terminal.writeMessage(
      `Error: There is no terminal to confirm the release. Add --yes, or use \`${programName} plan\``,
      'red',
    );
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
  terminal.writeStderr(formatTerminalReport(cli, 'stderr', result, reporting));
  terminal.showProgress(null);
  const confirmation = await confirm({
    message: 'Start the rollout?',
    initialValue: false,
    output: process.stderr,
    signal: run.cancelSignal,
  });
  if (confirmation === true) return runRelease(withoutPlanWarningsInLog(cli, result.outcome), ids);
  terminal.writeStderr('Nothing was changed');
  return confirmation === false ? EXIT_CODES.rejected : EXIT_CODES.interrupted;
};
