// Rejects a release whose state could not be saved, before it has written anything.
import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { getStateOwner } from '../../base/model/group.ts';
import { combineMembers, createInitialRollout } from '../../core/rollout/run.ts';
import type { ReleaseInput } from './release-input.ts';
import type { CanaryPlans } from './whole-release-preflight.ts';

export const checkStateFits = (
  { store, holder, clock }: ReleaseInput,
  { members }: CanaryPlans,
): readonly Finding[] => {
  const rollout = combineMembers(members.map(({ plan }) => createInitialRollout(plan, clock.now())));
  const message = store.findSizeProblem(rollout, holder);
  if (message === null) return [];
  const { target } = rollout.plan;
  const where = `ConfigMap ${target.namespace}/${buildStateObjectName(getStateOwner(target))}`;
  const advice =
    'Release fewer Deployments or objects in one step, or move large values from the pod template into a ConfigMap';
  return [createFinding('state-too-large', { where, message, advice })];
};
