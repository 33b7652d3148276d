// Starts and ends a recheck, in which the canary's weight is 0 to see whether a symptom follows the weight.

import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import type { Reason } from '../../../base/model/reason.ts';
import {
  type Doubt,
  getMaxReturnMs,
  isControlDeployed,
  isRecheckAtFullLoad,
  type Recheck,
} from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { canRecheck, hasStableRecoveredToo } from '../../analysis/recheck.ts';
import { resetMetricForNewStep, withoutEvidence } from '../../analysis/samples.ts';
import { findFinishedRecheck } from './phases/recheck.ts';
import { enterStageByName } from './stage.ts';
import { dropCancellableEffects, isStableUnableToTakeTraffic, rollBackOrHalt } from './transitions.ts';

/** Returns the doubt that must be rechecked before this failure causes a rollback, or null if it rolls back at once. */
export const findDoubtToRecheck = (rollout: Rollout, reason: Reason): Doubt | null => {
  if (reason.code !== 'metric-failed') return null;
  if (isStableUnableToTakeTraffic(rollout, rollout.observation)) return null;
  const spec = rollout.plan.metrics.find(({ name }) => name === reason.metric);
  // A provider that reports in time buckets would show the result of a recheck only minutes later.
  if (spec === undefined || spec.provider !== undefined) return null;
  const doubt = rollout.analysis.metrics.find(({ name }) => name === spec.name)?.verdict.recheckCause;
  return doubt !== undefined && canRecheck(rollout, doubt.signal) ? doubt : null;
};

export const startRecheck = (
  rollout: Rollout,
  finding: Pick<Recheck, 'doubt' | 'rollbackReason' | 'control'>,
  now: Ms,
): Rollout => {
  const recheck: Recheck = { ...finding, startedAt: now, outcome: null, restoredAt: null, baseline: null };
  const rechecks = [...(rollout.analysis.rechecks ?? []), recheck];
  // While the canary scales up for the promotion, it still has the last step's weight. That step is then repeated.
  // A recheck that follows a control starts at weight 0, and keeps the control's phase.
  const hasStepWeight = rollout.traffic.desired.canary < ALL_TRAFFIC && !hasStageFlag(rollout.stage, 'isRecheck');
  const phase = hasStepWeight ? 'progressing' : rollout.phase;
  return enterStageByName(
    dropCancellableEffects(updateRollout(rollout, { phase, analysis: { rechecks } })),
    finding.control === undefined ? 'recheck' : 'control-drain',
    now,
  );
};

/**
 * Returns the finding of a recheck that cannot take the canary's traffic away, or null. The rollback then starts at
 * once, because its write does not wait for the state to be saved, and has a last resort.
 */
export const findBlockedRecheckReason = ({ stage, analysis }: Rollout): Reason | null => {
  const hasNewVersion = !isControlDeployed(analysis) && hasStageFlag(stage, 'isRecheck');
  const isBlocked = hasNewVersion && stage.write.kind === 'none' && stage.problem !== null;
  return isBlocked ? (analysis.rechecks?.at(-1)?.rollbackReason ?? null) : null;
};

/** All sources count the same requests, so the router and the app may take turns in reporting one problem. */
const isSameProblem = ({ plan }: Rollout, a: Recheck, b: Recheck): boolean => {
  const getKind = ({ rollbackReason }: Recheck) =>
    plan.metrics.find(({ name }) => name === rollbackReason.metric)?.kind;
  const isSameSymptom = getKind(a) === getKind(b) && a.doubt.signal === b.doubt.signal;
  return a.rollbackReason.metric === b.rollbackReason.metric || isSameSymptom;
};

/**
 * True if the recheck shows that the new version is the cause. If both versions were degraded, or the canary had all
 * traffic, an incident may have ended by chance. The same problem must then come with the weight, and end without
 * it, a second time.
 */
const isNewVersionAtFault = (rollout: Rollout, recheck: Recheck, earlier: readonly Recheck[]): boolean => {
  if (recheck.outcome !== 'recovered') return recheck.outcome === 'stopped';
  const previous = earlier.findLast((other) => isSameProblem(rollout, recheck, other));
  if (previous?.outcome !== 'recovered') return false;
  const lastBreak = listPeriodsWithoutCanary(rollout.analysis).findLast(
    ({ startedAt }) => startedAt < recheck.startedAt,
  );
  const returnedAfterMs = recheck.startedAt - Math.max(lastBreak?.restoredAt ?? 0, previous.lastOutageAt ?? 0);
  return returnedAfterMs <= getMaxReturnMs(rollout, previous) + 2 * rollout.plan.timings.counterIntervalMs;
};

/** Returns the rollout at the start of the last step that had its weight, even if the next was about to begin. */
const restartLatestStep = (rollout: Rollout): Rollout => {
  const step = rollout.record.steps.length - 1;
  const steps = rollout.record.steps.map((record, index) =>
    index === step ? { ...record, heldMs: 0, endedAt: null, verdict: 'running' as const } : record,
  );
  return updateRollout(rollout, { step, record: { steps } });
};

const describeConfirmedFinding = ({ outcome, doubt, rollbackReason: { text, cause: finding } }: Recheck): string => {
  if (outcome !== 'recovered') return `${text}. A recheck at weight 0 found no other cause`;
  if (finding === 'breaks-stable') return `${text}. Stable recovered both times that the weight was set to 0`;
  if (doubt.signal === 'client-errors') return `${text}. They stopped both times that the weight was set to 0`;
  const cause = doubt.signal === 'overload' ? 'probably overloads' : 'fails at full load, or overloads';
  return `${text}. The service recovered both times that the weight was set to 0, so the new version ${cause} a shared dependency`;
};

const describeDismissedFinding = ({ outcome, doubt, rollbackReason }: Recheck): string => {
  if (outcome === 'continued' && doubt.signal === 'overload')
    return `This problem continued at weight 0, so taking the canary's traffic away does not end it at once. ${rollbackReason.text}`;
  return outcome === 'continued'
    ? `The rollout went on, because this problem continued at weight 0. Its likely cause is a client, a change in traffic or an outside incident. ${rollbackReason.text}`
    : `The service recovered at weight 0, and the weight was restored to see whether this problem returns. ${rollbackReason.text}`;
};

const NO_OPEN_READINGS = { openReadings: [], uncoveredReadings: [], settled: null } as const;

/** Restores the weight and starts the step again if the recheck dismissed its finding. Otherwise rolls back. */
export const finishRecheck = (rollout: Rollout, now: Ms): Rollout => {
  const recheck = findFinishedRecheck(rollout, now);
  if (recheck === null) return rollout;
  const earlierRechecks = rollout.analysis.rechecks?.slice(0, -1) ?? [];
  const finished = updateRollout(rollout, { analysis: { rechecks: [...earlierRechecks, recheck] } });
  if (recheck.outcome === 'no-data') {
    const text = `${recheck.rollbackReason.text}. A recheck at weight 0 got no data, so another cause is possible`;
    return rollBackOrHalt(finished, { ...recheck.rollbackReason, text }, now);
  }
  if (isNewVersionAtFault(rollout, recheck, earlierRechecks)) {
    const reason = { ...recheck.rollbackReason, text: describeConfirmedFinding(recheck) };
    const areVersionsMixed =
      !hasStickySessions(rollout.plan.target) &&
      hasStableRecoveredToo(rollout, recheck, rollout.stage.verifiedAt ?? now);
    return rollBackOrHalt(finished, areVersionsMixed ? { ...reason, areVersionsMixed } : reason, now);
  }

  // At full load, the problem counted against the canary alone. Only new evidence can show that it has returned.
  const isEvidenceStale = recheck.outcome === 'recovered' && isRecheckAtFullLoad(rollout);
  const metrics = isEvidenceStale
    ? rollout.analysis.metrics.map((metric) => ({
        ...withoutEvidence(metric),
        podAges: metric.podAges,
        podHistory: metric.podHistory,
        traffic: metric.traffic,
        // Without their last scrapes, the pods would look overdue.
        recentScrapes: metric.recentScrapes && { ...metric.recentScrapes, ...NO_OPEN_READINGS },
      }))
    : rollout.analysis.metrics;
  const warnings = [...rollout.record.warnings, describeDismissedFinding(recheck)];
  return restoreWeight(updateRollout(finished, { record: { warnings }, analysis: { metrics } }), now);
};

/** Gives the canary its weight back after a recheck, and starts the step again. */
export const restoreWeight = (rollout: Rollout, now: Ms): Rollout => {
  const metrics = rollout.analysis.metrics.map((metric) => ({
    ...resetMetricForNewStep(metric, now),
    degraded: rollout.analysis.rechecks?.at(-1)?.outcome === 'recovered' ? undefined : metric.degraded,
  }));
  const restarted = updateRollout(rollout, { analysis: { metrics } });
  if (rollout.phase === 'promoting') return enterStageByName(restarted, 'capacity', now);
  return enterStageByName(restartLatestStep(restarted), isSplitByRouter(rollout) ? 'scale' : 'shift', now);
};
