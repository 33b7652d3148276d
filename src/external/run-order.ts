// Checks the order of workflow runs for releases that Flagger or Argo Rollouts runs.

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

/**
 * Returns the current state of the release that the object's release annotation describes, or null if there is no such
 * annotation.
 */
export const notedIn = (input: Following, snapshot: PollResult): Track | null => {
  const note = notes.read(snapshot.object);
  return note === null ? null : advanced(input, trackOf(input, snapshot, note));
};

export const isPromoted = (release: Track): boolean => statusIn(release).phase === 'promoted';

/** Returns the workflow run of the release in progress, or else of the last promoted one. */
const findLatestReleaseRun = (input: Following, snapshot: PollResult): LastRelease => {
  const annotatedRelease = notedIn(input, snapshot);
  const isActiveOrPromoted =
    annotatedRelease !== null && (isPromoted(annotatedRelease) || !isOver(statusIn(annotatedRelease)));
  return isActiveOrPromoted && annotatedRelease.note.run.order !== undefined
    ? annotatedRelease.note.run
    : lastReleaseOf(snapshot.object);
};

export const orderFinding = (input: Following, snapshot: PollResult): Finding | null =>
  runOrderFinding(input.run, findLatestReleaseRun(input, snapshot), refText(snapshot.ref));

/**
 * Explains why this job may not control the current release. Returns null if the release belongs to its run, or if the
 * job may control any release.
 */
export const foreignText = (input: Following, { snapshot, note }: Track): string | null => {
  const currentNote = notes.read(snapshot.object);
  const advice = 'To control the current release, use its own run, a manual dispatch or a comment';
  if (isOfAnotherRun(input.run, note.run))
    return `this job belongs to ${runText(input.run)}, and the current release to ${runText(note.run)}. ${advice}`;
  // A GitOps tool may have synced the next version before any job has annotated it.
  const isReplaced = currentNote !== null && currentNote.id !== note.id && isSameRun(input.run, currentNote.run);
  return isReplaced
    ? `the release of ${runText(input.run)} has ended, and another version is rolling out. ${advice}`
    : null;
};

/** True if the release of this job's own workflow run was promoted, even if another release is now in progress. */
export const wasPromoted = (input: Following, snapshot: PollResult): boolean => {
  const annotatedRelease = notedIn(input, snapshot);
  return (
    isSameRun(input.run, lastReleaseOf(snapshot.object)) ||
    (annotatedRelease !== null && isPromoted(annotatedRelease) && isSameRun(input.run, annotatedRelease.note.run))
  );
};

/** A re-run of a `resume` job must not approve the manual gate at which its first attempt stopped. */
export const isAtOwnGate = ({ run }: Following, release: Track, until: Until | null): boolean => {
  const { step, wait } = statusIn(release);
  const weight = release.rollout.plan.steps[step]?.weight ?? -1;
  return isRerun(run) && wait === 'approval' && until?.kind === 'weight' && weight >= until.weight;
};
