import type { RequestedCheck, WorkflowOutcome } from '../../../src/model/checks.ts';
import type { Effect, Rollout } from '../../../src/model/rollout.ts';
import type { Ms } from '../../../src/util/units.ts';
import type { Trouble } from './world.ts';

const USUAL = { takesMs: 12_000, ends: 'success' };
const QUEUED_MS: Ms = 3_000;

/** How the pretended GitHub runs workflows; the first seconds of each are spent in a queue. */
export const workflowOf = (
  { workflows = [] }: Rollout,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
  { runs = USUAL }: Trouble,
  now: Ms,
): WorkflowOutcome => {
  const asked: RequestedCheck | undefined = workflows.find((one) => one.file === file && one.step === step);
  if (cancels || asked === undefined) return { kind: 'cancelled' };
  const run = { id: step + 2, url: `https://github.example/acme/shop/actions/runs/${step + 2}` };
  const gone = now - asked.askedAt;
  if (gone >= runs.takesMs) return { kind: 'over', run, conclusion: runs.ends };
  return { kind: 'running', run, waitsFor: gone < QUEUED_MS ? 'no runner has taken it yet' : null };
};
