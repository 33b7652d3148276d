// On a busy cluster, a large Deployment is never complete, because some pod is always being added or replaced.

import type { Deployment } from './deployment.ts';
import type { KubeObject } from './objects.ts';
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

/** A container that runs for the whole timeout without passing its readiness probe is not waiting for the cluster. */
const isStartOverdue = ({ kind, pod }: PodTrouble, { now, timeoutMs }: PodWait): boolean =>
  kind === 'starting' && now - (Date.parse(pod.metadata.creationTimestamp ?? '') || 0) >= timeoutMs;

/** True if an update lacks only a few pods, and the new version is not to blame for any of them. */
export const canUpdateEndWithoutLastPods = (
  deployment: Deployment,
  pods: readonly KubeObject[],
  wait: PodWait,
): boolean => {
  const livePods = pods.filter((pod) => !hasPodFinished(pod));
  if (livePods.length === 0 || !isDeploymentMostlyReady(deployment)) return false;
  const troubles = listPodTroubles(livePods, wait.warnings);
  return !troubles.some((trouble) => trouble.blame === 'version' || isStartOverdue(trouble, wait));
};

export const formatMissingPodsWarning = (workload: string, state: string): string =>
  `${workload} was updated, but still lacked pods after \`ready-timeout\` (${state})`;
