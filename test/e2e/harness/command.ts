import { type Kube, paths } from './kube.ts';

export const COMMAND = 'canary-rollout.github.io/command';

/** Where a rollout keeps its state, and hears commands. */
export const storeOf = (namespace: string, deployment = 'checkout'): string =>
  `${paths.configMaps(namespace)}/canary-rollout-${deployment}`;

/** As `kubectl annotate` does it. */
export const annotate = async (kube: Kube, namespace: string, command: string): Promise<void> => {
  await kube.merge(storeOf(namespace), { metadata: { annotations: { [COMMAND]: command } } });
};
