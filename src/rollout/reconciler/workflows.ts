import type { WorkflowQuestion } from '../../ports/workflows.ts';
import type { INPUT_NAMES, PlannedWorkflow, WorkflowOutcome } from '../model/checks.ts';
import type { Plan } from '../model/plan.ts';
import type { Effect, Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';

/** The header by which the users' own address gives the new version, as curl takes it; '': none does. */
export const previewInput = ({ target: { preview } }: Plan): string => {
  if (preview === undefined || preview.match === true) return '';
  const { kind, name, value } = preview.cohort;
  return kind === 'header' ? `${name}: ${value}` : `Cookie: ${name}=${value}`;
};

type InputName = (typeof INPUT_NAMES)[number];

/** What a workflow learns, as far as it has such inputs. */
export const inputsFor = (plan: Plan, step: number): Readonly<Record<InputName, string>> => {
  const { rolloutId, namespace, deployment, canaryService } = plan.target;
  return {
    // The same question has the same id, whichever run asks it.
    'check-id': `${rolloutId}-${step + 1}`,
    rollout: rolloutId,
    namespace,
    deployment,
    service: canaryService ?? '',
    weight: String((plan.steps[step]?.weight ?? 0) / 100),
    preview: previewInput(plan),
  };
};

const questionOf = (plan: Plan, { file, ref }: PlannedWorkflow, step: number): WorkflowQuestion => {
  const inputs = inputsFor(plan, step);
  return { file, ref, inputs, id: inputs['check-id'] };
};

const TRIES = 3;
const PAUSE_MS = 2_000;

/** Starts a workflow, looks how it is, or cancels it. */
export const pollWorkflow = async (
  context: Pick<ReconcileContext, 'workflows' | 'clock'>,
  { plan, workflows: all = [] }: Pick<Rollout, 'plan' | 'workflows'>,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
  signal: AbortSignal,
): Promise<WorkflowOutcome> => {
  const { workflows, clock } = context;
  const planned = plan.workflows?.find((one) => one.file === file);
  const asked = all.find((one) => one.file === file && one.step === step);
  if (planned === undefined || asked === undefined) return { kind: 'unasked', why: 'it is not planned', final: true };
  if (workflows === undefined) return { kind: 'unasked', why: 'this job has no `github-token`', final: true };
  const question = questionOf(plan, planned, step);
  if (!cancels) return asked.state === 'asked' ? workflows.start(question) : workflows.look(question, asked.run);
  let outcome = await workflows.cancel(question, asked.run);
  for (let tries = 1; tries < TRIES && outcome.kind !== 'cancelled'; tries += 1) {
    await clock.sleepUntil(clock.now() + PAUSE_MS, signal);
    outcome = await workflows.cancel(question, asked.run);
  }
  return outcome;
};
