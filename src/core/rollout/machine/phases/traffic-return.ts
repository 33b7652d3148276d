// The stages that move the traffic from the canary back to the updated stable.

import type { Plan } from '../../../../base/model/plan.ts';
import { getStepBucketWaitMs } from '../../../../base/model/provider-delay.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { doesHelmRunLast, isStableUpdatedUnderTraffic } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import type { Traffic } from '../../../../base/model/traffic.ts';
import { ALL_TRAFFIC, type Ms } from '../../../../base/util/units.ts';
import { computeMinStepDuration } from '../../../analysis/timing.ts';
import { describeDrainWait } from '../drain.ts';
import { describeWaitForMetricsAtWeight } from '../first-scrape.ts';
import {
  computeNextCanaryWeight,
  describeSlowStartWait,
  getSlowStartStepMs,
  RETURN_STEP_WEIGHT,
} from '../slow-start.ts';
import { describeIncidentWait, getMaxIncidentWaitMs } from '../stable-errors.ts';
import { isCanaryDownAndStableUp } from './in-place.ts';
import { buildDesiredTraffic, defineStage, needsStableUpdate, type StageDefinition } from './stage-definition.ts';
import { describeWeightWait } from './waits.ts';
import { isHandedOverToHelm } from './whole-release.ts';

/** True if the updated stable is analysed before it gets all traffic back. */
export const shouldReturnTrafficInSteps = ({ plan }: Rollout): boolean => plan.capabilities.supportsAllTraffic;

/**
 * Returns the traffic split with which traffic starts to return to the updated stable, which gets 20%. Stable keeps its
 * share if it already has more, as with `promote-at: last-step`.
 */
const buildFirstTrafficSplitForUpdatedStable = (rollout: Rollout): Traffic =>
  buildDesiredTraffic(rollout, Math.min(rollout.traffic.desired.canary, ALL_TRAFFIC - RETURN_STEP_WEIGHT));

/** Describes the wait for the analysis of the updated stable, or returns null once it is over. */
const describeStableAnalysisWait = (rollout: Rollout, now: Ms): string | null => {
  // When a promotion is undone, the reverted stable is not analysed, because its old version served all traffic before
  // the rollout.
  if (rollout.promotion.isUndoing) return null;
  const hasWaitedMinimum = now - (rollout.stage.verifiedAt ?? now) >= rollout.plan.timings.finalHoldMs;
  return hasWaitedMinimum && isCanaryDownAndStableUp(rollout) ? null : describeWaitForMetricsAtWeight(rollout, now);
};

/** The updated stable is analysed with all traffic for as long as the canary drains, which costs no extra time. */
const describeAnalysisDuringDrainWait = (rollout: Rollout, now: Ms): string | null => {
  const isAnalysed = !rollout.promotion.isUndoing && rollout.plan.metrics.some(({ kind }) => kind !== 'measured');
  // The canary must also have drained before it leaves the route for Helm.
  const waitsForDrain = isAnalysed || isHandedOverToHelm(rollout);
  return (
    describeStableAnalysisWait(rollout, now) ??
    describeIncidentWait(rollout, now) ??
    (waitsForDrain ? describeDrainWait(rollout, now) : null)
  );
};

const getTrafficReturnTimeoutMs = (plan: Plan): Ms =>
  plan.timings.verifyTimeoutMs +
  computeMinStepDuration(plan, 'return') +
  2 * getStepBucketWaitMs(plan) +
  plan.timings.noDataTimeoutMs;

/** True if the user's deploy step reset the route, which removed the canary's backend and its traffic. */
const wasRouteResetByDeploy = ({ plan, observation }: Rollout): boolean =>
  plan.policy.until?.kind === 'promotion' &&
  !isStableUpdatedUnderTraffic(plan) &&
  observation?.isRouteRestored === true;

/** True if Helm has failed after the route was restored for it, so that stable already has all traffic. */
const isRouteRestoredForHelm = ({ plan, promotion, observation }: Rollout): boolean =>
  doesHelmRunLast(plan) && promotion.isUndoing && observation?.isRouteRestored === true;

/** An overloaded pod is given this long to finish its queued requests. Their last failures then need one more scrape. */
const BACKLOG_MS: Ms = 30_000;
const getBacklogWaitMs = ({ timings }: Plan): Ms => BACKLOG_MS + timings.counterIntervalMs;

const describeBacklogWait = ({ plan, stage }: Rollout, now: Ms): string | null =>
  now - (stage.verifiedAt ?? now) >= getBacklogWaitMs(plan) ? null : 'stable to finish its queued requests';

const PARTIAL_RETURN: Partial<StageDefinition> = {
  intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
  waitingFor: (rollout, now) => {
    if (isCanaryDownAndStableUp(rollout)) return null;
    return (
      describeWeightWait(rollout, now) ??
      describeStableAnalysisWait(rollout, now) ??
      describeSlowStartWait(rollout, now)
    );
  },
  deadlineMs: (plan) => getTrafficReturnTimeoutMs(plan) + getSlowStartStepMs(plan),
  onFailure: 'halt',
};

export const trafficReturnStages: readonly StageDefinition[] = [
  // This stage precedes a second comparison of the updated stable, and is not part of the normal sequence.
  defineStage('drain-stable', 'promote-failed', {
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, ALL_TRAFFIC),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: (rollout, now) =>
      isCanaryDownAndStableUp(rollout) ? null : (describeWeightWait(rollout, now) ?? describeBacklogWait(rollout, now)),
    deadlineMs: (plan) => plan.timings.verifyTimeoutMs + getBacklogWaitMs(plan),
    onFailure: 'halt',
  }),
  defineStage('return-some', 'promote-failed', {
    ...PARTIAL_RETURN,
    shouldRun: (rollout) =>
      needsStableUpdate(rollout) &&
      shouldReturnTrafficInSteps(rollout) &&
      rollout.plan.capabilities.weightGranularity < ALL_TRAFFIC &&
      !isCanaryDownAndStableUp(rollout) &&
      !wasRouteResetByDeploy(rollout) &&
      buildFirstTrafficSplitForUpdatedStable(rollout).canary > 0,
    desiredTraffic: buildFirstTrafficSplitForUpdatedStable,
  }),
  defineStage('return-more', 'promote-failed', {
    ...PARTIAL_RETURN,
    shouldRun: (rollout) =>
      hasStageFlag(rollout.stage, 'isTrafficReturn') &&
      !isCanaryDownAndStableUp(rollout) &&
      computeNextCanaryWeight(rollout) > 0,
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, computeNextCanaryWeight(rollout)),
  }),
  defineStage('return-all', 'promote-failed', {
    shouldRun: (rollout) =>
      needsStableUpdate(rollout) && !wasRouteResetByDeploy(rollout) && !isRouteRestoredForHelm(rollout),
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, 0),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: (rollout, now) =>
      describeWeightWait(rollout, now) ??
      (shouldReturnTrafficInSteps(rollout) ? describeAnalysisDuringDrainWait(rollout, now) : null),
    deadlineMs: (plan) => getTrafficReturnTimeoutMs(plan) + Math.max(plan.timings.drainMs, getMaxIncidentWaitMs(plan)),
    onFailure: 'halt',
  }),
];
