// Finds when the current wait ends if nothing changes, by asking the state machine what it would do at later times.
// The log and the reports therefore need no copy of its timeouts.

import type { ReasonCode } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import type { Ms } from '../../../base/util/units.ts';
import { makeNextStateTransition } from './decide.ts';
import { describeMissingData } from './first-scrape.ts';
import { getTimeWithoutReleaseProgressMs } from './phases/whole-release.ts';
import { findStageDefinition } from './stage.ts';
import { advanceStepClock } from './step-clock.ts';
import { hasSuspectMetric } from './step-gate.ts';

export interface WaitDeadline {
  readonly at: Ms;
  /** The words that complete "Waits up to 4m more, then …" in the log and the report. */
  readonly outcome: 'rolls back' | 'halts' | 'continues' | 'continues without analysis' | 'decides' | 'gives up';
  /** The reason code of the rollback. */
  readonly code?: ReasonCode | undefined;
}

const MAX_LOOKAHEAD_MS: Ms = 30 * 24 * 3_600_000;

/** Returns the rollout at a later time, if its polls and tasks keep reporting the same. */
const projectRollout = (rollout: Rollout, at: Ms): Rollout => {
  const { stage, observation } = rollout;
  // A rollback measures its wait for terminating pods by the time of the last poll.
  if (hasStageFlag(stage, 'rollsBackTraffic') && observation !== null)
    return { ...rollout, observation: { ...observation, polledAt: at } };
  const intent = findStageDefinition(rollout)?.intent(rollout) ?? null;
  const isTaskReporting = stage.problemCode === null && getTimeWithoutReleaseProgressMs(rollout, intent, at) > 0;
  return isTaskReporting ? { ...rollout, stage: { ...stage, countedUntil: at } } : rollout;
};

const hasUsedUpHoldTime = (rollout: Rollout, at: Ms): boolean =>
  rollout.control.paused === null &&
  rollout.control.waits.some(({ kind }) => kind === 'evidence') &&
  hasSuspectMetric(rollout) &&
  advanceStepClock(rollout, at).analysis.stepExtensionMs >= rollout.plan.timings.noDataTimeoutMs;

/** Returns how the wait would end at the given time, or null if it would go on. */
const predictEndOfWait = (rollout: Rollout, at: Ms): WaitDeadline | null => {
  const projected = projectRollout(rollout, at);
  const next = makeNextStateTransition(projected, at);
  if (next === projected) {
    if (at >= (rollout.stage.taskDeadline ?? Number.POSITIVE_INFINITY)) return { at, outcome: 'gives up' };
    return hasUsedUpHoldTime(rollout, at) ? { at, outcome: 'decides' } : null;
  }
  if (next.phase === 'halted' || hasStageFlag(next.stage, 'isFallbackToCanary')) return { at, outcome: 'halts' };
  if (next.phase === 'rolling-back' && rollout.phase !== 'rolling-back')
    return { at, outcome: 'rolls back', code: next.reason?.code };
  const { isFullLoad, isTrafficReturn } = getStageProperties(rollout.stage);
  const lacksData = (isFullLoad || isTrafficReturn) && describeMissingData(rollout) !== null;
  return { at, outcome: lacksData ? 'continues without analysis' : 'continues' };
};

/**
 * Returns when and how the current wait ends at the latest. Returns null while a step's interval runs as planned, once
 * the time is up, and if an external controller decides.
 */
export const findWaitDeadline = (rollout: Rollout, now: Ms): WaitDeadline | null => {
  const { plan, step, stage, control } = rollout;
  if (plan.controller !== undefined || plan.steps[Math.max(0, step)] === undefined) return null;
  if (hasStageFlag(stage, 'holdsStep') && !isStepIntervalOver(rollout) && control.waits.length === 0) return null;
  try {
    return searchEndOfWait(rollout, now);
  } catch {
    // The state machine throws on a state that it cannot continue, and a report of that state must still appear.
    return null;
  }
};

const searchEndOfWait = (rollout: Rollout, now: Ms): WaitDeadline | null => {
  if (predictEndOfWait(rollout, now) !== null) return null;
  // A wait that has ended stays ended, so a binary search finds the first such time.
  let stillWaitingAt = now;
  let deadline = predictEndOfWait(rollout, now + MAX_LOOKAHEAD_MS);
  while (deadline !== null && deadline.at - stillWaitingAt > 1) {
    const middle = Math.round((stillWaitingAt + deadline.at) / 2);
    const end = predictEndOfWait(rollout, middle);
    if (end === null) stillWaitingAt = middle;
    else deadline = end;
  }
  return deadline;
};

/** A healthy rollout waits for less than this for the router, or for the last sample of a step. */
const MAX_BRIEF_WAIT_MS: Ms = 5_000;

/** True if the stage, or the time since the step's clock last ran, has lasted long enough for a user to notice. */
export const isWaitNoticeable = ({ stage }: Rollout, now: Ms): boolean =>
  now - (hasStageFlag(stage, 'holdsStep') ? stage.countedUntil : stage.since) >= MAX_BRIEF_WAIT_MS;
