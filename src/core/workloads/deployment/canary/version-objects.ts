// Looks up the Kubernetes objects of stable and of the canary in the object cache.
import { asBuiltInKind } from '../../../../base/kube/built-in.ts';
import { type Deployment, getReplicaSetRevision, parseDeployment } from '../../../../base/kube/deployment.ts';
import {
  DEPLOYMENT,
  ENDPOINT_SLICE,
  type KubeObject,
  type ObjectCache,
  POD,
  REPLICA_SET,
  SERVICE,
} from '../../../../base/kube/objects.ts';
import { listDeploymentPods, listOwnedReplicaSets } from '../../../../base/kube/owned.ts';
import {
  arePodTemplatesEqual,
  hasReleasedVersion,
  readReplicaSetTemplate,
} from '../../../../base/kube/pod-template.ts';
import { listPreviewObjectRefs } from '../../../../base/kube/preview-objects.ts';
import {
  createListRef,
  createObjectRef,
  type ListRef,
  type ObjectRef,
  type ReadRef,
  toCacheKey,
} from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { VersionRole } from '../../../../base/util/units.ts';
import { MAX_CANARY_DEPLOYMENT_NAME_LENGTH } from '../read/labels.ts';
import { listAutoscalerReads } from '../scaling.ts';
import { listCopiedAutoscalerReads } from './copied-resources.ts';

const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';

export const getDeploymentRef = (target: Target, version: VersionRole): ObjectRef =>
  createObjectRef(DEPLOYMENT, target.namespace, version === 'stable' ? target.deployment : target.canaryDeployment);

export const getServiceRef = (target: Target, name: string): ObjectRef =>
  createObjectRef(SERVICE, target.namespace, name);

/** True if there is no canary Service. Both versions then share stable's Service, if there is one. */
const isServiceShared = (target: Target): boolean => target.canaryService === null;

/** Returns the name of the Service whose endpoints include this version's pods, or null if there is no Service. */
export const getVersionServiceName = (target: Target, version: VersionRole): string | null =>
  version === 'stable' || isServiceShared(target) ? target.service : target.canaryService;

/**
 * Builds a label selector for the pods and ReplicaSets of both versions, such as `app in (checkout,checkout-canary)`.
 * Unless a selector was saved with the rollout, stable's label value is derived by removing `-canary` from the
 * canary's. If the canary's value was truncated and lacks that suffix, the selector only requires the label to exist.
 */
const buildSelectorForBothVersions = (target: Target): string =>
  target.existingCanary?.allPodsSelector ??
  target.allPodsSelector ??
  Object.entries(target.labelOverrides)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => {
      const stableValue = value.endsWith('-canary') ? value.slice(0, -'-canary'.length) : null;
      return stableValue === null ? key : `${key} in (${stableValue},${value})`;
    })
    .join(',');

/**
 * True if the Deployment's name is so long that the API server may truncate its pod names. A name prefix could then
 * match another Deployment's pods too, so all pods in the namespace are listed to tell them apart.
 */
const canPodNamesBeTruncated = (target: Target): boolean =>
  target.deployment.length > MAX_CANARY_DEPLOYMENT_NAME_LENGTH;

const buildReplicaSetListRef = (target: Target): ListRef =>
  createListRef(REPLICA_SET, target.namespace, buildSelectorForBothVersions(target));
const buildPodListRef = (target: Target): ListRef =>
  createListRef(POD, target.namespace, canPodNamesBeTruncated(target) ? '' : buildSelectorForBothVersions(target));

const buildEndpointSliceListRef = (target: Target): ListRef => {
  const services = [target.service, target.canaryService].filter((name) => name !== null);
  const [firstService, ...others] = services;
  const selector =
    others.length === 0
      ? `${SERVICE_NAME_LABEL}=${firstService ?? ''}`
      : `${SERVICE_NAME_LABEL} in (${services.join(',')})`;
  return createListRef(ENDPOINT_SLICE, target.namespace, selector);
};

/**
 * Lists the API reads by which a poll observes stable and the canary. The basic six are both Deployments, both
 * Services, the EndpointSlices and the ReplicaSets. Pods, autoscalers and preview objects are added when needed.
 */
export const listWorkloadReads = (target: Target, includePods: boolean): readonly ReadRef[] => {
  const reads: ReadRef[] = [getDeploymentRef(target, 'stable'), getDeploymentRef(target, 'canary')];
  if (target.service !== null) reads.push(getServiceRef(target, target.service));
  if (target.canaryService !== null) reads.push(getServiceRef(target, target.canaryService));
  if (target.service !== null) reads.push(buildEndpointSliceListRef(target));
  reads.push(
    buildReplicaSetListRef(target),
    ...listCopiedAutoscalerReads(target),
    ...listPreviewObjectRefs(target),
    ...listAutoscalerReads(target),
  );
  if (includePods || canPodNamesBeTruncated(target)) reads.push(buildPodListRef(target));
  return reads;
};

export const findVersionDeployment = (cache: ObjectCache, target: Target, version: VersionRole): Deployment | null => {
  const object = cache.get(getDeploymentRef(target, version));
  return object === null ? null : parseDeployment(object);
};

/** Returns the EndpointSlices of a Service, or null if they were not read. */
export const listCachedEndpointSlices = (
  cache: ObjectCache,
  target: Target,
  service: string,
): readonly KubeObject[] | null => {
  const list = cache.lists.get(toCacheKey(buildEndpointSliceListRef(target)));
  return list === undefined ? null : list.filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === service);
};

/**
 * Lists a version's ReplicaSets. For a user-owned canary Deployment, only ReplicaSets of the new version count. Its
 * earlier ones belong to neither version.
 */
export const listVersionReplicaSets = (
  cache: ObjectCache,
  target: Target,
  version: VersionRole,
): readonly KubeObject[] => {
  const deployment = findVersionDeployment(cache, target, version);
  if (deployment === null) return [];
  const replicaSets = listOwnedReplicaSets(deployment, cache.list(buildReplicaSetListRef(target)));
  if (version === 'stable' || target.existingCanary === null) return replicaSets;
  if (!hasReleasedVersion(deployment, target)) return [];
  return replicaSets.filter((replicaSet) =>
    arePodTemplatesEqual(readReplicaSetTemplate(replicaSet), deployment.template),
  );
};

/** Lists every pod that was read, including the pods of other workloads. */
export const listAllCachedPods = (cache: ObjectCache, target: Target): readonly KubeObject[] =>
  cache.list(buildPodListRef(target));

/**
 * True if this poll listed the pods. Otherwise an empty pod list means that the pods are unknown, not that there are
 * none.
 */
export const hasCachedPodList = (cache: ObjectCache, target: Target): boolean =>
  cache.lists.has(toCacheKey(buildPodListRef(target)));

/** Lists the cached pods of stable or of the canary, newest first. */
export const listVersionPods = (cache: ObjectCache, target: Target, version: VersionRole): readonly KubeObject[] => {
  const deployment = findVersionDeployment(cache, target, version);
  if (deployment === null) return [];
  return [
    ...listDeploymentPods(deployment, listVersionReplicaSets(cache, target, version), listAllCachedPods(cache, target)),
  ].sort(
    (a, b) =>
      compareStrings(getCreationTimestamp(b), getCreationTimestamp(a)) ||
      compareStrings(a.metadata.name, b.metadata.name),
  );
};

const getCreationTimestamp = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
const compareStrings = (a: string, b: string): number => Number(a > b) - Number(a < b);

/**
 * Finds the ReplicaSet with the highest revision. The Deployment controller raises the revision on every template
 * change, so this ReplicaSet has the current template.
 */
export const findCurrentReplicaSet = (replicaSets: readonly KubeObject[]): KubeObject | null => {
  const [newest] = [...replicaSets].sort(
    (a, b) =>
      getReplicaSetRevision(b) - getReplicaSetRevision(a) ||
      compareStrings(getCreationTimestamp(b), getCreationTimestamp(a)),
  );
  return newest ?? null;
};

/** True if a ReplicaSet has pods, or is scaled above zero. */
export const isReplicaSetActive = (replicaSet: KubeObject): boolean => {
  const { spec, status } = asBuiltInKind('ReplicaSet', replicaSet);
  return (spec?.replicas ?? 1) > 0 || (status?.replicas ?? 0) > 0;
};
