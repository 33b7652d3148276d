import type { JobOutcome } from '../model/checks.ts';
import type { UnknownRecord } from '../util/shape.ts';
import { truncateWithEllipsis } from '../util/shorten.ts';
import { asBuiltInKind, type ContainerStatus } from './built-in.ts';
import { findStatusCondition, formatReasonAndMessage, isConditionTrue } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { describeLossOfPods, describePodDisruption, describeWhyPodIsPending, listPodTroubles } from './pod-trouble.ts';
import { getPodPhase, getPodSpec, listContainerStatuses, listObjectItems } from './pods.ts';

const MAX_REASON_LENGTH = 300;

const createJobOutcome = (state: JobOutcome['state'], why: string | null = null): JobOutcome => ({
  kind: 'job',
  state,
  why: why && truncateWithEllipsis(why.replace(/[\s\p{C}]+/gu, ' '), MAX_REASON_LENGTH),
});

/**
 * Describes the first container that exited with a non-zero code, or returns null. Its termination message is omitted,
 * because it may contain log lines, which only the `pod-logs` input may expose.
 */
const describeFailedExit = (statuses: readonly ContainerStatus[]): string | null => {
  for (const status of statuses) {
    const { exitCode, reason = 'Error' } = status.state?.terminated ?? {};
    if (typeof exitCode === 'number' && exitCode !== 0)
      return `container ${status.name} exited with code ${exitCode}${reason === 'Error' ? '' : ` (${reason})`}`;
  }
  return null;
};

const getJobPodTemplate = (job: KubeObject): unknown => asBuiltInKind('Job', job).spec?.template;
const listContainerNames = (pod: unknown): readonly string[] =>
  listObjectItems(getPodSpec(pod).containers).map(({ name }) => name);

/** Lists the statuses of the containers in the Job's pod template, which excludes injected sidecars. */
const listJobContainerStatuses = (job: KubeObject, pods: readonly KubeObject[]): readonly ContainerStatus[] =>
  pods.flatMap(listContainerStatuses).filter(({ name }) => listContainerNames(getJobPodTemplate(job)).includes(name));

/**
 * A sidecar injected by a service mesh never exits, so the Job never completes. In that case the exit codes of the
 * Job's own containers decide the outcome.
 */
const findOutcomeIgnoringSidecars = (job: KubeObject, pods: readonly KubeObject[]): JobOutcome | null => {
  const { completions = 1, parallelism = 1 } = asBuiltInKind('Job', job).spec ?? {};
  const { length } = listContainerNames(getJobPodTemplate(job));
  const pod = pods.find(
    (candidate) => describePodDisruption(candidate) === null && getPodPhase(candidate) === 'Running',
  );
  if (pod === undefined || completions !== 1 || parallelism !== 1 || listContainerNames(pod).length <= length)
    return null;
  const statuses = listJobContainerStatuses(job, [pod]);
  const exitMessage = describeFailedExit(statuses);
  if (exitMessage !== null && getPodSpec(getJobPodTemplate(job)).restartPolicy === 'Never')
    return createJobOutcome('failed', `failed: ${exitMessage}`);
  return statuses.length === length && statuses.every((status) => status.state?.terminated?.exitCode === 0)
    ? createJobOutcome('passed')
    : null;
};

/** A Job whose pods never started is not reported as failed, because it has not tested the canary. */
const getUnfinishedJobOutcome = (
  job: KubeObject,
  pods: readonly KubeObject[],
  warnings: readonly KubeObject[],
): JobOutcome => {
  const [trouble] = listPodTroubles(pods);
  if (trouble?.kind === 'invalid-image') return createJobOutcome('unasked', trouble.pendingCause);
  const isSuspended = asBuiltInKind('Job', job).spec?.suspend === true;
  // The Job controller replaces a pod only once it has stopped, which a lost node never reports.
  const areAllDisrupted = pods.length > 0 && pods.every((pod) => describePodDisruption(pod) !== null);
  const podProblem = areAllDisrupted ? describeLossOfPods(pods) : describeWhyPodIsPending(pods, warnings);
  const why = isSuspended ? 'the Job is suspended' : podProblem;
  const hasStarted = pods.some((pod) => getPodPhase(pod) !== 'Pending');
  return createJobOutcome(hasStarted ? 'started' : 'asked', why);
};

/** Says how the cluster took away the pods of a failed Job, or returns null if one of them failed by itself. */
export const describeJobDisruption = (job: KubeObject, pods: readonly KubeObject[]): string | null => {
  const isOutOfRetries = ['Failed', 'FailureTarget'].some(
    (type) => findStatusCondition(job['status'], type)?.['reason'] === 'BackoffLimitExceeded',
  );
  // With `restartPolicy: OnFailure`, the Job controller itself deletes the pod that failed.
  const keepsFailedPods = getPodSpec(getJobPodTemplate(job)).restartPolicy === 'Never';
  const unsuccessfulPods = pods.filter((pod) => getPodPhase(pod) !== 'Succeeded');
  const areAllDisrupted = unsuccessfulPods.every((pod) => describePodDisruption(pod) !== null);
  return isOutOfRetries && keepsFailedPods && areAllDisrupted ? describeLossOfPods(unsuccessfulPods) : null;
};

export const hasJobEnded = (job: KubeObject): boolean => ['passed', 'failed'].includes(getJobOutcome(job, []).state);

/**
 * Derives the outcome of a Job in `checks` from its conditions and its pods. The conditions are defined in k8s.io/api
 * v0.36.3, batch/v1/types.go.
 */
export const getJobOutcome = (
  job: KubeObject,
  pods: readonly KubeObject[],
  warnings: readonly KubeObject[] = [],
): JobOutcome => {
  const findTrueCondition = (...types: readonly string[]): UnknownRecord | null =>
    types
      .map((type) => findStatusCondition(job['status'], type))
      .find((condition) => condition !== null && isConditionTrue(condition)) ?? null;
  const failure = findTrueCondition('Failed', 'FailureTarget');
  if (failure !== null) {
    // The exit code of a pod that the cluster killed would hide that of the pod which failed.
    const failedPods = pods.toSorted(
      (a, b) => Number(describePodDisruption(a) !== null) - Number(describePodDisruption(b) !== null),
    );
    const exitMessage =
      failure['reason'] === 'DeadlineExceeded'
        ? null
        : describeFailedExit([
            ...listJobContainerStatuses(job, failedPods),
            ...failedPods.flatMap(listContainerStatuses),
          ]);
    return createJobOutcome('failed', `failed: ${exitMessage ?? formatReasonAndMessage(failure)}`);
  }
  if (findTrueCondition('Complete') !== null) return createJobOutcome('passed');
  return findOutcomeIgnoringSidecars(job, pods) ?? getUnfinishedJobOutcome(job, pods, warnings);
};
