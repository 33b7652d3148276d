// Typed readers for pods and pod templates.
import { fieldsOf, isFields } from '../../util/shape.ts';
import { asKind, type Container, type ContainerStatus, type PodSpec } from './built-in.ts';
import type { KubeObject } from './objects.ts';

/**
 * Returns the items of a list that are objects. The pre-flight checks also read manifests that the API server rejected,
 * in which a list field can hold any value.
 */
export const entriesOf = <Item>(list: readonly Item[] | undefined): readonly Item[] =>
  Array.isArray(list) ? list.filter((item): boolean => isFields(item)) : [];

/**
 * Returns the `spec` of a pod or a pod template. The spec is not validated, so read its lists with `listObjectItems`.
 */
export const podSpecOf = (pod: unknown): Partial<PodSpec> => fieldsOf(fieldsOf(pod)['spec']);

/** Lists a pod's containers and native sidecars, which are init containers with `restartPolicy: Always`. */
export const runningContainers = ({ containers, initContainers }: Partial<PodSpec>): readonly Container[] => [
  ...entriesOf(containers),
  ...entriesOf(initContainers).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

/** Lists the statuses of a pod's init containers, followed by those of its regular containers. */
export const containerStatusesOf = (pod: KubeObject): readonly ContainerStatus[] => {
  const { status } = asKind('Pod', pod);
  return [...entriesOf(status?.initContainerStatuses), ...entriesOf(status?.containerStatuses)];
};

export const phaseOf = (pod: KubeObject): string => asKind('Pod', pod).status?.phase ?? 'Pending';

/** Pods of finished Jobs keep their labels, but they are not Service endpoints and use no resources. */
export const hasFinished = (pod: KubeObject): boolean => ['Succeeded', 'Failed'].includes(phaseOf(pod));
