// Prints a run's outcome, either as the report in plain text or as the `result` output in JSON.

import { createJobSummaryWriter } from '../../adapters/github/reporters.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import type { Finding } from '../../base/findings/finding.ts';
import type { JobResult, RunOutcome } from '../../base/model/outcome.ts';
import { toLogSafeJson } from '../../base/util/workflow-commands.ts';
import { findInputDefinition } from '../../config/inputs/inputs.ts';
import { buildReportDocument, type ReportOptions, renderJobSummary } from '../../report/comment.ts';
import { renderReportDocument, SUMMARY_SIZE_LIMIT } from '../../report/document.ts';
import { toPlainText } from '../../report/inline.ts';
import { markdownToPlainText } from '../../report/plain-text.ts';
import { buildResultOutput, type ResultJson } from '../../report/result.ts';
import { wrapText } from '../../report/text-layout.ts';
import type { ReportingContext } from '../bootstrap/reporting.ts';
import type { CliContext } from './subcommand.ts';

/** The CLI is installed without the manual, so reports link to its pages. */
const MANUAL_BASE_URL = 'https://github.com/OWNER/canary-rollout/blob/v1';

export const isJsonOutput = ({ options }: CliContext): boolean => options['output'] === 'json';

export const buildResultJson = ({ outcome }: JobResult, reporting?: ReportingContext): ResultJson =>
  buildResultOutput(outcome, reporting?.clusterLabel.cluster, reporting?.earlyWarnings.loggedWarnings);

/** In the CLI, an error in an input is attributed to the input's flag, such as `--weights`. */
const withCliFlagNamesInFindings = (outcome: RunOutcome): RunOutcome => {
  if (outcome.kind !== 'rejected') return outcome;
  const withFlagLocation = (finding: Finding): Finding =>
    finding.position !== undefined && findInputDefinition(finding.position.file) !== null
      ? { ...finding, where: `--${finding.where}` }
      : finding;
  return { ...outcome, findings: outcome.findings.map(withFlagLocation) };
};

const buildCliReportOptions = (
  cliName: string,
  { failedPods }: JobResult,
  reporting?: ReportingContext,
): ReportOptions => ({
  ...reporting?.clusterLabel,
  now: systemClock.now(),
  journal: [],
  cliName,
  pods: failedPods,
  showsPodLogs: true,
  actionUrl: MANUAL_BASE_URL,
});

/** Helps somebody on call, whose terminal is outside the app's repository, to find a rollout. */
const suggestWhereToLook = (outcome: RunOutcome, program: string, command: string): string | null => {
  if (!['status', 'abort', 'pause', 'resume', 'promote'].includes(command)) return null;
  const listAll = `\`${program} status -A\` lists the rollouts of all namespaces`;
  if ('searchScope' in outcome) return outcome.searchScope.namespace === '*' ? null : listAll;
  const lacksDeployment =
    outcome.kind === 'rejected' && outcome.findings.some(({ position }) => position?.file === 'deployment');
  return lacksDeployment ? `${listAll}. Then run \`${program} ${command} NAME -n NAMESPACE\`` : null;
};

/** Report sections that are collapsed in a pull request comment are printed only with `--verbose`. */
export const formatTerminalReport = (
  { programName, options, run, terminal }: CliContext,
  stream: 'stdout' | 'stderr',
  runResult: JobResult,
  reporting?: ReportingContext,
): string => {
  const report = buildReportDocument(
    withCliFlagNamesInFindings(runResult.outcome),
    buildCliReportOptions(programName, runResult, reporting),
  );
  const sections = report.sections.filter(({ title }) => title === null || options['verbose'] === true);
  const width = terminal.getWidth(stream);
  const text = markdownToPlainText(
    renderReportDocument({ ...report, sections }, 'unfolded', SUMMARY_SIZE_LIMIT),
    width,
  );
  const hiddenTitles = report.sections
    .filter((section) => !sections.includes(section))
    .map(({ title }) => title)
    .filter((title) => title !== null)
    .map((title) => toPlainText(title));
  let hint = suggestWhereToLook(runResult.outcome, programName, run.inputs.values['command'] ?? '');
  const canRepeat = runResult.outcome.kind !== 'finished';
  if (hiddenTitles.length > 0 && canRepeat) hint ??= `--verbose also prints: ${hiddenTitles.join(' · ')}`;
  return hint === null ? text : `${text}\n\n${wrapText(hint, width)}`;
};

/**
 * Saves the full report to a file, because the terminal shows all of it only with `--verbose`. A finished rollout
 * cannot be repeated with that flag, and its deleted pods cannot be inspected.
 */
export const saveFullReport = async (
  cli: CliContext,
  runResult: JobResult,
  reporting: ReportingContext,
): Promise<void> => {
  const { context, log } = cli.run;
  const file = createJobSummaryWriter({ context: { ...context, summaryPath: null }, warn: log.warning });
  const options = buildCliReportOptions(cli.programName, runResult, reporting);
  await file.write(renderJobSummary(runResult.outcome, { ...options, journal: reporting.journal.entries() }));
  if (file.path() !== null) cli.terminal.writeStderr(`\nFull report: ${file.path()}`, 'dim');
};

/** Prints the outcome to stdout. The text report of a rejection is an error message, so it goes to stderr. */
export const printOutcome = (cli: CliContext, runResult: JobResult, reporting?: ReportingContext): void => {
  const { writeStdout, writeStderr } = cli.terminal;
  if (isJsonOutput(cli)) writeStdout(toLogSafeJson(buildResultJson(runResult, reporting), 2));
  else if (runResult.outcome.kind === 'rejected')
    writeStderr(formatTerminalReport(cli, 'stderr', runResult, reporting));
  else writeStdout(formatTerminalReport(cli, 'stdout', runResult, reporting));
};
