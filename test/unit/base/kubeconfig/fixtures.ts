import { type ConnectedCluster, createClusterClient } from '../../../../src/adapters/cluster/cluster.ts';
import type { ClusterOptions } from '../../../../src/adapters/cluster/sender.ts';

/** Builds a kubeconfig with the contexts `main` and `other`. It is written as JSON, which is valid YAML. */
export const buildTestKubeconfig = (
  server: string,
  user: object = { token: 't0k3n-s3cr3t' },
  cluster: object = {},
): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'main',
    clusters: [{ name: 'c', cluster: { server, ...cluster } }],
    users: [{ name: 'u', user }],
    contexts: [
      { name: 'main', context: { cluster: 'c', user: 'u', namespace: 'shop' } },
      { name: 'other', context: { cluster: 'c', user: 'u' } },
    ],
  });

/** Creates a cluster client, and throws if the kubeconfig is rejected. */
export const createTestClusterClient = (changes: Partial<ClusterOptions>): ConnectedCluster => {
  const result = createClusterClient({
    kubeconfig: null,
    contextName: null,
    env: {},
    userAgent: 'canary-rollout/test',
    findProxy: () => null,
    ...changes,
  });
  if (!result.ok) throw new Error(result.problem.message);
  return result.value;
};
