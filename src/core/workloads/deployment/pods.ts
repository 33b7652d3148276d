// Builds regular expressions and label selectors for the pods of stable and of the canary.

import type { Deployment } from '../../../base/kube/deployment.ts';
import { type KubeObject, type ObjectCache, POD } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import { hasReleasedVersion, withReleasedTemplate } from '../../../base/kube/pod-template.ts';
import { createListRef, type ListRef } from '../../../base/kube/refs.ts';
import {
  type LabelSelector,
  listSelectorKeys,
  MATCH_NO_PODS_SELECTOR,
  matchesLabelSelector,
  toLabelSelectorQuery,
} from '../../../base/kube/selecting.ts';
import type { Target } from '../../../base/model/target.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import { buildCanarySelector } from './canary/copy.ts';
import { getPodLabelsByVersion } from './canary/coverage.ts';
import {
  findVersionDeployment,
  isReplicaSetActive,
  listAllCachedPods,
  listVersionPods,
  listVersionReplicaSets,
} from './canary/version-objects.ts';

/**
 * The API server truncates a `generateName` prefix to 58 characters, and appends 5 random ones
 * (k8s.io/apiserver/pkg/storage/names).
 */
const MAX_NAME_PREFIX_LENGTH = 58;
const RANDOM_SUFFIX_PATTERN = '[a-z0-9]{5}';

/** Returns the prefix that the names of all of a ReplicaSet's pods share. */
export const getPodNamePrefix = (replicaSet: KubeObject): string =>
  `${replicaSet.metadata.name}-`.slice(0, MAX_NAME_PREFIX_LENGTH);

/** True if the API server could have generated this pod name from the prefix. */
export const isPodNameGeneratedFrom = (podName: string, prefix: string): boolean =>
  podName.length === prefix.length + 5 &&
  podName.startsWith(prefix) &&
  /^[a-z0-9]{5}$/.test(podName.slice(prefix.length));

/**
 * Escapes an object name for an RE2 pattern inside a double-quoted PromQL string. In a DNS name, only `.` is a special
 * character.
 */
const escapeNameForRegex = (name: string): string =>
  name.replace(/[^a-z0-9-]/g, (character) => (character === '.' ? '[.]' : '.'));

const joinRegexAlternatives = (parts: readonly string[]): string =>
  parts.length === 1 ? (parts[0] ?? '') : `(${parts.join('|')})`;

/** Lists a version's ReplicaSets that have pods, or had pods when the pod list was read. */
const listActiveReplicaSets = (cache: ObjectCache, target: Target, version: VersionRole): readonly KubeObject[] => {
  const ownerUids = new Set(listVersionPods(cache, target, version).map(getControllerUid));
  return listVersionReplicaSets(cache, target, version).filter(
    (replicaSet) => isReplicaSetActive(replicaSet) || ownerUids.has(replicaSet.metadata.uid ?? '-'),
  );
};

const toSortedPodNamePrefixes = (replicaSets: readonly KubeObject[]): readonly string[] => [
  ...new Set(replicaSets.map(getPodNamePrefix).sort()),
];

/** Lists the name prefixes of a version's pods, sorted. */
export const listPodNamePrefixes = (cache: ObjectCache, target: Target, version: VersionRole): readonly string[] =>
  toSortedPodNamePrefixes(listActiveReplicaSets(cache, target, version));

const buildExactPodNamesRegex = (pods: readonly KubeObject[]): string | null =>
  pods.length === 0
    ? null
    : joinRegexAlternatives(pods.map(({ metadata }) => escapeNameForRegex(metadata.name)).sort());

/**
 * Builds a regex for these pods and for future pods of their ReplicaSets. A truncated name does not identify its
 * ReplicaSet, so the exact names are listed in that case.
 */
export const buildRegexFromPodNames = (pods: readonly KubeObject[]): string | null => {
  const prefixes = [...new Set(pods.map(({ metadata }) => metadata.name.slice(0, -5)))].sort();
  const arePrefixesComplete = prefixes.length > 0 && prefixes.every(({ length }) => length < MAX_NAME_PREFIX_LENGTH);
  return arePrefixesComplete
    ? `${joinRegexAlternatives(prefixes.map(escapeNameForRegex))}${RANDOM_SUFFIX_PATTERN}`
    : buildExactPodNamesRegex(pods);
};

/**
 * Lists stable's old ReplicaSets once stable has been updated. Their pods, which take a while to terminate, are
 * excluded from metric queries. The old version's failures would otherwise count for the query's whole time range.
 */
const listReplacedReplicaSets = (cache: ObjectCache, target: Target, version: VersionRole): readonly KubeObject[] => {
  const deployment = version === 'stable' ? findVersionDeployment(cache, target, version) : null;
  if (deployment === null || !hasReleasedVersion(deployment, target)) return [];
  return listVersionReplicaSets(cache, target, version).filter((replicaSet) => !isReplicaSetActive(replicaSet));
};

const buildVersionPodsRegex = (cache: ObjectCache, target: Target, version: VersionRole): string | null => {
  const replacedReplicaSets = listReplacedReplicaSets(cache, target, version);
  const prefixes = toSortedPodNamePrefixes(
    listActiveReplicaSets(cache, target, version).filter((replicaSet) => !replacedReplicaSets.includes(replicaSet)),
  );
  if (prefixes.length === 0) return null;
  const otherVersionPrefixes = new Set(listPodNamePrefixes(cache, target, version === 'stable' ? 'canary' : 'stable'));
  const versionPods = listVersionPods(cache, target, version).filter(
    (pod) => !replacedReplicaSets.some(({ metadata }) => metadata.uid === getControllerUid(pod)),
  );
  const otherPods = listAllCachedPods(cache, target).filter((pod) => !versionPods.includes(pod));
  const isAmbiguous =
    prefixes.some((prefix) => otherVersionPrefixes.has(prefix)) ||
    otherPods.some(({ metadata }) => prefixes.some((prefix) => isPodNameGeneratedFrom(metadata.name, prefix)));
  return isAmbiguous
    ? buildExactPodNamesRegex(versionPods)
    : `${joinRegexAlternatives(prefixes.map(escapeNameForRegex))}${RANDOM_SUFFIX_PATTERN}`;
};

/**
 * Builds an RE2 pattern for each version's pod names, for use with PromQL's fully anchored `=~` inside a double-quoted
 * string. Exact names are listed if a prefix could match the other version or another workload. The pattern is null if
 * the version has no identifiable pods.
 */
export const buildPodsRegexByVersion = (
  cache: ObjectCache,
  target: Target,
): Readonly<Record<VersionRole, string | null>> => ({
  stable: buildVersionPodsRegex(cache, target, 'stable'),
  canary: buildVersionPodsRegex(cache, target, 'canary'),
});

/**
 * Narrows the selector of a user-owned canary Deployment to the new version's pods, by their `pod-template-hash` label.
 * Returns null until the new ReplicaSet exists.
 */
const buildNewVersionPodSelector = (
  cache: ObjectCache,
  target: Target,
  selector: LabelSelector,
): LabelSelector | null => {
  const [newest] = listVersionReplicaSets(cache, target, 'canary');
  const hash = newest?.metadata.labels?.['pod-template-hash'];
  if (newest === undefined) return null;
  return hash === undefined
    ? selector
    : { ...selector, matchLabels: { ...selector.matchLabels, 'pod-template-hash': hash } };
};

/**
 * Stable's selector may also match the canary's pods. If so, a `NotIn` expression on a distinguishing label excludes
 * them.
 */
const excludeCanaryFromSelector = (
  cache: ObjectCache,
  target: Target,
  { selector, labels }: Deployment,
): LabelSelector => {
  const canaryLabels = getPodLabelsByVersion(cache, target)?.canary ?? {};
  const [distinguishingLabel] = Object.entries(target.labelOverrides).filter(([key, value]) => labels[key] !== value);
  if (
    distinguishingLabel === undefined ||
    listSelectorKeys(selector).length === 0 ||
    !matchesLabelSelector(selector, canaryLabels)
  )
    return selector;
  const [key, value] = distinguishingLabel;
  return { ...selector, matchExpressions: [...selector.matchExpressions, { key, operator: 'NotIn', values: [value] }] };
};

/**
 * Returns the pod selector of the version's Deployment. If the canary does not exist yet, returns the selector that it
 * will have.
 */
const findVersionPodSelector = (cache: ObjectCache, target: Target, version: VersionRole): LabelSelector | null => {
  const deployment = findVersionDeployment(cache, target, version);
  if (version === 'stable') return deployment === null ? null : excludeCanaryFromSelector(cache, target, deployment);
  if (deployment !== null) {
    const isUserOwned = target.existingCanary !== null;
    return isUserOwned ? buildNewVersionPodSelector(cache, target, deployment.selector) : deployment.selector;
  }
  const stable = findVersionDeployment(cache, target, 'stable');
  return stable === null ? null : buildCanarySelector(withReleasedTemplate(stable, target), target.labelOverrides);
};

/**
 * Builds the list request for a version's pods from its Deployment's selector. It matches nothing if the Deployment was
 * not read.
 */
export const buildVersionPodListRef = (cache: ObjectCache, target: Target, version: VersionRole): ListRef => {
  const selector = findVersionPodSelector(cache, target, version);
  return createListRef(
    POD,
    target.namespace,
    selector === null ? MATCH_NO_PODS_SELECTOR : toLabelSelectorQuery(selector),
  );
};
