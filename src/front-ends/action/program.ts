import { type UnsentReports, unsentReportsFile } from '../../adapters/github/outbox.ts';
import { resendUnsentReports } from '../../adapters/github/resend.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import { hasConfigPosition } from '../../base/findings/position.ts';
import type { JobResult, RunOutcome } from '../../base/model/outcome.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { SavedRun } from '../../base/ports/host.ts';
import { getErrorMessage } from '../../base/util/format.ts';
import { createSecretMasker } from '../../config/secrets/masker.ts';
import { finishInterruptedRun } from '../../releases/commands/dispatch.ts';
import { renderJobSummary } from '../../report/comment.ts';
import { formatCommitStatusDescription } from '../../report/headline.ts';
import { markdownToPlainText } from '../../report/plain-text.ts';
import { buildActionOutputs, getOutcomeExitCode } from '../../report/result.ts';
import { connectToCluster, createCommandAdapters, createCommandHost } from '../bootstrap/compose.ts';
import { getParsedSpec } from '../bootstrap/configure.ts';
import { executeActionOrCliCommand } from '../bootstrap/execute.ts';
import { withMaskedLog } from '../bootstrap/exits.ts';
import { createReportingContext, type ReportingContext } from '../bootstrap/reporting.ts';
import { isHeadlineAnnotated, printOutcomeAnnotations } from './runner/annotations.ts';
import { printLine, tryWriteRunnerFile } from './runner/log.ts';
import { writeOutputs } from './runner/outputs.ts';
import { endedRolloutFile, loadSavedRun, saveRunForPostStep } from './runner/state.ts';
import { registerSecrets } from './runner/toolkit.ts';
import type { ActionProcess } from './start.ts';
import { isMigrateCommand, readConfigForPostStep, type WorkflowStep, withActionInputs } from './step-inputs.ts';

const runMainStep = async (run: WorkflowStep): Promise<number> => {
  // The migration code is loaded on demand, so that it does not delay a release.
  if (isMigrateCommand(run)) return (await import('./migrate.ts')).runMigrateStep(run);
  const { reporting, result, spec } = await executeActionOrCliCommand(run);
  return reportOutcome(run, reporting, result, spec);
};

const MIN_REPORTED_WAIT_MS = 1_000;

/**
 * Publishes the reports and outputs, and returns the exit code. A failure to report does not change the rollout's
 * outcome.
 */
const reportOutcome = async (
  run: WorkflowStep,
  reporting: ReportingContext,
  { outcome, failedPods }: JobResult,
  spec: Pick<Spec | ControlSpec, 'failOnRollback'> | null,
): Promise<number> => {
  const stepExitCode = getOutcomeExitCode(outcome, spec?.failOnRollback ?? true);
  run.log.endGroup();
  printOutcomeAnnotations(
    outcome,
    { ...reporting.clusterLabel, now: systemClock.now(), failsStep: stepExitCode !== 0 },
    printLine,
  );
  printPlanOrRejection(run, outcome, reporting);
  await reporting.timeouts.withShortTimeouts(() =>
    reporting.reporterGroup.conclude(outcome, reporting.journal.entries(), failedPods),
  );
  const waitedMs = reporting.timeouts.silentMs();
  if (waitedMs >= MIN_REPORTED_WAIT_MS)
    run.log.headline(`Waited ${(waitedMs / 1000).toFixed(1)}s for GitHub without a response`);
  const { commentUrl, reportPath } = reporting.reporters;
  const outputOptions = {
    ...reporting.clusterLabel,
    commentUrl: commentUrl(),
    reportPath: reportPath(),
    earlyFindings: reporting.earlyWarnings.loggedWarnings,
  };
  tryWriteRunnerFile(run.log, 'outputs', () => writeOutputs(buildActionOutputs(outcome, outputOptions)));
  if (!isHeadlineAnnotated(outcome))
    run.log.headline(formatCommitStatusDescription(outcome, systemClock.now(), reporting.clusterLabel.cluster));
  const finishedRun = buildFinishedRunState(outcome);
  if (finishedRun !== null)
    tryWriteRunnerFile(run.log, 'state for the post step', () => saveRunForPostStep(finishedRun));
  const { getUnsentReports } = reporting.outbox;
  if (run.isPost) await resendFinalReports(run, getUnsentReports);
  else
    tryWriteRunnerFile(run.log, 'state for the post step', () =>
      unsentReportsFile.save(getUnsentReports(), run.context.tempFolder),
    );
  return stepExitCode;
};

/** Prints the full report for plans and rejections, which have no progress log. */
const printPlanOrRejection = ({ log }: WorkflowStep, outcome: RunOutcome, { clusterLabel }: ReportingContext): void => {
  if (outcome.kind !== 'planned' && (outcome.kind !== 'rejected' || outcome.findings.every(hasConfigPosition))) return;
  log.block(
    outcome.kind === 'planned' ? 'Plan' : 'Pre-flight findings',
    markdownToPlainText(
      renderJobSummary(outcome, {
        ...clusterLabel,
        now: systemClock.now(),
        journal: [],
        pods: [],
        showsPodLogs: false,
      }),
    ),
  );
};

/**
 * Builds the saved state that marks the run as finished, so that the post step skips it. Returns null if no rollout
 * ran.
 */
const buildFinishedRunState = (outcome: RunOutcome): SavedRun | null => {
  if (outcome.kind === 'first-release' && outcome.times !== null) {
    const { deployment } = outcome.subject;
    const target = { namespace: outcome.subject.namespace ?? '', deployment };
    return { target, rolloutId: outcome.rolloutId, holder: '', finished: true };
  }
  if (outcome.kind !== 'finished') return null;
  const { namespace, deployment, rolloutId } = outcome.rollout.plan.target;
  return { target: { namespace, deployment }, rolloutId, holder: '', finished: true };
};

const POST_STEP_TIMEOUT_MS = 4 * 60_000;

/** Resends the final reports that did not reach GitHub. A failure is only a warning, and never fails the job. */
const resendFinalReports = async (run: WorkflowStep, getUnsent: () => UnsentReports | null): Promise<void> => {
  try {
    const reports = getUnsent();
    if (reports === null) return;
    const token = readConfigForPostStep(run).settings.githubToken;
    const { context, log, cancelSignal } = run;
    if (token !== null) await resendUnsentReports(reports, { token, context, log, cancelSignal });
  } catch (error) {
    run.log.warning(`Could not send the final report: ${getErrorMessage(error)}`);
  }
};

const runPostStep = async (run: WorkflowStep): Promise<number> => {
  const stepExitCode = await finishInterruptedRollout(run);
  await resendFinalReports(run, unsentReportsFile.load);
  return stepExitCode;
};

/**
 * In the post step, finishes a rollout that the main step had no time to finish. It acts as the same Lease holder as
 * the main step, and reads the rollout's state from the cluster.
 */
const finishInterruptedRollout = async (run: WorkflowStep): Promise<number> => {
  const savedRun = loadSavedRun();
  if (savedRun === null || savedRun.finished) return 0;
  run.log.headline('canary-rollout: The main step did not finish this rollout. Finishing it now');
  const config = readConfigForPostStep(run);
  const spec = getParsedSpec(config);
  if (spec === null) return 1;
  const reporting = createReportingContext(run, config.settings, spec, config.allow);
  const cluster = connectToCluster(run, reporting, savedRun.holder, spec);
  if (!cluster.ok) {
    run.log.error(cluster.problem.message);
    return 1;
  }
  const host = createCommandHost(run, reporting, spec, cluster.value, savedRun);
  const giveUpAt = systemClock.now() + POST_STEP_TIMEOUT_MS;
  // Cancelling the job does not cut the post step short, because a cancelled job still needs its rollout to be
  // finished.
  const finishResult = await Promise.race([
    finishInterruptedRun(host, createCommandAdapters(run, reporting, spec, cluster.value), savedRun, giveUpAt),
    systemClock.sleepUntil(giveUpAt, new AbortController().signal).then(() => ({ kind: 'timed-out' }) as const),
  ]);
  switch (finishResult.kind) {
    case 'finished':
      return reportOutcome(run, reporting, run.secrets.hide(finishResult.result), spec);
    case 'nothing':
      return reportEndedRollout(run, reporting, spec);
    case 'failed':
      run.log.error(`${finishResult.why}. The next run for this Deployment tries again`);
      return 1;
    case 'timed-out':
      run.log.error(
        'Could not finish the rollout within 4 minutes. Its state is saved in the cluster, and the next run for this Deployment finishes it',
      );
      return 1;
  }
};

/** Reports a rollout that the main step ended, but was killed before it could report. */
const reportEndedRollout = async (
  run: WorkflowStep,
  reporting: ReportingContext,
  spec: Spec | ControlSpec,
): Promise<number> => {
  const ended = endedRolloutFile.load();
  if (ended === null) return 0;
  for (const entry of ended.journal) reporting.journal.add(entry);
  return reportOutcome(run, reporting, ended.result, spec);
};

const reportInternalError = (run: ActionProcess, error: unknown): number => {
  run.log.error(`Internal error: ${getErrorMessage(error)}. Please report this bug`);
  run.log.debug(error instanceof Error ? (error.stack ?? '') : '');
  return 1;
};

const createWorkflowStep = (run: ActionProcess): WorkflowStep => {
  const { tempFolder } = run.context;
  const postStepState: NonNullable<WorkflowStep['postStepState']> = {
    saveRun: saveRunForPostStep,
    saveResult: (result, journal) =>
      tryWriteRunnerFile(run.log, 'state for the post step', () =>
        endedRolloutFile.save({ result, journal }, tempFolder),
      ),
    saveUnsent: (unsent) => unsentReportsFile.save(unsent, tempFolder),
  };
  const step = withMaskedLog({ ...run, secrets: createSecretMasker(), maskSecrets: registerSecrets, postStepState });
  // A block is a rendered report, whose text is already masked. Masking it again could change a Role or a query.
  return { ...step, log: { ...step.log, block: run.log.block } };
};

const runMainOrPostStep = async (run: WorkflowStep): Promise<number> => {
  const step = withActionInputs(run);
  return run.isPost ? runPostStep(step) : runMainStep(step);
};

/** Runs the action's main or post step, then exits the process with the step's exit code. */
export const runAction = async (run: ActionProcess): Promise<void> => {
  const step = createWorkflowStep(run);
  const stepExitCode = await runMainOrPostStep(step).catch((error: unknown) => reportInternalError(step, error));
  // The process exits explicitly, because open keep-alive connections would keep the step running.
  process.stdout.write('', () => process.exit(stepExitCode));
};
