// Reads a Deployment into the fields that a rollout needs.
import { asKind, type BuiltIn } from '../../../kube/objects/built-in.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { entriesOf } from '../../../kube/objects/pods.ts';
import { type LabelSelector, selectorOf, texts } from '../../../kube/objects/selecting.ts';
import { countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';

/** The objects of a list; what is none reads as an empty one. */
export const items = (value: unknown): readonly Fields[] => listOf(value).map(fieldsOf);

export { type LabelSelector, selectorOf, texts };

/** The value as JSON, `undefined` members left out. */
export const toJson = (value: unknown): Json => {
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return value;
  if (Array.isArray(value)) return value.map(toJson);
  if (!isFields(value)) return null;
  const known = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(known.map(([name, member]) => [name, toJson(member)]));
};

/** The fields without the named ones. */
export const without = (value: Fields, names: ReadonlySet<string>): Fields =>
  Object.fromEntries(Object.entries(value).filter(([name]) => !names.has(name)));

/** Hostile text fit for one line of a message: no control or format characters, at most 300 characters. Not escaped. */
export const plain = (hostile: string): string => {
  const line = [...hostile.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim()];
  return line.length <= 300 ? line.join('') : `${line.slice(0, 299).join('')}…`;
};

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly list: 'containers' | 'initContainers';
  readonly index: number;
}

/** What the rollout needs of a Deployment. Counts that the API server omits are 0; `replicas` is 1 as it defaults. */
export interface Deployment {
  readonly object: KubeObject;
  readonly name: string;
  readonly uid: string;
  readonly replicas: number;
  readonly paused: boolean;
  readonly selector: LabelSelector;
  readonly template: Fields;
  readonly labels: Readonly<Record<string, string>>;
  readonly containers: readonly Container[];
  readonly strategy: NonNullable<NonNullable<BuiltIn<'Deployment'>['spec']>['strategy']>;
  readonly status: DeploymentStatus;
}

export interface DeploymentStatus {
  /** The controller has seen the current generation: the counts below are about it. */
  readonly observed: boolean;
  /** Pods that are not terminating, of all templates. */
  readonly replicas: number;
  /** Pods of the current template. */
  readonly updated: number;
  readonly ready: number;
  /** Ready for `minReadySeconds`. */
  readonly available: number;
  readonly conditions: NonNullable<NonNullable<BuiltIn<'Deployment'>['status']>['conditions']>;
}

/** Containers in the order of the template, and then its init containers: names are unique over both. */
export const containersOf = (podSpec: Fields): readonly Container[] =>
  (['containers', 'initContainers'] as const).flatMap((list) =>
    items(podSpec[list]).map((container, index) => ({
      name: textOf(container['name']) ?? '',
      image: textOf(container['image']) ?? '',
      list,
      index,
    })),
  );

const statusOf = (object: KubeObject): DeploymentStatus => {
  const { status } = asKind('Deployment', object);
  return {
    observed: (countOf(status?.observedGeneration) ?? 0) >= (object.metadata.generation ?? 0),
    replicas: countOf(status?.replicas) ?? 0,
    updated: countOf(status?.updatedReplicas) ?? 0,
    ready: countOf(status?.readyReplicas) ?? 0,
    available: countOf(status?.availableReplicas) ?? 0,
    conditions: entriesOf(status?.conditions),
  };
};

/** Also reads ReplicaSets and Argo Rollouts, which share these fields: so counts are still checked. */
export const deploymentOf = (object: KubeObject): Deployment => {
  const { spec } = asKind('Deployment', object);
  const template = fieldsOf(spec?.template);
  return {
    object,
    name: object.metadata.name,
    uid: object.metadata.uid ?? '',
    replicas: countOf(spec?.replicas) ?? 1,
    paused: spec?.paused === true,
    selector: selectorOf(spec?.selector),
    template,
    labels: texts(fieldsOf(template['metadata'])['labels']),
    containers: containersOf(fieldsOf(template['spec'])),
    strategy: spec?.strategy ?? {},
    status: statusOf(object),
  };
};

/** The message of a Deployment condition that has this status; null when it has another or none. */
export const conditionMessage = (
  status: DeploymentStatus,
  type: string,
  value: 'True' | 'False',
  reason: string | null = null,
): string | null => {
  const condition = status.conditions.find((one) => one.type === type && one.status === value);
  if (condition === undefined || (reason !== null && condition.reason !== reason)) return null;
  return textOf(condition.message) ?? textOf(condition.reason) ?? '';
};

/** Every pod is of the current template, ready and available; none of an older one is left, terminating ones excepted. */
export const isRolledOut = ({ replicas, status }: Deployment): boolean =>
  status.observed &&
  status.updated === replicas &&
  status.replicas === replicas &&
  status.ready === replicas &&
  status.available === replicas;

const rounded = (value: unknown, of: number, round: (value: number) => number): number => {
  const written = value ?? '25%';
  if (typeof written === 'number') return written;
  const [, percent] = /^(\d+)%$/.exec(String(written)) ?? [];
  return percent === undefined ? of : round((Number(percent) / 100) * of);
};

export const isRecreate = ({ strategy }: Pick<Deployment, 'strategy'>): boolean => strategy.type === 'Recreate';

/**
 * How many pods an update may take away, and add, at once (ResolveFenceposts of the Deployment controller: where both come
 * to zero, one may be unavailable).
 */
export const fenceposts = (
  deployment: Pick<Deployment, 'strategy' | 'replicas'>,
): { readonly unavailable: number; readonly surge: number } => {
  const { strategy, replicas } = deployment;
  if (isRecreate(deployment)) return { unavailable: replicas, surge: 0 };

  const unavailable = rounded(strategy.rollingUpdate?.maxUnavailable, replicas, Math.floor);
  const surge = rounded(strategy.rollingUpdate?.maxSurge, replicas, Math.ceil);
  return { unavailable: unavailable === 0 && surge === 0 ? 1 : unavailable, surge };
};
