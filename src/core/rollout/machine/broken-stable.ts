// Handles an old version that fails during the release while the canary does not, as after a migration. Only the new
// version ends that outage, so neither a rollback nor the rest of the steps' time would help.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedErrors } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isStableInOutage, isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { describeJobsBeforeCanary } from '../../../base/model/whole-release.ts';
import { formatRatio } from '../../../base/util/format.ts';
import { findUsualRatio, isOnlyStableBroken } from '../../analysis/verdicts.ts';
import { withConcern, withoutConcern } from './concerns.ts';
import { hasSuspectMetric, isStepClockStopped, listMetricsThatCanFailRollout } from './step-gate.ts';

const listErrorMetrics = (rollout: Rollout): readonly (readonly [PlannedErrors, MetricState])[] =>
  listMetricsThatCanFailRollout(rollout).flatMap(([spec, metric]) =>
    spec.kind === 'counted' ? [[spec, metric] as const] : [],
  );

/** Stable has recovered if it fails at most this much more than usual, in at least this many requests. */
const RECOVERY = { extraRatio: 0.01, minRequests: 100 } as const;

/** True if stable was as healthy as before the release throughout a step. What failed earlier was then an incident. */
const hasStableRecovered = (rollout: Rollout): boolean => {
  if (!hasStageFlag(rollout.stage, 'holdsStep') || !isStepIntervalOver(rollout)) return false;
  const measured = listErrorMetrics(rollout).filter(([, { step }]) => step.stable.requests >= RECOVERY.minRequests);
  const isAsUsual = ([spec, { step, degraded }]: (typeof measured)[number]): boolean => {
    const maxRatio = (findUsualRatio(rollout, spec, 0) ?? 0) + RECOVERY.extraRatio;
    return degraded === undefined && step.stable.failures <= maxRatio * step.stable.requests;
  };
  return measured.length > 0 && measured.every(isAsUsual);
};

/** Records the concern as soon as the release is the likely cause of stable's failures, and withdraws it if they end. */
export const withBrokenStableConcern = (rollout: Rollout): Rollout => {
  if (hasStableRecovered(rollout)) return withoutConcern(rollout, 'stable-broken');
  const jobs = describeJobsBeforeCanary(rollout.plan.target.wholeRelease);
  const isFirstWeight = rollout.record.steps.filter(({ weight }) => weight > 0).length <= 1;
  const followsJobs = jobs !== null && isFirstWeight;
  for (const [spec, metric] of listErrorMetrics(rollout)) {
    if (metric.degraded === undefined || !(followsJobs || isOnlyStableBroken(rollout, spec, metric))) continue;
    const usualRatio = findUsualRatio(rollout, spec, metric.degraded.index) ?? 0;
    const state = `Stable's error rate rose from ${formatRatio(usualRatio)} before the release to ${formatRatio(metric.degraded.ratio)}`;
    const cause =
      jobs === null
        ? `${state}, and the canary's did not. The release may have changed data that the old version needs`
        : `${state} after ${jobs} ran. A rollback does not undo a migration`;
    return withConcern(rollout, { kind: 'stable-broken', text: cause });
  }
  return rollout;
};

/**
 * True if stable's outage lets the weight rise at once. A higher weight harms fewer users, and gives evidence about the
 * canary sooner. The last step is still analysed, and so is one at which an approval or `until` stops the rollout.
 */
export const shouldSkipStep = (rollout: Rollout): boolean => {
  const { plan, step, control } = rollout;
  if (!isStableInOutage(rollout) || hasSuspectMetric(rollout) || isStepClockStopped(rollout)) return false;
  const isLastStep = step === plan.steps.length - 1;
  const { needsApproval = false, configuredWeight = 0 } = plan.steps[step] ?? {};
  const { until } = plan.policy;
  const pausesHere = until?.kind === 'weight' && !control.isUntilReached && configuredWeight >= until.weight;
  return !isLastStep && !needsApproval && !pausesHere;
};
