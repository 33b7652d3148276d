// Finds the conflicts that Helm 4's server-side apply will meet. Helm's own dry run returns before it applies anything.
import { type Finding, finding } from '../../findings/finding.ts';
import { toolNamed } from '../../kube/objects/field-managers.ts';
import type { KubeObject, ObjectRef } from '../../kube/objects/objects.ts';
import type { Cluster, FieldConflict } from '../../ports/cluster.ts';
import { inBatches } from '../../util/batches.ts';
import { objectText } from '../plan/compare.ts';
import { deadline } from '../tasks/task.ts';
import type { HelmCommand } from './command.ts';
import { buildServerSideApply, withReleaseMetadata } from './ownership.ts';

export interface Candidate {
  readonly ref: ObjectRef;
  readonly live: KubeObject;
  readonly desired: KubeObject;
}

const MAX_FIELDS = 5;

/** Sends Helm's request for each object as a dry run. Returns the objects with conflicts. */
export const findConflicts = async (
  cluster: Cluster,
  { release, has }: HelmCommand,
  namespace: string,
  candidates: readonly Candidate[],
): Promise<readonly (Candidate & { readonly conflicts: readonly FieldConflict[] })[]> => {
  if (has('--force-conflicts', '--force', '--force-replace')) return [];
  const results = await inBatches(candidates, async (candidate) => {
    const request = buildServerSideApply(
      candidate.ref,
      withReleaseMetadata(candidate.desired, release, namespace),
      false,
    );
    const answer = await cluster.send(request, { dryRun: true, signal: deadline() });
    return { ...candidate, conflicts: answer.kind === 'conflict' ? (answer.fields ?? []) : [] };
  });
  return results.filter(({ conflicts }) => conflicts.length > 0);
};

export const describeConflict = (ref: ObjectRef, conflicts: readonly FieldConflict[]): Finding => {
  const fields = conflicts.slice(0, MAX_FIELDS).map(({ field, manager }) => `${field} (set by ${toolNamed(manager)})`);
  const isScaled = conflicts.some(({ field }) => field === '.spec.replicas');
  const keep = isScaled
    ? 'If an autoscaler sets `replicas`, remove it from the chart'
    : 'To keep the live value, put it into the chart';
  return finding(
    'helm-field-conflict',
    objectText(ref),
    `Helm would fail on ${objectText(ref)}, because the chart changes a field of another manager: ${fields.join(', ')}`,
    `To overwrite it, add \`--force-conflicts\` to \`helm\`. ${keep}`,
  );
};
