// Makes the objects that the action writes for a chart look as if Helm had written them. Helm 4 uses server-side apply,
// which fails on any field that another manager owns:
// https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts

import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { giveFieldsToOwners, isOwnFieldsEntry } from '../../../base/kube/field-owners.ts';
import { MANAGED_BY_LABEL } from '../../../base/kube/managed.ts';
import type { KubeObject, ManagedFieldsEntry, WriteRequest } from '../../../base/kube/objects.ts';
import { getObjectAnnotation } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { FieldConflict } from '../../../base/ports/cluster.ts';
import { isMisnamedOwnEntry, lacksFieldManager } from '../../../base/stored/upgrade/field-managers.ts';
import { parseJsonObject } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';
import { buildCreateRequest, buildMergePatchRequest, withAddedAnnotations } from '../objects/apply.ts';
import { reduceObjectToFieldNames, threeWayMerge, withoutServerSetFields } from '../objects/merge.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';

/** Helm uses the name of its binary as its field manager. */
const HELM_MANAGER = 'helm';

export const HELM_RELEASE_NAME_ANNOTATION = 'meta.helm.sh/release-name';

/**
 * Helm adopts an existing object that has its release's annotations and label: https://github.com/helm/helm/pull/7649
 */
export const withHelmReleaseMetadata = (object: KubeObject, release: string, namespace: string): KubeObject => {
  const annotatedObject = withAddedAnnotations(object, {
    [HELM_RELEASE_NAME_ANNOTATION]: release,
    'meta.helm.sh/release-namespace': namespace,
  });
  return {
    ...annotatedObject,
    metadata: {
      ...annotatedObject.metadata,
      labels: { ...annotatedObject.metadata.labels, [MANAGED_BY_LABEL]: 'Helm' },
    },
  };
};

/** Builds the same server-side apply request that Helm 4 sends for an object. */
export const buildHelmServerSideApplyRequest = (
  ref: ObjectRef,
  object: KubeObject,
  forcesConflicts: boolean,
): WriteRequest => ({
  verb: 'patch',
  ref,
  contentType: 'application/apply-patch+yaml',
  manager: HELM_MANAGER,
  ...(forcesConflicts && { forcesConflicts }),
  body: withoutServerSetFields(object) as Json,
});

/**
 * This annotation lists the fields that the action wrote to a chart's object, without their values. If the release is
 * tried again with a changed chart, the list shows which fields must be removed.
 */
export const WRITTEN_FIELDS_ANNOTATION = `${ANNOTATION_PREFIX}written-fields`;

export const serializeFieldNames = (object: KubeObject): string =>
  JSON.stringify(reduceObjectToFieldNames(withStringDataEncoded(object)));

const mergeIntoLiveObject = (desired: KubeObject, live: KubeObject): KubeObject => {
  const writtenFields = parseJsonObject(getObjectAnnotation(live, WRITTEN_FIELDS_ANNOTATION) ?? '');
  // If the chart no longer has `data`, only the keys that the action wrote are removed, because other clients may have
  // added keys.
  const hasEmptyData = desired['data'] === null || (desired['data'] === undefined && 'data' in writtenFields);
  return threeWayMerge(writtenFields, hasEmptyData ? { ...desired, data: {} } : desired, live);
};

/**
 * Builds the request that creates or updates an object under Helm's field manager. Returns null if no update is needed.
 */
export const buildWriteRequestAsHelmFieldManager = (
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  isServerSide: boolean,
): WriteRequest | null => {
  // `stringData` is converted to `data`, because a server-side apply never removes a key that was set through
  // `stringData`.
  if (isServerSide) return buildHelmServerSideApplyRequest(ref, withStringDataEncoded(desired), live !== null);
  const request =
    live === null
      ? buildCreateRequest(ref, desired)
      : buildMergePatchRequest(ref, live, mergeIntoLiveObject(desired, live));
  return request && { ...request, manager: HELM_MANAGER };
};

/** True for a manager under which the action's own writes to this object are recorded. */
const isOwnManager = (live: KubeObject, entry: ManagedFieldsEntry): boolean =>
  isOwnFieldsEntry(entry) || isMisnamedOwnEntry(live, entry);

export const isHelmFieldsEntry = ({ manager }: ManagedFieldsEntry): boolean => manager === HELM_MANAGER;

/** Returns the `managedFields` of a chart's object without the action, even if Helm has never written the object. */
export const giveChartFieldsToOwners = (
  live: KubeObject,
  owners: readonly ManagedFieldsEntry[] = [],
): readonly ManagedFieldsEntry[] => {
  const entries = giveFieldsToOwners(live, owners);
  const otherEntries = entries.filter((entry) => !isOwnManager(live, entry));
  if (otherEntries.length > 0 || (entries.length === 0 && !lacksFieldManager(live))) return otherEntries;
  // If no other field manager remains, Helm is listed as the owner of a label that it always sets, because
  // `managedFields` must not become empty.
  const fieldsV1 = { 'f:metadata': { 'f:labels': { [`f:${MANAGED_BY_LABEL}`]: {} } } };
  return [{ manager: HELM_MANAGER, operation: 'Apply', apiVersion: live.apiVersion, fieldsType: 'FieldsV1', fieldsV1 }];
};

/**
 * Selects the field conflicts that Helm's server-side apply will actually hit. Conflicts with the action's own field
 * manager do not count, because that manager is removed before Helm runs. With `isMigrating`, the release is moving
 * from client-side to server-side apply. Conflicts with Helm's own earlier fields then do not count either, because
 * Helm takes those over.
 */
export const selectRemainingFieldConflicts = (
  live: KubeObject,
  conflicts: readonly FieldConflict[],
  isMigrating: boolean,
): readonly FieldConflict[] =>
  conflicts.filter((conflict) => !isOwnManager(live, conflict) && !(isMigrating && isHelmFieldsEntry(conflict)));
