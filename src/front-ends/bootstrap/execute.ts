// Runs one command, from its inputs to its outcome. The action or the CLI then reports that outcome.

import { authorizeCommandActor, findReleaseDenialReason } from '../../adapters/github/actor.ts';
import { findCommentRolloutMismatch } from '../../adapters/github/chatops.ts';
import { type CommandThread, createCommentCommandResponder } from '../../adapters/github/command-reply.ts';
import { fetchPullRequestIntoRunContext } from '../../adapters/github/comment.ts';
import { resolvePullRequestHead } from '../../adapters/github/context.ts';
import { withRateLimitRetry } from '../../adapters/github/retrying-client.ts';
import { systemClock } from '../../adapters/system/clock.ts';
import { type JobResult, type RunOutcome, toJobResult } from '../../base/model/outcome.ts';
import { buildKubeconfigRejection, rejectInvalidConfig, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import { runControlCommand, runReleaseCommand } from '../../releases/commands/dispatch.ts';
import {
  connectToCluster,
  createCommandAdapters,
  createCommandHost,
  describeMetricSourceNeeds,
  generateRandomToken,
  type RunIds,
} from './compose.ts';
import { getParsedSpec } from './configure.ts';
import { loadConfigurationWithConversions } from './convert-manifests.ts';
import type { Invocation } from './invocation.ts';
import { createReportingContext, type ReportingContext } from './reporting.ts';

export const generateRunIds = (): RunIds => ({ holder: generateRandomToken(), rolloutId: generateRandomToken() });

export interface ExecutionResult {
  readonly reporting: ReportingContext;
  readonly result: JobResult;
  /** The parsed spec, or null if the configuration is invalid. */
  readonly spec: Spec | ControlSpec | null;
}

/** Runs any command except `migrate`. */
export const executeActionOrCliCommand = async (
  invocation: Invocation,
  ids: RunIds = generateRunIds(),
): Promise<ExecutionResult> => {
  const { run, config } = await loadConfigurationWithConversions(invocation);
  const reporting = createReportingContext(run, config.settings, getParsedSpec(config), config.allow);
  // The `metrics-not-configured` warning is deferred, because it does not apply if Flagger or Argo Rollouts analyses
  // the canary.
  reporting.earlyWarnings.warn(config.warnings.filter(({ rule }) => rule !== 'metrics-not-configured'));

  if (config.kind === 'control') {
    const result = await runControlCommandAndReply(run, reporting, config.control, ids);
    return { reporting, spec: config.control, result };
  }
  if (config.kind === 'release') {
    const result = await authoriseAndRunRelease(run, reporting, config.spec, ids);
    return { reporting, spec: config.spec, result: run.secrets.hide(result) };
  }
  const commandName = run.inputs.values['command'] ?? 'run';
  const result = await replyWithRejection(run, reporting, commandName, rejectInvalidConfig(config.issues));
  return { reporting, spec: null, result };
};

/** Checks that this event and its actor may release, connects to the cluster, and runs `run`, `plan` or `rollback`. */
const authoriseAndRunRelease = async (
  run: Invocation,
  reporting: ReportingContext,
  spec: Spec,
  ids: RunIds,
): Promise<JobResult> => {
  const { github, timeouts } = reporting;
  if (spec.command === 'rollback') {
    const actor = await authorizeCommandActor(run.context, github, spec.command);
    if (!actor.ok)
      return replyWithRejection(
        run,
        reporting,
        spec.command,
        toRejectedOutcome(actor.problem.code, actor.problem.text),
      );
  }
  const context = await timeouts.withShortTimeouts(async () =>
    fetchPullRequestIntoRunContext(github, await resolvePullRequestHead(github, run.context)),
  );
  if (spec.command === 'run') {
    const denial = await findReleaseDenialReason(context, github);
    if (denial !== null) return toJobResult(toRejectedOutcome(denial.code, denial.text));
  }

  const cluster = connectToCluster(run, reporting, ids.holder, spec);
  if (!cluster.ok) {
    // Configuration errors that do not apply under Flagger or Argo Rollouts were deferred until the cluster is read.
    // The connection failed, so they are reported now.
    if (spec.controllerSettings?.hasExplicitKind === false)
      return toJobResult(rejectInvalidConfig(spec.controllerSettings.errorsWithoutController));
    return toJobResult(buildKubeconfigRejection(cluster.problem));
  }

  const host = createCommandHost({ ...run, context }, reporting, spec, cluster.value, ids);
  const adapters = createCommandAdapters(run, reporting, spec, cluster.value);
  return runReleaseCommand(host, adapters, { spec, ...describeMetricSourceNeeds(spec, cluster.value) });
};

const openCommandReplyThread = (run: Invocation, reporting: ReportingContext, commandName: string): CommandThread => {
  const warn = (text: string): void => run.log.warning(text);
  return createCommentCommandResponder({
    ...reporting.clusterLabel,
    client: reporting.outbox.replyClient,
    context: run.context,
    command: commandName,
    now: systemClock.now,
    warn,
  });
};

/**
 * Replies to a command from a pull request comment that was rejected early, for example because of an invalid
 * configuration or an unauthorised user.
 */
const replyWithRejection = async (
  run: Invocation,
  reporting: ReportingContext,
  commandName: string,
  rejection: RunOutcome,
): Promise<JobResult> => {
  const outcome = run.secrets.hide(rejection);
  if (commandName !== 'run' && commandName !== 'plan')
    await reporting.timeouts.withShortTimeouts(() =>
      openCommandReplyThread(run, reporting, commandName).conclude(outcome),
    );
  return toJobResult(outcome);
};

/**
 * Runs a command on existing rollouts. If it came from a pull request comment, its author is authorised first, and the
 * outcome is posted as a reply.
 */
const runControlCommandAndReply = async (
  run: Invocation,
  reporting: ReportingContext,
  spec: ControlSpec,
  ids: RunIds,
): Promise<JobResult> => {
  const thread = openCommandReplyThread(run, reporting, spec.command);
  const result = run.secrets.hide(
    await authoriseAndRunControlCommand(run, reporting, spec, ids, () => thread.acknowledge()),
  );
  await reporting.timeouts.withShortTimeouts(() => thread.conclude(result.outcome));
  return { ...result, outcome: await reporting.fleetReporting.writeStatusPage(spec, result.outcome) };
};

const authoriseAndRunControlCommand = async (
  run: Invocation,
  reporting: ReportingContext,
  spec: ControlSpec,
  ids: RunIds,
  onAuthorised: () => void,
): Promise<JobResult> => {
  const github = reporting.github && withRateLimitRetry(reporting.github, run.cancelSignal, run.log.headline);
  const actor = await authorizeCommandActor(run.context, github, spec.command);
  if (!actor.ok) return toJobResult(toRejectedOutcome(actor.problem.code, actor.problem.text));
  onAuthorised();
  const cluster = connectToCluster(run, reporting, ids.holder, spec);
  if (!cluster.ok) return toJobResult(buildKubeconfigRejection(cluster.problem));
  const { login, comment } = actor.value;
  const host = createCommandHost(run, reporting, spec, cluster.value, ids);
  const adapters = createCommandAdapters(run, reporting, spec, cluster.value);
  return runControlCommand(host, adapters, spec, {
    login,
    commandId: comment?.commandId ?? ids.rolloutId,
    rolloutId: comment?.rolloutId ?? null,
    explainRejection: (rollout) => (comment === null ? null : findCommentRolloutMismatch(comment, rollout)),
  });
};
