// Looks up the Kubernetes objects of stable and of the canary in the object cache.
import { asKind } from '../../../kube/objects/built-in.ts';
import {
  DEPLOYMENT,
  ENDPOINT_SLICE,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  POD,
  REPLICA_SET,
  type ReadRef,
  refKey,
  SERVICE,
} from '../../../kube/objects/objects.ts';
import { previewObjects } from '../../../kube/objects/preview-objects.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Arm } from '../../../util/units.ts';
import { ownedBy, podsOf } from '../read/discovery.ts';
import { CANARY_DEPLOYMENT_LIMIT } from '../read/labels.ts';
import { type Deployment, deploymentOf } from '../read/shape.ts';
import { isNewVersion, isSameTemplate, templateOf } from '../read/template.ts';
import { autoscalerReads } from '../scaling.ts';
import { copiedResourceReads } from './copied-resources.ts';

const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';

export const deploymentRef = (target: Target, version: Arm): ObjectRef =>
  objectRef(DEPLOYMENT, target.namespace, version === 'stable' ? target.deployment : target.canaryDeployment);

export const serviceRef = (target: Target, name: string): ObjectRef => objectRef(SERVICE, target.namespace, name);

/** True if there is no canary Service. Both versions then share stable's Service, if there is one. */
const isServiceShared = (target: Target): boolean => target.canaryService === null;

/** Returns the name of the Service whose endpoints include this version's pods, or null if there is no Service. */
export const serviceOf = (target: Target, version: Arm): string | null =>
  version === 'stable' || isServiceShared(target) ? target.service : target.canaryService;

/**
 * Builds a label selector for the pods and ReplicaSets of both versions, such as `app in (checkout,checkout-canary)`.
 * Stable's value cannot be recovered from a truncated canary value, so in that case only the key is required.
 */
const buildSelectorForBothVersions = (target: Target): string =>
  target.pair?.arms ??
  target.arms ??
  Object.entries(target.relabel)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => {
      const stableValue = value.endsWith('-canary') ? value.slice(0, -'-canary'.length) : null;
      return stableValue === null ? key : `${key} in (${stableValue},${value})`;
    })
    .join(',');

/**
 * If the API server may truncate pod names, a neighbouring Deployment's pods can be distinguished only by listing them.
 * All pods in the namespace are then read.
 */
const canPodNamesBeTruncated = (target: Target): boolean => target.deployment.length > CANARY_DEPLOYMENT_LIMIT;

const buildReplicaSetListRef = (target: Target): ListRef =>
  listRef(REPLICA_SET, target.namespace, buildSelectorForBothVersions(target));
const buildPodListRef = (target: Target): ListRef =>
  listRef(POD, target.namespace, canPodNamesBeTruncated(target) ? '' : buildSelectorForBothVersions(target));

const buildEndpointSliceListRef = (target: Target): ListRef => {
  const services = [target.service, target.canaryService].filter((name) => name !== null);
  const [firstService, ...others] = services;
  const selector =
    others.length === 0
      ? `${SERVICE_NAME_LABEL}=${firstService ?? ''}`
      : `${SERVICE_NAME_LABEL} in (${services.join(',')})`;
  return listRef(ENDPOINT_SLICE, target.namespace, selector);
};

/**
 * Lists the objects that `plan`, `progress`, `observe` and `podsExpression` need. The basic set is six reads, or seven
 * with pods.
 */
export const reads = (target: Target, includePods: boolean): readonly ReadRef[] => [
  deploymentRef(target, 'stable'),
  deploymentRef(target, 'canary'),
  ...[target.service, target.canaryService].filter((name) => name !== null).map((name) => serviceRef(target, name)),
  ...(target.service === null ? [] : [buildEndpointSliceListRef(target)]),
  buildReplicaSetListRef(target),
  ...copiedResourceReads(target),
  ...previewObjects(target),
  ...autoscalerReads(target),
  ...(includePods || canPodNamesBeTruncated(target) ? [buildPodListRef(target)] : []),
];

export const deploymentIn = (cache: ObjectCache, target: Target, version: Arm): Deployment | null => {
  const object = objectIn(cache, deploymentRef(target, version));
  return object === null ? null : deploymentOf(object);
};

/** Returns the EndpointSlices of a Service, or null if they were not read. */
export const slicesIn = (cache: ObjectCache, target: Target, service: string): readonly KubeObject[] | null => {
  const list = cache.lists.get(refKey(buildEndpointSliceListRef(target)));
  return list === undefined ? null : list.filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === service);
};

/**
 * Lists a version's ReplicaSets. For a user-owned canary Deployment, only ReplicaSets of the new version count. Its
 * earlier ones belong to neither version.
 */
export const replicaSetsIn = (cache: ObjectCache, target: Target, version: Arm): readonly KubeObject[] => {
  const deployment = deploymentIn(cache, target, version);
  const replicaSets = deployment === null ? [] : ownedBy(deployment, listIn(cache, buildReplicaSetListRef(target)));
  if (deployment === null || version === 'stable' || target.pair === null) return replicaSets;
  return isNewVersion(deployment, target)
    ? replicaSets.filter((replicaSet) => isSameTemplate(templateOf(replicaSet), deployment.template))
    : [];
};

/** Lists every pod that was read, including the pods of other workloads. */
export const allPods = (cache: ObjectCache, target: Target): readonly KubeObject[] =>
  listIn(cache, buildPodListRef(target));

/** True if this poll read the pods. If it did not, an empty pod list means unknown. */
export const podsWereRead = (cache: ObjectCache, target: Target): boolean =>
  cache.lists.has(refKey(buildPodListRef(target)));

/** Lists the cached pods of stable or of the canary, newest first. */
export const podsIn = (cache: ObjectCache, target: Target, version: Arm): readonly KubeObject[] => {
  const deployment = deploymentIn(cache, target, version);
  if (deployment === null) return [];
  return [...podsOf(deployment, replicaSetsIn(cache, target, version), allPods(cache, target))].sort(
    (a, b) =>
      compareStrings(getCreationTimestamp(b), getCreationTimestamp(a)) ||
      compareStrings(a.metadata.name, b.metadata.name),
  );
};

const getCreationTimestamp = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
const compareStrings = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** Returns a ReplicaSet's revision number, or 0 if the annotation is missing. */
export const revisionOf = ({ metadata }: KubeObject): number =>
  Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0) || 0;

/**
 * Finds the ReplicaSet with the highest revision. The Deployment controller raises the revision on every template
 * change, so this ReplicaSet has the current template.
 */
export const currentReplicaSet = (replicaSets: readonly KubeObject[]): KubeObject | null => {
  const [newest] = [...replicaSets].sort(
    (a, b) => revisionOf(b) - revisionOf(a) || compareStrings(getCreationTimestamp(b), getCreationTimestamp(a)),
  );
  return newest ?? null;
};

/** True if a ReplicaSet has pods, or is scaled above zero. */
export const isInUse = (replicaSet: KubeObject): boolean => {
  const { spec, status } = asKind('ReplicaSet', replicaSet);
  return (spec?.replicas ?? 1) > 0 || (status?.replicas ?? 0) > 0;
};
