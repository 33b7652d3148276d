import { createJobSummaryWriter } from '../../adapters/github/reporters.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import { renderMigrationLog, renderMigrationSummary } from '../../migrate/print/report.ts';
import { renderJobSummary } from '../../report/comment.ts';
import { markdownToPlainText } from '../../report/plain-text.ts';
import { buildActionOutputs } from '../../report/result.ts';
import { runMigrateCommand, toMigrationOutcome } from '../bootstrap/migrate.ts';
import { printOutcomeAnnotations } from './runner/annotations.ts';
import { printLine, tryWriteRunnerFile } from './runner/log.ts';
import { writeOutputs } from './runner/outputs.ts';
import type { WorkflowStep } from './step-inputs.ts';

/** Runs `command: migrate` and returns the exit code. It posts no comment and no commit status. */
export const runMigrateStep = async (step: WorkflowStep): Promise<number> => {
  const { log, context } = step;
  const translation = await runMigrateCommand(step);
  const now = systemClock.now();
  const outcome = toMigrationOutcome(translation);
  const summaryFile = createJobSummaryWriter({ context, warn: log.warning });
  await summaryFile.write(
    translation.ok
      ? renderMigrationSummary(translation.value)
      : renderJobSummary(outcome, { now, journal: [], pods: [], showsPodLogs: false }),
  );
  if (translation.ok) log.block('Migration report', markdownToPlainText(renderMigrationLog(translation.value)));
  else printOutcomeAnnotations(outcome, { now, failsStep: true }, printLine);
  const outputs = buildActionOutputs(outcome, { commentUrl: null, reportPath: summaryFile.path() });
  tryWriteRunnerFile(log, 'outputs', () => writeOutputs(outputs));
  log.headline(outputs.reason);
  return translation.ok ? 0 : 1;
};
