// Decides when waiting for a pod is useless, so that a version's own fault is reported before `ready-timeout`.

import { asCount } from '../util/shape.ts';
import type { Ms } from '../util/units.ts';
import { asBuiltInKind } from './built-in.ts';
import { isReadyConditionTrue } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { condensePullError } from './pod-pull-error.ts';
import { IMAGE_NOT_FOUND_ERROR, listPodTroubles, type PodTrouble, PULL_DENIED_ERROR } from './pod-trouble.ts';
import { findLastPodWarning } from './pod-warnings.ts';
import { toSanitizedPodError } from './untrusted-text.ts';

export interface PodWait {
  readonly now: Ms;
  /** How long the pods may take to become ready. */
  readonly timeoutMs: Ms;
  /** The namespace's warning Events, if they were read. */
  readonly warnings?: readonly KubeObject[];
  /** Since when the polls before this one have found that an update lacks only its last pods. */
  readonly missingPodsSince?: Ms | undefined;
}

/**
 * A crash loop counts as permanent after this many restarts. The kubelet backs off for 10, 20, 40 and 80s before them,
 * which is enough time for a dependency to start.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
 */
const MIN_CRASH_LOOP_RESTARTS = 4;

/**
 * A replicated registry, or the login of a new node, may be late by this share of the timeout. That is a minute by
 * default. The kubelet first retries after 10s, and a long timeout must not delay the report of a mistyped tag.
 */
const IMAGE_DELAY_SHARE = 0.2;
const MIN_IMAGE_DELAY_MS: Ms = 10_000;
const MAX_IMAGE_DELAY_MS: Ms = 2 * 60_000;

const isImageOverdue = (pod: KubeObject, { now, timeoutMs, warnings = [] }: PodWait): boolean => {
  const { status, metadata } = asBuiltInKind('Pod', pod);
  const startedAt = Date.parse(status?.startTime ?? metadata.creationTimestamp ?? '') || 0;
  const delayMs = Math.min(MAX_IMAGE_DELAY_MS, Math.max(MIN_IMAGE_DELAY_MS, IMAGE_DELAY_SHARE * timeoutMs));
  // The kubelet drops a pod's Events once it has sent many, so they are not relied on for longer.
  if (now - startedAt >= 2 * delayMs) return true;
  // The kubelet backs off between pulls, so it gets half as long again. An Event shows whether it has tried since.
  const failedAt = findLastPodWarning(pod, warnings)?.at ?? now;
  return failedAt - startedAt >= delayMs && now - startedAt >= 1.5 * delayMs;
};

/** Some registries return the same error for a missing image and for denied access. */
const describeRefusedPull = (error: string): string => {
  if (!PULL_DENIED_ERROR.test(error)) return 'does not exist: push it first, or fix the image name';
  return IMAGE_NOT_FOUND_ERROR.test(error)
    ? 'does not exist, or the nodes are not authorized to pull it'
    : 'cannot be pulled: check `imagePullSecrets`';
};

const describeFinalTrouble = (trouble: PodTrouble, hasReadyPod: boolean, wait: PodWait | null): string | null => {
  const { kind, pod, container, reason, pullError = '' } = trouble;
  const image = container?.image || 'its image';
  if (reason === 'InvalidImageName') return `${image} is not a valid image name`;
  if (kind === 'missing-image' && (wait === null || isImageOverdue(pod, wait)))
    return `${image} ${describeRefusedPull(pullError)} (${condensePullError(pullError)})`;
  const restarts = container?.restartCount ?? 0;
  const isBackingOff = container?.state?.waiting?.reason === 'CrashLoopBackOff';
  if (!isBackingOff || restarts < MIN_CRASH_LOOP_RESTARTS || hasReadyPod) return null;
  const code = asCount(container.lastState?.terminated?.exitCode);
  return `${reason}: crashed ${restarts + 1} times${code === null ? '' : `, last exit code ${code}`}`;
};

/**
 * Finds a container that will never start, or returns null. Its image is invalid, missing or denied, or it is in a
 * crash loop while no pod is ready. Without `wait`, a late image is not waited for. `reason` is one line of untrusted
 * text.
 */
export const findContainerThatCannotStart = (
  pods: readonly KubeObject[],
  wait: PodWait | null = null,
): { readonly name: string; readonly reason: string } | null => {
  const hasReadyPod = pods.some((pod) => pod.metadata.deletionTimestamp === undefined && isReadyConditionTrue(pod));
  for (const trouble of listPodTroubles(pods, wait?.warnings)) {
    const reason = describeFinalTrouble(trouble, hasReadyPod, wait);
    if (reason !== null) return { name: trouble.container?.name ?? '?', reason: reason.replace(/\s+/g, ' ') };
  }
  return null;
};

/** Returns one line of untrusted text that explains why a pod will never start, or null if all may still start. */
export const findPermanentStartFailure = (pods: readonly KubeObject[], wait: PodWait | null = null): string | null => {
  const container = findContainerThatCannotStart(pods, wait);
  return container && toSanitizedPodError(`container ${container.name}: ${container.reason}`);
};
