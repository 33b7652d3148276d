import { type Kube, paths } from './kube.ts';

export const COMMAND = 'canary-rollout.github.io/command';

/** Returns the API path of the ConfigMap in which a rollout saves its state and receives commands. */
export const storeOf = (namespace: string, deployment = 'checkout'): string =>
  `${paths.configMaps(namespace)}/canary-rollout-${deployment}`;

/** Sends a command to a rollout by annotating its state ConfigMap, as `kubectl annotate` would. */
export const annotate = async (kube: Kube, namespace: string, command: string): Promise<void> => {
  await kube.merge(storeOf(namespace), { metadata: { annotations: { [COMMAND]: command } } });
};
