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

/** The weight patch may be refused this often before the canary Service is pointed at stable's pods. */
export const REFUSALS_BEFORE_LAST_RESORT = 3;

export const usesLastResort = (rollout: Rollout): boolean =>
  rollout.traffic.wayBackRefusals >= REFUSALS_BEFORE_LAST_RESORT &&
  splitsRequests(rollout) &&
  rollout.plan.target.canaryService !== null &&
  rollout.plan.target.selectors === undefined;

const stillInFlight = ({ open }: Rollout): boolean =>
  open.some((effect) => effect.kind === 'write' && effect.superseded);

/** The router has our weights and complains of something else: a Service that somebody deleted must not keep the canary. */
const isTaken = ({ verification }: Observation): boolean =>
  verification?.kind === 'refused' || (verification?.kind === 'pending' && verification.taken === true);

/** A grace period may be hours, and a pod on a lost node never exits. A cancelled job has five minutes for everything. */
const terminationLimit = ({ reason }: Rollout): Ms => (reason?.code === 'cancelled' ? 60_000 : 5 * 60_000);

/** The warning for canary pods that are no longer waited for; null while they are, or when there are none. */
export const outlastingPods = (rollout: Rollout): string | null => {
  const { stage, observation } = rollout;
  const [pods, limit] = [lingeringPods(rollout), terminationLimit(rollout)];
  if (pods === 0 || stage.write.kind !== 'done' || (observation?.at ?? 0) - stage.since < limit) return null;
  const count = pods === 1 ? '1 canary pod is' : `${pods} canary pods are`;
  return `${count} still terminating after ${formatDuration(limit)}. Clients with open connections may reach the new version until then`;
};

/** After the last resort the weights are unchanged, and every backend points to stable. */
const notReturned = (rollout: Rollout, now: number): string | null => {
  if (stillInFlight(rollout)) return 'an in-flight write';
  if (usesLastResort(rollout) && rollout.stage.write.kind === 'done') return null;
  const observed = freshObservation(rollout);
  if (observed?.asWanted !== true) return unverified(rollout, now) ?? 'the weights to be restored';
  if (lingeringPods(rollout) > 0)
    return outlastingPods(rollout) === null ? unverified(rollout, now) : unreached(rollout);
  // Others took our entries out of the route: nothing leads to the canary, and no status will ever name our weights.
  const hasSettled = now - rollout.stage.since >= rollout.plan.timings.settleMs;
  return hasSettled && (observed.trafficProblem !== null || isTaken(observed)) ? null : unverified(rollout, now);
};

/** All traffic to stable, at once; then everything that was added goes. */
export const rollingBack: readonly StageRule[] = [
  stage('way-back', 'weight-not-confirmed', {
    wants: () => weightOnly(0),
    intent: (rollout) => ({ kind: usesLastResort(rollout) ? 'last-resort' : 'way-back' }),
    waitingFor: notReturned,
    deadlineMs: () => 10 * 60_000,
    onFailure: 'halt',
  }),
  stage('drain', 'weight-not-confirmed', {
    applies: ({ traffic }) => traffic.firstAt !== null,
    waitingFor: (rollout, now) => isDrained(rollout, now),
    deadlineMs: () => Number.POSITIVE_INFINITY,
    onFailure: 'go-on',
  }),
  // Before the route is put back: by its own form it may lead to what is deployed.
  stage('withdraw', 'canary-not-ready', {
    applies: canaryBecomesStable,
    intent: () => ({ kind: 'workload', stage: { kind: 'withdraw' } }),
    watches: () => ({ kind: 'withdraw' }),
    waitingFor: unfinished,
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'halt',
  }),
  ...cleaning.slice(0, 1),
  // The route is restored. Stable's autoscaler must not stay held for as long as somebody debugs the canary.
  stage('hold-canary', 'promote-failed', {
    applies: holdsCanary,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'go-on',
  }),
  ...cleaning.slice(1),
];
