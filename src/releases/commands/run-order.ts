// These checks stop a release based on the order of workflow runs: a push that a newer one has superseded, or a re-run
// of a rollback.

import type { Finding } from '../../base/findings/finding.ts';
import type { LastRelease } from '../../base/kube/last-release.ts';
import type { ReleaseSubject, RunOutcome } from '../../base/model/outcome.ts';
import { toRejectedOutcome } from '../../base/model/rejection.ts';
import {
  isLaterAttemptOfStep,
  isSameWorkflowRun,
  isWorkflowRerun,
  type RunAttempt,
} from '../../base/model/run-order.ts';
import type { Spec } from '../../base/model/spec.ts';
import { checkWorkflowRunOrder } from '../../preflight/rules/run-order.ts';

interface IncomingRun {
  readonly spec: Pick<Spec, 'command' | 'deployment'>;
  readonly run: RunAttempt;
}

const checkRunOrder = ({ spec, run }: IncomingRun, otherRun: RunAttempt): Finding | null =>
  spec.command === 'run' ? checkWorkflowRunOrder(run, otherRun, spec.deployment) : null;

/**
 * Rejects a run that is older than `otherRun`. The step must fail, so that later steps, such as a `helm upgrade` that
 * records the image, do not run for the older version.
 */
export const rejectIfNewerRunExists = (
  input: IncomingRun,
  otherRun: RunAttempt,
  subject: ReleaseSubject,
): RunOutcome | null => {
  const finding = checkRunOrder(input, otherRun);
  return finding?.severity === 'error'
    ? toRejectedOutcome(finding.code, `${finding.message}. ${finding.advice}`, subject)
    : null;
};

/** Returns a warning if an older workflow run is being released on purpose. */
export const buildOlderRunWarning = (input: IncomingRun, otherRun: RunAttempt): Finding | null => {
  const finding = checkRunOrder(input, otherRun);
  return finding?.severity === 'warning' ? finding : null;
};

/**
 * A re-run of a rollback job changes nothing, because a second rollback would restore the version that the first one
 * removed.
 */
export const skipRepeatedRollback = (
  { spec, run }: IncomingRun,
  lastRelease: LastRelease,
  subject: ReleaseSubject,
): RunOutcome | null => {
  const isRerun =
    run.order === undefined
      ? isWorkflowRerun(run) && lastRelease.rollbackRunId === run.id
      : isLaterAttemptOfStep(run, lastRelease);
  if (spec.command !== 'rollback' || lastRelease.isRollback !== true || lastRelease.openRollback !== undefined)
    return null;
  const skip = (by: string): RunOutcome => {
    const text = `${by} already rolled stable back. To roll back again, start a new run`;
    return { kind: 'unchanged', reason: { code: 'already-running', text, metric: null }, subject, findings: [] };
  };
  const { order, releasedBy = {}, attempt = 1 } = lastRelease;
  const hasJustReleased = isSameWorkflowRun(run, releasedBy) && releasedBy.attempt === run.attempt;
  if (
    isWorkflowRerun(run) &&
    !hasJustReleased &&
    order &&
    run.order?.workflow === order.workflow &&
    run.order.number < order.number
  )
    return skip('A later run');
  if (!isRerun) return null;
  // A re-run of all jobs releases the version again before it gets to the rollback.
  if (isSameWorkflowRun(run, releasedBy) && (releasedBy.attempt ?? 1) > attempt) return null;
  return skip('An earlier attempt of this job');
};
