import { asKind } from '../../kube/objects/built-in.ts';
import { checkJobCreation, checkJobRef, checkJobRemoval, podsOfJob } from '../../kube/objects/check-job.ts';
import { jobOutcome } from '../../kube/objects/job-outcome.ts';
import { CONFIG_MAP, type KubeObject, objectRef } from '../../kube/objects/objects.ts';
import { stateName } from '../../kube/objects/state-name.ts';
import type { CallProblem } from '../../ports/cluster.ts';
import type { WorkflowQuestion } from '../../ports/workflows.ts';
import { failedWorkflow } from '../machine/phases/workflows.ts';
import {
  type AskedWorkflow,
  type INPUT_NAMES,
  isJob,
  type JobPlaceholder,
  type PlannedWorkflow,
  type WorkflowOutcome,
} from '../model/checks.ts';
import type { Plan } from '../model/plan.ts';
import type { Effect, Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';

type Context = Pick<ReconcileContext, 'cluster' | 'jobs'>;

const DEADLINE_MS = 15_000;
const LONGEST_WHY = 500;
const GIVE = 'Add a checkout step and the same `checks` to this job';

export const jobValues = (plan: Plan, step: number): Readonly<Record<JobPlaceholder, string>> => ({
  ...inputsFor(plan, step),
  image: plan.target.images[0]?.image ?? '',
});

/** A quota has room again when something else ends. */
const unasked = ({ kind, message }: CallProblem): WorkflowOutcome => ({
  kind: 'unasked',
  why: message.slice(0, LONGEST_WHY),
  final: kind === 'invalid' || (kind === 'forbidden' && !message.includes('exceeded quota')),
});

const start = async (
  { cluster, jobs }: Context,
  plan: Plan,
  { file, step }: AskedWorkflow,
  signal: AbortSignal,
): Promise<WorkflowOutcome> => {
  const { target } = plan;
  const check = jobs?.find((one) => one.file === file);
  if (check === undefined) return { kind: 'unasked', why: `this job does not have its manifest. ${GIVE}`, final: true };
  const state = await cluster.read(objectRef(CONFIG_MAP, target.namespace, stateName(target.deployment)), signal);
  if (state.kind !== 'ok') return unasked(state);
  const order = { target, step, values: jobValues(plan, step), stateUid: state.value.metadata.uid ?? '' };
  const sent = await cluster.send(checkJobCreation(check, order), { dryRun: false, signal });
  return sent.kind === 'ok' || sent.kind === 'conflict' ? { kind: 'job', state: 'asked', why: null } : unasked(sent);
};

/** Starts a Job unless it exists, polls it, or deletes it. One that cannot be deleted is garbage-collected with the state. */
export const pollJob = async (
  context: Context,
  { plan, workflows = [] }: Pick<Rollout, 'plan' | 'workflows'>,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
): Promise<WorkflowOutcome> => {
  const { cluster } = context;
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const ref = checkJobRef(plan.target, file, step);
  const job = await cluster.read(ref, signal);
  if (cancels) {
    const sent =
      job.kind === 'ok' ? await cluster.send(checkJobRemoval(ref, job.value), { dryRun: false, signal }) : job;
    return sent.kind === 'ok' || sent.kind === 'missing' ? { kind: 'cancelled' } : unasked(sent);
  }
  if (job.kind === 'ok') {
    const pods = await cluster.list(podsOfJob(ref), signal);
    return pods.kind === 'ok' ? jobOutcome(job.value, pods.value) : unasked(pods);
  }
  if (job.kind !== 'missing') return unasked(job);
  const asked = workflows.find((one) => one.file === file && one.step === step);
  return asked?.state === 'asked'
    ? start(context, plan, asked, signal)
    : { kind: 'unasked', why: 'it was deleted before it finished', final: true };
};

/** Why this job could not start the Jobs of the weights ahead; null: it can. */
export const lacksJobs = ({ jobs = [] }: Pick<Context, 'jobs'>, rollout: Rollout): string | null => {
  const { plan, step, phase, reopensAs, workflows = [] } = rollout;
  if (![phase, reopensAs].some((one) => one === 'preparing' || one === 'progressing')) return null;
  const isAhead = ({ file, at }: PlannedWorkflow): boolean => {
    const begun = workflows.filter((one) => one.file === file && one.state !== 'asked');
    return at === 'start' ? begun.length === 0 && step <= 0 : !begun.some((one) => one.step === plan.steps.length - 1);
  };
  const lacking = plan.workflows?.find(
    (one) => isJob(one) && isAhead(one) && !jobs.some(({ file }) => file === one.file),
  );
  return lacking === undefined
    ? null
    : `no run controls this rollout, so this job must start Job ${lacking.file}. ${GIVE}`;
};

/** A pod of the Job that a rollout goes back for, if it does. */
export const failedJobPods = async (
  { cluster, clock }: ReconcileContext,
  rollout: Rollout,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> => {
  const failed = rollout.reason?.code === 'check-failed' ? failedWorkflow(rollout, clock.now()) : null;
  if (failed === null || !isJob(failed)) return [];
  const pods = await cluster.list(podsOfJob(checkJobRef(rollout.plan.target, failed.file, failed.step)), signal);
  return pods.kind === 'ok'
    ? pods.value.filter((pod) => asKind('Pod', pod).status?.phase !== 'Succeeded').slice(0, 1)
    : [];
};

/** The header by which the users' own address gives the new version, as curl takes it; '': none does. */
const previewInput = ({ target: { preview } }: Plan): string => {
  if (preview === undefined || preview.match === true) return '';
  const { kind, name, value } = preview.cohort;
  return kind === 'header' ? `${name}: ${value}` : `Cookie: ${name}=${value}`;
};

type InputName = (typeof INPUT_NAMES)[number];

/** What a workflow learns, as far as it has such inputs. */
const inputsFor = (plan: Plan, step: number): Readonly<Record<InputName, string>> => {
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

/** Starts, polls or cancels a workflow. */
export const pollWorkflow = async (
  context: Pick<ReconcileContext, 'workflows' | 'clock'>,
  { plan, workflows: all = [] }: Pick<Rollout, 'plan' | 'workflows'>,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
  signal: AbortSignal,
): Promise<WorkflowOutcome> => {
  const { workflows, clock } = context;
  const planned = plan.workflows?.find((one) => one.file === file);
  const asked = all.find((one) => one.file === file && one.step === step);
  if (planned === undefined || asked === undefined)
    return { kind: 'unasked', why: 'it is not part of the plan', final: true };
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
