import { getCollectionPath } from './kinds.ts';
import type { E2eKubeClient } from './kube.ts';

/**
 * Kinds that load the stack for as long as they exist: pods are served and scraped every second, and routes are re-read
 * on every change.
 */
const COSTLY_KINDS = [
  'HTTPRoute',
  'GRPCRoute',
  'Ingress',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'HorizontalPodAutoscaler',
];

/**
 * Deletes a finished case's workloads and routes, so that they do not slow down later cases. Extra kinds must be listed
 * in test/e2e/harness/kinds.ts.
 */
export const deleteCostlyObjects = async (
  { kube }: { readonly kube: E2eKubeClient },
  namespace: string,
  extraKinds: readonly string[] = [],
): Promise<void> => {
  for (const kind of new Set([...COSTLY_KINDS, ...extraKinds]))
    await kube.call('DELETE', `${getCollectionPath(kind, namespace)}?propagationPolicy=Background`);
};
