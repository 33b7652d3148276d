// A Helm revision has what the chart rendered, not what ran: it lacks hand edits and `image` releases, and its claims
// may have grown since. So its manifest is corrected before `helm rollback` applies it.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { createFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asRecord, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { readStoredHelmRevision } from '../helm/storage.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { withDataPreserved } from '../objects/retention.ts';
import { withStringDataEncoded } from '../objects/secret-data.ts';
import { correctManifestFields, type LaterEdit } from '../objects/undo.ts';
import { createObjectRefResolver, formatObjectName, isSameKubeObject, withNameAndNamespace } from '../plan/compare.ts';
import type { WholeRelease } from '../run/session.ts';
import { concatResultLists, type ResultOrFindings } from '../source/manifests.ts';
import { predictStoredObject } from '../tasks/dry-run.ts';
import { isClaimOperatorResource } from '../tasks/owned-claims.ts';
import {
  listEntriesOfObject,
  restoreReplacedObject,
  toRecordedContent,
  withoutAllocatedAddresses,
} from './replaced.ts';

export interface HelmRollback {
  readonly wholeRelease: WholeRelease;
  readonly namespace: string;
  readonly releaseName: string;
  readonly revision: number;
  /** The objects of the revision that is restored. */
  readonly targetObjects: readonly KubeObject[];
  /** The objects of the revision that is replaced. */
  readonly installedObjects: readonly KubeObject[];
  /** The entries of the rollback record of the installed revision. The list is empty if it has no record. */
  readonly rollbackEntries: readonly ReplacedObject[];
  readonly onLaterEdits?: (ref: ObjectRef, edits: readonly LaterEdit[]) => void;
}

const toComparable = (object: KubeObject): KubeObject => withoutAllocatedAddresses(toRecordedContent(object));
const isSameContent = (a: KubeObject, b: KubeObject): boolean =>
  toCanonicalJson(toComparable(a)) === toCanonicalJson(toComparable(b));

/** Helm may have generated another password than the record predicted. That is the release's change, and no later edit. */
const withRenderedData = (
  entries: readonly ReplacedObject[],
  rendered: KubeObject | undefined,
): readonly ReplacedObject[] => {
  const last = entries.at(-1);
  const data = rendered && withStringDataEncoded(rendered)['data'];
  if (!last?.after || !isRecord(data)) return entries;
  return entries.with(-1, { ...last, after: { ...last.after, data: { ...asRecord(last.after['data']), ...data } } });
};

/** Returns the manifest itself if Helm makes the wanted object of it. */
const correctManifest = async (
  { wholeRelease, namespace, installedObjects, rollbackEntries, onLaterEdits }: HelmRollback,
  ref: ObjectRef,
  manifest: KubeObject,
  live: KubeObject | null,
): Promise<KubeObject> => {
  const target = withStringDataEncoded(withNameAndNamespace(manifest, ref));
  const current = installedObjects.find((object) => isSameKubeObject(namespace, object, manifest));
  const helmResult =
    live === null ? target : simulateHelmUpgrade(withStringDataEncoded(current ?? target), target, live);

  // An object that the release left alone has no entries, and stays as it is.
  const isRecorded = rollbackEntries.length > 0 && (live === null || current?.apiVersion === manifest.apiVersion);
  const entries = withRenderedData(listEntriesOfObject(rollbackEntries, ref), current);
  const edits: LaterEdit[] = [];
  let wanted = (isRecorded ? restoreReplacedObject(entries, live, (edit) => edits.push(edit)) : null) ?? helmResult;
  onLaterEdits?.(ref, edits);
  wanted = withDataPreserved(wanted, live);
  if (live !== null && !isSameContent(wanted, live) && (await isClaimOperatorResource(wholeRelease.cluster, live)))
    wanted = { ...wanted, spec: live['spec'] };
  if (isSameContent(wanted, helmResult)) return manifest;

  const stored = await predictStoredObject(wholeRelease.cluster, ref, live, helmResult);
  const storedWanted = live === null ? wanted : await predictStoredObject(wholeRelease.cluster, ref, live, wanted);
  const corrected = correctManifestFields(toComparable(storedWanted), toComparable(stored), target);
  return toCanonicalJson(corrected) === toCanonicalJson(target) ? manifest : corrected;
};

/** Returns the objects of the revision, in their order. One that needs no correction is returned as it is. */
export const correctRevisionObjects = async (
  rollback: HelmRollback,
): Promise<ResultOrFindings<readonly KubeObject[]>> => {
  const { wholeRelease, namespace, targetObjects } = rollback;
  const { cluster } = wholeRelease;
  const signal = createApiTimeout();
  const locate = await createObjectRefResolver({ wholeRelease, namespace, rolloutId: '', signal }, targetObjects);
  if (!locate.ok) return locate;
  // Helm's SQL driver keeps the revisions where the action cannot correct them.
  const storedRevision = await readStoredHelmRevision(cluster, rollback, createApiTimeout());
  const isEditable = storedRevision.kind !== 'missing' && storedRevision.kind !== 'forbidden';
  const editableRollback = isEditable ? rollback : { ...rollback, rollbackEntries: [] };

  const correctObject = async (manifest: KubeObject): Promise<ResultOrFindings<readonly KubeObject[]>> => {
    const ref = locate.value(manifest);
    if (ref === null) return ok([manifest]);
    const live = await cluster.read(ref, createApiTimeout());
    // The comparison with the cluster reports a missing permission, together with the others.
    if (live.kind === 'forbidden') return ok([manifest]);
    if (live.kind !== 'ok' && live.kind !== 'missing')
      return problem([toApiErrorFinding(live, formatObjectName(ref), cluster.server)]);
    const corrected = await correctManifest(editableRollback, ref, manifest, live.kind === 'ok' ? live.value : null);
    if (corrected === manifest || isEditable) return ok([corrected]);
    const message = `\`helm rollback\` could lose data of ${formatObjectName(ref)}, and Helm's storage cannot be read to prevent that`;
    return problem([
      createFinding('helm-failed', {
        where: 'helm',
        message,
        advice: 'Release the earlier image with the `run` command',
      }),
    ]);
  };
  return concatResultLists(await mapConcurrently(targetObjects, correctObject));
};
