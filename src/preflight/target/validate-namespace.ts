import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { NAMESPACE, type ObjectCache } from '../../base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../base/kube/refs.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import { formatNameSuggestion } from '../../base/util/name-suggestions.ts';

/**
 * Returns a finding if the namespace is missing, with a suggestion based on the existing namespaces if they can be
 * listed. Returns null if the namespace exists or cannot be read.
 */
export const checkNamespaceExists = async (
  cluster: Pick<Cluster, 'read' | 'list'>,
  namespace: string,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const response = await cluster.read(createObjectRef(NAMESPACE, '', namespace), signal);
  if (response.kind !== 'missing') return null;
  const namespaceList = await cluster.list(createListRef(NAMESPACE, ''), signal);
  const names = namespaceList.kind === 'ok' ? namespaceList.value.map(({ metadata }) => metadata.name) : [];
  return createFinding('namespace-missing', {
    where: `Namespace ${namespace}`,
    message: `Namespace ${namespace} does not exist.`,
    advice: formatNameSuggestion(
      namespace,
      names,
      'The cluster',
      'Check `namespace`, and that the kubeconfig points to the right cluster.',
    ),
  });
};

/**
 * Checks that the namespace exists if every list request in it returned no objects. For credentials with cluster-wide
 * permissions, a missing namespace gives empty lists rather than an error. `mayBeFirstRelease` is true if a manifest
 * could create the Deployment.
 */
export const checkEmptyNamespace = async (
  cluster: Pick<Cluster, 'read' | 'list'>,
  { lists }: Pick<ObjectCache, 'lists'>,
  namespace: string,
  signal: AbortSignal,
  mayBeFirstRelease: boolean,
): Promise<Finding | null> => {
  const isEmpty = lists.size > 0 && [...lists.values()].every((objects) => objects.length === 0);
  const missingFinding = isEmpty ? await checkNamespaceExists(cluster, namespace, signal) : null;
  if (missingFinding === null || !mayBeFirstRelease) return missingFinding;
  const createAdvice = `For a first release, create it beforehand: \`kubectl create namespace ${namespace}\`.`;
  return { ...missingFinding, advice: `${missingFinding.advice} ${createAdvice}` };
};
