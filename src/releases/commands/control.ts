// Implements the commands `pause`, `resume`, `promote` and `abort`.

import {
  appendWorkflowStepToCommandId,
  type CommandName,
  type RolloutCommand,
  wasCommandSentByEarlierAttempt,
} from '../../base/model/command.ts';
import { getLeadMember } from '../../base/model/group.ts';
import { type JobResult, type ReleaseSubject, toJobResult } from '../../base/model/outcome.ts';
import { describeMissingProviderInputs } from '../../base/model/provider-delay.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import {
  classifyWorkflowRunOrder,
  describeWorkflowRun,
  isCommandForAnotherRollout,
  isSameWorkflowRun,
  isWorkflowRerun,
  type RunAttempt,
} from '../../base/model/run-order.ts';
import type { ControlSpec } from '../../base/model/spec.ts';
import type { CallProblem } from '../../base/ports/cluster.ts';
import type { CommandSender } from '../../base/ports/host.ts';
import type { ListOpenRollouts, OpenRollout, StateStore } from '../../base/ports/state-store.ts';
import type { Ms } from '../../base/util/units.ts';
import {
  createContextForRollout,
  findMissingJobManifest,
  findMissingMetricInputs,
  type JobDependencies,
  loadReleaseState,
  type MemberSettings,
  readLastRelease,
  runRolloutToEnd,
  type TakeoverOptions,
  type TakeoverRefusal,
  takeOverRollout,
} from '../../core/rollout/run.ts';
import {
  findCommandRejection,
  findUntilGateProblem,
  getFailedCanaryExpiry,
  reopenSavedRollout,
} from '../../core/rollout/status.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { waitForRunningSweep } from './await-sweep.ts';

/** The spec and the dependencies that a command on open rollouts needs. */
export interface ControlInput extends JobDependencies {
  readonly spec: ControlSpec;
  readonly openStateStore: (target: OpenRollout) => StateStore;
  readonly listOpen: ListOpenRollouts;
}

const STATE_LOAD_TIMEOUT_MS = 30_000;

const buildCommandTargetForReport = ({ spec, cluster }: ControlInput): ReleaseSubject => ({
  namespace: spec.namespace ?? cluster.defaultNamespace,
  deployment: spec.deployment ?? '',
  images: [],
});

/** Rejects a command because the API request for `where` failed. */
export const rejectCommandForApiError = (input: ControlInput, error: CallProblem, where: string): JobResult => {
  const finding = toApiErrorFinding(error, where, input.cluster.server);
  return toJobResult(rejectWithFindings([finding], buildCommandTargetForReport(input)));
};

interface CommandContext {
  readonly input: ControlInput;
  readonly name: CommandName;
  readonly sender: CommandSender;
  readonly run: RunAttempt;
  readonly target: OpenRollout;
  readonly store: StateStore;
}

/**
 * Sends one command to one rollout. If a live run holds the lock, that run receives the command and acts within 2s.
 * Otherwise this job takes the lock and reconciles the rollout itself.
 *
 * If the state is missing or forbidden, the command goes to `sendToExternalController`. That returns null unless
 * Flagger or Argo Rollouts owns the workload.
 */
export const sendRolloutCommand = async (
  input: ControlInput,
  name: CommandName,
  sender: CommandSender,
  run: RunAttempt,
  sendToExternalController: () => Promise<JobResult | null>,
): Promise<JobResult> => {
  const commandId = appendWorkflowStepToCommandId(sender.commandId, run);
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const deployment = input.spec.deployment ?? '';
  const { ownerDeployment, store, state } = await loadReleaseState(input.openStateStore({ namespace, deployment }));
  const target = { namespace, deployment: ownerDeployment ?? deployment };
  const commandContext: CommandContext = { input, name, sender: { ...sender, commandId }, run, target, store };
  if (state.kind === 'failed') {
    if (state.problem.kind === 'forbidden') {
      const externalResult = await sendToExternalController();
      if (externalResult !== null) return externalResult;
    }
    return rejectCommandForApiError(input, state.problem, 'the rollout');
  }

  if (state.kind === 'none' || state.saved.kind === 'reserved') {
    if (isWorkflowRerun(run) && (await wasReleaseAlreadyPromoted(commandContext)))
      return buildAlreadyPromotedResult(commandContext);
    const externalResult = await sendToExternalController();
    return externalResult ?? rejectCommand(input, 'no-rollout', formatNoRolloutMessage(commandContext));
  }

  const refuse = (reason: string): JobResult => rejectCommand(input, 'command-refused', reason);
  if (state.saved.kind === 'unreadable') return refuse(`the rollout state is unusable: ${state.saved.why}`);
  const { rollout } = state.saved;
  if (isRolloutOfAnotherRun(commandContext, rollout) && (await wasReleaseAlreadyPromoted(commandContext)))
    return buildAlreadyPromotedResult(commandContext);

  if (state.lock !== null) {
    if (input.spec.until !== null && (await waitForRunningSweep(input, store)))
      return sendRolloutCommand(input, name, sender, run, sendToExternalController);
    if (wasCommandSentByEarlierAttempt(rollout.control.commands, name, run))
      return takeOverAndApplyCommand(commandContext);
    const rejectionReason = findReasonCommandCannotBeForwarded(commandContext, rollout);
    if (rejectionReason !== null) return refuse(rejectionReason);
    return passCommandToLockHolder(commandContext);
  }

  const rejectionReason = findTakeoverRejectionReason(commandContext, rollout);
  if (rejectionReason !== null) return refuse(rejectionReason);
  if (name === 'resume' || name === 'promote') {
    const missingInputs = await input.wholeRelease?.explainCannotPromote(getLeadMember(rollout));
    if (missingInputs != null) return rejectCommand(input, 'command-refused', missingInputs);
  }
  return takeOverAndApplyCommand(commandContext);
};

/**
 * True if a `resume` or `promote` is unnecessary, because an earlier attempt, a sweep or the next release already
 * promoted this run's version.
 */
const wasReleaseAlreadyPromoted = async ({ input, name, run, target }: CommandContext): Promise<boolean> => {
  if (name !== 'resume' && name !== 'promote') return false;
  const refs = (input.spec.groupDeployments ?? [target.deployment]).flatMap((deployment) =>
    input.workloads.map((workload) => workload.getStableRef(target.namespace, deployment)),
  );
  const records = await Promise.all(refs.map((ref) => readLastRelease(input.cluster, ref)));
  return records.some((lastRelease) => isSameWorkflowRun(run, lastRelease) && lastRelease.isRollback !== true);
};

const buildAlreadyPromotedResult = ({ input }: CommandContext): JobResult => {
  const reason = { code: 'already-running', text: "This run's release is already promoted", metric: null } as const;
  return toJobResult({ kind: 'unchanged', reason, subject: buildCommandTargetForReport(input), findings: [] });
};

/**
 * True if the open rollout belongs to another workflow run, so that this job's command must not act on it. As an
 * exception, a newer run may abort a halted rollout, because its own release would end that rollout anyway.
 */
const isRolloutOfAnotherRun = ({ run, name }: CommandContext, { plan, phase }: Rollout): boolean =>
  isCommandForAnotherRollout(run, plan.run) &&
  !(name === 'abort' && phase === 'halted' && classifyWorkflowRunOrder(run, plan.run) === 'in-order');

const explainRolloutOfAnotherRun = (commandContext: CommandContext, rollout: Rollout): string | null =>
  isRolloutOfAnotherRun(commandContext, rollout)
    ? `this job belongs to ${describeWorkflowRun(commandContext.run)}, and the open rollout to ${describeWorkflowRun(rollout.plan.run)}. To ${commandContext.name} that rollout, use its own run, a manual dispatch or a comment`
    : null;

const rejectCommand = (
  input: ControlInput,
  code: 'no-rollout' | 'command-refused' | 'lock-held',
  text: string,
): JobResult => toJobResult(toRejectedOutcome(code, text, buildCommandTargetForReport(input)));

const formatNoRolloutMessage = ({ target, name }: CommandContext): string => {
  const state = `No rollout of ${target.namespace}/${target.deployment} is in progress`;
  const advice =
    'Check the name and the namespace. If the release is already promoted, the `rollback` command undoes it';
  return name === 'abort' ? `${state}. ${advice}` : state;
};

/**
 * Returns the reason why the command cannot be passed to the run that holds the lock, or null if it can. That run
 * checks the rollout's phase itself, because its state is newer than the saved one.
 */
const findReasonCommandCannotBeForwarded = (commandContext: CommandContext, rollout: Rollout): string | null => {
  const { input, sender } = commandContext;
  const rejectionReason = explainRolloutOfAnotherRun(commandContext, rollout) ?? sender.explainRejection(rollout);
  if (rejectionReason !== null) return rejectionReason;
  if (input.spec.until === null) return null;
  return 'another run controls the rollout, and `until` applies only to the run that controls it';
};

/** Returns the reason why this job cannot take over the rollout and carry out its command, or null if it can. */
const findTakeoverRejectionReason = (commandContext: CommandContext, rollout: Rollout): string | null => {
  const { input, name, sender } = commandContext;
  const isRepeat = isCommandAlreadySent(commandContext, rollout);
  const rejectionReason =
    explainRolloutOfAnotherRun(commandContext, rollout) ??
    sender.explainRejection(rollout) ??
    (isRepeat ? null : findUntilGateProblem(input.spec.until, rollout));
  if (rejectionReason !== null) return rejectionReason;
  if (getFailedCanaryExpiry(rollout) !== null && name !== 'abort')
    return 'the canary failed and is kept for debugging. Run the release again to retry, or run the `abort` command to delete it';
  if (name === 'resume' || name === 'promote') {
    const missingInputs = findMemberProblem(input, rollout, describeInputsMissingForTakeover);
    if (missingInputs !== null)
      return `no other run controls this rollout, so this one must take over, and ${missingInputs}`;
  }
  // A rollback that halted is retried by sending `abort` again.
  if (isRepeat || isAbortOfHaltedRollback(rollout, name)) return null;
  const reopenedRollout = reopenSavedRollout(rollout, null, input.clock.now());
  const commandRejection = findCommandRejection(reopenedRollout, buildRolloutCommand(commandContext));
  if (commandRejection !== null) return commandRejection;
  if (name !== 'resume') return null;
  return findMemberProblem(input, rollout, ({ adapters }, member) => findMissingJobManifest(adapters, member));
};

type OwnSettings = Pick<MemberSettings, 'spec' | 'adapters'>;

/** Checks each member of a rollout with its own settings, and returns the first problem. */
const findMemberProblem = (
  input: ControlInput,
  rollout: Rollout,
  findProblem: (settings: OwnSettings, member: Rollout) => string | null,
): string | null => {
  const jobSettings = { spec: input.spec, adapters: input };
  if (rollout.members === undefined) return findProblem(jobSettings, rollout);
  for (const member of rollout.members) {
    const problem = findProblem(input.findMemberSettings?.(member.plan.target.deployment) ?? jobSettings, member);
    if (problem !== null) return problem;
  }
  return null;
};

/** Names the inputs that this job lacks to continue the rollout's metrics or load. Returns null if it has them all. */
const describeInputsMissingForTakeover = (
  { spec, adapters }: OwnSettings,
  { plan, promotion }: Rollout,
): string | null => {
  const metricInputs =
    describeMissingProviderInputs(plan, spec.providers.provider) ??
    findMissingMetricInputs(adapters.provider, plan.metrics);
  if (metricInputs !== null) return `its metrics need ${metricInputs}`;
  if (plan.load === undefined || promotion.committedAt !== null) return null;
  const loadInput = adapters.loadSender?.describeMissingInputs(plan.load);
  return loadInput == null ? null : `it needs ${loadInput}`;
};

const isAbortOfHaltedRollback = ({ phase, control, promotion }: Rollout, name: CommandName): boolean =>
  name === 'abort' &&
  ['halted', 'rolled-back'].includes(phase) &&
  (control.phaseOnReopen === 'rolling-back' || promotion.isUndoing);

/**
 * True if an earlier attempt of this step already sent the command. The command is sent again only if the rollout has
 * since halted or been cancelled.
 */
const isCommandAlreadySent = ({ name, run }: CommandContext, rollout: Rollout): boolean =>
  wasCommandSentByEarlierAttempt(rollout.control.commands, name, run) &&
  rollout.phase !== 'halted' &&
  rollout.reason?.code !== 'cancelled';

const buildRolloutCommand = ({ name, sender: { login, commandId, rolloutId } }: CommandContext): RolloutCommand => ({
  name,
  rolloutId,
  sender: login,
  id: commandId,
  annotationValue: name,
});

const HAND_OVER_TIMEOUT_MS: Ms = 15_000;
const RESPONSE_POLL_INTERVAL_MS: Ms = 500;
/**
 * A live lock holder acts on a command within 2s. If there is no response after this long, the holder may be dead, and
 * a takeover is attempted.
 */
const HOLDER_RESPONSE_TIMEOUT_MS: Ms = 6_000;
/**
 * The total time to wait for a command to be applied. It must be long enough to take over from a dead lock holder,
 * which means watching its Lease for 30s.
 */
const COMMAND_TIMEOUT_MS: Ms = 90_000;

const APPLIED_COMMAND_TEXTS: Readonly<Record<CommandName, string>> = {
  pause: 'The rollout is paused, and its analysis continues',
  resume: 'The rollout continues',
  promote: 'The rollout skips its remaining steps',
  abort: 'The rollout is aborted. All traffic returns to the old version',
};

const passCommandToLockHolder = async (commandContext: CommandContext): Promise<JobResult> => {
  const { input, store } = commandContext;
  const { annotationValue: _raw, ...command } = buildRolloutCommand(commandContext);
  const handOverResult = await store.submitCommand(command, AbortSignal.timeout(HAND_OVER_TIMEOUT_MS));
  if (handOverResult.kind === 'missing')
    return rejectCommand(input, 'no-rollout', formatNoRolloutMessage(commandContext));
  if (handOverResult.kind !== 'ok') return rejectCommandForApiError(input, handOverResult, 'the command');
  const giveUpAt = input.clock.now() + COMMAND_TIMEOUT_MS;
  while (input.clock.now() < giveUpAt && !input.cancelSignal.aborted) {
    const response = await waitForLockHolderResponse(commandContext, input.clock.now() + HOLDER_RESPONSE_TIMEOUT_MS);
    if (response !== null) return response;
    const takeoverResult = await takeOverAndApplyCommand(commandContext, true);
    if (takeoverResult.outcome.kind !== 'rejected' || takeoverResult.outcome.reason.code !== 'lock-held')
      return takeoverResult;
  }
  return buildCommandAcceptedResult(
    commandContext,
    null,
    'The command was passed to the run that holds the lock, which has not applied it yet',
  );
};

/**
 * Polls the saved state until it shows that the lock holder applied or rejected the command. Returns null if that has
 * not happened by `until`.
 */
const waitForLockHolderResponse = async (commandContext: CommandContext, until: Ms): Promise<JobResult | null> => {
  const { input, sender, store, target } = commandContext;
  while (input.clock.now() < until && !input.cancelSignal.aborted) {
    const state = await store.load(AbortSignal.timeout(STATE_LOAD_TIMEOUT_MS));
    // A rollback is fast, so the rollout may already have ended and deleted its state.
    if (state.kind === 'none')
      return buildCommandAcceptedResult(
        commandContext,
        null,
        `The rollout of ${target.namespace}/${target.deployment} has already ended`,
      );
    const rollout = state.kind === 'open' && state.saved.kind === 'rollout' ? state.saved.rollout : null;
    const commandRecord = rollout?.control.commands.find(({ id }) => id === sender.commandId);
    if (commandRecord !== undefined) {
      if (commandRecord.rejection !== null) return rejectCommand(input, 'command-refused', commandRecord.rejection);
      return buildCommandAcceptedResult(commandContext, rollout, APPLIED_COMMAND_TEXTS[commandContext.name]);
    }
    await input.clock
      .sleepUntil(input.clock.now() + RESPONSE_POLL_INTERVAL_MS, input.cancelSignal)
      .catch(() => undefined);
  }
  return null;
};

const buildCommandAcceptedResult = ({ target }: CommandContext, rollout: Rollout | null, text: string): JobResult =>
  toJobResult({
    kind: 'accepted',
    reason: { code: 'handed-over', text, metric: null },
    rollouts:
      rollout === null
        ? []
        : [{ ...target, rollout, lock: 'held', runUrl: rollout.plan.run.url, note: null, failed: false }],
    failed: false,
  });

/**
 * Takes the rollout's lock, applies the command in this job, and runs the rollout. `isPending` is true if the command
 * is already stored in the cluster, and so need not be passed again.
 */
const takeOverAndApplyCommand = async (commandContext: CommandContext, isPending = false): Promise<JobResult> => {
  const { input, target, store } = commandContext;
  const deps = { ...input, store };
  const takeover = await takeOverRollout(
    deps,
    (saved) => chooseCommandTakeoverAction(commandContext, saved, isPending),
    createContextForRollout,
  );
  if (takeover.kind === 'none') return rejectCommand(input, 'no-rollout', formatNoRolloutMessage(commandContext));
  if (takeover.kind === 'held')
    return rejectCommand(
      input,
      'lock-held',
      `Another run controls the rollout (${takeover.runUrl ?? takeover.holder})`,
    );
  if (takeover.kind !== 'taken') return rejectCommand(input, 'command-refused', takeover.why);
  input.onLocked(target);
  return runRolloutToEnd(deps, takeover.context, takeover.rollout, takeover.commandEvents);
};

/**
 * Decides what this job does with its command after taking over a rollout that no run controls. For `pause`, it samples
 * the metrics once and then leaves the rollout paused.
 */
const chooseCommandTakeoverAction = (
  commandContext: CommandContext,
  saved: Rollout,
  isPending: boolean,
): TakeoverOptions | TakeoverRefusal => {
  const { input, name } = commandContext;
  const rejectionReason = findTakeoverRejectionReason(commandContext, saved);
  if (rejectionReason !== null) return { declineReason: rejectionReason };
  if (isCommandAlreadySent(commandContext, saved)) return { stopReason: null, isSampleOnly: saved.phase === 'left' };
  const command = isPending || isAbortOfHaltedRollback(saved, name) ? null : buildRolloutCommand(commandContext);
  return { stopReason: null, command, isSampleOnly: name === 'pause', until: input.spec.until };
};
