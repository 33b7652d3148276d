import { createApiTimeout } from '../../base/calls/retry.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { CommandName } from '../../base/model/command.ts';
import { isControllerReleaseOver } from '../../base/model/controller.ts';
import { type JobResult, type RolloutEntry, type RunOutcome, toJobResult } from '../../base/model/outcome.ts';
import { rejectWithFindings, toRejectedOutcome } from '../../base/model/rejection.ts';
import { isCommandForAnotherRollout } from '../../base/model/run-order.ts';
import type { ControlSpec } from '../../base/model/spec.ts';
import type { CommandSender } from '../../base/ports/host.ts';
import { findMissingMetricInputs } from '../../core/rollout/run.ts';
import { checkRbacPermissions } from '../../preflight/permissions/rbac.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { describeControllerStatus } from '../../report/controllers/describe.ts';
import { createOutcomeReason } from './adapters/shared.ts';
import type { ControllerContext, ControllerPoll, TrackedRelease } from './context.ts';
import { findControllerObjectByName, listControllerObjects, markSnapshotStale, pollController } from './observe.ts';
import { explainUnreachableUntilWeight, listControllerPermissions } from './prepare.ts';
import { followControllerRelease } from './reconcile.ts';
import { readReleaseNote } from './release-note.ts';
import {
  explainReleaseOfAnotherRun,
  findAnnotatedRelease,
  isRerunAwaitingApprovalAtUntilWeight,
  wasReleaseOfThisRunPromoted,
} from './run-order.ts';
import {
  buildCommandRequests,
  createControllerReleaseNoteFromCluster,
  getControllerStatus,
  restoreTrackedRelease,
  updateTrackedRelease,
} from './track.ts';
import { executeControllerCommand, saveControllerReleaseNote, sendFinalNotificationOfJob } from './write.ts';

export type ControllerCommandInput = ControllerContext & { readonly spec: ControlSpec };

/**
 * Returns the release that the external controller is running, even if this action did not start it. Returns null if
 * none is in progress.
 */
export const findActiveControllerRelease = (
  input: ControllerContext,
  snapshot: ControllerPoll,
): TrackedRelease | null => {
  const annotatedRelease = findAnnotatedRelease(input, snapshot);
  if (annotatedRelease !== null && !isControllerReleaseOver(getControllerStatus(annotatedRelease)))
    return annotatedRelease;
  const currentRelease = updateTrackedRelease(
    input,
    restoreTrackedRelease(
      input,
      snapshot,
      createControllerReleaseNoteFromCluster(snapshot, snapshot.controller.getTemplateOwner(snapshot).name),
    ),
  );
  const status = getControllerStatus(currentRelease);
  return isControllerReleaseOver(status) || status.phase === 'unnoticed' ? null : currentRelease;
};

export const toControllerRolloutEntry = (
  { snapshot, note, rollout }: TrackedRelease,
  text: string | null = null,
): RolloutEntry => ({
  namespace: snapshot.ref.namespace,
  deployment: note.deployment,
  rollout,
  // The report shows the rollout lock as held, because Flagger or Argo Rollouts continues the release even if this job
  // ends.
  lock: 'held',
  runUrl: note.run.url,
  note: text,
  failed: false,
});

/**
 * Explains why a command such as `resume` cannot be sent to Flagger or Argo Rollouts, or returns null if it can.
 * Nothing is written to the cluster.
 */
const explainCommandRejection = (
  input: ControllerCommandInput,
  release: TrackedRelease,
  name: CommandName,
  sender: CommandSender,
): string | null => {
  const requests = buildCommandRequests(release, getControllerStatus(release), name);
  const rejectionReason =
    explainReleaseOfAnotherRun(input, release) ??
    sender.explainRejection(release.rollout) ??
    explainUnreachableUntilWeight(release.snapshot, input.spec.until);
  if (rejectionReason !== null) return rejectionReason;
  const isResumingUnfollowedRelease = name === 'resume' && release.note.lastWatchedAt !== null;
  if (isResumingUnfollowedRelease && findMissingMetricInputs(input.provider, release.note.metrics) !== null)
    return 'no other run is following this release, so this one must take over, and its metrics need a provider such as `prometheus`';
  // If no job is monitoring the Flagger or Argo Rollouts release, `resume` is accepted even though nothing is paused.
  // Its only effect is that this job starts monitoring the release.
  if (isResumingUnfollowedRelease && getControllerStatus(release).wait === null) return null;
  return requests.ok ? null : requests.problem;
};

const buildCommandSentOutcome = (release: TrackedRelease, name: CommandName, failed = false): RunOutcome => ({
  kind: 'accepted',
  reason: createOutcomeReason('handed-over', `Sent \`${name}\`. ${describeControllerStatus(release.rollout)}`),
  rollouts: [toControllerRolloutEntry(release)],
  failed,
});

/**
 * Decides what this job does after it has sent a command to Flagger or Argo Rollouts.
 *
 * If no other job is monitoring the release, this job takes over monitoring and reporting, except after `pause`.
 * Otherwise it keeps polling only after `abort` or `promote`, in case the other job dies. An abort must be resent until
 * it takes effect, and the spec change made by `promote` must be undone when the release ends.
 */
const followReleaseAfterCommand = async (
  input: ControllerCommandInput,
  release: TrackedRelease,
  name: CommandName,
): Promise<JobResult> => {
  const { note } = release;
  const endsAt = input.clock.now() + (input.spec.controllerSettings ?? note.timings).timeoutMs;
  const shouldKeepFollowing = name === 'abort' || name === 'promote';
  if (note.lastWatchedAt !== null && name !== 'pause') {
    const adoptedRelease = { ...release, note: { ...note, lastWatchedAt: null } };
    await saveControllerReleaseNote(input, adoptedRelease);
    input.onReleaseStarted(release.snapshot.ref.namespace, note);
    const { onCancel } = note.policy;
    return followControllerRelease(input, adoptedRelease, { onCancel, until: input.spec.until, endsAt });
  }
  const limits = { until: null, onCancel: 'keep', isWatchOnly: true, endsAt } as const;
  if (shouldKeepFollowing) {
    const { outcome } = await followControllerRelease(
      { ...input, provider: null, onMilestone: () => undefined },
      release,
      limits,
    );
    const rollout = outcome.kind === 'finished' ? outcome.rollout : release.rollout;
    return toJobResult(
      buildCommandSentOutcome(
        { ...release, rollout },
        name,
        rollout.phase !== (name === 'abort' ? 'rolled-back' : 'promoted'),
      ),
    );
  }
  const pollResponse = await pollController(input, markSnapshotStale(release.snapshot));
  const updatedRelease =
    pollResponse.kind === 'ok' ? updateTrackedRelease(input, release, pollResponse.value) : release;
  if (note.lastWatchedAt !== null)
    await Promise.all([
      input.reportOtherRelease(updatedRelease.rollout),
      sendFinalNotificationOfJob(input, updatedRelease),
    ]);
  return toJobResult(buildCommandSentOutcome(updatedRelease, name));
};

/**
 * Sends a command to the Flagger or Argo Rollouts controller that manages the workload. Returns null if no controller
 * does.
 */
export const sendCommandToController = async (
  input: ControllerCommandInput,
  name: CommandName,
  sender: CommandSender,
): Promise<JobResult | null> => {
  const { spec, cluster } = input;
  const subject = {
    namespace: spec.namespace ?? cluster.defaultNamespace,
    deployment: spec.deployment ?? '',
    images: [],
  };
  const { snapshots } = await listControllerObjects(input, subject.namespace);
  const controllerObject = await findControllerObjectByName(
    input,
    snapshots,
    subject.deployment,
    spec.controllerSettings?.hasExplicitKind,
  );
  if (controllerObject === null) return null;
  const rbacFindings = await checkRbacPermissions(
    cluster,
    listControllerPermissions(controllerObject, { starts: false, steers: true }),
    subject.namespace,
    createApiTimeout(),
  );
  if (rbacFindings.length > 0) return toJobResult(rejectWithFindings(rbacFindings, subject));
  const pollResponse = await pollController(input, controllerObject);
  if (pollResponse.kind !== 'ok')
    return toJobResult(
      rejectWithFindings(
        [toApiErrorFinding(pollResponse, formatObjectRef(controllerObject.ref), cluster.server)],
        subject,
      ),
    );

  const snapshot = pollResponse.value;
  const release = findActiveControllerRelease(input, snapshot);
  if (release === null && name === 'resume') {
    // A `resume` job must report the release's outcome, even if Flagger or Argo Rollouts finished it after the earlier
    // job ended at `until`.
    const finishedRelease = findFinishedReleaseOfThisRun(input, snapshot, sender);
    if (finishedRelease !== null)
      return followControllerRelease(input, finishedRelease, { until: null, onCancel: 'keep', endsAt: 0 });
  }
  const isOwnReleaseOver = release === null || explainReleaseOfAnotherRun(input, release) !== null;
  if (isOwnReleaseOver && (name === 'resume' || name === 'promote') && wasReleaseOfThisRunPromoted(input, snapshot)) {
    const reason = createOutcomeReason('already-running', "This run's release is already promoted");
    return toJobResult({ kind: 'unchanged', reason, subject, findings: [] });
  }
  if (release === null)
    return toJobResult(
      toRejectedOutcome(
        'no-rollout',
        `${snapshot.controller.title} has no release of ${formatObjectRef(snapshot.ref)} in progress`,
        subject,
      ),
    );
  const rejectionReason = explainCommandRejection(input, release, name, sender);
  if (rejectionReason !== null) return toJobResult(toRejectedOutcome('command-refused', rejectionReason, subject));

  const { login, commandId: id, rolloutId } = sender;
  const isRepeat = name === 'resume' && isRerunAwaitingApprovalAtUntilWeight(input, release, spec.until);
  const isNeeded = !isRepeat && buildCommandRequests(release, getControllerStatus(release), name).ok;
  let updatedRelease = release;
  if (isNeeded)
    updatedRelease = await executeControllerCommand(input, release, {
      name,
      sender: login,
      id,
      rolloutId,
      annotationValue: name,
    });
  const failureReason = updatedRelease.note.commands.find((command) => command.id === id)?.rejection ?? null;
  if (failureReason !== null) return toJobResult(toRejectedOutcome('command-refused', failureReason, subject));
  return followReleaseAfterCommand(input, updatedRelease, name);
};

/**
 * Returns the finished release that is recorded in the annotation of the Flagger Canary or Argo Rollout. Returns null
 * if there is none, or if this job may not control it.
 */
const findFinishedReleaseOfThisRun = (
  input: ControllerContext,
  snapshot: ControllerPoll,
  sender: CommandSender,
): TrackedRelease | null => {
  const note = readReleaseNote(snapshot.object);
  if (note === null || isCommandForAnotherRollout(input.run, note.run)) return null;
  const release = restoreTrackedRelease(input, snapshot, note);
  return sender.explainRejection(release.rollout) === null ? release : null;
};
