// Handles an old version that fails during the release while the canary does not, as after a migration. Only the new
// version ends that outage, so neither a rollback nor the rest of the steps' time would help.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedErrors } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { describeJobsBeforeCanary } from '../../../base/model/whole-release.ts';
import { formatRatio } from '../../../base/util/format.ts';
import { findUsualRatio, isOnlyStableBroken } from '../../analysis/verdicts.ts';
import { withConcern } from './concerns.ts';
import { hasSuspectMetric, isStepClockStopped, listMetricsThatCanFailRollout, wasCanaryAnalysed } from './step-gate.ts';

/** If stable fails a smaller share of its requests, the steps protect more users than they harm. */
const MIN_OUTAGE_RATIO = 0.05;

const listErrorMetrics = (rollout: Rollout): readonly (readonly [PlannedErrors, MetricState])[] =>
  listMetricsThatCanFailRollout(rollout).flatMap(([spec, metric]) =>
    spec.kind === 'counted' ? [[spec, metric] as const] : [],
  );

/** Records the concern as soon as the release is the likely cause of stable's failures. */
export const withBrokenStableConcern = (rollout: Rollout): Rollout => {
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
 * True if the step need not wait out its interval, because stable also fails without the canary, and the canary has
 * been analysed. Approvals, checks and `until` still apply, and so does the analysis at full load.
 */
export const isOutageCuttingStepShort = (rollout: Rollout): boolean => {
  const degradations = listErrorMetrics(rollout).flatMap(([, { degraded }]) => degraded ?? []);
  const hasOutage = degradations.some(
    ({ canary, wasRechecked, ratio }) => canary === 'healthy' && wasRechecked && ratio >= MIN_OUTAGE_RATIO,
  );
  return hasOutage && wasCanaryAnalysed(rollout) && !hasSuspectMetric(rollout) && !isStepClockStopped(rollout);
};
