import { collectionOf } from './kinds.ts';
import type { Kube } from './kube.ts';

/** What costs the stack as long as it is there: pods are scraped and answered for every second, routes are read at every change. */
const COSTLY = [
  'HTTPRoute',
  'GRPCRoute',
  'Ingress',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'HorizontalPodAutoscaler',
];

/** Of a case that is over: what follows has the machine to itself. Other kinds by the names of test/e2e/harness/kinds.ts. */
export const abandon = async (
  { kube }: { readonly kube: Kube },
  namespace: string,
  others: readonly string[] = [],
): Promise<void> => {
  for (const kind of new Set([...COSTLY, ...others]))
    await kube.call('DELETE', `${collectionOf(kind, namespace)}?propagationPolicy=Background`);
};
