// The last check before the point of no return: can stable still be updated?

import { type ObjectCache, objectIn, objectRef, SERVICE } from '../../kube/objects/objects.ts';
import { isOldVersion, leavesAtPromotion } from '../machine/phases/in-place.ts';
import type { Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { isRollbackClosed } from './fencing.ts';

/** After an attempt whose answer was lost, or a crash in the middle of the commit, a rollback may be closed already. */
const canRollBack = (
  { guard, workload }: ReconcileContext,
  { plan: { target }, stage }: Rollout,
  seen: ObjectCache,
): boolean => {
  const service = target.canaryService === null ? [] : [objectRef(SERVICE, target.namespace, target.canaryService)];
  const refs = [...service, ...target.routes, workload.canary(target)];
  return stage.attempts === 0 && refs.every((ref) => !isRollbackClosed(objectIn(seen, ref), guard));
};

/**
 * Why stable's update would fail, from a fresh read and a dry run; null when nothing is known against it, or a rollback is no
 * longer possible. With `until: promotion` the update is the user's.
 */
export const updateBlocked = async (
  context: ReconcileContext,
  rollout: Rollout,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<string | null> => {
  const { workload, guard, cluster } = context;
  const { target } = rollout.plan;
  if (workload.cannotUpdate === undefined || leavesAtPromotion(rollout) || !canRollBack(context, rollout, seen))
    return null;
  const known = workload.cannotUpdate(seen, target, guard);
  if (known !== null) return known;
  if (!isOldVersion(rollout.plan, workload.observe(seen, target).stable)) return 'somebody changed its pod template';
  const planned = workload.plan(seen, target, { kind: 'update-stable' }, guard);
  if (!planned.ok) return planned.problem;
  const answers = await Promise.all(planned.value.map((request) => cluster.send(request, { dryRun: true, signal })));
  const refusal = answers.find(({ kind }) => kind === 'forbidden' || kind === 'invalid');
  return refusal === undefined || refusal.kind === 'ok' ? null : `a dry run was refused: ${refusal.message}`;
};
