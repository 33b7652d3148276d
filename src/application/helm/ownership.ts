// Makes the objects that the action writes for a chart look as if Helm had written them. Helm 4 applies on the server,
// and fails on any field that another manager set: https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts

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

/** Helm uses the name of its binary. */
const HELM_MANAGER = 'helm';
/** At the first apply of an object without `managedFields`, the API server gives all its fields to this manager. */
const UNKNOWN_MANAGER = 'before-first-apply';

export const RELEASE_NAME = 'meta.helm.sh/release-name';

/** Helm adopts an object that names its release: https://github.com/helm/helm/pull/7649 */
export const withReleaseMetadata = (object: KubeObject, release: string, namespace: string): KubeObject => {
  const owned = annotated(object, { [RELEASE_NAME]: release, 'meta.helm.sh/release-namespace': namespace });
  return { ...owned, metadata: { ...owned.metadata, labels: { ...owned.metadata.labels, [MANAGED_BY]: 'Helm' } } };
};

/** The request that Helm 4 sends for an object. */
export const buildServerSideApply = (ref: ObjectRef, object: KubeObject, isForced: boolean): Request => ({
  verb: 'patch',
  ref,
  contentType: 'application/apply-patch+yaml',
  manager: HELM_MANAGER,
  ...(isForced && { isForced }),
  body: writable(object) as Json,
});

/** The fields that the action wrote, without their values. A later attempt removes those that its chart no longer has. */
export const WRITTEN_FIELDS = `${MARK_PREFIX}written-fields`;

export const describeFields = (object: KubeObject): string => JSON.stringify(withoutValues(withEncodedData(object)));

const mergeIntoLive = (desired: KubeObject, live: KubeObject): KubeObject => {
  const written = jsonFields(annotationOf(live, WRITTEN_FIELDS) ?? '');
  // A map that the chart no longer has may have entries of others.
  return threeWayMerge(written, { ...('data' in written && { data: {} }), ...desired }, live);
};

/** Creates or updates an object under Helm's field manager. Returns null if nothing differs. */
export const buildWriteAsHelm = (
  ref: ObjectRef,
  desired: KubeObject,
  live: KubeObject | null,
  isServerSide: boolean,
): Request | null => {
  // A server-side apply never removes a key that an earlier one set through `stringData`.
  if (isServerSide) return buildServerSideApply(ref, withEncodedData(desired), live !== null);
  const request = live === null ? createRequest(ref, desired) : patchRequest(ref, live, mergeIntoLive(desired, live));
  return request && { ...request, manager: HELM_MANAGER };
};

/** Release bbafa646 cleared the `managedFields` of the objects that it created before the canary. */
const wasCreatedEarly = (live: KubeObject): boolean => annotationOf(live, CREATED_BY) !== undefined;

/** The managers that stand for the action, and that `buildHandOver` removes. */
const listOwnManagers = (live: KubeObject): readonly string[] =>
  wasCreatedEarly(live) ? [OUR_MANAGER, UNKNOWN_MANAGER] : [OUR_MANAGER];

/** Whether an earlier version left the object so that Helm 4 cannot change it. */
export const needsRepair = (live: KubeObject): boolean => {
  const { managedFields = [] } = live.metadata;
  return (
    wasCreatedEarly(live) &&
    (managedFields.length === 0 || managedFields.some(({ manager }) => manager === UNKNOWN_MANAGER))
  );
};

/** Removes the action from the object's field managers. Returns null if it is not among them. */
export const buildHandOver = (ref: ObjectRef, live: KubeObject): Request | null => {
  const { managedFields = [], resourceVersion = '' } = live.metadata;
  const others = managedFields.filter(({ manager = '' }) => !listOwnManagers(live).includes(manager));
  if (others.length === managedFields.length && !needsRepair(live)) return null;
  // The list must not become empty, so Helm gets a label that it always sets.
  const placeholder = {
    manager: HELM_MANAGER,
    operation: 'Apply',
    apiVersion: ref.apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:labels': { [`f:${MANAGED_BY}`]: {} } } },
  };
  return jsonPatch(ref, [
    testOf('/metadata/resourceVersion', resourceVersion),
    { op: 'add', path: '/metadata/managedFields', value: (others.length === 0 ? [placeholder] : others) as Json },
  ]);
};

/**
 * The conflicts that Helm will meet. Those with the action are gone by then. `isMigrating`: the release moves from
 * client-side to server-side apply, at which Helm takes over the fields of its earlier self.
 */
export const selectLastingConflicts = (
  live: KubeObject,
  conflicts: readonly FieldConflict[],
  isMigrating: boolean,
): readonly FieldConflict[] => {
  const resolved = [...listOwnManagers(live), ...(isMigrating ? [HELM_MANAGER] : [])];
  return conflicts.filter(({ manager }) => !resolved.includes(manager));
};
