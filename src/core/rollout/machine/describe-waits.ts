// Tells the log what the rollout is waiting for.

import { isWaitingForGroup } from '../../../base/model/group.ts';
import type { JournalEntry } from '../../../base/model/journal.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { formatDuration, formatWeight } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { describeAllMetrics } from './describe-metrics.ts';
import { createLogEntry, joinSentences } from './log-entry.ts';
import { findStageDefinition } from './stage.ts';
import { findWaitDeadline } from './wait-deadline.ts';
import { isAwaitingApproval } from './waiting.ts';

/** States the desired weight as a fact only while the router confirms it. */
export const describeConfirmedWeight = ({ traffic: { desired, verified }, observation }: Rollout): string => {
  const confirmed = verified?.canary ?? 0;
  if (confirmed === desired.canary && observation?.hasDesiredTraffic !== false) return `at ${formatWeight(confirmed)}`;
  return `last confirmed at ${formatWeight(confirmed)} (target ${formatWeight(desired.canary)})`;
};

/** Returns a sentence such as "Waits up to 4m more, then rolls back", or '' if the rollout is not waiting. */
const describeWaitDeadline = (rollout: Rollout, now: Ms): string => {
  const deadline = isWaitingForGroup(rollout) ? null : findWaitDeadline(rollout, now);
  return deadline === null ? '' : `Waits up to ${formatDuration(deadline.at - now)} more, then ${deadline.outcome}`;
};

/** Builds the periodic log line with the canary weight, the current activity, its deadline and the latest metrics. */
export const buildHeartbeatEntry = (rollout: Rollout, now: Ms): JournalEntry => {
  const subject = isControlDeployed(rollout.analysis) ? "Old version in the canary's place" : 'Canary';
  const hasNoCanary = rollout.phase === 'preparing' && rollout.observation?.canary == null;
  const weight = hasNoCanary ? 'No canary yet' : `${subject} ${describeConfirmedWeight(rollout)}`;
  const metrics = hasStageFlag(rollout.stage, 'logsMetricsInHeartbeat') ? describeAllMetrics(rollout, now) : '';
  const activity = joinSentences(describeCurrentActivity(rollout, now), describeWaitDeadline(rollout, now));
  return createLogEntry(rollout, now, joinSentences(`${weight}, ${activity}`, metrics));
};

const describeCurrentActivity = (rollout: Rollout, now: Ms): string => {
  const { stage, plan, step } = rollout;
  const { paused } = rollout.control;
  if (paused !== null) return `paused for ${formatDuration(now - paused.since)}`;
  if (isAwaitingApproval(rollout)) return 'waiting for approval';
  if (isWaitingForGroup(rollout)) return 'waiting for the other Deployments';
  if (rollout.control.waits.length > 0) return 'waiting for more data';
  const intervalMs = plan.steps[step]?.intervalMs ?? 0;
  if (hasStageFlag(stage, 'holdsStep') && stage.heldMs < intervalMs)
    return `${formatDuration(stage.heldMs)} of ${formatDuration(intervalMs)}`;
  return `waiting for ${findStageDefinition(rollout)?.waitingFor(rollout, now) ?? 'the analysis'}`;
};

/** Builds a warning when missing metric data starts to delay a step. Other waits appear only in the heartbeat. */
export const describeNewWaitsForMetricData = (
  before: Rollout,
  event: RolloutEvent,
  after: Rollout,
): readonly JournalEntry[] =>
  after.control.waits
    .filter((wait) => wait.kind === 'no-data')
    .filter(({ metric }) => !before.control.waits.some((wait) => wait.kind === 'no-data' && wait.metric === metric))
    .map(({ why }) => {
      // Only the first wait has the deadline, so that a flapping second metric repeats one text, which is logged once.
      const deadline = before.control.waits.some(({ kind }) => kind === 'no-data')
        ? ''
        : describeWaitDeadline(after, event.now);
      return createLogEntry(after, event.now, joinSentences(`Waiting for metrics (${why})`, deadline), 'warning');
    });
