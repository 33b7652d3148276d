import { asKind } from '../../../kube/objects/built-in.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf } from '../../../util/shape.ts';
import { matches } from '../read/selectors.ts';
import { items, type LabelSelector, selectorOf } from '../read/shape.ts';
import { type ArmLabels, type Coverage, coverageOf } from './coverage.ts';

const stripCiliumSourcePrefix = (key: string): string => key.replace(/^(?:k8s|any)[:.]/, '');
/** Cilium derives these labels from the namespace, node and ServiceAccount, so they are the same for both versions. */
const isCiliumDerivedLabel = (key: string): boolean => /^(?:io\.kubernetes|io\.cilium|reserved)[.:]/.test(key);

/**
 * Reads a Cilium endpoint selector as a plain label selector:
 * https://docs.cilium.io/en/stable/security/policy/language/#endpoint-selectors
 */
const parseCiliumSelector = (value: unknown): LabelSelector => {
  const { matchLabels, matchExpressions } = selectorOf(value);
  const labels = Object.entries(matchLabels).map(([key, label]) => [stripCiliumSourcePrefix(key), label] as const);
  return {
    matchLabels: Object.fromEntries(labels.filter(([key]) => !isCiliumDerivedLabel(key))),
    matchExpressions: matchExpressions
      .map((expression) => ({ ...expression, key: stripCiliumSourcePrefix(expression.key) }))
      .filter(({ key }) => !isCiliumDerivedLabel(key)),
  };
};

const getCiliumRuleCoverage = (rule: unknown, pods: ArmLabels): Coverage => {
  const { endpointSelector } = fieldsOf(rule);
  if (!isFields(endpointSelector)) return 'neither';
  const selector = parseCiliumSelector(endpointSelector);
  return coverageOf((labels) => matches(selector, labels), pods);
};

const listCiliumRules = (policy: KubeObject): readonly unknown[] => [policy['spec'], ...listOf(policy['specs'])];

/**
 * Each rule of a Cilium policy has its own endpoint selector. The first rule that selects only one version decides the
 * result.
 */
export const ciliumCoverage = (policy: KubeObject, pods: ArmLabels): Coverage =>
  listCiliumRules(policy)
    .map((rule) => getCiliumRuleCoverage(rule, pods))
    .find((coverage) => coverage === 'stable' || coverage === 'canary') ?? 'neither';

/** Copies the Cilium rules that select only stable's pods, and points the copies at the canary's `labels`. */
export const ciliumRules = (
  policy: KubeObject,
  pods: ArmLabels,
  labels: Readonly<Record<string, string>>,
): readonly Fields[] =>
  listCiliumRules(policy)
    .filter((rule) => getCiliumRuleCoverage(rule, pods) === 'stable')
    .map((rule) => ({ ...fieldsOf(rule), endpointSelector: { matchLabels: labels } }));

export type Direction = 'ingress' | 'egress';

const DIRECTIONS: readonly Direction[] = ['ingress', 'egress'];
const PEER_FIELDS = { ingress: 'from', egress: 'to' } as const;
const NAMESPACE_NAME_LABEL = 'kubernetes.io/metadata.name';

/**
 * If `policyTypes` is unset, the API server's default applies: always ingress, and also egress if the policy has egress
 * rules.
 */
export const directionsOf = (policy: KubeObject): readonly Direction[] => {
  const { policyTypes, egress } = asKind('NetworkPolicy', policy).spec ?? {};
  if (policyTypes === undefined) return egress === undefined ? ['ingress'] : DIRECTIONS;
  const types = policyTypes.map((type) => type.toLowerCase());
  return DIRECTIONS.filter((direction) => types.includes(direction));
};

export const rulesOf = (policy: KubeObject, direction: Direction): readonly Fields[] =>
  items(asKind('NetworkPolicy', policy).spec?.[direction]);

/**
 * True if the NetworkPolicy applies to pods with these labels. An empty `podSelector` selects every pod in the
 * namespace.
 */
export const selectsPods = (policy: KubeObject, labels: Labels): boolean =>
  matches(selectorOf(asKind('NetworkPolicy', policy).spec?.podSelector), labels);

/**
 * Determines whether a peer's `namespaceSelector` includes the rollout's namespace. Namespace labels are not read, so a
 * selector on any label other than the name gives `maybe`.
 */
const classifyPeerNamespace = (peer: Fields, namespace: string): 'ours' | 'maybe' | 'another' => {
  if (!isFields(peer['namespaceSelector'])) return 'ours';
  const { matchLabels, matchExpressions } = selectorOf(peer['namespaceSelector']);
  const requiredName = matchLabels[NAMESPACE_NAME_LABEL];
  const nameExpressions = matchExpressions.filter(({ key }) => key === NAMESPACE_NAME_LABEL);
  const isNameAllowed = matches(
    { matchLabels: {}, matchExpressions: nameExpressions },
    { [NAMESPACE_NAME_LABEL]: namespace },
  );
  if (!isNameAllowed || (requiredName !== undefined && requiredName !== namespace)) return 'another';
  const hasOtherLabels = Object.keys(matchLabels).some((key) => key !== NAMESPACE_NAME_LABEL);
  return hasOtherLabels || matchExpressions.length > nameExpressions.length ? 'maybe' : 'ours';
};

/** An `ipBlock` peer does not select by label, so it is treated as matching neither version. */
const peerSelectsPods = (peer: Fields, labels: Labels): boolean =>
  !('ipBlock' in peer) && (!isFields(peer['podSelector']) || matches(selectorOf(peer['podSelector']), labels));

const listRulePeers = (rule: Fields, direction: Direction): readonly Fields[] => items(rule[PEER_FIELDS[direction]]);

/** True if the NetworkPolicy rule definitely allows traffic for these pods. A rule without peers allows all traffic. */
const ruleAllowsPods = (rule: Fields, direction: Direction, labels: Labels, namespace: string): boolean => {
  const peers = listRulePeers(rule, direction);
  return (
    peers.length === 0 ||
    peers.some((peer) => classifyPeerNamespace(peer, namespace) === 'ours' && peerSelectsPods(peer, labels))
  );
};

/** Lists the peers of a rule that select, or may select, stable's pods but not the canary's. */
const listStableOnlyPeers = (
  rule: Fields,
  direction: Direction,
  pods: ArmLabels,
  namespace: string,
): readonly Fields[] =>
  listRulePeers(rule, direction).filter(
    (peer) =>
      classifyPeerNamespace(peer, namespace) !== 'another' &&
      peerSelectsPods(peer, pods.stable) &&
      !peerSelectsPods(peer, pods.canary),
  );

const areRulePortsCovered = (rule: Fields, other: Fields): boolean =>
  listOf(other['ports']).length === 0 || canonical(rule['ports'] ?? null) === canonical(other['ports'] ?? null);

/**
 * NetworkPolicies are additive, so rules also count if they are in another policy for the same pods or for all pods.
 */
const policyCoversSamePods = (policy: KubeObject, other: KubeObject): boolean => {
  const getPodSelector = (networkPolicy: KubeObject): unknown =>
    asKind('NetworkPolicy', networkPolicy).spec?.podSelector ?? {};
  const { matchLabels, matchExpressions } = selectorOf(getPodSelector(other));
  const selectsAllPods = Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
  return selectsAllPods || canonical(getPodSelector(policy)) === canonical(getPodSelector(other));
};

/**
 * Finds a NetworkPolicy's rules that allow stable's pods but not the canary's, grouped by direction. A rule is skipped
 * if another rule for the same pods and ports already allows the canary.
 */
export const missingPeers = (
  policy: KubeObject,
  allPolicies: readonly KubeObject[],
  pods: ArmLabels,
  namespace: string,
): readonly { readonly direction: Direction; readonly rules: readonly Fields[] }[] =>
  directionsOf(policy).flatMap((direction) => {
    const rulesForSamePods = allPolicies
      .filter((other) => policyCoversSamePods(policy, other) && directionsOf(other).includes(direction))
      .flatMap((other) => rulesOf(other, direction));
    const rules = rulesOf(policy, direction).filter(
      (rule) =>
        listStableOnlyPeers(rule, direction, pods, namespace).length > 0 &&
        !rulesForSamePods.some(
          (other) => areRulePortsCovered(rule, other) && ruleAllowsPods(other, direction, pods.canary, namespace),
        ),
    );
    return rules.length === 0 ? [] : [{ direction, rules }];
  });

const toCanaryPeers = (peers: readonly Fields[], selector: Fields): readonly Fields[] =>
  peers.map((peer) => ({ ...peer, podSelector: selector }));

/**
 * Builds the spec of the canary's copy of a NetworkPolicy. Every peer is kept, and the canary is added wherever stable
 * is a peer.
 */
export const specForCanary = (policy: KubeObject, pods: ArmLabels, selector: Fields, namespace: string): Fields => {
  const spec = fieldsOf(policy['spec']);
  const widenedRules = DIRECTIONS.filter((direction) => Array.isArray(spec[direction])).map((direction) => [
    direction,
    rulesOf(policy, direction).map((rule) => {
      const peers = listStableOnlyPeers(rule, direction, pods, namespace);
      if (peers.length === 0) return rule;
      const field = PEER_FIELDS[direction];
      return { ...rule, [field]: [...listRulePeers(rule, direction), ...toCanaryPeers(peers, selector)] };
    }),
  ]);
  return { ...spec, ...Object.fromEntries(widenedRules), podSelector: selector };
};

/**
 * Builds an extra NetworkPolicy for the original's pods, which allows the canary the same traffic as stable.
 * NetworkPolicies are additive, so it blocks no existing traffic.
 */
export const specOfPeers = (
  policy: KubeObject,
  missing: ReturnType<typeof missingPeers>,
  pods: ArmLabels,
  selector: Fields,
  namespace: string,
): Fields => ({
  podSelector: asKind('NetworkPolicy', policy).spec?.podSelector ?? {},
  policyTypes: missing.map(({ direction }) => (direction === 'ingress' ? 'Ingress' : 'Egress')),
  ...Object.fromEntries(
    missing.map(({ direction, rules }) => [
      direction,
      rules.map((rule) => ({
        ...rule,
        [PEER_FIELDS[direction]]: toCanaryPeers(listStableOnlyPeers(rule, direction, pods, namespace), selector),
      })),
    ]),
  ),
});
