// Prints an outcome: the action's report as text, or its `result` as JSON.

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

/** An error in an input is located by its flag. */
const withFlags = (outcome: Outcome): Outcome => {
  if (outcome.kind !== 'rejected') return outcome;
  const located = (one: Finding): Finding =>
    one.at !== undefined && inputNamed(one.at.file) !== null ? { ...one, where: `--${one.where}` } : one;
  return { ...outcome, findings: outcome.findings.map(located) };
};

const extrasOf = ({ pods }: Released, reporting?: Reporting): Extras => ({
  ...reporting?.named,
  now: systemClock.now(),
  journal: [],
  pods,
  podLines: true,
});

/** The sections that a pull request comment folds are printed only with `--verbose`. */
export const reportText = ({ name, options }: Cli, ended: Released, reporting?: Reporting): string => {
  const report = reportDocument(withFlags(ended.outcome), extrasOf(ended, reporting));
  const sections = report.sections.filter(({ title }) => title === null || options['verbose'] === true);
  const text = plainText(forTerminal(render({ ...report, sections }, 'unfolded', SUMMARY_LIMIT), name));
  const folded = report.sections.flatMap((one) =>
    one.title === null || sections.includes(one) ? [] : toPlain(one.title),
  );
  const canRepeat = ended.outcome.kind !== 'finished';
  return folded.length > 0 && canRepeat ? `${text}\n\n--verbose also prints: ${folded.join(', ')}` : text;
};

/** A rollout cannot be repeated with `--verbose`, and its pods are gone, so its whole report is kept in a file. */
export const keepReport = async (cli: Cli, ended: Released, reporting: Reporting): Promise<void> => {
  const { context, log } = cli.run;
  const file = createSummaryFile({ context: { ...context, summaryPath: null }, warn: log.warning });
  await file.write(
    renderSummary(ended.outcome, { ...extrasOf(ended, reporting), journal: reporting.journal.entries() }),
  );
  if (file.path() !== null) cli.terminal.err(`\nFull report: ${file.path()}`, 'dim');
};

/** A rejection is an error message, so its text goes to stderr. */
export const printOutcome = (cli: Cli, ended: Released, reporting?: Reporting): void => {
  const { out, err } = cli.terminal;
  if (isJson(cli)) out(toDefusedJson(resultIn(ended, reporting), 2));
  else (ended.outcome.kind === 'rejected' ? err : out)(reportText(cli, ended, reporting));
};
