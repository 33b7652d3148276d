// Commit bbafa646 cleared the `managedFields` of the chart objects that it created before a canary. On the first
// server-side apply of such an object, the API server assigns all its fields to the manager `before-first-apply`. Helm 4
// then cannot change them.
import { ANNOTATION_PREFIX } from '../../kube/fencing-tokens.ts';
import { getObjectAnnotation, type KubeObject, type ManagedFieldsEntry } from '../../kube/objects.ts';
import { mapConcurrently } from '../../util/concurrency.ts';

const UNKNOWN_MANAGER = 'before-first-apply';

const wasCreatedBeforeCanary = (live: KubeObject): boolean =>
  getObjectAnnotation(live, `${ANNOTATION_PREFIX}created-by`) !== undefined;

/** True if the action wrote these fields, although the entry names another manager. */
export const isMisnamedOwnEntry = (live: KubeObject, { manager }: ManagedFieldsEntry): boolean =>
  manager === UNKNOWN_MANAGER && wasCreatedBeforeCanary(live);

/** True if the action created the object, and its fields have no known manager. */
export const lacksFieldManager = (live: KubeObject): boolean => {
  const { managedFields = [] } = live.metadata;
  if (managedFields.length === 0) return wasCreatedBeforeCanary(live);
  return managedFields.some((entry) => isMisnamedOwnEntry(live, entry));
};

/**
 * Hands each object that lacks a field manager over to Helm, and logs it. `handOver` returns the object's name, or null
 * if it failed. Failures are ignored, because the next release tries again.
 */
export const repairFieldManagers = async <Item extends { readonly live: KubeObject | null }>(
  items: readonly Item[],
  handOver: (item: Item) => Promise<string | null>,
  log: (text: string) => void,
): Promise<void> => {
  await mapConcurrently(items, async (item) => {
    const name = item.live !== null && lacksFieldManager(item.live) ? await handOver(item) : null;
    if (name !== null) log(`Repaired the field managers that an earlier version left on ${name}`);
  });
};
