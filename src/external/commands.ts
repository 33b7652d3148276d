import { refText } from '../kube/objects/objects.ts';
import type { Sender } from '../ports/host.ts';
import { checkRbac } from '../preflight/rbac.ts';
import { releaseStatusText } from '../report/external/describe.ts';
import { refusalText } from '../rollout/machine/commands.ts';
import type { CommandName } from '../rollout/model/command.ts';
import { isOver } from '../rollout/model/external.ts';
import type { Outcome, RolloutEntry, Subject } from '../rollout/model/outcome.ts';
import { refused, rejection } from '../rollout/model/rejection.ts';
import { isOfAnotherRun } from '../rollout/model/run-order.ts';
import type { ControlSpec } from '../rollout/model/spec.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { lackingInputs } from '../rollout/reconciler/sampling.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import type { Ms } from '../util/units.ts';
import { deadline, type Following, type PollResult, type Track } from './context.ts';
import { reasonOf } from './controllers/shared.ts';
import { controllerFor, listControllers, outdated, poll } from './observe.ts';
import { permissionsOf, unreachedUntil } from './prepare.ts';
import { follow } from './reconcile.ts';
import * as notes from './release-note.ts';
import { foreignText, isAtOwnGate, notedIn, wasPromoted } from './run-order.ts';
import { advanced, bareNote, requestsFor, statusIn, trackOf } from './track.ts';
import { notifyParting, obey, saveNote } from './write.ts';

export type FollowedControl = Following & Sender & { readonly spec: ControlSpec };

/**
 * Returns the release that the external controller is running, even if this action did not start it. Returns null if
 * none is in progress.
 */
export const openIn = (input: Following, snapshot: PollResult): Track | null => {
  const annotatedRelease = notedIn(input, snapshot);
  if (annotatedRelease !== null && !isOver(statusIn(annotatedRelease))) return annotatedRelease;
  const currentRelease = advanced(
    input,
    trackOf(input, snapshot, bareNote(snapshot, snapshot.controller.holder(snapshot).name)),
  );
  return isOver(statusIn(currentRelease)) || statusIn(currentRelease).phase === 'unnoticed' ? null : currentRelease;
};

export const entryOf = ({ snapshot, note, rollout }: Track, text: string | null = null): RolloutEntry => ({
  namespace: snapshot.ref.namespace,
  deployment: note.deployment,
  rollout,
  // The lock is reported as held, because the controller continues the release even if the job ends.
  lock: 'held',
  runUrl: note.run.url,
  note: text,
  failed: false,
});

/** Explains why the command cannot be carried out, without writing anything. Returns null if it can. */
const explainCommandRejection = (input: FollowedControl, release: Track, name: CommandName): string | null => {
  const requests = requestsFor(release, statusIn(release), name);
  const rejectionReason =
    foreignText(input, release) ??
    input.mayNotSteer(release.rollout) ??
    unreachedUntil(release.snapshot, input.spec.until);
  if (rejectionReason !== null) return rejectionReason;
  const isResumingUnfollowedRelease = name === 'resume' && release.note.leftAt !== null;
  if (isResumingUnfollowedRelease && lackingInputs(input.source, release.note.metrics) !== null)
    return 'no job is following this release, so this job must take over, and its metrics need a provider such as `prometheus`';
  // If the release is not waiting and no job follows it, `resume` only makes this job follow it.
  return requests.ok || (isResumingUnfollowedRelease && statusIn(release).wait === null) ? null : requests.problem;
};

const buildCommandSentOutcome = (release: Track, name: CommandName, failed = false): Outcome => ({
  kind: 'accepted',
  reason: reasonOf('handed-over', `Sent \`${name}\`. ${releaseStatusText(release.rollout)}`),
  rollouts: [entryOf(release)],
  failed,
});

/**
 * Follows and reports the release after a command, if no other job does. Otherwise this job keeps polling only after
 * `abort`, which must be resent, and `promote`, whose spec change must be undone, because the other job may be lost.
 */
const followReleaseAfterCommand = async (
  input: FollowedControl,
  release: Track,
  name: CommandName,
): Promise<Released> => {
  const { note } = release;
  const endsAt = input.clock.now() + (input.spec.followed ?? note.timings).timeoutMs;
  const shouldKeepFollowing = name === 'abort' || name === 'promote';
  if (note.leftAt !== null && name !== 'pause') {
    const adoptedRelease = { ...release, note: { ...note, leftAt: null } };
    await saveNote(input, adoptedRelease);
    input.began(release.snapshot.ref.namespace, note);
    return follow(input, adoptedRelease, { ...note.conduct, until: input.spec.until, endsAt });
  }
  const limits = { until: null, onCancel: 'keep', isGuest: true, endsAt } as const;
  if (shouldKeepFollowing) {
    const { outcome } = await follow({ ...input, source: null, progress: () => undefined }, release, limits);
    const rollout = outcome.kind === 'finished' ? outcome.rollout : release.rollout;
    return released(
      buildCommandSentOutcome(
        { ...release, rollout },
        name,
        rollout.phase !== (name === 'abort' ? 'rolled-back' : 'promoted'),
      ),
    );
  }
  const pollResponse = await poll(input, outdated(release.snapshot));
  const updatedRelease = pollResponse.kind === 'ok' ? advanced(input, release, pollResponse.value) : release;
  if (note.leftAt !== null)
    await Promise.all([input.reportOther(updatedRelease.rollout), notifyParting(input, updatedRelease)]);
  return released(buildCommandSentOutcome(updatedRelease, name));
};

/**
 * Sends a command to the Flagger or Argo Rollouts controller that manages the workload. Returns null if no controller
 * does.
 */
export const steerFollowed = async (input: FollowedControl, name: CommandName): Promise<Released | null> => {
  const { spec, cluster } = input;
  const subject = {
    namespace: spec.namespace ?? cluster.defaultNamespace,
    deployment: spec.deployment ?? '',
    images: [],
  };
  const controllerObject = await controllerFor(
    input,
    (await listControllers(input, subject.namespace)).snapshots,
    subject.deployment,
    spec.followed?.isKindNamed,
  );
  if (controllerObject === null) return null;
  const rbacFindings = await checkRbac(
    cluster,
    permissionsOf(controllerObject, { starts: false, steers: true }),
    subject.namespace,
    deadline(),
  );
  if (rbacFindings.length > 0) return released(refused(rbacFindings, subject));
  const pollResponse = await poll(input, controllerObject);
  if (pollResponse.kind !== 'ok')
    return released(refused([problemFinding(pollResponse, refText(controllerObject.ref), cluster.server)], subject));
  return applyCommandToRelease(input, pollResponse.value, name, subject);
};

const applyCommandToRelease = async (
  input: FollowedControl,
  snapshot: PollResult,
  name: CommandName,
  subject: Subject,
): Promise<Released> => {
  const release = openIn(input, snapshot);
  const finishedOutcome = release === null ? reportFinishedReleaseOnResume(input, snapshot, name) : null;
  if (finishedOutcome !== null) return finishedOutcome;
  const isOwnReleaseOver = release === null || foreignText(input, release) !== null;
  if (isOwnReleaseOver && (name === 'resume' || name === 'promote') && wasPromoted(input, snapshot)) {
    const reason = reasonOf('already-running', "This run's release is already promoted");
    return released({ kind: 'unchanged', reason, subject, findings: [] });
  }
  if (release === null)
    return released(
      rejection(
        'no-rollout',
        `${snapshot.controller.title} has no release of ${refText(snapshot.ref)} in progress`,
        subject,
      ),
    );
  const rejectionReason = explainCommandRejection(input, release, name);
  if (rejectionReason !== null) return released(rejection('command-refused', refusalText(rejectionReason), subject));
  const { by, commandId: id, rolloutId, spec } = input;
  const isRepeat = name === 'resume' && isAtOwnGate(input, release, spec.until);
  const isNeeded = !isRepeat && requestsFor(release, statusIn(release), name).ok;
  const updatedRelease = isNeeded ? await obey(input, release, { name, by, id, rolloutId, raw: name }) : release;
  const failureReason = updatedRelease.note.asked.find((command) => command.id === id)?.refused ?? null;
  return failureReason === null
    ? followReleaseAfterCommand(input, updatedRelease, name)
    : released(rejection('command-refused', refusalText(failureReason), subject));
};

/**
 * Reports the outcome of a release that ended before `resume` ran. A job that continues after `until` needs that
 * outcome even if the controller finished first.
 */
const reportFinishedReleaseOnResume = (
  input: FollowedControl,
  snapshot: PollResult,
  name: CommandName,
): Promise<Released> | null => {
  const note = notes.read(snapshot.object);
  if (name !== 'resume' || note === null || isOfAnotherRun(input.run, note.run)) return null;
  const release = trackOf(input, snapshot, note);
  return input.mayNotSteer(release.rollout) === null
    ? follow(input, release, { until: null, onCancel: 'keep', endsAt: 0 })
    : null;
};

/** The part of the post step's time that is reserved for the final report. */
const REPORT_RESERVE_MS: Ms = 45_000;

/** Runs in the post step, and finishes handling a cancellation if the main step was killed before it could. */
export const finishFollowed = async (
  input: Following,
  savedState: { readonly target: { readonly namespace: string }; readonly rolloutId: string },
  giveUpAt: Ms,
): Promise<Released | { readonly kind: 'nothing' } | { readonly kind: 'failed'; readonly why: string }> => {
  const { snapshots, unread } = await listControllers(input, savedState.target.namespace);
  const snapshot = snapshots.find(({ object }) => notes.read(object)?.id === savedState.rolloutId);
  const note = snapshot === undefined ? null : notes.read(snapshot.object);
  const listFailure = unread.find(({ problem }) => problem.kind !== 'forbidden');
  if (snapshot === undefined || note === null)
    return listFailure === undefined ? { kind: 'nothing' } : { kind: 'failed', why: listFailure.problem.message };
  const release = trackOf(input, snapshot, note);
  return follow({ ...input, cancelled: AbortSignal.abort() }, release, {
    ...note.conduct,
    until: null,
    endsAt: giveUpAt - REPORT_RESERVE_MS,
  });
};
