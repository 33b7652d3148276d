// On a busy cluster, a large Deployment is never complete, because some pod is always being added or replaced.

import { type Deployment, findConditionMessage } from './deployment.ts';
import type { KubeObject } from './objects.ts';
import { getControllerUid } from './owned.ts';
import type { PodWait } from './pod-start.ts';
import { listPodTroubles, type PodTrouble } from './pod-trouble.ts';
import { hasPodFinished } from './pods.ts';

/** By default, Kubernetes too calls a Deployment available with this share of its pods. */
const MIN_AVAILABLE_SHARE = 0.75;

export const isEnoughPods = (pods: number, replicas: number): boolean => pods >= MIN_AVAILABLE_SHARE * replicas;

/** True if all of a Deployment's pods have its current template, and enough of them are available. */
export const isDeploymentMostlyReady = ({ status, replicas }: Deployment): boolean =>
  status.isGenerationObserved &&
  status.updated === status.replicas &&
  isEnoughPods(Math.min(status.ready, status.availableReplicas), replicas);

/** The pod's age counts, and not its container's, so that every pod of the update is overdue when the wait ends. */
const isStartOverdue = ({ kind, pod }: PodTrouble, { now, timeoutMs }: PodWait): boolean =>
  kind === 'starting' && now - (Date.parse(pod.metadata.creationTimestamp ?? '') || 0) >= timeoutMs;

/**
 * Finds a pod's trouble for which the updated version is to blame. An evicted pod remains for long, so it counts only
 * if its ReplicaSet still has pods.
 */
export const findVersionTrouble = (pods: readonly KubeObject[], wait: PodWait): PodTrouble | undefined => {
  const livePods = pods.filter((pod) => !hasPodFinished(pod) && pod.metadata.deletionTimestamp === undefined);
  const replicaSetUids = new Set(livePods.map(getControllerUid));
  const currentPods = pods.filter((pod) => replicaSetUids.has(getControllerUid(pod)));
  return listPodTroubles(currentPods, wait.warnings).find(
    (trouble) => trouble.blame === 'version' || isStartOverdue(trouble, wait),
  );
};

/**
 * True if an update lacks only a few pods, and the new version is not to blame for any of them. A pod that a quota or a
 * policy rejects is not excused, because the release itself may have raised its requests.
 */
export const canUpdateEndWithoutLastPods = (
  deployment: Deployment,
  pods: readonly KubeObject[],
  wait: PodWait,
): boolean =>
  pods.length > 0 &&
  isDeploymentMostlyReady(deployment) &&
  findConditionMessage(deployment.status, 'ReplicaFailure', 'True') === null &&
  findVersionTrouble(pods, wait) === undefined;

export const formatMissingPodsWarning = (workload: string, state: string): string =>
  `${workload} still lacked pods after \`ready-timeout\` (${state})`;
