import { ATTACHED_POLICY_KINDS } from '../../../../base/kube/attached-kinds.ts';
import { COPIED_RESOURCE_KINDS } from '../../../../base/kube/copied-kinds.ts';
import { truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import type { Labels } from '../../../../base/kube/selecting.ts';
import { asStringMap, matchesLabelSelector, parseKubeLabelSelector } from '../../../../base/kube/selecting.ts';
import type { CopiedKind } from '../../../../base/model/spec.ts';
import {
  asArray,
  asRecord,
  isRecord,
  omitKeys,
  toCanonicalJson,
  type UnknownRecord,
} from '../../../../base/util/shape.ts';
import { type Coverage, findLabelCoverage, type LabelsByVersion } from './coverage.ts';
import { getDestinationRuleCoverage, type ServiceNamesByVersion } from './destination-rules.ts';
import {
  buildCanaryCiliumRules,
  findRulesMissingCanaryPeer,
  getCiliumPolicyCoverage,
  networkPolicySelectsPods,
  type RulesInDirection,
} from './network-policies.ts';

export const isAttachedPolicyKind = (kind: CopiedKind): boolean =>
  ATTACHED_POLICY_KINDS.some((attachedKind) => attachedKind === kind);

/**
 * The paths at which an Istio policy lists the labels of the pods that it applies to:
 * https://istio.io/latest/docs/reference/config/type/workload-selector/ and …/networking/sidecar/#WorkloadSelector
 */
const ISTIO_SELECTOR_PATHS = [
  ['selector', 'matchLabels'],
  ['workloadSelector', 'labels'],
] as const;

const findWorkloadSelector = (
  spec: UnknownRecord,
): { readonly place: (typeof ISTIO_SELECTOR_PATHS)[number]; readonly labels: Labels } | null =>
  ISTIO_SELECTOR_PATHS.map((place) => ({ place, labels: asStringMap(asRecord(spec[place[0]])[place[1]]) })).find(
    ({ labels }) => Object.keys(labels).length > 0,
  ) ?? null;

/**
 * Returns the pod labels that a policy selects. Returns null if the policy applies to the whole namespace or to a named
 * target.
 */
export const getPolicySelectorLabels = (policy: KubeObject): Labels | null =>
  findWorkloadSelector(asRecord(policy['spec']))?.labels ?? null;

/** Returns the name of the referenced Service, or null if the reference is to another kind or another namespace. */
const getLocalServiceName = (ref: UnknownRecord, namespace: string): string | null => {
  const isService = ['', 'core', undefined].includes(ref['group'] as string | undefined) && ref['kind'] === 'Service';
  const isSameNamespace = ref['namespace'] === undefined || ref['namespace'] === namespace;
  return isService && isSameNamespace && typeof ref['name'] === 'string' ? ref['name'] : null;
};

const SINGLE_TARGET_FIELDS = ['targetRef', 'targetReference'] as const;

/**
 * Lists the Services in the policy's namespace that it is attached to, through `targetRef`, `targetReference` or
 * `targetRefs`.
 */
export const listPolicyTargetServices = (policy: KubeObject, namespace: string): readonly string[] => {
  const spec = asRecord(policy['spec']);
  return [...SINGLE_TARGET_FIELDS.map((field) => spec[field]), ...asArray(spec['targetRefs'])]
    .filter(isRecord)
    .flatMap((ref) => getLocalServiceName(ref, namespace) ?? []);
};

export interface PolicyTargets {
  readonly namespace: string;
  readonly pods: LabelsByVersion;
  /** The Service names of stable and the canary. Null if both versions share a Service, or have none. */
  readonly hosts: ServiceNamesByVersion | null;
}

const findVersionsCoveredByAttachedPolicy = (
  policy: KubeObject,
  { namespace, pods, hosts }: PolicyTargets,
): Coverage => {
  if (policy.kind === COPIED_RESOURCE_KINDS.CiliumNetworkPolicy.kind) return getCiliumPolicyCoverage(policy, pods);
  const matchLabels = getPolicySelectorLabels(policy);
  if (matchLabels !== null)
    return findLabelCoverage((labels) => matchesLabelSelector({ matchLabels, matchExpressions: [] }, labels), pods);
  if (hosts === null) return 'neither';
  const names = listPolicyTargetServices(policy, namespace);
  if (!names.includes(hosts.stable)) return names.includes(hosts.canary) ? 'canary' : 'neither';
  return names.includes(hosts.canary) ? 'both' : 'stable';
};

/**
 * Builds a copy of the policy that applies only to the canary. `labels` must select the canary's pods and no others.
 */
export const buildAttachedPolicyCopy = (policy: KubeObject, targets: PolicyTargets, labels: Labels): UnknownRecord => {
  if (policy.kind !== COPIED_RESOURCE_KINDS.CiliumNetworkPolicy.kind)
    return { spec: buildAttachedPolicySpec(policy, targets, labels) };
  const [firstRule, ...otherRules] = buildCanaryCiliumRules(policy, targets.pods, labels);
  return otherRules.length === 0 ? { spec: firstRule } : { specs: [firstRule, ...otherRules] };
};

const buildAttachedPolicySpec = (
  policy: KubeObject,
  { namespace, hosts }: PolicyTargets,
  labels: Labels,
): UnknownRecord => {
  const spec = asRecord(policy['spec']);
  const selector = findWorkloadSelector(spec);
  if (selector !== null) {
    const [field, member] = selector.place;
    return { ...spec, [field]: { ...asRecord(spec[field]), [member]: labels } };
  }
  const isStableServiceRef = (ref: unknown): boolean => getLocalServiceName(asRecord(ref), namespace) === hosts?.stable;
  const toCanaryServiceRef = (ref: unknown): UnknownRecord => ({ ...asRecord(ref), name: hosts?.canary });
  const singleTargets = SINGLE_TARGET_FIELDS.filter((field) => isStableServiceRef(spec[field])).map((field) => [
    field,
    toCanaryServiceRef(spec[field]),
  ]);
  const targetList = Array.isArray(spec['targetRefs'])
    ? { targetRefs: asArray(spec['targetRefs']).filter(isStableServiceRef).map(toCanaryServiceRef) }
    : {};
  return { ...spec, ...Object.fromEntries(singleTargets), ...targetList };
};

/** The pod labels, Service labels and Service names of both versions, by which policies and monitors select them. */
export interface CoverageTargets {
  readonly namespace: string;
  readonly pods: LabelsByVersion;
  /** The labels of the stable and canary Services. Null if both versions share a Service, or have none. */
  readonly services: LabelsByVersion | null;
  /** The names of the stable and canary Services. Null if both versions share a Service, or have none. */
  readonly hosts: ServiceNamesByVersion | null;
}

const MAX_NAME_LENGTH = 253;

/** An ApisixUpstream applies to the Service with the same name, so its copy is named after the canary Service. */
export const buildPolicyCopyRef = (
  kind: CopiedKind,
  original: KubeObject,
  { namespace, hosts }: Pick<CoverageTargets, 'namespace' | 'hosts'>,
): ObjectRef => {
  const fixedName = kind === 'ApisixUpstream' ? hosts?.canary : undefined;
  return createObjectRef(
    COPIED_RESOURCE_KINDS[kind],
    namespace,
    fixedName ?? truncateNameWithHash(`${original.metadata.name}-canary`, MAX_NAME_LENGTH),
  );
};

/** Names the extra NetworkPolicy that allows the canary as a peer wherever the original allows stable. */
export const buildPeerPolicyRef = (original: KubeObject, namespace: string): ObjectRef =>
  createObjectRef(
    COPIED_RESOURCE_KINDS.NetworkPolicy,
    namespace,
    truncateNameWithHash(`${original.metadata.name}-canary-peers`, MAX_NAME_LENGTH),
  );

/** A ServiceMonitor or PodMonitor watches its own namespace, unless its `namespaceSelector` lists other namespaces. */
const monitorWatchesNamespace = (monitor: KubeObject, namespace: string): boolean => {
  const { any, matchNames } = asRecord(asRecord(monitor['spec'])['namespaceSelector']);
  const names = asArray(matchNames);
  return any === true || names.length === 0 || names.includes(namespace);
};

const findVersionsMatchedBySelector = (object: KubeObject, versionLabels: LabelsByVersion | null): Coverage => {
  const { selector } = asRecord(object['spec']);
  if (versionLabels === null || !isRecord(selector)) return 'neither';
  const labelSelector = parseKubeLabelSelector(selector);
  return findLabelCoverage((labels) => matchesLabelSelector(labelSelector, labels), versionLabels);
};

const findVersionMatchedByServiceName = (
  { metadata: { name } }: KubeObject,
  hosts: ServiceNamesByVersion | null,
): Coverage => {
  if (name === hosts?.stable) return 'stable';
  return name === hosts?.canary ? 'canary' : 'neither';
};

/** Returns which versions a policy or monitor applies to: stable, the canary, both or neither. */
export const findPolicyCoverage = (kind: CopiedKind, object: KubeObject, targets: CoverageTargets): Coverage => {
  const { namespace, pods, services, hosts } = targets;
  switch (kind) {
    case 'NetworkPolicy':
      return findLabelCoverage((labels) => networkPolicySelectsPods(object, labels), pods);
    case 'PodDisruptionBudget':
    case 'PodMonitoring':
      return findVersionsMatchedBySelector(object, pods);
    case 'ServiceMonitor':
    case 'VMServiceScrape':
      return monitorWatchesNamespace(object, namespace) ? findVersionsMatchedBySelector(object, services) : 'neither';
    case 'PodMonitor':
    case 'VMPodScrape':
      return monitorWatchesNamespace(object, namespace) ? findVersionsMatchedBySelector(object, pods) : 'neither';
    case 'DestinationRule':
      return getDestinationRuleCoverage(object, hosts, namespace);
    case 'ApisixUpstream':
      return findVersionMatchedByServiceName(object, hosts);
    default:
      return findVersionsCoveredByAttachedPolicy(object, targets);
  }
};

const SELECTOR_FIELDS = new Set(['podSelector', 'selector', 'workloadSelector', 'endpointSelector']);

const serializeSpecWithoutSelector = ({ spec, specs }: KubeObject): string =>
  toCanonicalJson([spec, ...asArray(specs)].map((rules) => omitKeys(asRecord(rules), SELECTOR_FIELDS)));

/** True if two distinct policies have the same rules, apart from the pods that they select. */
export const areSamePolicyExceptSelector = (policy: KubeObject, other: KubeObject): boolean =>
  policy !== other && serializeSpecWithoutSelector(policy) === serializeSpecWithoutSelector(other);

const listSingleVersionPolicies = (
  version: 'stable' | 'canary',
  kind: CopiedKind,
  objects: readonly KubeObject[],
  targets: CoverageTargets,
): readonly KubeObject[] => objects.filter((object) => findPolicyCoverage(kind, object, targets) === version);

/**
 * Lists the policies or monitors of one kind that cover only stable and need a copy for the canary.
 *
 * Additive policies, such as NetworkPolicies, are each copied unless the canary already has an equivalent. For other
 * kinds, nothing is copied if any object of that kind covers the canary. A pod with two PodDisruptionBudgets cannot be
 * evicted, and a pod with two monitors is counted twice.
 */
export const listPoliciesToCopy = (
  kind: CopiedKind,
  objects: readonly KubeObject[],
  targets: CoverageTargets,
): readonly KubeObject[] => {
  const stableOnly = listSingleVersionPolicies('stable', kind, objects, targets);
  const canaryOnly = listSingleVersionPolicies('canary', kind, objects, targets);
  // Only one policy of each kind can be attached to a Service. If the canary's Service already has one, stable's is
  // therefore not copied, even if their content differs.
  const hasCanaryEquivalent = (object: KubeObject): boolean =>
    canaryOnly.some(
      (other) =>
        areSamePolicyExceptSelector(object, other) || listPolicyTargetServices(object, targets.namespace).length > 0,
    );
  if (kind === 'NetworkPolicy' || isAttachedPolicyKind(kind))
    return stableOnly.filter((object) => !hasCanaryEquivalent(object));
  const isCovered =
    canaryOnly.length > 0 || objects.some((object) => findPolicyCoverage(kind, object, targets) === 'both');
  return isCovered ? [] : stableOnly;
};

/** Lists the NetworkPolicies that select only the canary's pods and have no equivalent for stable. */
export const listCanaryOnlyNetworkPolicies = (
  policies: readonly KubeObject[],
  targets: CoverageTargets,
): readonly KubeObject[] => {
  const stableOnly = listSingleVersionPolicies('stable', 'NetworkPolicy', policies, targets);
  return listSingleVersionPolicies('canary', 'NetworkPolicy', policies, targets).filter(
    (object) => !stableOnly.some((other) => areSamePolicyExceptSelector(object, other)),
  );
};

/** Lists the NetworkPolicies, for any pods, whose rules allow stable's pods as a peer but not the canary's. */
export const listPoliciesMissingCanaryPeer = (
  policies: readonly KubeObject[],
  { namespace, pods }: CoverageTargets,
): readonly { readonly policy: KubeObject; readonly missing: readonly RulesInDirection[] }[] =>
  policies
    .map((policy) => ({ policy, missing: findRulesMissingCanaryPeer(policy, policies, pods, namespace) }))
    .filter(({ missing }) => missing.length > 0);

const resolvePodCount = (value: unknown, total: number): number | null => {
  if (typeof value === 'number') return value;
  const [, percent] = /^(\d+)%$/.exec(String(value)) ?? [];
  return percent === undefined ? null : Math.ceil((Number(percent) / 100) * total);
};

/**
 * Converts stable's PodDisruptionBudget into a `maxUnavailable` that allows the same fraction of canary pods to be
 * evicted. An absolute `minAvailable` sized for stable would block every eviction of the smaller canary.
 */
export const computeCanaryMaxUnavailable = (spec: UnknownRecord, replicas: number): string | number => {
  const { minAvailable, maxUnavailable } = spec;
  if (typeof maxUnavailable === 'string') return maxUnavailable;
  const minAvailablePods = resolvePodCount(minAvailable, replicas);
  let unavailablePods = 0;
  if (typeof maxUnavailable === 'number') unavailablePods = maxUnavailable;
  else if (minAvailablePods !== null) unavailablePods = replicas - minAvailablePods;
  if (unavailablePods <= 0 || replicas <= 0) return 0;
  return `${Math.min(100, Math.max(1, Math.floor((unavailablePods / replicas) * 100)))}%`;
};
