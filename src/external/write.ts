import { commandIn } from '../kube/objects/command-annotation.ts';
import { type Request, refText } from '../kube/objects/objects.ts';
import type { CallProblem } from '../ports/cluster.ts';
import type { Asked, Command, CommandName } from '../rollout/model/command.ts';
import { isSameRelease, memosOf, type Note, withWishes } from '../rollout/model/external-note.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { canonical } from '../util/shape.ts';
import { deadline, type Following, type PollResult, type Track } from './context.ts';
import * as notes from './release-note.ts';
import { isPromoted } from './run-order.ts';
import { advanced, requestsFor, statusIn, warned } from './track.ts';

/** Sends the requests in order, and stops at the first failure. Returns that failure, or null if all succeeded. */
export const sendAll = async ({ cluster }: Following, requests: readonly Request[]): Promise<CallProblem | null> => {
  for (const request of requests) {
    const response = await cluster.send(request, { dryRun: false, signal: deadline() });
    if (response.kind !== 'ok') return response;
  }
  return null;
};

const MAX_WRITE_ATTEMPTS = 4;

/**
 * Re-reads the controller's object, then builds and sends the requests. Retries if a write fails, unless RBAC denied
 * it.
 */
export const rewrite = async (
  input: Following,
  snapshot: PollResult,
  buildRequests: (freshSnapshot: PollResult, savedNote: Note | null) => readonly Request[],
  attemptsLeft = MAX_WRITE_ATTEMPTS,
): Promise<CallProblem | null> => {
  const response = await input.cluster.read(snapshot.ref, deadline());
  if (response.kind !== 'ok') return response;
  const writeProblem = await sendAll(
    input,
    buildRequests({ ...snapshot, object: response.value }, notes.read(response.value)),
  );
  return writeProblem === null || writeProblem.kind === 'forbidden' || attemptsLeft === 1
    ? writeProblem
    : rewrite(input, snapshot, buildRequests, attemptsLeft - 1);
};

/** Saves the release annotation, but never overwrites that of a later release. */
export const saveNote = (
  input: Following,
  { snapshot, note }: Pick<Track, 'snapshot' | 'note'>,
): Promise<CallProblem | null> =>
  rewrite(input, snapshot, ({ ref, object }, savedNote) => {
    if (savedNote !== null && isSameRelease(savedNote, note.revision))
      return [notes.write(ref, object, { ...withWishes(note, savedNote), ...memosOf(savedNote) })];
    return savedNote !== null && savedNote.startedAt > note.startedAt ? [] : [notes.write(ref, object, note)];
  });

/** Lists the action's commands whose changes are still set in the spec of the controller's object. */
export const commandsInForce = ({ asked }: Note): readonly CommandName[] => {
  const acceptedCommands = asked.filter(({ refused }) => refused === null).map(({ name }) => name);
  return acceptedCommands.filter((name, index) => name === 'promote' || index === acceptedCommands.length - 1);
};

export const undoing = (snapshot: PollResult, note: Note): readonly Request[] =>
  commandsInForce(note).flatMap((name) => snapshot.controller.undo(snapshot, name));

/**
 * Removes the action's changes from the controller's object after a release, leaving only the record of a promotion.
 * `keepsNote` keeps the release annotation if the result still has to be reported.
 */
export const tidy = async (input: Following, release: Track, keepsNote = false): Promise<Track> => {
  const writeProblem = await rewrite(input, release.snapshot, (freshSnapshot, savedNote) =>
    savedNote === null || !isSameRelease(savedNote, release.note.revision)
      ? []
      : [
          ...undoing(freshSnapshot, savedNote),
          ...(isPromoted(release) ? notes.promoted(freshSnapshot.ref, freshSnapshot.object, savedNote.run) : []),
          ...(keepsNote ? [] : [notes.write(freshSnapshot.ref, freshSnapshot.object, null)]),
        ],
  );
  if (writeProblem === null) return release;
  return warned(
    release,
    `Could not restore ${refText(release.snapshot.ref)} (${writeProblem.message}). A sweep or the next run restores it`,
  );
};

/**
 * Resends the abort at each poll until the controller has acted, because the controller may overwrite the request or
 * not be ready for it.
 */
export const pressStop = async (input: Following, release: Track): Promise<Track> => {
  const requests = requestsFor(release, statusIn(release), 'abort');
  const writeProblem = release.note.stop !== null && requests.ok ? await sendAll(input, requests.value) : null;
  if (writeProblem?.kind === 'forbidden') return { ...release, denied: writeProblem.message };
  return writeProblem === null || writeProblem.kind === 'conflict'
    ? release
    : warned(release, `The abort request failed and will be retried: ${writeProblem.message}`);
};

/**
 * The abort is sent before the release annotation is saved, because the annotation only explains the reason to other
 * jobs.
 */
export const stopped = async (input: Following, release: Track, reason: Reason): Promise<Track> => {
  const updatedRelease = await pressStop(
    input,
    advanced(input, { ...release, note: withWishes(release.note, { asked: [], stop: reason }) }),
  );
  await saveNote(input, updatedRelease);
  return updatedRelease;
};

/** Carries out a command, and records its result as the last entry of `asked` in the release annotation. */
export const obey = async (input: Following, release: Track, command: Command): Promise<Track> => {
  const { name, by, rolloutId } = command;
  const at = input.clock.now();
  const recordCommand = (rejectionReason: string | null): Track => {
    const recordedCommand: Asked = {
      ...command,
      id: command.id ?? `by-hand-${at}`,
      at,
      refused: rejectionReason,
      acknowledged: true,
    };
    const text = `Aborted by ${by ?? 'a cluster user'}`;
    const stop =
      name === 'abort' && rejectionReason === null ? ({ code: 'aborted-by-user', text, metric: null } as const) : null;
    return advanced(input, { ...release, note: withWishes(release.note, { asked: [recordedCommand], stop }) });
  };
  if (rolloutId !== null && rolloutId !== release.note.id) return recordCommand('the command is for another release');
  const requests = requestsFor(release, statusIn(release), name);
  if (!requests.ok) return recordCommand(requests.problem);
  // The release annotation is saved first, because it records which changes must be undone at the end.
  const saveProblem = await saveNote(input, recordCommand(null));
  if (name === 'abort') return pressStop(input, recordCommand(null));
  const writeProblem = saveProblem ?? (await sendAll(input, requests.value));
  if (writeProblem === null) return recordCommand(null);
  await saveNote(input, recordCommand(writeProblem.message));
  return recordCommand(writeProblem.message);
};

/**
 * Handles a command that a user set as an annotation with kubectl. The job that succeeds in removing the annotation
 * carries it out.
 */
export const watchAnnotation = async (input: Following, release: Track): Promise<Track> => {
  const { ref, object } = release.snapshot;
  const command = commandIn(object);
  if (command === null || statusIn(release).phase === 'unnoticed') return release;
  return (await sendAll(input, [notes.takeCommand(ref, object)])) === null ? obey(input, release, command) : release;
};

/** Saves the notifier state in the release's annotation, if it has one. A failure at worst duplicates a message. */
export const keepNotifierState = async (input: Following, { snapshot, note, rollout }: Track): Promise<void> => {
  const memos = input.notifier?.memos(rollout) ?? {};
  const isAlreadySaved = canonical(notes.read(snapshot.object)?.memos ?? {}) === canonical(memos);
  if (isAlreadySaved || Object.keys(memos).length === 0) return;
  await rewrite(input, snapshot, ({ ref, object }, savedNote) =>
    savedNote?.id === note.id ? [notes.write(ref, object, { ...savedNote, memos })] : [],
  );
};

/**
 * Notifies the notification targets of the state in which this job leaves the release, so that the next job does not
 * repeat it.
 */
export const notifyParting = async (input: Following, release: Track): Promise<void> => {
  await input.notifier?.parting(release.rollout);
  await keepNotifierState(input, release);
};
