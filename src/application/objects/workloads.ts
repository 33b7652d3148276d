// Pod templates, images and readiness of the kinds that run pods.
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

type Typed = Pick<ResourceKind, 'apiVersion' | 'kind'>;

/** Whether it replaces its pods when its template changes. */
export const rollsPods = (type: Typed): boolean => groupOf(type) === 'apps' && type.kind !== 'ReplicaSet';
export const isJob = (type: Typed): boolean => groupOf(type) === 'batch' && type.kind === 'Job';

const templatePath = ({ kind }: Typed): readonly string[] =>
  kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];

export const podTemplateOf = (object: KubeObject | null): Fields =>
  object === null ? {} : templatePath(object).reduce<Fields>((parent, key) => fieldsOf(parent[key]), object);

export const podSpecIn = (object: KubeObject | null): Fields => fieldsOf(podTemplateOf(object)['spec']);

const withPath = (parent: Fields, [key, ...rest]: readonly string[], value: Fields): Fields =>
  key === undefined ? value : { ...parent, [key]: withPath(fieldsOf(parent[key]), rest, value) };

export const withPodSpec = (object: KubeObject, spec: Fields): KubeObject =>
  withPath(object, [...templatePath(object), 'spec'], spec) as KubeObject;

export const withPodAnnotation = (object: KubeObject, key: string, value: string): KubeObject => {
  const annotations = { ...fieldsOf(fieldsOf(podTemplateOf(object)['metadata'])['annotations']), [key]: value };
  return withPath(object, [...templatePath(object), 'metadata', 'annotations'], annotations) as KubeObject;
};

const LISTS = ['initContainers', 'containers'];

export const imagesOf = (object: KubeObject | null): readonly ContainerImage[] =>
  LISTS.flatMap((list) => listOf(podSpecIn(object)[list]).map(fieldsOf)).map(({ name, image }) => ({
    container: textOf(name) ?? '',
    image: textOf(image) ?? '',
  }));

export const withImages = (object: KubeObject, images: readonly ContainerImage[]): KubeObject => {
  const spec = podSpecIn(object);
  const set = (one: Fields): Fields => ({
    ...one,
    image: images.find(({ container }) => container === one['name'])?.image ?? one['image'],
  });
  const lists = LISTS.filter((list) => list in spec).map((list) => [list, listOf(spec[list]).map(fieldsOf).map(set)]);
  return withPodSpec(object, { ...spec, ...Object.fromEntries(lists) });
};

/** Every container that runs the repository of one of `images`, with that image. */
export const matchingImages = (object: KubeObject, images: readonly string[]): readonly ContainerImage[] =>
  imagesOf(object).flatMap(({ container, image: current }) => {
    const image = images.find((one) => repositoryOf(one) === repositoryOf(current));
    return image === undefined ? [] : [{ container, image }];
  });

export type Readiness = { readonly kind: 'ready' } | { readonly kind: 'waiting' | 'failed'; readonly why: string };

const READY: Readiness = { kind: 'ready' };

const counted = (wanted: number, updated: number, ready: number, toUpdate = wanted): Readiness =>
  updated >= toUpdate && ready >= wanted
    ? READY
    : { kind: 'waiting', why: `${updated} of ${wanted} pods updated, ${ready} ready` };

/** The conditions of `kubectl rollout status`. A workload that does not roll by itself is ready. */
export const readinessOf = (object: KubeObject): Readiness => {
  const [spec, status] = [fieldsOf(object['spec']), fieldsOf(object['status'])];
  const number = (key: string): number => countOf(status[key]) ?? 0;
  const strategy = fieldsOf(spec['updateStrategy']);
  if (spec['paused'] === true || strategy['type'] === 'OnDelete') return READY;
  if (number('observedGeneration') < (object.metadata.generation ?? 0))
    return { kind: 'waiting', why: 'its controller has not seen the change' };
  if (object.kind === 'DaemonSet')
    return counted(number('desiredNumberScheduled'), number('updatedNumberScheduled'), number('numberAvailable'));
  const wanted = countOf(spec['replicas']) ?? 1;
  const updated = number('updatedReplicas');
  if (object.kind === 'StatefulSet') {
    const partition = countOf(fieldsOf(strategy['rollingUpdate'])['partition']) ?? 0;
    return counted(wanted, updated, number('readyReplicas'), wanted - partition);
  }
  const old = Math.max(0, number('replicas') - updated);
  const state = counted(wanted, updated, Math.max(0, number('availableReplicas') - old));
  if (state.kind === 'ready' && old === 0) return READY;
  const why = state.kind === 'ready' ? `${old} old pods still running` : state.why;
  const isStuck =
    conditionOf(asKind('Deployment', object).status, 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  return isStuck ? { kind: 'failed', why: `${why} after progressDeadlineSeconds` } : { kind: 'waiting', why };
};

export const selectsPodsOf = (service: KubeObject, workload: KubeObject | null): boolean => {
  const selector = Object.entries(fieldsOf(fieldsOf(service['spec'])['selector']));
  const labels = fieldsOf(fieldsOf(podTemplateOf(workload)['metadata'])['labels']);
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
};

/** The label selector of its pods. */
export const podSelectorOf = (object: KubeObject): string =>
  Object.entries(fieldsOf(fieldsOf(fieldsOf(object['spec'])['selector'])['matchLabels']))
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(',');
