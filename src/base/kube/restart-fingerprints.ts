import { asCount, asString } from '../util/shape.ts';
import type { ContainerStatus } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { listContainerStatuses } from './pods.ts';

/**
 * The most pods per version whose container restarts are tracked. Neither stable nor the canary is expected to have
 * more.
 */
const MAX_PODS = 1000;
const MAX_UID_LENGTH = 64;
const RFC3339_UTC_TIMESTAMP = /^\d{4}-\d\d-\d\dT[\d:.]{8,18}Z$/;

/**
 * Returns the latest container start time, in RFC 3339 UTC as the kubelet writes it, or '' if no container is running.
 */
const findLatestContainerStart = (statuses: readonly ContainerStatus[]): string =>
  statuses
    .map((status) => asString(status.state?.running?.startedAt) ?? '')
    .filter((text) => RFC3339_UTC_TIMESTAMP.test(text))
    .toSorted()
    .at(-1) ?? '';

const buildPodRestartFingerprint = (pod: KubeObject): string => {
  // Init containers are included, because a mesh sidecar, which counts the pod's requests, may run as an init
  // container.
  const statuses = listContainerStatuses(pod);
  const restarts = statuses.reduce((sum, status) => sum + (asCount(status.restartCount) ?? 0), 0);
  return `${(pod.metadata.uid ?? '').slice(0, MAX_UID_LENGTH)}/${restarts}/${findLatestContainerStart(statuses)}`;
};

/**
 * Maps each pod name to `uid/restarts/latest start`. If that text changes, a container has restarted and its metric
 * counters were reset. Only the first 1000 pods are included. A pod named like an `Object.prototype` property is
 * skipped.
 */
export const buildRestartFingerprintsByPod = (pods: readonly KubeObject[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    pods
      .filter(({ metadata }) => !(metadata.name in {}))
      .slice(0, MAX_PODS)
      .map((pod) => [pod.metadata.name, buildPodRestartFingerprint(pod)]),
  );
