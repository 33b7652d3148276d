import { systemClock } from '../adapters/clock.ts';
import { migrationOutcome, translated } from '../frontend/migrate.ts';
import { createSummaryFile } from '../github/reporters.ts';
import { logOf, summaryOf } from '../migrate/print/report.ts';
import { renderSummary } from '../report/comment.ts';
import { plainText } from '../report/plain-text.ts';
import { outputsOf } from '../report/result.ts';
import { annotate } from './runner/annotations.ts';
import { attempt, printLine } from './runner/log.ts';
import { writeOutputs } from './runner/outputs.ts';
import type { Step } from './step-inputs.ts';

/** Runs `command: migrate` and returns the exit code. It posts no comment and no commit status. */
export const migrate = async (run: Step): Promise<number> => {
  const { log, context } = run;
  const made = await translated(run);
  const now = systemClock.now();
  const outcome = migrationOutcome(made);
  const summary = createSummaryFile({ context, warn: log.warning });
  await summary.write(
    made.ok ? summaryOf(made.value) : renderSummary(outcome, { now, journal: [], pods: [], podLines: false }),
  );
  if (made.ok) log.block('Migration report', plainText(logOf(made.value)));
  else annotate(outcome, { now, fails: true }, printLine);
  const outputs = outputsOf(outcome, { commentUrl: null, reportPath: summary.path() });
  attempt(log, 'outputs', () => writeOutputs(outputs));
  log.headline(outputs.reason);
  return made.ok ? 0 : 1;
};
