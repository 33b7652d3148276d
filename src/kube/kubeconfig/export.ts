import type { Fields } from './document.ts';

/** A kubeconfig with one context. Paths in the entries are already absolute. */
export const exportKubeconfig = (cluster: Fields, user: Fields, namespace: string): string => {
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
