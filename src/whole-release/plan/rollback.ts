// Turns the rollback record of an `apply` or `followers` release into the desired objects of an ordinary release.

import { createFinding, type Finding } from '../../findings/finding.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  type KubeObject,
  type ObjectRef,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { MAX_ANNOTATED_CHANGES, type ReleaseRecord } from '../../model/application.ts';
import { listNamedDeployments } from '../../model/group.ts';
import type { ReplacedObject } from '../../model/rollback-record.ts';
import { checkRbacPermissions } from '../../preflight/rbac.ts';
import { toApiErrorFinding } from '../../rules/cluster/api-errors.ts';
import { mapInBatches } from '../../util/batches.ts';
import { toCanonicalJson } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { readCreatingRolloutId } from '../objects/apply.ts';
import { readRecordToUndo } from '../objects/record.ts';
import { withDataPreserved } from '../objects/retention.ts';
import { workloadReadsConfig } from '../objects/workloads.ts';
import { readRollbackRecords } from '../rollback/record-store.ts';
import { restoreReplacedObject } from '../rollback/replaced.ts';
import { listCreatedRefs, readUndoneWrites, type UndoneRelease } from '../rollback/undone-release.ts';
import { computeReleaseDigest, type ResultOrFindings } from '../source.ts';
import { findCreatedObjectsToKeep } from '../tasks/created-objects.ts';
import { isClaimOperatorResource } from '../tasks/delete.ts';
import { formatDeleteCommands, formatObjectNames } from '../tasks/early-objects.ts';
import type { LiveObject } from '../tasks/keep.ts';
import type { ApplicationPlan } from './application-plan.ts';
import { buildObjectPermission, isSameKubeObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import type { Deletions } from './prune.ts';

export const buildRollbackIncompleteFinding = (skippedAction: string, advice: string): Finding =>
  createFinding('rollback-incomplete', 'command', `The rollback does not ${skippedAction}`, advice);

export const buildReleasedApartFinding = (names: readonly string[]): Finding =>
  createFinding(
    'rollback-released-apart',
    'deployment',
    `The last release of ${names.join(', ')} was not made together with the other Deployments`,
    `Roll back ${names.join(', ')} in a separate step first, or release the earlier commit`,
  );

/** Reads the entries of a release's rollback records. The value is null if one of them was deleted or changed. */
export const readRecordedEntries = async (
  { application, namespace, signal }: PlanningContext,
  { rollbackRecords = [] }: ReleaseRecord,
): Promise<ResultOrFindings<readonly ReplacedObject[] | null>> => {
  const { cluster } = application;
  const result = await readRollbackRecords(application, namespace, rollbackRecords);
  if (result.kind === 'ok') return ok(result.value);
  if (result.kind === 'missing') return ok(null);
  const permission = buildObjectPermission({ apiVersion: 'v1', kind: 'Secret', plural: 'secrets', namespace }, ['get']);
  const denied =
    result.kind === 'forbidden' ? await checkRbacPermissions(cluster, [permission], namespace, signal) : [];
  return problem(denied.length > 0 ? denied : [toApiErrorFinding(result, 'the rollback record', cluster.server)]);
};

interface UndoneObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject | null;
  /** Empty if the object's earlier version is not known. */
  readonly writes: readonly ReplacedObject[];
}

const readUndoneObjects = async (
  { application: { cluster }, signal }: PlanningContext,
  release: UndoneRelease,
): Promise<ResultOrFindings<readonly UndoneObject[]>> => {
  const createdKeys = new Set(listCreatedRefs(release).map(toCacheKey));
  const refs = new Map([...release.entries, ...release.record.changes].map(({ ref }) => [toCacheKey(ref), ref]));
  const findings: Finding[] = [];
  const objects = await mapInBatches([...refs], async ([key, ref]): Promise<readonly UndoneObject[]> => {
    if (createdKeys.has(key)) return [];
    const result = await cluster.read(ref, signal);
    const live = result.kind === 'ok' ? result.value : null;
    // The comparison with the cluster reports a missing permission, together with the others.
    const isRead = result.kind === 'ok' || result.kind === 'missing' || result.kind === 'forbidden';
    const writes = isRead ? await readUndoneWrites(release, ref, live) : result;
    if (writes.kind === 'ok') return [{ ref, live, writes: writes.value }];
    findings.push(toApiErrorFinding(writes, formatObjectRef(ref), cluster.server));
    return [];
  });
  return findings.length > 0 ? problem(findings) : ok(objects.flat());
};

/** Lists the Deployments in `deployment` that the last release of stable did not make. */
const listDeploymentsReleasedApart = (
  { spec, deployments }: PlanningContext,
  record: ReleaseRecord,
  objects: readonly UndoneObject[],
): readonly string[] => {
  const wasWritten = (name: string): boolean =>
    objects.some(({ ref, writes }) => ref.kind === DEPLOYMENT.kind && ref.name === name && writes.length > 0);
  return deployments
    .filter((live) => readRecordToUndo(live)?.digest !== record.digest)
    .map(({ metadata }) => metadata.name)
    .filter((name) => listNamedDeployments(spec).includes(name))
    .filter((name) => record.group?.includes(name) || !wasWritten(name));
};

/**
 * Rejects a rollback that would start the earlier version without one of its Secrets. Version 1.0.0 recorded no
 * Secrets, so after one of its releases it is enough that the Secret exists.
 */
const checkUnknownObjects = (
  { spec }: PlanningContext,
  record: ReleaseRecord,
  unknownObjects: readonly UndoneObject[],
  restored: readonly KubeObject[],
): readonly Finding[] => {
  const findings: Finding[] = [];
  const advice = 'Release the earlier commit with `command: run`';
  for (const { ref, live } of unknownObjects) {
    if (ref.kind === DEPLOYMENT.kind && listNamedDeployments(spec).includes(ref.name) && hadCanary(record, ref))
      findings.push(
        createFinding(
          'rollback-no-revision',
          formatObjectRef(ref),
          `${formatObjectRef(ref)} has no earlier ReplicaSet, and no rollback record`,
          advice,
        ),
      );
    const isLost = ref.kind === 'Secret' && (live === null || record.rollbackRecords !== undefined);
    if (!isLost || !restored.some((workload) => workloadReadsConfig(workload, ref))) continue;
    const message = `The earlier version reads Secret ${ref.name}, whose earlier content is not on record`;
    findings.push(
      createFinding('rollback-secret-unknown', 'command', message, advice, { allow: `Secret/${ref.name}` }),
    );
  }
  return findings;
};

const hadCanary = ({ changes }: ReleaseRecord, ref: ObjectRef): boolean =>
  changes.some((change) => change.when === 'canary' && toCacheKey(change.ref) === toCacheKey(ref));

export const buildRollbackFromRecord = async (
  planning: PlanningContext,
  record: ReleaseRecord,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const { application, spec, namespace, rolloutId } = planning;
  const entries = await readRecordedEntries(planning, record);
  if (!entries.ok) return entries;
  const stable = createObjectRef(DEPLOYMENT, namespace, spec.deployment);
  const release = { application, stable, record, entries: entries.value ?? [] };
  const undoneObjects = await readUndoneObjects(planning, release);
  if (!undoneObjects.ok) return undoneObjects;
  const releasedApart = listDeploymentsReleasedApart(planning, record, undoneObjects.value);
  if (releasedApart.length > 0) return problem([buildReleasedApartFinding(releasedApart)]);

  const objects: KubeObject[] = [];
  const unknownObjects: UndoneObject[] = [];
  const dataRefs: ObjectRef[] = [];
  const wasOnlyRestarted = (ref: ObjectRef): boolean =>
    record.changes.every((change) => change.action === 'restart' || toCacheKey(change.ref) !== toCacheKey(ref));
  for (const undone of undoneObjects.value) {
    const { ref, live, writes } = undone;
    const restored = restoreReplacedObject(writes, live);
    // A workload that was only restarted is listed as it is, so that it is restarted again with the earlier config.
    if (writes.length === 0 && !wasOnlyRestarted(ref)) unknownObjects.push(undone);
    else if (restored === null) continue;
    else if (live !== null && (await isClaimOperatorResource(application, live))) dataRefs.push(ref);
    else {
      objects.push(withDataPreserved(restored, live));
      if (toCanonicalJson(objects.at(-1)) !== toCanonicalJson(restored)) dataRefs.push(ref);
    }
  }

  const warnings = [...checkUnknownObjects(planning, record, unknownObjects, objects)];
  if (dataRefs.length > 0) warnings.push(buildDataPreservedFinding(dataRefs));
  const unrestoredNames = unknownObjects.length === 0 ? [] : [formatObjectNames(unknownObjects.map(({ ref }) => ref))];
  if (release.entries.length === 0 && record.changes.length >= MAX_ANNOTATED_CHANGES)
    unrestoredNames.push(`the objects after the first ${MAX_ANNOTATED_CHANGES}`);
  if (entries.value === null && unrestoredNames.length === 0)
    unrestoredNames.push('stable, apart from its pod template');
  const advice = 'To restore it, release the earlier commit';
  const unrestored = `${unrestoredNames.join(', and ')}, whose earlier content is not on record`;
  if (unrestoredNames.length > 0) warnings.push(buildRollbackIncompleteFinding(`restore ${unrestored}`, advice));

  const findWrites = (live: KubeObject): readonly ReplacedObject[] =>
    undoneObjects.value.find(({ ref }) => isSameKubeObject('', { ...ref, metadata: ref }, live))?.writes ?? [];
  return ok({
    via: record.via,
    digest: computeReleaseDigest(rolloutId),
    undoes: record.digest,
    ...(unrestoredNames.length > 0 && { unrestored: `The rollback could not restore ${unrestored}. ${advice}` }),
    objects,
    created: listCreatedRefs(release),
    migrations: [],
    merge: (_desired, live) => withDataPreserved(restoreReplacedObject(findWrites(live), live) ?? live, live),
    isLeftOver: (live) => readCreatingRolloutId(live) !== undefined,
    isDue: record.openRollback !== undefined,
    warnings,
  });
};

export const buildDataPreservedFinding = (refs: readonly Pick<ObjectRef, 'kind' | 'name'>[]): Finding =>
  buildRollbackIncompleteFinding(
    `shrink or restore ${formatObjectNames(refs)}, because data may be lost`,
    'If that is safe, change it by hand',
  );

/** Plans the removal of the objects that the undone release created. `remaining` has the others as they will be. */
export const planRollbackDeletions = async (
  { application, namespace, signal }: PlanningContext,
  createdRefs: readonly ObjectRef[],
  remaining: readonly KubeObject[],
): Promise<ResultOrFindings<Deletions>> => {
  const { cluster } = application;
  const results = await mapInBatches(createdRefs, async (ref) => ({ ref, result: await cluster.read(ref, signal) }));
  const created: LiveObject[] = [];
  for (const { ref, result } of results) {
    if (result.kind === 'ok') created.push({ ref, live: result.value });
    else if (result.kind !== 'missing')
      return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
  }
  const kept = await findCreatedObjectsToKeep(application, namespace, created, { remaining });
  if (kept === null) {
    const error = { kind: 'unreachable', message: 'a list request failed' } as const;
    return problem([toApiErrorFinding(error, `the objects in ${namespace}`, cluster.server)]);
  }
  const deleted = created.map(({ ref }) => ref).filter((ref) => !kept.includes(ref));
  const skippedAction = `delete ${formatObjectNames(kept)}, because they may hold data or be in use`;
  const advice = `If they are no longer needed, run:\n${formatDeleteCommands(kept)}`;
  const warnings = kept.length === 0 ? [] : [buildRollbackIncompleteFinding(skippedAction, advice)];
  // A route goes before its Service, and a workload before its config.
  return ok({ deleted: deleted.toReversed(), kept, warnings });
};

export const checkRollbackRestoresSomething = ({ plan, hasChanges }: ApplicationPlan): readonly Finding[] => {
  if (plan.undoes === undefined || hasChanges || plan.changes.length > 0) return [];
  const message = 'The rollback cannot undo any change of the last release';
  return [
    createFinding('rollback-restores-nothing', 'command', message, 'Release the earlier commit with `command: run`'),
  ];
};
