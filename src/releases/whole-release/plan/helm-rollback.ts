// Chooses the Helm revision that `command: rollback` restores, and determines its objects.
import { createFinding, type ReportFinding } from '../../../base/findings/finding.ts';
import { listChangedPaths } from '../../../base/kube/changed-paths.ts';
import { withoutImageDigest } from '../../../base/kube/image-name.ts';
import { parseLastReleaseAnnotation } from '../../../base/kube/last-release.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listWorkloadImages } from '../../../base/kube/workloads.ts';
import type { ReleaseRecord } from '../../../base/model/whole-release.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { HelmClient } from '../helm/client.ts';
import { findEarlierLiveRevision, type HelmRevision, hasOriginOfAny, haveSameOrigin } from '../helm/history.ts';
import { simulateHelmUpgrade } from '../objects/merge.ts';
import { parseReleaseRecord, readReleaseRecord } from '../objects/record.ts';
import { mayOwnVolumeClaims, withDataPreserved } from '../objects/retention.ts';
import { listNewHooks, restoreRevisionHooks } from '../rollback/helm-hooks.ts';
import { correctRevisionObjects } from '../rollback/helm-revision.ts';
import { toRecordedContent } from '../rollback/replaced.ts';
import type { InstalledRevision } from '../run/session.ts';
import {
  computeReleaseDigest,
  type ReleaseSource,
  type ResultOrFindings,
  type SourceMigration,
} from '../source/manifests.ts';
import {
  createObjectRefResolver,
  dryRunPlannedObjects,
  isSameKubeObject,
  type PlannedObject,
  readLiveObjectsAndDiff,
} from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { aboutSkippedAction, checkDataPreserved, readRecordedEntries, reportLaterEdits } from './rollback.ts';

export interface HelmRollbackSource
  extends ReleaseSource,
    Pick<DesiredRelease, 'renderedRelease' | 'configHooks' | 'undoneRevisionHooks' | 'adoptedByUndoneRelease'> {
  readonly rollback: {
    /** The revision whose objects are in the cluster, at least in part. */
    readonly currentRevision: number;
    readonly targetRevision: number;
    /** The digest of the release whose rollback record applies. */
    readonly undoneDigest?: string;
  };
}

/** Dry-runs what Helm would do to replace `installedObjects` with these objects. */
const previewHelmWrites = async (
  planning: PlanningContext,
  installed: readonly KubeObject[],
  objects: readonly KubeObject[],
): Promise<ResultOrFindings<readonly PlannedObject[]>> => {
  const locate = await createObjectRefResolver(planning, objects);
  if (!locate.ok) return locate;
  const merge = (desired: KubeObject, live: KubeObject): KubeObject =>
    simulateHelmUpgrade(
      installed.find((object) => isSameKubeObject(planning.namespace, object, desired)) ?? {},
      desired,
      live,
    );
  const located = objects.flatMap((object) => {
    const ref = locate.value(object);
    return ref === null ? [] : [{ ref, object }];
  });
  const { items } = await readLiveObjectsAndDiff(planning, { via: 'helm', merge }, located);
  return ok((await dryRunPlannedObjects(planning, items, { isLenient: true, mayBeMissing: true })).items);
};

/** True if stable got its version after Helm's last revision, from an `image` release or from `kubectl set image`. */
export const wasReleasedOutsideHelm = async (planning: PlanningContext, helm: HelmClient): Promise<boolean> => {
  const { wholeRelease, spec, namespace, stable } = planning;
  const history = await helm.readHistory();
  const latest = history.ok ? history.value.at(-1) : undefined;
  if (stable === null || spec.groupDeployments !== undefined || latest?.status !== 'deployed') return false;
  const record = readReleaseRecord(stable);
  if (record?.via === 'helm' && record.openRollback !== undefined && record.isComplete !== true) return false;
  // A later edit of the pod template does not make Helm's revision the last release again.
  const lastRelease = parseReleaseRecord(stable);
  const followersAt = lastRelease?.via === 'followers' ? lastRelease.promotedAt : undefined;
  if (Math.max(parseLastReleaseAnnotation(stable).templateOnlyAt ?? 0, followersAt ?? 0) > latest.updatedAt)
    return true;

  const revision = await wholeRelease.readRevision(helm, latest.number);
  const manifests = revision.ok
    ? revision.value.objects.filter((object) => isSameKubeObject(namespace, object, stable))
    : [];
  // The dry run passes the admission webhooks, so an image that one of them has rewritten counts as Helm's.
  const preview = await previewHelmWrites(planning, manifests, manifests);
  const serializeImages = (workload: KubeObject | null): string =>
    toCanonicalJson(listWorkloadImages(workload).map(({ image }) => withoutImageDigest(image)));
  return (
    preview.ok &&
    preview.value.some(({ live, afterRelease }) => serializeImages(live) !== serializeImages(afterRelease))
  );
};

/** True if a failed upgrade has changed an object, which a rollback must then take back first. */
const wasPartlyApplied = async (
  planning: PlanningContext,
  failed: InstalledRevision,
  live: InstalledRevision,
): Promise<ResultOrFindings<boolean>> => {
  const failedTexts = new Set(failed.objects.map(toCanonicalJson));
  const changedObjects = live.objects.filter((object) => !failedTexts.has(toCanonicalJson(object)));
  const preview = await previewHelmWrites(planning, failed.objects, changedObjects);
  return preview.ok
    ? ok(changedObjects.length === 0 || preview.value.some(({ request }) => request !== null))
    : preview;
};

/** Counts from the last revision that was live. A rollback that failed never was, and is simply tried again. */
const chooseRevisions = async (
  planning: PlanningContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
): Promise<ResultOrFindings<{ readonly currentRevision: number; readonly targetRevision: number } | null>> => {
  const { wholeRelease, stable } = planning;
  const live = history.findLast(({ wasLive }) => wasLive);
  if (live === undefined) return ok(null);
  const record = readReleaseRecord(stable);
  const { helmAttempts = [], isComplete } = parseReleaseRecord(stable) ?? {};
  const attempts = hasOriginOfAny(history, live.number, helmAttempts) ? helmAttempts : [];
  const earlier = findEarlierLiveRevision(history, live, attempts);
  const laterRevisions = history.filter(({ number }) => number > live.number);
  const failedUpgrade = laterRevisions.findLast(({ isRollback }) => !isRollback);
  if (failedUpgrade !== undefined && !laterRevisions[0]?.isRollback) {
    const liveRevision = await wholeRelease.readRevision(helm, live.number);
    if (!liveRevision.ok) return liveRevision;
    const failedRevision = await wholeRelease.readRevision(helm, failedUpgrade.number);
    if (!failedRevision.ok) return failedRevision;
    const isApplied = await wasPartlyApplied(planning, failedRevision.value, liveRevision.value);
    if (!isApplied.ok) return isApplied;
    // A halted release is no version to return to, whoever tried to complete it. A killed run records no attempt.
    const target = attempts.length > 0 && isComplete !== true ? (earlier ?? live) : live;
    if (isApplied.value || failedUpgrade !== history.at(-1))
      return ok({ currentRevision: failedUpgrade.number, targetRevision: target.number });
  }
  const openTarget = record?.openRollback?.revision;
  if (openTarget !== undefined && haveSameOrigin(history, openTarget, live.number))
    return ok({ currentRevision: live.number, targetRevision: live.number });
  return ok(earlier === undefined ? null : { currentRevision: live.number, targetRevision: earlier.number });
};

/** Returns stable's record if it describes the step from `targetRevision` to `currentRevision`. */
const findRecordOfRevision = (
  stable: KubeObject | null,
  history: readonly HelmRevision[],
  { currentRevision, targetRevision }: HelmRollbackSource['rollback'],
): ReleaseRecord | null => {
  const record = parseReleaseRecord(stable);
  if (record?.revisions === undefined) return null;
  const { own, earlier } = record.revisions;
  // After an upgrade that failed, the record has only what the next one found left to change.
  const isWhole = history.some(({ number, wasLive }) => number === earlier && wasLive);
  // The record lacks the writes of someone else's failed upgrade, and a rollback by it would leave them in place.
  const isCurrent = hasOriginOfAny(history, currentRevision, [own, ...(record.helmAttempts ?? [])]);
  return isWhole && isCurrent && haveSameOrigin(history, earlier, targetRevision) ? record : null;
};

/** Without a rollback record, Helm resets every field of the chart that was edited since its last revision. */
const checkEditsOnTopOfRevision = async (
  planning: PlanningContext,
  { objects }: InstalledRevision,
  report: ReportFinding,
): Promise<void> => {
  const preview = await previewHelmWrites(
    planning,
    objects,
    objects.filter((object) => !mayOwnVolumeClaims(object)),
  );
  for (const { ref, live, afterRelease } of preview.ok ? preview.value : []) {
    if (live === null) continue;
    // An autoscaler writes `replicas`, and the rollback keeps its count.
    const paths = listChangedPaths(toRecordedContent(live), toRecordedContent(afterRelease), '').filter(
      (path) => path !== '.spec.replicas',
    );
    reportLaterEdits(
      ref,
      paths.map((path) => ({ path: path.slice(1), isKept: false })),
      report,
    );
  }
};

const toHookMigration = (object: KubeObject): SourceMigration => ({
  object,
  origin: 'hook',
  when: 'before',
  replaces: true,
  deleteOn: [],
});

export const loadHelmRollback = async (
  planning: PlanningContext,
  helm: HelmClient,
  history: readonly HelmRevision[],
  report: ReportFinding,
): Promise<ResultOrFindings<HelmRollbackSource>> => {
  const { wholeRelease, namespace, rolloutId, stable } = planning;
  const { releaseName } = helm.command;
  const revisions = await chooseRevisions(planning, helm, history);
  if (!revisions.ok) return revisions;
  if (revisions.value === null) {
    const message = `The Helm release ${releaseName} has no earlier successful revision`;
    const advice = 'Release the earlier version with the `run` command';
    return problem([createFinding('rollback-no-helm-revision', { where: 'helm', message, advice })]);
  }
  const current = await wholeRelease.readRevision(helm, revisions.value.currentRevision);
  if (!current.ok) return current;
  const target = await wholeRelease.readRevision(helm, revisions.value.targetRevision);
  if (!target.ok) return target;
  const record = findRecordOfRevision(stable, history, revisions.value);
  const entries = record === null ? ok(null) : await readRecordedEntries(planning, record);
  if (!entries.ok) return entries;

  const revision = revisions.value.targetRevision;
  const objects = await correctRevisionObjects({
    wholeRelease,
    namespace,
    releaseName,
    revision,
    targetObjects: target.value.objects,
    installedObjects: current.value.objects,
    rollbackEntries: entries.value ?? [],
    onLaterEdits: (ref, edits) => reportLaterEdits(ref, edits, report),
  });
  if (!objects.ok) return objects;
  if (entries.value === null && history.at(-1)?.wasLive)
    await checkEditsOnTopOfRevision(planning, current.value, report);
  const hookRollback = {
    wholeRelease,
    namespace,
    targetRevision: target.value,
    currentRevision: current.value,
    rollbackEntries: entries.value ?? [],
  };
  const restoredHooks = await restoreRevisionHooks(hookRollback);
  if (!restoredHooks.ok) return restoredHooks;
  const hooks = restoredHooks.value.map(({ object }) => object);
  wholeRelease.objectsToRestore.set(revision, [...hooks, ...objects.value]);

  const configHooks = [...target.value.configHooks, ...current.value.configHooks];
  const changedHooks = restoredHooks.value.filter(({ isChanged }) => isChanged).map(({ object }) => object);
  if (record !== null && entries.value === null) {
    const skipped = 'restore hand edits or `image` releases, because the rollback record was deleted or changed';
    const advice = `It returns to Helm revision ${revision}. Repeat any change that was made on top of that revision`;
    report('rollback-incomplete', { ...aboutSkippedAction(skipped), advice });
  }
  const dataRefs = objects.value.flatMap((object, index) => {
    const original = target.value.objects[index] ?? object;
    const isPreserved =
      mayOwnVolumeClaims(object) && toCanonicalJson(withDataPreserved(original, object)) !== toCanonicalJson(original);
    return isPreserved ? [{ kind: object.kind, name: object.metadata.name }] : [];
  });
  for (const { kind, metadata } of changedHooks.filter(mayOwnVolumeClaims))
    dataRefs.push({ kind, name: metadata.name });
  checkDataPreserved(dataRefs, report);
  return ok({
    objects: objects.value,
    migrations: changedHooks.filter((hook) => !mayOwnVolumeClaims(hook)).map(toHookMigration),
    undoneRevisionHooks: listNewHooks(hookRollback),
    adoptedByUndoneRelease: parseReleaseRecord(stable)?.adoptedObjects ?? [],
    digest: computeReleaseDigest(rolloutId),
    renderedRelease: target.value.release,
    configHooks: hooks.filter((hook) => configHooks.some((other) => isSameKubeObject(namespace, hook, other))),
    rollback: { ...revisions.value, ...(record !== null && entries.value !== null && { undoneDigest: record.digest }) },
  });
};
