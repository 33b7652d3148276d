import { asKind, type ContainerStatus } from '../../kube/objects/built-in.ts';
import { conditionOf, isReady, isTrue } from '../../kube/objects/conditions.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { containerStatusesOf } from '../../kube/objects/pods.ts';
import { textOf } from '../../util/shape.ts';
import type { Watched } from './pods-state.ts';

/** The name of the pod analysis in `preset` and in reports. */
export const PODS = 'pods';

/** Of an arm: they are saved with the rollout. */
export const MOST_PODS = 200;

/** What the kubelet says of a pod. */
export interface PodHealth extends Omit<Watched, 'restarted' | 'isDown'> {
  /** Why each container ended last: `OOMKilled`, `exit code 2`; '' where it never did. Hostile text. */
  readonly ends: readonly string[];
}

const endOf = ({ lastState }: ContainerStatus): string => {
  const { reason, exitCode } = lastState?.terminated ?? {};
  return reason === 'OOMKilled' ? reason : typeof exitCode === 'number' ? `exit code ${exitCode}` : '';
};

/** Its containers may still run, also while it terminates. */
export const mayRun = (pod: KubeObject): boolean =>
  !['Failed', 'Succeeded'].includes(asKind('Pod', pod).status?.phase ?? '');

/** One that is deleted, evicted or shut down with its node says nothing about its version. */
const stays = (pod: KubeObject): boolean =>
  pod.metadata.deletionTimestamp === undefined &&
  mayRun(pod) &&
  !isTrue(conditionOf(asKind('Pod', pod).status, 'DisruptionTarget'));

/** Waiting reasons of a container that is starting normally. */
const STARTING: readonly string[] = ['ContainerCreating', 'PodInitializing'];

/** The kubelet alternates between a failure and its back-off, so each pair has one name. */
const containerFailure = ({ state, lastState, ready }: ContainerStatus): string | null => {
  const waiting = textOf(state?.waiting?.reason);
  if (waiting !== null && !STARTING.includes(waiting))
    return waiting === 'ErrImagePull' ? 'ImagePullBackOff' : waiting.slice(0, 100);
  const hasCrashed =
    (state?.terminated?.exitCode ?? 0) !== 0 || (state?.terminated == null && lastState?.terminated != null);
  return hasCrashed && ready !== true ? 'CrashLoopBackOff' : null;
};

const podFailure = (pod: KubeObject): string | null => {
  const { status } = asKind('Pod', pod);
  if (status?.phase === 'Failed') return 'Failed';
  if (conditionOf(status, 'PodScheduled')?.['reason'] === 'Unschedulable') return 'Unschedulable';
  const reasons = containerStatusesOf(pod).map(containerFailure);
  return reasons.find((reason) => reason !== null) ?? null;
};

/** The Kubernetes reason why a workload's pods fail to start; null when they are ready or merely starting. */
export const startFailure = (workload: KubeObject | null, pods: readonly KubeObject[]): string | null => {
  // Quota or admission rejected the pods, so there are none to inspect.
  if (isTrue(conditionOf(workload?.['status'], 'ReplicaFailure'))) return 'ReplicaFailure';
  const unready = pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && !isReady(pod));
  return unready.map(podFailure).find((reason) => reason !== null) ?? null;
};

export const healthOf = (pods: readonly KubeObject[]): readonly PodHealth[] =>
  pods
    .filter(stays)
    .slice(0, MOST_PODS)
    .map((pod) => {
      const { metadata, status } = asKind('Pod', pod);
      const containers = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
      // A node that is lost takes `Ready` from its pods, and leaves this one (Kubernetes 1.36.3, `MarkPodsNotReady` in
      // pkg/controller/util/node/controller_utils.go).
      const ready = conditionOf(status, 'ContainersReady') ?? conditionOf(status, 'Ready');
      return {
        name: metadata.name,
        restarts: containers.map((one) => Math.max(0, one.restartCount ?? 0)),
        ends: containers.map(endOf),
        isReady: isTrue(ready),
        changed: (textOf(ready?.['lastTransitionTime']) ?? '').slice(0, 40),
      };
    });
