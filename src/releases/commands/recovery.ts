import type { Finding } from '../../base/findings/finding.ts';
import { withEnvValuesRestored } from '../../base/kube/env-digests.ts';
import { isSameImage } from '../../base/kube/image-name.ts';
import { getManifestPodTemplate, hashManifestTemplate, listRequestedImages } from '../../base/kube/manifest.ts';
import type { RolloutCommand } from '../../base/model/command.ts';
import { getStateOwner, listMembers, listNamedDeployments } from '../../base/model/group.ts';
import { HEARTBEAT_INTERVAL_MS } from '../../base/model/journal.ts';
import { type JobResult, type ReleaseSubject, type RunOutcome, toJobResult } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Reason } from '../../base/model/reason.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { isLaterAttemptOfStep, isSameWorkflowRun, isWorkflowRerun } from '../../base/model/run-order.ts';
import type { ImageChange, Spec } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import { asRecord } from '../../base/util/shape.ts';
import type { Json, Ms } from '../../base/util/units.ts';
import {
  createContextForRollout,
  isRollbackRelease,
  type JobDependencies,
  type LockHeldResult,
  loadReleaseState,
  runRolloutToEnd,
  type TakeoverOptions,
  takeOverRollout,
} from '../../core/rollout/run.ts';
import {
  canUndoPromotion,
  findUntilGateProblem,
  formatUntilGate,
  getFailedCanaryExpiry,
  hasHaltedAfterCleanup,
  isAtUntilGate,
  isAtUserDeployStep,
} from '../../core/rollout/status.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { describeUserImpact } from '../../report/harm.ts';
import { toPlainText } from '../../report/inline.ts';
import { hasSameReleaseDigest } from '../whole-release/manifests.ts';
import { waitForRunningSweep } from './await-sweep.ts';
import { isRevertToStableVersion } from './revert.ts';
import { buildOlderRunWarning, rejectIfNewerRunExists } from './run-order.ts';

export interface RecoveryInput extends JobDependencies {
  readonly spec: Spec;
  readonly store: StateStore;
  readonly run: RunInfo;
  /** This run's rollout id. It is unique, so it also identifies this run's `resume` command. */
  readonly rolloutId: string;
}

export type RecoveryResult =
  /**
   * This run ends here, because the open rollout was the same release, could not be ended, or is controlled by another
   * run.
   */
  | { readonly kind: 'ended'; readonly result: JobResult }
  /** No rollout blocks this run. `warning` is set if this run is older than the run whose version it replaces. */
  | { readonly kind: 'free'; readonly warning: Finding | null };

const NO_OPEN_ROLLOUT: RecoveryResult = { kind: 'free', warning: null };
const LOCK_POLL_INTERVAL_MS = 2_000;

/**
 * Handles a rollout that is already open, based on its state and Lease. If another run controls it, this run waits or
 * is rejected. An orphaned rollout of the same release is normally resumed, and any other is ended first.
 */
const recoverOpenRollout = async (input: RecoveryInput, subject: ReleaseSubject): Promise<RecoveryResult> => {
  const giveUpAt = input.clock.now() + input.spec.lockWaitMs;
  let lastLogged = { holder: '', at: 0 };
  for (;;) {
    const result = await tryRecoverOpenRollout(input, subject);
    if (result.kind !== 'held') return result;
    if (await waitForRunningSweep(input, input.store)) continue;
    if (input.clock.now() >= giveUpAt || input.cancelSignal.aborted)
      return buildFinalResult(buildLockHeldRejection(result.held, subject));
    const logState = { holder: `${result.held.holder} ${result.held.holderStep}`, at: input.clock.now() };
    if (logState.holder !== lastLogged.holder || logState.at - lastLogged.at >= HEARTBEAT_INTERVAL_MS) {
      logWaitingForLock(input, result.held, giveUpAt);
      lastLogged = logState;
    }
    await input.clock.sleepUntil(input.clock.now() + LOCK_POLL_INTERVAL_MS, input.cancelSignal).catch(() => undefined);
  }
};

/** Handles the open rollouts of all Deployments that this run names. */
export const recoverOpenRollouts = async (input: RecoveryInput, subject: ReleaseSubject): Promise<RecoveryResult> => {
  let warning: Finding | null = null;
  for (const deployment of listNamedDeployments(input.spec)) {
    const store = deployment === input.spec.deployment ? input.store : input.store.openOther(deployment);
    const result = await recoverOpenRollout({ ...input, store }, subject);
    if (result.kind === 'ended') return result;
    warning ??= result.warning;
  }
  return { kind: 'free', warning };
};

/**
 * `command: rollback` is rejected during a rollout, because ending the rollout and then rolling back would go back two
 * versions. The advice names a command that the rollout accepts.
 */
const explainRollbackRejection = (rollout: Rollout): string =>
  rollout.promotion.committedAt === null ||
  (rollout.phase === 'halted' && canUndoPromotion(rollout)) ||
  isAtUntilGate(rollout)
    ? 'A rollout is in progress. Run the `abort` command to return to the previous version'
    : 'A promotion is in progress. Wait for its run or finish it with the `promote` command, then roll back';

const buildFinalResult = (outcome: RunOutcome): RecoveryResult => ({ kind: 'ended', result: toJobResult(outcome) });

const tryRecoverOpenRollout = async (
  ownInput: RecoveryInput,
  subject: ReleaseSubject,
): Promise<RecoveryResult | { readonly kind: 'held'; readonly held: LockHeldResult }> => {
  const { store, state } = await loadReleaseState(ownInput.store);
  const input = { ...ownInput, store };
  if (state.kind === 'failed') {
    // The pre-flight checks report this missing RBAC permission together with all the others.
    if (state.problem.kind === 'forbidden') return NO_OPEN_ROLLOUT;
    const finding = toApiErrorFinding(state.problem, 'the state of an earlier rollout', input.cluster.server);
    return buildFinalResult(rejectWithFindings([finding], subject));
  }
  if (state.kind === 'none' && (state.lock === null || input.spec.command === 'plan')) return NO_OPEN_ROLLOUT;

  const openRollout = state.kind === 'open' && state.saved.kind === 'rollout' ? state.saved.rollout : null;
  if (input.spec.command === 'plan') {
    if (state.lock !== null) return buildFinalResult(buildLockHeldRejection(state.lock, subject));
    const text =
      openRollout !== null && getFailedCanaryExpiry(openRollout) !== null
        ? 'A failed canary is kept for debugging. The `abort` command or the next release deletes it'
        : 'An earlier rollout is unfinished. The `run` command resumes or rolls it back first';
    return buildFinalResult(toRejectedOutcome('lock-held', text, subject));
  }

  const isOtherRelease = openRollout !== null && !canResumeRollout(input.spec, openRollout);
  if (isOtherRelease) {
    const rejection = checkOpenRolloutBlocksRun(input, openRollout, subject);
    if (rejection !== null) return buildFinalResult(rejection);
  }
  if (state.lock !== null && input.spec.lockWaitMs === 0) logLeaseTakeoverWait(input, state.lock);
  const isRevertToStable = isOtherRelease && (await isRevertToStableVersion(input, openRollout));

  const takeover = await takeOverRollout(
    input,
    (saved) => chooseTakeoverAction(input, saved, isRevertToStable),
    createContextForRollout,
  );
  if (takeover.kind === 'none') return NO_OPEN_ROLLOUT;
  if (takeover.kind === 'held') return { kind: 'held', held: takeover };
  if (takeover.kind === 'declined')
    return buildFinalResult(toRejectedOutcome('stable-not-healthy', takeover.why, subject));
  if (takeover.kind !== 'taken') return buildFinalResult(toRejectedOutcome('lock-held', takeover.why, subject));

  const { target } = takeover.rollout.plan;
  input.onLocked({ namespace: target.namespace, deployment: getStateOwner(target) });
  // The outcome of an earlier release that only makes way for this one is not this job's outcome.
  const onRolloutEnded = (result: JobResult): void => {
    if (shouldRunEndAfterTakeover(input, takeover.rollout, result))
      input.onRolloutEnded?.(toOwnResult(input, result, subject));
  };
  const reconcileResult = await runRolloutToEnd(
    { ...input, onRolloutEnded },
    takeover.context,
    withManifestValues(takeover.rollout, input.spec),
    takeover.commandEvents,
  );
  if (shouldRunEndAfterTakeover(input, takeover.rollout, reconcileResult))
    return { kind: 'ended', result: toOwnResult(input, reconcileResult, subject) };
  logImpactOfRecoveredRollout(input, reconcileResult);
  return { kind: 'free', warning: buildOlderRunWarning(input, takeover.rollout.plan.run) };
};

/** The saved state has only digests of the new `env` values, and the earlier run may have died before it made a canary. */
const withManifestValues = (rollout: Rollout, { manifest }: Spec): Rollout => {
  const { plan } = rollout;
  if (manifest === null || plan.target.template === null) return rollout;
  const template = withEnvValuesRestored(asRecord(plan.target.template), [getManifestPodTemplate(manifest)]) as Json;
  return { ...rollout, plan: { ...plan, target: { ...plan.target, template } } };
};

/** With `until: verdict`, a green step starts a deploy, so it must not be green for another release's outcome. */
const toOwnResult = ({ spec, cancelSignal }: RecoveryInput, result: JobResult, subject: ReleaseSubject): JobResult => {
  const { outcome } = result;
  if (!endsAtVerdict(spec) || outcome.kind !== 'finished') return result;
  const { phase } = outcome.rollout;
  if (phase !== 'promoted' && phase !== 'left') return result;
  const text = `An earlier rollout ${phase === 'left' ? 'is paused' : 'was promoted'}, and this version was not tested. Run again`;
  return toJobResult(toRejectedOutcome(cancelSignal.aborted ? 'cancelled' : 'lock-held', text, subject));
};

/** Logs what a recovered rollout cost its users, for a job whose own report is about something else. */
export const logImpactOfRecoveredRollout = (
  { clock, log }: Pick<RecoveryInput, 'clock' | 'log'>,
  { outcome }: JobResult,
): void => {
  if (outcome.kind !== 'finished' || outcome.rollout.phase !== 'rolled-back') return;
  for (const member of listMembers(outcome.rollout)) {
    const impact = describeUserImpact(member);
    if (impact === null) continue;
    const text = `Impact of the rollout of ${member.plan.target.deployment}: ${toPlainText(impact)}`;
    log({ at: clock.now(), group: 'Roll back', level: 'info', text });
  }
};

/** Returns the rejection if this run may not end the open rollout of another release, and otherwise null. */
const checkOpenRolloutBlocksRun = (
  input: RecoveryInput,
  rollout: Rollout,
  subject: ReleaseSubject,
): RunOutcome | null => {
  if (input.spec.command === 'rollback' && getFailedCanaryExpiry(rollout) === null)
    return toRejectedOutcome('command-refused', explainRollbackRejection(rollout), subject);
  return rejectIfNewerRunExists(input, rollout.plan.run, subject);
};

/**
 * A rollout of the same release is resumed, unless `on-expired` is `rollback`. A rollout of any other release is ended
 * to make way for the new one.
 */
const chooseTakeoverAction = (input: RecoveryInput, saved: Rollout, isRevertToStable: boolean): TakeoverOptions => {
  if (!canResumeRollout(input.spec, saved)) {
    const text = `Replaced by a release of ${listRequestedImages(input.spec).join(', ') || 'an earlier version'}`;
    return { stopReason: { code: 'superseded', text, metric: null, ...(isRevertToStable && { isRevert: true }) } };
  }
  const { until } = input.spec.policy;
  const isUntilAhead = until !== null && saved.control.isUntilReached && findUntilGateProblem(until, saved) === null;
  if (until !== null && !isUntilAhead && isAtUntilGate(saved) && !isLaterJobOfSameRun(input.run, saved.plan.run))
    return { stopReason: null, isSampleOnly: true, pauseCause: formatUntilGate(until) };
  if (input.spec.onExpired === 'rollback') return { stopReason: ORPHANED_ROLLOUT_REASON };
  const command = saved.phase === 'left' || isAtUserDeployStep(saved) ? buildResumeCommand(input) : null;
  return { stopReason: null, command, until: isUntilAhead ? until : null };
};

/**
 * True if this is a later job of the workflow run that started the rollout. Only a later job may continue a rollout
 * that `until` paused, because it has passed the workflow's approvals or tests. Runs of the CLI have no order,
 * so one that repeats the same `until` is taken for a retry.
 */
const isLaterJobOfSameRun = (run: RunInfo, originalRun: RunInfo): boolean =>
  originalRun.order === undefined
    ? run.order !== undefined && !isWorkflowRerun(run)
    : isSameWorkflowRun(run, originalRun) && !isLaterAttemptOfStep(run, originalRun);

export const ORPHANED_ROLLOUT_REASON: Reason = {
  code: 'cancelled',
  text: 'The run that started this rollout ended without finishing it',
  metric: null,
};

/** A run of the same release implicitly resumes a rollout that was left paused. */
const buildResumeCommand = ({ run, rolloutId }: RecoveryInput): RolloutCommand => ({
  name: 'resume',
  rolloutId: null,
  sender: run.actor,
  id: rolloutId,
  annotationValue: 'resume',
});

/** A run with `until: verdict` must not promote an open rollout, and any other run must not end at its verdict. */
const canResumeRollout = (spec: Spec, rollout: Rollout): boolean =>
  isRolloutOfSameRelease(spec, rollout) && endsAtVerdict(spec) === endsAtVerdict(rollout.plan);

/** True if an open rollout is releasing exactly the version that this spec requests. */
export const isRolloutOfSameRelease = (
  {
    wholeRelease,
    command,
    groupDeployments = [],
    images,
    manifest,
    workloadAdapter,
  }: Pick<Spec, 'wholeRelease' | 'command' | 'groupDeployments' | 'images' | 'manifest' | 'workloadAdapter'>,
  { plan }: Pick<Rollout, 'plan'>,
): boolean => {
  const { target } = plan;
  if (workloadAdapter !== target.revisions?.workloadAdapter) return false;
  if (groupDeployments.some((name) => !target.groupDeployments?.includes(name))) return false;
  if (target.wholeRelease !== undefined || wholeRelease?.digest !== undefined) {
    if (command === 'rollback') return isRollbackRelease(target);
    return hasSameReleaseDigest(wholeRelease ?? {}, target.wholeRelease?.digest);
  }
  if (manifest !== null) return target.manifestHash === hashManifestTemplate(manifest);
  if (target.manifestHash !== undefined) return false;
  if ((command === 'rollback') !== (target.template !== null)) return false;
  if (command === 'rollback') return true;
  const { requestedImages } = target;
  const isRequested = ({ image }: ImageChange): boolean => requestedImages?.includes(image) === true;
  if (requestedImages?.length === images.length && images.every(isRequested)) return true;
  // If the same image is listed for several registries, the rollout releases only one of them.
  if (images.length > 1 && images.every(({ container }) => container === null))
    return target.images.every((targetImage) => images.some(({ image }) => isSameImage(targetImage.image, image)));
  if (images.length !== target.images.length) return false;
  return images.every(({ container, image }) =>
    target.images.some(
      (targetImage) =>
        isSameImage(targetImage.image, image) && (container === null || container === targetImage.container),
    ),
  );
};

/**
 * True if this run has nothing left to do, because the recovered rollout was its own release or stopped in a state that
 * needs manual action.
 */
const shouldRunEndAfterTakeover = (input: RecoveryInput, takenRollout: Rollout, { outcome }: JobResult): boolean => {
  if (outcome.kind !== 'finished' || input.cancelSignal.aborted) return true;
  const { phase } = outcome.rollout;
  if ((phase === 'halted' && !hasHaltedAfterCleanup(outcome.rollout)) || phase === 'left') return true;
  return canResumeRollout(input.spec, takenRollout) && (takenRollout.phase !== 'rolling-back' || phase === 'promoted');
};

const logLockMessage = ({ clock, log }: RecoveryInput, text: string): void =>
  log({ at: clock.now(), group: 'Lock', level: 'info', text });

const logLeaseTakeoverWait = (input: RecoveryInput, { runUrl, holder }: LockHeldResult): void =>
  logLockMessage(
    input,
    `Another rollout holds the lock (${runUrl ?? holder}). This run takes over if the Lease is not renewed for 30s`,
  );

const logWaitingForLock = (input: RecoveryInput, { runUrl, holder, holderStep }: LockHeldResult, giveUpAt: Ms): void =>
  logLockMessage(
    input,
    `Waiting up to ${Math.max(0, Math.round((giveUpAt - input.clock.now()) / 1000))}s for another rollout (${runUrl ?? holder}${holderStep === null ? '' : `, ${holderStep}`})`,
  );

/**
 * Builds the rejection for a held lock. It names the other run, its current step, and since when it has held the lock.
 */
export const buildLockHeldRejection = (lockInfo: Omit<LockHeldResult, 'kind'>, subject: ReleaseSubject): RunOutcome => {
  const run = lockInfo.runUrl ?? lockInfo.holder;
  const since = lockInfo.heldSince === null ? '' : ` since ${lockInfo.heldSince}`;
  const step = lockInfo.holderStep === null ? '' : `, ${lockInfo.holderStep}`;
  return toRejectedOutcome('lock-held', `Another rollout has held the lock${since} (${run}${step})`, subject);
};
