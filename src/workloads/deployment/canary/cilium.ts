import type { KubeObject } from '../../../kube/objects/objects.ts';
import { type Fields, fieldsOf, isFields, listOf } from '../../../util/shape.ts';
import { matches } from '../read/selectors.ts';
import { type LabelSelector, selectorOf } from '../read/shape.ts';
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

const rulesOf = (policy: KubeObject): readonly unknown[] => [policy['spec'], ...listOf(policy['specs'])];

/** A policy may have several rules, each with pods of its own: the first that is for one version only. */
export const ciliumCoverage = (policy: KubeObject, pods: ArmLabels): Coverage =>
  rulesOf(policy)
    .map((rule) => coverageOfRule(rule, pods))
    .find((coverage) => coverage === 'stable' || coverage === 'canary') ?? 'neither';

/** Its rules for stable's pods alone, for the canary's, which have `labels`. */
export const ciliumRules = (
  policy: KubeObject,
  pods: ArmLabels,
  labels: Readonly<Record<string, string>>,
): readonly Fields[] =>
  rulesOf(policy)
    .filter((rule) => coverageOfRule(rule, pods) === 'stable')
    .map((rule) => ({ ...fieldsOf(rule), endpointSelector: { matchLabels: labels } }));
