// Decides when the cluster is polled, and how much of it is read.

import { isWaitingForGroup } from '../../../base/model/group.ts';
import type { Effect, Rollout } from '../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findFreshObservation, isRouteChangeSettling } from './phases/waits.ts';
import { isPodPollDue, needsFinalPodPoll } from './pods.ts';
import { findStageDefinition, getStageChangeTime } from './stage.ts';

export const needsClusterPoll = (rollout: Rollout): boolean => {
  const hasWrite = findStageDefinition(rollout)?.intent(rollout) !== null;
  return !hasWrite || rollout.stage.write.kind === 'done' || hasStageFlag(rollout.stage, 'holdsStep');
};

/**
 * Returns the time between two polls of the cluster. Polls are frequent at the start of a stage and then back off.
 * During a step, they are as frequent as the API request budget allows.
 */
const getPollIntervalMs = (rollout: Rollout, now: Ms): Ms => {
  const { stage } = rollout;
  if (needsEndpointSlicePollForBackendError(rollout)) return 200;
  if (hasSuspectedCounterReset(rollout)) return 1_000;
  if (isWaitingForGroup(rollout)) return rollout.plan.timings.pollIntervalMs;
  if (stage.name === 'settle' || isRouteChangeSettling(rollout, now))
    return getPollIntervalWhileRouteSettlesMs(rollout);
  if (hasStageFlag(stage, 'pollsSlowly') || (stage.name === 'drain' && isSplitByRouter(rollout)))
    return rollout.plan.timings.pollIntervalMs;
  if (hasStageFlag(stage, 'isRecheck') && stage.verifiedAt !== null) return rollout.plan.timings.pollIntervalMs;
  const age = now - stage.since;
  if (age < 30_000 && hasStageFlag(stage, 'isTrafficReturn') && stage.verifiedAt !== null) return 500;
  if (age < 1_000 && hasStageFlag(stage, 'pollsQuicklyAtStart')) return 100;
  if (age < 5_000) return 200;
  if (age < 30_000) return 500;
  return age < 60_000 ? 2_000 : 5_000;
};

/**
 * Returns the poll interval while the rollout waits for proxies to apply a route change, which takes minutes on some
 * routers. No poll can shorten this wait. One poll comes early, because a controller that reverts the change usually
 * does so soon. Another falls in the last second, so that the next stage starts from fresh data.
 */
const getPollIntervalWhileRouteSettlesMs = ({ stage, effects: { polledAt }, plan: { timings } }: Rollout): Ms => {
  const from = getStageChangeTime(stage);
  const leftMs = from + (stage.name === 'settle' ? timings.gitOpsRevertWaitMs : timings.settleMs) - polledAt;
  return polledAt - from < 1_000 ? 1_000 : Math.max(1_000, Math.min(timings.pollIntervalMs, leftMs - 900));
};

/**
 * True if the router reports a problem with a backend during a step, and the last poll did not read EndpointSlices.
 * Only a full poll can show which Service is affected.
 */
const needsEndpointSlicePollForBackendError = ({ stage, observation }: Rollout): boolean =>
  hasStageFlag(stage, 'holdsStep') &&
  observation?.verification?.kind === 'pending' &&
  observation.verification.areWeightsApplied === true &&
  observation.canary?.readyEndpoints === null;

/** True if a counter decreased, and a poll must check whether its pod restarted. */
const hasSuspectedCounterReset = ({ analysis }: Rollout): boolean =>
  analysis.metrics.some(({ suspectedResets }) => suspectedResets.length > 0);

export const getPollDueTime = (rollout: Rollout, now: Ms): Ms => {
  const changedAt = getStageChangeTime(rollout.stage);
  const isChangeExpected = !hasStageFlag(rollout.stage, 'holdsStep') || rollout.stage.write.kind === 'done';
  const isFirstPollAfterChange =
    findFreshObservation(rollout) === null && rollout.effects.polledAt <= changedAt && isChangeExpected;
  const settledAt = rollout.stage.since + rollout.plan.timings.gitOpsRevertWaitMs;
  // The `settle` stage ends with the first poll after its wait, so that poll is sent at once.
  const isFinalSettlePoll =
    rollout.stage.name === 'settle' && now >= settledAt && rollout.effects.polledAt <= settledAt;
  if (isFirstPollAfterChange || isFinalSettlePoll || needsFinalPodPoll(rollout)) return now;
  return rollout.effects.polledAt + getPollIntervalMs(rollout, now);
};

export const selectClusterPollDetailLevel = (
  rollout: Rollout,
  now: Ms,
): Extract<Effect, { kind: 'observe' }>['pollDepth'] => {
  const { stage } = rollout;
  const needsPods =
    hasSuspectedCounterReset(rollout) ||
    isPodPollDue(rollout, now) ||
    hasStageFlag(stage, 'readsPods') ||
    (hasStageFlag(stage, 'readsPodsIfSplitByPods') && rollout.plan.capabilities.splitUnit === 'pods');
  if (needsPods) return 'pods';
  return hasStageFlag(stage, 'holdsStep') && !needsEndpointSlicePollForBackendError(rollout) ? 'light' : 'full';
};
