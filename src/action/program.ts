import { systemClock } from '../adapters/clock.ts';
import { finishRun } from '../commands/dispatch.ts';
import { hasPosition } from '../findings/position.ts';
import { adaptersOf, connectTo, hostOf, type Reporting, reportingOf } from '../frontend/compose.ts';
import { askedIn } from '../frontend/configure.ts';
import { execute } from '../frontend/execute.ts';
import { loadUnsent, saveUnsent, type Unsent } from '../github/outbox.ts';
import { resend } from '../github/resend.ts';
import type { SavedRun } from '../ports/host.ts';
import { renderSummary } from '../report/comment.ts';
import { statusDescription } from '../report/headline.ts';
import { plainText } from '../report/plain-text.ts';
import { exitCode, outputsOf } from '../report/result.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import type { Released } from '../rollout/reconciler/run-to-end.ts';
import { errorText } from '../util/format.ts';
import { annotate } from './runner/annotations.ts';
import { attempt, printLine } from './runner/log.ts';
import { writeOutputs } from './runner/outputs.ts';
import { loadRun, saveRun } from './runner/state.ts';
import { mask } from './runner/toolkit.ts';
import type { Process } from './start.ts';
import { configureAgain, isMigration, type Step, withInputs } from './step-inputs.ts';

const runMainStep = async (run: Step): Promise<number> => {
  // The migration code is loaded on demand, so that it does not delay a release.
  if (isMigration(run)) return (await import('./migrate.ts')).migrate(run);
  const { reporting, ended, asked } = await execute(run);
  return reportOutcome(run, reporting, ended, asked);
};

const MIN_REPORTED_WAIT_MS = 1_000;

/**
 * Publishes the reports and outputs, and returns the exit code. A failure to report does not change the rollout's
 * outcome.
 */
const reportOutcome = async (
  run: Step,
  reporting: Reporting,
  { outcome, pods }: Released,
  spec: Pick<Spec | ControlSpec, 'failOnRollback'> | null,
): Promise<number> => {
  const stepExitCode = exitCode(outcome, spec?.failOnRollback ?? true);
  annotate(outcome, { ...reporting.named, now: systemClock.now(), fails: stepExitCode !== 0 }, printLine);
  printPlanOrRejection(run, outcome, reporting);
  await reporting.waits.during(() => reporting.reports.conclude(outcome, reporting.journal.entries(), pods));
  const waitedMs = reporting.waits.silentMs();
  if (waitedMs >= MIN_REPORTED_WAIT_MS)
    run.log.headline(`Waited ${(waitedMs / 1000).toFixed(1)}s for GitHub without a response`);
  const { commentUrl, reportPath } = reporting.reporters;
  const outputOptions = {
    ...reporting.named,
    commentUrl: commentUrl(),
    reportPath: reportPath(),
    logged: reporting.early.logged,
  };
  attempt(run.log, 'outputs', () => writeOutputs(outputsOf(outcome, outputOptions)));
  run.log.headline(statusDescription(outcome, systemClock.now(), reporting.named.cluster));
  const finishedRun = toFinishedRun(outcome);
  if (finishedRun !== null) attempt(run.log, 'state for the post step', () => saveRun(finishedRun));
  const { unsent } = reporting.outbox;
  if (run.isPost) await resendFinalReports(run, unsent);
  else attempt(run.log, 'state for the post step', () => saveUnsent(unsent(), run.context.temporary));
  return stepExitCode;
};

/** Prints the full report for plans and rejections, which have no progress log. */
const printPlanOrRejection = ({ log }: Step, outcome: Outcome, { named }: Reporting): void => {
  if (outcome.kind !== 'planned' && (outcome.kind !== 'rejected' || outcome.findings.every(hasPosition))) return;
  log.block(
    outcome.kind === 'planned' ? 'Plan' : 'Pre-flight findings',
    plainText(renderSummary(outcome, { ...named, now: systemClock.now(), journal: [], pods: [], podLines: false })),
  );
};

/**
 * Builds the saved state that marks the run as finished, so that the post step skips it. Returns null if no rollout
 * ran.
 */
const toFinishedRun = (outcome: Outcome): SavedRun | null => {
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
const resendFinalReports = async (run: Step, getUnsent: () => Unsent | null): Promise<void> => {
  try {
    const reports = getUnsent();
    const token = reports === null ? null : configureAgain(run).settings.githubToken;
    if (reports !== null && token !== null) await resend(reports, { ...run, token });
  } catch (error) {
    run.log.warning(`Could not send the final report: ${errorText(error)}`);
  }
};

const runPostStep = async (run: Step): Promise<number> => {
  const stepExitCode = await finishInterruptedRollout(run);
  await resendFinalReports(run, loadUnsent);
  return stepExitCode;
};

/**
 * Finishes a rollout that the main step had no time to finish. Uses the same Lease holder, and reads the state from the
 * cluster.
 */
const finishInterruptedRollout = async (run: Step): Promise<number> => {
  const savedRun = loadRun();
  if (savedRun === null || savedRun.finished) return 0;
  run.log.headline('canary-rollout: The main step did not finish this rollout. Finishing it now');
  const config = configureAgain(run);
  const spec = askedIn(config);
  if (spec === null) return 1;
  const reporting = reportingOf(run, config.settings, spec, config.allow);
  const cluster = connectTo(run, reporting, savedRun.holder);
  if (!cluster.ok) {
    run.log.error(cluster.problem.message);
    return 1;
  }
  const host = hostOf(run, reporting, spec, cluster.value, savedRun);
  const giveUpAt = systemClock.now() + POST_STEP_TIMEOUT_MS;
  // The timeout ignores cancel signals, because finishing the rollout is the cleanup that a cancelled job needs.
  const finishResult = await Promise.race([
    finishRun(host, adaptersOf(run, reporting, spec, cluster.value), savedRun, giveUpAt),
    systemClock.sleepUntil(giveUpAt, new AbortController().signal).then(() => 'late' as const),
  ]);
  if (finishResult === 'late') {
    run.log.error(
      'Could not finish the rollout within 4 minutes. Its state is saved in the cluster, and the next run for this Deployment finishes it',
    );
    return 1;
  }
  if ('outcome' in finishResult) return reportOutcome(run, reporting, finishResult, spec);
  if (finishResult.kind === 'failed')
    run.log.error(`${finishResult.why}. The next run for this Deployment tries again`);
  return finishResult.kind === 'failed' ? 1 : 0;
};

const reportInternalError = (run: Process, error: unknown): number => {
  run.log.error(`Internal error: ${errorText(error)}. Please report this bug`);
  run.log.debug(error instanceof Error ? (error.stack ?? '') : '');
  return 1;
};

const runCurrentStep = async (run: Process): Promise<number> => {
  const postStepState = { saveRun, saveUnsent: (unsent: Unsent | null) => saveUnsent(unsent, run.context.temporary) };
  return (run.isPost ? runPostStep : runMainStep)(withInputs({ ...run, mask, post: postStepState }));
};

/** Runs the action's main or post step, then exits the process with the step's exit code. */
export const program = async (run: Process): Promise<void> => {
  const stepExitCode = await runCurrentStep(run).catch((error: unknown) => reportInternalError(run, error));
  // The process exits explicitly, because open keep-alive connections would keep the step running.
  process.stdout.write('', () => process.exit(stepExitCode));
};
