import {
  describeFieldManager,
  type FieldWriter,
  listFieldManagers,
  OWN_FIELD_MANAGER,
  toManagedFieldPath,
} from '../../../base/kube/field-managers.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import type { Target } from '../../../base/model/target.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';

const findNewestWriter = (writers: readonly FieldWriter[]): FieldWriter | null => {
  let newest: FieldWriter | null = null;
  for (const writer of writers) {
    if (newest === null || writer.at > newest.at) newest = writer;
  }
  return newest;
};

/**
 * Finds the last other client that wrote one of these fields, such as `spec.replicas`, after this action did. A known
 * tool is returned by its name, and any other by its field manager, which is untrusted text. Returns null if
 * `managedFields` shows no such write.
 */
export const findLastForeignWriter = (object: KubeObject, fields: readonly string[]): FieldWriter | null => {
  const entries = listFieldManagers(object);
  const lastOwnWriteAt = findNewestWriter(entries.filter(({ manager }) => manager === OWN_FIELD_MANAGER))?.at ?? 0;
  const paths = fields.map(toManagedFieldPath);
  const foreignWriters = entries.filter(
    ({ manager, at, owns }) =>
      manager !== OWN_FIELD_MANAGER && manager !== '' && at >= lastOwnWriteAt && paths.some((path) => owns(path)),
  );
  const writer = findNewestWriter(foreignWriters);
  return writer === null ? null : { manager: describeFieldManager(writer.manager), at: writer.at };
};

/**
 * Returns the name of the client that last changed the rollout's fields in the routes, or null. Call it only if those
 * fields differ from the ones the rollout wrote.
 */
export const findWhoChangedRoute = (
  router: Pick<TrafficRouter, 'listWrittenFields'>,
  cache: ObjectCache,
  target: Target,
): string | null => {
  const writers: FieldWriter[] = [];
  for (const [key, fields] of Object.entries(router.listWrittenFields(cache, target))) {
    const object = cache.objects.get(key) ?? null;
    const writer = object === null ? null : findLastForeignWriter(object, fields);
    if (writer !== null) writers.push(writer);
  }
  return findNewestWriter(writers)?.manager ?? null;
};
