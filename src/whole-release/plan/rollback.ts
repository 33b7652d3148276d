// Determines the desired objects for the rollback of a release made with `apply` or `followers`.

import { createFinding, type Finding } from '../../findings/finding.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  type KubeObject,
  type ObjectRef,
} from '../../kube/objects/objects.ts';
import type { ApplicationChange, ReleaseRecord } from '../../model/application.ts';
import { toApiErrorFinding } from '../../rules/cluster/api-errors.ts';
import { mapInBatches } from '../../util/batches.ts';
import { ok, problem } from '../../util/units.ts';
import { readLastAppliedConfig, simulateKubectlApply } from '../objects/apply.ts';
import { readPreviousObjectFromAnnotation } from '../objects/previous.ts';
import { computeReleaseDigest, type ResultOrFindings } from '../source.ts';
import { readRollbackEncryptionKeySecret } from '../tasks/rollback-key.ts';
import { isSameKubeObject } from './compare.ts';
import { mergeImagesOnly } from './followers.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

export const buildRollbackIncompleteFinding = (skippedAction: string, advice: string): Finding =>
  createFinding('rollback-incomplete', 'command', `The rollback does not ${skippedAction}`, advice);

export const buildRollbackFromLastReleaseRecord = async (
  { application: { cluster }, spec, namespace, rolloutId, signal }: PlanningContext,
  record: ReleaseRecord,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const key = await readRollbackEncryptionKeySecret(cluster, createObjectRef(DEPLOYMENT, namespace, spec.deployment));
  if (key.kind !== 'ok') return problem([toApiErrorFinding(key, 'the rollback key', cluster.server)]);
  const updatedChanges = record.changes.filter(({ action }) => action === 'update' || action === 'restart');
  const reads = await mapInBatches(updatedChanges, async (change) => ({
    ...change,
    answer: await cluster.read(change.ref, signal),
  }));
  const readErrors: Finding[] = [];
  for (const { ref, answer } of reads)
    if (answer.kind !== 'ok' && answer.kind !== 'missing')
      readErrors.push(toApiErrorFinding(answer, formatObjectRef(ref), cluster.server));
  if (readErrors.length > 0) return problem(readErrors);

  const objects: KubeObject[] = [];
  const unrestoredRefs: ObjectRef[] = [];
  for (const { ref, action, answer } of reads) {
    let previous: KubeObject | null = null;
    if (answer.kind === 'ok') {
      previous = readPreviousObjectFromAnnotation(answer.value, { digest: record.digest, key: key.value });
      if (previous === null && action === 'restart') previous = readLastAppliedConfig(answer.value);
    }
    if (previous !== null) objects.push(previous);
    else if (action === 'update' && !(ref.kind === 'Deployment' && record.via === 'followers'))
      unrestoredRefs.push(ref);
  }
  const listChangedRefs = (action: ApplicationChange['action']): readonly ObjectRef[] =>
    record.changes.filter((change) => change.action === action).map(({ ref }) => ref);
  unrestoredRefs.push(...listChangedRefs('delete'));
  const createdRefs = listChangedRefs('create');

  const formatRefs = (refs: readonly ObjectRef[]): string => refs.map(({ kind, name }) => `${kind} ${name}`).join(', ');
  const warnings: Finding[] = [];
  if (unrestoredRefs.length > 0) {
    const advice = 'To restore the earlier content, release the earlier commit';
    warnings.push(buildRollbackIncompleteFinding(`restore ${formatRefs(unrestoredRefs)}`, advice));
  }
  if (createdRefs.length > 0)
    warnings.push(
      buildRollbackIncompleteFinding(`delete ${formatRefs(createdRefs)}`, 'Delete what is no longer needed'),
    );

  return ok({
    via: record.via,
    digest: computeReleaseDigest(rolloutId),
    undoes: record.digest,
    objects: objects.filter(
      (object, index) => objects.findIndex((other) => isSameKubeObject('', object, other)) === index,
    ),
    migrations: [],
    merge: record.via === 'followers' ? mergeImagesOnly : simulateKubectlApply,
    warnings,
  });
};
