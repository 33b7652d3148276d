import { apiPaths, type E2eKubeClient } from './kube.ts';

export const COMMAND_ANNOTATION_KEY = 'canary-rollout.github.io/command';

/** Returns the API path of the ConfigMap in which a rollout saves its state and receives commands. */
export const getStateConfigMapPath = (namespace: string, deployment = 'checkout'): string =>
  `${apiPaths.configMaps(namespace)}/canary-rollout-${deployment}`;

/** Sends a command to a rollout by annotating its state ConfigMap, as `kubectl annotate` would. */
export const annotateStateWithCommand = async (
  kube: E2eKubeClient,
  namespace: string,
  command: string,
): Promise<void> => {
  await kube.merge(getStateConfigMapPath(namespace), {
    metadata: { annotations: { [COMMAND_ANNOTATION_KEY]: command } },
  });
};
