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

/** In order, up to the first that fails; null: all went through. */
export const sendAll = async ({ cluster }: Following, requests: readonly Request[]): Promise<CallProblem | null> => {
  for (const request of requests) {
    const answer = await cluster.send(request, { dryRun: false, signal: deadline() });
    if (answer.kind !== 'ok') return answer;
  }
  return null;
};

const TRIES = 4;

/** Plans from a fresh read of the controller's object, and again where that did not get through. */
export const rewrite = async (
  input: Following,
  snapshot: PollResult,
  plan: (fresh: PollResult, found: Note | null) => readonly Request[],
  tries = TRIES,
): Promise<CallProblem | null> => {
  const read = await input.cluster.read(snapshot.ref, deadline());
  if (read.kind !== 'ok') return read;
  const failed = await sendAll(input, plan({ ...snapshot, object: read.value }, notes.read(read.value)));
  return failed === null || failed.kind === 'forbidden' || tries === 1
    ? failed
    : rewrite(input, snapshot, plan, tries - 1);
};

/** Never over the note of a later release. */
export const saveNote = (
  input: Following,
  { snapshot, note }: Pick<Track, 'snapshot' | 'note'>,
): Promise<CallProblem | null> =>
  rewrite(input, snapshot, ({ ref, object }, found) => {
    if (found !== null && isSameRelease(found, note.revision))
      return [notes.write(ref, object, { ...withWishes(note, found), ...memosOf(found) })];
    return found !== null && found.startedAt > note.startedAt ? [] : [notes.write(ref, object, note)];
  });

/** Our commands that are still set in the object's spec. */
export const commandsInForce = ({ asked }: Note): readonly CommandName[] => {
  const done = asked.filter(({ refused }) => refused === null).map(({ name }) => name);
  return done.filter((name, index) => name === 'promote' || index === done.length - 1);
};

export const undoing = (snapshot: PollResult, note: Note): readonly Request[] =>
  commandsInForce(note).flatMap((name) => snapshot.controller.undo(snapshot, name));

/** After the end only the record of a promotion stays on the object. `keepsNote`: its end is still to be reported. */
export const tidy = async (input: Following, track: Track, keepsNote = false): Promise<Track> => {
  const failed = await rewrite(input, track.snapshot, (fresh, found) =>
    found === null || !isSameRelease(found, track.note.revision)
      ? []
      : [
          ...undoing(fresh, found),
          ...(isPromoted(track) ? notes.promoted(fresh.ref, fresh.object, found.run) : []),
          ...(keepsNote ? [] : [notes.write(fresh.ref, fresh.object, null)]),
        ],
  );
  if (failed === null) return track;
  return warned(
    track,
    `Could not restore ${refText(track.snapshot.ref)} (${failed.message}). A sweep or the next run restores it`,
  );
};

/** Sent at each poll until the controller has acted: it may overwrite the request, or not be ready for it. */
export const pressStop = async (input: Following, track: Track): Promise<Track> => {
  const requests = requestsFor(track, statusIn(track), 'abort');
  const failed = track.note.stop !== null && requests.ok ? await sendAll(input, requests.value) : null;
  if (failed?.kind === 'forbidden') return { ...track, denied: failed.message };
  return failed === null || failed.kind === 'conflict'
    ? track
    : warned(track, `The abort request failed and will be retried: ${failed.message}`);
};

/** The note comes second: it only tells other jobs why. */
export const stopped = async (input: Following, track: Track, stop: Reason): Promise<Track> => {
  const next = await pressStop(input, advanced(input, { ...track, note: withWishes(track.note, { asked: [], stop }) }));
  await saveNote(input, next);
  return next;
};

/** Carries a command out; the last of the note's `asked` says what became of it. */
export const obey = async (input: Following, track: Track, command: Command): Promise<Track> => {
  const { name, by, rolloutId } = command;
  const at = input.clock.now();
  const noted = (refused: string | null): Track => {
    const asked: Asked = { ...command, id: command.id ?? `by-hand-${at}`, at, refused, acknowledged: true };
    const text = `Aborted by ${by ?? 'a cluster user'}`;
    const stop =
      name === 'abort' && refused === null ? ({ code: 'aborted-by-user', text, metric: null } as const) : null;
    return advanced(input, { ...track, note: withWishes(track.note, { asked: [asked], stop }) });
  };
  if (rolloutId !== null && rolloutId !== track.note.id) return noted('the command is for another release');
  const requests = requestsFor(track, statusIn(track), name);
  if (!requests.ok) return noted(requests.problem);
  // First the note: it says what has to be taken back at the end.
  const unsaved = await saveNote(input, noted(null));
  if (name === 'abort') return pressStop(input, noted(null));
  const failed = unsaved ?? (await sendAll(input, requests.value));
  if (failed === null) return noted(null);
  await saveNote(input, noted(failed.message));
  return noted(failed.message);
};

/** A command that was left with kubectl: whoever takes it away carries it out. */
export const watchAnnotation = async (input: Following, track: Track): Promise<Track> => {
  const { ref, object } = track.snapshot;
  const command = commandIn(object);
  if (command === null || statusIn(track).phase === 'unnoticed') return track;
  return (await sendAll(input, [notes.takeCommand(ref, object)])) === null ? obey(input, track, command) : track;
};

/** Saves the notifier state in the release's annotation, if it has one. A failure at worst duplicates a message. */
export const keepNotifierState = async (input: Following, { snapshot, note, rollout }: Track): Promise<void> => {
  const memos = input.notifier?.memos(rollout) ?? {};
  const isKept = canonical(notes.read(snapshot.object)?.memos ?? {}) === canonical(memos);
  if (isKept || Object.keys(memos).length === 0) return;
  await rewrite(input, snapshot, ({ ref, object }, found) =>
    found?.id === note.id ? [notes.write(ref, object, { ...found, memos })] : [],
  );
};

/** Tells receivers how this job leaves a release, so that the next job need not. */
export const notifyParting = async (input: Following, track: Track): Promise<void> => {
  await input.notifier?.parting(track.rollout);
  await keepNotifierState(input, track);
};
