import { withoutAllowedWarnings } from '../findings/allow.ts';
import { createFinding, type Finding, formatWarningText } from '../findings/finding.ts';
import type { ConfigFinding } from '../findings/position.ts';
import { toSavedFindings } from '../findings/saved.ts';
import { readCommandAnnotation } from '../kube/objects/command-annotation.ts';
import { listRequestedImages } from '../kube/objects/manifest.ts';
import { formatObjectRef } from '../kube/objects/objects.ts';
import { describeManagingTool } from '../kube/objects/owner.ts';
import { isControllerReleaseInProgress, isControllerReleaseOver, UNNOTICED_STATUS } from '../model/external.ts';
import {
  type FollowedRevision,
  isNoteForRevision,
  pickNotifierState,
  type ReleaseNote,
} from '../model/external-note.ts';
import { buildInvalidConfigRejection, buildRejection, buildRejectionFromFindings } from '../model/rejection.ts';
import type { Spec } from '../model/spec.ts';
import { buildUnchangedOutcome } from '../preflight/unchanged.ts';
import { type JobResult, toJobResult } from '../rollout/reconciler/run-to-end.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { formatDuration } from '../util/format.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { getRevisionAnnotation, hasRevisionTemplate, listPodTemplateImages } from './adapters/shared.ts';
import { type ControllerPoll, logFollowMessage, sleepUnlessCancelled, type TrackedRelease } from './context.ts';
import { applyControllerStatus } from './machine/apply-status.ts';
import { findPodTemplateObject, findVersionPodOwner, markSnapshotStale, pollController } from './observe.ts';
import {
  buildControllerPlanOutcome,
  buildPodTemplatePatch,
  type ControllerPreflight,
  resolveReleaseVersion,
  runControllerPreflight,
} from './preflight.ts';
import type { ControllerReleaseInput } from './prepare.ts';
import { CONTROLLER_POLL_MS, followControllerRelease, withPromotionCaveats } from './reconcile.ts';
import {
  buildCommandRemovalPatch,
  buildLastReleasePatches,
  buildReleaseNotePatch,
  readReleaseNote,
} from './release-note.ts';
import { checkControllerRunOrder, findAnnotatedRelease, isTrackedReleasePromoted } from './run-order.ts';
import {
  getControllerStatus,
  readCurrentRevision,
  restoreTrackedRelease,
  updateTrackedRelease,
  withReleaseWarnings,
} from './track.ts';
import { buildUndoCommandRequests, listActiveCommands, sendRequestsInOrder, updateControllerObject } from './write.ts';

const listUnsupportedInputIssues = (
  { followed }: Spec,
  { controller, ref }: ControllerPoll,
): readonly ConfigFinding[] =>
  (followed?.foreign ?? []).map((issue) => ({
    ...issue,
    message: `${controller.title} manages this workload through ${formatObjectRef(ref)}. ${issue.message}`,
  }));

/**
 * Waits one controller interval before concluding that nothing changed. Configuration that was just applied starts a
 * release at the next interval, and that release may fail.
 */
const runPreflightWhenSettled: typeof runControllerPreflight = async (input, initialSnapshot) => {
  const preflightResult = await runControllerPreflight(input, initialSnapshot);
  if (!preflightResult.ok || !('left' in preflightResult.value) || input.spec.command === 'plan')
    return preflightResult;
  const { snapshot } = preflightResult.value;
  if (snapshot.controller.mayHaveMissed?.(snapshot) !== true) return preflightResult;
  logFollowMessage(
    input,
    `The pod template differs from stable's. Waiting one interval for ${snapshot.controller.title} to start a release`,
  );
  const waitMs = Math.min(snapshot.controller.paceMs(snapshot) + 2 * CONTROLLER_POLL_MS, input.spec.timeoutMs);
  await input.clock.sleepUntil(input.clock.now() + waitMs, input.cancelled).catch(() => undefined);
  return runControllerPreflight(input, initialSnapshot);
};

/** Starts a release through a Flagger Canary or an Argo Rollout, and follows it. */
export const runControllerRelease = async (
  input: ControllerReleaseInput,
  initialSnapshot: ControllerPoll,
): Promise<JobResult> => {
  const { spec } = input;
  const subject = {
    namespace: initialSnapshot.ref.namespace,
    deployment: spec.deployment,
    images: listRequestedImages(spec),
  };
  const issues = listUnsupportedInputIssues(spec, initialSnapshot);
  if (issues.length > 0) return toJobResult(buildInvalidConfigRejection(issues));
  if (spec.command === 'rollback') {
    const text = `${initialSnapshot.controller.title} manages this workload (${formatObjectRef(initialSnapshot.ref)}). To roll back, use \`command: run\` with the previous image`;
    return toJobResult(buildRejection('command-refused', text, subject));
  }
  logFollowMessage(
    input,
    `${initialSnapshot.controller.title} manages ${spec.deployment}, using the steps and analysis of ${formatObjectRef(initialSnapshot.ref)}`,
  );
  const preflightResult = await runPreflightWhenSettled(input, initialSnapshot);
  if (input.cancelled.aborted)
    return toJobResult(
      buildRejection('cancelled', 'The workflow run was cancelled before anything was changed', subject),
    );
  if (!preflightResult.ok) return toJobResult(buildRejectionFromFindings(preflightResult.problem, subject));
  if ('left' in preflightResult.value)
    return toJobResult(buildUnchangedOutcome(spec, subject, preflightResult.value.left));
  if (spec.command === 'plan') return toJobResult(buildControllerPlanOutcome(preflightResult.value));
  const endsAt = input.clock.now() + spec.timeoutMs;
  const startResult = await startOrJoinRelease(input, preflightResult.value);
  return startResult.ok
    ? followControllerRelease(input, startResult.value, { ...spec.conduct, endsAt })
    : toJobResult(buildRejectionFromFindings([startResult.problem], subject));
};

const START_POLL_MS = 10_000;

/**
 * Describes the event that the job must wait for before there is a release to follow. Returns null if there is none.
 */
const describeStartBlocker = (
  { version, isTemplateApplied }: ControllerPreflight,
  snapshot: ControllerPoll,
): string | null => {
  const { controller } = snapshot;
  if (version.owner !== null)
    return hasRevisionTemplate(findPodTemplateObject(snapshot), { images: version.images, mark: null })
      ? null
      : `${describeManagingTool(version.owner)} to sync the image to ${formatObjectRef(controller.holder(snapshot))}`;
  const isBusy =
    !controller.startsWhilePromoting && controller.read(snapshot, readCurrentRevision(snapshot)).phase === 'promoting';
  return isBusy && !isTemplateApplied ? `${controller.title} to finish promoting the previous release` : null;
};

interface StartSnapshots {
  readonly snapshot: ControllerPoll;
  /** The snapshot from the poll before `snapshot`. */
  readonly before: ControllerPoll;
}

const waitUntilReleaseCanStart = async (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
): Promise<Result<StartSnapshots, Finding>> => {
  const { note } = preflight;
  const where = formatObjectRef(preflight.snapshot.ref);
  for (
    let [before, lastMessage] = [preflight.snapshot, ''];
    !input.cancelled.aborted;
    await sleepUnlessCancelled(input, START_POLL_MS)
  ) {
    const pollResponse = await pollController(input, markSnapshotStale(before));
    if (pollResponse.kind === 'missing') return problem(toApiErrorFinding(pollResponse, where, input.cluster.server));
    const blocker = pollResponse.kind === 'ok' ? describeStartBlocker(preflight, pollResponse.value) : 'the API server';
    if (pollResponse.kind === 'ok' && blocker === null && !input.cancelled.aborted)
      return ok({ snapshot: pollResponse.value, before });
    if (pollResponse.kind === 'ok') before = pollResponse.value;
    if (input.clock.now() - note.startedAt >= note.timings.timeoutMs)
      return problem(
        createFinding(
          'controller-start-timeout',
          where,
          `Timed out after ${formatDuration(note.timings.timeoutMs)} waiting for ${blocker}`,
        ),
      );
    if (input.cancelled.aborted) break;
    if (lastMessage === `Waiting for ${blocker}`) continue;
    lastMessage = `Waiting for ${blocker}`;
    logFollowMessage(input, lastMessage);
    const waitingState = { standing: { ...UNNOTICED_STATUS, doing: lastMessage }, commands: [] };
    input.progress(
      applyControllerStatus(restoreTrackedRelease(input, before, note).rollout, waitingState, note, input.clock.now()),
    );
  }
  return problem(
    createFinding('controller-start-cancelled', where, 'The workflow run was cancelled before anything was changed'),
  );
};

/** Returns the revision to follow, and whether this job has to write it to the pod template. */
const chooseRevisionToFollow = (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
  { snapshot, before }: StartSnapshots,
): readonly [FollowedRevision, boolean] => {
  const { images, owner } = preflight.version;
  const { controller } = snapshot;
  if (owner !== null)
    return [
      { images, mark: null, baseline: controller.baseline(before), wasThere: preflight.isTemplateApplied },
      false,
    ];
  const currentRevision = { ...readCurrentRevision(snapshot), images };
  const isBusy = isControllerReleaseInProgress(controller.read(snapshot, readCurrentRevision(snapshot)));
  const isStopped = (readReleaseNote(snapshot.object)?.stop ?? null) !== null;
  if (
    preflight.isTemplateApplied &&
    hasRevisionTemplate(findPodTemplateObject(snapshot), currentRevision) &&
    isBusy &&
    !isStopped
  )
    return [currentRevision, false];
  const stable = findVersionPodOwner(snapshot, 'stable');
  // Reusing stable's revision annotation restores stable's exact pod template, which needs no canary analysis.
  const isReturnToStable =
    input.spec.manifest === null &&
    hasRevisionTemplate(stable, { images, mark: null }) &&
    (controller.returnsToStable || !isBusy);
  // The pod template is already stable's, so nothing is written. The outcome is the controller's verdict on the current
  // configuration.
  if (
    isReturnToStable &&
    preflight.isTemplateApplied &&
    hasRevisionTemplate(findPodTemplateObject(snapshot), currentRevision) &&
    currentRevision.mark === getRevisionAnnotation(stable)
  )
    return [currentRevision, false];
  const revisionAnnotation = isReturnToStable
    ? getRevisionAnnotation(stable)
    : controller.markFor(snapshot, images, input.rolloutId);
  return [{ ...currentRevision, mark: revisionAnnotation, wasThere: false }, true];
};

/**
 * Reports the outcome of the previous release. Its release annotation is being replaced, so its pull request would
 * otherwise never get a result.
 */
const reportPreviousRelease = async (
  input: ControllerReleaseInput,
  previousNote: ReleaseNote,
  snapshots: readonly ControllerPoll[],
): Promise<void> => {
  const finishedRelease = snapshots
    .map((snapshot) => updateTrackedRelease(input, restoreTrackedRelease(input, snapshot, previousNote)))
    .find((release) => isControllerReleaseOver(getControllerStatus(release)));
  if (finishedRelease !== undefined) void input.notifier?.reportAndFlush(withPromotionCaveats(finishedRelease).rollout);
  if (finishedRelease !== undefined) await input.reportOtherRelease(withPromotionCaveats(finishedRelease).rollout);
};

const writePodTemplate = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  revision: FollowedRevision,
): Promise<Finding | null> => {
  const templateObject = findPodTemplateObject(snapshot);
  const where = formatObjectRef(snapshot.controller.holder(snapshot));
  if (templateObject === null) return createFinding('controller-target-missing', where, `${where} was deleted`);
  const previousNote = readReleaseNote(snapshot.object);
  // A `promote` command from the previous release is undone first, so that this release does not skip its analysis.
  const undoPromoteRequests =
    previousNote !== null && listActiveCommands(previousNote).includes('promote')
      ? snapshot.controller.undo(snapshot, 'promote')
      : [];
  const writeProblem = await sendRequestsInOrder(input, [
    ...undoPromoteRequests,
    buildPodTemplatePatch(snapshot, resolveReleaseVersion(input.spec, snapshot, templateObject), revision.mark),
  ]);
  if (writeProblem === null) return null;
  // The write may have succeeded even though its response was lost.
  const repoll = await pollController(input, markSnapshotStale(snapshot));
  return repoll.kind === 'ok' && hasRevisionTemplate(findPodTemplateObject(repoll.value), revision)
    ? null
    : toApiErrorFinding(writeProblem, where, input.cluster.server);
};

/**
 * Writes this release's annotation, and removes the commands that the previous release left on the object. Returns any
 * failure as a warning.
 */
const replaceReleaseNote = async (
  input: ControllerReleaseInput,
  snapshot: ControllerPoll,
  note: ReleaseNote,
  previousNote: ReleaseNote | null,
): Promise<readonly string[]> => {
  const previousRelease = previousNote === null ? null : findAnnotatedRelease(input, snapshot);
  const writeProblem = await updateControllerObject(input, snapshot, (freshSnapshot) => [
    ...(previousNote === null ? [] : buildUndoCommandRequests(freshSnapshot, previousNote)),
    ...(previousRelease !== null && isTrackedReleasePromoted(previousRelease)
      ? buildLastReleasePatches(freshSnapshot.ref, freshSnapshot.object, previousRelease.note.run)
      : []),
    buildReleaseNotePatch(freshSnapshot.ref, freshSnapshot.object, note),
    ...(readCommandAnnotation(freshSnapshot.object) === null || note.revision.wasThere
      ? []
      : [buildCommandRemovalPatch(freshSnapshot.ref, freshSnapshot.object)]),
  ]);
  return writeProblem === null
    ? []
    : [`Could not annotate the release, so comment commands and sweeps will not find it: ${writeProblem.message}`];
};

/** Starts the release, joins it if it is already in progress, or waits until a GitOps tool has synced it. */
const startOrJoinRelease = async (
  input: ControllerReleaseInput,
  preflight: ControllerPreflight,
): Promise<Result<TrackedRelease, Finding>> => {
  const waitResult = await waitUntilReleaseCanStart(input, preflight);
  if (!waitResult.ok) return waitResult;
  const { snapshot, before } = waitResult.value;
  // If a GitOps tool writes the pod template, the order of commits decides, so the order of workflow runs is not
  // checked.
  const orderProblem = preflight.version.owner === null ? checkControllerRunOrder(input, snapshot) : null;
  if (orderProblem?.severity === 'error') return problem(orderProblem);
  const [revision, shouldWrite] = chooseRevisionToFollow(input, preflight, waitResult.value);
  const existingNote = readReleaseNote(snapshot.object);
  const joinedNote =
    existingNote !== null && !shouldWrite && revision.wasThere && isNoteForRevision(existingNote, revision)
      ? existingNote
      : null;
  const previousNote = joinedNote === null ? existingNote : null;
  const { id, startedAt, asked, steps, leftAt } = joinedNote ?? { ...preflight.note, startedAt: input.clock.now() };
  const fromImages = (joinedNote?.fromImages ?? listPodTemplateImages(findVersionPodOwner(before, 'stable'))).filter(
    ({ container }) => revision.images.some((image) => image.container === container),
  );
  const note = {
    ...preflight.note,
    ...pickNotifierState(joinedNote),
    revision,
    fromImages,
    id,
    startedAt,
    asked,
    steps,
  };
  input.onReleaseStarted(snapshot.ref.namespace, note);
  const writeProblem = shouldWrite ? await writePodTemplate(input, snapshot, revision) : null;
  if (writeProblem !== null) return problem(writeProblem);
  logFollowMessage(
    input,
    `${formatObjectRef(snapshot.controller.holder(snapshot))} ${shouldWrite ? 'now has' : 'has'} the new version. Following ${formatObjectRef(snapshot.ref)}`,
  );
  // An object that a GitOps tool manages is annotated only if pull request comments must find the release, or if it
  // already has a release annotation.
  const shouldAnnotate = preflight.version.owner === null || note.run.pullRequest !== null || existingNote !== null;
  const annotationWarnings = shouldAnnotate ? await replaceReleaseNote(input, snapshot, note, previousNote) : [];
  if (previousNote !== null) {
    const repoll = await pollController(input, markSnapshotStale(snapshot));
    await reportPreviousRelease(input, previousNote, [before, ...(repoll.kind === 'ok' ? [repoll.value] : [])]);
  }
  const release = { ...restoreTrackedRelease(input, markSnapshotStale(snapshot), { ...note, leftAt }), note };
  const warnings = withoutAllowedWarnings(
    [preflight.findings, orderProblem ?? []].flat(),
    input.spec.surroundings.allow,
  );
  const rollout = { ...release.rollout, findings: toSavedFindings(warnings) };
  return ok(withReleaseWarnings({ ...release, rollout }, ...warnings.map(formatWarningText), ...annotationWarnings));
};
