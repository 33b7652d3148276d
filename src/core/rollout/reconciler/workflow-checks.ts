// Runs the GitHub Actions workflows of the `checks` input.

import { retry } from '../../../base/calls/retry.ts';
import {
  type CheckExecution,
  formatCheckExecutionId,
  type PlannedWorkflow,
  type WORKFLOW_INPUT_NAMES,
  type WorkflowOutcome,
} from '../../../base/model/checks.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Effect, Rollout } from '../../../base/model/rollout.ts';
import type { WorkflowRunRequest } from '../../../base/ports/workflows.ts';
import type { ReconcileContext } from './context.ts';

/**
 * Returns the HTTP header that routes a request to the new version with the `preview` input, in the form that curl
 * accepts. Returns '' without that input.
 */
const formatPreviewHeader = ({ target: { preview } }: Plan): string => {
  if (preview === undefined || preview.selectsRealUsers === true) return '';
  const { kind, name, value } = preview.headerRouting;
  return kind === 'header' ? `${name}: ${value}` : `Cookie: ${name}=${value}`;
};

type WorkflowInputName = (typeof WORKFLOW_INPUT_NAMES)[number];

/** Builds the input values for a workflow check. A workflow receives only the inputs that it declares. */
export const buildWorkflowInputs = (
  plan: Plan,
  execution: CheckExecution,
): Readonly<Record<WorkflowInputName, string>> => {
  const { rolloutId, namespace, deployment, canaryService } = plan.target;
  return {
    'check-id': `${rolloutId}-${formatCheckExecutionId(execution)}`,
    rollout: rolloutId,
    namespace,
    deployment,
    service: canaryService ?? '',
    weight: String((plan.steps[execution.step]?.weight ?? 0) / 100),
    preview: formatPreviewHeader(plan),
  };
};

const buildWorkflowDispatch = (
  plan: Plan,
  { file, ref }: PlannedWorkflow,
  execution: CheckExecution,
): WorkflowRunRequest => {
  const inputs = buildWorkflowInputs(plan, execution);
  return { file, gitRef: ref, inputs, correlationId: inputs['check-id'] };
};

const MAX_CANCEL_ATTEMPTS = 3;
const CANCEL_RETRY_MS = 2_000;

/** Starts, polls or cancels the run of a workflow check. */
export const pollWorkflowCheck = async (
  context: Pick<ReconcileContext, 'workflowClient' | 'clock'>,
  { plan, checks: { workflows: requestedChecks = [] } }: Pick<Rollout, 'plan' | 'checks'>,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
  signal: AbortSignal,
): Promise<WorkflowOutcome> => {
  const { workflowClient, clock } = context;
  const plannedCheck = plan.workflows?.find((candidate) => candidate.file === file);
  const requestedCheck = requestedChecks.find((candidate) => candidate.file === file && candidate.step === step);
  if (plannedCheck === undefined || requestedCheck === undefined)
    return { kind: 'unasked', why: 'it is not part of the plan', final: true };
  if (workflowClient === undefined) return { kind: 'unasked', why: 'this run has no `github-token`', final: true };
  const dispatch = buildWorkflowDispatch(plan, plannedCheck, requestedCheck);
  if (!cancels)
    return requestedCheck.state === 'asked'
      ? workflowClient.start(dispatch)
      : workflowClient.poll(dispatch, requestedCheck.run);
  return retry(() => workflowClient.cancel(dispatch, requestedCheck.run), {
    maxAttempts: MAX_CANCEL_ATTEMPTS,
    shouldRetry: ({ kind }) => kind !== 'cancelled',
    beforeRetry: () => clock.sleepUntil(clock.now() + CANCEL_RETRY_MS, signal),
  });
};
