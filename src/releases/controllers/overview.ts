import { isControllerReleaseOver } from '../../base/model/controller.ts';
import type { ReleaseNote } from '../../base/model/controller-note.ts';
import { type JobResult, type RolloutEntry, toJobResult } from '../../base/model/outcome.ts';
import type { Reason } from '../../base/model/reason.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { createOutcomeReason } from './adapters/shared.ts';
import { type ControllerCommandInput, findActiveControllerRelease, toControllerRolloutEntry } from './commands.ts';
import { type ControllerContext, type ControllerPoll, logForController, type TrackedRelease } from './context.ts';
import { getReleaseStatusKey } from './machine/apply-status.ts';
import { findControllerObjectByName, listControllerObjects, pollController } from './observe.ts';
import { findHaltReason, toUnfinishedRollout, withWarningsAboutUnverifiedPromotion } from './reconcile.ts';
import { readReleaseNote } from './release-note.ts';
import { getControllerStatus, restoreTrackedRelease, updateTrackedRelease } from './track.ts';
import {
  cleanUpControllerObject,
  handleCommandAnnotation,
  saveControllerReleaseNote,
  sendFinalNotificationOfJob,
  sendPendingAbort,
} from './write.ts';

/**
 * The maximum number of `sweep` runs that try to report a finished release. A failure that repeats this often, such as
 * a missing permission, is treated as permanent.
 */
const MAX_REPORT_ATTEMPTS = 5;

const belongsToThisRepository = ({ run }: ControllerContext, note: ReleaseNote): boolean =>
  note.run.repository === null || note.run.repository.toLowerCase() === run.repository?.toLowerCase();

const sweepFinishedRelease = async (input: ControllerContext, release: TrackedRelease): Promise<RolloutEntry> => {
  const { note } = release;
  if (!belongsToThisRepository(input, note))
    return toControllerRolloutEntry(
      await cleanUpControllerObject(input, release, true),
      'Finished. A sweep in its own repository reports the result',
    );
  await sendFinalNotificationOfJob(input, release);
  const isReported = await input.reportOtherRelease(release.rollout);
  const shouldRetryReport = !isReported && note.failedReports + 1 < MAX_REPORT_ATTEMPTS;
  if (shouldRetryReport)
    await saveControllerReleaseNote(input, { ...release, note: { ...note, failedReports: note.failedReports + 1 } });
  const cleanedRelease = await cleanUpControllerObject(input, release, shouldRetryReport);

  let text = isReported ? 'Finished. The result was reported' : 'Finished. The result could not be reported';
  if (shouldRetryReport) text += '. The next sweep tries again';
  const isCleanedUp = cleanedRelease === release;
  if (!isCleanedUp) text += `; ${cleanedRelease.rollout.record.warnings.at(-1)}`;
  return {
    ...toControllerRolloutEntry(cleanedRelease, text),
    failed: !isCleanedUp || release.rollout.phase === 'halted',
  };
};

const sweepControllerRelease = async (
  input: ControllerContext,
  snapshot: ControllerPoll,
  note: ReleaseNote,
): Promise<RolloutEntry> => {
  const polledRelease = updateTrackedRelease(input, restoreTrackedRelease(input, snapshot, note));
  if (isControllerReleaseOver(getControllerStatus(polledRelease)))
    return sweepFinishedRelease(input, withWarningsAboutUnverifiedPromotion(polledRelease));
  const release = await sendPendingAbort(input, await handleCommandAnnotation(input, polledRelease));
  const now = input.clock.now();
  const failure = findHaltReason(release, now - note.startedAt);
  const continuesReason = createOutcomeReason(
    'paused',
    `No run is following the release. ${snapshot.controller.title} continues it`,
  );
  const rollout =
    failure === null && release.rollout.phase === 'rolling-back'
      ? release.rollout
      : toUnfinishedRollout(release, failure ?? continuesReason, now);
  // `sweep` only posts reports for a release that no job is monitoring, because a monitoring job has more complete
  // information.
  if (note.lastWatchedAt !== null && belongsToThisRepository(input, note)) {
    await sendFinalNotificationOfJob(input, { ...release, rollout });
    const statusKey = getReleaseStatusKey(rollout);
    if (statusKey !== note.reportedFingerprint) {
      const isReported = await input.reportOtherRelease(rollout);
      if (isReported)
        await saveControllerReleaseNote(input, {
          snapshot,
          note: { ...release.note, reportedFingerprint: statusKey, steps: rollout.record.steps },
        });
    }
  }
  if (failure === null) return toControllerRolloutEntry(release);
  return { ...toControllerRolloutEntry({ ...release, rollout }, 'Manual action is required'), failed: true };
};

const inspectOrSweepRelease = async (
  input: ControllerCommandInput,
  snapshot: ControllerPoll,
): Promise<readonly RolloutEntry[]> => {
  const isSweep = input.spec.command === 'sweep';
  if (isSweep && readReleaseNote(snapshot.object) === null) return [];
  const pollResponse = await pollController(input, snapshot);
  if (pollResponse.kind === 'missing') return [];
  if (pollResponse.kind !== 'ok')
    return [buildUnreadableRolloutEntry(snapshot.ref.namespace, snapshot.ref.name, pollResponse.message)];
  const note = readReleaseNote(pollResponse.value.object);
  if (isSweep) return note === null ? [] : [await sweepControllerRelease(input, pollResponse.value, note)];
  const activeRelease = findActiveControllerRelease(input, pollResponse.value);
  return activeRelease === null ? [] : [toControllerRolloutEntry(activeRelease)];
};

const buildUnreadableRolloutEntry = (namespace: string, deployment: string, note: string): RolloutEntry => ({
  namespace,
  deployment,
  note,
  rollout: null,
  lock: 'free',
  runUrl: null,
  failed: true,
});

const summarizeRolloutEntries = (isSweep: boolean, entries: readonly RolloutEntry[]): Reason => {
  const { length } = entries;
  const failedCount = entries.filter(({ failed }) => failed).length;
  if (isSweep && failedCount > 0)
    return createOutcomeReason('sweep-failed', `${failedCount} of ${length} rollouts could not be recovered`);
  if (length > 1) {
    if (isSweep) return createOutcomeReason('swept', `${length} rollouts were checked`);
    return createOutcomeReason('listed', `${length} rollouts are in progress`);
  }
  const countText = length === 0 ? 'No rollout' : '1 rollout';
  if (isSweep) return createOutcomeReason('swept', `${countText} was checked`);
  return createOutcomeReason('listed', `${countText} is in progress`);
};

/** Extends the result of `status` or `sweep` with the releases that Flagger and Argo Rollouts run. */
export const withControllerReleases = async (
  input: ControllerCommandInput,
  nativeResult: JobResult,
): Promise<JobResult> => {
  const { spec, cluster } = input;
  const { outcome } = nativeResult;
  // Flagger and Argo Rollouts releases are still listed if RBAC denied reading this action's own rollout state. A
  // ServiceAccount that is only used with those controllers does not have that permission.
  if (outcome.kind !== 'accepted' && (outcome.kind !== 'rejected' || outcome.reason.code !== 'forbidden'))
    return nativeResult;
  const namespace = spec.namespace ?? cluster.defaultNamespace;
  const { snapshots, unlistedKinds } = await listControllerObjects(input, namespace === '*' ? '' : namespace);
  for (const { controller, problem } of unlistedKinds)
    logForController(
      input,
      `Could not list the releases of ${controller.title}: ${problem.message}`,
      problem.kind === 'forbidden' ? 'info' : 'warning',
    );
  let matchingSnapshots = snapshots;
  if (spec.deployment !== null) {
    const hasExplicitKind = spec.controllerSettings?.hasExplicitKind;
    const match = await findControllerObjectByName(input, snapshots, spec.deployment, hasExplicitKind);
    matchingSnapshots = match === null ? [] : [match];
  }
  if (matchingSnapshots.length === 0) return nativeResult;
  if (outcome.kind === 'rejected')
    logForController(input, `Only Flagger and Argo Rollouts releases are listed. ${outcome.reason.text}`, 'warning');
  const nativeRollouts = outcome.kind === 'accepted' ? outcome.rollouts : [];
  const rollouts = nativeRollouts.filter(({ rollout }) => spec.deployment === null || rollout !== null);
  rollouts.push(
    ...(await mapConcurrently(matchingSnapshots, (snapshot) => inspectOrSweepRelease(input, snapshot))).flat(),
  );
  const reason = summarizeRolloutEntries(spec.command === 'sweep', rollouts);
  return toJobResult({ kind: 'accepted', reason, rollouts, failed: reason.code === 'sweep-failed' });
};
