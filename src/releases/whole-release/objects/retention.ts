// Pure functions that decide which objects of a release must never be deleted, because they may hold user data.
import { OWN_FIELD_MANAGER } from '../../../base/kube/field-managers.ts';
import { hasJobEnded } from '../../../base/kube/job-outcome.ts';
import { getApiGroup, getObjectAnnotation, type KubeObject, withSpecFields } from '../../../base/kube/objects.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import {
  getWorkloadPodSpec,
  getWorkloadPodTemplate,
  isJobKind,
  isRollingWorkloadKind,
  serviceSelectsWorkload,
} from '../../../base/kube/workloads.ts';
import { asArray, asCount, asRecord, asRecordArray, isRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { networkPolicySelectsPods } from '../../../core/workloads/policies.ts';
import { refersToObject } from './references.ts';
import { getReplicaCount } from './replicas.ts';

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

const listOrdinals = (statefulSet: KubeObject): readonly number[] => {
  const start = asCount(asRecord(asRecord(statefulSet['spec'])['ordinals'])['start']) ?? 0;
  return Array.from({ length: getReplicaCount(statefulSet) }, (_, index) => start + index);
};

/** Lists the names of the claims that a StatefulSet's pods use. */
export const listStatefulSetClaims = (object: KubeObject, ordinals = listOrdinals(object)): readonly string[] =>
  asRecordArray(asRecord(object['spec'])['volumeClaimTemplates']).flatMap(({ metadata }) =>
    ordinals.map((ordinal) => `${asRecord(metadata)['name']}-${object.metadata.name}-${ordinal}`),
  );

/** Lists the claims that Kubernetes deletes if an update removes pods from a StatefulSet with `whenScaled: Delete`. */
export const listClaimsDeletedByScaleDown = (live: KubeObject, updated: KubeObject): readonly string[] => {
  const { whenScaled } = asRecord(asRecord(updated['spec'])['persistentVolumeClaimRetentionPolicy']);
  if (live.kind !== 'StatefulSet' || whenScaled !== 'Delete') return [];
  const remainingOrdinals = new Set(listOrdinals(updated));
  const removedOrdinals = listOrdinals(live).filter((ordinal) => !remainingOrdinals.has(ordinal));
  return listStatefulSetClaims(live, removedOrdinals);
};

/** Returns a StatefulSet's manifest with the pods that it has now. */
export const withLivePods = (manifest: KubeObject, live: KubeObject): KubeObject =>
  withSpecFields(manifest, { replicas: getReplicaCount(live), ordinals: asRecord(live['spec'])['ordinals'] });

export const hasActiveJobs = ({ kind, status }: KubeObject): boolean =>
  kind === 'CronJob' && asArray(asRecord(status)['active']).length > 0;

/** Keeps the fields that a rollback must not put back, because data would be lost with them. */
export const withDataPreserved = (restored: KubeObject, live: KubeObject | null): KubeObject => {
  if (live === null || live.kind === 'Namespace') return restored;
  // A claim cannot shrink, and an earlier CRD would drop the fields and versions in which objects have stored data.
  if (isDataHoldingKind(live)) return { ...restored, spec: live['spec'] };
  const { volumeClaimTemplates, ordinals } = asRecord(live['spec']);
  if (live.kind !== 'StatefulSet' || asArray(volumeClaimTemplates).length === 0) return restored;
  const replicas = getReplicaCount(restored) < getReplicaCount(live) && { replicas: getReplicaCount(live) };
  return withSpecFields(restored, { volumeClaimTemplates, ...replicas, ...(isRecord(ordinals) && { ordinals }) });
};

/** The field managers that write a release's files. Any other manager of a ConfigMap's keys is an app or a person. */
const DEPLOYING_MANAGERS = [OWN_FIELD_MANAGER, 'helm', 'kubectl', 'kubectl-client-side-apply', 'before-first-apply'];

export const holdsDataOfOthers = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'ConfigMap' &&
  (metadata.managedFields ?? []).some(
    ({ manager = '', fieldsV1 }) =>
      !DEPLOYING_MANAGERS.includes(manager) && ['f:data', 'f:binaryData'].some((key) => key in asRecord(fieldsV1)),
  );

/** The other volumes are lost whenever a pod is replaced, or only show config. */
const mountsLastingVolume = (object: KubeObject): boolean =>
  isRollingWorkloadKind(object) &&
  asArray(getWorkloadPodSpec(object)['volumes']).some((volume) =>
    ['persistentVolumeClaim', 'hostPath', 'nfs'].some((type) => type in asRecord(volume)),
  );

const mayHoldData = (object: KubeObject): boolean =>
  !isStatelessKind(object) ||
  hasKeepResourcePolicy(object) ||
  holdsDataOfOthers(object) ||
  mountsLastingVolume(object) ||
  hasActiveJobs(object) ||
  (isJobKind(object) && !hasJobEnded(object));

const policySelectsWorkload = (policy: KubeObject, workload: KubeObject): boolean => {
  const template = getWorkloadPodTemplate(workload);
  return 'spec' in template && networkPolicySelectsPods(policy, asStringMap(asRecord(template['metadata'])['labels']));
};

/** True if the kept objects need this one. Access stays only if none of the `others` gets it too. */
const isNeededByKeptObjects = (
  object: KubeObject,
  kept: readonly KubeObject[],
  others: readonly KubeObject[],
): boolean => {
  if (kept.some((user) => refersToObject(user, object))) return true;
  if (object.kind === 'Service') return kept.some((workload) => serviceSelectsWorkload(object, workload));
  if (isRollingWorkloadKind(object))
    return kept.some((service) => service.kind === 'Service' && serviceSelectsWorkload(service, object));
  if (object.kind === 'NetworkPolicy') {
    const isSelected = (workload: KubeObject): boolean => policySelectsWorkload(object, workload);
    return kept.some(isSelected) && !others.some(isSelected);
  }
  const isKeptAccount = ({ kind, name, namespace }: UnknownRecord): boolean =>
    kept.some(
      (account) =>
        account.kind === kind &&
        account.metadata.name === name &&
        (!namespace || (account.metadata.namespace ?? namespace) === namespace),
    );
  const subjects = asArray(object['subjects']).map(asRecord);
  return subjects.length > 0 && subjects.every(isKeptAccount);
};

/** Returns the objects in `kept`, and those of the candidates that they need, directly or through another. */
export const withNeededObjects = (
  kept: readonly KubeObject[],
  candidates: readonly KubeObject[],
  others: readonly KubeObject[] = [],
): readonly KubeObject[] => {
  const needed = candidates.filter((object) => !kept.includes(object) && isNeededByKeptObjects(object, kept, others));
  return needed.length === 0 ? kept : withNeededObjects([...kept, ...needed], candidates, others);
};

/** Selects, of the objects that a release created, those that may hold data or are in use, with what they need. */
export const selectObjectsToKeep = (
  created: readonly KubeObject[],
  others: readonly KubeObject[],
): readonly KubeObject[] =>
  withNeededObjects(
    created.filter((object) => mayHoldData(object) || others.some((user) => refersToObject(user, object))),
    created,
    others,
  );
