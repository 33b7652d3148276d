import { asKind } from '../../../kube/objects/built-in.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf } from '../../../util/shape.ts';
import { matches } from '../read/selectors.ts';
import { items, type LabelSelector, selectorOf } from '../read/shape.ts';
import { type ArmLabels, type Coverage, coverageOf } from './coverage.ts';

const withoutSource = (key: string): string => key.replace(/^(?:k8s|any)[:.]/, '');
/** Labels that Cilium derives from namespace, node and service account: both arms have the same. */
const isDerived = (key: string): boolean => /^(?:io\.kubernetes|io\.cilium|reserved)[.:]/.test(key);

/** https://docs.cilium.io/en/stable/security/policy/language/#endpoint-selectors */
const selectorIn = (value: unknown): LabelSelector => {
  const { matchLabels, matchExpressions } = selectorOf(value);
  const labels = Object.entries(matchLabels).map(([key, label]) => [withoutSource(key), label] as const);
  return {
    matchLabels: Object.fromEntries(labels.filter(([key]) => !isDerived(key))),
    matchExpressions: matchExpressions
      .map((one) => ({ ...one, key: withoutSource(one.key) }))
      .filter(({ key }) => !isDerived(key)),
  };
};

const coverageOfRule = (rule: unknown, pods: ArmLabels): Coverage => {
  const { endpointSelector } = fieldsOf(rule);
  if (!isFields(endpointSelector)) return 'neither';
  const selector = selectorIn(endpointSelector);
  return coverageOf((labels) => matches(selector, labels), pods);
};

const ciliumRulesOf = (policy: KubeObject): readonly unknown[] => [policy['spec'], ...listOf(policy['specs'])];

/** A policy may have several rules, each with pods of its own: the first that is for one version only. */
export const ciliumCoverage = (policy: KubeObject, pods: ArmLabels): Coverage =>
  ciliumRulesOf(policy)
    .map((rule) => coverageOfRule(rule, pods))
    .find((coverage) => coverage === 'stable' || coverage === 'canary') ?? 'neither';

/** Its rules for stable's pods alone, for the canary's, which have `labels`. */
export const ciliumRules = (
  policy: KubeObject,
  pods: ArmLabels,
  labels: Readonly<Record<string, string>>,
): readonly Fields[] =>
  ciliumRulesOf(policy)
    .filter((rule) => coverageOfRule(rule, pods) === 'stable')
    .map((rule) => ({ ...fieldsOf(rule), endpointSelector: { matchLabels: labels } }));

export type Direction = 'ingress' | 'egress';

const DIRECTIONS: readonly Direction[] = ['ingress', 'egress'];
const PEERS = { ingress: 'from', egress: 'to' } as const;
const NAMESPACE_NAME = 'kubernetes.io/metadata.name';

/** Where a policy counts: as the API server fills in, ingress always and egress when it has rules. */
export const directionsOf = (policy: KubeObject): readonly Direction[] => {
  const { policyTypes, egress } = asKind('NetworkPolicy', policy).spec ?? {};
  if (policyTypes === undefined) return egress === undefined ? ['ingress'] : DIRECTIONS;
  const types = policyTypes.map((type) => type.toLowerCase());
  return DIRECTIONS.filter((direction) => types.includes(direction));
};

export const rulesOf = (policy: KubeObject, direction: Direction): readonly Fields[] =>
  items(asKind('NetworkPolicy', policy).spec?.[direction]);

/** The policy's own pods; an empty selector is all of the namespace. */
export const selectsPods = (policy: KubeObject, labels: Labels): boolean =>
  matches(selectorOf(asKind('NetworkPolicy', policy).spec?.podSelector), labels);

/** Whether a peer's namespaces are the rollout's among others. Their labels are not read, so but for the name it is a guess. */
const namespaceOf = (peer: Fields, namespace: string): 'ours' | 'maybe' | 'another' => {
  if (!isFields(peer['namespaceSelector'])) return 'ours';
  const { matchLabels, matchExpressions } = selectorOf(peer['namespaceSelector']);
  const named = matchLabels[NAMESPACE_NAME];
  const onName = matchExpressions.filter(({ key }) => key === NAMESPACE_NAME);
  const mayBe = matches({ matchLabels: {}, matchExpressions: onName }, { [NAMESPACE_NAME]: namespace });
  if (!mayBe || (named !== undefined && named !== namespace)) return 'another';
  const others = Object.keys(matchLabels).some((key) => key !== NAMESPACE_NAME);
  return others || matchExpressions.length > onName.length ? 'maybe' : 'ours';
};

/** An address block says nothing of labels: it lets in neither here. */
const namesPods = (peer: Fields, labels: Labels): boolean =>
  !('ipBlock' in peer) && (!isFields(peer['podSelector']) || matches(selectorOf(peer['podSelector']), labels));

const peersOf = (rule: Fields, direction: Direction): readonly Fields[] => items(rule[PEERS[direction]]);

/** For certain: a rule without peers is for everybody. */
const admits = (rule: Fields, direction: Direction, labels: Labels, namespace: string): boolean => {
  const peers = peersOf(rule, direction);
  return peers.length === 0 || peers.some((peer) => namespaceOf(peer, namespace) === 'ours' && namesPods(peer, labels));
};

/** Peers that are, or may be, stable's pods, and not the canary's. */
const stablePeers = (rule: Fields, direction: Direction, arms: ArmLabels, namespace: string): readonly Fields[] =>
  peersOf(rule, direction).filter(
    (peer) =>
      namespaceOf(peer, namespace) !== 'another' && namesPods(peer, arms.stable) && !namesPods(peer, arms.canary),
  );

const samePorts = (one: Fields, other: Fields): boolean =>
  listOf(other['ports']).length === 0 || canonical(one['ports'] ?? null) === canonical(other['ports'] ?? null);

/** Another policy with a rule for the same pods counts as well: policies add up. */
const isForSamePods = (policy: KubeObject, other: KubeObject): boolean => {
  const selector = (of: KubeObject): unknown => asKind('NetworkPolicy', of).spec?.podSelector ?? {};
  const { matchLabels, matchExpressions } = selectorOf(selector(other));
  const isAll = Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
  return isAll || canonical(selector(policy)) === canonical(selector(other));
};

/** Rules of a policy that let stable's pods through and not the canary's, by direction; [] when no rule of any policy misses the canary. */
export const missingPeers = (
  policy: KubeObject,
  all: readonly KubeObject[],
  arms: ArmLabels,
  namespace: string,
): readonly { readonly direction: Direction; readonly rules: readonly Fields[] }[] =>
  directionsOf(policy).flatMap((direction) => {
    const alike = all
      .filter((other) => isForSamePods(policy, other) && directionsOf(other).includes(direction))
      .flatMap((other) => rulesOf(other, direction));
    const rules = rulesOf(policy, direction).filter(
      (rule) =>
        stablePeers(rule, direction, arms, namespace).length > 0 &&
        !alike.some((other) => samePorts(rule, other) && admits(other, direction, arms.canary, namespace)),
    );
    return rules.length === 0 ? [] : [{ direction, rules }];
  });

const forCanary = (peers: readonly Fields[], selector: Fields): readonly Fields[] =>
  peers.map((peer) => ({ ...peer, podSelector: selector }));

/** The spec of a copy for the canary's pods: every peer stays, and where stable's pods are one the canary's are one more. */
export const specForCanary = (policy: KubeObject, arms: ArmLabels, selector: Fields, namespace: string): Fields => {
  const spec = fieldsOf(policy['spec']);
  const widened = DIRECTIONS.filter((direction) => Array.isArray(spec[direction])).map((direction) => [
    direction,
    rulesOf(policy, direction).map((rule) => {
      const peers = stablePeers(rule, direction, arms, namespace);
      if (peers.length === 0) return rule;
      const field = PEERS[direction];
      return { ...rule, [field]: [...peersOf(rule, direction), ...forCanary(peers, selector)] };
    }),
  ]);
  return { ...spec, ...Object.fromEntries(widened), podSelector: selector };
};

/** The spec of one more policy for the same pods: what it lets stable do, for the canary. It takes nothing from anybody, since policies add up. */
export const specOfPeers = (
  policy: KubeObject,
  missing: ReturnType<typeof missingPeers>,
  arms: ArmLabels,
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
        [PEERS[direction]]: forCanary(stablePeers(rule, direction, arms, namespace), selector),
      })),
    ]),
  ),
});
