// Describes the start of the current stage for the log.

import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { StageStart } from '../../../base/model/stage-properties.ts';
import { getStageProperties, hasStageFlag, needsCanaryScaleUp } from '../../../base/model/stages.ts';
import { formatDuration } from '../../../base/util/format.ts';
import { shortenMessage } from '../../../base/util/shorten.ts';
import { formatAllTrafficPhrase } from './bypass-traffic.ts';
import { measureStableSlowdown } from './slow-start.ts';
import { hasStepEndedUnanalysed } from './steps.ts';
import { findWaitDeadline } from './wait-deadline.ts';

const toStageStart = (rollout: Rollout): StageStart => ({
  plan: rollout.plan,
  plannedStep: rollout.plan.steps[rollout.step],
  heldMs: rollout.stage.heldMs,
  desiredTraffic: rollout.traffic.desired,
  verificationLevel: rollout.traffic.verificationLevel,
  hasHadTraffic: rollout.traffic.firstTrafficAt !== null,
  observation: rollout.observation,
  skipsSteps: rollout.control.skipsSteps,
  isUndoing: rollout.promotion.isUndoing,
  allTrafficText: formatAllTrafficPhrase(rollout),
  endOfStepsText: describeEndOfSteps(rollout),
  // The whole reason is logged if it leads to a rollback.
  recheckReason: shortenMessage(rollout.analysis.rechecks?.at(-1)?.rollbackReason.text ?? ''),
  isControlDeployed: isControlDeployed(rollout.analysis),
  stableSlowdown: measureStableSlowdown(rollout),
});

/** Returns the log line for the start of the current stage, or null if the stage has none. */
export const describeStageStart = (rollout: Rollout): string | null => {
  const { stage } = rollout;
  const text = getStageProperties(stage).describe?.(toStageStart(rollout)) ?? null;
  if (text === null || !hasStageFlag(stage, 'announcesDeadline')) return text;
  const deadline = findWaitDeadline(rollout, stage.since);
  return deadline === null ? text : `${text} (up to ${formatDuration(deadline.at - stage.since)})`;
};

const describeEndOfSteps = (rollout: Rollout): string => {
  if (rollout.control.skipsSteps) return 'Skipping the remaining steps';
  if (rollout.record.steps.some(({ verdict }) => verdict === 'skipped'))
    return 'The steps were cut short, because the old version is failing';
  const count = rollout.record.steps.filter((step) => hasStepEndedUnanalysed(rollout, step)).length;
  return count === 0
    ? 'All steps passed'
    : `All steps ended, ${count} of ${rollout.record.steps.length} without analysis`;
};

/** True if the start of the current stage is logged only at `debug` level. */
export const isStageLoggedAtDebugLevel = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'logsAtDebugLevel') ||
  (rollout.stage.name === 'scale' && !needsCanaryScaleUp(toStageStart(rollout)));
