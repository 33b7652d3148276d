import { bucketSlack } from '../../../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../../../analysis/query-windows.ts';
import { ALL_TRAFFIC, type Ms } from '../../../util/units.ts';
import type { Plan } from '../../model/plan.ts';
import type { Rollout, StageName, WorkloadStage } from '../../model/rollout.ts';
import { helmOwnsRoute, updatesUnderTraffic } from '../../model/serving.ts';
import type { Traffic } from '../../model/traffic.ts';
import { isDrained } from '../drain.ts';
import { stableTooSmall } from '../sizing.ts';
import { bakeWaits, uncountedStable, unreportedByProvider } from '../step-gate.ts';
import { applicationDeadline, yieldingToHelm } from './application.ts';
import { cleaning } from './cleaning.ts';
import { failovers } from './failover.ts';
import { canaryGone, fullReplicas, isDeployedByUser, keptWeight } from './in-place.ts';
import {
  canaryBecomesStable,
  canaryScalesItself,
  freshObservation,
  notWritten,
  podsMissing,
  type StageRule,
  stage,
  trafficWith,
  unverified,
} from './rule.ts';

/** Everything goes to the canary before stable is updated. */
const takesAll = ({ plan }: Rollout): boolean => !updatesUnderTraffic(plan);
/** Stable is a Deployment of its own. Else the canary, which has all traffic, is stable from the point of no return on. */
const isUpdated = (rollout: Rollout): boolean => !canaryBecomesStable(rollout);
/** The updated stable is analysed before it gets all traffic back. */
const returnsInSteps = ({ plan }: Rollout): boolean => plan.abilities.allTraffic;

/** The first part of the traffic that returns to the updated stable. */
const SOME_ON_STABLE = ALL_TRAFFIC - 2_000;

/** After an update in place or a failover stable has traffic already: it is analysed with that, and none is taken from it. */
const someOnStable = (rollout: Rollout): Traffic =>
  trafficWith(rollout, Math.min(rollout.traffic.wanted.canary, SOME_ON_STABLE));

const revert = ({ plan }: Rollout): WorkloadStage => ({
  kind: 'revert-stable',
  images: plan.fromImages,
  template: plan.stableTemplate,
});

// A rolling update may bring pods up one after the other, and the canary serves all users meanwhile. One that is stuck is
// found by the Deployment's own progress deadline.
const rollingUpdateMs = ({ timings, stableReplicas }: Plan): Ms => timings.readyMs * Math.max(1, stableReplicas);

const HELM_ROLLBACK_MS: Ms = 10 * 60_000;

const stableMissing = (rollout: Rollout): string | null => {
  const observed = freshObservation(rollout);
  if (observed === null) return 'the status of stable';
  return observed.progress?.kind === 'pending'
    ? observed.progress.waitingFor
    : observed.progress === null
      ? 'stable'
      : null;
};

/** A metric that says nothing about the updated stable, in words; null when all that decide have data. */
export const silentMetric = (rollout: Rollout): string | null =>
  bakeWaits(rollout).find(({ kind, metric }) => kind === 'no-data' || isUnmeasured(rollout, metric))?.why ??
  unreportedByProvider(rollout) ??
  uncountedStable(rollout);

const isUnmeasured = ({ plan, metrics }: Rollout, name: string): boolean =>
  plan.metrics.some((spec) => spec.name === name && spec.kind === 'measured') &&
  metrics.some((metric) => metric.name === name && metric.measurements === 0);

/** What was asked at the last moment may be answered. */
const SAMPLED_MS: Ms = 15_000;

/** New pods take a store a moment to find. Past the point of no return a store that stays silent must not hold users up for ever. */
const unjudged = (rollout: Rollout, now: Ms): string | null => {
  // The old version had all traffic before.
  if (rollout.undoes) return null;
  const { noDataMs, minWindowMs } = rollout.plan.timings;
  // A store that scrapes every few minutes has its first number only after `noDataMs`.
  const least = heldAtLeast(rollout.plan, 'return') + 2 * bucketSlack(rollout.plan);
  const patience = Math.max(least + SAMPLED_MS, Math.min(noDataMs, Math.max(60_000, 2 * minWindowMs)));
  const stood = now - (rollout.stage.verifiedAt ?? now);
  // What is measured is waited for until it has a value.
  if (stood < rollout.plan.timings.returnMs) return 'the analysis of the updated stable';
  return stood < patience && !canaryGone(rollout) ? silentMetric(rollout) : null;
};

const returnDeadline = (plan: Plan): Ms =>
  plan.timings.verifyMs + heldAtLeast(plan, 'return') + 2 * bucketSlack(plan) + plan.timings.noDataMs;

/** The user's own deploy step put the route back as it was: our entry is gone, and the traffic with it. */
const wasReset = ({ plan, observation }: Rollout): boolean =>
  plan.conduct.until?.kind === 'promotion' && !updatesUnderTraffic(plan) && observation?.restored === true;

/** Stable got all traffic back before Helm ran. */
const wasYielded = ({ plan, traffic }: Rollout): boolean => helmOwnsRoute(plan) && traffic.wanted.canary === 0;

/** The stages in which the updated stable gets traffic for the first time. */
export const isReturning = (name: StageName): boolean => name === 'return-some' || name === 'return-all';

/**
 * The canary takes over, stable is updated, the traffic returns. From `commit` on there is no rollback to the old
 * version: failures halt, and the healthy copy keeps serving. With `promote-at: last-step` the canary takes over no more
 * than it has, and stable's own rolling update keeps the others.
 */
export const promoting: readonly StageRule[] = [
  stage('capacity', 'canary-not-ready', {
    applies: (rollout) =>
      takesAll(rollout) &&
      (canaryScalesItself(rollout) ||
        (rollout.plan.steps.at(-1)?.canaryReplicas ?? 0) < fullReplicas(rollout) ||
        (rollout.observation?.canary?.replicas ?? 0) < fullReplicas(rollout)),
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: fullReplicas(rollout) } }),
    watches: (rollout) => ({ kind: 'canary', replicas: fullReplicas(rollout) }),
    waitingFor: (rollout) => notWritten(rollout) ?? podsMissing(rollout, fullReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  stage('all-traffic', 'weight-not-confirmed', {
    applies: takesAll,
    wants: (rollout) => trafficWith(rollout, ALL_TRAFFIC),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
  }),
  stage('commit', 'promote-failed', { intent: () => ({ kind: 'commit' }), onFailure: 'halt' }),
  ...yieldingToHelm,
  stage('update-stable', 'promote-failed', {
    applies: isUpdated,
    intent: () => ({ kind: 'workload', stage: { kind: 'update-stable' } }),
    deadlineMs: (plan) => applicationDeadline(plan),
    onFailure: 'halt',
  }),
  // After `until: promotion` somebody else updates stable; the two are entered by name.
  stage('read-stable', 'stable-not-updated', {
    watches: () => ({ kind: 'update-stable' }),
    waitingFor: () => 'the status of stable',
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'halt',
  }),
  stage('await-stable', 'stable-not-updated', {
    watches: () => ({ kind: 'update-stable' }),
    waitingFor: stableMissing,
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'halt',
  }),
  ...failovers,
  stage('stable-ready', 'promote-failed', {
    applies: isUpdated,
    watches: () => ({ kind: 'update-stable' }),
    waitingFor: (rollout, now) => stableMissing(rollout) ?? stableTooSmall(rollout, now),
    deadlineMs: rollingUpdateMs,
    onFailure: 'halt',
  }),
  // Entered by name, to undo a promotion. A hotfix that stable has already stays, and is waited for.
  stage('revert-stable', 'promote-failed', {
    intent: (rollout) => (isDeployedByUser(rollout) ? null : { kind: 'workload', stage: revert(rollout) }),
    watches: revert,
    waitingFor: (rollout, now) => stableMissing(rollout) ?? stableTooSmall(rollout, now),
    deadlineMs: (plan) => rollingUpdateMs(plan) + (plan.target.application?.helm === undefined ? 0 : HELM_ROLLBACK_MS),
    onFailure: 'halt',
  }),
  stage('return-some', 'promote-failed', {
    applies: (rollout) =>
      isUpdated(rollout) &&
      returnsInSteps(rollout) &&
      rollout.plan.abilities.granularity < ALL_TRAFFIC &&
      !canaryGone(rollout) &&
      !wasReset(rollout) &&
      someOnStable(rollout).canary > 0,
    wants: someOnStable,
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: (rollout, now) => (canaryGone(rollout) ? null : (unverified(rollout, now) ?? unjudged(rollout, now))),
    deadlineMs: returnDeadline,
    onFailure: 'halt',
  }),
  stage('return-all', 'promote-failed', {
    applies: (rollout) => isUpdated(rollout) && !wasReset(rollout) && !wasYielded(rollout),
    wants: (rollout) => trafficWith(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: (rollout, now) => unverified(rollout, now) ?? (returnsInSteps(rollout) ? unjudged(rollout, now) : null),
    deadlineMs: returnDeadline,
    onFailure: 'halt',
  }),
  stage('drain', 'promote-failed', {
    applies: isUpdated,
    waitingFor: (rollout, now) => isDrained(rollout, now),
    deadlineMs: () => Number.POSITIVE_INFINITY,
    onFailure: 'go-on',
  }),
  ...cleaning,
];

/**
 * Only after a failure past the point of no return: everything goes to the copy that is known to be good, then it halts.
 * After an update in place the canary gets what its pods can take at once, and the rest when there are pods for it.
 */
export const keeping: readonly StageRule[] = [
  stage('keep-canary', 'promote-failed', {
    wants: (rollout) => trafficWith(rollout, keptWeight(rollout)),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  }),
  stage('keep-capacity', 'canary-not-ready', {
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: fullReplicas(rollout) } }),
    watches: (rollout) => ({ kind: 'canary', replicas: fullReplicas(rollout) }),
    waitingFor: (rollout) => notWritten(rollout) ?? podsMissing(rollout, fullReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyMs,
    onFailure: 'halt',
  }),
];

export const isKeeping = (name: StageName): boolean => keeping.some((rule) => rule.name === name);
