import { type Finding, finding } from '../findings/finding.ts';
import { listRef, NAMESPACE, type ObjectCache, objectRef } from '../kube/objects/objects.ts';
import type { Cluster } from '../ports/cluster.ts';
import { suggestion } from '../util/nearest.ts';

/**
 * A finding for a missing namespace, with the existing ones if they can be listed. null: it exists, or that is unknown.
 */
export const missingNamespace = async (
  cluster: Pick<Cluster, 'read' | 'list'>,
  namespace: string,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const found = await cluster.read(objectRef(NAMESPACE, '', namespace), signal);
  if (found.kind !== 'missing') return null;
  const listed = await cluster.list(listRef(NAMESPACE, ''), signal);
  const names = listed.kind === 'ok' ? listed.value.map(({ metadata }) => metadata.name) : [];
  return finding(
    'namespace-missing',
    `Namespace ${namespace}`,
    `Namespace ${namespace} does not exist.`,
    suggestion(
      namespace,
      names,
      'The cluster',
      'Check `namespace`, and that the kubeconfig points to the right cluster.',
    ),
  );
};

/** To a cluster admin, a missing namespace just looks empty. `mayBeFirst`: a manifest could create the Deployment. */
export const nothingThere = async (
  cluster: Pick<Cluster, 'read' | 'list'>,
  { lists }: Pick<ObjectCache, 'lists'>,
  namespace: string,
  signal: AbortSignal,
  mayBeFirst: boolean,
): Promise<Finding | null> => {
  const isEmpty = lists.size > 0 && [...lists.values()].every((objects) => objects.length === 0);
  const missing = isEmpty ? await missingNamespace(cluster, namespace, signal) : null;
  if (missing === null || !mayBeFirst) return missing;
  const create = `For a first release, create it in an earlier step: \`kubectl create namespace ${namespace}\`.`;
  return { ...missing, advice: `${missing.advice} ${create}` };
};
