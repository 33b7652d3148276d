// Checks the order of workflow runs for releases that Flagger or Argo Rollouts runs.

import type { Finding } from '../../base/findings/finding.ts';
import { type LastRelease, parseLastReleaseAnnotation } from '../../base/kube/last-release.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { isControllerReleaseOver } from '../../base/model/controller.ts';
import {
  describeWorkflowRun,
  isCommandForAnotherRollout,
  isSameWorkflowRun,
  isWorkflowRerun,
} from '../../base/model/run-order.ts';
import type { Until } from '../../base/model/spec.ts';
import { checkWorkflowRunOrder } from '../../preflight/rules/run-order.ts';
import type { ControllerContext, ControllerPoll, TrackedRelease } from './context.ts';
import { readReleaseNote } from './release-note.ts';
import { getControllerStatus, restoreTrackedRelease, updateTrackedRelease } from './track.ts';

/**
 * Returns the current state of the release that this action recorded in an annotation on the Flagger Canary or Argo
 * Rollout. Returns null if there is no such annotation.
 */
export const findAnnotatedRelease = (input: ControllerContext, snapshot: ControllerPoll): TrackedRelease | null => {
  const note = readReleaseNote(snapshot.object);
  return note === null ? null : updateTrackedRelease(input, restoreTrackedRelease(input, snapshot, note));
};

export const isTrackedReleasePromoted = (release: TrackedRelease): boolean =>
  getControllerStatus(release).phase === 'promoted';

/** Returns the workflow run of the release in progress, or else of the last promoted one. */
const findLatestReleaseRun = (input: ControllerContext, snapshot: ControllerPoll): LastRelease => {
  const annotatedRelease = findAnnotatedRelease(input, snapshot);
  const isActiveOrPromoted =
    annotatedRelease !== null &&
    (isTrackedReleasePromoted(annotatedRelease) || !isControllerReleaseOver(getControllerStatus(annotatedRelease)));
  if (isActiveOrPromoted && annotatedRelease.note.run.order !== undefined) return annotatedRelease.note.run;
  return parseLastReleaseAnnotation(snapshot.object);
};

export const checkControllerRunOrder = (input: ControllerContext, snapshot: ControllerPoll): Finding | null =>
  checkWorkflowRunOrder(input.run, findLatestReleaseRun(input, snapshot), formatObjectRef(snapshot.ref));

/**
 * Explains why this job may not control the current release. Returns null if the release belongs to its run, or if the
 * job may control any release.
 */
export const explainReleaseOfAnotherRun = (
  input: ControllerContext,
  { snapshot, note }: TrackedRelease,
): string | null => {
  const currentNote = readReleaseNote(snapshot.object);
  const advice = 'To control the current release, use its own run, a manual dispatch or a comment';
  if (isCommandForAnotherRollout(input.run, note.run))
    return `this job belongs to ${describeWorkflowRun(input.run)}, and the current release to ${describeWorkflowRun(note.run)}. ${advice}`;
  // The annotation on the Canary or Rollout may still name this workflow run although another version is rolling out.
  // That happens if a GitOps tool syncs the next version before any job has updated the annotation.
  const isReplaced =
    currentNote !== null && currentNote.id !== note.id && isSameWorkflowRun(input.run, currentNote.run);
  return isReplaced
    ? `the release of ${describeWorkflowRun(input.run)} has ended, and another version is rolling out. ${advice}`
    : null;
};

/** True if the release of this job's own workflow run was promoted, even if another release is now in progress. */
export const wasReleaseOfThisRunPromoted = (input: ControllerContext, snapshot: ControllerPoll): boolean => {
  const annotatedRelease = findAnnotatedRelease(input, snapshot);
  return (
    isSameWorkflowRun(input.run, parseLastReleaseAnnotation(snapshot.object)) ||
    (annotatedRelease !== null &&
      isTrackedReleasePromoted(annotatedRelease) &&
      isSameWorkflowRun(input.run, annotatedRelease.note.run))
  );
};

/**
 * Returns true if this job is a re-run, and the release waits for approval at or beyond the job's `until` weight. The
 * first attempt of the `resume` job stopped at that manual gate on purpose, so the re-run must not approve it.
 */
export const isRerunAwaitingApprovalAtUntilWeight = (
  { run }: ControllerContext,
  release: TrackedRelease,
  until: Until | null,
): boolean => {
  const { stepIndex, wait } = getControllerStatus(release);
  const weight = release.rollout.plan.steps[stepIndex]?.weight ?? -1;
  return isWorkflowRerun(run) && wait === 'approval' && until?.kind === 'weight' && weight >= until.weight;
};
