import { type Finding, finding } from '../findings/finding.ts';
import { arrivalOf, type RunAttempt, runText } from '../rollout/model/run-order.ts';

/**
 * Returns an error for an older push that arrives late, and a warning for an older run that a person re-ran. `newerRun`
 * is the run of the active rollout, or of the last promoted one.
 */
export const runOrderFinding = (run: RunAttempt, newerRun: RunAttempt, where: string): Finding | null => {
  const [thisRunText, newerRunText] = [runText(run), runText(newerRun)];
  switch (arrivalOf(run, newerRun)) {
    case 'late': {
      const message = `This run (${thisRunText}) was superseded by ${newerRunText} of the same workflow, so its older version was not released`;
      return finding('run-order', where, message, 'To release it anyway, re-run this job');
    }
    case 'deliberate': {
      const message = `This run (${thisRunText}) is older than ${newerRunText}, so it replaces the newer version with an older one.`;
      return finding('run-order', where, message, null, { severity: 'warning' });
    }
    case 'in-order':
      return null;
  }
};
