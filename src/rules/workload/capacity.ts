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

const quotas = ({ namespace }: Target): ListRef => listRef(RESOURCE_QUOTA, namespace);

/** What the rollout adds to the namespace, by quota resource name. Admission counts the objects that are dry-run. */
const addedBy = ({ added }: Demand): Amounts =>
  new Map([
    ['pods', added.pods],
    ['count/pods', added.pods],
    ...[...added.requests].map(([name, amount]) => [`requests.${name}`, amount] as const),
    ...[...added.limits].map(([name, amount]) => [`limits.${name}`, amount] as const),
    // Short names of the requests (kubernetes.io/docs/concepts/policy/resource-quotas).
    ...[...added.requests].filter(([name]) => /^(cpu|memory|ephemeral-storage)$/.test(name)),
    ['configmaps', 1],
    ['count/configmaps', 1],
    ['count/leases.coordination.k8s.io', 1],
  ]);

/**
 * What stable alone uses. The status of a young quota has nothing yet, and is counted anew by its controller
 * (kubernetes, pkg/controller/resourcequota): until then it would seem to be empty.
 */
const usedByStable = ({ pods, requests, added }: Demand): Amounts =>
  new Map([
    ['pods', pods - added.pods],
    ['count/pods', pods - added.pods],
    ...[...requests].flatMap(([name, amount]) => {
      const used = amount - (added.requests.get(name) ?? 0);
      return [[`requests.${name}`, used] as const, [name, used] as const];
    }),
  ]);

const resourceOf = (name: string): string => name.replace(/^(requests\.|limits\.|count\/)/, '');

/** Sums of thousandths are not exact. */
const isMore = (one: number, other: number): boolean => one > other * (1 + 1e-9) + 1e-9;

/** What a quota has too little of, in words. */
const shortOf = (quota: KubeObject, demand: Demand): readonly string[] => {
  const { spec, status } = asKind('ResourceQuota', quota);
  const limits = status?.hard ?? spec?.hard ?? {};
  const known: Amounts = hasScopes(quota) ? new Map() : usedByStable(demand);
  return [...addedBy(demand)].flatMap(([name, needed]) => {
    const most = quantityOf(limits[name]);
    if (most === null) return [];
    const left = most - Math.max(quantityOf(status?.used?.[name]) ?? 0, known.get(name) ?? 0);
    const text = (amount: number): string => formatAmount(resourceOf(name), amount);
    return isMore(needed, left)
      ? [`${name}: ${text(needed)} needed, ${text(Math.max(0, left))} of ${text(most)} left`]
      : [];
  });
};

const hasScopes = (quota: KubeObject): boolean => {
  const { scopes = [], scopeSelector } = asKind('ResourceQuota', quota).spec ?? {};
  return scopes.length > 0 || scopeSelector !== undefined;
};

const quotaFindings = (quota: KubeObject, target: Target, demand: Demand): readonly Finding[] => {
  const missing = shortOf(quota, demand);
  if (missing.length === 0) return [];
  const where = `ResourceQuota ${target.namespace}/${plain(quota.metadata.name)}`;
  const message = `${where} is too small for the rollout, which runs up to ${demand.pods} pods at a time (${missing.slice(0, 10).join('; ')})`;
  const advice =
    'Raise the quota, run fewer stable pods, or use `promote-at: last-step`, which avoids a second full set of pods.';
  const scoped = `${message}. The quota has scopes, which may or may not apply to these pods.`;
  return hasScopes(quota)
    ? [finding('quota-exceeded', where, scoped, advice, { severity: 'warning' })]
    : [finding('quota-exceeded', where, `${message}.`, advice, { allow: `ResourceQuota/${quota.metadata.name}` })];
};

/** A list of all pods is long: only `plan` reads it. In a rollout, pods that find no node end it before they get traffic. */
const nodeLists = ({ spec }: Situation): readonly ListRef[] => (spec.command === 'plan' ? [NODES, PODS_OF_ALL] : []);

const nodeFindings = (situation: Situation, plan: Plan, cache: ObjectCache, demand: Demand): readonly Finding[] => {
  const stable = deploymentIn(cache, plan.target, 'stable');
  const lists = nodeLists(situation);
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
  // Stable runs somewhere: a cluster that lists no nodes does not show them, and nothing can be said of their room.
  if (listIn(cache, NODES).length === 0) return [];
  const { pods, requests } = { pods: demand.added.pods, requests: demand.pod.requests };
  const nodes = usableNodes(listIn(cache, NODES), newPodSpec(cache, plan.target, stable));
  const room = roomFor(requests, pods, nodes, listIn(cache, PODS_OF_ALL));
  if (room >= pods) return [];
  const each = [...requests].map(([name, amount]) => formatAmount(name, amount)).join(', ');
  const message = `The rollout starts up to ${pods} more pods${each === '' ? '' : ` requesting ${each} each`}, but the ${nodes.length} eligible nodes have capacity for only ${room}.`;
  const advice = 'Add nodes, unless the cluster autoscales.';
  return [predictingRollback(finding('node-capacity', 'nodes', message, advice), 'no-nodes')];
};

/** Whether the plan's peak fits quotas and nodes. */
export const capacity: ClusterRule = {
  name: 'capacity',
  reads: ({ target }) => [quotas(target)],
  optional: nodeLists,
  permissions: [
    {
      group: '',
      resource: 'resourcequotas',
      verbs: [],
      optional: ['list'],
      why: 'check that the quota allows the canary',
    },
  ],
  find: (situation, cache) => {
    const { plan } = situation;
    const demand = plan === null ? null : demandOf(cache, plan);
    if (plan === null || demand === null) return [];
    return [
      ...listIn(cache, quotas(plan.target)).flatMap((quota) => quotaFindings(quota, plan.target, demand)),
      ...nodeFindings(situation, plan, cache, demand),
    ];
  },
};
