import { computeShortHash } from '../../base/kube/fencing-tokens.ts';
import { CONFIG_MAP } from '../../base/kube/objects.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Ms } from '../../base/util/units.ts';

/**
 * The uid of the `kube-root-ca.crt` ConfigMap identifies a cluster. Kubernetes publishes it in every namespace, it
 * outlives Deployments, and the RBAC permission to read the state ConfigMap covers it too. The API server's address and
 * certificate would not work, because they differ behind a proxy.
 *
 * Source: `RootCACertConfigMapName` in k8s.io/kubernetes pkg/controller/certificates/rootcacertpublisher/publisher.go.
 */
const ROOT_CA_CONFIG_MAP = 'kube-root-ca.crt';
const READ_TIMEOUT_MS: Ms = 5_000;

/** Provides an id that distinguishes a cluster in reports, if the workflow has not named it. */
export interface ClusterIdLookup {
  /** Supplies the cluster connection. The id is unknown until this is called. */
  readonly setCluster: (cluster: Pick<Cluster, 'read'>) => void;
  /** Returns the cluster's id for a namespace, which is the same in every run, or null if it is unknown. */
  readonly getId: (namespace: string) => Promise<string | null>;
}

export const createClusterIdLookup = (): ClusterIdLookup => {
  const idByNamespace = new Map<string, string | null>();
  let cluster: Pick<Cluster, 'read'> | null = null;
  return {
    setCluster: (connectedCluster) => {
      cluster = connectedCluster;
    },
    getId: async (namespace) => {
      const cachedId = idByNamespace.get(namespace);
      if (cachedId !== undefined || cluster === null) return cachedId ?? null;
      const read = await cluster.read(
        { ...CONFIG_MAP, namespace, name: ROOT_CA_CONFIG_MAP },
        AbortSignal.timeout(READ_TIMEOUT_MS),
      );
      const uid = read.kind === 'ok' ? read.value.metadata.uid : undefined;
      const id = uid === undefined ? null : computeShortHash(uid);
      // A temporary failure, such as an unreachable API server, is not cached.
      if (['ok', 'missing', 'forbidden'].includes(read.kind)) idByNamespace.set(namespace, id);
      return id;
    },
  };
};
