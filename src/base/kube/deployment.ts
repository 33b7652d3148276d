// Reads a Deployment into the fields that a rollout needs.

import { asCount, asRecord, asRecordArray, asString, type UnknownRecord } from '../util/shape.ts';
import type { Ms } from '../util/units.ts';
import { asBuiltInKind, type BuiltIn } from './built-in.ts';
import { findStatusCondition } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { listObjectItems } from './pods.ts';
import { asStringMap, type LabelSelector, parseKubeLabelSelector } from './selecting.ts';

export interface ContainerEntry {
  readonly name: string;
  readonly image: string;
  /** The field of the pod spec in which the container is listed, at position `index`. */
  readonly podSpecField: 'containers' | 'initContainers';
  readonly index: number;
}

/**
 * The fields of a Deployment that a rollout uses. Counts that the API server omits are 0, and `replicas` defaults to 1.
 */
export interface Deployment {
  readonly object: KubeObject;
  readonly name: string;
  readonly uid: string;
  readonly replicas: number;
  readonly paused: boolean;
  readonly selector: LabelSelector;
  readonly template: UnknownRecord;
  readonly labels: Readonly<Record<string, string>>;
  readonly containers: readonly ContainerEntry[];
  readonly strategy: NonNullable<NonNullable<BuiltIn<'Deployment'>['spec']>['strategy']>;
  readonly status: DeploymentStatus;
}

export interface DeploymentStatus {
  /** True if the Deployment controller has observed the current generation, so the status counts are up to date. */
  readonly isGenerationObserved: boolean;
  /** The number of pods that are not terminating, across all pod templates. */
  readonly replicas: number;
  /** The number of pods that have the current pod template. */
  readonly updated: number;
  readonly ready: number;
  readonly availableReplicas: number;
  readonly conditions: NonNullable<NonNullable<BuiltIn<'Deployment'>['status']>['conditions']>;
}

/** Lists the containers in template order, followed by the init containers. Names are unique across both lists. */
export const listPodSpecContainers = (podSpec: UnknownRecord): readonly ContainerEntry[] =>
  (['containers', 'initContainers'] as const).flatMap((podSpecField) =>
    asRecordArray(podSpec[podSpecField]).map((container, index) => ({
      name: asString(container['name']) ?? '',
      image: asString(container['image']) ?? '',
      podSpecField,
      index,
    })),
  );

const readDeploymentStatus = (object: KubeObject): DeploymentStatus => {
  const { status } = asBuiltInKind('Deployment', object);
  return {
    isGenerationObserved: (asCount(status?.observedGeneration) ?? 0) >= (object.metadata.generation ?? 0),
    replicas: asCount(status?.replicas) ?? 0,
    updated: asCount(status?.updatedReplicas) ?? 0,
    ready: asCount(status?.readyReplicas) ?? 0,
    availableReplicas: asCount(status?.availableReplicas) ?? 0,
    conditions: listObjectItems(status?.conditions),
  };
};

/**
 * Reads a Deployment into the fields that a rollout uses. ReplicaSets and Argo Rollouts share these fields and are
 * accepted too. Each count is therefore validated, instead of being assumed to follow the Deployment schema.
 */
export const parseDeployment = (object: KubeObject): Deployment => {
  const { spec } = asBuiltInKind('Deployment', object);
  const template = asRecord(spec?.template);
  return {
    object,
    name: object.metadata.name,
    uid: object.metadata.uid ?? '',
    replicas: asCount(spec?.replicas) ?? 1,
    paused: spec?.paused === true,
    selector: parseKubeLabelSelector(spec?.selector),
    template,
    labels: asStringMap(asRecord(template['metadata'])['labels']),
    containers: listPodSpecContainers(asRecord(template['spec'])),
    strategy: spec?.strategy ?? {},
    status: readDeploymentStatus(object),
  };
};

/**
 * Returns the message of the Deployment condition with this type and status, and this reason if one is given. Returns
 * null if there is no such condition.
 */
export const findConditionMessage = (
  status: DeploymentStatus,
  type: string,
  value: 'True' | 'False',
  reason: string | null = null,
): string | null => {
  const condition = status.conditions.find((candidate) => candidate.type === type && candidate.status === value);
  if (condition === undefined || (reason !== null && condition.reason !== reason)) return null;
  return asString(condition.message) ?? asString(condition.reason) ?? '';
};

/**
 * True if every pod has the current template and is ready and available. Old pods may remain only if they are
 * terminating.
 */
export const isDeploymentRolledOut = ({ replicas, status }: Deployment): boolean =>
  status.isGenerationObserved &&
  status.updated === replicas &&
  status.replicas === replicas &&
  status.ready === replicas &&
  status.availableReplicas === replicas;

const resolveIntOrPercent = (value: unknown, total: number, round: (value: number) => number): number => {
  const intOrPercent = value ?? '25%';
  if (typeof intOrPercent === 'number') return intOrPercent;
  const [, percent] = /^(\d+)%$/.exec(String(intOrPercent)) ?? [];
  return percent === undefined ? total : round((Number(percent) / 100) * total);
};

export const usesRecreateStrategy = ({ strategy }: Pick<Deployment, 'strategy'>): boolean =>
  strategy.type === 'Recreate';

/**
 * Computes how many pods a Deployment's update may remove and add at once. As in the Deployment controller's
 * `ResolveFenceposts`, one pod may be unavailable if both values round to zero.
 */
export const resolveUpdateLimits = (
  deployment: Pick<Deployment, 'strategy' | 'replicas'>,
): { readonly unavailable: number; readonly surge: number } => {
  const { strategy, replicas } = deployment;
  if (usesRecreateStrategy(deployment)) return { unavailable: replicas, surge: 0 };

  const unavailable = resolveIntOrPercent(strategy.rollingUpdate?.maxUnavailable, replicas, Math.floor);
  const surge = resolveIntOrPercent(strategy.rollingUpdate?.maxSurge, replicas, Math.ceil);
  return { unavailable: unavailable === 0 && surge === 0 ? 1 : unavailable, surge };
};

export const hasReadyReplicas = (workload: KubeObject): boolean => parseDeployment(workload).status.ready > 0;

/** Returns a ReplicaSet's revision number, or 0 if the annotation is missing. */
export const getReplicaSetRevision = ({ metadata }: KubeObject): number =>
  Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0) || 0;

/**
 * Returns when the last update had all its pods available, or null if it never had. A later outage does not change that.
 * https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#complete-deployment
 */
export const findUpdateCompletionTime = (deployment: KubeObject): Ms | null => {
  const { reason, lastUpdateTime } = findStatusCondition(deployment['status'], 'Progressing') ?? {};
  return reason === 'NewReplicaSetAvailable' ? Date.parse(String(lastUpdateTime)) : null;
};

/** True if the last update has begun, but never had all its pods available. */
export const isUpdateUnfinished = (deployment: KubeObject): boolean => {
  // If a quota refuses the first pod of a reused ReplicaSet, the condition still describes the update before it.
  const { status } = parseDeployment(deployment);
  if (status.replicas > status.updated) return true;
  const { reason } = findStatusCondition(deployment['status'], 'Progressing') ?? {};
  return ['NewReplicaSetCreated', 'FoundNewReplicaSet', 'ReplicaSetUpdated', 'ProgressDeadlineExceeded'].includes(
    String(reason),
  );
};
