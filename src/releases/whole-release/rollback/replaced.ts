// The entries of a rollback record, and the objects that they restore. Everything here is pure.

import { hasHashedEnvValues, withEnvValuesRestored } from '../../../base/kube/env-digests.ts';
import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { type KubeObject, readLastAppliedConfig, withSpecFields } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { withoutConfigVersion } from '../../../base/kube/restarts.ts';
import { getWorkloadPodTemplate, isJobOrPod, isRollingWorkloadKind } from '../../../base/kube/workloads.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { asRecord, asRecordArray, type UnknownRecord } from '../../../base/util/shape.ts';
import { withoutAddedEntries } from '../objects/additions.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import { isDataHoldingKind } from '../objects/retention.ts';
import { type LaterEdit, undoObjectChange } from '../objects/undo.ts';

export const groupReplacedObjects = (
  entries: readonly ReplacedObject[],
): ReadonlyMap<string, readonly ReplacedObject[]> => Map.groupBy(entries, ({ ref }) => toCacheKey(ref));

const isBookkeepingAnnotation = (key: string): boolean =>
  key.startsWith(ANNOTATION_PREFIX) || key === 'deployment.kubernetes.io/revision';

/** Returns the user's own content of an object, without what the API server and the action have added. */
export const toRecordedContent = (live: KubeObject): KubeObject => {
  const object = withoutServerSetFields(withoutAddedEntries(live)) as KubeObject;
  const { annotations: allAnnotations = {}, ...metadata } = object.metadata;
  const annotations = Object.entries(allAnnotations).filter(([key]) => !isBookkeepingAnnotation(key));
  const content = {
    ...object,
    metadata: annotations.length === 0 ? metadata : { ...metadata, annotations: Object.fromEntries(annotations) },
  };
  if (!isRollingWorkloadKind(content)) return content;
  return withSpecFields(content, { template: withoutConfigVersion(getWorkloadPodTemplate(content)) });
};

/** Removes the addresses and ports that the cluster gave a Service, because another Service may have them by now. */
export const withoutAllocatedAddresses = (object: KubeObject): KubeObject => {
  if (object.apiVersion !== 'v1' || object.kind !== 'Service') return object;
  const declared = asRecord(readLastAppliedConfig(object)?.['spec']);
  const spec = { ...asRecord(object['spec']) };
  if (spec['clusterIP'] !== 'None' && !declared['clusterIP']) {
    delete spec['clusterIP'];
    delete spec['clusterIPs'];
  }
  if (!declared['healthCheckNodePort']) delete spec['healthCheckNodePort'];
  const declaredNodePorts = asRecordArray(declared['ports']).map(({ nodePort }) => nodePort);
  const withDeclaredNodePort = ({ nodePort, ...port }: UnknownRecord): UnknownRecord =>
    nodePort !== undefined && declaredNodePorts.includes(nodePort) ? { ...port, nodePort } : port;
  if ('ports' in spec) spec['ports'] = asRecordArray(spec['ports']).map(withDeclaredNodePort);
  return { ...object, spec };
};

/** A job that resumed the release recorded digests of the new `env` values, which must not look like later edits. */
const withKnownEnvValues = (recorded: KubeObject, live: KubeObject): KubeObject => {
  const template = getWorkloadPodTemplate(recorded);
  if (!hasHashedEnvValues(template)) return recorded;
  return withSpecFields(recorded, { template: withEnvValuesRestored(template, [getWorkloadPodTemplate(live)]) });
};

/**
 * Returns one object as it is without these writes, or null if it does not exist and is not to be created. Only what
 * the release itself deleted comes back. A Job would run again, and a new claim would be empty, so neither does.
 */
export const restoreReplacedObject = (
  entries: readonly ReplacedObject[],
  live: KubeObject | null,
  onLaterEdit?: (edit: LaterEdit) => void,
): KubeObject | null => {
  if (live === null) {
    const original = entries[0]?.before ?? null;
    const wasDeleted = entries.at(-1)?.after === null;
    if (original === null || !wasDeleted || isJobOrPod(original) || isDataHoldingKind(original)) return null;
    return withoutAllocatedAddresses(original);
  }
  let restored = live;
  for (const { before, after } of entries.toReversed())
    if (before !== null && after !== null)
      restored = undoObjectChange(before, withKnownEnvValues(after, restored), restored, onLaterEdit);
  return restored;
};

export const listEntriesOfObject = (entries: readonly ReplacedObject[], ref: ObjectRef): readonly ReplacedObject[] =>
  entries.filter((entry) => entry.ref.name === ref.name && toCacheKey(entry.ref) === toCacheKey(ref));
