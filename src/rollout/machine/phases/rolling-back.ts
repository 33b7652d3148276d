import { formatDuration } from '../../../util/format.ts';
import type { Ms } from '../../../util/units.ts';
import type { Observation, Rollout } from '../../model/rollout.ts';
import { weightOnly } from '../../model/traffic.ts';
import { isDrained } from '../drain.ts';
import { holdsCanary } from '../held-canary.ts';
import { cleaning } from './cleaning.ts';
import {
  canaryBecomesStable,
  freshObservation,
  lingeringPods,
  type StageRule,
  splitsRequests,
  stage,
  unfinished,
  unreached,
  unverified,
} from './rule.ts';

/**
 * After this many rejections of the rollback patch, the canary Service is pointed at stable's pods as a last resort.
 */
export const REFUSALS_BEFORE_LAST_RESORT = 3;

export const usesLastResort = (rollout: Rollout): boolean =>
  rollout.traffic.wayBackRefusals >= REFUSALS_BEFORE_LAST_RESORT &&
  splitsRequests(rollout) &&
  rollout.plan.target.canaryService !== null &&
  rollout.plan.target.selectors === undefined;

const hasSupersededWriteInFlight = ({ open }: Rollout): boolean =>
  open.some((effect) => effect.kind === 'write' && effect.superseded);

/**
 * True if the router has processed the weights but reports a problem. Such a problem, for example a deleted Service,
 * must not block the rollback.
 */
const hasRouterProcessedWeights = ({ verification }: Observation): boolean =>
  verification?.kind === 'refused' || (verification?.kind === 'pending' && verification.taken === true);

/**
 * Returns how long a rollback waits for canary pods to terminate. A grace period may be hours, and a pod on a lost node
 * never exits. A cancelled job has only five minutes in total.
 */
const getPodTerminationTimeoutMs = ({ reason }: Rollout): Ms => (reason?.code === 'cancelled' ? 60_000 : 5 * 60_000);

/**
 * Returns a warning if canary pods are still terminating after the time limit. Returns null before that, or if no pods
 * are left.
 */
export const outlastingPods = (rollout: Rollout): string | null => {
  const { stage, observation } = rollout;
  const [pods, timeoutMs] = [lingeringPods(rollout), getPodTerminationTimeoutMs(rollout)];
  if (pods === 0 || stage.write.kind !== 'done' || (observation?.at ?? 0) - stage.since < timeoutMs) return null;
  const subject = pods === 1 ? '1 canary pod is' : `${pods} canary pods are`;
  return `${subject} still terminating after ${formatDuration(timeoutMs)}. Clients with open connections may reach the new version until then`;
};

/**
 * Describes why traffic is not back on stable yet, or returns null once it is. After the last resort the weights are
 * unchanged, but every backend points to stable.
 */
const describeRollbackWait = (rollout: Rollout, now: number): string | null => {
  if (hasSupersededWriteInFlight(rollout)) return 'an in-flight write';
  if (usesLastResort(rollout) && rollout.stage.write.kind === 'done') return null;
  const observation = freshObservation(rollout);
  if (observation?.asWanted !== true) return unverified(rollout, now) ?? 'the weights to be restored';
  if (lingeringPods(rollout) > 0)
    return outlastingPods(rollout) === null ? unverified(rollout, now) : unreached(rollout);
  // If another client removed the rollout's backends from the route, nothing routes to the canary, and no status will
  // ever confirm the weights.
  const hasSettled = now - rollout.stage.since >= rollout.plan.timings.settleMs;
  return hasSettled && (observation.trafficProblem !== null || hasRouterProcessedWeights(observation))
    ? null
    : unverified(rollout, now);
};

/**
 * The stages of a rollback. All traffic returns to stable at once, and then the objects that the rollout added are
 * removed.
 */
export const rollingBack: readonly StageRule[] = [
  stage('way-back', 'weight-not-confirmed', {
    wants: () => weightOnly(0),
    intent: (rollout) => ({ kind: usesLastResort(rollout) ? 'last-resort' : 'way-back' }),
    waitingFor: describeRollbackWait,
    deadlineMs: () => 10 * 60_000,
    onFailure: 'halt',
  }),
  stage('drain', 'weight-not-confirmed', {
    applies: ({ traffic }) => traffic.firstAt !== null,
    waitingFor: (rollout, now) => isDrained(rollout, now),
    deadlineMs: () => Number.POSITIVE_INFINITY,
    onFailure: 'go-on',
  }),
  // The old version is redeployed before the route is restored, because the original route may send traffic to the
  // latest revision.
  stage('withdraw', 'canary-not-ready', {
    applies: canaryBecomesStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'withdraw' } }),
    watches: () => ({ kind: 'withdraw' }),
    waitingFor: unfinished,
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'halt',
  }),
  ...cleaning.slice(0, 1),
  // The route has been restored at this point. Stable's autoscaler is released here, so that it does not stay pinned
  // while the canary is being debugged.
  stage('hold-canary', 'promote-failed', {
    applies: holdsCanary,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'go-on',
  }),
  ...cleaning.slice(1),
];
