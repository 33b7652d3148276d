// Starts or joins a release of Flagger or Argo Rollouts: writes the pod template and the release annotation.

import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { createFinding, type Finding, formatWarningText } from '../../base/findings/finding.ts';
import { toSavedFindings } from '../../base/findings/saved.ts';
import { readCommandAnnotation } from '../../base/kube/command-annotation.ts';
import type { WriteRequest } from '../../base/kube/objects.ts';
import { describeManagingTool } from '../../base/kube/owner.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { isControllerBusy, isControllerReleaseOver, UNNOTICED_STATUS } from '../../base/model/controller.ts';
import {
  type ControllerRevision,
  isNoteForRevision,
  pickNotifierState,
  type ReleaseNote,
} from '../../base/model/controller-note.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import { formatDuration, formatTime } from '../../base/util/format.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { toApiErrorFinding } from '../../preflight/rules/cluster/api-errors.ts';
import { getRevisionAnnotation, listPodTemplateImages, podTemplateMatchesRevision } from './adapters/shared.ts';
import { type ControllerPoll, logForController, sleepUnlessCancelled, type TrackedRelease } from './context.ts';
import { applyControllerStatus } from './machine/apply-status.ts';
import { findPodTemplateObject, findVersionPodOwner, markSnapshotStale, pollController } from './observe.ts';
import type { ControllerPreflight } from './preflight.ts';
import type { ControllerReleaseInput } from './prepare.ts';
import { withWarningsAboutUnverifiedPromotion } from './reconcile.ts';
import { buildCommandRemoval, buildLastReleasePatch, buildNotePatch, readReleaseNote } from './release-note.ts';
import { buildPodTemplatePatch, resolveReleaseVersion } from './release-version.ts';
import { checkControllerRunOrder, findAnnotatedRelease, isTrackedReleasePromoted } from './run-order.ts';
import {
  getControllerStatus,
  readCurrentRevision,
  restoreTrackedRelease,
  updateTrackedRelease,
  withReleaseWarnings,
} from './track.ts';
import { buildUndoCommandRequests, listActiveCommands, sendRequestsInOrder, updateControllerObject } from './write.ts';

const START_POLL_MS = 10_000;

/**
 * Describes the event that the job must wait for before there is a release to follow. Returns null if there is none.
 */
const describeStartBlocker = (
  { version, isTemplateApplied }: ControllerPreflight,
  snapshot: ControllerPoll,
): string | null => {
  const { controller } = snapshot;
  if (version.gitOpsTool !== null) {
    if (podTemplateMatchesRevision(findPodTemplateObject(snapshot), { images: version.images, annotationValue: null }))
      return null;
    return `${describeManagingTool(version.gitOpsTool)} to sync the image to ${formatObjectRef(controller.getTemplateOwner(snapshot))}`;
  }
  const isBusy =
    !controller.startsWhilePromoting && controller.read(snapshot, readCurrentRevision(snapshot)).phase === 'promoting';
  return isBusy && !isTemplateApplied ? `${controller.title} to finish promoting the previous release` : null;
};

interface StartSnapshots {
  readonly snapshot: ControllerPoll;
  readonly previousSnapshot: ControllerPoll;
}

const waitUntilReleaseCanStart = async (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
): Promise<Result<StartSnapshots, Finding>> => {
  const { releaseAnnotation } = preflight;
  const where = formatObjectRef(preflight.snapshot.ref);
  let previousSnapshot = preflight.snapshot;
  let lastMessage = '';
  const giveUpAt = releaseAnnotation.startedAt + releaseAnnotation.timings.timeoutMs;
  while (!input.cancelSignal.aborted) {
    const pollResponse = await pollController(input, markSnapshotStale(previousSnapshot));
    if (pollResponse.kind === 'missing') return problem(toApiErrorFinding(pollResponse, where, input.cluster.server));
    const blocker = pollResponse.kind === 'ok' ? describeStartBlocker(preflight, pollResponse.value) : 'the API server';
    if (pollResponse.kind === 'ok' && blocker === null && !input.cancelSignal.aborted)
      return ok({ snapshot: pollResponse.value, previousSnapshot });
    if (pollResponse.kind === 'ok') previousSnapshot = pollResponse.value;
    if (input.clock.now() >= giveUpAt)
      return problem(
        createFinding('controller-start-timeout', {
          where,
          message: `Timed out after ${formatDuration(releaseAnnotation.timings.timeoutMs)} waiting for ${blocker}`,
        }),
      );
    if (input.cancelSignal.aborted) break;

    const message = `Waiting for ${blocker}, until ${formatTime(giveUpAt)} at most`;
    if (message !== lastMessage) {
      lastMessage = message;
      logForController(input, message);
      const waitingState = { status: { ...UNNOTICED_STATUS, activity: message }, availableCommands: [] };
      const { rollout } = restoreTrackedRelease(input, previousSnapshot, releaseAnnotation);
      input.onMilestone(applyControllerStatus(rollout, waitingState, releaseAnnotation, input.clock.now()));
    }
    await sleepUnlessCancelled(input, START_POLL_MS);
  }
  return problem(
    createFinding('controller-start-cancelled', {
      where,
      message: 'The run was cancelled before anything was changed',
    }),
  );
};

/**
 * Returns the pod template revision that this job will monitor, and whether the job has to write that revision itself.
 */
const chooseRevisionToFollow = (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
  { snapshot, previousSnapshot }: StartSnapshots,
): { readonly revision: ControllerRevision; readonly shouldWrite: boolean } => {
  const { images, gitOpsTool } = preflight.version;
  const { controller } = snapshot;
  if (gitOpsTool !== null) {
    const initialStatus = controller.readBaseline(previousSnapshot);
    return {
      revision: { images, annotationValue: null, initialStatus, wasAlreadyApplied: preflight.isTemplateApplied },
      shouldWrite: false,
    };
  }

  const currentRevision = { ...readCurrentRevision(snapshot), images };
  const isBusy = isControllerBusy(controller.read(snapshot, readCurrentRevision(snapshot)));
  const isStopped = (readReleaseNote(snapshot.object)?.abortReason ?? null) !== null;
  const isTemplateCurrent =
    preflight.isTemplateApplied && podTemplateMatchesRevision(findPodTemplateObject(snapshot), currentRevision);
  if (isTemplateCurrent && isBusy && !isStopped) return { revision: currentRevision, shouldWrite: false };

  const stable = findVersionPodOwner(snapshot, 'stable');
  // If the requested images are stable's, the release reuses the revision annotation from stable's pod template. The
  // template is then identical to stable's, so the controller needs no canary analysis.
  const isReturnToStable =
    input.spec.manifest === null &&
    podTemplateMatchesRevision(stable, { images, annotationValue: null }) &&
    (controller.abortsOnRevert || !isBusy);
  // The pod template already equals stable's, so nothing is written. The job only reports the result that Flagger or
  // Argo Rollouts has for the current configuration.
  if (isReturnToStable && isTemplateCurrent && currentRevision.annotationValue === getRevisionAnnotation(stable))
    return { revision: currentRevision, shouldWrite: false };
  const revisionAnnotation = isReturnToStable
    ? getRevisionAnnotation(stable)
    : controller.buildRevisionAnnotation(snapshot, images, input.rolloutId);
  return {
    revision: { ...currentRevision, annotationValue: revisionAnnotation, wasAlreadyApplied: false },
    shouldWrite: true,
  };
};

/**
 * Reports the outcome of the previous release, whose annotation on the Canary or Rollout the new release overwrites.
 * Otherwise the previous release's pull request would never get a result.
 */
const reportPreviousRelease = async (
  input: ControllerReleaseInput,
  previousNote: ReleaseNote,
  snapshots: readonly ControllerPoll[],
): Promise<void> => {
  const finishedRelease = snapshots
    .map((snapshot) => updateTrackedRelease(input, restoreTrackedRelease(input, snapshot, previousNote)))
    .find((release) => isControllerReleaseOver(getControllerStatus(release)));
  if (finishedRelease === undefined) return;
  const { rollout } = withWarningsAboutUnverifiedPromotion(finishedRelease);
  void input.notifier?.reportAndFlush(rollout);
  await input.reportOtherRelease(rollout);
};

const writePodTemplate = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  revision: ControllerRevision,
): Promise<Finding | null> => {
  const templateObject = findPodTemplateObject(snapshot);
  const where = formatObjectRef(snapshot.controller.getTemplateOwner(snapshot));
  if (templateObject === null)
    return createFinding('controller-target-missing', { where, message: `${where} was deleted` });
  const previousNote = readReleaseNote(snapshot.object);
  // A `promote` command from the previous release is undone first, so that this release does not skip its analysis.
  const requests: WriteRequest[] = [];
  if (previousNote !== null && listActiveCommands(previousNote).includes('promote'))
    requests.push(...snapshot.controller.undo(snapshot, 'promote'));
  // Pre-flight has already reported the findings about this version.
  const version = resolveReleaseVersion(input.spec, snapshot, templateObject, () => {});
  requests.push(buildPodTemplatePatch(snapshot, version, revision.annotationValue));
  const writeProblem = await sendRequestsInOrder(input, requests);
  if (writeProblem === null) return null;
  // The write of the pod template may have succeeded even though its response was lost, so the template is read again
  // before an error is reported.
  const repoll = await pollController(input, markSnapshotStale(snapshot));
  if (repoll.kind === 'ok' && podTemplateMatchesRevision(findPodTemplateObject(repoll.value), revision)) return null;
  return toApiErrorFinding(writeProblem, where, input.cluster.server);
};

/**
 * Writes this release's annotation, and removes the commands that the previous release left on the object. Returns any
 * failure as a warning.
 */
const replaceControllerReleaseNote = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  note: ReleaseNote,
  previousNote: ReleaseNote | null,
): Promise<readonly string[]> => {
  const previousRelease = previousNote === null ? null : findAnnotatedRelease(input, snapshot);
  const writeProblem = await updateControllerObject(input, snapshot, (freshSnapshot) => {
    const { ref, object } = freshSnapshot;
    const requests: WriteRequest[] = [];
    if (previousNote !== null) requests.push(...buildUndoCommandRequests(freshSnapshot, previousNote));
    if (previousRelease !== null && isTrackedReleasePromoted(previousRelease))
      requests.push(...buildLastReleasePatch(ref, object, previousRelease.note.run));
    requests.push(buildNotePatch(input, ref, object, note));
    if (readCommandAnnotation(object) !== null && !note.revision.wasAlreadyApplied)
      requests.push(buildCommandRemoval(ref, object));
    return requests;
  });
  if (writeProblem === null) return [];
  return [`Could not annotate the release, so comment commands and sweeps will not find it: ${writeProblem.message}`];
};

/** Starts the release, joins it if it is already in progress, or waits until a GitOps tool has synced it. */
export const startOrJoinRelease = async (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
): Promise<Result<TrackedRelease, Finding>> => {
  const waitResult = await waitUntilReleaseCanStart(input, preflight);
  if (!waitResult.ok) return waitResult;
  const { snapshot, previousSnapshot } = waitResult.value;
  // If a GitOps tool writes the pod template, the order of commits determines which version is released last. The check
  // that an older workflow run does not overwrite a newer release is then skipped.
  const orderProblem = preflight.version.gitOpsTool === null ? checkControllerRunOrder(input, snapshot) : null;
  if (orderProblem?.severity === 'error') return problem(orderProblem);

  const { revision, shouldWrite } = chooseRevisionToFollow(input, preflight, waitResult.value);
  const existingNote = readReleaseNote(snapshot.object);
  const joinedNote =
    existingNote !== null && !shouldWrite && revision.wasAlreadyApplied && isNoteForRevision(existingNote, revision)
      ? existingNote
      : null;
  const previousNote = joinedNote === null ? existingNote : null;
  const { id, startedAt, commands, steps, lastWatchedAt } = joinedNote ?? {
    ...preflight.releaseAnnotation,
    startedAt: input.clock.now(),
  };
  const fromImages = (
    joinedNote?.fromImages ?? listPodTemplateImages(findVersionPodOwner(previousSnapshot, 'stable'))
  ).filter(({ container }) => revision.images.some((image) => image.container === container));
  const note = {
    ...preflight.releaseAnnotation,
    ...pickNotifierState(joinedNote),
    ...(joinedNote?.configChanges && { configChanges: joinedNote.configChanges }),
    revision,
    fromImages,
    id,
    startedAt,
    commands,
    steps,
  };

  input.onReleaseStarted(snapshot.ref.namespace, note);
  if (shouldWrite) {
    const writeProblem = await writePodTemplate(input, snapshot, revision);
    if (writeProblem !== null) return problem(writeProblem);
  }
  logForController(
    input,
    `${formatObjectRef(snapshot.controller.getTemplateOwner(snapshot))} ${shouldWrite ? 'now has' : 'has'} the new version. Following ${formatObjectRef(snapshot.ref)}`,
  );
  // If a GitOps tool writes the pod template, the Canary or Rollout is only annotated when necessary. That is when
  // `/canary` comments on a pull request must find the release, or when an earlier release's annotation must be
  // replaced.
  const shouldAnnotate =
    preflight.version.gitOpsTool === null || note.run.pullRequest !== null || existingNote !== null;
  const annotationWarnings = shouldAnnotate
    ? await replaceControllerReleaseNote(input, snapshot, note, previousNote)
    : [];
  if (previousNote !== null) {
    const repoll = await pollController(input, markSnapshotStale(snapshot));
    const snapshots = [previousSnapshot];
    if (repoll.kind === 'ok') snapshots.push(repoll.value);
    await reportPreviousRelease(input, previousNote, snapshots);
  }

  const release = { ...restoreTrackedRelease(input, markSnapshotStale(snapshot), { ...note, lastWatchedAt }), note };
  const findings = [...preflight.findings];
  if (orderProblem !== null) findings.push(orderProblem);
  const warnings = withoutAllowedWarnings(findings, input.spec.clusterOptions.allow);
  const rollout = updateRollout(release.rollout, { record: { findings: toSavedFindings(warnings) } });
  return ok(withReleaseWarnings({ ...release, rollout }, ...warnings.map(formatWarningText), ...annotationWarnings));
};
