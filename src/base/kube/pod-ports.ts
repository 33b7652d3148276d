import type { KubeObject } from './objects.ts';
import { getPodSpec, listContainersAndSidecars, listObjectItems } from './pods.ts';

export interface PodPort {
  /** The port's name, or an empty string if the port is unnamed. */
  readonly name: string;
  readonly port: number;
  readonly container: string;
}

/** The ports that a pod's containers and sidecars declare. */
export const listPodPorts = (pod: KubeObject): readonly PodPort[] =>
  listContainersAndSidecars(getPodSpec(pod)).flatMap(({ name: container, ports }) =>
    listObjectItems(ports).map(({ name = '', containerPort }) => ({ name, port: containerPort, container })),
  );
