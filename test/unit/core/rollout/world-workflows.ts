import type { RequestedCheck, WorkflowOutcome } from '../../../../src/base/model/checks.ts';
import type { Effect, Rollout } from '../../../../src/base/model/rollout.ts';
import type { Ms } from '../../../../src/base/util/units.ts';
import type { SimulatedFaults } from './world.ts';

const DEFAULT_WORKFLOW_RUN = { takesMs: 12_000, ends: 'success' };
const QUEUED_MS: Ms = 3_000;

/**
 * Returns the state of a workflow run on the simulated GitHub. Each run spends its first three seconds in the queue.
 */
export const pollSimulatedWorkflow = (
  { checks: { workflows = [] } }: Rollout,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
  { runs = DEFAULT_WORKFLOW_RUN }: SimulatedFaults,
  now: Ms,
): WorkflowOutcome => {
  const requestedCheck: RequestedCheck | undefined = workflows.find(
    (check) => check.file === file && check.step === step,
  );
  if (cancels || requestedCheck === undefined) return { kind: 'cancelled' };
  const run = { id: step + 2, url: `https://github.example/acme/shop/actions/runs/${step + 2}` };
  const elapsedMs = now - requestedCheck.requestedAt;
  if (elapsedMs >= runs.takesMs) return { kind: 'over', run, conclusion: runs.ends };
  return { kind: 'running', run, waitsFor: elapsedMs < QUEUED_MS ? 'no runner has taken it yet' : null };
};
