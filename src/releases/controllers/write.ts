import { createApiTimeout } from '../../base/calls/retry.ts';
import { readCommandAnnotation } from '../../base/kube/command-annotation.ts';
import type { WriteRequest } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import type { CommandName, RecordedCommand, RolloutCommand } from '../../base/model/command.ts';
import {
  isNoteForRevision,
  pickNotifierState,
  type ReleaseNote,
  withMergedCommands,
} from '../../base/model/controller-note.ts';
import type { Reason } from '../../base/model/reason.ts';
import { createAbortReason } from '../../base/model/reason.ts';
import type { CallProblem } from '../../base/ports/cluster.ts';
import { toCanonicalJson } from '../../base/util/shape.ts';
import type { ControllerContext, ControllerPoll, TrackedRelease } from './context.ts';
import { buildCommandRemoval, buildLastReleasePatch, buildNotePatch, readReleaseNote } from './release-note.ts';
import { isTrackedReleasePromoted } from './run-order.ts';
import { buildCommandRequests, getControllerStatus, updateTrackedRelease, withReleaseWarnings } from './track.ts';

/** Sends the requests in order, and stops at the first failure. Returns that failure, or null if all succeeded. */
export const sendRequestsInOrder = async (
  { cluster }: ControllerContext,
  requests: readonly WriteRequest[],
): Promise<CallProblem | null> => {
  for (const request of requests) {
    const response = await cluster.send(request, { dryRun: false, signal: createApiTimeout() });
    if (response.kind !== 'ok') return response;
  }
  return null;
};

const MAX_WRITE_ATTEMPTS = 4;

/**
 * Re-reads the controller's object, then builds and sends the requests. Retries if a write fails, unless RBAC denied
 * it.
 */
export const updateControllerObject = async (
  input: ControllerContext,
  snapshot: ControllerPoll,
  buildRequests: (freshSnapshot: ControllerPoll, savedNote: ReleaseNote | null) => readonly WriteRequest[],
): Promise<CallProblem | null> => {
  for (let attempt = 1; ; attempt += 1) {
    const response = await input.cluster.read(snapshot.ref, createApiTimeout());
    if (response.kind !== 'ok') return response;
    const requests = buildRequests({ ...snapshot, object: response.value }, readReleaseNote(response.value));
    const writeProblem = await sendRequestsInOrder(input, requests);
    if (writeProblem === null || writeProblem.kind === 'forbidden' || attempt === MAX_WRITE_ATTEMPTS)
      return writeProblem;
  }
};

/**
 * Saves a release in an annotation on the Flagger Canary or Argo Rollout. The annotation of a later release is never
 * overwritten.
 */
export const saveControllerReleaseNote = (
  input: ControllerContext,
  { snapshot, note }: Pick<TrackedRelease, 'snapshot' | 'note'>,
): Promise<CallProblem | null> =>
  updateControllerObject(input, snapshot, ({ ref, object }, savedNote) => {
    if (savedNote !== null && isNoteForRevision(savedNote, note.revision))
      return [
        buildNotePatch(input, ref, object, { ...withMergedCommands(note, savedNote), ...pickNotifierState(savedNote) }),
      ];
    return savedNote !== null && savedNote.startedAt > note.startedAt ? [] : [buildNotePatch(input, ref, object, note)];
  });

/**
 * Lists the commands, such as `pause` or `promote`, whose changes may still be set in the spec of the Flagger Canary or
 * Argo Rollout. These are the last accepted command and any accepted `promote`.
 */
export const listActiveCommands = ({ commands }: ReleaseNote): readonly CommandName[] => {
  const acceptedCommands = commands.filter(({ rejection }) => rejection === null).map(({ name }) => name);
  return acceptedCommands.filter((name, index) => name === 'promote' || index === acceptedCommands.length - 1);
};

export const buildUndoCommandRequests = (snapshot: ControllerPoll, note: ReleaseNote): readonly WriteRequest[] =>
  listActiveCommands(note).flatMap((name) => snapshot.controller.undo(snapshot, name));

/**
 * Removes this action's changes from the Flagger Canary or Argo Rollout after a release, except for the record of which
 * run was promoted. With `keepsNote`, the release's annotation stays too, so that its result can still be reported.
 */
export const cleanUpControllerObject = async (
  input: ControllerContext,
  release: TrackedRelease,
  keepsNote = false,
): Promise<TrackedRelease> => {
  const writeProblem = await updateControllerObject(input, release.snapshot, (freshSnapshot, savedNote) => {
    if (savedNote === null || !isNoteForRevision(savedNote, release.note.revision)) return [];
    const { ref, object } = freshSnapshot;
    const requests = [...buildUndoCommandRequests(freshSnapshot, savedNote)];
    if (isTrackedReleasePromoted(release)) requests.push(...buildLastReleasePatch(ref, object, savedNote.run));
    if (!keepsNote) requests.push(buildNotePatch(input, ref, object, null));
    return requests;
  });
  if (writeProblem === null) return release;
  return withReleaseWarnings(
    release,
    `Could not restore ${formatObjectRef(release.snapshot.ref)} (${writeProblem.message}). A sweep or the next run restores it`,
  );
};

/**
 * Resends the abort at each poll until the controller has acted, because the controller may overwrite the request or
 * not be ready for it.
 */
export const sendPendingAbort = async (input: ControllerContext, release: TrackedRelease): Promise<TrackedRelease> => {
  const requests = buildCommandRequests(release, getControllerStatus(release), 'abort');
  if (release.note.abortReason === null || !requests.ok) return release;
  const writeProblem = await sendRequestsInOrder(input, requests.value);
  if (writeProblem === null || writeProblem.kind === 'conflict') return release;
  if (writeProblem.kind === 'forbidden') return { ...release, abortDeniedMessage: writeProblem.message };
  return withReleaseWarnings(release, `The abort request failed and will be retried: ${writeProblem.message}`);
};

/**
 * Aborts a release of Flagger or Argo Rollouts, and then saves the reason in an annotation on the Canary or Rollout.
 * The abort goes first, because the annotation only serves to explain it to other jobs.
 */
export const abortControllerRelease = async (
  input: ControllerContext,
  release: TrackedRelease,
  reason: Reason,
): Promise<TrackedRelease> => {
  const updatedRelease = await sendPendingAbort(
    input,
    updateTrackedRelease(input, {
      ...release,
      note: withMergedCommands(release.note, { commands: [], abortReason: reason }),
    }),
  );
  await saveControllerReleaseNote(input, updatedRelease);
  return updatedRelease;
};

/**
 * Sends a command such as `pause` to Flagger or Argo Rollouts, and records its result as the last entry of the
 * release's `commands` list.
 */
export const executeControllerCommand = async (
  input: ControllerContext,
  release: TrackedRelease,
  command: RolloutCommand,
): Promise<TrackedRelease> => {
  const { name, sender, rolloutId } = command;
  const at = input.clock.now();
  const recordCommand = (rejectionReason: string | null): TrackedRelease => {
    const recordedCommand: RecordedCommand = {
      ...command,
      id: command.id ?? `by-hand-${at}`,
      at,
      rejection: rejectionReason,
      isAcknowledged: true,
    };
    const abortReason =
      name === 'abort' && rejectionReason === null ? createAbortReason(sender ?? 'a cluster user') : null;
    return updateTrackedRelease(input, {
      ...release,
      note: withMergedCommands(release.note, { commands: [recordedCommand], abortReason }),
    });
  };
  if (rolloutId !== null && rolloutId !== release.note.id) return recordCommand('the command is for another release');
  const requests = buildCommandRequests(release, getControllerStatus(release), name);
  if (!requests.ok) return recordCommand(requests.problem);
  // The command is recorded in the release's annotation before it is carried out. That record is needed to undo the
  // command's spec changes when the release ends.
  let writeProblem = await saveControllerReleaseNote(input, recordCommand(null));
  if (name === 'abort') return sendPendingAbort(input, recordCommand(null));
  if (writeProblem === null) writeProblem = await sendRequestsInOrder(input, requests.value);
  if (writeProblem === null) return recordCommand(null);
  await saveControllerReleaseNote(input, recordCommand(writeProblem.message));
  return recordCommand(writeProblem.message);
};

/**
 * Handles a command that a user set as an annotation with kubectl. The job that succeeds in removing the annotation
 * carries it out.
 */
export const handleCommandAnnotation = async (
  input: ControllerContext,
  release: TrackedRelease,
): Promise<TrackedRelease> => {
  const { ref, object } = release.snapshot;
  const command = readCommandAnnotation(object);
  if (command === null || getControllerStatus(release).phase === 'unnoticed') return release;
  const removalProblem = await sendRequestsInOrder(input, [buildCommandRemoval(ref, object)]);
  if (removalProblem !== null) return release;
  return executeControllerCommand(input, release, command);
};

/** Saves the notifier state in the release's annotation, if it has one. A failure at worst duplicates a message. */
export const saveNotifierState = async (
  input: ControllerContext,
  { snapshot, note, rollout }: TrackedRelease,
): Promise<void> => {
  const notifierState = input.notifier?.notifierState(rollout) ?? {};
  const isAlreadySaved =
    toCanonicalJson(readReleaseNote(snapshot.object)?.notifierState ?? {}) === toCanonicalJson(notifierState);
  if (isAlreadySaved || Object.keys(notifierState).length === 0) return;
  await updateControllerObject(input, snapshot, ({ ref, object }, savedNote) =>
    savedNote?.id === note.id ? [buildNotePatch(input, ref, object, { ...savedNote, notifierState })] : [],
  );
};

/**
 * Sends a notification with the release's current state before this job stops monitoring it. The notification is
 * recorded, so that the next job does not send it again.
 */
export const sendFinalNotificationOfJob = async (input: ControllerContext, release: TrackedRelease): Promise<void> => {
  await input.notifier?.reportAndFlush(release.rollout);
  await saveNotifierState(input, release);
};
