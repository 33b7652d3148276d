// Says what a stage still waits for: its write, the router, or pods.

import type { Rollout } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { isSameTraffic } from '../../../../base/model/traffic.ts';
import { getWorkloadKind } from '../../../../base/model/workload-kind.ts';
import type { Ms } from '../../../../base/util/units.ts';

export const describeWriteWait = ({ stage: { write, problem } }: Rollout): string | null => {
  if (write.kind === 'done') return null;
  return `the API server to accept the change${problem === null ? '' : ` (${problem})`}`;
};

/**
 * Returns the last poll's result if it started after this stage's write and checked the currently desired traffic
 * split. Returns null otherwise.
 */
export const findFreshObservation = (rollout: Rollout): NonNullable<Rollout['observation']> | null => {
  const { stage, traffic, observation } = rollout;
  return stage.wasPolled && observation !== null && isSameTraffic(observation.desiredTraffic, traffic.desired)
    ? observation
    : null;
};

/**
 * Describes the wait for the route to be written and for the router's status to confirm it. Returns null once the
 * router has nothing more to report.
 */
export const describeRouterStatusWait = (rollout: Rollout): string | null => {
  const writeWait = describeWriteWait(rollout);
  if (writeWait !== null) return writeWait;
  const observation = findFreshObservation(rollout);
  if (observation === null) return 'the status of the route';
  const { verification } = observation;
  if (verification === null || verification.kind === 'pending') return verification?.waitingFor ?? 'the router';
  return verification.kind === 'refused' ? verification.reason : null;
};

/**
 * Counts the canary pods that a rollback or recheck with `route: replicas` still waits for. A pod that has left the
 * Service's endpoints keeps serving its open connections until it exits.
 */
export const countLingeringCanaryPods = (rollout: Rollout): number =>
  (hasStageFlag(rollout.stage, 'rollsBackTraffic') || hasStageFlag(rollout.stage, 'isRecheck')) &&
  rollout.traffic.desired.canary === 0 &&
  !isSplitByRouter(rollout)
    ? (findFreshObservation(rollout)?.canaryPods ?? 0)
    : 0;

/**
 * Describes the wait for the desired traffic split to take effect. Returns null once the router has confirmed the split
 * as far as it can, or has had enough time to apply it.
 */
export const describeWeightWait = (rollout: Rollout, now: Ms): string | null => {
  const routerWait = describeRouterStatusWait(rollout);
  const verification = findFreshObservation(rollout)?.verification;
  if (routerWait !== null || verification?.kind !== 'reached') return routerWait ?? 'the router';
  if (countLingeringCanaryPods(rollout) > 0) return 'the canary pods to terminate';
  // Level `V0` only shows that the route was written, not that the proxies have applied it. At that level, the rollout
  // always waits as long as the router may need to apply a change (`settleMs`).
  if (verification.level === rollout.plan.capabilities.verificationLevel && verification.level !== 'V0') return null;
  const writtenAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : now;
  return now - writtenAt >= rollout.plan.timings.settleMs ? null : 'the router to apply the change';
};

/**
 * True if the router has confirmed the desired traffic split as far as it can, and the rollout is only waiting for the
 * proxies to apply it.
 */
export const isRouteChangeSettling = (rollout: Rollout, now: Ms): boolean =>
  describeRouterStatusWait(rollout) === null &&
  findFreshObservation(rollout)?.verification?.kind === 'reached' &&
  describeWeightWait(rollout, now) !== null;

/**
 * Describes the wait for canary pods. Returns null once enough are ready and, if there is a Service, among its
 * endpoints.
 */
export const describeCanaryPodsWait = (rollout: Rollout, desiredReplicas: number): string | null => {
  const observation = findFreshObservation(rollout);
  if (observation === null) return 'the status of the pods';
  const { canary } = observation;
  // The user's own canary Deployment may still have ready pods of its previous version, so counting ready pods is not
  // enough. Only the progress of its rolling update shows whether they have been replaced.
  if (getWorkloadKind(rollout.plan.target).canarySource === 'borrowed' && observation.progress?.kind === 'pending')
    return observation.progress.waitingFor;
  if (canary === null) return 'the canary Deployment';
  const readyPods = canary.readyEndpoints === null ? canary.ready : Math.min(canary.ready, canary.readyEndpoints);
  if (readyPods >= desiredReplicas && canary.replicas >= desiredReplicas) return null;
  const problem = canary.problem === null ? '' : `: ${canary.problem}`;
  return `canary pods (${readyPods}/${desiredReplicas} ready)${problem}`;
};

/**
 * Describes the wait for the workload operation that the stage watches, or returns null once it is done. `fallbackText`
 * is returned until a poll reports progress.
 */
export const describeWorkloadWait = (rollout: Rollout, fallbackText: string): string | null => {
  const progress = findFreshObservation(rollout)?.progress ?? null;
  if (progress?.kind === 'done') return null;
  return progress?.kind === 'pending' ? progress.waitingFor : fallbackText;
};

export const describeWriteOrWorkloadWait = (rollout: Rollout): string | null =>
  describeWriteWait(rollout) ?? describeWorkloadWait(rollout, 'the status of the workload');
