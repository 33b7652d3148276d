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

// --- main ---------------------------------------------------------------------

const runMain = async (run: Step): Promise<number> => {
  // Loaded only here: a release does not wait for it.
  if (isMigration(run)) return (await import('./migrate.ts')).migrate(run);
  const { reporting, ended, asked } = await execute(run);
  return conclude(run, reporting, ended, asked);
};

// --- the end ------------------------------------------------------------------

const WORTH_TELLING_MS = 1_000;

/** Reports, outputs and exit code. Nothing here can change what happened. */
const conclude = async (
  run: Step,
  reporting: Reporting,
  { outcome, pods }: Released,
  asked: Pick<Spec | ControlSpec, 'failOnRollback'> | null,
): Promise<number> => {
  const code = exitCode(outcome, asked?.failOnRollback ?? true);
  annotate(outcome, { ...reporting.named, now: systemClock.now(), fails: code !== 0 }, printLine);
  showText(run, outcome, reporting);
  await reporting.waits.during(() => reporting.reports.conclude(outcome, reporting.journal.entries(), pods));
  const waitedMs = reporting.waits.silentMs();
  if (waitedMs >= WORTH_TELLING_MS)
    run.log.headline(`Waited ${(waitedMs / 1000).toFixed(1)}s for GitHub without a response`);
  const { commentUrl, reportPath } = reporting.reporters;
  const places = {
    ...reporting.named,
    commentUrl: commentUrl(),
    reportPath: reportPath(),
    logged: reporting.early.logged,
  };
  attempt(run.log, 'outputs', () => writeOutputs(outputsOf(outcome, places)));
  run.log.headline(statusDescription(outcome, systemClock.now(), reporting.named.cluster));
  const left = loadRunOfThis(outcome);
  if (left !== null) attempt(run.log, 'state for the post step', () => saveRun(left));
  const { unsent } = reporting.outbox;
  if (run.isPost) await retryReports(run, unsent);
  else attempt(run.log, 'state for the post step', () => saveUnsent(unsent(), run.context.temporary));
  return code;
};

/** What has no story to tell line by line is on the console as a whole: the plan, and why a rollout was refused. */
const showText = ({ log }: Step, outcome: Outcome, { named }: Reporting): void => {
  if (outcome.kind !== 'planned' && (outcome.kind !== 'rejected' || outcome.findings.every(hasPosition))) return;
  log.block(
    outcome.kind === 'planned' ? 'Plan' : 'Pre-flight findings',
    plainText(renderSummary(outcome, { ...named, now: systemClock.now(), journal: [], pods: [], podLines: false })),
  );
};

/** A rollout that ended leaves nothing for the post step. */
const loadRunOfThis = (outcome: Outcome): SavedRun | null => {
  if (outcome.kind === 'first-release' && outcome.times !== null) {
    const { deployment } = outcome.subject;
    const target = { namespace: outcome.subject.namespace ?? '', deployment };
    return { target, rolloutId: outcome.rolloutId, holder: '', finished: true };
  }
  if (outcome.kind !== 'finished') return null;
  const { namespace, deployment, rolloutId } = outcome.rollout.plan.target;
  return { target: { namespace, deployment }, rolloutId, holder: '', finished: true };
};

// --- post ---------------------------------------------------------------------

const POST_MS = 4 * 60_000;

/** Never fails the job. */
const retryReports = async (run: Step, unsent: () => Unsent | null): Promise<void> => {
  try {
    const reports = unsent();
    const token = reports === null ? null : configureAgain(run).settings.githubToken;
    if (reports !== null && token !== null) await resend(reports, { ...run, token });
  } catch (error) {
    run.log.warning(`Could not send the final report: ${errorText(error)}`);
  }
};

const runPost = async (run: Step): Promise<number> => {
  const code = await finishRollout(run);
  await retryReports(run, loadUnsent);
  return code;
};

/** Finishes what main was not given the time for: same holder, the state from the cluster, driven to its end. */
const finishRollout = async (run: Step): Promise<number> => {
  const saved = loadRun();
  if (saved === null || saved.finished) return 0;
  run.log.headline('canary-rollout: The main step did not finish this rollout. Finishing it now');
  const read = configureAgain(run);
  const asked = askedIn(read);
  if (asked === null) return 1;
  const reporting = reportingOf(run, read.settings, asked, read.allow);
  const cluster = connectTo(run, reporting, saved.holder);
  if (!cluster.ok) {
    run.log.error(cluster.problem.message);
    return 1;
  }
  const host = hostOf(run, reporting, asked, cluster.value, saved);
  const giveUpAt = systemClock.now() + POST_MS;
  // A signal must not end it early: what is left to do here is what a cancel asks for.
  const ended = await Promise.race([
    finishRun(host, adaptersOf(run, reporting, asked, cluster.value), saved, giveUpAt),
    systemClock.sleepUntil(giveUpAt, new AbortController().signal).then(() => 'late' as const),
  ]);
  if (ended === 'late') {
    run.log.error(
      'Could not finish the rollout within 4 minutes. Its state is saved in the cluster, and the next run for this Deployment finishes it',
    );
    return 1;
  }
  if ('outcome' in ended) return conclude(run, reporting, ended, asked);
  if (ended.kind === 'failed') run.log.error(`${ended.why}. The next run for this Deployment tries again`);
  return ended.kind === 'failed' ? 1 : 0;
};

const crashed = (run: Process, error: unknown): number => {
  run.log.error(`Internal error: ${errorText(error)}. Please report this bug`);
  run.log.debug(error instanceof Error ? (error.stack ?? '') : '');
  return 1;
};

const step = async (run: Process): Promise<number> => {
  const post = { saveRun, saveUnsent: (unsent: Unsent | null) => saveUnsent(unsent, run.context.temporary) };
  return (run.isPost ? runPost : runMain)(withInputs({ ...run, mask, post }));
};

/** All that a process does, to its exit. */
export const program = async (run: Process): Promise<void> => {
  const code = await step(run).catch((error: unknown) => crashed(run, error));
  // Open keep-alive connections must not hold the step.
  process.stdout.write('', () => process.exit(code));
};
