import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import {
  buildCheckJobCreateRequest,
  buildCheckJobDeleteRequest,
  buildCheckJobRef,
  buildJobPodsRef,
} from '../../../base/kube/check-job.ts';
import { describeJobDisruption, getJobOutcome } from '../../../base/kube/job-outcome.ts';
import { CONFIG_MAP, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { buildStateObjectName } from '../../../base/kube/state-name.ts';
import {
  type CheckExecution,
  isJobCheck,
  type JobPlaceholder,
  type PlannedWorkflow,
  type RequestedCheck,
  type WorkflowOutcome,
} from '../../../base/model/checks.ts';
import { getStateOwner } from '../../../base/model/group.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Effect, Rollout } from '../../../base/model/rollout.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import { truncateWithEllipsis } from '../../../base/util/shorten.ts';
import { findFailedCheck } from '../machine/phases/workflows.ts';
import type { ReconcileContext } from './context.ts';
import { buildWorkflowInputs } from './workflow-checks.ts';

type JobCheckContext = Pick<ReconcileContext, 'cluster' | 'clock' | 'jobChecks'>;

const REQUEST_TIMEOUT_MS = 15_000;
const MAX_ERROR_LENGTH = 500;
const MISSING_MANIFEST_ADVICE = 'Check out the repository, and set the same `checks`';

export const buildJobValues = (plan: Plan, execution: CheckExecution): Readonly<Record<JobPlaceholder, string>> => ({
  ...buildWorkflowInputs(plan, execution),
  image: plan.target.images[0]?.image ?? '',
});

/**
 * Converts an API error into a check outcome. An exceeded quota is not final, because it frees up when other pods end.
 */
const toCheckErrorOutcome = ({ kind, message }: CallProblem): WorkflowOutcome => ({
  kind: 'unasked',
  why: truncateWithEllipsis(message, MAX_ERROR_LENGTH),
  final: kind === 'invalid' || (kind === 'forbidden' && !message.includes('exceeded quota')),
});

const startJobCheck = async (
  { cluster, jobChecks }: JobCheckContext,
  plan: Plan,
  execution: RequestedCheck,
  signal: AbortSignal,
): Promise<WorkflowOutcome> => {
  const { target } = plan;
  const check = jobChecks?.find(({ file }) => file === execution.file);
  if (check === undefined)
    return { kind: 'unasked', why: `this run does not have its manifest. ${MISSING_MANIFEST_ADVICE}`, final: true };
  const state = await cluster.read(
    createObjectRef(CONFIG_MAP, target.namespace, buildStateObjectName(getStateOwner(target))),
    signal,
  );
  if (state.kind !== 'ok') return toCheckErrorOutcome(state);
  const order = {
    target,
    execution,
    placeholderValues: buildJobValues(plan, execution),
    stateConfigMapUid: state.value.metadata.uid ?? '',
  };
  const response = await cluster.send(buildCheckJobCreateRequest(check, order), { dryRun: false, signal });
  if (response.kind !== 'ok' && response.kind !== 'conflict') return toCheckErrorOutcome(response);
  return { kind: 'job', state: 'asked', why: null };
};

/**
 * Starts the Job of a check if it does not exist, and otherwise polls or deletes it. A Job that cannot be deleted is
 * garbage-collected with the state ConfigMap.
 */
export const pollJobCheck = async (
  context: JobCheckContext,
  { plan, checks: { workflows = [] } }: Pick<Rollout, 'plan' | 'checks'>,
  { file, step, cancels }: Extract<Effect, { kind: 'workflow' }>,
): Promise<WorkflowOutcome> => {
  const { cluster } = context;
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const requestedCheck = workflows.find((candidate) => candidate.file === file && candidate.step === step);
  const ref = buildCheckJobRef(plan.target, file, requestedCheck ?? { step });
  const job = await cluster.read(ref, signal);
  if (cancels) {
    if (job.kind === 'missing') return { kind: 'cancelled' };
    if (job.kind !== 'ok') return toCheckErrorOutcome(job);
    const response = await cluster.send(buildCheckJobDeleteRequest(ref, job.value), { dryRun: false, signal });
    if (response.kind === 'ok' || response.kind === 'missing') return { kind: 'cancelled' };
    return toCheckErrorOutcome(response);
  }
  if (job.kind === 'ok') {
    const pods = await cluster.list(buildJobPodsRef(ref), signal);
    if (pods.kind !== 'ok') return toCheckErrorOutcome(pods);
    const disruption = describeJobDisruption(job.value, pods.value);
    if (disruption !== null) return { kind: 'unasked', why: disruption, final: true };
    const wait = { now: context.clock.now(), timeoutMs: plan.timings.readyTimeoutMs };
    return getJobOutcome(job.value, pods.value, await readPodWarnings(cluster, pods.value, wait));
  }
  if (job.kind !== 'missing') return toCheckErrorOutcome(job);
  if (requestedCheck?.state === 'asked') return startJobCheck(context, plan, requestedCheck, signal);
  return { kind: 'unasked', why: 'it was deleted before it finished', final: true };
};

/**
 * Returns an error message if this workflow job lacks the manifest of a Job check that must still be started, and
 * otherwise null.
 */
export const findMissingJobManifest = (
  { jobChecks = [] }: Pick<JobCheckContext, 'jobChecks'>,
  rollout: Rollout,
): string | null => {
  const { plan, step, phase, control } = rollout;
  const { workflows = [] } = rollout.checks;
  if (
    ![phase, control.phaseOnReopen].some(
      (candidatePhase) => candidatePhase === 'preparing' || candidatePhase === 'progressing',
    )
  )
    return null;
  const isStillToStart = ({ file, trigger }: PlannedWorkflow): boolean => {
    const startedChecks = workflows.filter((candidate) => candidate.file === file && candidate.state !== 'asked');
    return trigger === 'start'
      ? startedChecks.length === 0 && step <= 0
      : !startedChecks.some((candidate) => candidate.step === plan.steps.length - 1);
  };
  const missingCheck = plan.workflows?.find(
    (check) => isJobCheck(check) && isStillToStart(check) && !jobChecks.some(({ file }) => file === check.file),
  );
  return missingCheck === undefined
    ? null
    : `no other run controls this rollout, so this one must start Job ${missingCheck.file}. ${MISSING_MANIFEST_ADVICE}`;
};

/** Returns one pod of the Job check that caused the rollback. The list is empty if no Job check caused it. */
export const listFailedJobCheckPods = async (
  { cluster, clock }: ReconcileContext,
  rollout: Rollout,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> => {
  const failedCheck = rollout.reason?.code === 'check-failed' ? findFailedCheck(rollout, clock.now()) : null;
  if (failedCheck === null || !isJobCheck(failedCheck)) return [];
  const pods = await cluster.list(
    buildJobPodsRef(buildCheckJobRef(rollout.plan.target, failedCheck.file, failedCheck)),
    signal,
  );
  if (pods.kind !== 'ok') return [];
  return pods.value.filter((pod) => asBuiltInKind('Pod', pod).status?.phase !== 'Succeeded').slice(0, 1);
};
