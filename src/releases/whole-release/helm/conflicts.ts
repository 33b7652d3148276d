// Finds the field conflicts that Helm 4's server-side apply would hit. Helm's own dry run misses them because it
// returns before applying anything.

import { createApiTimeout } from '../../../base/calls/retry.ts';
import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import { describeFieldManager } from '../../../base/kube/field-managers.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import type { Cluster, FieldConflict } from '../../../base/ports/cluster.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { formatObjectName } from '../plan/compare.ts';
import type { HelmCommand } from './command.ts';
import { buildHelmServerSideApplyRequest, withHelmReleaseMetadata } from './ownership.ts';

export interface ApplyCandidate {
  readonly ref: ObjectRef;
  readonly live: KubeObject;
  readonly desired: KubeObject;
}

const MAX_LISTED_FIELDS = 5;

/** Sends Helm's server-side apply for each object as a dry run, and returns the objects that have conflicts. */
export const findApplyConflicts = async (
  cluster: Cluster,
  { releaseName, hasFlag }: HelmCommand,
  namespace: string,
  candidates: readonly ApplyCandidate[],
): Promise<readonly (ApplyCandidate & { readonly conflicts: readonly FieldConflict[] })[]> => {
  if (hasFlag('--force-conflicts', '--force', '--force-replace')) return [];
  const results = await mapConcurrently(candidates, async (candidate) => {
    const request = buildHelmServerSideApplyRequest(
      candidate.ref,
      withHelmReleaseMetadata(candidate.desired, releaseName, namespace),
      false,
    );
    const result = await cluster.send(request, { dryRun: true, signal: createApiTimeout() });
    return { ...candidate, conflicts: result.kind === 'conflict' ? (result.fields ?? []) : [] };
  });
  return results.filter(({ conflicts }) => conflicts.length > 0);
};

export const buildFieldConflictFinding = (ref: ObjectRef, conflicts: readonly FieldConflict[]): Finding => {
  const fields = conflicts
    .slice(0, MAX_LISTED_FIELDS)
    .map(({ field, manager }) => `${field} (set by ${describeFieldManager(manager)})`);
  const isReplicasConflict = conflicts.some(({ field }) => field === '.spec.replicas');
  const keepAdvice = isReplicasConflict
    ? 'If an autoscaler sets `replicas`, remove it from the chart'
    : 'To keep the live value, put it into the chart';
  return createFinding('helm-field-conflict', {
    where: formatObjectName(ref),
    message: `Helm would fail on ${formatObjectName(ref)}, because the chart changes a field of another manager: ${fields.join(', ')}`,
    advice: `To overwrite it, add \`--force-conflicts\` to \`helm\`. ${keepAdvice}`,
  });
};
