import type { Observation } from '../../../../base/model/observation.ts';
import { isControlDeployed } from '../../../../base/model/recheck.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../../base/model/serving.ts';
import { toTrafficSplit } from '../../../../base/model/traffic.ts';
import { formatDuration } from '../../../../base/util/format.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { describeDrainWait } from '../drain.ts';
import { shouldKeepFailedCanary } from '../held-canary.ts';
import { cleanupStages } from './cleaning.ts';
import { defineStage, type StageDefinition, willCanaryBecomeStable } from './stage-definition.ts';
import {
  countLingeringCanaryPods,
  describeRouterStatusWait,
  describeWeightWait,
  describeWriteOrWorkloadWait,
  findFreshObservation,
} from './waits.ts';

/**
 * After this many rejections of the rollback patch, the canary Service is pointed at stable's pods as a last resort.
 */
export const MAX_ROLLBACK_REJECTIONS = 3;

export const needsRollbackByServiceSelector = (rollout: Rollout): boolean =>
  rollout.traffic.rollbackRejections >= MAX_ROLLBACK_REJECTIONS &&
  isSplitByRouter(rollout) &&
  rollout.plan.target.canaryService !== null &&
  rollout.plan.target.selectors === undefined;

const hasSupersededWriteInFlight = ({ effects }: Rollout): boolean =>
  effects.pending.some((effect) => effect.kind === 'write' && effect.isSuperseded);

/**
 * True if the router has processed the weights but reports a problem. Such a problem, for example a deleted Service,
 * must not block the rollback.
 */
const hasRouterProcessedWeights = ({ verification }: Observation): boolean =>
  verification?.kind === 'refused' || (verification?.kind === 'pending' && verification.areWeightsApplied === true);

/**
 * Returns how long a rollback waits for canary pods to terminate. A grace period may be hours, and a pod on a lost node
 * never exits. A cancelled job has only five minutes in total.
 */
const getPodTerminationTimeoutMs = ({ reason }: Rollout): Ms => (reason?.code === 'cancelled' ? 60_000 : 5 * 60_000);

/**
 * Returns a warning if canary pods are still terminating after the time limit. Returns null before that, or if no pods
 * are left.
 */
export const describeLingeringPodsWarning = (rollout: Rollout): string | null => {
  const { stage, observation } = rollout;
  const pods = countLingeringCanaryPods(rollout);
  const timeoutMs = getPodTerminationTimeoutMs(rollout);
  if (pods === 0 || stage.write.kind !== 'done' || (observation?.polledAt ?? 0) - stage.since < timeoutMs) return null;
  const subject = pods === 1 ? '1 canary pod is' : `${pods} canary pods are`;
  return `${subject} still terminating after ${formatDuration(timeoutMs)}. Clients with open connections may reach the new version until then`;
};

/**
 * Describes why traffic is not back on stable yet, or returns null once it is. If the rollback pointed the canary
 * Service at stable's pods as a last resort, the weights are unchanged, but all traffic reaches stable.
 */
const describeRollbackWait = (rollout: Rollout, now: number): string | null => {
  if (hasSupersededWriteInFlight(rollout)) return 'an in-flight write';
  if (needsRollbackByServiceSelector(rollout) && rollout.stage.write.kind === 'done') return null;
  const observation = findFreshObservation(rollout);
  if (observation?.hasDesiredTraffic !== true) return describeWeightWait(rollout, now) ?? 'the weights to be restored';
  if (countLingeringCanaryPods(rollout) > 0) {
    if (describeLingeringPodsWarning(rollout) === null) return describeWeightWait(rollout, now);
    // The time limit for the canary's pods to terminate has passed, so the rollback only waits for the router's status.
    return describeRouterStatusWait(rollout);
  }
  // The rollback ends without confirmation if another client removed the rollout's backends from the route. Nothing
  // routes to the canary then, and no router status will ever confirm the weights.
  const hasSettled = now - rollout.stage.since >= rollout.plan.timings.settleMs;
  if (hasSettled && (observation.trafficProblem !== null || hasRouterProcessedWeights(observation))) return null;
  return describeWeightWait(rollout, now);
};

/**
 * The stages of a rollback. All traffic returns to stable at once, and then the objects that the rollout added are
 * removed.
 */
export const rollbackStages: readonly StageDefinition[] = [
  defineStage('way-back', 'weight-not-confirmed', {
    desiredTraffic: () => toTrafficSplit(0),
    intent: (rollout) => ({ kind: needsRollbackByServiceSelector(rollout) ? 'last-resort' : 'rollback' }),
    waitingFor: describeRollbackWait,
    deadlineMs: () => 10 * 60_000,
    onFailure: 'halt',
  }),
  defineStage('drain', 'weight-not-confirmed', {
    shouldRun: ({ traffic }) => traffic.firstTrafficAt !== null,
    waitingFor: (rollout, now) => describeDrainWait(rollout, now),
    deadlineMs: () => Number.POSITIVE_INFINITY,
    onFailure: 'go-on',
  }),
  // On Knative, the old version is redeployed before the route is restored. The original route may send traffic to the
  // latest revision, which until then is the failed canary.
  defineStage('withdraw', 'canary-not-ready', {
    shouldRun: willCanaryBecomeStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'withdraw' } }),
    getPolledOperation: () => ({ kind: 'withdraw' }),
    waitingFor: describeWriteOrWorkloadWait,
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
    onFailure: 'halt',
  }),
  ...cleanupStages.slice(0, 1),
  defineStage('restore-canary', 'canary-not-ready', {
    shouldRun: (rollout) => shouldKeepFailedCanary(rollout) && isControlDeployed(rollout.analysis),
    intent: () => ({ kind: 'workload', stage: { kind: 'replace-canary-pods', version: 'new' } }),
    onFailure: 'go-on',
  }),
  // The route has been restored at this point. Stable's autoscaler is released here, so that it does not stay pinned
  // while the canary is being debugged.
  defineStage('hold-canary', 'promote-failed', {
    shouldRun: shouldKeepFailedCanary,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'go-on',
  }),
  ...cleanupStages.slice(1),
];
