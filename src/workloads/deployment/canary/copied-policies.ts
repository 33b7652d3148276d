import { ATTACHED_KINDS } from '../../../kube/objects/attached-kinds.ts';
import { COPIED } from '../../../kube/objects/copied-kinds.ts';
import { fitName } from '../../../kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectRef, objectRef } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { CopiedKind } from '../../../rollout/model/spec.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf } from '../../../util/shape.ts';
import { matches } from '../read/selectors.ts';
import { selectorOf, texts, without } from '../read/shape.ts';
import { type ArmLabels, type Coverage, coverageOf } from './coverage.ts';
import { type ArmServices, hostCoverage } from './destination-rules.ts';
import { ciliumCoverage, ciliumRules, missingPeers, selectsPods } from './network-policies.ts';

export const isAttached = (kind: CopiedKind): boolean => ATTACHED_KINDS.some((one) => one === kind);

/**
 * Where the labels of the pods stand that a policy of Istio is for:
 * https://istio.io/latest/docs/reference/config/type/workload-selector/ and …/networking/sidecar/#WorkloadSelector
 */
const SELECTOR_PLACES = [
  ['selector', 'matchLabels'],
  ['workloadSelector', 'labels'],
] as const;

const selectorIn = (
  spec: Fields,
): { readonly place: (typeof SELECTOR_PLACES)[number]; readonly labels: Labels } | null =>
  SELECTOR_PLACES.map((place) => ({ place, labels: texts(fieldsOf(spec[place[0]])[place[1]]) })).find(
    ({ labels }) => Object.keys(labels).length > 0,
  ) ?? null;

/** The pods that a policy selects; null: it is for the whole namespace, or for something that it names. */
export const selectedLabels = (policy: KubeObject): Labels | null =>
  selectorIn(fieldsOf(policy['spec']))?.labels ?? null;

/** The Service that a reference names, in the policy's own namespace; null: something else. */
const serviceOf = (ref: Fields, namespace: string): string | null => {
  const isService = ['', 'core', undefined].includes(ref['group'] as string | undefined) && ref['kind'] === 'Service';
  const isHere = ref['namespace'] === undefined || ref['namespace'] === namespace;
  return isService && isHere && typeof ref['name'] === 'string' ? ref['name'] : null;
};

const SINGLE_TARGETS = ['targetRef', 'targetReference'] as const;

/** Names of the Services of its own namespace that a policy is attached to, with its one target or its list of them. */
export const targetServices = (policy: KubeObject, namespace: string): readonly string[] => {
  const spec = fieldsOf(policy['spec']);
  return [...SINGLE_TARGETS.map((field) => spec[field]), ...listOf(spec['targetRefs'])]
    .filter(isFields)
    .flatMap((ref) => serviceOf(ref, namespace) ?? []);
};

export interface Arms {
  readonly namespace: string;
  readonly pods: ArmLabels;
  /** null: the arms share a Service, or have none. */
  readonly hosts: ArmServices | null;
}

const attachedCoverage = (policy: KubeObject, { namespace, pods, hosts }: Arms): Coverage => {
  if (policy.kind === COPIED.CiliumNetworkPolicy.kind) return ciliumCoverage(policy, pods);
  const matchLabels = selectedLabels(policy);
  if (matchLabels !== null) return coverageOf((labels) => matches({ matchLabels, matchExpressions: [] }, labels), pods);
  const names = targetServices(policy, namespace);
  if (hosts === null || !names.includes(hosts.stable))
    return hosts !== null && names.includes(hosts.canary) ? 'canary' : 'neither';
  return names.includes(hosts.canary) ? 'both' : 'stable';
};

/** The same policy for the canary alone, whose pods have `labels`, and no others. */
export const contentForAttached = (policy: KubeObject, arms: Arms, labels: Labels): Fields => {
  if (policy.kind !== COPIED.CiliumNetworkPolicy.kind) return { spec: specForAttached(policy, arms, labels) };
  const [only, ...others] = ciliumRules(policy, arms.pods, labels);
  return others.length === 0 ? { spec: only } : { specs: [only, ...others] };
};

const specForAttached = (policy: KubeObject, { namespace, hosts }: Arms, labels: Labels): Fields => {
  const spec = fieldsOf(policy['spec']);
  const selector = selectorIn(spec);
  if (selector !== null) {
    const [field, member] = selector.place;
    return { ...spec, [field]: { ...fieldsOf(spec[field]), [member]: labels } };
  }
  const isStables = (ref: unknown): boolean => serviceOf(fieldsOf(ref), namespace) === hosts?.stable;
  const renamed = (ref: unknown): Fields => ({ ...fieldsOf(ref), name: hosts?.canary });
  const single = SINGLE_TARGETS.filter((field) => isStables(spec[field])).map((field) => [field, renamed(spec[field])]);
  const list = Array.isArray(spec['targetRefs'])
    ? { targetRefs: listOf(spec['targetRefs']).filter(isStables).map(renamed) }
    : {};
  return { ...spec, ...Object.fromEntries(single), ...list };
};

/** What policies of the kinds that can be copied select by. */
export interface Covered {
  readonly namespace: string;
  readonly pods: ArmLabels;
  /** null: the arms share a Service, or have none. */
  readonly services: ArmLabels | null;
  /** null likewise. */
  readonly hosts: ArmServices | null;
}

const NAME_LIMIT = 253;

/** An ApisixUpstream is for the Service of its name. */
export const copyRef = (
  kind: CopiedKind,
  of: KubeObject,
  { namespace, hosts }: Pick<Covered, 'namespace' | 'hosts'>,
): ObjectRef => {
  const named = kind === 'ApisixUpstream' ? hosts?.canary : undefined;
  return objectRef(COPIED[kind], namespace, named ?? fitName(`${of.metadata.name}-canary`, NAME_LIMIT));
};

/** The policy that lets the canary through where another lets stable. */
export const peersRef = (of: KubeObject, namespace: string): ObjectRef =>
  objectRef(COPIED.NetworkPolicy, namespace, fitName(`${of.metadata.name}-canary-peers`, NAME_LIMIT));

/** A monitor looks into its own namespace unless it names others. */
const watchesNamespace = (monitor: KubeObject, namespace: string): boolean => {
  const { any, matchNames } = fieldsOf(fieldsOf(monitor['spec'])['namespaceSelector']);
  const names = listOf(matchNames);
  return any === true || names.length === 0 || names.includes(namespace);
};

const bySelector = (object: KubeObject, arms: ArmLabels | null): Coverage => {
  const { selector } = fieldsOf(object['spec']);
  if (arms === null || !isFields(selector)) return 'neither';
  const read = selectorOf(selector);
  return coverageOf((labels) => matches(read, labels), arms);
};

const nameCoverage = ({ metadata: { name } }: KubeObject, hosts: ArmServices | null): Coverage => {
  if (name === hosts?.stable) return 'stable';
  return name === hosts?.canary ? 'canary' : 'neither';
};

/** Which arm a policy of a copied kind is for. */
export const coverageIn = (kind: CopiedKind, object: KubeObject, covered: Covered): Coverage => {
  const { namespace, pods, services, hosts } = covered;
  switch (kind) {
    case 'NetworkPolicy':
      return coverageOf((labels) => selectsPods(object, labels), pods);
    case 'PodDisruptionBudget':
    case 'PodMonitoring':
      return bySelector(object, pods);
    case 'ServiceMonitor':
    case 'VMServiceScrape':
      return watchesNamespace(object, namespace) ? bySelector(object, services) : 'neither';
    case 'PodMonitor':
    case 'VMPodScrape':
      return watchesNamespace(object, namespace) ? bySelector(object, pods) : 'neither';
    case 'DestinationRule':
      return hostCoverage(object, hosts, namespace);
    case 'ApisixUpstream':
      return nameCoverage(object, hosts);
    default:
      return attachedCoverage(object, covered);
  }
};

const SELECTORS = new Set(['podSelector', 'selector', 'workloadSelector', 'endpointSelector']);

const withoutSelector = ({ spec, specs }: KubeObject): string =>
  canonical([spec, ...listOf(specs)].map((rules) => without(fieldsOf(rules), SELECTORS)));

/** Two policies that say the same, one of each arm's pods. */
export const isCounterpart = (one: KubeObject, other: KubeObject): boolean =>
  one !== other && withoutSelector(one) === withoutSelector(other);

const onlyOf = (
  arm: 'stable' | 'canary',
  kind: CopiedKind,
  objects: readonly KubeObject[],
  covered: Covered,
): readonly KubeObject[] => objects.filter((object) => coverageIn(kind, object, covered) === arm);

/**
 * The objects of a kind that the canary lacks. A pod with two budgets cannot be evicted at all, and a pod that two monitors
 * select is counted twice: so of those, one that covers the canary is enough. Policies that add up need their like.
 */
export const lackingCopies = (
  kind: CopiedKind,
  objects: readonly KubeObject[],
  covered: Covered,
): readonly KubeObject[] => {
  const ofStable = onlyOf('stable', kind, objects, covered);
  const ofCanary = onlyOf('canary', kind, objects, covered);
  // A Service has one policy of a kind, whatever it says.
  const hasOne = (object: KubeObject): boolean =>
    ofCanary.some((other) => isCounterpart(object, other) || targetServices(object, covered.namespace).length > 0);
  if (kind === 'NetworkPolicy' || isAttached(kind)) return ofStable.filter((object) => !hasOne(object));
  const isCovered = ofCanary.length > 0 || objects.some((object) => coverageIn(kind, object, covered) === 'both');
  return isCovered ? [] : ofStable;
};

/** NetworkPolicies for the canary's pods that stable's have not the like of. */
export const canaryAlone = (policies: readonly KubeObject[], covered: Covered): readonly KubeObject[] => {
  const ofStable = onlyOf('stable', 'NetworkPolicy', policies, covered);
  return onlyOf('canary', 'NetworkPolicy', policies, covered).filter(
    (object) => !ofStable.some((other) => isCounterpart(object, other)),
  );
};

/** The policies of whatever pods whose rules name stable's and miss the canary's. */
export const lackingPeers = (
  policies: readonly KubeObject[],
  { namespace, pods }: Covered,
): readonly { readonly policy: KubeObject; readonly missing: ReturnType<typeof missingPeers> }[] =>
  policies
    .map((policy) => ({ policy, missing: missingPeers(policy, policies, pods, namespace) }))
    .filter(({ missing }) => missing.length > 0);

const share = (value: unknown, of: number): number | null => {
  if (typeof value === 'number') return value;
  const [, percent] = /^(\d+)%$/.exec(String(value)) ?? [];
  return percent === undefined ? null : Math.ceil((Number(percent) / 100) * of);
};

/**
 * How many of the canary's pods may be missing: as large a part as of stable's. A number of pods that stable has and the
 * canary has not would keep every one of its pods from being moved.
 */
export const budgetOf = (spec: Fields, replicas: number): string | number => {
  const { minAvailable, maxUnavailable } = spec;
  if (typeof maxUnavailable === 'string') return maxUnavailable;
  const kept = share(minAvailable, replicas);
  const missing = typeof maxUnavailable === 'number' ? maxUnavailable : kept === null ? 0 : replicas - kept;
  if (missing <= 0 || replicas <= 0) return 0;
  return `${Math.min(100, Math.max(1, Math.floor((missing / replicas) * 100)))}%`;
};
