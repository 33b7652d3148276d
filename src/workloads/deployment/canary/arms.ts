// Looks up the objects of each arm, stable and canary, in the object cache.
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

const SERVICE_NAME = 'kubernetes.io/service-name';

export const deploymentRef = (target: Target, arm: Arm): ObjectRef =>
  objectRef(DEPLOYMENT, target.namespace, arm === 'stable' ? target.deployment : target.canaryDeployment);

export const serviceRef = (target: Target, name: string): ObjectRef => objectRef(SERVICE, target.namespace, name);

/** Pods are the unit: one Service, if any, for both arms. */
const isShared = (target: Target): boolean => target.canaryService === null;

/** The Service whose endpoints are the arm's. */
export const serviceOf = (target: Target, arm: Arm): string | null =>
  arm === 'stable' || isShared(target) ? target.service : target.canaryService;

/**
 * Pods and ReplicaSets of both arms by the labels that tell them apart: `app in (checkout,checkout-canary)`. A value that
 * was cut does not show stable's any more, so there only the key is asked for.
 */
const armsSelector = (target: Target): string =>
  target.pair?.arms ??
  target.arms ??
  Object.entries(target.relabel)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([key, value]) => {
      const stable = value.endsWith('-canary') ? value.slice(0, -'-canary'.length) : null;
      return stable === null ? key : `${key} in (${stable},${value})`;
    })
    .join(',');

/** Names so long that the API server cuts pod names tell neighbours apart by the pods alone: then all of them are read. */
const podNamesMayBeCut = (target: Target): boolean => target.deployment.length > CANARY_DEPLOYMENT_LIMIT;

const replicaSetList = (target: Target): ListRef => listRef(REPLICA_SET, target.namespace, armsSelector(target));
const podList = (target: Target): ListRef =>
  listRef(POD, target.namespace, podNamesMayBeCut(target) ? '' : armsSelector(target));

const sliceList = (target: Target): ListRef => {
  const services = [target.service, target.canaryService].filter((name) => name !== null);
  const [only, ...others] = services;
  const selector = others.length === 0 ? `${SERVICE_NAME}=${only ?? ''}` : `${SERVICE_NAME} in (${services.join(',')})`;
  return listRef(ENDPOINT_SLICE, target.namespace, selector);
};

/** Everything that `plan`, `progress`, `observe` and `podsExpression` look at: six reads, seven with pods. */
export const reads = (target: Target, pods: boolean): readonly ReadRef[] => [
  deploymentRef(target, 'stable'),
  deploymentRef(target, 'canary'),
  ...[target.service, target.canaryService].filter((name) => name !== null).map((name) => serviceRef(target, name)),
  ...(target.service === null ? [] : [sliceList(target)]),
  replicaSetList(target),
  ...copiedResourceReads(target),
  ...previewObjects(target),
  ...autoscalerReads(target),
  ...(pods || podNamesMayBeCut(target) ? [podList(target)] : []),
];

export const deploymentIn = (cache: ObjectCache, target: Target, arm: Arm): Deployment | null => {
  const object = objectIn(cache, deploymentRef(target, arm));
  return object === null ? null : deploymentOf(object);
};

/** EndpointSlices of a Service; null when they were not read. */
export const slicesIn = (cache: ObjectCache, target: Target, service: string): readonly KubeObject[] | null => {
  const list = cache.lists.get(refKey(sliceList(target)));
  return list === undefined ? null : list.filter(({ metadata }) => metadata.labels?.[SERVICE_NAME] === service);
};

/** Of the user's own canary Deployment those of the new version: what it ran before is neither arm's. */
export const replicaSetsIn = (cache: ObjectCache, target: Target, arm: Arm): readonly KubeObject[] => {
  const deployment = deploymentIn(cache, target, arm);
  const all = deployment === null ? [] : ownedBy(deployment, listIn(cache, replicaSetList(target)));
  if (deployment === null || arm === 'stable' || target.pair === null) return all;
  return isNewVersion(deployment, target)
    ? all.filter((replicaSet) => isSameTemplate(templateOf(replicaSet), deployment.template))
    : [];
};

/** All pods that were read, of whomever. */
export const allPods = (cache: ObjectCache, target: Target): readonly KubeObject[] => listIn(cache, podList(target));

/** Whether this look read pods: without them nothing is known of any. */
export const podsWereRead = (cache: ObjectCache, target: Target): boolean => cache.lists.has(refKey(podList(target)));

/** Pods of an arm that were read, newest first. */
export const podsIn = (cache: ObjectCache, target: Target, arm: Arm): readonly KubeObject[] => {
  const deployment = deploymentIn(cache, target, arm);
  if (deployment === null) return [];
  return [...podsOf(deployment, replicaSetsIn(cache, target, arm), allPods(cache, target))].sort(
    (one, other) => compare(born(other), born(one)) || compare(one.metadata.name, other.metadata.name),
  );
};

const born = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
const compare = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);

/** Of a ReplicaSet; 0 when it says none. */
export const revisionOf = ({ metadata }: KubeObject): number =>
  Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0) || 0;

/** The ReplicaSet of the current template: the one of the highest revision (the controller raises it on every change). */
export const currentReplicaSet = (replicaSets: readonly KubeObject[]): KubeObject | null => {
  const [newest] = [...replicaSets].sort(
    (one, other) => revisionOf(other) - revisionOf(one) || compare(born(other), born(one)),
  );
  return newest ?? null;
};

/** Whether a ReplicaSet has pods, or is asked to have some. */
export const isInUse = (replicaSet: KubeObject): boolean => {
  const { spec, status } = asKind('ReplicaSet', replicaSet);
  return (spec?.replicas ?? 1) > 0 || (status?.replicas ?? 0) > 0;
};
