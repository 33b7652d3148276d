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

/** The release that the controller has now, whoever began it; null: none is open. */
export const openIn = (input: Following, snapshot: PollResult): Track | null => {
  const ours = notedIn(input, snapshot);
  if (ours !== null && !isOver(statusIn(ours))) return ours;
  const other = advanced(
    input,
    trackOf(input, snapshot, bareNote(snapshot, snapshot.controller.holder(snapshot).name)),
  );
  return isOver(statusIn(other)) || statusIn(other).phase === 'unnoticed' ? null : other;
};

export const entryOf = ({ snapshot, note, rollout }: Track, text: string | null = null): RolloutEntry => ({
  namespace: snapshot.ref.namespace,
  deployment: note.deployment,
  rollout,
  // The controller continues the release whatever happens to the job.
  lock: 'held',
  runUrl: note.run.url,
  note: text,
  failed: false,
});

/** All checks that need no write. */
const whyNot = (input: FollowedControl, track: Track, name: CommandName): string | null => {
  const requests = requestsFor(track, statusIn(track), name);
  const mayNot =
    foreignText(input, track) ?? input.mayNotSteer(track.rollout) ?? unreachedUntil(track.snapshot, input.spec.until);
  if (mayNot !== null) return mayNot;
  const isUnwatched = name === 'resume' && track.note.leftAt !== null;
  if (isUnwatched && lackingInputs(input.source, track.note.metrics) !== null)
    return 'no job is following this release, so this job must take over, and its metrics need a provider such as `prometheus`';
  // Of a release that goes on by itself, `resume` resumes the following.
  return requests.ok || (isUnwatched && statusIn(track).wait === null) ? null : requests.problem;
};

const handed = (track: Track, name: CommandName, failed = false): Outcome => ({
  kind: 'accepted',
  reason: reasonOf('handed-over', `Sent \`${name}\`. ${releaseStatusText(track.rollout)}`),
  rollouts: [entryOf(track)],
  failed,
});

/**
 * With no other job at it, this one follows and reports. Beside another it stays only for an abort, which has to be
 * pressed, and a promotion, which has to be taken back: that job may be lost.
 */
const afterCommand = async (input: FollowedControl, track: Track, name: CommandName): Promise<Released> => {
  const { note } = track;
  const endsAt = input.clock.now() + (input.spec.followed ?? note.timings).timeoutMs;
  const stays = name === 'abort' || name === 'promote';
  if (note.leftAt !== null && name !== 'pause') {
    const taken = { ...track, note: { ...note, leftAt: null } };
    await saveNote(input, taken);
    input.began(track.snapshot.ref.namespace, note);
    return follow(input, taken, { ...note.conduct, until: input.spec.until, endsAt });
  }
  const reach = { until: null, onCancel: 'keep', isGuest: true, endsAt } as const;
  if (stays) {
    const { outcome } = await follow({ ...input, source: null, progress: () => undefined }, track, reach);
    const rollout = outcome.kind === 'finished' ? outcome.rollout : track.rollout;
    return released(
      handed({ ...track, rollout }, name, rollout.phase !== (name === 'abort' ? 'rolled-back' : 'promoted')),
    );
  }
  const polled = await poll(input, outdated(track.snapshot));
  const seen = polled.kind === 'ok' ? advanced(input, track, polled.value) : track;
  if (note.leftAt !== null) await Promise.all([input.reportOther(seen.rollout), notifyParting(input, seen)]);
  return released(handed(seen, name));
};

/** Gives a command to the controller that owns the workload; null: none does. */
export const steerFollowed = async (input: FollowedControl, name: CommandName): Promise<Released | null> => {
  const { spec, cluster } = input;
  const subject = {
    namespace: spec.namespace ?? cluster.defaultNamespace,
    deployment: spec.deployment ?? '',
    images: [],
  };
  const found = await controllerFor(
    input,
    (await listControllers(input, subject.namespace)).snapshots,
    subject.deployment,
    spec.followed?.isKindNamed,
  );
  if (found === null) return null;
  const denied = await checkRbac(
    cluster,
    permissionsOf(found, { starts: false, steers: true }),
    subject.namespace,
    deadline(),
  );
  if (denied.length > 0) return released(refused(denied, subject));
  const polled = await poll(input, found);
  if (polled.kind !== 'ok')
    return released(refused([problemFinding(polled, refText(found.ref), cluster.server)], subject));
  return steer(input, polled.value, name, subject);
};

const steer = async (
  input: FollowedControl,
  snapshot: PollResult,
  name: CommandName,
  subject: Subject,
): Promise<Released> => {
  const track = openIn(input, snapshot);
  const ended = track === null ? endedBefore(input, snapshot, name) : null;
  if (ended !== null) return ended;
  const isOwnOver = track === null || foreignText(input, track) !== null;
  if (isOwnOver && (name === 'resume' || name === 'promote') && wasPromoted(input, snapshot)) {
    const reason = reasonOf('already-running', "This run's release is already promoted");
    return released({ kind: 'unchanged', reason, subject, findings: [] });
  }
  if (track === null)
    return released(
      rejection(
        'no-rollout',
        `${snapshot.controller.title} has no release of ${refText(snapshot.ref)} in progress`,
        subject,
      ),
    );
  const wrong = whyNot(input, track, name);
  if (wrong !== null) return released(rejection('command-refused', refusalText(wrong), subject));
  const { by, commandId: id, rolloutId, spec } = input;
  const isRepeat = name === 'resume' && isAtOwnGate(input, track, spec.until);
  const isNeeded = !isRepeat && requestsFor(track, statusIn(track), name).ok;
  const done = isNeeded ? await obey(input, track, { name, by, id, rolloutId, raw: name }) : track;
  const failed = done.note.asked.find((one) => one.id === id)?.refused ?? null;
  return failed === null
    ? afterCommand(input, done, name)
    : released(rejection('command-refused', refusalText(failed), subject));
};

/** The job after one that ended with `until` wants the outcome, also where the controller was quicker. */
const endedBefore = (input: FollowedControl, snapshot: PollResult, name: CommandName): Promise<Released> | null => {
  const note = notes.read(snapshot.object);
  if (name !== 'resume' || note === null || isOfAnotherRun(input.run, note.run)) return null;
  const track = trackOf(input, snapshot, note);
  return input.mayNotSteer(track.rollout) === null
    ? follow(input, track, { until: null, onCancel: 'keep', endsAt: 0 })
    : null;
};

/** What the report needs of the post step's time. */
const REPORT_MS: Ms = 45_000;

/** For the post step: does what the cancel asked for, where main was not given the time. */
export const finishFollowed = async (
  input: Following,
  saved: { readonly target: { readonly namespace: string }; readonly rolloutId: string },
  giveUpAt: Ms,
): Promise<Released | { readonly kind: 'nothing' } | { readonly kind: 'failed'; readonly why: string }> => {
  const { snapshots, unread } = await listControllers(input, saved.target.namespace);
  const snapshot = snapshots.find(({ object }) => notes.read(object)?.id === saved.rolloutId);
  const note = snapshot === undefined ? null : notes.read(snapshot.object);
  const away = unread.find(({ problem }) => problem.kind !== 'forbidden');
  if (snapshot === undefined || note === null)
    return away === undefined ? { kind: 'nothing' } : { kind: 'failed', why: away.problem.message };
  const track = trackOf(input, snapshot, note);
  return follow({ ...input, cancelled: AbortSignal.abort() }, track, {
    ...note.conduct,
    until: null,
    endsAt: giveUpAt - REPORT_MS,
  });
};
