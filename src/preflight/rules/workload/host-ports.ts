import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { PodSpec } from '../../../base/kube/built-in.ts';
import { resolveUpdateLimits } from '../../../base/kube/deployment.ts';
import type { ObjectCache } from '../../../base/kube/objects.ts';
import { listContainersAndSidecars, listObjectItems } from '../../../base/kube/pods.ts';
import { formatObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { matchesLabelSelector, parseKubeLabelSelector } from '../../../base/kube/selecting.ts';
import { getNewVersionReplicas } from '../../../base/model/plan.ts';
import type { Target } from '../../../base/model/target.ts';
import {
  buildCanaryPodLabels,
  computePeakDemand,
  findVersionDeployment,
  getCanaryPodSpec,
  getDeploymentRef,
} from '../../../core/workloads/pods.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';
import { ALL_NODES, selectEligibleNodes } from './nodes.ts';

/**
 * Lists the ports that a pod binds on its node: each `hostPort`, and with `hostNetwork` every declared container port.
 */
const listPodHostPorts = (pod: Partial<PodSpec>): readonly number[] =>
  listContainersAndSidecars(pod)
    .flatMap((container) => listObjectItems(container.ports))
    .map((port) => port.hostPort ?? (pod.hostNetwork === true ? port.containerPort : 0))
    .filter((port): port is number => typeof port === 'number' && port > 0);

/** Lists the host ports that the new version's pods bind. */
const listCanaryHostPorts = (cache: ObjectCache, target: Target): readonly number[] => {
  const stable = findVersionDeployment(cache, target, 'stable');
  return stable === null
    ? []
    : [...new Set(listPodHostPorts(getCanaryPodSpec(cache, target, stable)))].sort((a, b) => a - b);
};

const checkHostPortConflicts = ({ cache, target, plan }: CheckContext, report: ReportFinding): void => {
  const stable = findVersionDeployment(cache, target, 'stable');
  const ports = listCanaryHostPorts(cache, target);
  const demand = plan === null ? null : computePeakDemand(cache, plan);
  if (stable === null || demand === null || ports.length === 0) return;
  const pod = getCanaryPodSpec(cache, target, stable);
  // If `maxUnavailable` lets pods be missing, stable's update needs no extra nodes for surge pods.
  const { unavailable, surge } = resolveUpdateLimits(stable);
  const requiredNodes = demand.podCount - (unavailable > 0 ? surge : 0);
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  const problemText = `${where} binds host ${ports.length === 1 ? 'port' : 'ports'} ${ports.slice(0, 10).join(', ')} (${pod.hostNetwork === true ? 'hostNetwork' : 'hostPort'}), so its pods cannot share a node. The rollout needs ${requiredNodes} nodes`;
  if (!cache.lists.has(toCacheKey(ALL_NODES))) {
    report('host-port', {
      where,
      message: `${problemText}, and nodes cannot be listed.`,
      advice: `Check that the cluster has ${requiredNodes} eligible nodes.`,
      severity: 'warning',
    });
    return;
  }
  const eligibleNodes = selectEligibleNodes(cache.list(ALL_NODES), pod).length;
  if (eligibleNodes >= requiredNodes) return;
  report('host-port', {
    where,
    message: `${problemText}, and the cluster has ${eligibleNodes} eligible.`,
    advice: 'Remove the host port and reach the pods through a Service, or add nodes.',
    allow: 'hostPort',
  });
};

/**
 * True if a required anti-affinity keeps the pod off nodes that run a pod with these labels. Terms with
 * `matchLabelKeys` are ignored, because they apply only within one version
 * (https://www.kubernetes.dev/resources/keps/3633/).
 */
const hasNodeAntiAffinityTo = (pod: Partial<PodSpec>, labels: Readonly<Record<string, string>>): boolean =>
  listObjectItems(pod.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution).some(
    ({ topologyKey, labelSelector, matchLabelKeys }) =>
      topologyKey === 'kubernetes.io/hostname' &&
      labelSelector !== undefined &&
      matchLabelKeys === undefined &&
      matchesLabelSelector(parseKubeLabelSelector(labelSelector), labels),
  );

/**
 * Returns `all` if a required anti-affinity keeps the pods of both versions apart, and `each version` if it keeps only
 * those of one version apart. Returns null if it does neither.
 */
const detectAntiAffinityScope = (cache: ObjectCache, target: Target): 'all' | 'each version' | null => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return null;
  const pod = getCanaryPodSpec(cache, target, stable);
  if (!hasNodeAntiAffinityTo(pod, buildCanaryPodLabels(stable.labels, target.labelOverrides))) return null;
  return hasNodeAntiAffinityTo(pod, stable.labels) ? 'all' : 'each version';
};

/**
 * Warns if a required pod anti-affinity needs more nodes than the cluster has. This is not an error, because such
 * clusters often add nodes automatically. Nothing is reported if nodes cannot be listed.
 */
const checkAntiAffinityNodeCount = ({ cache, target, plan }: CheckContext, report: ReportFinding): void => {
  if (plan === null || !cache.lists.has(toCacheKey(ALL_NODES))) return;
  const stable = findVersionDeployment(cache, target, 'stable');
  const demand = computePeakDemand(cache, plan);
  const antiAffinityScope = detectAntiAffinityScope(cache, target);
  if (stable === null || demand === null || antiAffinityScope === null) return;
  const replicas = getNewVersionReplicas(plan);
  const { unavailable, surge } = resolveUpdateLimits({ ...stable, replicas });
  const surgePods = unavailable > 0 ? 0 : surge;
  const requiredNodes = antiAffinityScope === 'all' ? demand.podCount - surge + surgePods : replicas + surgePods;
  const pod = getCanaryPodSpec(cache, target, stable);
  const eligibleNodes = selectEligibleNodes(cache.list(ALL_NODES), pod).length;
  if (eligibleNodes >= requiredNodes) return;
  const where = formatObjectRef(getDeploymentRef(target, 'stable'));
  report('pod-anti-affinity', {
    where,
    message: `${where} has a required podAntiAffinity, so its pods cannot share a node. The rollout needs ${requiredNodes} nodes, and the cluster has ${eligibleNodes} eligible.`,
    advice:
      'Unless the cluster autoscales, new pods stay Pending and the release fails. Use preferredDuringSchedulingIgnoredDuringExecution instead.',
    rollbackRisk: { cause: 'no-nodes', isCertain: false },
  });
};

/** Checks that there are enough nodes for pods that cannot share one, because of host ports or pod anti-affinity. */
export const hostPortsCheck = defineRule({
  name: 'host-ports',
  optionalReads: ({ cache, target }) =>
    listCanaryHostPorts(cache, target).length > 0 || detectAntiAffinityScope(cache, target) !== null ? [ALL_NODES] : [],
  check: (context, report) => {
    checkHostPortConflicts(context, report);
    checkAntiAffinityNodeCount(context, report);
  },
});
