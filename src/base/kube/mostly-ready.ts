import type { Deployment } from './deployment.ts';
import type { KubeObject } from './objects.ts';
import { listPodTroubles, type PodTrouble } from './pod-trouble.ts';
import { hasPodFinished } from './pods.ts';

/** By default, Kubernetes too calls a Deployment available with this share of its pods. */
const MIN_AVAILABLE_SHARE = 0.75;

export const findWorstPodTrouble = (pods: readonly KubeObject[]): PodTrouble | undefined =>
  listPodTroubles(pods.filter((pod) => !hasPodFinished(pod)))[0];

export const isFailingByItself = (trouble: PodTrouble | undefined): boolean =>
  trouble?.blame === 'version' && trouble.reason !== undefined;

/**
 * True if a Deployment runs one version on enough pods, and none of them is failing. A large Deployment is never
 * complete, because some pod is always being added or replaced.
 */
export const isDeploymentMostlyReady = ({ status, replicas }: Deployment, pods: readonly KubeObject[]): boolean => {
  const hasOneVersion = status.isGenerationObserved && status.updated === status.replicas;
  const hasEnoughPods = Math.min(status.ready, status.availableReplicas) >= MIN_AVAILABLE_SHARE * replicas;
  return hasOneVersion && hasEnoughPods && !isFailingByItself(findWorstPodTrouble(pods));
};
