// Makes the last check before a promotion rules out an automatic rollback: whether stable can still be updated.

import type { ObjectCache } from '../../../base/kube/objects.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isStableOnOldVersion } from '../../../base/model/serving.ts';
import { shouldPauseAtPromotion } from '../machine/phases/in-place.ts';
import type { ReconcileContext } from './context.ts';
import { isRollbackDisabled, listCanaryServiceRefs } from './fencing.ts';

/**
 * True if a rollback is certainly still possible. The write that begins the promotion disables rollback, and it may
 * already have landed if its response was lost or the run crashed.
 */
const canRollBack = (
  { guard, workload }: ReconcileContext,
  { plan: { target }, stage }: Rollout,
  cache: ObjectCache,
): boolean => {
  const refs = [...listCanaryServiceRefs(target), ...target.routes, workload.getCanaryRef(target)];
  return stage.writeRetries === 0 && refs.every((ref) => !isRollbackDisabled(cache.get(ref), guard));
};

/**
 * Returns why updating stable would fail, based on a fresh read and a dry run. Returns null if no problem is found, or
 * if a rollback is not possible any more. With `until: promotion`, the user updates stable, so nothing is checked.
 */
export const findWhyStableUpdateWouldFail = async (
  context: ReconcileContext,
  rollout: Rollout,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<string | null> => {
  const { workload, guard, cluster } = context;
  const { target } = rollout.plan;
  if (workload.cannotUpdate === undefined || shouldPauseAtPromotion(rollout) || !canRollBack(context, rollout, cache))
    return null;
  const blocker = workload.cannotUpdate(cache, target, guard);
  if (blocker !== null) return blocker;
  if (!isStableOnOldVersion(rollout.plan, workload.observe(cache, target).stable))
    return 'its pod template was changed';
  const planned = workload.planStage(cache, target, { kind: 'update-stable' }, guard);
  if (!planned.ok) return planned.problem;
  const responses = await Promise.all(planned.value.map((request) => cluster.send(request, { dryRun: true, signal })));
  const refusal = responses.find(({ kind }) => kind === 'forbidden' || kind === 'invalid');
  if (refusal === undefined || refusal.kind === 'ok') return null;
  return `the server-side dry run was rejected: ${refusal.message}`;
};
