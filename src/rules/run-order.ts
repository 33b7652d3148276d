import { type Finding, finding } from '../findings/finding.ts';
import { arrivalOf, type RunAttempt, runText } from '../rollout/model/run-order.ts';

/**
 * An error for an older push that arrives late, a warning for an older run that a person started again.
 * `newer`: the run of the open rollout, or of the last promoted one.
 */
export const runOrderFinding = (run: RunAttempt, newer: RunAttempt, where: string): Finding | null => {
  const [ours, theirs] = [runText(run), runText(newer)];
  switch (arrivalOf(run, newer)) {
    case 'late': {
      const message = `This run (${ours}) was superseded by ${theirs} of the same workflow, so its older version was not released`;
      return finding('run-order', where, message, 'To release it anyway, re-run this job');
    }
    case 'deliberate': {
      const message = `This run (${ours}) is older than ${theirs}, so it replaces the newer version with an older one.`;
      return finding('run-order', where, message, null, { severity: 'warning' });
    }
    case 'in-order':
      return null;
  }
};
