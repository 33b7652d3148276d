// Reads and updates the pod template, images and readiness of the workload kinds that run pods.

import type { ContainerImage } from '../model/plan.ts';
import type { ImagePin } from '../model/whole-release.ts';
import { asArray, asCount, asRecord, asString, type UnknownRecord } from '../util/shape.ts';
import { asBuiltInKind } from './built-in.ts';
import { findStatusCondition } from './conditions.ts';
import { isSameConfig, listConfigNames } from './config-names.ts';
import { getImageRepository } from './image-name.ts';
import { DEPLOYMENT, getApiGroup, type KubeObject } from './objects.ts';
import type { ObjectRef, ResourceKind } from './refs.ts';

export const FOLLOWER_KINDS: readonly (ResourceKind & { readonly short: string })[] = [
  { ...DEPLOYMENT, short: 'deploy' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets', short: 'sts' },
  { apiVersion: 'apps/v1', kind: 'DaemonSet', plural: 'daemonsets', short: 'ds' },
  { apiVersion: 'batch/v1', kind: 'CronJob', plural: 'cronjobs', short: 'cj' },
];

type TypeMeta = Pick<ResourceKind, 'apiVersion' | 'kind'>;

/** True for a workload kind that replaces its pods when its pod template changes. */
export const isRollingWorkloadKind = (type: TypeMeta): boolean =>
  getApiGroup(type) === 'apps' && type.kind !== 'ReplicaSet';
export const isJobKind = (type: TypeMeta): boolean => getApiGroup(type) === 'batch' && type.kind === 'Job';
export const isJobOrPod = (type: TypeMeta): boolean =>
  isJobKind(type) || (type.apiVersion === 'v1' && type.kind === 'Pod');

const getPodTemplatePath = ({ kind }: TypeMeta): readonly string[] =>
  kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];

export const getWorkloadPodTemplate = (object: KubeObject | null): UnknownRecord =>
  object === null
    ? {}
    : getPodTemplatePath(object).reduce<UnknownRecord>((parent, key) => asRecord(parent[key]), object);

export const getWorkloadPodSpec = (object: KubeObject | null): UnknownRecord =>
  asRecord(getWorkloadPodTemplate(object)['spec']);

export const withValueAtPath = (parent: UnknownRecord, [key, ...rest]: readonly string[], value: unknown): unknown =>
  key === undefined ? value : { ...parent, [key]: withValueAtPath(asRecord(parent[key]), rest, value) };

export const withWorkloadPodSpec = (object: KubeObject, spec: UnknownRecord): KubeObject =>
  withValueAtPath(object, [...getPodTemplatePath(object), 'spec'], spec) as KubeObject;

export const withPodTemplateAnnotation = (object: KubeObject, key: string, value: string): KubeObject => {
  const annotations = {
    ...asRecord(asRecord(getWorkloadPodTemplate(object)['metadata'])['annotations']),
    [key]: value,
  };
  return withValueAtPath(object, [...getPodTemplatePath(object), 'metadata', 'annotations'], annotations) as KubeObject;
};

const CONTAINER_LIST_KEYS = ['initContainers', 'containers'];

export const listWorkloadImages = (object: KubeObject | null): readonly ContainerImage[] =>
  CONTAINER_LIST_KEYS.flatMap((list) => asArray(getWorkloadPodSpec(object)[list]).map(asRecord)).map(
    ({ name, image }) => ({ container: asString(name) ?? '', image: asString(image) ?? '' }),
  );

export const withWorkloadImages = (object: KubeObject, images: readonly ContainerImage[]): KubeObject => {
  const spec = getWorkloadPodSpec(object);
  const withNewImage = (containerSpec: UnknownRecord): UnknownRecord => ({
    ...containerSpec,
    image: images.find(({ container }) => container === containerSpec['name'])?.image ?? containerSpec['image'],
  });
  const lists = CONTAINER_LIST_KEYS.filter((list) => list in spec).map((list) => [
    list,
    asArray(spec[list]).map(asRecord).map(withNewImage),
  ]);
  return withWorkloadPodSpec(object, { ...spec, ...Object.fromEntries(lists) });
};

/**
 * Pairs each container of a workload with the entry of `images` that has the same image repository. Containers without
 * a match are left out.
 */
export const matchImagesByRepository = (object: KubeObject, images: readonly string[]): readonly ContainerImage[] => {
  const matches: ContainerImage[] = [];
  for (const { container, image: currentImage } of listWorkloadImages(object)) {
    const image = images.find((candidate) => getImageRepository(candidate) === getImageRepository(currentImage));
    if (image !== undefined) matches.push({ container, image });
  }
  return matches;
};

export type Readiness = { readonly kind: 'ready' } | { readonly kind: 'waiting' | 'failed'; readonly why: string };

const READY: Readiness = { kind: 'ready' };

const getPodReadiness = (
  desiredPods: number,
  updatedPods: number,
  readyPods: number,
  podsToUpdate = desiredPods,
): Readiness =>
  updatedPods >= podsToUpdate && readyPods >= desiredPods
    ? READY
    : { kind: 'waiting', why: `${updatedPods} of ${desiredPods} pods updated, ${readyPods} ready` };

/**
 * Evaluates the same conditions as `kubectl rollout status`. A workload that is paused or uses the OnDelete strategy
 * counts as ready.
 */
export const getWorkloadReadiness = (object: KubeObject): Readiness => {
  const spec = asRecord(object['spec']);
  const status = asRecord(object['status']);
  const readStatusCount = (key: string): number => asCount(status[key]) ?? 0;
  const strategy = asRecord(spec['updateStrategy']);
  if (spec['paused'] === true || strategy['type'] === 'OnDelete') return READY;
  if (readStatusCount('observedGeneration') < (object.metadata.generation ?? 0))
    return { kind: 'waiting', why: 'its controller has not seen the change' };
  if (object.kind === 'DaemonSet')
    return getPodReadiness(
      readStatusCount('desiredNumberScheduled'),
      readStatusCount('updatedNumberScheduled'),
      readStatusCount('numberAvailable'),
    );
  const desiredPods = asCount(spec['replicas']) ?? 1;
  const updatedPods = readStatusCount('updatedReplicas');
  if (object.kind === 'StatefulSet') {
    const partition = asCount(asRecord(strategy['rollingUpdate'])['partition']) ?? 0;
    return getPodReadiness(desiredPods, updatedPods, readStatusCount('readyReplicas'), desiredPods - partition);
  }
  const oldPods = Math.max(0, readStatusCount('replicas') - updatedPods);
  const state = getPodReadiness(desiredPods, updatedPods, Math.max(0, readStatusCount('availableReplicas') - oldPods));
  if (state.kind === 'ready' && oldPods === 0) return READY;
  const why = state.kind === 'ready' ? `${oldPods} old pods still running` : state.why;
  const isStuck =
    findStatusCondition(asBuiltInKind('Deployment', object).status, 'Progressing')?.['reason'] ===
    'ProgressDeadlineExceeded';
  return isStuck ? { kind: 'failed', why: `${why} after progressDeadlineSeconds` } : { kind: 'waiting', why };
};

export const serviceSelectsWorkload = (service: KubeObject, workload: KubeObject | null): boolean => {
  const selector = Object.entries(asRecord(asRecord(service['spec'])['selector']));
  const labels = asRecord(asRecord(getWorkloadPodTemplate(workload)['metadata'])['labels']);
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
};

/** Formats a workload's `matchLabels` as a label selector string for listing its pods. */
export const formatPodLabelSelector = (object: KubeObject): string =>
  Object.entries(asRecord(asRecord(asRecord(object['spec'])['selector'])['matchLabels']))
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(',');

export const workloadReadsConfig = (workload: KubeObject | null, ref: Pick<ObjectRef, 'kind' | 'name'>): boolean =>
  listConfigNames(getWorkloadPodSpec(workload)).some((config) => isSameConfig(config, ref));

export const toPinnedImage = (image: string, pins: readonly ImagePin[] = []): string => {
  const digest = pins.find((pin) => pin.image === image)?.digest;
  return digest === undefined ? image : `${image}@${digest}`;
};

/** Replaces a workload's moving tags with the given builds. Any other object is returned as it is. */
export const withPinnedImages = (object: KubeObject, pins: readonly ImagePin[] = []): KubeObject => {
  if (pins.length === 0 || !isRollingWorkloadKind(object)) return object;
  const images = listWorkloadImages(object).map((entry) => ({ ...entry, image: toPinnedImage(entry.image, pins) }));
  return withWorkloadImages(object, images);
};

/**
 * Returns the image of an app's first container. Init containers and sidecars do not identify the app, because
 * databases and other apps use the same images.
 */
export const getAppImage = (app: KubeObject): string =>
  asString(asRecord(asArray(getWorkloadPodSpec(app)['containers'])[0])['image']) ?? '';

/**
 * The API groups that Deployments have belonged to. The HPA controller finds its target by group and kind, and ignores
 * the version.
 */
const DEPLOYMENT_API_GROUPS = ['apps', 'extensions', ''];

/** True for a HorizontalPodAutoscaler or a KEDA ScaledObject that scales this Deployment. */
export const autoscalerTargetsDeployment = (autoscaler: KubeObject, deployment: string): boolean => {
  const target = asRecord(asRecord(autoscaler['spec'])['scaleTargetRef']);
  const group = getApiGroup({ apiVersion: asString(target['apiVersion']) ?? '' });
  // In a KEDA ScaledObject, `scaleTargetRef.kind` defaults to Deployment.
  const kind = asString(target['kind']) ?? 'Deployment';
  return kind === 'Deployment' && target['name'] === deployment && DEPLOYMENT_API_GROUPS.includes(group);
};
