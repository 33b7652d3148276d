// Builds regular expressions and label selectors for the pods of stable and of the canary.
import { type KubeObject, type ListRef, listRef, type ObjectCache, POD } from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { Arm } from '../../util/units.ts';
import { allPods, deploymentIn, isInUse, podsIn, replicaSetsIn } from './canary/arms.ts';
import { canaryDeploymentSelector } from './canary/copy.ts';
import { podLabels } from './canary/coverage.ts';
import { controllerUid } from './read/discovery.ts';
import { matches, NO_PODS, selectorKeys, selectorText } from './read/selectors.ts';
import type { Deployment, LabelSelector } from './read/shape.ts';
import { isNewVersion, withNewTemplate } from './read/template.ts';

/**
 * The API server truncates a `generateName` prefix to 58 characters, and appends 5 random ones
 * (k8s.io/apiserver/pkg/storage/names).
 */
const MAX_NAME_PREFIX_LENGTH = 58;
const RANDOM_SUFFIX_PATTERN = '[a-z0-9]{5}';

/** Returns the prefix that the names of all of a ReplicaSet's pods share. */
export const podNameBase = (replicaSet: KubeObject): string =>
  `${replicaSet.metadata.name}-`.slice(0, MAX_NAME_PREFIX_LENGTH);

/** True if the API server could have generated this pod name from the prefix. */
export const hasBase = (podName: string, prefix: string): boolean =>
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
const listActiveReplicaSets = (cache: ObjectCache, target: Target, version: Arm): readonly KubeObject[] => {
  const ownerUids = new Set(podsIn(cache, target, version).map(controllerUid));
  return replicaSetsIn(cache, target, version).filter(
    (replicaSet) => isInUse(replicaSet) || ownerUids.has(replicaSet.metadata.uid ?? '-'),
  );
};

const toSortedPodNamePrefixes = (replicaSets: readonly KubeObject[]): readonly string[] => [
  ...new Set(replicaSets.map(podNameBase).sort()),
];

/** Lists the name prefixes of a version's pods, sorted. */
export const podNameBases = (cache: ObjectCache, target: Target, version: Arm): readonly string[] =>
  toSortedPodNamePrefixes(listActiveReplicaSets(cache, target, version));

const buildExactPodNamesRegex = (pods: readonly KubeObject[]): string | null =>
  pods.length === 0
    ? null
    : joinRegexAlternatives(pods.map(({ metadata }) => escapeNameForRegex(metadata.name)).sort());

/**
 * Builds a regex for these pods and for future pods of their ReplicaSets. A truncated name does not identify its
 * ReplicaSet, so the exact names are listed in that case.
 */
export const namesOf = (pods: readonly KubeObject[]): string | null => {
  const prefixes = [...new Set(pods.map(({ metadata }) => metadata.name.slice(0, -5)))].sort();
  const arePrefixesComplete = prefixes.length > 0 && prefixes.every(({ length }) => length < MAX_NAME_PREFIX_LENGTH);
  return arePrefixesComplete
    ? `${joinRegexAlternatives(prefixes.map(escapeNameForRegex))}${RANDOM_SUFFIX_PATTERN}`
    : buildExactPodNamesRegex(pods);
};

/**
 * Lists the old ReplicaSets of an updated stable. They are excluded from queries, because their pods take a while to
 * terminate and their failures would fill the query's range.
 */
const listReplacedReplicaSets = (cache: ObjectCache, target: Target, version: Arm): readonly KubeObject[] => {
  const deployment = version === 'stable' ? deploymentIn(cache, target, version) : null;
  if (deployment === null || !isNewVersion(deployment, target)) return [];
  return replicaSetsIn(cache, target, version).filter((replicaSet) => !isInUse(replicaSet));
};

const buildVersionPodsRegex = (cache: ObjectCache, target: Target, version: Arm): string | null => {
  const replacedReplicaSets = listReplacedReplicaSets(cache, target, version);
  const prefixes = toSortedPodNamePrefixes(
    listActiveReplicaSets(cache, target, version).filter((replicaSet) => !replacedReplicaSets.includes(replicaSet)),
  );
  if (prefixes.length === 0) return null;
  const otherVersionPrefixes = new Set(podNameBases(cache, target, version === 'stable' ? 'canary' : 'stable'));
  const versionPods = podsIn(cache, target, version).filter(
    (pod) => !replacedReplicaSets.some(({ metadata }) => metadata.uid === controllerUid(pod)),
  );
  const otherPods = allPods(cache, target).filter((pod) => !versionPods.includes(pod));
  const isAmbiguous =
    prefixes.some((prefix) => otherVersionPrefixes.has(prefix)) ||
    otherPods.some(({ metadata }) => prefixes.some((prefix) => hasBase(metadata.name, prefix)));
  return isAmbiguous
    ? buildExactPodNamesRegex(versionPods)
    : `${joinRegexAlternatives(prefixes.map(escapeNameForRegex))}${RANDOM_SUFFIX_PATTERN}`;
};

/**
 * Builds an RE2 pattern for each version's pod names, to be fully anchored as `=~` does. It is safe inside a
 * double-quoted PromQL string. Exact names are listed if a prefix could match the other version or another workload.
 * The pattern is null if the version has no identifiable pods.
 */
export const podsExpression = (cache: ObjectCache, target: Target): Readonly<Record<Arm, string | null>> => ({
  stable: buildVersionPodsRegex(cache, target, 'stable'),
  canary: buildVersionPodsRegex(cache, target, 'canary'),
});

const isUserOwnedCanary = ({ pair }: Target, version: Arm): boolean => version === 'canary' && pair !== null;

/**
 * The `pod-template-hash` label distinguishes the new version's pods from older ones. Returns null until the new
 * ReplicaSet exists.
 */
const buildNewVersionPodSelector = (
  cache: ObjectCache,
  target: Target,
  selector: LabelSelector,
): LabelSelector | null => {
  const [newest] = replicaSetsIn(cache, target, 'canary');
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
  const canaryLabels = podLabels(cache, target)?.canary ?? {};
  const [distinguishingLabel] = Object.entries(target.relabel).filter(([key, value]) => labels[key] !== value);
  if (distinguishingLabel === undefined || selectorKeys(selector).length === 0 || !matches(selector, canaryLabels))
    return selector;
  const [key, value] = distinguishingLabel;
  return {
    ...selector,
    matchExpressions: [...selector.matchExpressions, { key, operator: 'NotIn', values: [value] }],
  };
};

/**
 * Returns the pod selector of the version's Deployment. If the canary does not exist yet, returns the selector that it
 * will have.
 */
const findVersionPodSelector = (cache: ObjectCache, target: Target, version: Arm): LabelSelector | null => {
  const deployment = deploymentIn(cache, target, version);
  if (deployment !== null && version === 'stable') return excludeCanaryFromSelector(cache, target, deployment);
  if (deployment !== null)
    return isUserOwnedCanary(target, version)
      ? buildNewVersionPodSelector(cache, target, deployment.selector)
      : deployment.selector;
  const stable = version === 'canary' ? deploymentIn(cache, target, 'stable') : null;
  return stable === null ? null : canaryDeploymentSelector(withNewTemplate(stable, target), target.relabel);
};

/**
 * Builds the list request for a version's pods from its Deployment's selector. It matches nothing if the Deployment was
 * not read.
 */
export const podsOf = (cache: ObjectCache, target: Target, version: Arm): ListRef => {
  const selector = findVersionPodSelector(cache, target, version);
  return listRef(POD, target.namespace, selector === null ? NO_PODS : selectorText(selector));
};
