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
export const migrate = async (step: Step): Promise<number> => {
  const { log, context } = step;
  const translation = await translated(step);
  const now = systemClock.now();
  const outcome = migrationOutcome(translation);
  const summaryFile = createSummaryFile({ context, warn: log.warning });
  await summaryFile.write(
    translation.ok
      ? summaryOf(translation.value)
      : renderSummary(outcome, { now, journal: [], pods: [], podLines: false }),
  );
  if (translation.ok) log.block('Migration report', plainText(logOf(translation.value)));
  else annotate(outcome, { now, fails: true }, printLine);
  const outputs = outputsOf(outcome, { commentUrl: null, reportPath: summaryFile.path() });
  attempt(log, 'outputs', () => writeOutputs(outputs));
  log.headline(outputs.reason);
  return translation.ok ? 0 : 1;
};
