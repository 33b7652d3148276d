// Chooses a node for a pod, as kube-scheduler's defaults do when all pods request the same resources.
import { type ClusterContext, PODS } from './context.ts';
import { viewSpec } from './objects.ts';
import { listStoredObjects } from './store.ts';

interface NodeRequirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

interface NodePreferences {
  readonly affinity?: {
    readonly nodeAffinity?: {
      readonly preferredDuringSchedulingIgnoredDuringExecution?: readonly {
        readonly weight: number;
        readonly preference: { readonly matchFields?: readonly NodeRequirement[] };
      }[];
    };
  };
}

/** The nodes have no labels, so only a preference for node names can match. */
const scoreNodeAffinity = ({ affinity }: NodePreferences, node: string): number => {
  const matchesNode = ({ key, operator, values = [] }: NodeRequirement): boolean =>
    key === 'metadata.name' && values.includes(node) === (operator === 'In');
  return (affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    .filter(({ preference }) => preference.matchFields?.every(matchesNode))
    .reduce((sum, { weight }) => sum + weight, 0);
};

/** Returns the node that the pod prefers most, and among those the one with the fewest pods in the namespace. */
export const selectNode = (context: ClusterContext, namespace: string, podSpec: object): string => {
  const pods = [...listStoredObjects(context.store, PODS, namespace)];
  const countPods = (node: string): number =>
    pods.filter((pod) => viewSpec<{ nodeName?: string }>(pod).nodeName === node).length;
  const nodes = Array.from({ length: context.pace.nodes }, (_, index) => `node-${index + 1}`);
  nodes.sort((a, b) => scoreNodeAffinity(podSpec, b) - scoreNodeAffinity(podSpec, a) || countPods(a) - countPods(b));
  return nodes[0] ?? 'node-1';
};
