// Handles an old version that fails during the release while the canary does not, as after a migration. Only the new
// version ends that outage, so neither a rollback nor the rest of the steps' time would help.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedErrors } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { describeJobsBeforeCanary } from '../../../base/model/whole-release.ts';
import { formatRatio } from '../../../base/util/format.ts';
import { findUsualRatio, isOnlyStableBroken } from '../../analysis/verdicts.ts';
import { withConcern } from './concerns.ts';
import { hasSuspectMetric, isStepClockStopped, listMetricsThatCanFailRollout } from './step-gate.ts';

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

/** True while the canary is healthy, and stable fails many requests with or without it. */
const isStableInOutage = (rollout: Rollout): boolean =>
  listErrorMetrics(rollout).some(
    ([, { degraded }]) =>
      degraded?.canary === 'healthy' && degraded.wasRechecked === true && degraded.ratio >= MIN_OUTAGE_RATIO,
  );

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

/** True if stable's outage has used up the step's time. Two scrape intervals hold a whole scrape at its weight. */
export const isIntervalCutShort = (rollout: Rollout): boolean =>
  isStableInOutage(rollout) && rollout.stage.heldMs >= 2 * rollout.plan.timings.counterIntervalMs;
