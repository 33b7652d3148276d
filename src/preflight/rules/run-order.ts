import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { classifyWorkflowRunOrder, describeWorkflowRun, type RunAttempt } from '../../base/model/run-order.ts';

/**
 * Checks that this workflow run is not older than `newerRun`, the run of the active or last promoted rollout. Returns
 * an error if the run for an older push starts late. Returns a warning if a person re-ran an older run.
 */
export const checkWorkflowRunOrder = (run: RunAttempt, newerRun: RunAttempt, where: string): Finding | null => {
  const [thisRunText, newerRunText] = [describeWorkflowRun(run), describeWorkflowRun(newerRun)];
  switch (classifyWorkflowRunOrder(run, newerRun)) {
    case 'late': {
      const message = `This run (${thisRunText}) was superseded by ${newerRunText} of the same workflow, so its older version was not released`;
      return createFinding('run-order', { where, message, advice: 'To release it anyway, re-run this job' });
    }
    case 'deliberate': {
      const message = `This run (${thisRunText}) is older than ${newerRunText}, so it replaces the newer version with an older one.`;
      return createFinding('run-order', { where, message, severity: 'warning' });
    }
    case 'in-order':
      return null;
  }
};
