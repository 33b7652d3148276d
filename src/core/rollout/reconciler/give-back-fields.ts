// Returns the fields of the user's objects to their field managers, once the rollout has stopped writing them.

import { retry } from '../../../base/calls/retry.ts';
import { hasOtherHolder } from '../../../base/kube/fencing-tokens.ts';
import { buildManagedFieldsPatch, giveFieldsToOwners, isDeployToolEntry } from '../../../base/kube/field-owners.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { WriteOutcome } from '../../../base/model/rollout-events.ts';
import type { Target } from '../../../base/model/target.ts';
import type { CallProblem, Cluster } from '../../../base/ports/cluster.ts';
import type { Workload } from '../../../base/ports/workload.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import type { ReconcileContext } from './context.ts';

const MAX_ATTEMPTS = 5;

/** Replaces an object's `managedFields`, and reads the object again after a conflict. Returns null on success. */
export const updateManagedFields = async (
  cluster: Cluster,
  ref: ObjectRef,
  buildEntries: (live: KubeObject) => readonly ManagedFieldsEntry[],
  signal: AbortSignal,
): Promise<CallProblem | null> => {
  const readAndPatch = async (): Promise<CallProblem | null> => {
    const live = await cluster.read(ref, signal);
    const request = live.kind === 'ok' ? buildManagedFieldsPatch(ref, live.value, buildEntries(live.value)) : null;
    const result = request === null ? live : await cluster.send(request, { dryRun: false, signal });
    return result.kind === 'ok' || result.kind === 'missing' ? null : result;
  };
  return retry(readAndPatch, { maxAttempts: MAX_ATTEMPTS, shouldRetry: (error) => error?.kind === 'conflict' });
};

/** Lists the user's objects that a rollout may write. */
export const listBorrowedObjects = (workload: Workload, target: Target): readonly ObjectRef[] => {
  const refs = [...target.routes, ...workload.listFencedObjects(target)];
  if (target.hpa !== undefined) refs.push(target.hpa.ref);
  return [...new Map(refs.map((ref) => [toCacheKey(ref), ref])).values()];
};

/** A failed canary may be held for hours, during which the team deploys its fix. */
export const shouldGiveBackFields = ({ stage }: Rollout): boolean =>
  stage.name === 'unclaim' || stage.name === 'hold-canary';

/** Runs after the rollout's last write to the user's objects. A failure can only cause a warning. */
export const giveBackFields = async (
  { cluster, workload, guard }: ReconcileContext,
  { plan: { target, fieldOwners }, phase, promotion }: Rollout,
  signal: AbortSignal,
): Promise<WriteOutcome> => {
  const stableKey = toCacheKey(workload.getStableRef(target.namespace, target.deployment));
  const notes: string[] = [];
  const problems = await mapConcurrently(listBorrowedObjects(workload, target), async (ref) => {
    const recorded = fieldOwners[toCacheKey(ref)] ?? [];
    // A released image must not go to the `kubectl set image` of an earlier hotfix, with which the team would conflict.
    const isReleased = phase === 'promoting' && !promotion.isUndoing && toCacheKey(ref) === stableKey;
    const owners = isReleased ? recorded.filter(isDeployToolEntry) : recorded;
    // If several rollouts share a route, the last one gives it back.
    const buildEntries = (live: KubeObject): readonly ManagedFieldsEntry[] =>
      hasOtherHolder(live, guard) ? (live.metadata.managedFields ?? []) : giveFieldsToOwners(live, owners);
    const problem = await updateManagedFields(cluster, ref, buildEntries, signal);
    if (problem === null) return [];
    const reason = describeFieldsNotGivenBack(ref, problem.message);
    if (problem.kind !== 'forbidden' && problem.kind !== 'invalid') return [reason];
    notes.push(reason);
    return [];
  });
  const [reason] = problems.flat();
  return reason === undefined ? { kind: 'done', notes } : { kind: 'failed', code: 'cluster-unreachable', reason };
};

const describeFieldsNotGivenBack = (ref: ObjectRef, message: string): string =>
  `Could not restore the field managers of ${formatObjectRef(ref)}: ${message}. A server-side apply may need \`--force-conflicts\``;
