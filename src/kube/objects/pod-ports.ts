import { countOf, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { KubeObject } from './objects.ts';

export interface PodPort {
  /** '' where it has none. */
  readonly name: string;
  readonly port: number;
  readonly container: string;
}

/** The ports that a pod's containers declare. Sidecars are init containers that go on. */
export const podPorts = (pod: KubeObject): readonly PodPort[] => {
  const { containers, initContainers } = fieldsOf(pod['spec']);
  const sidecars = listOf(initContainers).filter((one) => fieldsOf(one)['restartPolicy'] === 'Always');
  return [...listOf(containers), ...sidecars].map(fieldsOf).flatMap(({ name: container, ports }) =>
    listOf(ports)
      .map(fieldsOf)
      .flatMap(({ name, containerPort }) => {
        const port = countOf(containerPort);
        return port === null ? [] : [{ name: textOf(name) ?? '', port, container: textOf(container) ?? '' }];
      }),
  );
};
