import type { KubeconfigFields } from './document.ts';

/** Serialises a kubeconfig with a single context. The paths in `cluster` and `user` must already be absolute. */
export const formatSingleContextKubeconfig = (
  cluster: KubeconfigFields,
  user: KubeconfigFields,
  namespace: string,
): string => {
  const name = 'canary-rollout';
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    'current-context': name,
  });
};
