import { asKind, type ContainerStatus } from '../../kube/objects/built-in.ts';
import { conditionOf, isTrue } from '../../kube/objects/conditions.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { textOf } from '../../util/shape.ts';
import type { Watched } from './pods-state.ts';

/** What `preset` and reports call the judgement of pods. */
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
