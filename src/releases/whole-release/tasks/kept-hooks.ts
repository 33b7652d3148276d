// A hook that must not be deleted is merged with its manifest, because a Job or a person may have written to it too.
import type { KubeObject } from '../../../base/kube/objects.ts';
import { type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';
import { asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { findReasonToKeepObject } from './delete.ts';
import { withHookContent } from './hooks.ts';
import { findObjectByRef, loadInstalledObjects, loadReleaseObject } from './release-files.ts';
import type { TaskInput } from './result.ts';
import type { TaskContext } from './task.ts';

/**
 * Returns why a hook is merged instead of replaced. Helm 4 also merges a hook that its policy does not delete. A
 * rollback's manifest is made from the live hook, so it needs no merge.
 */
export const findReasonToKeepHook = async (
  { wholeRelease, plan }: TaskContext,
  { replaces }: PlannedMigration,
  live: KubeObject,
): Promise<string | null> => {
  if (plan.helm?.rollbackTo !== undefined) return null;
  return replaces ? findReasonToKeepObject(wholeRelease, live) : 'its delete policy keeps it';
};

export const isKeptHook = async (context: TaskContext, ref: ObjectRef, live: KubeObject): Promise<boolean> => {
  const hook = context.plan.migrations.find((migration) => toCacheKey(migration.ref) === toCacheKey(ref));
  return hook !== undefined && (await findReasonToKeepHook(context, hook, live)) !== null;
};

/** Writes the chart's keys. A key that the chart has dropped is removed, unless another writer has changed its value. */
const mergeKeys = (earlier: unknown, desired: unknown, live: unknown): UnknownRecord | undefined => {
  const otherEntries = Object.entries(asRecord(live)).filter(([key, value]) => asRecord(earlier)[key] !== value);
  const merged = { ...Object.fromEntries(otherEntries), ...asRecord(desired) };
  return Object.keys(merged).length === 0 ? undefined : merged;
};

/** Returns a ConfigMap or Secret hook that the canary tests in a copy, as this release will leave it. */
export const predictTestedHookContent = async (
  context: TaskContext,
  ref: ObjectRef,
  live: KubeObject | null,
): Promise<TaskInput<KubeObject>> => {
  const manifest = await loadReleaseObject(context, ref);
  if (!manifest.ok || live === null) return manifest;
  if (!(await isKeptHook(context, ref, live))) return ok(withHookContent(live, manifest.value));
  const installed = findObjectByRef(await loadInstalledObjects(context, 'configHooks'), ref, context.stable.namespace);
  const desired = withStringDataEncoded(manifest.value);
  const earlier = installed && withStringDataEncoded(installed);
  const merged = simulateHelmUpgrade({}, desired, live);
  const [data, binaryData] = ['data', 'binaryData'].map((field) =>
    mergeKeys(earlier?.[field], desired[field], live[field]),
  );
  return ok({ ...merged, data, binaryData });
};
