import { asKind, type PodSpec } from '../../kube/objects/built-in.ts';
import { isReady } from '../../kube/objects/conditions.ts';
import { type KubeObject, type ListRef, listRef, NODE, POD } from '../../kube/objects/objects.ts';
import { entriesOf, hasFinished, podSpecOf } from '../../kube/objects/pods.ts';
import { quantityOf } from '../../kube/objects/quantity.ts';
import { type Amounts, podResources, sumOf, times } from '../../workloads/deployment/read/pod-resources.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';

export const NODES: ListRef = listRef(NODE, '');
export const PODS_OF_ALL: ListRef = listRef(POD, '');

type Toleration = NonNullable<PodSpec['tolerations']>[number];

const toleratesTaint = (pod: Partial<PodSpec>, taint: Pick<Toleration, 'key' | 'value' | 'effect'>): boolean =>
  entriesOf(pod.tolerations).some(
    ({ key, operator, value, effect }) =>
      (effect === undefined || effect === '' || effect === taint.effect) &&
      (key === undefined || key === '' ? operator === 'Exists' : key === taint.key) &&
      (operator === 'Exists' || (value ?? '') === (taint.value ?? '')),
  );

/**
 * Selects the nodes on which the pod can be scheduled: ready, not cordoned, with only tolerated taints, and matching
 * its `nodeSelector`. Node affinity is ignored.
 */
export const usableNodes = (nodes: readonly KubeObject[], pod: Partial<PodSpec>): readonly KubeObject[] =>
  nodes.filter((node) => {
    const { spec } = asKind('Node', node);
    const taints = entriesOf(spec?.taints).filter(({ effect }) => effect === 'NoSchedule' || effect === 'NoExecute');
    const labels = node.metadata.labels ?? {};
    return (
      spec?.unschedulable !== true &&
      isReady(node) &&
      taints.every((taint) => toleratesTaint(pod, taint)) &&
      Object.entries(texts(pod.nodeSelector)).every(([key, value]) => labels[key] === value)
    );
  });

/** Computes a node's allocatable resources minus the requests of its pods. */
const computeFreeNodeResources = (node: KubeObject, pods: readonly KubeObject[]): Amounts => {
  const allocatable = new Map(
    Object.entries(asKind('Node', node).status?.allocatable ?? {}).map(
      ([name, amount]) => [name, quantityOf(amount) ?? 0] as const,
    ),
  );
  const used = pods.reduce<Amounts>(
    (sum, pod) => sumOf(sum, podResources(podSpecOf(pod)).requests),
    new Map([['pods', pods.length]]),
  );
  const remaining = sumOf(allocatable, times(used, -1));
  return new Map([...remaining].filter(([name]) => allocatable.has(name)));
};

/** Counts how many more pods with these requests fit on the nodes, up to `maxCount`. */
export const roomFor = (
  requests: Amounts,
  maxCount: number,
  nodes: readonly KubeObject[],
  pods: readonly KubeObject[],
): number => {
  const byNode = Map.groupBy(
    pods.filter((pod) => !hasFinished(pod)),
    (pod) => podSpecOf(pod).nodeName,
  );
  const capacity = nodes.reduce((sum, node) => {
    const freeResources = computeFreeNodeResources(node, byNode.get(node.metadata.name) ?? []);
    const requested = [...requests, ['pods', 1] as const].filter(([, amount]) => amount > 0);
    // The small tolerance allows for floating-point error in sums of milli-units.
    const podCounts = requested.map(([name, amount]) => Math.floor(((freeResources.get(name) ?? 0) + 1e-6) / amount));
    return sum + Math.max(0, Math.min(...podCounts));
  }, 0);
  return Math.min(capacity, maxCount);
};
