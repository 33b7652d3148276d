import { createFinding, type Finding } from '../findings/finding.ts';
import { classifyRunOrder, describeWorkflowRun, type RunAttempt } from '../model/run-order.ts';

/**
 * Returns an error for an older push that arrives late, and a warning for an older run that a person re-ran. `newerRun`
 * is the run of the active rollout, or of the last promoted one.
 */
export const checkWorkflowRunOrder = (run: RunAttempt, newerRun: RunAttempt, where: string): Finding | null => {
  const [thisRunText, newerRunText] = [describeWorkflowRun(run), describeWorkflowRun(newerRun)];
  switch (classifyRunOrder(run, newerRun)) {
    case 'late': {
      const message = `This run (${thisRunText}) was superseded by ${newerRunText} of the same workflow, so its older version was not released`;
      return createFinding('run-order', where, message, 'To release it anyway, re-run this job');
    }
    case 'deliberate': {
      const message = `This run (${thisRunText}) is older than ${newerRunText}, so it replaces the newer version with an older one.`;
      return createFinding('run-order', where, message, null, { severity: 'warning' });
    }
    case 'in-order':
      return null;
  }
};
