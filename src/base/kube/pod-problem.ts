import { asCount, asString } from '../util/shape.ts';
import { asBuiltInKind, type ContainerStatus } from './built-in.ts';
import { findStatusCondition, formatReasonAndMessage, isReadyConditionTrue } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { listContainerStatuses } from './pods.ts';
import { toSanitizedPodError } from './untrusted-text.ts';

/** Container waiting reasons that are normal while a pod starts. */
const STARTUP_WAITING_REASONS = new Set(['ContainerCreating', 'PodInitializing']);

interface PodProblem {
  /** A higher rank means that the problem better explains why the pod is not ready. */
  readonly relevance: number;
  readonly text: string;
}

/**
 * The message of a container that ran is the app's own output, which only `pod-logs` may show. If it never started, the
 * message is the container runtime's error.
 */
const describeExitReason = (terminated: { readonly reason?: string } | undefined): string =>
  ['StartError', 'ContainerCannotRun'].includes(terminated?.reason ?? '')
    ? formatReasonAndMessage(terminated)
    : (asString(terminated?.reason) ?? '');

const describeLastTermination = (status: ContainerStatus): string => {
  const terminated = status.lastState?.terminated;
  const exitCode = asCount(terminated?.exitCode);
  const restarts = asCount(status.restartCount) ?? 0;
  const exitReason = describeExitReason(terminated);
  const parts: string[] = [];
  if (exitCode !== null) parts.push(`last exit code ${exitCode}${exitReason === '' ? '' : ` (${exitReason})`}`);
  if (restarts !== 0) parts.push(`${restarts} restart${restarts === 1 ? '' : 's'}`);
  return parts.join(', ');
};

const findContainerProblem = (status: ContainerStatus): PodProblem | null => {
  const name = asString(status.name) ?? '?';
  const { waiting, terminated, running } = status.state ?? {};
  const lastTermination = describeLastTermination(status);
  const suffix = lastTermination === '' ? '' : `; ${lastTermination}`;
  const reason = asString(waiting?.reason);
  if (reason !== null) {
    // The CrashLoopBackOff message is omitted. It only gives the back-off delay and repeats the container name.
    const text = reason === 'CrashLoopBackOff' ? reason : formatReasonAndMessage(waiting);
    return { relevance: STARTUP_WAITING_REASONS.has(reason) ? 1 : 5, text: `container ${name}: ${text}${suffix}` };
  }
  const exitCode = asCount(terminated?.exitCode);
  if (exitCode !== null && exitCode !== 0) {
    const exitReason = describeExitReason(terminated);
    return {
      relevance: 5,
      text: `container ${name}: exit code ${exitCode}${exitReason === '' ? '' : ` (${exitReason})`}${suffix}`,
    };
  }
  if (status.ready === true || running === undefined) return null;
  return { relevance: lastTermination === '' ? 2 : 4, text: `container ${name}: running, not ready${suffix}` };
};

/** Returns the first of the problems with the highest rank, or null if there are no problems. */
const findHighestRankedPodProblem = (problems: readonly PodProblem[]): PodProblem | null => {
  let worst: PodProblem | null = null;
  for (const problem of problems) {
    if (worst === null || problem.relevance > worst.relevance) worst = problem;
  }
  return worst;
};

const diagnoseUnreadyPod = (pod: KubeObject): PodProblem => {
  const { status } = asBuiltInKind('Pod', pod);
  const scheduledCondition = findStatusCondition(status, 'PodScheduled');
  const problems = listContainerStatuses(pod)
    .map(findContainerProblem)
    .filter((problem) => problem !== null);
  if (scheduledCondition?.['status'] === 'False')
    problems.push({ relevance: 4, text: formatReasonAndMessage(scheduledCondition) });
  // The phase is `Failed` if the pod was evicted, or if its node rejected it.
  if (status?.phase === 'Failed') problems.push({ relevance: 4, text: formatReasonAndMessage(status) || 'Failed' });
  problems.push({ relevance: 1.5, text: formatReasonAndMessage(findStatusCondition(status, 'Ready')) });
  const worst = findHighestRankedPodProblem(problems.filter(({ text }) => text !== '')) ?? {
    relevance: 0,
    text: 'not ready',
  };
  return { relevance: worst.relevance, text: `pod ${pod.metadata.name}: ${worst.text}` };
};

const findWorstPodProblem = (pods: readonly KubeObject[]): PodProblem | null => {
  const unreadyPods = pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && !isReadyConditionTrue(pod));
  return findHighestRankedPodProblem(unreadyPods.map(diagnoseUnreadyPod));
};

/**
 * Describes the most serious problem among the pods that are not ready: a waiting reason and message, last exit code,
 * restarts or scheduling failure. Returns null if all pods are ready or terminating. The text is untrusted, and is cut
 * to one line of at most 1,000 characters.
 */
export const describeWorstPodProblem = (pods: readonly KubeObject[]): string | null => {
  const worst = findWorstPodProblem(pods);
  return worst === null ? null : toSanitizedPodError(worst.text);
};

/** True if the pods that are not ready show no problem other than having just started. */
export const arePodsOnlyStarting = (pods: readonly KubeObject[]): boolean =>
  (findWorstPodProblem(pods)?.relevance ?? 0) <= 2;
