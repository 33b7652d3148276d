import { countOf } from '../../util/shape.ts';
import type { ContainerStatus } from './built-in.ts';
import { isReady } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { containerStatusesOf } from './pods.ts';

/** What the kubelet says of an image that it has not got (kubernetes pkg/kubelet/images/types.go). */
const PULLING: ReadonlySet<string> = new Set(['ErrImagePull', 'ImagePullBackOff']);

/**
 * What a registry answers when asking again changes nothing: no such image, or no right to it. The words of
 * https://github.com/opencontainers/distribution-spec/blob/main/spec.md#error-codes and of containerd.
 */
const ABSENT = /manifest unknown|name unknown|not ?found|does not exist/i;
const REFUSED = /unauthorized|authentication required|denied|no basic auth/i;
/** A registry that is away, or asks for patience, may answer the next time. */
const PASSING = /toomanyrequests|lookup |dial tcp|no such host|timeout|50\d /i;

/**
 * The kubelet waits 10, 20, 40 and 80 s before these restarts: what waits for a neighbour has come up by then.
 * https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
 */
const RESTARTS = 4;

const LONGEST = 300;

/** Some registries do not tell one from the other. */
const refusal = (message: string): string | null => {
  if (REFUSED.test(message))
    return ABSENT.test(message)
      ? 'does not exist, or the nodes are not authorized to pull it'
      : 'cannot be pulled: check `imagePullSecrets`';
  return ABSENT.test(message) ? 'does not exist: push it first, or fix the image name' : null;
};

const hopeless = (status: ContainerStatus, hasReadyPod: boolean): string | null => {
  const { reason = '', message = '' } = status.state?.waiting ?? {};
  const image = status.image || 'its image';
  if (reason === 'InvalidImageName') return `${image} is not a valid image name`;
  if (PULLING.has(reason)) {
    const why = PASSING.test(message) ? null : refusal(message);
    return why === null ? null : `${image} ${why} (${reason}: ${message})`;
  }
  const restarts = status.restartCount ?? 0;
  if (reason !== 'CrashLoopBackOff' || restarts < RESTARTS || hasReadyPod) return null;
  const code = countOf(status.lastState?.terminated?.exitCode);
  return `${reason}: exited ${restarts + 1} times${code === null ? '' : `, last exit code ${code}`}`;
};

/**
 * Why one of these pods will not start, however long it is waited for: an image that does not exist or is refused, or a
 * crash again and again while no pod is ready. null: it may. Hostile text, one line.
 */
export const cannotStart = (pods: readonly KubeObject[]): string | null => {
  const alive = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const hasReadyPod = alive.some(isReady);
  const found = alive.flatMap(containerStatusesOf).flatMap((container) => {
    const why = hopeless(container, hasReadyPod);
    return why === null ? [] : [`container ${container.name ?? '?'}: ${why}`];
  });
  return found[0]?.replace(/\s+/g, ' ').slice(0, LONGEST) ?? null;
};
