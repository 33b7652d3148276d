import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type KubeObject, RESOURCE_QUOTA } from '../../../base/kube/objects.ts';
import type { ResourceAmounts } from '../../../base/kube/pod-resources.ts';
import { parseResourceQuantity } from '../../../base/kube/quantity.ts';
import { type ListRef, toCacheKey } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { Plan } from '../../../base/model/plan.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { RuleContext } from '../../../base/ports/rule.ts';
import { formatResourceAmount } from '../../../base/util/format.ts';
import {
  computePeakDemand,
  findVersionDeployment,
  getCanaryPodSpec,
  type PeakDemand,
} from '../../../core/workloads/pods.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';
import { ALL_NODES, ALL_PODS, countSchedulablePods, selectEligibleNodes } from './nodes.ts';

/**
 * Computes how much the rollout adds to a ResourceQuota's usage, by resource name. Objects that pre-flight sends as a
 * dry run are omitted, because the API server checks those against the quota itself.
 */
const computeAddedQuotaUsage = ({ addedDemand }: PeakDemand): ResourceAmounts =>
  new Map([
    ['pods', addedDemand.podCount],
    ['count/pods', addedDemand.podCount],
    ...[...addedDemand.requests].map(([name, amount]) => [`requests.${name}`, amount] as const),
    ...[...addedDemand.limits].map(([name, amount]) => [`limits.${name}`, amount] as const),
    // In a quota, `cpu` is short for `requests.cpu`, and likewise for memory and storage
    // (kubernetes.io/docs/concepts/policy/resource-quotas).
    ...[...addedDemand.requests].filter(([name]) => /^(cpu|memory|ephemeral-storage)$/.test(name)),
    ['configmaps', 1],
    ['count/configmaps', 1],
    ['count/leases.coordination.k8s.io', 1],
  ]);

/**
 * Computes stable's own quota usage. A new ResourceQuota reports no usage until its controller has recalculated it
 * (kubernetes, pkg/controller/resourcequota), so it would otherwise look unused.
 */
const computeStableQuotaUsage = ({ podCount, requests, addedDemand }: PeakDemand): ResourceAmounts =>
  new Map([
    ['pods', podCount - addedDemand.podCount],
    ['count/pods', podCount - addedDemand.podCount],
    ...[...requests].flatMap(([name, amount]) => {
      const used = amount - (addedDemand.requests.get(name) ?? 0);
      return [[`requests.${name}`, used] as const, [name, used] as const];
    }),
  ]);

const stripQuotaPrefix = (name: string): string => name.replace(/^(requests\.|limits\.|count\/)/, '');

/** The comparison allows for floating-point error, because sums of milli-units are not exact. */
const exceedsWithTolerance = (amount: number, limit: number): boolean => amount > limit * (1 + 1e-9) + 1e-9;

/** Describes each resource for which the quota has too little left for the rollout. */
const describeQuotaShortages = (quota: KubeObject, demand: PeakDemand): readonly string[] => {
  const { spec, status } = asBuiltInKind('ResourceQuota', quota);
  const limits = status?.hard ?? spec?.hard ?? {};
  const stableUsage: ResourceAmounts = hasQuotaScopes(quota) ? new Map() : computeStableQuotaUsage(demand);
  const shortages: string[] = [];
  for (const [name, needed] of computeAddedQuotaUsage(demand)) {
    const limit = parseResourceQuantity(limits[name]);
    if (limit === null) continue;
    const remaining = limit - Math.max(parseResourceQuantity(status?.used?.[name]) ?? 0, stableUsage.get(name) ?? 0);
    const formatQuantity = (amount: number): string => formatResourceAmount(stripQuotaPrefix(name), amount);
    if (exceedsWithTolerance(needed, remaining))
      shortages.push(
        `${name}: ${formatQuantity(needed)} needed, ${formatQuantity(Math.max(0, remaining))} of ${formatQuantity(limit)} left`,
      );
  }
  return shortages;
};

const hasQuotaScopes = (quota: KubeObject): boolean => {
  const { scopes = [], scopeSelector } = asBuiltInKind('ResourceQuota', quota).spec ?? {};
  return scopes.length > 0 || scopeSelector !== undefined;
};

const checkResourceQuota = (
  { spec, target }: CheckContext,
  report: ReportFinding,
  quota: KubeObject,
  demand: PeakDemand,
): void => {
  const shortages = describeQuotaShortages(quota, demand);
  if (shortages.length === 0) return;
  const where = `ResourceQuota ${target.namespace}/${toSanitizedLine(quota.metadata.name)}`;
  const message = `${where} is too small for the rollout, which runs up to ${demand.podCount} pods at a time (${shortages.slice(0, 10).join('; ')})`;
  const advice = endsAtVerdict(spec)
    ? 'Raise the quota, or end at a lower weight.'
    : 'Raise the quota, run fewer stable pods, or use `promote-at: last-step`, which avoids a second full set of pods.';
  if (hasQuotaScopes(quota)) {
    const scopedMessage = `${message}. The quota has scopes, which may or may not apply to these pods.`;
    report('quota-exceeded', { where, message: scopedMessage, advice, severity: 'warning' });
  } else {
    report('quota-exceeded', { where, message: `${message}.`, advice, allow: `ResourceQuota/${quota.metadata.name}` });
  }
};

/**
 * Nodes and pods are listed cluster-wide only for `command: plan`, because those lists are large. A real rollout can
 * skip the capacity check, because unschedulable canary pods end the rollout before they get traffic.
 */
const listNodeCapacityReads = ({ spec }: RuleContext): readonly ListRef[] =>
  spec.command === 'plan' ? [ALL_NODES, ALL_PODS] : [];

const checkNodeCapacity = (context: CheckContext, report: ReportFinding, plan: Plan, demand: PeakDemand): void => {
  const { cache } = context;
  const stable = findVersionDeployment(cache, plan.target, 'stable');
  const lists = listNodeCapacityReads(context);
  if (stable === null || lists.length === 0) return;
  if (lists.some((list) => !cache.lists.has(toCacheKey(list)))) {
    report('node-capacity-unchecked', {
      where: 'nodes',
      message: 'Free node capacity was not checked, because nodes or pods cannot be listed cluster-wide.',
      advice: 'To check it in `plan`, grant `list` on nodes and pods in a ClusterRole.',
    });
    return;
  }
  // Stable must run somewhere, so an empty node list means that the cluster hides its nodes. Their capacity is then
  // unknown.
  if (cache.list(ALL_NODES).length === 0) return;
  const { podCount } = demand.addedDemand;
  const { requests } = demand.perPodResources;
  const nodes = selectEligibleNodes(cache.list(ALL_NODES), getCanaryPodSpec(cache, plan.target, stable));
  const schedulablePods = countSchedulablePods(requests, podCount, nodes, cache.list(ALL_PODS));
  if (schedulablePods >= podCount) return;
  const requestsText = [...requests].map(([name, amount]) => formatResourceAmount(name, amount)).join(', ');
  report('node-capacity', {
    where: 'nodes',
    message: `The rollout starts up to ${podCount} more pods${requestsText === '' ? '' : ` requesting ${requestsText} each`}, but the ${nodes.length} eligible nodes have capacity for only ${schedulablePods}.`,
    advice: 'Add nodes, unless the cluster autoscales.',
    rollbackRisk: { cause: 'no-nodes', isCertain: false },
  });
};

/** Checks that the rollout's peak pod count fits the ResourceQuotas and the nodes. */
export const capacityCheck = defineRule({
  name: 'capacity',
  lists: [{ kind: RESOURCE_QUOTA, why: 'check that the quota allows the canary' }],
  optionalReads: listNodeCapacityReads,
  check: (context, report, quotas) => {
    const { cache, plan } = context;
    if (plan === null) return;
    const demand = computePeakDemand(cache, plan);
    if (demand === null) return;
    for (const quota of quotas ?? []) checkResourceQuota(context, report, quota, demand);
    checkNodeCapacity(context, report, plan, demand);
  },
});
