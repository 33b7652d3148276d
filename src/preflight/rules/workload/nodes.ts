import { asBuiltInKind, type PodSpec } from '../../../base/kube/built-in.ts';
import { isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import { type KubeObject, NODE, POD } from '../../../base/kube/objects.ts';
import {
  addResourceAmounts,
  computePodResources,
  multiplyResourceAmounts,
  type ResourceAmounts,
} from '../../../base/kube/pod-resources.ts';
import { getPodSpec, hasPodFinished, listObjectItems } from '../../../base/kube/pods.ts';
import { parseResourceQuantity } from '../../../base/kube/quantity.ts';
import { createListRef, type ListRef } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';

export const ALL_NODES: ListRef = createListRef(NODE, '');
export const ALL_PODS: ListRef = createListRef(POD, '');

type Toleration = NonNullable<PodSpec['tolerations']>[number];

const toleratesTaint = (pod: Partial<PodSpec>, taint: Pick<Toleration, 'key' | 'value' | 'effect'>): boolean =>
  listObjectItems(pod.tolerations).some(
    ({ key, operator, value, effect }) =>
      (effect === undefined || effect === '' || effect === taint.effect) &&
      (key === undefined || key === '' ? operator === 'Exists' : key === taint.key) &&
      (operator === 'Exists' || (value ?? '') === (taint.value ?? '')),
  );

/**
 * Selects the nodes on which the pod can be scheduled: ready, not cordoned, with only tolerated taints, and matching
 * its `nodeSelector`. Node affinity is ignored.
 */
export const selectEligibleNodes = (nodes: readonly KubeObject[], pod: Partial<PodSpec>): readonly KubeObject[] =>
  nodes.filter((node) => {
    const { spec } = asBuiltInKind('Node', node);
    const taints = listObjectItems(spec?.taints).filter(
      ({ effect }) => effect === 'NoSchedule' || effect === 'NoExecute',
    );
    const labels = node.metadata.labels ?? {};
    return (
      spec?.unschedulable !== true &&
      isReadyConditionTrue(node) &&
      taints.every((taint) => toleratesTaint(pod, taint)) &&
      Object.entries(asStringMap(pod.nodeSelector)).every(([key, value]) => labels[key] === value)
    );
  });

/** Computes a node's allocatable resources minus the requests of its pods. */
const computeFreeNodeResources = (node: KubeObject, pods: readonly KubeObject[]): ResourceAmounts => {
  const allocatable = new Map(
    Object.entries(asBuiltInKind('Node', node).status?.allocatable ?? {}).map(
      ([name, amount]) => [name, parseResourceQuantity(amount) ?? 0] as const,
    ),
  );
  const used = pods.reduce<ResourceAmounts>(
    (sum, pod) => addResourceAmounts(sum, computePodResources(getPodSpec(pod)).requests),
    new Map([['pods', pods.length]]),
  );
  const remaining = addResourceAmounts(allocatable, multiplyResourceAmounts(used, -1));
  return new Map([...remaining].filter(([name]) => allocatable.has(name)));
};

/** Counts how many more pods with these requests fit on the nodes, up to `maxCount`. */
export const countSchedulablePods = (
  requests: ResourceAmounts,
  maxCount: number,
  nodes: readonly KubeObject[],
  pods: readonly KubeObject[],
): number => {
  const byNode = Map.groupBy(
    pods.filter((pod) => !hasPodFinished(pod)),
    (pod) => getPodSpec(pod).nodeName,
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
