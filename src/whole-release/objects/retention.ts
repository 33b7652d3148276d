// Pure functions that decide which objects of a release must never be deleted, because they may hold user data.
import { isSameConfigMapOrSecret, listReferencedConfigMapsAndSecrets } from '../../kube/objects/config-names.ts';
import { hasJobEnded } from '../../kube/objects/job-outcome.ts';
import { getApiGroup, type KubeObject, type ResourceKind } from '../../kube/objects/objects.ts';
import { asArray, asRecord } from '../../util/shape.ts';
import { getObjectAnnotation } from './apply.ts';
import { getWorkloadPodSpec, isJobKind, serviceSelectsWorkload } from './workloads.ts';

export const HELM_RESOURCE_POLICY_ANNOTATION = 'helm.sh/resource-policy';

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
  const kinds = STATELESS_KINDS[getApiGroup(type)];
  return kinds === 'all' || kinds?.includes(type.kind) === true;
};

export const isDataHoldingKind = ({ kind }: TypeMeta): boolean => DATA_KINDS.includes(kind);

/** True if deleting an object of this kind could also delete a PersistentVolumeClaim. */
export const mayOwnVolumeClaims = (type: TypeMeta): boolean =>
  !isStatelessKind(type) && !(type.apiVersion === 'v1' && (type.kind === 'Secret' || type.kind === 'Pod'));

export const hasKeepResourcePolicy = (object: KubeObject): boolean =>
  getObjectAnnotation(object, HELM_RESOURCE_POLICY_ANNOTATION)?.trim().toLowerCase() === 'keep';

/**
 * True if Helm must not delete this hook under its delete policy, because the hook may own volumes or has
 * `helm.sh/resource-policy: keep`. That annotation is ignored on Jobs and Pods, because they must be replaced to run
 * again.
 */
export const isHookProtectedFromDeletion = (hook: KubeObject): boolean =>
  mayOwnVolumeClaims(hook) || (hasKeepResourcePolicy(hook) && !isJobKind(hook) && hook.kind !== 'Pod');

/**
 * True if a rollback must not delete and recreate this Helm hook. A rollback protects more kinds than an upgrade does,
 * for example Secrets.
 */
export const isHookRetainedOnRollback = (hook: KubeObject): boolean =>
  isHookProtectedFromDeletion(hook) || (!isStatelessKind(hook) && hook.kind !== 'Pod');

/**
 * True for a StatefulSet whose PersistentVolumeClaims are deleted with it:
 * https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#persistentvolumeclaim-retention
 */
export const isStatefulSetThatDeletesItsPvcs = ({ kind, spec }: KubeObject): boolean =>
  kind === 'StatefulSet' &&
  asRecord(asRecord(spec)['persistentVolumeClaimRetentionPolicy'])['whenDeleted'] === 'Delete' &&
  asArray(asRecord(spec)['volumeClaimTemplates']).length > 0;

export const hasActiveJobs = ({ kind, status }: KubeObject): boolean =>
  kind === 'CronJob' && asArray(asRecord(status)['active']).length > 0;

const workloadDependsOn = (workload: KubeObject, object: KubeObject): boolean => {
  const { kind, metadata } = object;
  const podSpec = getWorkloadPodSpec(workload);
  if (kind === 'Service')
    return serviceSelectsWorkload(object, workload) || asRecord(workload['spec'])['serviceName'] === metadata.name;
  if (kind === 'ServiceAccount') return podSpec['serviceAccountName'] === metadata.name;
  return listReferencedConfigMapsAndSecrets(podSpec).some((config) =>
    isSameConfigMapOrSecret(config, { kind, name: metadata.name }),
  );
};

/**
 * Takes the live objects that `helm rollback` would delete, and selects those that must be kept, along with the objects
 * that their pods depend on.
 */
export const selectObjectsToKeepOnHelmRollback = (objects: readonly KubeObject[]): readonly KubeObject[] => {
  const retainedObjects = objects.filter(
    (object) =>
      !isStatelessKind(object) ||
      hasKeepResourcePolicy(object) ||
      hasActiveJobs(object) ||
      (isJobKind(object) && !hasJobEnded(object)),
  );
  return objects.filter((object) =>
    retainedObjects.some((other) => other === object || workloadDependsOn(other, object)),
  );
};
