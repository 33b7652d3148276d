// Makes the objects that the action writes for a chart look as if Helm had written them. Helm 4 uses server-side apply,
// which fails on any field that another manager owns:
// https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts

import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { OUR_MANAGER } from '../../kube/objects/field-managers.ts';
import { jsonPatch, testOf } from '../../kube/objects/json-patch.ts';
import { MANAGED_BY } from '../../kube/objects/managed.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import type { FieldConflict } from '../../ports/cluster.ts';
import { jsonFields } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { annotated, annotationOf, CREATED_BY, createRequest, patchRequest } from '../objects/apply.ts';
import { threeWayMerge, withoutValues, writable } from '../objects/merge.ts';
import { withEncodedData } from '../objects/secret-data.ts';

/** Helm uses the name of its binary as its field manager. */
const HELM_MANAGER = 'helm';
/**
 * On the first server-side apply of an object without `managedFields`, the API server assigns all its fields to this
 * manager.
 */
const UNKNOWN_MANAGER = 'before-first-apply';

export const RELEASE_NAME = 'meta.helm.sh/release-name';

/**
 * Helm adopts an existing object that has its release's annotations and label: https://github.com/helm/helm/pull/7649
 */
export const withReleaseMetadata = (object: KubeObject, release: string, namespace: string): KubeObject => {
  const annotatedObject = annotated(object, { [RELEASE_NAME]: release, 'meta.helm.sh/release-namespace': namespace });
  return {
    ...annotatedObject,
    metadata: { ...annotatedObject.metadata, labels: { ...annotatedObject.metadata.labels, [MANAGED_BY]: 'Helm' } },
  };
};

/** Builds the same server-side apply request that Helm 4 sends for an object. */
export const buildServerSideApply = (ref: ObjectRef, object: KubeObject, isForced: boolean): Request => ({
  verb: 'patch',
  ref,
  contentType: 'application/apply-patch+yaml',
  manager: HELM_MANAGER,
  ...(isForced && { isForced }),
  body: writable(object) as Json,
});

/**
 * This annotation lists the fields that the action wrote, without their values. A later attempt removes the fields that
 * its chart no longer has.
 */
export const WRITTEN_FIELDS = `${MARK_PREFIX}written-fields`;

export const describeFields = (object: KubeObject): string => JSON.stringify(withoutValues(withEncodedData(object)));

const mergeIntoLiveObject = (desired: KubeObject, live: KubeObject): KubeObject => {
  const writtenFields = jsonFields(annotationOf(live, WRITTEN_FIELDS) ?? '');
  // If the chart no longer has `data`, only the keys that the action wrote are removed, because other clients may have
  // added keys.
  return threeWayMerge(writtenFields, { ...('data' in writtenFields && { data: {} }), ...desired }, live);
};

/**
 * Builds the request that creates or updates an object under Helm's field manager. Returns null if no update is needed.
 */
export const buildWriteAsHelm = (
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  isServerSide: boolean,
): Request | null => {
  // `stringData` is converted to `data`, because a server-side apply never removes a key that was set through
  // `stringData`.
  if (isServerSide) return buildServerSideApply(ref, withEncodedData(desired), live !== null);
  const request =
    live === null ? createRequest(ref, desired) : patchRequest(ref, live, mergeIntoLiveObject(desired, live));
  return request && { ...request, manager: HELM_MANAGER };
};

/** Version bbafa646 of the action cleared the `managedFields` of the objects that it created before the canary. */
const wasCreatedBeforeCanary = (live: KubeObject): boolean => annotationOf(live, CREATED_BY) !== undefined;

/** Lists the field managers that represent the action, which `buildFieldHandOverPatch` removes. */
const listOwnFieldManagers = (live: KubeObject): readonly string[] =>
  wasCreatedBeforeCanary(live) ? [OUR_MANAGER, UNKNOWN_MANAGER] : [OUR_MANAGER];

/**
 * True if an earlier version of the action left the object's `managedFields` in a state in which Helm 4 cannot change
 * it.
 */
export const needsRepair = (live: KubeObject): boolean => {
  const { managedFields = [] } = live.metadata;
  return (
    wasCreatedBeforeCanary(live) &&
    (managedFields.length === 0 || managedFields.some(({ manager }) => manager === UNKNOWN_MANAGER))
  );
};

/**
 * Builds a patch that removes the action from the object's field managers. Returns null if there is nothing to remove
 * or repair.
 */
export const buildHandOver = (ref: ObjectRef, live: KubeObject): Request | null => {
  const { managedFields = [], resourceVersion = '' } = live.metadata;
  const otherManagers = managedFields.filter(({ manager = '' }) => !listOwnFieldManagers(live).includes(manager));
  if (otherManagers.length === managedFields.length && !needsRepair(live)) return null;
  // `managedFields` must not become empty, so Helm is listed as the owner of a label that it always sets.
  const placeholder = {
    manager: HELM_MANAGER,
    operation: 'Apply',
    apiVersion: ref.apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:labels': { [`f:${MANAGED_BY}`]: {} } } },
  };
  return jsonPatch(ref, [
    testOf('/metadata/resourceVersion', resourceVersion),
    {
      op: 'add',
      path: '/metadata/managedFields',
      value: (otherManagers.length === 0 ? [placeholder] : otherManagers) as Json,
    },
  ]);
};

/**
 * Selects the field conflicts that Helm will actually hit. Conflicts with the action are resolved by then.
 * `isMigrating` means that the release is moving from client-side to server-side apply, in which case Helm takes over
 * its own earlier fields.
 */
export const selectLastingConflicts = (
  live: KubeObject,
  conflicts: readonly FieldConflict[],
  isMigrating: boolean,
): readonly FieldConflict[] => {
  const resolvedManagers = [...listOwnFieldManagers(live), ...(isMigrating ? [HELM_MANAGER] : [])];
  return conflicts.filter(({ manager }) => !resolvedManagers.includes(manager));
};
