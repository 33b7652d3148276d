import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import {
  type LabelSelector,
  type Labels,
  matchesLabelSelector,
  parseKubeLabelSelector,
} from '../../../../base/kube/selecting.ts';
import {
  asArray,
  asRecord,
  asRecordArray,
  isRecord,
  toCanonicalJson,
  type UnknownRecord,
} from '../../../../base/util/shape.ts';
import { type Coverage, findLabelCoverage, type LabelsByVersion } from './coverage.ts';

const stripCiliumSourcePrefix = (key: string): string => key.replace(/^(?:k8s|any)[:.]/, '');
/** Cilium derives these labels from the namespace, node and ServiceAccount, so they are the same for both versions. */
const isCiliumDerivedLabel = (key: string): boolean => /^(?:io\.kubernetes|io\.cilium|reserved)[.:]/.test(key);

/**
 * Reads a Cilium endpoint selector as a plain label selector:
 * https://docs.cilium.io/en/stable/security/policy/language/#endpoint-selectors
 */
const parseCiliumSelector = (value: unknown): LabelSelector => {
  const { matchLabels, matchExpressions } = parseKubeLabelSelector(value);
  const labels = Object.entries(matchLabels).map(([key, label]) => [stripCiliumSourcePrefix(key), label] as const);
  return {
    matchLabels: Object.fromEntries(labels.filter(([key]) => !isCiliumDerivedLabel(key))),
    matchExpressions: matchExpressions
      .map((expression) => ({ ...expression, key: stripCiliumSourcePrefix(expression.key) }))
      .filter(({ key }) => !isCiliumDerivedLabel(key)),
  };
};

const getCiliumRuleCoverage = (rule: unknown, pods: LabelsByVersion): Coverage => {
  const { endpointSelector } = asRecord(rule);
  if (!isRecord(endpointSelector)) return 'neither';
  const selector = parseCiliumSelector(endpointSelector);
  return findLabelCoverage((labels) => matchesLabelSelector(selector, labels), pods);
};

const listCiliumRules = (policy: KubeObject): readonly unknown[] => [policy['spec'], ...asArray(policy['specs'])];

/**
 * Each rule of a Cilium policy has its own endpoint selector. The first rule that selects only one version decides the
 * result.
 */
export const getCiliumPolicyCoverage = (policy: KubeObject, pods: LabelsByVersion): Coverage =>
  listCiliumRules(policy)
    .map((rule) => getCiliumRuleCoverage(rule, pods))
    .find((coverage) => coverage === 'stable' || coverage === 'canary') ?? 'neither';

/** Copies the Cilium rules that select only stable's pods, and points the copies at the canary's `labels`. */
export const buildCanaryCiliumRules = (
  policy: KubeObject,
  pods: LabelsByVersion,
  labels: Readonly<Record<string, string>>,
): readonly UnknownRecord[] =>
  listCiliumRules(policy)
    .filter((rule) => getCiliumRuleCoverage(rule, pods) === 'stable')
    .map((rule) => ({ ...asRecord(rule), endpointSelector: { matchLabels: labels } }));

export type PolicyDirection = 'ingress' | 'egress';

const DIRECTIONS: readonly PolicyDirection[] = ['ingress', 'egress'];
const PEER_FIELDS = { ingress: 'from', egress: 'to' } as const;
const NAMESPACE_NAME_LABEL = 'kubernetes.io/metadata.name';

/**
 * If `policyTypes` is unset, the API server's default applies: always ingress, and also egress if the policy has egress
 * rules.
 */
export const getNetworkPolicyDirections = (policy: KubeObject): readonly PolicyDirection[] => {
  const { policyTypes, egress } = asBuiltInKind('NetworkPolicy', policy).spec ?? {};
  if (policyTypes === undefined) return egress === undefined ? ['ingress'] : DIRECTIONS;
  const types = policyTypes.map((type) => type.toLowerCase());
  return DIRECTIONS.filter((direction) => types.includes(direction));
};

export const listNetworkPolicyRules = (policy: KubeObject, direction: PolicyDirection): readonly UnknownRecord[] =>
  asRecordArray(asBuiltInKind('NetworkPolicy', policy).spec?.[direction]);

/**
 * True if the NetworkPolicy applies to pods with these labels. An empty `podSelector` selects every pod in the
 * namespace.
 */
export const networkPolicySelectsPods = (policy: KubeObject, labels: Labels): boolean =>
  matchesLabelSelector(parseKubeLabelSelector(asBuiltInKind('NetworkPolicy', policy).spec?.podSelector), labels);

/**
 * Determines whether a peer's `namespaceSelector` includes the rollout's namespace. Namespace labels are not read, so a
 * selector on any label other than the name gives `maybe`.
 */
const classifyPeerNamespace = (peer: UnknownRecord, namespace: string): 'ours' | 'maybe' | 'another' => {
  if (!isRecord(peer['namespaceSelector'])) return 'ours';
  const { matchLabels, matchExpressions } = parseKubeLabelSelector(peer['namespaceSelector']);
  const requiredName = matchLabels[NAMESPACE_NAME_LABEL];
  const nameExpressions = matchExpressions.filter(({ key }) => key === NAMESPACE_NAME_LABEL);
  const isNameAllowed = matchesLabelSelector(
    { matchLabels: {}, matchExpressions: nameExpressions },
    { [NAMESPACE_NAME_LABEL]: namespace },
  );
  if (!isNameAllowed || (requiredName !== undefined && requiredName !== namespace)) return 'another';
  const hasOtherLabels = Object.keys(matchLabels).some((key) => key !== NAMESPACE_NAME_LABEL);
  return hasOtherLabels || matchExpressions.length > nameExpressions.length ? 'maybe' : 'ours';
};

/** An `ipBlock` peer does not select by label, so it is treated as matching neither version. */
const peerSelectsPods = (peer: UnknownRecord, labels: Labels): boolean =>
  !('ipBlock' in peer) &&
  (!isRecord(peer['podSelector']) || matchesLabelSelector(parseKubeLabelSelector(peer['podSelector']), labels));

const listRulePeers = (rule: UnknownRecord, direction: PolicyDirection): readonly UnknownRecord[] =>
  asRecordArray(rule[PEER_FIELDS[direction]]);

/** True if the NetworkPolicy rule definitely allows traffic for these pods. A rule without peers allows all traffic. */
const ruleAllowsPods = (
  rule: UnknownRecord,
  direction: PolicyDirection,
  labels: Labels,
  namespace: string,
): boolean => {
  const peers = listRulePeers(rule, direction);
  return (
    peers.length === 0 ||
    peers.some((peer) => classifyPeerNamespace(peer, namespace) === 'ours' && peerSelectsPods(peer, labels))
  );
};

/** Lists the peers of a rule that select, or may select, stable's pods but not the canary's. */
const listStableOnlyPeers = (
  rule: UnknownRecord,
  direction: PolicyDirection,
  pods: LabelsByVersion,
  namespace: string,
): readonly UnknownRecord[] =>
  listRulePeers(rule, direction).filter(
    (peer) =>
      classifyPeerNamespace(peer, namespace) !== 'another' &&
      peerSelectsPods(peer, pods.stable) &&
      !peerSelectsPods(peer, pods.canary),
  );

const areRulePortsCovered = (rule: UnknownRecord, other: UnknownRecord): boolean =>
  asArray(other['ports']).length === 0 ||
  toCanonicalJson(rule['ports'] ?? null) === toCanonicalJson(other['ports'] ?? null);

/**
 * True if the NetworkPolicy `other` has the same pod selector as `policy`, or selects all pods. NetworkPolicies are
 * additive, so traffic that `other` allows is then allowed for the pods of `policy` too.
 */
const policyCoversSamePods = (policy: KubeObject, other: KubeObject): boolean => {
  const getPodSelector = (networkPolicy: KubeObject): unknown =>
    asBuiltInKind('NetworkPolicy', networkPolicy).spec?.podSelector ?? {};
  const { matchLabels, matchExpressions } = parseKubeLabelSelector(getPodSelector(other));
  const selectsAllPods = Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
  return selectsAllPods || toCanonicalJson(getPodSelector(policy)) === toCanonicalJson(getPodSelector(other));
};

/** Some of a NetworkPolicy's ingress rules, or some of its egress rules. */
export interface RulesInDirection {
  readonly direction: PolicyDirection;
  readonly rules: readonly UnknownRecord[];
}

/**
 * Finds a NetworkPolicy's rules that allow stable's pods but not the canary's, grouped by direction. A rule is skipped
 * if another rule for the same pods and ports already allows the canary.
 */
export const findRulesMissingCanaryPeer = (
  policy: KubeObject,
  allPolicies: readonly KubeObject[],
  pods: LabelsByVersion,
  namespace: string,
): readonly RulesInDirection[] => {
  const missingRules: RulesInDirection[] = [];
  for (const direction of getNetworkPolicyDirections(policy)) {
    const rulesForSamePods = allPolicies
      .filter((other) => policyCoversSamePods(policy, other) && getNetworkPolicyDirections(other).includes(direction))
      .flatMap((other) => listNetworkPolicyRules(other, direction));
    const rules = listNetworkPolicyRules(policy, direction).filter(
      (rule) =>
        listStableOnlyPeers(rule, direction, pods, namespace).length > 0 &&
        !rulesForSamePods.some(
          (other) => areRulePortsCovered(rule, other) && ruleAllowsPods(other, direction, pods.canary, namespace),
        ),
    );
    if (rules.length > 0) missingRules.push({ direction, rules });
  }
  return missingRules;
};

const retargetPeers = (peers: readonly UnknownRecord[], selector: UnknownRecord): readonly UnknownRecord[] =>
  peers.map((peer) => ({ ...peer, podSelector: selector }));

/**
 * Builds the spec of the canary's copy of a NetworkPolicy. Every peer is kept, and the canary is added wherever stable
 * is a peer.
 */
export const buildCanaryPolicySpec = (
  policy: KubeObject,
  pods: LabelsByVersion,
  selector: UnknownRecord,
  namespace: string,
): UnknownRecord => {
  const spec = asRecord(policy['spec']);
  const widenedRules = DIRECTIONS.filter((direction) => Array.isArray(spec[direction])).map((direction) => [
    direction,
    listNetworkPolicyRules(policy, direction).map((rule) => {
      const peers = listStableOnlyPeers(rule, direction, pods, namespace);
      if (peers.length === 0) return rule;
      const field = PEER_FIELDS[direction];
      return { ...rule, [field]: [...listRulePeers(rule, direction), ...retargetPeers(peers, selector)] };
    }),
  ]);
  return { ...spec, ...Object.fromEntries(widenedRules), podSelector: selector };
};

/**
 * Builds an extra NetworkPolicy for the original's pods, which allows the canary the same traffic as stable.
 * NetworkPolicies are additive, so it blocks no existing traffic.
 */
export const buildCanaryPeerNetworkPolicySpec = (
  policy: KubeObject,
  missing: readonly RulesInDirection[],
  pods: LabelsByVersion,
  selector: UnknownRecord,
  namespace: string,
): UnknownRecord => ({
  podSelector: asBuiltInKind('NetworkPolicy', policy).spec?.podSelector ?? {},
  policyTypes: missing.map(({ direction }) => (direction === 'ingress' ? 'Ingress' : 'Egress')),
  ...Object.fromEntries(
    missing.map(({ direction, rules }) => [
      direction,
      rules.map((rule) => ({
        ...rule,
        [PEER_FIELDS[direction]]: retargetPeers(listStableOnlyPeers(rule, direction, pods, namespace), selector),
      })),
    ]),
  ),
});
