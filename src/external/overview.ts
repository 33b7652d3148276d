import { isOver } from '../rollout/model/external.ts';
import type { Note } from '../rollout/model/external-note.ts';
import type { RolloutEntry } from '../rollout/model/outcome.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { inBatches } from '../util/batches.ts';
import { entryOf, type FollowedControl, openIn } from './commands.ts';
import { type Following, type PollResult, say, type Track } from './context.ts';
import { reasonOf } from './controllers/shared.ts';
import { turnOf } from './machine/fold.ts';
import { controllerFor, listControllers, poll } from './observe.ts';
import { troubleOf, unfinished, withCaveats } from './reconcile.ts';
import * as notes from './release-note.ts';
import { advanced, statusIn, trackOf } from './track.ts';
import { notifyParting, pressStop, saveNote, tidy, watchAnnotation } from './write.ts';

/** Sweeps that try to report an end. What fails so often, such as a missing permission, fails for ever. */
const MOST_TRIES = 5;

const isOfThisRepository = ({ run }: Following, note: Note): boolean =>
  note.run.repository === null || note.run.repository.toLowerCase() === run.repository?.toLowerCase();

const sweepEnded = async (input: Following, track: Track): Promise<RolloutEntry> => {
  const { note } = track;
  if (!isOfThisRepository(input, note))
    return entryOf(await tidy(input, track, true), 'Finished. A sweep in its own repository reports the result');
  await notifyParting(input, track);
  const isReported = await input.reportOther(track.rollout);
  const isKept = !isReported && note.tries + 1 < MOST_TRIES;
  if (isKept) await saveNote(input, { ...track, note: { ...note, tries: note.tries + 1 } });
  const tidied = await tidy(input, track, isKept);
  const text = isReported
    ? 'Finished. The result was reported'
    : `Finished. The result could not be reported${isKept ? '. The next sweep tries again' : ''}`;
  const isTidy = tidied === track;
  return {
    ...entryOf(tidied, isTidy ? text : `${text}; ${tidied.rollout.warnings.at(-1)}`),
    failed: !isTidy || track.rollout.phase === 'halted',
  };
};

const sweepOne = async (input: Following, snapshot: PollResult, note: Note): Promise<RolloutEntry> => {
  const seen = advanced(input, trackOf(input, snapshot, note));
  if (isOver(statusIn(seen))) return sweepEnded(input, withCaveats(seen));
  const track = await pressStop(input, await watchAnnotation(input, seen));
  const now = input.clock.now();
  const trouble = troubleOf(track, now - note.startedAt);
  const goesOn = reasonOf('paused', `No job is following the release. ${snapshot.controller.title} continues it`);
  const rollout =
    trouble === null && track.rollout.phase === 'rolling-back'
      ? track.rollout
      : unfinished(track, trouble ?? goesOn, now);
  const told = turnOf(rollout);
  // A job that follows it knows more.
  if (note.leftAt !== null && isOfThisRepository(input, note)) await notifyParting(input, { ...track, rollout });
  if (
    note.leftAt !== null &&
    told !== note.told &&
    isOfThisRepository(input, note) &&
    (await input.reportOther(rollout))
  )
    await saveNote(input, { snapshot, note: { ...track.note, told, steps: rollout.steps } });
  return trouble === null
    ? entryOf(track)
    : { ...entryOf({ ...track, rollout }, 'Manual action is required'), failed: true };
};

const visit = async (input: FollowedControl, found: PollResult): Promise<readonly RolloutEntry[]> => {
  const isSweep = input.spec.command === 'sweep';
  if (isSweep && notes.read(found.object) === null) return [];
  const polled = await poll(input, found);
  if (polled.kind === 'missing') return [];
  if (polled.kind !== 'ok') return [unreadEntry(found.ref.namespace, found.ref.name, polled.message)];
  const note = notes.read(polled.value.object);
  if (isSweep) return note === null ? [] : [await sweepOne(input, polled.value, note)];
  const open = openIn(input, polled.value);
  return open === null ? [] : [entryOf(open)];
};

const unreadEntry = (namespace: string, deployment: string, note: string): RolloutEntry => ({
  ...{ namespace, deployment, note },
  ...{ rollout: null, lock: 'free', runUrl: null, failed: true },
});

const reasonFor = (isSweep: boolean, entries: readonly RolloutEntry[]): Reason => {
  const { length } = entries;
  const unsafe = entries.filter(({ failed }) => failed).length;
  if (isSweep && unsafe > 0) return reasonOf('sweep-failed', `${unsafe} of ${length} rollouts could not be recovered`);
  const some = length === 0 ? 'No rollout' : length === 1 ? '1 rollout' : `${length} rollouts`;
  return isSweep
    ? reasonOf('swept', `${some} ${length > 1 ? 'were' : 'was'} checked`)
    : reasonOf('listed', `${some} ${length > 1 ? 'are' : 'is'} in progress`);
};

/** `status` and `sweep`, with the releases of controllers beside our own. */
export const withFollowed = async (input: FollowedControl, own: Released): Promise<Released> => {
  const { spec, cluster } = input;
  const { outcome } = own;
  // An account that only follows has no right to our own state.
  if (outcome.kind !== 'accepted' && (outcome.kind !== 'rejected' || outcome.reason.code !== 'forbidden')) return own;
  const namespace = spec.namespace ?? cluster.defaultNamespace;
  const { snapshots, unread } = await listControllers(input, namespace === '*' ? '' : namespace);
  for (const { controller, problem } of unread)
    say(
      input,
      `Could not list the releases of ${controller.title}: ${problem.message}`,
      problem.kind === 'forbidden' ? 'info' : 'warning',
    );
  const matching =
    spec.deployment === null
      ? snapshots
      : [await controllerFor(input, snapshots, spec.deployment, spec.followed?.isKindNamed)].filter(
          (one) => one !== null,
        );
  if (matching.length === 0) return own;
  if (outcome.kind === 'rejected')
    say(input, `Only Flagger and Argo Rollouts releases are listed. ${outcome.reason.text}`, 'warning');
  const ours = outcome.kind === 'accepted' ? outcome.rollouts : [];
  const rollouts = ours.filter(({ rollout }) => spec.deployment === null || rollout !== null);
  rollouts.push(...(await inBatches(matching, (snapshot) => visit(input, snapshot))).flat());
  const reason = reasonFor(spec.command === 'sweep', rollouts);
  return released({ kind: 'accepted', reason, rollouts, failed: reason.code === 'sweep-failed' });
};
