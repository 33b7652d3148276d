import { asBuiltInKind, type ContainerStatus } from '../kube/built-in.ts';
import { findStatusCondition, isConditionTrue } from '../kube/conditions.ts';
import type { KubeObject } from '../kube/objects.ts';
import { describePodDisruption, listPodTroubles } from '../kube/pod-trouble.ts';
import { getPodSpec, listContainerStatuses, listObjectItems } from '../kube/pods.ts';
import { asString } from '../util/shape.ts';
import type { Ms } from '../util/units.ts';
import type { OomKill, TrackedPod } from './pods-state.ts';

/** The name under which the analysis of pod restarts and failing probes appears in `preset` and in reports. */
export const PODS_METRIC_NAME = 'pods';

/**
 * The maximum number of pods whose restarts and readiness are tracked for each version. The tracked pods are saved in
 * the rollout state, so the limit keeps that state small.
 */
export const MAX_TRACKED_PODS = 200;

/** A pod's readiness and container restarts, as the kubelet reports them. */
export interface PodHealth extends Omit<TrackedPod, 'restartsSinceReady' | 'isCountedUnready'> {
  /**
   * Why each container last terminated, such as `OOMKilled` or `exit code 2`. It is '' for a container that never
   * terminated. The text is untrusted.
   */
  readonly terminationReasons: readonly string[];
  readonly createdAt: Ms;
  /** The OOM kills that the pod's status still shows. */
  readonly oomKills: readonly OomKill[];
}

/** Returns 0 for a timestamp that is missing or invalid. */
const parseTimestamp = (timestamp: unknown): Ms => Math.max(0, Date.parse(asString(timestamp) ?? '') || 0);

/** A kill appears in a container's `state` first, and moves to `lastState` when the kubelet restarts the container. */
const listOomKills = (pod: KubeObject): readonly OomKill[] => {
  const kills: OomKill[] = [];
  for (const { name = '', state, lastState } of listContainerStatuses(pod)) {
    const termination = [state?.terminated, lastState?.terminated].find((end) => end?.reason === 'OOMKilled');
    if (termination === undefined) continue;
    const { containers, initContainers } = getPodSpec(pod);
    const container = [...listObjectItems(containers), ...listObjectItems(initContainers)].find(
      (candidate) => candidate.name === name,
    );
    const memoryLimit = asString(container?.resources?.limits?.['memory'])?.slice(0, 40) ?? null;
    kills.push({ pod: pod.metadata.name, container: name, memoryLimit, at: parseTimestamp(termination.finishedAt) });
  }
  return kills;
};

const describeLastTermination = ({ lastState }: ContainerStatus): string => {
  const { reason, exitCode } = lastState?.terminated ?? {};
  if (reason === 'OOMKilled') return reason;
  return typeof exitCode === 'number' ? `exit code ${exitCode}` : '';
};

/** True if the pod's containers may still be running. That includes a terminating pod. */
export const mayPodBeRunning = (pod: KubeObject): boolean =>
  !['Failed', 'Succeeded'].includes(asBuiltInKind('Pod', pod).status?.phase ?? '');

/**
 * False for a pod that was deleted, evicted or shut down with its node. Such a disruption is not the fault of the pod's
 * version, so it must not count against it.
 */
const isPodUndisrupted = (pod: KubeObject): boolean => mayPodBeRunning(pod) && describePodDisruption(pod) === null;

/**
 * Returns the Kubernetes reason why a workload's pods fail to start, or null if they are ready or starting normally.
 */
export const findStartFailureReason = (
  workload: KubeObject | null,
  pods: readonly KubeObject[],
  warnings?: readonly KubeObject[],
): string | null => {
  // A quota or an admission policy rejected the pods, so there are no pods to inspect.
  if (isConditionTrue(findStatusCondition(workload?.['status'], 'ReplicaFailure'))) return 'ReplicaFailure';
  return listPodTroubles(pods, warnings)[0]?.reason?.slice(0, 100) ?? null;
};

export const readPodHealth = (pods: readonly KubeObject[]): readonly PodHealth[] =>
  pods
    .filter(isPodUndisrupted)
    .slice(0, MAX_TRACKED_PODS)
    .map((pod) => {
      const { metadata, status } = asBuiltInKind('Pod', pod);
      const containers = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
      // `ContainersReady` is preferred to `Ready`, so that a readiness gate does not look like a failing probe.
      const readyCondition = findStatusCondition(status, 'ContainersReady') ?? findStatusCondition(status, 'Ready');
      return {
        name: metadata.name,
        containerRestarts: containers.map((container) => Math.max(0, container.restartCount ?? 0)),
        terminationReasons: containers.map(describeLastTermination),
        createdAt: parseTimestamp(metadata.creationTimestamp),
        oomKills: listOomKills(pod),
        isReady: isConditionTrue(readyCondition),
        readinessChangedAt: (asString(readyCondition?.['lastTransitionTime']) ?? '').slice(0, 40),
      };
    });
