import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding, warningText } from '../findings/finding.ts';
import type { ConfigFinding } from '../findings/position.ts';
import { savedFindings } from '../findings/saved.ts';
import { commandIn } from '../kube/objects/command-annotation.ts';
import { requestedImages } from '../kube/objects/manifest.ts';
import { refText } from '../kube/objects/objects.ts';
import { ownerText } from '../kube/objects/owner.ts';
import { unchanged } from '../preflight/unchanged.ts';
import { isOver, isUnderWay, UNNOTICED } from '../rollout/model/external.ts';
import { isSameRelease, memosOf, type Note, type Revision } from '../rollout/model/external-note.ts';
import { misconfigured, refused, rejection } from '../rollout/model/rejection.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { formatDuration } from '../util/format.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { type PollResult, rest, say, type Track } from './context.ts';
import { carries, imagesIn, markIn } from './controllers/shared.ts';
import { foldStatus } from './machine/fold.ts';
import { holderIn, outdated, ownerIn, poll } from './observe.ts';
import { type Checked, check, planned, templateWrite, versionOf } from './preflight.ts';
import type { FollowedRelease } from './prepare.ts';
import { follow, POLL_MS, withCaveats } from './reconcile.ts';
import * as notes from './release-note.ts';
import { isPromoted, notedIn, orderFinding } from './run-order.ts';
import { advanced, revisionIn, statusIn, trackOf, warned } from './track.ts';
import { commandsInForce, rewrite, sendAll, undoing } from './write.ts';

const listUnsupportedInputIssues = ({ followed }: Spec, { controller, ref }: PollResult): readonly ConfigFinding[] =>
  (followed?.foreign ?? []).map((issue) => ({
    ...issue,
    message: `${controller.title} manages this workload through ${refText(ref)}. ${issue.message}`,
  }));

/**
 * Waits one controller interval before concluding that nothing changed. Configuration that was just applied starts a
 * release at the next interval, and that release may fail.
 */
const runPreflightWhenSettled: typeof check = async (input, initialSnapshot) => {
  const preflightResult = await check(input, initialSnapshot);
  if (!preflightResult.ok || !('left' in preflightResult.value) || input.spec.command === 'plan')
    return preflightResult;
  const { snapshot } = preflightResult.value;
  if (snapshot.controller.mayHaveMissed?.(snapshot) !== true) return preflightResult;
  say(
    input,
    `The pod template differs from stable's. Waiting one interval for ${snapshot.controller.title} to start a release`,
  );
  const waitMs = Math.min(snapshot.controller.paceMs(snapshot) + 2 * POLL_MS, input.spec.timeoutMs);
  await input.clock.sleepUntil(input.clock.now() + waitMs, input.cancelled).catch(() => undefined);
  return check(input, initialSnapshot);
};

/** Starts a release through a Flagger Canary or an Argo Rollout, and follows it. */
export const followRelease = async (input: FollowedRelease, initialSnapshot: PollResult): Promise<Released> => {
  const { spec } = input;
  const subject = {
    namespace: initialSnapshot.ref.namespace,
    deployment: spec.deployment,
    images: requestedImages(spec),
  };
  const issues = listUnsupportedInputIssues(spec, initialSnapshot);
  if (issues.length > 0) return released(misconfigured(issues));
  if (spec.command === 'rollback') {
    const text = `${initialSnapshot.controller.title} manages this workload (${refText(initialSnapshot.ref)}). To roll back, use \`command: run\` with the previous image`;
    return released(rejection('command-refused', text, subject));
  }
  say(
    input,
    `${initialSnapshot.controller.title} manages ${spec.deployment}, using the steps and analysis of ${refText(initialSnapshot.ref)}`,
  );
  const preflightResult = await runPreflightWhenSettled(input, initialSnapshot);
  if (input.cancelled.aborted)
    return released(rejection('cancelled', 'The workflow run was cancelled before anything was changed', subject));
  if (!preflightResult.ok) return released(refused(preflightResult.problem, subject));
  if ('left' in preflightResult.value) return released(unchanged(spec, subject, preflightResult.value.left));
  if (spec.command === 'plan') return released(planned(preflightResult.value));
  const endsAt = input.clock.now() + spec.timeoutMs;
  const startResult = await startOrJoinRelease(input, preflightResult.value);
  return startResult.ok
    ? follow(input, startResult.value, { ...spec.conduct, endsAt })
    : released(refused([startResult.problem], subject));
};

const START_POLL_MS = 10_000;

/**
 * Describes the event that the job must wait for before there is a release to follow. Returns null if there is none.
 */
const describeStartBlocker = ({ version, isThere }: Checked, snapshot: PollResult): string | null => {
  const { controller } = snapshot;
  if (version.owner !== null)
    return carries(holderIn(snapshot), { images: version.images, mark: null })
      ? null
      : `${ownerText(version.owner)} to sync the image to ${refText(controller.holder(snapshot))}`;
  const isBusy =
    !controller.startsWhilePromoting && controller.read(snapshot, revisionIn(snapshot)).phase === 'promoting';
  return isBusy && !isThere ? `${controller.title} to finish promoting the previous release` : null;
};

interface StartSnapshots {
  readonly snapshot: PollResult;
  /** The snapshot from the poll before `snapshot`. */
  readonly before: PollResult;
}

const waitUntilReleaseCanStart = async (
  input: FollowedRelease,
  preflight: Checked,
): Promise<Result<StartSnapshots, Finding>> => {
  const { note } = preflight;
  const where = refText(preflight.snapshot.ref);
  for (
    let [before, lastMessage] = [preflight.snapshot, ''];
    !input.cancelled.aborted;
    await rest(input, START_POLL_MS)
  ) {
    const pollResponse = await poll(input, outdated(before));
    if (pollResponse.kind === 'missing') return problem(problemFinding(pollResponse, where, input.cluster.server));
    const blocker = pollResponse.kind === 'ok' ? describeStartBlocker(preflight, pollResponse.value) : 'the API server';
    if (pollResponse.kind === 'ok' && blocker === null && !input.cancelled.aborted)
      return ok({ snapshot: pollResponse.value, before });
    if (pollResponse.kind === 'ok') before = pollResponse.value;
    if (input.clock.now() - note.startedAt >= note.timings.timeoutMs)
      return problem(
        finding(
          'controller-start-timeout',
          where,
          `Timed out after ${formatDuration(note.timings.timeoutMs)} waiting for ${blocker}`,
        ),
      );
    if (input.cancelled.aborted) break;
    if (lastMessage === `Waiting for ${blocker}`) continue;
    lastMessage = `Waiting for ${blocker}`;
    say(input, lastMessage);
    const waitingState = { standing: { ...UNNOTICED, doing: lastMessage }, commands: [] };
    input.progress(foldStatus(trackOf(input, before, note).rollout, waitingState, note, input.clock.now()));
  }
  return problem(
    finding('controller-start-cancelled', where, 'The workflow run was cancelled before anything was changed'),
  );
};

/** Returns the revision to follow, and whether this job has to write it to the pod template. */
const chooseRevisionToFollow = (
  input: FollowedRelease,
  preflight: Checked,
  { snapshot, before }: StartSnapshots,
): readonly [Revision, boolean] => {
  const { images, owner } = preflight.version;
  const { controller } = snapshot;
  if (owner !== null)
    return [{ images, mark: null, baseline: controller.baseline(before), wasThere: preflight.isThere }, false];
  const currentRevision = { ...revisionIn(snapshot), images };
  const isBusy = isUnderWay(controller.read(snapshot, revisionIn(snapshot)));
  const isStopped = (notes.read(snapshot.object)?.stop ?? null) !== null;
  if (preflight.isThere && carries(holderIn(snapshot), currentRevision) && isBusy && !isStopped)
    return [currentRevision, false];
  const stable = ownerIn(snapshot, 'stable');
  // Reusing stable's revision annotation restores stable's exact pod template, which needs no canary analysis.
  const isReturnToStable =
    input.spec.manifest === null && carries(stable, { images, mark: null }) && (controller.returnsToStable || !isBusy);
  // The pod template is already stable's, so nothing is written. The outcome is the controller's verdict on the current
  // configuration.
  if (
    isReturnToStable &&
    preflight.isThere &&
    carries(holderIn(snapshot), currentRevision) &&
    currentRevision.mark === markIn(stable)
  )
    return [currentRevision, false];
  const revisionAnnotation = isReturnToStable ? markIn(stable) : controller.markFor(snapshot, images, input.rolloutId);
  return [{ ...currentRevision, mark: revisionAnnotation, wasThere: false }, true];
};

/**
 * Reports the outcome of the previous release. Its release annotation is being replaced, so its pull request would
 * otherwise never get a result.
 */
const reportPreviousRelease = async (
  input: FollowedRelease,
  previousNote: Note,
  snapshots: readonly PollResult[],
): Promise<void> => {
  const finishedRelease = snapshots
    .map((snapshot) => advanced(input, trackOf(input, snapshot, previousNote)))
    .find((release) => isOver(statusIn(release)));
  if (finishedRelease !== undefined) void input.notifier?.parting(withCaveats(finishedRelease).rollout);
  if (finishedRelease !== undefined) await input.reportOther(withCaveats(finishedRelease).rollout);
};

const writePodTemplate = async (
  input: FollowedRelease,
  snapshot: PollResult,
  revision: Revision,
): Promise<Finding | null> => {
  const templateObject = holderIn(snapshot);
  const where = refText(snapshot.controller.holder(snapshot));
  if (templateObject === null) return finding('controller-target-missing', where, `${where} was deleted`);
  const previousNote = notes.read(snapshot.object);
  // A `promote` command from the previous release is undone first, so that this release does not skip its analysis.
  const undoPromoteRequests =
    previousNote !== null && commandsInForce(previousNote).includes('promote')
      ? snapshot.controller.undo(snapshot, 'promote')
      : [];
  const writeProblem = await sendAll(input, [
    ...undoPromoteRequests,
    templateWrite(snapshot, versionOf(input.spec, snapshot, templateObject), revision.mark),
  ]);
  if (writeProblem === null) return null;
  // The write may have succeeded even though its response was lost.
  const repoll = await poll(input, outdated(snapshot));
  return repoll.kind === 'ok' && carries(holderIn(repoll.value), revision)
    ? null
    : problemFinding(writeProblem, where, input.cluster.server);
};

/**
 * Writes this release's annotation, and removes the commands that the previous release left on the object. Returns any
 * failure as a warning.
 */
const replaceReleaseNote = async (
  input: FollowedRelease,
  snapshot: PollResult,
  note: Note,
  previousNote: Note | null,
): Promise<readonly string[]> => {
  const previousRelease = previousNote === null ? null : notedIn(input, snapshot);
  const writeProblem = await rewrite(input, snapshot, (freshSnapshot) => [
    ...(previousNote === null ? [] : undoing(freshSnapshot, previousNote)),
    ...(previousRelease !== null && isPromoted(previousRelease)
      ? notes.promoted(freshSnapshot.ref, freshSnapshot.object, previousRelease.note.run)
      : []),
    notes.write(freshSnapshot.ref, freshSnapshot.object, note),
    ...(commandIn(freshSnapshot.object) === null || note.revision.wasThere
      ? []
      : [notes.takeCommand(freshSnapshot.ref, freshSnapshot.object)]),
  ]);
  return writeProblem === null
    ? []
    : [`Could not annotate the release, so comment commands and sweeps will not find it: ${writeProblem.message}`];
};

/** Starts the release, joins it if it is already in progress, or waits until a GitOps tool has synced it. */
const startOrJoinRelease = async (input: FollowedRelease, preflight: Checked): Promise<Result<Track, Finding>> => {
  const waitResult = await waitUntilReleaseCanStart(input, preflight);
  if (!waitResult.ok) return waitResult;
  const { snapshot, before } = waitResult.value;
  // If a GitOps tool writes the pod template, the order of commits decides, so the order of workflow runs is not
  // checked.
  const orderProblem = preflight.version.owner === null ? orderFinding(input, snapshot) : null;
  if (orderProblem?.severity === 'error') return problem(orderProblem);
  const [revision, shouldWrite] = chooseRevisionToFollow(input, preflight, waitResult.value);
  const existingNote = notes.read(snapshot.object);
  const joinedNote =
    existingNote !== null && !shouldWrite && revision.wasThere && isSameRelease(existingNote, revision)
      ? existingNote
      : null;
  const previousNote = joinedNote === null ? existingNote : null;
  const { id, startedAt, asked, steps, leftAt } = joinedNote ?? { ...preflight.note, startedAt: input.clock.now() };
  const fromImages = (joinedNote?.fromImages ?? imagesIn(ownerIn(before, 'stable'))).filter(({ container }) =>
    revision.images.some((image) => image.container === container),
  );
  const note = { ...preflight.note, ...memosOf(joinedNote), revision, fromImages, id, startedAt, asked, steps };
  input.began(snapshot.ref.namespace, note);
  const writeProblem = shouldWrite ? await writePodTemplate(input, snapshot, revision) : null;
  if (writeProblem !== null) return problem(writeProblem);
  say(
    input,
    `${refText(snapshot.controller.holder(snapshot))} ${shouldWrite ? 'now has' : 'has'} the new version. Following ${refText(snapshot.ref)}`,
  );
  // An object that a GitOps tool manages is annotated only if pull request comments must find the release, or if it
  // already has a release annotation.
  const shouldAnnotate = preflight.version.owner === null || note.run.pullRequest !== null || existingNote !== null;
  const annotationWarnings = shouldAnnotate ? await replaceReleaseNote(input, snapshot, note, previousNote) : [];
  if (previousNote !== null) {
    const repoll = await poll(input, outdated(snapshot));
    await reportPreviousRelease(input, previousNote, [before, ...(repoll.kind === 'ok' ? [repoll.value] : [])]);
  }
  const release = { ...trackOf(input, outdated(snapshot), { ...note, leftAt }), note };
  const warnings = withoutAcknowledged([preflight.findings, orderProblem ?? []].flat(), input.spec.surroundings.allow);
  const rollout = { ...release.rollout, findings: savedFindings(warnings) };
  return ok(warned({ ...release, rollout }, ...warnings.map(warningText), ...annotationWarnings));
};
