import type { KubeObject } from './objects.ts';
import { entriesOf, podSpecOf, runningContainers } from './pods.ts';

export interface PodPort {
  /** The port's name, or an empty string if the port is unnamed. */
  readonly name: string;
  readonly port: number;
  readonly container: string;
}

/** The ports that a pod's containers and sidecars declare. */
export const podPorts = (pod: KubeObject): readonly PodPort[] =>
  runningContainers(podSpecOf(pod)).flatMap(({ name: container, ports }) =>
    entriesOf(ports).map(({ name = '', containerPort }) => ({ name, port: containerPort, container })),
  );
