// Pure functions that decide which objects of a release must never be deleted, because they may hold user data.
import { configNamesOf, isSameConfig } from '../../kube/objects/config-names.ts';
import { hasJobEnded } from '../../kube/objects/job-outcome.ts';
import { groupOf, type KubeObject, type ResourceKind } from '../../kube/objects/objects.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import { annotationOf } from './apply.ts';
import { isJob, podSpecIn, selectsPodsOf } from './workloads.ts';

export const RESOURCE_POLICY = 'helm.sh/resource-policy';

type TypeMeta = Pick<ResourceKind, 'apiVersion' | 'kind'>;

/** Deleting a Namespace or a CRD deletes all objects in it or of its kind. */
const DATA_KINDS = ['PersistentVolumeClaim', 'PersistentVolume', 'Namespace', 'CustomResourceDefinition'];

/**
 * Only these kinds are known to be stateless. Any other kind may hold data, because a custom resource can represent a
 * whole database.
 */
const STATELESS_KINDS: Readonly<Record<string, readonly string[] | 'all'>> = {
  '': ['ConfigMap', 'Endpoints', 'LimitRange', 'ResourceQuota', 'Service', 'ServiceAccount'],
  apps: ['DaemonSet', 'Deployment', 'ReplicaSet'],
  batch: 'all',
  autoscaling: 'all',
  'autoscaling.k8s.io': 'all',
  'keda.sh': ['ScaledObject'],
  policy: 'all',
  'admissionregistration.k8s.io': 'all',
  'rbac.authorization.k8s.io': 'all',
  'networking.k8s.io': 'all',
  'gateway.networking.k8s.io': 'all',
  'networking.istio.io': 'all',
  'security.istio.io': 'all',
  'traefik.io': 'all',
  'monitoring.coreos.com': ['PodMonitor', 'PrometheusRule', 'ServiceMonitor'],
};

export const isStatelessKind = (type: TypeMeta): boolean => {
  const kinds = STATELESS_KINDS[groupOf(type)];
  return kinds === 'all' || kinds?.includes(type.kind) === true;
};

export const isDataKind = ({ kind }: TypeMeta): boolean => DATA_KINDS.includes(kind);

/** True if deleting an object of this kind could also delete a PersistentVolumeClaim. */
export const mayHoldClaims = (type: TypeMeta): boolean =>
  !isStatelessKind(type) && !(type.apiVersion === 'v1' && (type.kind === 'Secret' || type.kind === 'Pod'));

export const isMarkedKeep = (object: KubeObject): boolean =>
  annotationOf(object, RESOURCE_POLICY)?.trim().toLowerCase() === 'keep';

/**
 * True if Helm must not be allowed to delete this hook under its delete policy. Jobs and Pods are exempt from `keep`,
 * because they must be replaced to run again.
 */
export const isGuardedHook = (hook: KubeObject): boolean =>
  mayHoldClaims(hook) || (isMarkedKeep(hook) && !isJob(hook) && hook.kind !== 'Pod');

/**
 * True if a rollback must not replace this hook. A rollback protects more kinds than an upgrade does, such as Secrets.
 */
export const isRetainedHook = (hook: KubeObject): boolean =>
  isGuardedHook(hook) || (!isStatelessKind(hook) && hook.kind !== 'Pod');

/**
 * True for a StatefulSet whose PersistentVolumeClaims are deleted with it:
 * https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#persistentvolumeclaim-retention
 */
export const deletesItsClaims = ({ kind, spec }: KubeObject): boolean =>
  kind === 'StatefulSet' &&
  fieldsOf(fieldsOf(spec)['persistentVolumeClaimRetentionPolicy'])['whenDeleted'] === 'Delete' &&
  listOf(fieldsOf(spec)['volumeClaimTemplates']).length > 0;

export const hasActiveJobs = ({ kind, status }: KubeObject): boolean =>
  kind === 'CronJob' && listOf(fieldsOf(status)['active']).length > 0;

const workloadDependsOn = (workload: KubeObject, object: KubeObject): boolean => {
  const { kind, metadata } = object;
  const podSpec = podSpecIn(workload);
  if (kind === 'Service')
    return selectsPodsOf(object, workload) || fieldsOf(workload['spec'])['serviceName'] === metadata.name;
  if (kind === 'ServiceAccount') return podSpec['serviceAccountName'] === metadata.name;
  return configNamesOf(podSpec).some((config) => isSameConfig(config, { kind, name: metadata.name }));
};

/**
 * Takes the live objects that `helm rollback` would delete, and selects those that must be kept, along with the objects
 * that their pods depend on.
 */
export const selectRetained = (objects: readonly KubeObject[]): readonly KubeObject[] => {
  const retainedObjects = objects.filter(
    (object) =>
      !isStatelessKind(object) ||
      isMarkedKeep(object) ||
      hasActiveJobs(object) ||
      (isJob(object) && !hasJobEnded(object)),
  );
  return objects.filter((object) =>
    retainedObjects.some((other) => other === object || workloadDependsOn(other, object)),
  );
};
