// Typed readers for pods and pod templates.
import { asRecord, isRecord } from '../util/shape.ts';
import { asBuiltInKind, type Container, type ContainerStatus, type PodSpec } from './built-in.ts';
import type { KubeObject } from './objects.ts';

/**
 * Returns the items of a list that are objects. The pre-flight checks also read manifests that the API server rejected,
 * in which a list field can hold any value.
 */
export const listObjectItems = <Item>(list: readonly Item[] | undefined): readonly Item[] =>
  Array.isArray(list) ? list.filter((item): boolean => isRecord(item)) : [];

/**
 * Returns the `spec` of a pod or a pod template. The spec is not validated, so read its lists with `listObjectItems`.
 */
export const getPodSpec = (pod: unknown): Partial<PodSpec> => asRecord(asRecord(pod)['spec']);

/** Lists a pod's containers and native sidecars, which are init containers with `restartPolicy: Always`. */
export const listContainersAndSidecars = ({ containers, initContainers }: Partial<PodSpec>): readonly Container[] => [
  ...listObjectItems(containers),
  ...listObjectItems(initContainers).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

/** Lists the statuses of a pod's init containers, followed by those of its regular containers. */
export const listContainerStatuses = (pod: KubeObject): readonly ContainerStatus[] => {
  const { status } = asBuiltInKind('Pod', pod);
  return [...listObjectItems(status?.initContainerStatuses), ...listObjectItems(status?.containerStatuses)];
};

export const getPodPhase = (pod: KubeObject): string => asBuiltInKind('Pod', pod).status?.phase ?? 'Pending';

/** Pods of finished Jobs keep their labels, but they are not Service endpoints and use no resources. */
export const hasPodFinished = (pod: KubeObject): boolean => ['Succeeded', 'Failed'].includes(getPodPhase(pod));
