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

/**
 * The number of sweeps that try to report a finished release. A failure that repeats this often, such as a missing
 * permission, is permanent.
 */
const MAX_REPORT_ATTEMPTS = 5;

const belongsToThisRepository = ({ run }: Following, note: Note): boolean =>
  note.run.repository === null || note.run.repository.toLowerCase() === run.repository?.toLowerCase();

const sweepFinishedRelease = async (input: Following, release: Track): Promise<RolloutEntry> => {
  const { note } = release;
  if (!belongsToThisRepository(input, note))
    return entryOf(await tidy(input, release, true), 'Finished. A sweep in its own repository reports the result');
  await notifyParting(input, release);
  const isReported = await input.reportOther(release.rollout);
  const shouldRetryReport = !isReported && note.tries + 1 < MAX_REPORT_ATTEMPTS;
  if (shouldRetryReport) await saveNote(input, { ...release, note: { ...note, tries: note.tries + 1 } });
  const cleanedRelease = await tidy(input, release, shouldRetryReport);
  const text = isReported
    ? 'Finished. The result was reported'
    : `Finished. The result could not be reported${shouldRetryReport ? '. The next sweep tries again' : ''}`;
  const isCleanedUp = cleanedRelease === release;
  return {
    ...entryOf(cleanedRelease, isCleanedUp ? text : `${text}; ${cleanedRelease.rollout.warnings.at(-1)}`),
    failed: !isCleanedUp || release.rollout.phase === 'halted',
  };
};

const sweepControllerRelease = async (input: Following, snapshot: PollResult, note: Note): Promise<RolloutEntry> => {
  const polledRelease = advanced(input, trackOf(input, snapshot, note));
  if (isOver(statusIn(polledRelease))) return sweepFinishedRelease(input, withCaveats(polledRelease));
  const release = await pressStop(input, await watchAnnotation(input, polledRelease));
  const now = input.clock.now();
  const failure = troubleOf(release, now - note.startedAt);
  const continuesReason = reasonOf(
    'paused',
    `No job is following the release. ${snapshot.controller.title} continues it`,
  );
  const rollout =
    failure === null && release.rollout.phase === 'rolling-back'
      ? release.rollout
      : unfinished(release, failure ?? continuesReason, now);
  const statusKey = turnOf(rollout);
  // A sweep reports only if no job is following the release, because such a job has more complete information.
  if (note.leftAt !== null && belongsToThisRepository(input, note)) await notifyParting(input, { ...release, rollout });
  if (
    note.leftAt !== null &&
    statusKey !== note.told &&
    belongsToThisRepository(input, note) &&
    (await input.reportOther(rollout))
  )
    await saveNote(input, { snapshot, note: { ...release.note, told: statusKey, steps: rollout.steps } });
  return failure === null
    ? entryOf(release)
    : { ...entryOf({ ...release, rollout }, 'Manual action is required'), failed: true };
};

const inspectOrSweepRelease = async (
  input: FollowedControl,
  snapshot: PollResult,
): Promise<readonly RolloutEntry[]> => {
  const isSweep = input.spec.command === 'sweep';
  if (isSweep && notes.read(snapshot.object) === null) return [];
  const pollResponse = await poll(input, snapshot);
  if (pollResponse.kind === 'missing') return [];
  if (pollResponse.kind !== 'ok')
    return [buildUnreadableEntry(snapshot.ref.namespace, snapshot.ref.name, pollResponse.message)];
  const note = notes.read(pollResponse.value.object);
  if (isSweep) return note === null ? [] : [await sweepControllerRelease(input, pollResponse.value, note)];
  const activeRelease = openIn(input, pollResponse.value);
  return activeRelease === null ? [] : [entryOf(activeRelease)];
};

const buildUnreadableEntry = (namespace: string, deployment: string, note: string): RolloutEntry => ({
  ...{ namespace, deployment, note },
  ...{ rollout: null, lock: 'free', runUrl: null, failed: true },
});

const summarizeRolloutEntries = (isSweep: boolean, entries: readonly RolloutEntry[]): Reason => {
  const { length } = entries;
  const failedCount = entries.filter(({ failed }) => failed).length;
  if (isSweep && failedCount > 0)
    return reasonOf('sweep-failed', `${failedCount} of ${length} rollouts could not be recovered`);
  const countText = length === 0 ? 'No rollout' : length === 1 ? '1 rollout' : `${length} rollouts`;
  return isSweep
    ? reasonOf('swept', `${countText} ${length > 1 ? 'were' : 'was'} checked`)
    : reasonOf('listed', `${countText} ${length > 1 ? 'are' : 'is'} in progress`);
};

/** Extends the result of `status` or `sweep` with the releases that Flagger and Argo Rollouts run. */
export const withFollowed = async (input: FollowedControl, nativeResult: Released): Promise<Released> => {
  const { spec, cluster } = input;
  const { outcome } = nativeResult;
  // A `forbidden` rejection is tolerated, because a ServiceAccount that only follows controllers has no RBAC permission
  // on the action's own state.
  if (outcome.kind !== 'accepted' && (outcome.kind !== 'rejected' || outcome.reason.code !== 'forbidden'))
    return nativeResult;
  const namespace = spec.namespace ?? cluster.defaultNamespace;
  const { snapshots, unread } = await listControllers(input, namespace === '*' ? '' : namespace);
  for (const { controller, problem } of unread)
    say(
      input,
      `Could not list the releases of ${controller.title}: ${problem.message}`,
      problem.kind === 'forbidden' ? 'info' : 'warning',
    );
  const matchingSnapshots =
    spec.deployment === null
      ? snapshots
      : [await controllerFor(input, snapshots, spec.deployment, spec.followed?.isKindNamed)].filter(
          (snapshot) => snapshot !== null,
        );
  if (matchingSnapshots.length === 0) return nativeResult;
  if (outcome.kind === 'rejected')
    say(input, `Only Flagger and Argo Rollouts releases are listed. ${outcome.reason.text}`, 'warning');
  const nativeRollouts = outcome.kind === 'accepted' ? outcome.rollouts : [];
  const rollouts = nativeRollouts.filter(({ rollout }) => spec.deployment === null || rollout !== null);
  rollouts.push(...(await inBatches(matchingSnapshots, (snapshot) => inspectOrSweepRelease(input, snapshot))).flat());
  const reason = summarizeRolloutEntries(spec.command === 'sweep', rollouts);
  return released({ kind: 'accepted', reason, rollouts, failed: reason.code === 'sweep-failed' });
};
