// Regular expressions and label selectors for the pods of each arm.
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

/** The API server cuts a name that it completes to 58 characters, and adds 5 (k8s.io/apiserver/pkg/storage/names). */
const NAME_BASE_LIMIT = 58;
const RANDOM = '[a-z0-9]{5}';

/** What all pod names of a ReplicaSet begin with. */
export const podNameBase = (replicaSet: KubeObject): string => `${replicaSet.metadata.name}-`.slice(0, NAME_BASE_LIMIT);

/** Whether a pod's name is one that the API server would make from this base. */
export const hasBase = (pod: string, base: string): boolean =>
  pod.length === base.length + 5 && pod.startsWith(base) && /^[a-z0-9]{5}$/.test(pod.slice(base.length));

/** Literal in RE2 and in a double-quoted PromQL string. Names of objects are DNS names: of what they may hold only `.` means something. */
const literal = (name: string): string => name.replace(/[^a-z0-9-]/g, (character) => (character === '.' ? '[.]' : '.'));

const oneOf = (parts: readonly string[]): string => (parts.length === 1 ? (parts[0] ?? '') : `(${parts.join('|')})`);

/** ReplicaSets of an arm that have pods, or had when the pods were read. */
const inUse = (cache: ObjectCache, target: Target, arm: Arm): readonly KubeObject[] => {
  const owners = new Set(podsIn(cache, target, arm).map(controllerUid));
  return replicaSetsIn(cache, target, arm).filter(
    (replicaSet) => isInUse(replicaSet) || owners.has(replicaSet.metadata.uid ?? '-'),
  );
};

const basesOf = (replicaSets: readonly KubeObject[]): readonly string[] => [
  ...new Set(replicaSets.map(podNameBase).sort()),
];

/** Beginnings of the names of an arm's pods, sorted. */
export const podNameBases = (cache: ObjectCache, target: Target, arm: Arm): readonly string[] =>
  basesOf(inUse(cache, target, arm));

const exactly = (pods: readonly KubeObject[]): string | null =>
  pods.length === 0 ? null : oneOf(pods.map(({ metadata }) => literal(metadata.name)).sort());

/** For these pods and those that their ReplicaSets will make. A name that was cut has lost what tells its ReplicaSet. */
export const namesOf = (pods: readonly KubeObject[]): string | null => {
  const bases = [...new Set(pods.map(({ metadata }) => metadata.name.slice(0, -5)))].sort();
  const areWhole = bases.length > 0 && bases.every(({ length }) => length < NAME_BASE_LIMIT);
  return areWhole ? `${oneOf(bases.map(literal))}${RANDOM}` : exactly(pods);
};

/** Those that the updated stable has left behind. Their pods take a while to end, and their failures fill a query's range. */
const replaced = (cache: ObjectCache, target: Target, arm: Arm): readonly KubeObject[] => {
  const deployment = arm === 'stable' ? deploymentIn(cache, target, arm) : null;
  if (deployment === null || !isNewVersion(deployment, target)) return [];
  return replicaSetsIn(cache, target, arm).filter((replicaSet) => !isInUse(replicaSet));
};

const expression = (cache: ObjectCache, target: Target, arm: Arm): string | null => {
  const old = replaced(cache, target, arm);
  const bases = basesOf(inUse(cache, target, arm).filter((replicaSet) => !old.includes(replicaSet)));
  if (bases.length === 0) return null;
  const other = new Set(podNameBases(cache, target, arm === 'stable' ? 'canary' : 'stable'));
  const own = podsIn(cache, target, arm).filter(
    (pod) => !old.some(({ metadata }) => metadata.uid === controllerUid(pod)),
  );
  const strangers = allPods(cache, target).filter((pod) => !own.includes(pod));
  const isAmbiguous =
    bases.some((base) => other.has(base)) ||
    strangers.some(({ metadata }) => bases.some((base) => hasBase(metadata.name, base)));
  return isAmbiguous ? exactly(own) : `${oneOf(bases.map(literal))}${RANDOM}`;
};

/**
 * RE2 (fully anchored, as `=~` is) for the names of each arm's pods, safe between the double quotes of a PromQL string. An
 * exact list where a name could be the other arm's or a neighbour's; null when the arm has no pods that can be told.
 */
export const podsExpression = (cache: ObjectCache, target: Target): Readonly<Record<Arm, string | null>> => ({
  stable: expression(cache, target, 'stable'),
  canary: expression(cache, target, 'canary'),
});

const isPair = ({ pair }: Target, arm: Arm): boolean => arm === 'canary' && pair !== null;

/**
 * The ReplicaSet's hash distinguishes the new version's pods from older ones. Matches nothing until that ReplicaSet
 * exists.
 */
const newPodsOf = (cache: ObjectCache, target: Target, selector: LabelSelector): LabelSelector | null => {
  const [newest] = replicaSetsIn(cache, target, 'canary');
  const hash = newest?.metadata.labels?.['pod-template-hash'];
  if (newest === undefined) return null;
  return hash === undefined
    ? selector
    : { ...selector, matchLabels: { ...selector.matchLabels, 'pod-template-hash': hash } };
};

/** What stable selects by may match the canary's pods too: one of the labels that tell them apart leaves those out. */
const withoutCanary = (cache: ObjectCache, target: Target, { selector, labels }: Deployment): LabelSelector => {
  const canary = podLabels(cache, target)?.canary ?? {};
  const [distinguishing] = Object.entries(target.relabel).filter(([key, value]) => labels[key] !== value);
  if (distinguishing === undefined || selectorKeys(selector).length === 0 || !matches(selector, canary))
    return selector;
  const [key, value] = distinguishing;
  return {
    ...selector,
    matchExpressions: [...selector.matchExpressions, { key, operator: 'NotIn', values: [value] }],
  };
};

/** Of the arm's Deployment as it is, or as it will be created. */
const selectorOf = (cache: ObjectCache, target: Target, arm: Arm): LabelSelector | null => {
  const own = deploymentIn(cache, target, arm);
  if (own !== null && arm === 'stable') return withoutCanary(cache, target, own);
  if (own !== null) return isPair(target, arm) ? newPodsOf(cache, target, own.selector) : own.selector;
  const stable = arm === 'canary' ? deploymentIn(cache, target, 'stable') : null;
  return stable === null ? null : canaryDeploymentSelector(withNewTemplate(stable, target), target.relabel);
};

/** The arm's pods, by its Deployment's selector. Matches nothing if the Deployment was not read. */
export const podsOf = (cache: ObjectCache, target: Target, arm: Arm): ListRef => {
  const selector = selectorOf(cache, target, arm);
  return listRef(POD, target.namespace, selector === null ? NO_PODS : selectorText(selector));
};
