// Releases that must not start, by the order of workflow runs: a push that was overtaken, and a rollback that is re-run.
import type { LastRelease } from '../kube/objects/last-release.ts';
import type { Outcome, Subject } from '../rollout/model/outcome.ts';
import { rejection } from '../rollout/model/rejection.ts';
import { arrivalOf, type RunAttempt, repeats, runText } from '../rollout/model/run-order.ts';
import type { Spec } from '../rollout/model/spec.ts';

interface Arriving {
  readonly spec: Pick<Spec, 'command'>;
  readonly run: RunAttempt;
}

/**
 * It fails the step: the steps after it, such as a `helm upgrade` that records the image, must not run for the older version.
 * `newer`: the run of the open rollout, or of the last promoted one.
 */
export const overtaken = ({ spec, run }: Arriving, newer: RunAttempt, subject: Subject): Outcome | null =>
  spec.command === 'run' && arrivalOf(run, newer) === 'late'
    ? rejection(
        'superseded',
        `${runText(run)} was overtaken by ${runText(newer)} of the same workflow, so its older version was not released. To release it anyway, re-run this job`,
        subject,
      )
    : null;

/** For an older run that is released on purpose. */
export const olderRunWarning = ({ spec, run }: Arriving, newer: RunAttempt): string | null =>
  spec.command === 'run' && arrivalOf(run, newer) === 'deliberate'
    ? `This is ${runText(run)}, which is older than ${runText(newer)}: it replaces the newer version with an older one`
    : null;

/** A second rollback would return to the version that the first one left. */
export const repeatedRollback = ({ spec, run }: Arriving, last: LastRelease, subject: Subject): Outcome | null => {
  if (spec.command !== 'rollback' || last.isRollback !== true || !repeats(run, last)) return null;
  const text = 'an earlier attempt of this job has already rolled stable back; to roll back again, start a new run';
  return { kind: 'unchanged', reason: { code: 'already-running', text, metric: null }, subject, doubts: [] };
};
