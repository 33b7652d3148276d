// Typed readers for pods and pod templates.
import { fieldsOf, isFields } from '../../util/shape.ts';
import { asKind, type Container, type ContainerStatus, type PodSpec } from './built-in.ts';
import type { KubeObject } from './objects.ts';

/** The objects of a typed list. Pre-flight also reads manifests that the API server rejected, where a list may be anything. */
export const entriesOf = <Item>(list: readonly Item[] | undefined): readonly Item[] =>
  Array.isArray(list) ? list.filter((item): boolean => isFields(item)) : [];

/** Of a pod or a pod template. Read its lists with `entriesOf`. */
export const podSpecOf = (pod: unknown): Partial<PodSpec> => fieldsOf(fieldsOf(pod)['spec']);

/** Containers and sidecars, which are init containers that keep running. */
export const runningContainers = ({ containers, initContainers }: Partial<PodSpec>): readonly Container[] => [
  ...entriesOf(containers),
  ...entriesOf(initContainers).filter(({ restartPolicy }) => restartPolicy === 'Always'),
];

/** Init containers first. */
export const containerStatusesOf = (pod: KubeObject): readonly ContainerStatus[] => {
  const { status } = asKind('Pod', pod);
  return [...entriesOf(status?.initContainerStatuses), ...entriesOf(status?.containerStatuses)];
};

export const phaseOf = (pod: KubeObject): string => asKind('Pod', pod).status?.phase ?? 'Pending';

/** Pods of finished Jobs keep their labels, but are no endpoints and use no resources. */
export const hasFinished = (pod: KubeObject): boolean => ['Succeeded', 'Failed'].includes(phaseOf(pod));
