// Turns the rollback record of an `apply` or `followers` release into the desired objects of an ordinary release.

import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import { DEPLOYMENT, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { workloadReadsConfig } from '../../../base/kube/workloads.ts';
import { listNamedDeployments } from '../../../base/model/group.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import { MAX_ANNOTATED_CHANGES, type ReleaseRecord } from '../../../base/model/whole-release.ts';
import { wereSecretsRecorded } from '../../../base/stored/upgrade/previous-annotations.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { readCreatingRolloutId } from '../objects/apply.ts';
import { listRollbackRecordNames, readRecordToUndo } from '../objects/record.ts';
import { refersToObject } from '../objects/references.ts';
import { withDataPreserved } from '../objects/retention.ts';
import type { LaterEdit } from '../objects/undo.ts';
import { restoreReplacedObject } from '../rollback/replaced.ts';
import { listCreatedRefs, readUndoneWrites, type UndoneRelease } from '../rollback/undone-release.ts';
import { computeReleaseDigest, type ResultOrFindings } from '../source/manifests.ts';
import { formatObjectNames } from '../tasks/early-objects.ts';
import { isClaimOperatorResource } from '../tasks/owned-claims.ts';
import { isSameKubeObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import {
  aboutSkippedAction,
  buildReleasedApartFinding,
  checkDataPreserved,
  readRecordedEntries,
  rejectUnreadable,
  reportLaterEdits,
} from './rollback.ts';

interface UndoneObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject | null;
  /** Empty if the object's earlier version is not known. */
  readonly rollbackEntries: readonly ReplacedObject[];
}

const readUndoneObjects = async (
  planning: PlanningContext,
  release: UndoneRelease,
): Promise<ResultOrFindings<readonly UndoneObject[]>> => {
  const { cluster } = planning.wholeRelease;
  const forbiddenRefs: ObjectRef[] = [];
  const createdKeys = new Set(listCreatedRefs(release).map(toCacheKey));
  const refs = new Map(
    [...release.rollbackEntries, ...release.record.changes].map(({ ref }) => [toCacheKey(ref), ref]),
  );
  const findings: Finding[] = [];
  const objects = await mapConcurrently([...refs], async ([key, ref]): Promise<readonly UndoneObject[]> => {
    if (createdKeys.has(key)) return [];
    const result = await cluster.read(ref, planning.signal);
    if (result.kind === 'forbidden') forbiddenRefs.push(ref);
    const live = result.kind === 'ok' ? result.value : null;
    const writes =
      result.kind === 'ok' || result.kind === 'missing' ? await readUndoneWrites(release, ref, live) : result;
    if (writes.kind === 'ok') return [{ ref, live, rollbackEntries: writes.value }];
    findings.push(toApiErrorFinding(writes, formatObjectRef(ref), cluster.server));
    return [];
  });
  return findings.length > 0 ? rejectUnreadable(planning, forbiddenRefs, findings) : ok(objects.flat());
};

/** Lists the Deployments in `deployment` that the last release of stable did not make. */
const listDeploymentsReleasedApart = (
  { spec, deployments }: PlanningContext,
  record: ReleaseRecord,
  objects: readonly UndoneObject[],
): readonly string[] => {
  const wasWritten = (name: string): boolean =>
    objects.some(
      ({ ref, rollbackEntries }) => ref.kind === DEPLOYMENT.kind && ref.name === name && rollbackEntries.length > 0,
    );
  // A rollback marks one Deployment after another as complete, and can be killed between them.
  const hasCompletedOpenRollback = (live: KubeObject): boolean =>
    record.openRollback?.records.some(({ name }) => listRollbackRecordNames(live).includes(name)) === true;
  return deployments
    .filter((live) => readRecordToUndo(live)?.digest !== record.digest && !hasCompletedOpenRollback(live))
    .map(({ metadata }) => metadata.name)
    .filter((name) => listNamedDeployments(spec).includes(name))
    .filter((name) => record.group?.includes(name) || !wasWritten(name));
};

/** Rejects a rollback that would start the earlier version without one of its Secrets. */
const checkUnknownObjects = (
  { spec }: PlanningContext,
  record: ReleaseRecord,
  unknownObjects: readonly UndoneObject[],
  restored: readonly KubeObject[],
  report: ReportFinding,
): void => {
  const advice = 'Release the earlier commit with the `run` command';
  for (const { ref, live } of unknownObjects) {
    if (ref.kind === DEPLOYMENT.kind && listNamedDeployments(spec).includes(ref.name) && hadCanary(record, ref)) {
      const where = formatObjectRef(ref);
      const message = `${where} has no earlier ReplicaSet, and no rollback record`;
      report('rollback-no-revision', { where, message, advice });
    }
    const isLost = ref.kind === 'Secret' && (live === null || wereSecretsRecorded(record));
    if (!isLost || !restored.some((workload) => workloadReadsConfig(workload, ref))) continue;
    const message = `The earlier version reads Secret ${ref.name}, whose earlier content is not on record`;
    report('rollback-secret-unknown', { where: 'command', message, advice, allow: `Secret/${ref.name}` });
  }
};

const hadCanary = ({ changes }: ReleaseRecord, ref: ObjectRef): boolean =>
  changes.some((change) => change.when === 'canary' && toCacheKey(change.ref) === toCacheKey(ref));

interface SortedObjects {
  /** The objects that the rollback releases, in their earlier version. */
  readonly restoredObjects: KubeObject[];
  readonly unrestorableObjects: UndoneObject[];
  /** The objects that are not restored, or only in part, because data would be lost. */
  readonly keptForData: ObjectRef[];
}

const sortUndoneObjects = async (
  { wholeRelease }: PlanningContext,
  { changes }: ReleaseRecord,
  undoneObjects: readonly UndoneObject[],
  report: ReportFinding,
): Promise<SortedObjects> => {
  // A workload that was only restarted is released as it is, so that it restarts again with the earlier config.
  const isUnknown = ({ ref, rollbackEntries }: UndoneObject): boolean =>
    rollbackEntries.length === 0 &&
    changes.some((change) => change.action !== 'restart' && toCacheKey(change.ref) === toCacheKey(ref));
  const lostServices = undoneObjects
    .filter((undone) => isUnknown(undone) && undone.live === null && undone.ref.kind === 'Service')
    .map(({ ref }) => ({ ...ref, metadata: ref }));

  const sorted: SortedObjects = { restoredObjects: [], unrestorableObjects: [], keptForData: [] };
  for (const undone of undoneObjects) {
    const { ref, live, rollbackEntries: writes } = undone;
    const edits: LaterEdit[] = [];
    const restored = restoreReplacedObject(writes, live, (edit) => edits.push(edit));
    reportLaterEdits(ref, edits, report);
    // A route that went back to a Service that is gone would answer every request with an error.
    const routesToLostService =
      restored !== null &&
      ref.kind !== DEPLOYMENT.kind &&
      lostServices.some((service) => refersToObject(restored, service));
    if (isUnknown(undone) || routesToLostService) sorted.unrestorableObjects.push(undone);
    else if (restored === null) continue;
    else if (live !== null && (await isClaimOperatorResource(wholeRelease.cluster, live))) sorted.keptForData.push(ref);
    else {
      const preserved = withDataPreserved(restored, live);
      sorted.restoredObjects.push(preserved);
      if (toCanonicalJson(preserved) !== toCanonicalJson(restored)) sorted.keptForData.push(ref);
    }
  }
  return sorted;
};

export const buildRollbackFromRecord = async (
  planning: PlanningContext,
  record: ReleaseRecord,
  report: ReportFinding,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const { wholeRelease, spec, namespace, rolloutId } = planning;
  const entries = await readRecordedEntries(planning, record);
  if (!entries.ok) return entries;
  const stable = createObjectRef(DEPLOYMENT, namespace, spec.deployment);
  const release = { wholeRelease, stable, record, rollbackEntries: entries.value ?? [] };
  const undoneObjects = await readUndoneObjects(planning, release);
  if (!undoneObjects.ok) return undoneObjects;
  const releasedApart = listDeploymentsReleasedApart(planning, record, undoneObjects.value);
  if (releasedApart.length > 0) return problem([buildReleasedApartFinding(releasedApart)]);

  const { restoredObjects, unrestorableObjects, keptForData } = await sortUndoneObjects(
    planning,
    record,
    undoneObjects.value,
    report,
  );
  checkUnknownObjects(planning, record, unrestorableObjects, restoredObjects, report);
  checkDataPreserved(keptForData, report);
  const unrestoredNames =
    unrestorableObjects.length === 0 ? [] : [formatObjectNames(unrestorableObjects.map(({ ref }) => ref))];
  if (release.rollbackEntries.length === 0 && record.changes.length >= MAX_ANNOTATED_CHANGES)
    unrestoredNames.push(`the objects after the first ${MAX_ANNOTATED_CHANGES}`);
  if (entries.value === null && unrestoredNames.length === 0)
    unrestoredNames.push('stable, apart from its pod template');
  const advice = 'To restore it, release the earlier commit';
  const unrestored = `${unrestoredNames.join(', and ')}, whose earlier content is not on record`;
  if (unrestoredNames.length > 0)
    report('rollback-incomplete', { ...aboutSkippedAction(`restore ${unrestored}`), advice });

  const findWrites = (live: KubeObject): readonly ReplacedObject[] =>
    undoneObjects.value.find(({ ref }) => isSameKubeObject('', { ...ref, metadata: ref }, live))?.rollbackEntries ?? [];
  return ok({
    via: record.via,
    digest: computeReleaseDigest(rolloutId),
    undoneDigest: record.digest,
    ...(unrestoredNames.length > 0 && { haltMessage: `The rollback could not restore ${unrestored}. ${advice}` }),
    objects: restoredObjects,
    createdByUndoneRelease: listCreatedRefs(release),
    migrations: [],
    merge: (_desired, live) => withDataPreserved(restoreReplacedObject(findWrites(live), live) ?? live, live),
    isLeftOver: (live) => readCreatingRolloutId(live) !== undefined,
    mustRun: record.openRollback !== undefined,
  });
};
