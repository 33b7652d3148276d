// Prints a run's outcome, either as the report in plain text or as the `result` output in JSON.

import { systemClock } from '../adapters/clock.ts';
import { inputNamed } from '../config/inputs/inputs.ts';
import type { Finding } from '../findings/finding.ts';
import type { Reporting } from '../frontend/compose.ts';
import { createSummaryFile } from '../github/reporters.ts';
import { type Extras, renderSummary, reportDocument } from '../report/comment.ts';
import { render, SUMMARY_LIMIT } from '../report/document.ts';
import { toPlain } from '../report/inline.ts';
import { plainText } from '../report/plain-text.ts';
import { type ResultJson, resultOf } from '../report/result.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { Released } from '../rollout/reconciler/run-to-end.ts';
import { toDefusedJson } from '../util/defuse.ts';
import type { Cli } from './subcommand.ts';
import { forTerminal } from './wording.ts';

export const isJson = ({ options }: Cli): boolean => options['output'] === 'json';

export const resultIn = ({ outcome }: Released, reporting?: Reporting): ResultJson =>
  resultOf(outcome, reporting?.named.cluster, reporting?.early.logged);

/** In the CLI, an error in an input is attributed to the input's flag, such as `--weights`. */
const withFlagLocations = (outcome: Outcome): Outcome => {
  if (outcome.kind !== 'rejected') return outcome;
  const withFlagLocation = (finding: Finding): Finding =>
    finding.at !== undefined && inputNamed(finding.at.file) !== null
      ? { ...finding, where: `--${finding.where}` }
      : finding;
  return { ...outcome, findings: outcome.findings.map(withFlagLocation) };
};

const buildReportExtras = ({ pods }: Released, reporting?: Reporting): Extras => ({
  ...reporting?.named,
  now: systemClock.now(),
  journal: [],
  pods,
  podLines: true,
});

/** Report sections that are collapsed in a pull request comment are printed only with `--verbose`. */
export const reportText = ({ name, options }: Cli, runResult: Released, reporting?: Reporting): string => {
  const report = reportDocument(withFlagLocations(runResult.outcome), buildReportExtras(runResult, reporting));
  const sections = report.sections.filter(({ title }) => title === null || options['verbose'] === true);
  const text = plainText(forTerminal(render({ ...report, sections }, 'unfolded', SUMMARY_LIMIT), name));
  const hiddenTitles = report.sections.flatMap((section) =>
    section.title === null || sections.includes(section) ? [] : toPlain(section.title),
  );
  const canRepeat = runResult.outcome.kind !== 'finished';
  return hiddenTitles.length > 0 && canRepeat ? `${text}\n\n--verbose also prints: ${hiddenTitles.join(', ')}` : text;
};

/** Saves the full report to a file, because a rollout cannot be repeated with `--verbose`, and its pods are gone. */
export const keepReport = async (cli: Cli, runResult: Released, reporting: Reporting): Promise<void> => {
  const { context, log } = cli.run;
  const file = createSummaryFile({ context: { ...context, summaryPath: null }, warn: log.warning });
  await file.write(
    renderSummary(runResult.outcome, {
      ...buildReportExtras(runResult, reporting),
      journal: reporting.journal.entries(),
    }),
  );
  if (file.path() !== null) cli.terminal.err(`\nFull report: ${file.path()}`, 'dim');
};

/** Prints the outcome to stdout. The text report of a rejection is an error message, so it goes to stderr. */
export const printOutcome = (cli: Cli, runResult: Released, reporting?: Reporting): void => {
  const { out, err } = cli.terminal;
  if (isJson(cli)) out(toDefusedJson(resultIn(runResult, reporting), 2));
  else (runResult.outcome.kind === 'rejected' ? err : out)(reportText(cli, runResult, reporting));
};
