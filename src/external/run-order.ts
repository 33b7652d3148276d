// The order of workflow runs, for releases that a controller carries out.

import type { Finding } from '../findings/finding.ts';
import { type LastRelease, lastReleaseOf } from '../kube/objects/last-release.ts';
import { refText } from '../kube/objects/objects.ts';
import { isOver } from '../rollout/model/external.ts';
import { isOfAnotherRun, isRerun, isSameRun, runText } from '../rollout/model/run-order.ts';
import type { Until } from '../rollout/model/spec.ts';
import { runOrderFinding } from '../rules/run-order.ts';
import type { Following, PollResult, Track } from './context.ts';
import * as notes from './release-note.ts';
import { advanced, statusIn, trackOf } from './track.ts';

/** The current status of the release that the annotation describes; null: there is no annotation. */
export const notedIn = (input: Following, snapshot: PollResult): Track | null => {
  const note = notes.read(snapshot.object);
  return note === null ? null : advanced(input, trackOf(input, snapshot, note));
};

export const isPromoted = (track: Track): boolean => statusIn(track).phase === 'promoted';

/** The run of the open release, or else of the last promoted one. */
const newestRun = (input: Following, snapshot: PollResult): LastRelease => {
  const noted = notedIn(input, snapshot);
  const counts = noted !== null && (isPromoted(noted) || !isOver(statusIn(noted)));
  return counts && noted.note.run.order !== undefined ? noted.note.run : lastReleaseOf(snapshot.object);
};

export const orderFinding = (input: Following, snapshot: PollResult): Finding | null =>
  runOrderFinding(input.run, newestRun(input, snapshot), refText(snapshot.ref));

/** Why the open release is not this job's to steer; null: it is, or the job may steer any. */
export const foreignText = (input: Following, { snapshot, note }: Track): string | null => {
  const found = notes.read(snapshot.object);
  const instead = 'To control the current release, use its own run, a manual dispatch or a comment';
  if (isOfAnotherRun(input.run, note.run))
    return `this job belongs to ${runText(input.run)}, and the current release to ${runText(note.run)}. ${instead}`;
  // A delivery tool has brought the next version, and no job has annotated that yet.
  const isReplaced = found !== null && found.id !== note.id && isSameRun(input.run, found.run);
  return isReplaced
    ? `the release of ${runText(input.run)} has ended, and another version is rolling out. ${instead}`
    : null;
};

/** Whether the release of this job's own run was promoted, whatever is open now. */
export const wasPromoted = (input: Following, snapshot: PollResult): boolean => {
  const noted = notedIn(input, snapshot);
  return (
    isSameRun(input.run, lastReleaseOf(snapshot.object)) ||
    (noted !== null && isPromoted(noted) && isSameRun(input.run, noted.note.run))
  );
};

/** A re-run of `resume` must not open the gate at which its first attempt ended. */
export const isAtOwnGate = ({ run }: Following, track: Track, until: Until | null): boolean => {
  const { step, wait } = statusIn(track);
  const weight = track.rollout.plan.steps[step]?.weight ?? -1;
  return isRerun(run) && wait === 'approval' && until?.kind === 'weight' && weight >= until.weight;
};
