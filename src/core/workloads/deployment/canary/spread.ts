// The canary serves all users during a promotion, so its pods must be spread among themselves as stable's are.

import type { PodSpec } from '../../../../base/kube/built-in.ts';
import { listObjectItems } from '../../../../base/kube/pods.ts';
import { type Labels, matchesLabelSelector, parseKubeLabelSelector } from '../../../../base/kube/selecting.ts';
import type { UnknownRecord } from '../../../../base/util/shape.ts';
import type { VersionRole } from '../../../../base/util/units.ts';

/** A topology spread constraint or a pod affinity term. */
interface Term {
  readonly labelSelector?: unknown;
}
type PodLabels = Readonly<Record<VersionRole, Labels>>;

const selectsOnlyStable = (term: Term | undefined, labels: PodLabels): boolean => {
  const selector = parseKubeLabelSelector(term?.labelSelector ?? {});
  return matchesLabelSelector(selector, labels.stable) && !matchesLabelSelector(selector, labels.canary);
};

/** Other values of an `In` expression stay, because they keep the pods away from other apps. */
const selectCanaryInstead = (term: Term, labels: PodLabels): Term => {
  if (!selectsOnlyStable(term, labels)) return term;
  const { matchLabels, matchExpressions } = parseKubeLabelSelector(term.labelSelector);
  const toCanaryValue = (key: string, value: string): string =>
    value === labels.stable[key] ? (labels.canary[key] ?? value) : value;
  // The canary lacks the labels by which Helm or a GitOps tool tracks stable.
  const canaryLabels = Object.entries(labels.canary).filter(([key]) => key in matchLabels);
  const expressions = matchExpressions.map(({ key, operator, values }) => ({
    key,
    operator,
    ...(values.length > 0 && { values: values.map((value) => toCanaryValue(key, value)) }),
  }));
  // An empty selector would match every pod of the namespace.
  if (canaryLabels.length === 0 && expressions.length === 0)
    return { ...term, labelSelector: { matchLabels: labels.canary } };
  const labelSelector = {
    ...(canaryLabels.length > 0 && { matchLabels: Object.fromEntries(canaryLabels) }),
    ...(expressions.length > 0 && { matchExpressions: expressions }),
  };
  return { ...term, labelSelector };
};

/** Staying away from stable's pods becomes a preference, because requiring it too would need twice as many nodes. */
const buildCanaryAntiAffinity = (
  antiAffinity: NonNullable<NonNullable<PodSpec['affinity']>['podAntiAffinity']>,
  labels: PodLabels,
): UnknownRecord => {
  const required = listObjectItems(antiAffinity.requiredDuringSchedulingIgnoredDuringExecution);
  const preferred: object[] = [];
  for (const preference of listObjectItems(antiAffinity.preferredDuringSchedulingIgnoredDuringExecution))
    preferred.push({ ...preference, podAffinityTerm: selectCanaryInstead(preference.podAffinityTerm, labels) });
  for (const term of required)
    if (selectsOnlyStable(term, labels)) preferred.push({ weight: 100, podAffinityTerm: term });
  return {
    ...antiAffinity,
    ...(required.length > 0 && {
      requiredDuringSchedulingIgnoredDuringExecution: required.map((term) => selectCanaryInstead(term, labels)),
    }),
    ...(preferred.length > 0 && { preferredDuringSchedulingIgnoredDuringExecution: preferred }),
  };
};

/** Makes the spread constraints and anti-affinity terms that select only stable's pods select the canary's. */
export const withCanarySpread = (podSpec: UnknownRecord, labels: PodLabels): UnknownRecord => {
  const { topologySpreadConstraints, affinity }: Partial<PodSpec> = podSpec;
  const constraints = listObjectItems(topologySpreadConstraints).map((term) => selectCanaryInstead(term, labels));
  const podAntiAffinity = affinity?.podAntiAffinity && buildCanaryAntiAffinity(affinity.podAntiAffinity, labels);
  return {
    ...podSpec,
    ...(constraints.length > 0 && { topologySpreadConstraints: constraints }),
    ...(podAntiAffinity && { affinity: { ...affinity, podAntiAffinity } }),
  };
};
