// Counts how long a step has held its weight, and lists the waits that delay it.

import { isTerminalPhase, type Rollout, type Wait } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getCurrentPlannedStep } from './phases/progressing.ts';
import { hasSuspectMetric, isStepClockStopped, listReasonsStepMustWait, listSuspectMetricWaits } from './step-gate.ts';
import { isAwaitingApproval } from './waiting.ts';

/**
 * True while it is too early to report missing data. A metrics provider needs a few scrapes to discover new pods and to
 * reflect a new weight.
 */
const isAwaitingFirstScrapes = ({ stage, plan }: Rollout, now: Ms): boolean =>
  now < (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs;

const listMetricWaits = (rollout: Rollout, now: Ms): readonly Wait[] => {
  if (!hasStageFlag(rollout.stage, 'holdsStep'))
    return isBlockedBySuspectMetric(rollout) ? listSuspectMetricWaits(rollout) : [];
  return listReasonsStepMustWait(rollout).filter(
    ({ kind }) => isStepIntervalOver(rollout) || (kind === 'no-data' && !isAwaitingFirstScrapes(rollout, now)),
  );
};

/** Lists the reasons why the rollout is waiting at the moment, for the log and the reports. */
export const listActiveWaits = (rollout: Rollout, now: Ms): readonly Wait[] => {
  if (isTerminalPhase(rollout.phase)) return [];
  const { paused, approval } = rollout.control;
  const waits = [...listMetricWaits(rollout, now)];
  if (paused !== null) waits.push({ kind: 'paused', ...paused });
  if (approval !== null && isAwaitingApproval(rollout)) waits.push({ kind: 'approval', since: approval.since });
  return waits;
};

/**
 * Advances the step's clock. It runs only while the weight is held, the rollout is not paused and no metric lacks data.
 */
export const advanceStepClock = (rollout: Rollout, now: Ms): Rollout => {
  const { stage } = rollout;
  if (isBlockedBySuspectMetric(rollout)) return addTimeHeldBySuspectMetric(rollout, now);
  if (!hasStageFlag(stage, 'holdsStep')) return rollout;
  if (isStepIntervalOver(rollout)) return addTimeHeldBySuspectMetric(rollout, now);
  const elapsedMs = isStepClockStopped(rollout) ? 0 : Math.max(0, now - stage.countedUntil);
  const heldMs = Math.min(getCurrentPlannedStep(rollout).intervalMs, stage.heldMs + elapsedMs);
  return updateRollout(rollout, {
    analysis: { stepExtensionCountedUntil: now },
    stage: { ...stage, heldMs, countedUntil: Math.max(now, stage.countedUntil) },
  });
};

/**
 * True if a metric became suspicious after its step ended, while the canary was scaling up or getting all traffic. The
 * rollout does not advance until the suspicion clears. That needs traffic, which the canary lacks after a recheck.
 */
export const isBlockedBySuspectMetric = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'blocksOnSuspectMetric') &&
  !rollout.control.skipsSteps &&
  rollout.traffic.desired.canary > 0 &&
  hasSuspectMetric(rollout);

/**
 * Adds up the time that a step is extended only because a metric is suspicious. All steps share one budget for this
 * time.
 */
const addTimeHeldBySuspectMetric = (rollout: Rollout, now: Ms): Rollout => {
  // Time in which no job was running does not count, because no evidence was collected then.
  const since = Math.max(rollout.analysis.stepExtensionCountedUntil, rollout.stage.since);
  const blockedMs = hasSuspectMetric(rollout) && rollout.control.paused === null ? Math.max(0, now - since) : 0;
  return updateRollout(rollout, {
    analysis: { stepExtensionMs: rollout.analysis.stepExtensionMs + blockedMs, stepExtensionCountedUntil: now },
  });
};
