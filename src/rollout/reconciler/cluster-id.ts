import { shortHash } from '../../kube/objects/fencing-tokens.ts';
import { CONFIG_MAP } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Ms } from '../../util/units.ts';

/**
 * Each cluster puts it into each namespace itself, so that its uid is of one cluster only, outlives Deployments, and can be
 * read with the right that the state needs anyway. The server's address and certificate are others behind a proxy.
 * k8s.io/kubernetes pkg/controller/certificates/rootcacertpublisher/publisher.go, `RootCACertConfigMapName`
 */
const PUBLISHED = 'kube-root-ca.crt';
const READ_MS: Ms = 5_000;

/** Tells a cluster from others in reports, where no workflow has named it. */
export interface ClusterId {
  /** Until then nothing is known of it. */
  readonly connected: (cluster: Pick<Cluster, 'read'>) => void;
  /** The same in every run; null: unknown. */
  readonly of: (namespace: string) => Promise<string | null>;
}

export const createClusterId = (): ClusterId => {
  const known = new Map<string, string | null>();
  let cluster: Pick<Cluster, 'read'> | null = null;
  return {
    connected: (found) => {
      cluster = found;
    },
    of: async (namespace) => {
      const before = known.get(namespace);
      if (before !== undefined || cluster === null) return before ?? null;
      const read = await cluster.read({ ...CONFIG_MAP, namespace, name: PUBLISHED }, AbortSignal.timeout(READ_MS));
      const uid = read.kind === 'ok' ? read.value.metadata.uid : undefined;
      const mark = uid === undefined ? null : shortHash(uid);
      // What may pass, such as a server that was not reached, is asked for again.
      if (['ok', 'missing', 'forbidden'].includes(read.kind)) known.set(namespace, mark);
      return mark;
    },
  };
};
