// `helm rollback` runs no upgrade hooks, so it would leave a Role or Secret that is a hook as the release made it.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { undoObjectChange } from '../objects/undo.ts';
import { createObjectRefResolver, formatObjectName, isSameKubeObject } from '../plan/compare.ts';
import type { InstalledRevision, WholeRelease } from '../run/session.ts';
import { concatResultLists, type ResultOrFindings } from '../source/manifests.ts';
import {
  listEntriesOfObject,
  restoreReplacedObject,
  toRecordedContent,
  withoutAllocatedAddresses,
} from './replaced.ts';

export interface HookRollback {
  readonly wholeRelease: WholeRelease;
  readonly namespace: string;
  readonly targetRevision: InstalledRevision;
  readonly currentRevision: InstalledRevision;
  /** The entries of the rollback record of the current revision. The list is empty if it has no record. */
  readonly rollbackEntries: readonly ReplacedObject[];
}

export interface RestoredHook {
  readonly object: KubeObject;
  /** False if the undone release left the hook as it was. */
  readonly isChanged: boolean;
}

const toContent = (object: KubeObject): KubeObject => withoutAllocatedAddresses(toRecordedContent(object));

/** Takes back only what the release changed, because a Job or a person may have written to the hook too. */
const restoreHook = (
  manifest: KubeObject,
  currentManifest: KubeObject,
  live: KubeObject,
  entries: readonly ReplacedObject[],
): RestoredHook => {
  const restored =
    entries.length > 0
      ? restoreReplacedObject(entries, live)
      : undoObjectChange(withStringDataEncoded(manifest), withStringDataEncoded(currentManifest), live);
  const object = toContent(restored ?? live);
  return { object, isChanged: toCanonicalJson(object) !== toCanonicalJson(toContent(live)) };
};

/** Lists the current revision's hooks that the target revision has neither as upgrade hooks nor as objects. */
const listAddedHooks = ({ namespace, targetRevision, currentRevision }: HookRollback): readonly KubeObject[] =>
  currentRevision.persistentHooks.filter(
    (hook) =>
      ![...targetRevision.persistentHooks, ...targetRevision.objects].some((other) =>
        isSameKubeObject(namespace, hook, other),
      ),
  );

/**
 * Returns the earlier manifest of an added hook, or null if the release created it. It may be older than the release,
 * for example as an install hook. If the record has an entry, it decides whether the hook existed.
 */
const findEarlierManifest = (
  { namespace, targetRevision, rollbackEntries }: HookRollback,
  hook: KubeObject,
): KubeObject | null => {
  const manifest = targetRevision.allPersistentHooks.find((other) => isSameKubeObject(namespace, hook, other));
  const entry = rollbackEntries.find(({ ref }) => isSameKubeObject(namespace, hook, { ...ref, metadata: ref }));
  if (entry !== undefined) return entry.before === null ? null : hook;
  if (manifest === undefined) return null;
  // An upgrade renders install hooks but does not apply them, so a generated password in one may never have been live.
  return targetRevision.number > 1 && (hook.kind === 'Secret' || hook.kind === 'ConfigMap') ? hook : manifest;
};

/** Returns the lasting hooks that the earlier version had, with the content that they had before the release. */
export const restoreRevisionHooks = async (
  rollback: HookRollback,
): Promise<ResultOrFindings<readonly RestoredHook[]>> => {
  const { wholeRelease, namespace, targetRevision, currentRevision, rollbackEntries } = rollback;
  const hooks = [
    ...targetRevision.persistentHooks,
    ...listAddedHooks(rollback).flatMap((hook) => findEarlierManifest(rollback, hook) ?? []),
  ];
  const { cluster } = wholeRelease;
  const signal = createApiTimeout();
  const locate = await createObjectRefResolver({ wholeRelease, namespace, rolloutId: '', signal }, hooks);
  if (!locate.ok) return locate;
  const results = await mapConcurrently(hooks, async (manifest): Promise<ResultOrFindings<readonly RestoredHook[]>> => {
    const currentManifest = [...currentRevision.persistentHooks, ...currentRevision.objects].find((object) =>
      isSameKubeObject(namespace, object, manifest),
    );
    const uncorrected = { object: manifest, isChanged: toCanonicalJson(manifest) !== toCanonicalJson(currentManifest) };
    const ref = locate.value(manifest);
    if (ref === null) return ok([uncorrected]);
    const live = await cluster.read(ref, createApiTimeout());
    // The comparison with the cluster reports a missing permission, together with the others.
    if (live.kind === 'missing' || live.kind === 'forbidden') return ok([uncorrected]);
    if (live.kind !== 'ok') return problem([toApiErrorFinding(live, formatObjectName(ref), cluster.server)]);
    return ok([
      restoreHook(manifest, currentManifest ?? manifest, live.value, listEntriesOfObject(rollbackEntries, ref)),
    ]);
  });
  return concatResultLists(results);
};

export const listNewHooks = (rollback: HookRollback): readonly KubeObject[] =>
  listAddedHooks(rollback).filter((hook) => findEarlierManifest(rollback, hook) === null);
