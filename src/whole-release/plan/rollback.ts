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
import { listNamedDeployments } from '../../model/group.ts';
import { toApiErrorFinding } from '../../rules/cluster/api-errors.ts';
import { mapInBatches } from '../../util/batches.ts';
import { ok, problem } from '../../util/units.ts';
import { readLastAppliedConfig, simulateKubectlApply } from '../objects/apply.ts';
import { readPreviousObjectFromAnnotation, wasChangedByRelease, wasSavedWithoutTemplate } from '../objects/previous.ts';
import { readReleaseRecord } from '../objects/record.ts';
import { computeReleaseDigest, type ResultOrFindings } from '../source.ts';
import { readRollbackEncryptionKeySecret } from '../tasks/rollback-key.ts';
import { isSameKubeObject } from './compare.ts';
import { mergeImagesOnly } from './followers.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

export const buildRollbackIncompleteFinding = (skippedAction: string, advice: string): Finding =>
  createFinding('rollback-incomplete', 'command', `The rollback does not ${skippedAction}`, advice);

export const buildReleasedApartFinding = (names: readonly string[]): Finding =>
  createFinding(
    'rollback-released-apart',
    'deployment',
    `The last release of ${names.join(', ')} was not made together with the other Deployments`,
    `Roll back ${names.join(', ')} in a separate step first, or release the earlier commit`,
  );

export const buildRollbackFromLastReleaseRecord = async (
  { application: { cluster }, spec, namespace, rolloutId, signal, deployments }: PlanningContext,
  record: ReleaseRecord,
): Promise<ResultOrFindings<DesiredRelease>> => {
  const { keyOwner } = record;
  const key = await readRollbackEncryptionKeySecret(
    cluster,
    createObjectRef(DEPLOYMENT, namespace, keyOwner ?? spec.deployment),
  );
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

  const named = listNamedDeployments(spec);
  const releasedApart = deployments
    .filter((live) => named.includes(live.metadata.name) && readReleaseRecord(live)?.digest !== record.digest)
    .filter((live) => record.group?.includes(live.metadata.name) || !wasChangedByRelease(live, record.digest))
    .map(({ metadata }) => metadata.name);
  if (releasedApart.length > 0) return problem([buildReleasedApartFinding(releasedApart)]);

  const objects: KubeObject[] = [];
  const unrestoredRefs: ObjectRef[] = [];
  for (const { ref, action, when, answer } of reads) {
    const hadCanary = ref.kind === 'Deployment' && when === 'canary';
    // Stable's earlier pod template comes from its ReplicaSet.
    const isStable = hadCanary && named.includes(ref.name);
    let previous: KubeObject | null = null;
    // An earlier schema would drop the data that objects have stored in the new fields and versions since.
    if (answer.kind === 'ok' && ref.kind !== 'CustomResourceDefinition') {
      previous = readPreviousObjectFromAnnotation(answer.value, { digest: record.digest, key: key.value });
      if (previous !== null && wasSavedWithoutTemplate(previous)) previous = null;
      if (previous === null && (action === 'restart' || (hadCanary && !isStable)))
        previous = readLastAppliedConfig(answer.value);
    }
    if (previous !== null) objects.push(previous);
    else if (action === 'update' && !isStable) unrestoredRefs.push(ref);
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
    ...(keyOwner !== undefined && { keyOwner }),
    objects: objects.filter(
      (object, index) => objects.findIndex((other) => isSameKubeObject('', object, other)) === index,
    ),
    migrations: [],
    merge: record.via === 'followers' ? mergeImagesOnly : simulateKubectlApply,
    warnings,
  });
};
