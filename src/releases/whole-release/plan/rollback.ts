// Plans the parts that every rollback has, whether it is in apply-rollback.ts or helm-rollback.ts.

import {
  createFinding,
  type Finding,
  type FindingDetails,
  type ReportFinding,
} from '../../../base/findings/finding.ts';
import { toRefKey } from '../../../base/kube/identity.ts';
import { type KubeObject, SECRET } from '../../../base/kube/objects.ts';
import { mergePermissions } from '../../../base/kube/rbac.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { ReplacedObject } from '../../../base/model/rollback-record.ts';
import type { ReleaseRecord } from '../../../base/model/whole-release.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { checkRbacPermissions } from '../../../preflight/permissions/rbac.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import type { LaterEdit } from '../objects/undo.ts';
import { readRollbackRecords } from '../rollback/record-store.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { findCreatedObjectsToKeep } from '../tasks/created-objects.ts';
import { formatDeleteCommands, formatObjectNames } from '../tasks/early-objects.ts';
import type { LiveObject } from '../tasks/keep.ts';
import { buildObjectPermission } from './compare.ts';
import type { PlanningContext } from './planning.ts';
import type { Deletions } from './prune.ts';
import type { WholeReleasePlan } from './release-plan.ts';

export const aboutSkippedAction = (action: string, subject = 'rollback'): FindingDetails => ({
  where: 'command',
  message: `The ${subject} does not ${action}`,
});

export const buildReleasedApartFinding = (names: readonly string[]): Finding =>
  createFinding('rollback-released-apart', {
    where: 'deployment',
    message: `The last release of ${names.join(', ')} was not made together with the other Deployments`,
    advice: `Roll back ${names.join(', ')} separately first, or release the earlier commit`,
  });

/** Reports the missing permissions together, with their Role. If none is missing, reports the errors as they are. */
export const rejectUnreadable = async (
  { wholeRelease: { cluster }, namespace, signal }: PlanningContext,
  forbiddenRefs: readonly Omit<ObjectRef, 'name'>[],
  errors: readonly Finding[],
): Promise<ResultOrFindings<never>> => {
  const permissions = forbiddenRefs
    .filter((ref) => ref.namespace !== '')
    .map((ref) => buildObjectPermission(ref, ['get', 'create', 'patch']));
  const denied =
    permissions.length === 0
      ? []
      : await checkRbacPermissions(cluster, mergePermissions(permissions), namespace, signal);
  return problem(denied.length > 0 ? denied : errors);
};

/** Reads the entries of a release's rollback records. The value is null if one of them was deleted or changed. */
export const readRecordedEntries = async (
  planning: PlanningContext,
  { rollbackRecords = [] }: ReleaseRecord,
): Promise<ResultOrFindings<readonly ReplacedObject[] | null>> => {
  const { wholeRelease, namespace } = planning;
  const result = await readRollbackRecords(wholeRelease, namespace, rollbackRecords);
  if (result.kind === 'ok') return ok(result.value);
  if (result.kind === 'missing') return ok(null);
  const error = toApiErrorFinding(result, 'the rollback record', wholeRelease.cluster.server);
  return rejectUnreadable(planning, result.kind === 'forbidden' ? [{ ...SECRET, namespace }] : [], [error]);
};

export const checkDataPreserved = (refs: readonly Pick<ObjectRef, 'kind' | 'name'>[], report: ReportFinding): void => {
  if (refs.length === 0) return;
  const skipped = `shrink or restore ${formatObjectNames(refs)}, because data may be lost`;
  report('rollback-incomplete', { ...aboutSkippedAction(skipped), advice: 'If that is safe, change it by hand' });
};

/**
 * Plans the removal of the objects that an undone release or a failed Helm upgrade added. `remainingObjects` has the
 * others. The objects in `adoptedRefs` existed before, and stay.
 */
export const planRollbackDeletions = async (
  { wholeRelease, namespace, signal, spec }: PlanningContext,
  addedRefs: readonly ObjectRef[],
  remainingObjects: readonly KubeObject[],
  report: ReportFinding,
  adoptedRefs: readonly ObjectRef[] = [],
): Promise<ResultOrFindings<Deletions>> => {
  const { cluster } = wholeRelease;
  const results = await mapConcurrently(addedRefs, async (ref) => ({ ref, result: await cluster.read(ref, signal) }));
  const added: LiveObject[] = [];
  for (const { ref, result } of results) {
    if (result.kind === 'ok') added.push({ ref, live: result.value });
    else if (result.kind !== 'missing')
      return problem([toApiErrorFinding(result, formatObjectRef(ref), cluster.server)]);
  }
  const isAdopted = ({ ref }: LiveObject): boolean => adoptedRefs.some((other) => toRefKey(other) === toRefKey(ref));
  const adopted = added.filter(isAdopted);
  const created = added.filter((object) => !isAdopted(object));
  const keptObjects = await findCreatedObjectsToKeep(wholeRelease, namespace, created, {
    remainingObjects: [...remainingObjects, ...adopted.map(({ live }) => live)],
  });
  if (keptObjects === null) {
    const error = { kind: 'unreachable', message: 'a list request failed' } as const;
    return problem([toApiErrorFinding(error, `the objects in ${namespace}`, cluster.server)]);
  }
  const deleted = created.map(({ ref }) => ref).filter((ref) => !keptObjects.includes(ref));
  const skippedAction = `delete ${formatObjectNames(keptObjects)}, which may hold data or be in use`;
  const subject = spec.command === 'rollback' ? 'rollback' : 'release';
  const advice = `If they are not needed once the ${subject} is complete, run:`;
  const snippet = formatDeleteCommands(keptObjects);
  if (keptObjects.length > 0)
    report('rollback-incomplete', { ...aboutSkippedAction(skippedAction, subject), advice, snippet });
  const keptAdoptedRefs = adopted.map(({ ref }) => ref);
  if (adopted.length > 0)
    report('rollback-incomplete', {
      ...aboutSkippedAction(
        `restore ${formatObjectNames(keptAdoptedRefs)}, which the last release adopted into the chart`,
      ),
      advice: "They stay with that release's values. If it changed them, change them back by hand",
    });
  // A route goes before its Service, and a workload before its config.
  return ok({ deleted: deleted.toReversed(), keptObjects: [...keptObjects, ...keptAdoptedRefs] });
};

export const checkRollbackRestoresSomething = ({ plan, hasChanges }: WholeReleasePlan, report: ReportFinding): void => {
  if (plan.undoneDigest === undefined || hasChanges || plan.changes.length > 0) return;
  const message = 'The rollback cannot undo any change of the last release';
  const advice = 'Release the earlier commit with the `run` command';
  report('rollback-restores-nothing', { where: 'command', message, advice });
};

const MAX_NAMED_FIELDS = 10;

/** Names the fields, and never their values, which may be secret. */
export const reportLaterEdits = (ref: ObjectRef, edits: readonly LaterEdit[], report: ReportFinding): void => {
  const where = `${ref.kind} ${ref.name}`;
  for (const [isKept, group] of Map.groupBy(edits, (edit) => edit.isKept)) {
    const paths = [...new Set(group.map(({ path }) => path))];
    const fields = `${paths.slice(0, MAX_NAMED_FIELDS).join(', ')}${paths.length > MAX_NAMED_FIELDS ? ' and more' : ''}`;
    const message = `${where} was edited after the last release. The rollback ${isKept ? 'keeps' : 'overwrites'} the edit of ${fields}`;
    const advice = isKept
      ? 'Check that the earlier version works with it'
      : 'If it is still needed, repeat it afterwards';
    report('rollback-later-edit', { where, message, advice });
  }
};
