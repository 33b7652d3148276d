import { type Finding, finding } from '../../findings/finding.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import type { PodSpec } from '../../kube/objects/built-in.ts';
import { listIn, type ObjectCache, refKey, refText } from '../../kube/objects/objects.ts';
import { entriesOf, runningContainers } from '../../kube/objects/pods.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { deploymentIn, deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { canaryLabels } from '../../workloads/deployment/canary/copy.ts';
import { demandOf, newPodSpec } from '../../workloads/deployment/capacity.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { fenceposts, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { NODES, usableNodes } from './nodes.ts';

/** Ports that a pod takes of its node: hostPort, and with hostNetwork every port that it declares. */
const portsOf = (pod: Partial<PodSpec>): readonly number[] =>
  runningContainers(pod)
    .flatMap((container) => entriesOf(container.ports))
    .map((port) => port.hostPort ?? (pod.hostNetwork === true ? port.containerPort : 0))
    .filter((port): port is number => typeof port === 'number' && port > 0);

/** The ports that the new version's pods take of their nodes. */
const takenPorts = (cache: ObjectCache, target: Target): readonly number[] => {
  const stable = deploymentIn(cache, target, 'stable');
  return stable === null ? [] : [...new Set(portsOf(newPodSpec(cache, target, stable)))].sort((a, b) => a - b);
};

const portFindings = ({ target, plan }: Situation, cache: ObjectCache): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const ports = takenPorts(cache, target);
  const demand = plan === null ? null : demandOf(cache, plan);
  if (stable === null || demand === null || ports.length === 0) return [];
  const pod = newPodSpec(cache, target, stable);
  // Where pods may be missing, the update of stable needs no node more.
  const { unavailable, surge } = fenceposts(stable);
  const needed = demand.pods - (unavailable > 0 ? surge : 0);
  const where = refText(deploymentRef(target, 'stable'));
  const what = `${where} binds host ${ports.length === 1 ? 'port' : 'ports'} ${ports.slice(0, 10).join(', ')} (${pod.hostNetwork === true ? 'hostNetwork' : 'hostPort'}), so its pods cannot share a node. The rollout needs ${needed} nodes`;
  if (!cache.lists.has(refKey(NODES))) {
    const advice = `Check that the cluster has ${needed} eligible nodes.`;
    return [finding('host-port', where, `${what}, and nodes cannot be listed.`, advice, { severity: 'warning' })];
  }
  const nodes = usableNodes(listIn(cache, NODES), pod).length;
  const advice = 'Remove the host port and reach the pods through a Service, or add nodes.';
  if (nodes >= needed) return [];
  return [
    finding('host-port', where, `${what}, and the cluster has ${nodes} eligible.`, advice, { allow: 'hostPort' }),
  ];
};

/**
 * Whether such a pod must not be on a node with one that has these labels. Terms with `matchLabelKeys` hold within a
 * version only (https://www.kubernetes.dev/resources/keps/3633/).
 */
const keepsFrom = (pod: Partial<PodSpec>, labels: Readonly<Record<string, string>>): boolean =>
  entriesOf(pod.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution).some(
    ({ topologyKey, labelSelector, matchLabelKeys }) =>
      topologyKey === 'kubernetes.io/hostname' &&
      labelSelector !== undefined &&
      matchLabelKeys === undefined &&
      matches(selectorOf(labelSelector), labels),
  );

/** The labels that keep stable's pods from each other may be ones that the canary's have too; null: none keeps them. */
const apart = (cache: ObjectCache, target: Target): 'all' | 'from stable' | null => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return null;
  const pod = newPodSpec(cache, target, stable);
  if (!keepsFrom(pod, stable.labels)) return null;
  return keepsFrom(pod, canaryLabels(stable.labels, target.relabel)) ? 'all' : 'from stable';
};

/** Only a warning: clusters that keep pods apart often add nodes for them. Nothing is said where nodes cannot be read. */
const affinityFindings = ({ target, plan }: Situation, cache: ObjectCache): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const demand = plan === null ? null : demandOf(cache, plan);
  const kept = apart(cache, target);
  if (stable === null || plan === null || demand === null || kept === null || !cache.lists.has(refKey(NODES)))
    return [];
  const { unavailable, surge } = fenceposts(stable);
  const updating = unavailable > 0 ? 0 : surge;
  const needed = kept === 'all' ? demand.pods - surge + updating : plan.stableReplicas + updating + 1;
  const nodes = usableNodes(listIn(cache, NODES), newPodSpec(cache, target, stable)).length;
  if (nodes >= needed) return [];
  const where = refText(deploymentRef(target, 'stable'));
  const message = `${where} has a required podAntiAffinity, so its pods cannot share a node. The rollout needs ${needed} nodes, and the cluster has ${nodes} eligible.`;
  const advice =
    'Unless the cluster autoscales, new pods stay Pending and the release fails. Use preferredDuringSchedulingIgnoredDuringExecution instead.';
  return [predictingRollback(finding('pod-anti-affinity', where, message, advice), 'no-nodes')];
};

/** Pods that cannot share a node, because they take a port of it or keep from each other. */
export const hostPorts: ClusterRule = {
  name: 'host-ports',
  reads: () => [],
  optional: ({ target }, cache) =>
    takenPorts(cache, target).length > 0 || apart(cache, target) !== null ? [NODES] : [],
  permissions: [],
  find: (situation, cache) => [...portFindings(situation, cache), ...affinityFindings(situation, cache)],
};
