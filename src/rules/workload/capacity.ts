import { type Finding, finding } from '../../findings/finding.ts';
import { predictingRollback } from '../../findings/rollback-risk.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  RESOURCE_QUOTA,
  refKey,
} from '../../kube/objects/objects.ts';
import { quantityOf } from '../../kube/objects/quantity.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Plan, Target } from '../../rollout/model/plan.ts';
import { formatAmount } from '../../util/format.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { type Demand, demandOf, newPodSpec } from '../../workloads/deployment/capacity.ts';
import type { Amounts } from '../../workloads/deployment/read/pod-resources.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { NODES, PODS_OF_ALL, roomFor, usableNodes } from './nodes.ts';

const getQuotaListRef = ({ namespace }: Target): ListRef => listRef(RESOURCE_QUOTA, namespace);

/**
 * Computes the rollout's additional usage, by quota resource name. Objects that pre-flight dry-runs are omitted,
 * because admission already counts them.
 */
const computeAddedQuotaUsage = ({ added }: Demand): Amounts =>
  new Map([
    ['pods', added.pods],
    ['count/pods', added.pods],
    ...[...added.requests].map(([name, amount]) => [`requests.${name}`, amount] as const),
    ...[...added.limits].map(([name, amount]) => [`limits.${name}`, amount] as const),
    // In a quota, `cpu` is short for `requests.cpu`, and likewise for memory and storage
    // (kubernetes.io/docs/concepts/policy/resource-quotas).
    ...[...added.requests].filter(([name]) => /^(cpu|memory|ephemeral-storage)$/.test(name)),
    ['configmaps', 1],
    ['count/configmaps', 1],
    ['count/leases.coordination.k8s.io', 1],
  ]);

/**
 * Computes stable's own quota usage. A new ResourceQuota reports no usage until its controller has recalculated it
 * (kubernetes, pkg/controller/resourcequota), so it would otherwise look unused.
 */
const computeStableQuotaUsage = ({ pods, requests, added }: Demand): Amounts =>
  new Map([
    ['pods', pods - added.pods],
    ['count/pods', pods - added.pods],
    ...[...requests].flatMap(([name, amount]) => {
      const used = amount - (added.requests.get(name) ?? 0);
      return [[`requests.${name}`, used] as const, [name, used] as const];
    }),
  ]);

const stripQuotaPrefix = (name: string): string => name.replace(/^(requests\.|limits\.|count\/)/, '');

/** The comparison allows for floating-point error, because sums of milli-units are not exact. */
const exceedsWithTolerance = (amount: number, limit: number): boolean => amount > limit * (1 + 1e-9) + 1e-9;

/** Describes each resource for which the quota has too little left for the rollout. */
const describeQuotaShortages = (quota: KubeObject, demand: Demand): readonly string[] => {
  const { spec, status } = asKind('ResourceQuota', quota);
  const limits = status?.hard ?? spec?.hard ?? {};
  const stableUsage: Amounts = hasQuotaScopes(quota) ? new Map() : computeStableQuotaUsage(demand);
  return [...computeAddedQuotaUsage(demand)].flatMap(([name, needed]) => {
    const limit = quantityOf(limits[name]);
    if (limit === null) return [];
    const remaining = limit - Math.max(quantityOf(status?.used?.[name]) ?? 0, stableUsage.get(name) ?? 0);
    const formatQuantity = (amount: number): string => formatAmount(stripQuotaPrefix(name), amount);
    return exceedsWithTolerance(needed, remaining)
      ? [
          `${name}: ${formatQuantity(needed)} needed, ${formatQuantity(Math.max(0, remaining))} of ${formatQuantity(limit)} left`,
        ]
      : [];
  });
};

const hasQuotaScopes = (quota: KubeObject): boolean => {
  const { scopes = [], scopeSelector } = asKind('ResourceQuota', quota).spec ?? {};
  return scopes.length > 0 || scopeSelector !== undefined;
};

const checkResourceQuota = (quota: KubeObject, target: Target, demand: Demand): readonly Finding[] => {
  const shortages = describeQuotaShortages(quota, demand);
  if (shortages.length === 0) return [];
  const where = `ResourceQuota ${target.namespace}/${plain(quota.metadata.name)}`;
  const message = `${where} is too small for the rollout, which runs up to ${demand.pods} pods at a time (${shortages.slice(0, 10).join('; ')})`;
  const advice =
    'Raise the quota, run fewer stable pods, or use `promote-at: last-step`, which avoids a second full set of pods.';
  const scopedMessage = `${message}. The quota has scopes, which may or may not apply to these pods.`;
  return hasQuotaScopes(quota)
    ? [finding('quota-exceeded', where, scopedMessage, advice, { severity: 'warning' })]
    : [finding('quota-exceeded', where, `${message}.`, advice, { allow: `ResourceQuota/${quota.metadata.name}` })];
};

/**
 * Only `command: plan` lists all nodes and pods, because that list is large. In a real rollout, unschedulable pods end
 * the rollout before they get traffic.
 */
const listNodeCapacityReads = ({ spec }: Situation): readonly ListRef[] =>
  spec.command === 'plan' ? [NODES, PODS_OF_ALL] : [];

const checkNodeCapacity = (context: Situation, plan: Plan, cache: ObjectCache, demand: Demand): readonly Finding[] => {
  const stable = deploymentIn(cache, plan.target, 'stable');
  const lists = listNodeCapacityReads(context);
  if (stable === null || lists.length === 0) return [];
  if (lists.some((list) => !cache.lists.has(refKey(list)))) {
    const message = 'Free node capacity was not checked, because nodes or pods cannot be listed cluster-wide.';
    return [
      finding(
        'node-capacity-unchecked',
        'nodes',
        message,
        'To check it in `plan`, grant `list` on nodes and pods in a ClusterRole.',
      ),
    ];
  }
  // Stable must run somewhere, so an empty node list means that the cluster hides its nodes. Their capacity is then
  // unknown.
  if (listIn(cache, NODES).length === 0) return [];
  const { pods, requests } = { pods: demand.added.pods, requests: demand.pod.requests };
  const nodes = usableNodes(listIn(cache, NODES), newPodSpec(cache, plan.target, stable));
  const schedulablePods = roomFor(requests, pods, nodes, listIn(cache, PODS_OF_ALL));
  if (schedulablePods >= pods) return [];
  const requestsText = [...requests].map(([name, amount]) => formatAmount(name, amount)).join(', ');
  const message = `The rollout starts up to ${pods} more pods${requestsText === '' ? '' : ` requesting ${requestsText} each`}, but the ${nodes.length} eligible nodes have capacity for only ${schedulablePods}.`;
  const advice = 'Add nodes, unless the cluster autoscales.';
  return [predictingRollback(finding('node-capacity', 'nodes', message, advice), 'no-nodes')];
};

/** Checks that the rollout's peak pod count fits the ResourceQuotas and the nodes. */
export const capacity: ClusterRule = {
  name: 'capacity',
  reads: ({ target }) => [getQuotaListRef(target)],
  optional: listNodeCapacityReads,
  permissions: [
    {
      group: '',
      resource: 'resourcequotas',
      verbs: [],
      optional: ['list'],
      why: 'check that the quota allows the canary',
    },
  ],
  find: (context, cache) => {
    const { plan } = context;
    const demand = plan === null ? null : demandOf(cache, plan);
    if (plan === null || demand === null) return [];
    return [
      ...listIn(cache, getQuotaListRef(plan.target)).flatMap((quota) => checkResourceQuota(quota, plan.target, demand)),
      ...checkNodeCapacity(context, plan, cache, demand),
    ];
  },
};
