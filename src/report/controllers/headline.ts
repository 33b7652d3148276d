import type { Rollout } from '../../base/model/rollout.ts';
import { formatDuration, formatWeight } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { describeWeakGates } from '../gates.ts';
import { formatAbortCause } from '../headline-cause.ts';
import { formatWarningsSuffix } from '../headline-caveats.ts';
import { type InlineText, inlineMessage, inlineText, toHeadlineClause } from '../inline.ts';
import {
  formatSubjectName,
  getLatestStepRecord,
  getRollingBackIcon,
  getRolloutElapsedMs,
  wasRolloutAborted,
} from '../subject.ts';
import { formatOldAndNewVersion } from '../versions.ts';
import { describeControllerStatus } from './describe.ts';

/**
 * Describes at which weight and after how long a release by Flagger or Argo Rollouts ended. Returns an empty string if
 * no job saw it end, because both are then unknown.
 */
const describeFinalWeightAndDuration = (rollout: Rollout, now: Ms): string => {
  if (rollout.controllerState?.wasRecentlyPolled !== true) return '';
  const step = getLatestStepRecord(rollout);
  return `${step === null ? '' : ` at ${formatWeight(step.weight)}`} after ${formatDuration(getRolloutElapsedMs(rollout, now))}`;
};

/**
 * Builds the headline of a release that Flagger or Argo Rollouts runs. `workflowMetricCause` is shown if one of the
 * workflow's own metrics failed.
 */
export const buildExternalControllerHeadline = (
  rollout: Rollout,
  now: Ms,
  workflowMetricCause: InlineText,
): InlineText => {
  const { plan, reason, step, controllerState } = rollout;
  const name = formatSubjectName(plan.target.deployment, plan.run.cluster);
  const { newVersion } = formatOldAndNewVersion(plan);
  const title = plan.controller?.title ?? '';
  // The name alone does not show that a metric from the workflow failed. A check of Flagger or Argo Rollouts may have
  // the same name.
  const isWorkflowMetric =
    reason !== controllerState?.status.reason &&
    reason?.code === 'metric-failed' &&
    plan.metrics.some((metric) => metric.name === reason.metric);
  const cause =
    isWorkflowMetric || reason === null ? workflowMetricCause : inlineText`: ${toHeadlineClause(reason.text, now)}`;
  const stepText = controllerState?.status.phase === 'stepping' ? ` · step ${step + 1} of ${plan.steps.length}` : '';
  const weakGates = formatWarningsSuffix(describeWeakGates(plan, rollout));
  const statusText = inlineText`${inlineMessage(describeControllerStatus(rollout))}${stepText}${weakGates}`;
  switch (rollout.phase) {
    case 'promoted':
      return inlineText`🟢 ${name}: ${newVersion} promoted by ${title}${controllerState?.wasRecentlyPolled === true ? ` · ${formatDuration(getRolloutElapsedMs(rollout, now))}` : ''}${weakGates}`;
    case 'rolled-back':
      if (reason?.code === 'superseded')
        return inlineText`⏹️ ${name}: ${newVersion} superseded${describeFinalWeightAndDuration(rollout, now)}${cause}`;
      return wasRolloutAborted(rollout)
        ? inlineText`⏹️ ${name}: ${newVersion} aborted${describeFinalWeightAndDuration(rollout, now)}${formatAbortCause(rollout, now)}`
        : inlineText`🔴 ${name}: ${newVersion} rolled back${describeFinalWeightAndDuration(rollout, now)}${cause}`;
    case 'rolling-back':
      return inlineText`${getRollingBackIcon(rollout)} ${name}: rolling back ${newVersion}${cause} · waiting for ${title} to shift traffic back`;
    case 'halted':
      return inlineText`⛔ ${name}: ${newVersion} halted: ${toHeadlineClause(reason?.text ?? '', now)}`;
    case 'left':
      return inlineText`🟠 ${name}: ${newVersion} is in progress, and no run follows it: ${statusText}`;
    default:
      return inlineText`${rollout.control.waits.length > 0 || reason !== null ? '🟠' : '🟡'} ${name}: ${newVersion}: ${statusText}`;
  }
};
