// Reads and updates the pod template, images and readiness of the workload kinds that run pods.
import { asKind } from '../../kube/objects/built-in.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import { DEPLOYMENT, groupOf, type KubeObject, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ContainerImage } from '../../rollout/model/plan.ts';
import { countOf, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

export const FOLLOWER_KINDS: readonly (ResourceKind & { readonly short: string })[] = [
  { ...DEPLOYMENT, short: 'deploy' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets', short: 'sts' },
  { apiVersion: 'apps/v1', kind: 'DaemonSet', plural: 'daemonsets', short: 'ds' },
  { apiVersion: 'batch/v1', kind: 'CronJob', plural: 'cronjobs', short: 'cj' },
];

type TypeMeta = Pick<ResourceKind, 'apiVersion' | 'kind'>;

/** True for a workload kind that replaces its pods when its pod template changes. */
export const rollsPods = (type: TypeMeta): boolean => groupOf(type) === 'apps' && type.kind !== 'ReplicaSet';
export const isJob = (type: TypeMeta): boolean => groupOf(type) === 'batch' && type.kind === 'Job';

const getPodTemplatePath = ({ kind }: TypeMeta): readonly string[] =>
  kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];

export const podTemplateOf = (object: KubeObject | null): Fields =>
  object === null ? {} : getPodTemplatePath(object).reduce<Fields>((parent, key) => fieldsOf(parent[key]), object);

export const podSpecIn = (object: KubeObject | null): Fields => fieldsOf(podTemplateOf(object)['spec']);

const withValueAtPath = (parent: Fields, [key, ...rest]: readonly string[], value: Fields): Fields =>
  key === undefined ? value : { ...parent, [key]: withValueAtPath(fieldsOf(parent[key]), rest, value) };

export const withPodSpec = (object: KubeObject, spec: Fields): KubeObject =>
  withValueAtPath(object, [...getPodTemplatePath(object), 'spec'], spec) as KubeObject;

export const withPodAnnotation = (object: KubeObject, key: string, value: string): KubeObject => {
  const annotations = { ...fieldsOf(fieldsOf(podTemplateOf(object)['metadata'])['annotations']), [key]: value };
  return withValueAtPath(object, [...getPodTemplatePath(object), 'metadata', 'annotations'], annotations) as KubeObject;
};

const CONTAINER_LIST_KEYS = ['initContainers', 'containers'];

export const imagesOf = (object: KubeObject | null): readonly ContainerImage[] =>
  CONTAINER_LIST_KEYS.flatMap((list) => listOf(podSpecIn(object)[list]).map(fieldsOf)).map(({ name, image }) => ({
    container: textOf(name) ?? '',
    image: textOf(image) ?? '',
  }));

export const withImages = (object: KubeObject, images: readonly ContainerImage[]): KubeObject => {
  const spec = podSpecIn(object);
  const withNewImage = (containerSpec: Fields): Fields => ({
    ...containerSpec,
    image: images.find(({ container }) => container === containerSpec['name'])?.image ?? containerSpec['image'],
  });
  const lists = CONTAINER_LIST_KEYS.filter((list) => list in spec).map((list) => [
    list,
    listOf(spec[list]).map(fieldsOf).map(withNewImage),
  ]);
  return withPodSpec(object, { ...spec, ...Object.fromEntries(lists) });
};

/** Finds each container that runs the repository of one of `images`, and pairs it with that image. */
export const matchingImages = (object: KubeObject, images: readonly string[]): readonly ContainerImage[] =>
  imagesOf(object).flatMap(({ container, image: currentImage }) => {
    const image = images.find((candidate) => repositoryOf(candidate) === repositoryOf(currentImage));
    return image === undefined ? [] : [{ container, image }];
  });

export type Readiness = { readonly kind: 'ready' } | { readonly kind: 'waiting' | 'failed'; readonly why: string };

const READY: Readiness = { kind: 'ready' };

const getReadinessFromPodCounts = (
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
export const readinessOf = (object: KubeObject): Readiness => {
  const [spec, status] = [fieldsOf(object['spec']), fieldsOf(object['status'])];
  const readStatusCount = (key: string): number => countOf(status[key]) ?? 0;
  const strategy = fieldsOf(spec['updateStrategy']);
  if (spec['paused'] === true || strategy['type'] === 'OnDelete') return READY;
  if (readStatusCount('observedGeneration') < (object.metadata.generation ?? 0))
    return { kind: 'waiting', why: 'its controller has not seen the change' };
  if (object.kind === 'DaemonSet')
    return getReadinessFromPodCounts(
      readStatusCount('desiredNumberScheduled'),
      readStatusCount('updatedNumberScheduled'),
      readStatusCount('numberAvailable'),
    );
  const desiredPods = countOf(spec['replicas']) ?? 1;
  const updatedPods = readStatusCount('updatedReplicas');
  if (object.kind === 'StatefulSet') {
    const partition = countOf(fieldsOf(strategy['rollingUpdate'])['partition']) ?? 0;
    return getReadinessFromPodCounts(
      desiredPods,
      updatedPods,
      readStatusCount('readyReplicas'),
      desiredPods - partition,
    );
  }
  const oldPods = Math.max(0, readStatusCount('replicas') - updatedPods);
  const state = getReadinessFromPodCounts(
    desiredPods,
    updatedPods,
    Math.max(0, readStatusCount('availableReplicas') - oldPods),
  );
  if (state.kind === 'ready' && oldPods === 0) return READY;
  const why = state.kind === 'ready' ? `${oldPods} old pods still running` : state.why;
  const isStuck =
    conditionOf(asKind('Deployment', object).status, 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  return isStuck ? { kind: 'failed', why: `${why} after progressDeadlineSeconds` } : { kind: 'waiting', why };
};

export const selectsPodsOf = (service: KubeObject, workload: KubeObject | null): boolean => {
  const selector = Object.entries(fieldsOf(fieldsOf(service['spec'])['selector']));
  const labels = fieldsOf(fieldsOf(podTemplateOf(workload)['metadata'])['labels']);
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
};

/** Formats a workload's `matchLabels` as a label selector string for listing its pods. */
export const podSelectorOf = (object: KubeObject): string =>
  Object.entries(fieldsOf(fieldsOf(fieldsOf(object['spec'])['selector'])['matchLabels']))
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(',');
