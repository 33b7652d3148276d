import { asCount } from '../util/shape.ts';
import { truncateWithEllipsis } from '../util/shorten.ts';
import type { ContainerStatus } from './built-in.ts';
import { isReadyConditionTrue } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { listContainerStatuses } from './pods.ts';

/**
 * The waiting reasons that the kubelet reports when it cannot pull an image (kubernetes, pkg/kubelet/images/types.go).
 */
const IMAGE_PULL_REASONS: ReadonlySet<string> = new Set(['ErrImagePull', 'ImagePullBackOff']);

/**
 * These two patterns match registry errors that a retry cannot fix: the image does not exist, or access is denied. The
 * wording comes from containerd and from
 * https://github.com/opencontainers/distribution-spec/blob/main/spec.md#error-codes
 */
const IMAGE_NOT_FOUND_ERROR = /manifest unknown|name unknown|not ?found|does not exist/i;
const PULL_DENIED_ERROR = /unauthorized|authentication required|denied|no basic auth/i;
/** Matches pull errors that a retry may fix, because the registry is unreachable or rate-limiting. */
const TRANSIENT_PULL_ERROR = /toomanyrequests|lookup |dial tcp|no such host|timeout|50\d /i;

/**
 * A crash loop counts as permanent after this many restarts. The kubelet backs off for 10, 20, 40 and 80s before them,
 * which is enough time for a dependency to start.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
 */
const MIN_CRASH_LOOP_RESTARTS = 4;

export const MAX_POD_ERROR_LENGTH = 1_000;

/**
 * Describes an image pull error that a retry cannot fix, or returns null for any other error. Some registries return
 * the same error for a missing image and for denied access, and the description then names both causes.
 */
const describePermanentPullError = (message: string): string | null => {
  if (PULL_DENIED_ERROR.test(message))
    return IMAGE_NOT_FOUND_ERROR.test(message)
      ? 'does not exist, or the nodes are not authorized to pull it'
      : 'cannot be pulled: check `imagePullSecrets`';
  return IMAGE_NOT_FOUND_ERROR.test(message) ? 'does not exist: push it first, or fix the image name' : null;
};

const describePermanentContainerError = (status: ContainerStatus, hasReadyPod: boolean): string | null => {
  const { reason = '', message = '' } = status.state?.waiting ?? {};
  const image = status.image || 'its image';
  if (reason === 'InvalidImageName') return `${image} is not a valid image name`;
  if (IMAGE_PULL_REASONS.has(reason)) {
    const why = TRANSIENT_PULL_ERROR.test(message) ? null : describePermanentPullError(message);
    return why === null ? null : `${image} ${why} (${reason}: ${message})`;
  }
  const restarts = status.restartCount ?? 0;
  if (reason !== 'CrashLoopBackOff' || restarts < MIN_CRASH_LOOP_RESTARTS || hasReadyPod) return null;
  const code = asCount(status.lastState?.terminated?.exitCode);
  return `${reason}: exited ${restarts + 1} times${code === null ? '' : `, last exit code ${code}`}`;
};

/**
 * Finds a container that will never start, or returns null. Its image is invalid, missing or denied, or it is in a
 * crash loop while no pod is ready. `reason` is one line of untrusted text.
 */
export const findContainerThatCannotStart = (
  pods: readonly KubeObject[],
): { readonly name: string; readonly reason: string } | null => {
  const livePods = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const hasReadyPod = livePods.some(isReadyConditionTrue);
  for (const container of livePods.flatMap(listContainerStatuses)) {
    const reason = describePermanentContainerError(container, hasReadyPod);
    if (reason !== null) return { name: container.name ?? '?', reason: reason.replace(/\s+/g, ' ') };
  }
  return null;
};

/** Returns one line of untrusted text that explains why a pod will never start, or null if all may still start. */
export const findPermanentStartFailure = (pods: readonly KubeObject[]): string | null => {
  const container = findContainerThatCannotStart(pods);
  if (container === null) return null;
  return truncateWithEllipsis(`container ${container.name}: ${container.reason}`, MAX_POD_ERROR_LENGTH);
};
