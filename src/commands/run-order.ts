// Releases that must not start, by the order of workflow runs: a push that was overtaken, and a rollback that is re-run.
import type { Finding } from '../findings/finding.ts';
import type { LastRelease } from '../kube/objects/last-release.ts';
import type { Outcome, Subject } from '../rollout/model/outcome.ts';
import { rejection } from '../rollout/model/rejection.ts';
import { type RunAttempt, repeats } from '../rollout/model/run-order.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { runOrderFinding } from '../rules/run-order.ts';

interface Arriving {
  readonly spec: Pick<Spec, 'command' | 'deployment'>;
  readonly run: RunAttempt;
}

const orderFinding = ({ spec, run }: Arriving, newer: RunAttempt): Finding | null =>
  spec.command === 'run' ? runOrderFinding(run, newer, spec.deployment) : null;

/** It fails the step: the steps after it, such as a `helm upgrade` that records the image, must not run for the older version. */
export const overtaken = (input: Arriving, newer: RunAttempt, subject: Subject): Outcome | null => {
  const found = orderFinding(input, newer);
  return found?.severity === 'error' ? rejection(found.code, `${found.message}. ${found.advice}`, subject) : null;
};

/** For an older run that is released on purpose. */
export const olderRunWarning = (input: Arriving, newer: RunAttempt): Finding | null => {
  const found = orderFinding(input, newer);
  return found?.severity === 'warning'
    ? { ...found, message: found.message.replace(/^./, (first) => first.toUpperCase()) }
    : null;
};

/** A second rollback would return to the version that the first one left. */
export const repeatedRollback = ({ spec, run }: Arriving, last: LastRelease, subject: Subject): Outcome | null => {
  if (spec.command !== 'rollback' || last.isRollback !== true || !repeats(run, last)) return null;
  const text = 'an earlier attempt of this job has already rolled stable back; to roll back again, start a new run';
  return { kind: 'unchanged', reason: { code: 'already-running', text, metric: null }, subject, findings: [] };
};
