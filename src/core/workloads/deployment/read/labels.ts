import { ANNOTATION_PREFIX, truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import type { LabelSelector, Labels } from '../../../../base/kube/selecting.ts';
import { listSelectorKeys, matchesLabelSelector } from '../../../../base/kube/selecting.ts';
import { INSTANCE_LABEL, withoutTrackingMetadata } from '../../../../base/kube/tracking.ts';

/** The maximum length of a label value, and also of a Service name. */
export const MAX_LABEL_VALUE_LENGTH = 63;

/**
 * Pods are named `<deployment>-<10-character hash>-<5 random characters>`, and the API server truncates everything
 * before the random part to 58 characters (k8s.io/apiserver/pkg/storage/names). A Deployment name of at most 46
 * characters keeps canary pod names intact, so they can be distinguished from stable's.
 */
export const MAX_CANARY_DEPLOYMENT_NAME_LENGTH = 46;

export const buildCanaryDeploymentName = (deployment: string): string =>
  truncateNameWithHash(`${deployment}-canary`, MAX_CANARY_DEPLOYMENT_NAME_LENGTH);
export const buildCanaryServiceName = (service: string): string =>
  truncateNameWithHash(`${service}-canary`, MAX_LABEL_VALUE_LENGTH);
export const buildCanaryLabelValue = (value: string): string =>
  value === '' ? 'canary' : truncateNameWithHash(`${value}-canary`, MAX_LABEL_VALUE_LENGTH);

/** An extra label that distinguishes the canary's pods if all their other labels have the same values as stable's. */
export const CANARY_LABEL: Labels = { [`${ANNOTATION_PREFIX}track`]: 'canary' };

/** The Service or Deployment that a label selector belongs to. */
export interface SelectorOwner {
  readonly kind: 'Service' | 'Deployment';
  readonly name: string;
}

export interface LabelConstraints {
  /** The labels of stable's pods. The canary's pods get the same labels, except for those that are changed. */
  readonly labels: Labels;
  /** Selectors that must not match the canary's pods. */
  readonly avoid: readonly { readonly owner: SelectorOwner; readonly selector: LabelSelector }[];
  /** Selectors that must still match the canary's pods. */
  readonly requiredSelectors: readonly LabelSelector[];
  /** Label keys that are tried first when a value has to change. */
  readonly preferredKeys: readonly string[];
}

export type RelabelResult =
  | { readonly kind: 'found'; readonly labelOverrides: Labels }
  /** No change of label values stops the selector of `owner` from matching. */
  | { readonly kind: 'impossible'; readonly owner: SelectorOwner };

/**
 * The search for the fewest labels to change is exhaustive up to this many labels, and greedy beyond that. The
 * exhaustive part takes at most a few thousand tries in any real namespace.
 */
const MAX_EXACT_SEARCH_DEPTH = 4;

const listChangeableLabelKeys = (constraints: LabelConstraints): readonly string[] => {
  const requiredKeys = new Set(constraints.requiredSelectors.flatMap(listSelectorKeys));
  // `app.kubernetes.io/instance` is changed last, because people and dashboards use it to find a pod's release.
  const rankKey = (key: string): number => {
    if (key === INSTANCE_LABEL) return 2;
    return constraints.preferredKeys.includes(key) ? 0 : 1;
  };
  return Object.keys(constraints.labels)
    .filter((key) => !requiredKeys.has(key))
    .sort((a, b) => rankKey(a) - rankKey(b) || (a < b ? -1 : 1));
};

const withCanaryLabelValue = (labels: Labels, changes: Labels, key: string): Labels => ({
  ...changes,
  [key]: buildCanaryLabelValue(labels[key] ?? ''),
});

const listStillMatchingSelectors = (constraints: LabelConstraints, changes: Labels): LabelConstraints['avoid'] =>
  constraints.avoid.filter(({ selector }) => matchesLabelSelector(selector, { ...constraints.labels, ...changes }));

const listLabelChangesAvoidingSelector = (
  selector: LabelSelector,
  constraints: LabelConstraints,
  keys: readonly string[],
  changes: Labels,
): Labels[] =>
  keys
    .filter((key) => !(key in changes))
    .map((key) => withCanaryLabelValue(constraints.labels, changes, key))
    .filter((candidate) => !matchesLabelSelector(selector, { ...constraints.labels, ...candidate }));

const searchLabelChangesExactly = (
  constraints: LabelConstraints,
  keys: readonly string[],
  changes: Labels,
  depth: number,
): Labels | null => {
  const [firstMatch] = listStillMatchingSelectors(constraints, changes);
  if (firstMatch === undefined) return changes;
  if (depth === 0) return null;
  for (const candidate of listLabelChangesAvoidingSelector(firstMatch.selector, constraints, keys, changes)) {
    const solution = searchLabelChangesExactly(constraints, keys, candidate, depth - 1);
    if (solution !== null) return solution;
  }
  return null;
};

const searchLabelChangesGreedily = (
  constraints: LabelConstraints,
  keys: readonly string[],
  changes: Labels,
): RelabelResult => {
  const remaining = listStillMatchingSelectors(constraints, changes);
  const [firstMatch] = remaining;
  if (firstMatch === undefined) return { kind: 'found', labelOverrides: changes };
  let bestChanges: Labels | null = null;
  let fewestMatches = Number.POSITIVE_INFINITY;
  for (const candidate of listLabelChangesAvoidingSelector(firstMatch.selector, constraints, keys, changes)) {
    const matchCount = listStillMatchingSelectors(constraints, candidate).length;
    if (matchCount < fewestMatches) {
      bestChanges = candidate;
      fewestMatches = matchCount;
    }
  }
  if (bestChanges === null) return { kind: 'impossible', owner: firstMatch.owner };
  return searchLabelChangesGreedily(constraints, keys, bestChanges);
};

/**
 * Finds a small set of labels whose values must change so that the canary's pods match no selector in `avoid` and every
 * selector in `requiredSelectors`. The result is deterministic, and is minimal if four changes are enough. A changed
 * value is `<value>-canary`, shortened to 63 characters.
 */
export const findMinimalLabelChanges = (constraints: LabelConstraints): RelabelResult => {
  const keys = listChangeableLabelKeys(constraints);
  for (let depth = 1; depth <= Math.min(MAX_EXACT_SEARCH_DEPTH, keys.length); depth += 1) {
    const labelOverrides = searchLabelChangesExactly(constraints, keys, {}, depth);
    if (labelOverrides !== null) return { kind: 'found', labelOverrides };
  }
  return searchLabelChangesGreedily(constraints, keys, {});
};

/**
 * Builds the canary Deployment's selector from stable's selector, plus every label in which the canary's pods differ.
 * The result cannot select stable's pods, even if stable uses only `matchExpressions`. Expressions that the canary's
 * pods do not satisfy are dropped. So are the tracking labels of tools such as Argo CD, which the canary's pods do not
 * get.
 */
export const buildCanaryLabelSelector = (selector: LabelSelector, labels: Labels, relabel: Labels): LabelSelector => ({
  matchLabels: { ...withoutTrackingMetadata(selector.matchLabels), ...relabel },
  matchExpressions: selector.matchExpressions.filter((expression) =>
    matchesLabelSelector({ matchLabels: {}, matchExpressions: [expression] }, { ...labels, ...relabel }),
  ),
});
